package nodeport

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/internal/decision"
)

func TestHello(t *testing.T) {
	for _, want := range []Hello{
		{},
		{kind: connRaft, From: "n1", to: "n2"},
		{kind: connNode, From: strings.Repeat("a", members.MaxIDLength), to: "", Cluster: members.ClusterID{1, 2}, Incarnation: members.Incarnation{3}},
	} {
		b := want.encode()
		got, version, err := decodeHello(b)
		if err != nil || version != helloVersion || got != want {
			t.Errorf("got %+v, version %d, %v, want %+v", got, version, err, want)
		}
	}
}

func reseal(b []byte) []byte {
	binary.LittleEndian.PutUint32(b[168:], crc32.Checksum(b[:168], castagnoli))
	return b
}

func TestHelloRefuses(t *testing.T) {
	good := Hello{kind: connRaft, From: "n1", to: "n2"}
	tests := map[string]struct {
		change func(b []byte) []byte
		want   string
	}{
		"short":                 {func(b []byte) []byte { return b[:helloSize-1] }, "want 172"},
		"other magic":           {func(b []byte) []byte { b[0] = 'G'; return b }, "begin with"},
		"flipped bit":           {func(b []byte) []byte { b[50] ^= 1; return b }, "checksum"},
		"length over the field": {func(b []byte) []byte { b[6] = 65; return reseal(b) }, "node id of 65 bytes"},
		"bytes behind the id":   {func(b []byte) []byte { b[60] = 'x'; return reseal(b) }, "node id of 2 bytes"},
		"id with a slash":       {func(b []byte) []byte { b[40] = '/'; return reseal(b) }, "want letters"},
	}
	for name, test := range tests {
		_, _, err := decodeHello(test.change(good.encode()))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: got %v, want an error with %q", name, err, test.want)
		}
	}
	b := good.encode()
	b[4] = 9
	if _, version, err := decodeHello(reseal(b)); err != nil || version != 9 {
		t.Errorf("got version %d, %v, want the later version", version, err)
	}
}

func FuzzHello(f *testing.F) {
	f.Add((&Hello{kind: connNode, From: "n1", to: "n2", Cluster: members.ClusterID{9}}).encode())
	f.Add(make([]byte, helloSize))
	f.Add([]byte("GET / HTTP/1.1\r\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) == helloSize { // get past the checksum
			copy(b, helloMagic)
			reseal(b)
		}
		h, version, err := decodeHello(b)
		if err != nil || version != helloVersion {
			return
		}
		if again := h.encode(); !bytes.Equal(again, b) {
			t.Errorf("got %x, want %x", again, b)
		}
	})
}

func anySize(byte, int) error { return nil }

func encodeFrame(t testing.TB, f frame) []byte {
	var b bytes.Buffer
	must(t, writeFrame(bufio.NewWriter(&b), f))
	return b.Bytes()
}

func TestFrames(t *testing.T) {
	for _, want := range []frame{
		{payload: []byte{}},
		{id: 1 << 60, op: OpPropose, timeout: 5, payload: []byte("abc")},
		{id: 7, op: OpPropose, payload: bytes.Repeat([]byte("x"), 3*frameChunk+5)},
	} {
		got, err := readFrame(bytes.NewReader(encodeFrame(t, want)), anySize)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got frame %d of %d bytes, %v, want frame %d of %d bytes", got.id, len(got.payload), err, want.id, len(want.payload))
		}
	}
	b := encodeFrame(t, frame{id: 1, payload: []byte("abc")})
	for i := range b {
		damaged := bytes.Clone(b)
		damaged[i] ^= 1
		if _, err := readFrame(bytes.NewReader(damaged), anySize); err == nil {
			t.Errorf("got no error with a bit flipped in byte %d", i)
		}
	}
	binary.LittleEndian.PutUint32(b, maxFrame+1)
	if _, err := readFrame(bytes.NewReader(b), anySize); err == nil || !strings.Contains(err.Error(), "at most") {
		t.Errorf("got %v for a frame over the bound, want it refused", err)
	}
}

// A length alone must not cost memory.
func TestPayloadIsAllocatedAsItArrives(t *testing.T) {
	b := encodeFrame(t, frame{payload: []byte("abc")})
	binary.LittleEndian.PutUint32(b, maxFrame)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if _, err := readFrame(bytes.NewReader(b), anySize); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v, want an unexpected end", err)
	}
	runtime.ReadMemStats(&after)
	if got, want := after.TotalAlloc-before.TotalAlloc, uint64(2*frameChunk); got > want {
		t.Errorf("got %d bytes allocated for 3 that arrived, want at most %d", got, want)
	}
}

func FuzzFrame(f *testing.F) {
	f.Add(encodeFrame(f, frame{id: 1, op: OpJoin, timeout: 9, payload: []byte("abc")}))
	f.Add(make([]byte, frameHead))
	f.Fuzz(func(t *testing.T, b []byte) {
		got, err := readFrame(bytes.NewReader(b), func(_ byte, size int) error {
			if size > maxSmallFrame {
				return io.ErrShortBuffer
			}
			return nil
		})
		if err != nil {
			return
		}
		if again := encodeFrame(t, got); !bytes.Equal(again, b[:len(again)]) {
			t.Errorf("got %x, want %x", again, b)
		}
	})
}

func FuzzFailure(f *testing.F) {
	f.Add(encodeFailure(logentry.Retry(nil, "no")))
	f.Fuzz(func(t *testing.T, b []byte) { decodeFailure("n1", b) })
}

func TestFailureCrossesTheWire(t *testing.T) {
	want := logentry.Retry(nil, "node %s does not lead", "n1")
	got := decodeFailure("n2", encodeFailure(want))
	var e *decision.Error
	if !errors.As(got, &e) || e.Kind != decision.KindUnavailable || e.Reason != logentry.ReasonNotLeader || e.Msg != "node n1 does not lead" || !errors.Is(got, logentry.ErrRetry) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := decodeFailure("n2", []byte{1}); !strings.Contains(got.Error(), "error from node n2") {
		t.Errorf("got %v for damage, want the node named", got)
	}
}

// pair is two ports on loopback.
func pair(t *testing.T, change func(a, b *Port)) (a, b *Port) {
	t.Helper()
	make1 := func(id string) *Port {
		l, err := ListenTCP("127.0.0.1:0")
		must(t, err)
		return newPort(l, "", &members.Self{ID: id, Incarnation: members.Incarnation{id[1]}}, nil, zerolog.Nop())
	}
	a, b = make1("n1"), make1("n2")
	b.serve = func(c net.Conn, peer string) { io.Copy(c, io.MultiReader(strings.NewReader(peer+" "), c)) }
	if change != nil {
		change(a, b)
	}
	a.start()
	b.start()
	t.Cleanup(func() { a.Close(); b.Close() })
	return a, b
}

func TestPortHandshake(t *testing.T) {
	other := func(p *Port, c byte) { p.self.SetCluster(members.ClusterID{c}) }
	tests := map[string]struct {
		kind   byte
		id     string
		change func(a, b *Port)
		want   string // empty: accepted
	}{
		"node":              {connNode, "n2", nil, ""},
		"any node":          {connNode, "", nil, ""},
		"same cluster":      {connNode, "n2", func(a, b *Port) { other(a, 1); other(b, 1) }, ""},
		"cluster not known": {connNode, "n2", func(a, b *Port) { other(a, 1) }, ""},
		"wrong node":        {connNode, "n3", nil, `got node "n2", want node "n3"`},
		"wrong cluster":     {connNode, "n2", func(a, b *Port) { other(a, 1); other(b, 2) }, "it belongs to another cluster (got cluster 0200"},
		"unknown kind":      {9, "n2", nil, "it does not know this kind of connection"},
		"removed there": {connNode, "n2", func(a, b *Port) {
			b.check = func(string, members.Incarnation) members.Verdict { return members.RemovedData }
		}, "this node was removed"},
		"other data there": {connNode, "n2", func(a, b *Port) {
			b.check = func(string, members.Incarnation) members.Verdict { return members.OtherData }
		}, ""},
		"removed as seen here": {connNode, "n2", func(a, b *Port) {
			a.check = func(string, members.Incarnation) members.Verdict { return members.RemovedData }
		}, "as this node knows"},
		"itself": {connNode, "", func(a, b *Port) { b.self.ID = "n1" }, "it has this node's own id"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			var removed *RefusedError
			a, b := pair(t, func(a, b *Port) {
				a.onRemoved = func(r *RefusedError) { removed = r }
				if test.change != nil {
					test.change(a, b)
				}
			})
			c, h, err := a.dial(test.kind, test.id, b.Addr().String(), time.Second)
			if test.want != "" {
				if err == nil || !strings.Contains(err.Error(), test.want) {
					t.Errorf("got %v, want an error with %q", err, test.want)
				}
				if wanted := strings.HasSuffix(name, " there"); wanted != (removed != nil) {
					t.Errorf("got onRemoved called %v, want %v", removed, wanted)
				}
				return
			}
			must(t, err)
			defer c.Close()
			if h.From != "n2" || h.Incarnation != b.self.Incarnation {
				t.Errorf("got %+v, want n2 and its data", h)
			}
			got := make([]byte, 3)
			_, err = io.ReadFull(c, got)
			if err != nil || string(got) != "n1 " {
				t.Errorf("got %q, %v, want the dialler's name", got, err)
			}
		})
	}
}

// What is no handshake is dropped without an answer, and strangers that say
// nothing do not lock out nodes.
func TestPortSurvivesStrangers(t *testing.T) {
	a, b := pair(t, nil)
	var idle []net.Conn
	for i := range 3 * maxStrangers {
		c, err := net.Dial("tcp", b.Addr().String())
		must(t, err)
		idle = append(idle, c)
		if i%3 == 0 {
			fmt.Fprintf(c, "%c GET / HTTP/1.1\r\n\r\n%s", i, strings.Repeat("x", helloSize))
			if n, err := io.Copy(io.Discard, c); n > 0 {
				t.Errorf("got %d bytes of an answer, %v, want none", n, err)
			}
		}
	}
	c, _, err := a.dial(connNode, "n2", b.Addr().String(), time.Second)
	if err != nil {
		t.Fatalf("got %v among idle strangers, want a connection", err)
	}
	c.Close()
	b.mu.Lock()
	if n := len(b.strangers); n > maxStrangers {
		t.Errorf("got %d strangers, want at most %d", n, maxStrangers)
	}
	b.mu.Unlock()
	for _, c := range idle {
		c.Close()
	}
}

// A session ends on bytes that are no frames; others go on.
func TestMalformedFrames(t *testing.T) {
	a, b := pair(t, func(_, b *Port) {
		b.serve = func(c net.Conn, peer string) { Serve(c, peer, echo{}) }
	})
	send := func(b []byte, address string) error {
		conn, _, err := a.dial(connNode, "n2", address, time.Second)
		must(t, err)
		defer conn.Close()
		_, err = conn.Write(b)
		must(t, err)
		conn.SetReadDeadline(time.Now().Add(5 * time.Second))
		_, err = io.Copy(io.Discard, conn)
		return err
	}
	l := NewLinks(a)
	defer l.Close()
	_, err := l.Ask(t.Context(), "n2", b.Addr().String(), OpAsk, []byte("before"))
	must(t, err)
	for _, frames := range [][]byte{bytes.Repeat([]byte{0xff}, 64), append(encodeFrame(t, frame{op: OpPing}), bytes.Repeat([]byte{1}, 64)...)} {
		if err := send(frames, b.Addr().String()); err != nil && strings.Contains(err.Error(), "timeout") {
			t.Errorf("got %v, want the connection ended", err)
		}
	}
	if got, err := l.Ask(t.Context(), "n2", b.Addr().String(), OpAsk, []byte("after")); err != nil || string(got) != "after" {
		t.Errorf("got %q, %v, want the answer", got, err)
	}
}

// echo answers every request with itself.
type echo struct{}

func (echo) IsMember(string) bool { return true }
func (echo) Append(_ context.Context, _ string, _ []byte, _ time.Duration, answer func(uint64, error)) {
	answer(1, nil)
}
func (echo) Handle(_ context.Context, _ byte, payload []byte, _ string) ([]byte, error) {
	return payload, nil
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
