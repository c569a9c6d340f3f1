package postgres

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/warehouse"
)

type messages = []pgproto3.BackendMessage

// hostileLab has a server that answers each FETCH with the messages.
func hostileLab(t *testing.T, fetched messages) *lab {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		if conn, err := listener.Accept(); err == nil {
			defer conn.Close()
			serve(pgproto3.NewBackend(conn, conn), fetched)
		}
	}()
	mapping := warehouse.Mapping{AnonymousID: "id", Timestamp: "at"}
	return &lab{
		t: t, config: Config{Host: "127.0.0.1", Port: listener.Addr().(*net.TCPAddr).AddrPort().Port(), SSLMode: Disable},
		rows: []warehouse.Metric{
			{Name: "shown", Kind: warehouse.KindExposures, SQL: "SELECT 1", Mapping: mapping},
			{Name: "signup", Kind: warehouse.KindReward, SQL: "SELECT 1", Mapping: mapping},
		},
		opts: Options{Dialer: dialer(t, endpoint.Options{AllowHTTP: true, Allow: []string{"127.0.0.1"}}), Timeout: 20 * time.Second, Limits: warehouse.DefaultLimits()},
	}
}

func serve(b *pgproto3.Backend, fetched messages) {
	ready, sql := &pgproto3.ReadyForQuery{TxStatus: 'T'}, ""
	for m, err := b.ReceiveStartupMessage(); err == nil; m, err = b.Receive() {
		switch m := m.(type) {
		case *pgproto3.StartupMessage:
			b.Send(&pgproto3.AuthenticationOk{})
			b.Send(ready)
		case *pgproto3.Query, *pgproto3.Sync:
			b.Send(ready)
		case *pgproto3.Parse:
			if sql = m.Query; strings.Contains(sql, "$2") {
				b.Send(&pgproto3.ParameterDescription{ParameterOIDs: []uint32{pgtype.TextOID, pgtype.TextOID}})
			}
		case *pgproto3.Execute:
			if strings.HasPrefix(sql, "FETCH") {
				for _, m := range fetched {
					b.Send(m)
				}
			}
			b.Send(&pgproto3.CommandComplete{})
		}
		_ = b.Flush() // Receive fails too
	}
}

func TestHostileServer(t *testing.T) {
	columns := messages{&pgproto3.RowDescription{Fields: []pgproto3.FieldDescription{{Name: []byte("id")}, {Name: []byte("at")}, {Name: []byte("v")}}}}
	row := func(id string, more ...[]byte) messages {
		return messages{&pgproto3.DataRow{Values: append([][]byte{[]byte(id), []byte("2026-03-02"), []byte("a")}, more...)}}
	}
	f := func(name, reason, text string, fetched ...messages) {
		l := hostileLab(t, slices.Concat(fetched...))
		l.opts.Limits.MaxRows = 2 * part
		_, err := l.observe()
		l.wantFault(name, err, reason, text)
	}
	long := strings.Repeat("x", 1000)
	f("parameters", warehouse.ReasonLimit, "parameters and notifications", slices.Repeat(messages{&pgproto3.ParameterStatus{Value: long}}, 2000))
	f("notifications", warehouse.ReasonLimit, "parameters and notifications", slices.Repeat(messages{&pgproto3.NotificationResponse{Payload: long}}, 2000))
	f("too many rows", warehouse.ReasonData, "not asked for", columns, slices.Repeat(row("u"), part+1))
	f("not sorted", warehouse.ReasonData, "is out of order", columns, row("w"), row("u"))
	f("too many values", warehouse.ReasonData, "not asked for", columns, row("u", nil))
	f("no columns", warehouse.ReasonData, "not asked for", row("u"), row("u"))
}

func TestIDsOfDifferentTypesAreJoined(t *testing.T) {
	l := newLab(t)
	for _, c := range []struct{ first, shown, rewarded string }{
		{"999900", "bigint", "numeric"},
		{"999900", "numeric(20,2)", "bigint"},
		{"999900", "text", "float8"},
		{"999900", "char(10)", "text"},
		{"1234567890123456789", "numeric", "bigint"},
		{"123456789012345678901234567890", "numeric", "numeric"},
	} {
		const sql = `SELECT (%s + i)::%s AS anonymous_id, '2026-03-02'::date AS %s, 'a' AS v FROM generate_series(1, 400, %d) i`
		l.rows[0].SQL, l.rows[1].SQL = fmt.Sprintf(sql, c.first, c.shown, "shown", 1), fmt.Sprintf(sql, c.first, c.rewarded, "at", 4)
		table, err := l.observe()
		if err != nil {
			t.Errorf("%v: %v", c, err)
		} else if got, want := fmt.Sprint(table.Observed()), "[{0 0 400 100 100 0}]"; got != want {
			t.Errorf("%v: got %s, want %s", c, got, want)
		}
	}
}
