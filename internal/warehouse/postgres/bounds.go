package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"

	"github.com/jackc/pgx/v5"
)

// The driver trusts its server, but a tenant chooses the server. This file bounds what the
// driver would collect in memory.

// maxStored bounds the parameters and notifications of one connection, in bytes. PostgreSQL
// sends less than a kilobyte.
const maxStored = 1 << 20

var errStored = errors.New("too many parameters and notifications")

// meter passes the server's messages on, and counts those that the driver stores until the
// connection ends. A message is a byte for its type, a length of 4 bytes that includes
// itself, and a body.
type meter struct {
	from   io.Reader
	header []byte // what has arrived of the next header
	body   int64  // bytes until the next header
	stored int64
}

func (m *meter) Read(p []byte) (int, error) {
	if m.stored > maxStored {
		return 0, errStored
	}
	n, err := m.from.Read(p)
	for rest := p[:n]; len(rest) > 0; {
		if skip := min(m.body, int64(len(rest))); skip > 0 {
			m.body, rest = m.body-skip, rest[skip:]
			continue
		}
		if m.header, rest = append(m.header, rest[0]), rest[1:]; len(m.header) < 5 {
			continue
		}
		length := int64(binary.BigEndian.Uint32(m.header[1:]))
		if m.header[0] == 'S' || m.header[0] == 'A' { // ParameterStatus, NotificationResponse
			m.stored += length
		}
		m.header, m.body = m.header[:0], length-4
	}
	return n, err
}

// halfDuplex starts no read during a write. While a write is blocked, the driver buffers
// all that arrives. Only batches of statements need that, and none are sent here.
type halfDuplex struct {
	net.Conn
	writing sync.Mutex
}

func (c *halfDuplex) Write(p []byte) (int, error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	return c.Conn.Write(p)
}

func (c *halfDuplex) Read(p []byte) (int, error) {
	c.awaitWrite()
	return c.Conn.Read(p)
}

func (c *halfDuplex) awaitWrite() {
	c.writing.Lock()
	defer c.writing.Unlock()
}

// exec runs a statement and discards its rows. The driver's Exec collects them.
func exec(ctx context.Context, tx pgx.Tx, sql string, args ...any) error {
	rows, err := tx.Query(ctx, sql, args...)
	if err != nil {
		return err
	}
	rows.Close()
	return rows.Err()
}
