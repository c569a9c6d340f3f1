package httpapi

import (
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/testenv"
)

// The requests wait for an index of the log, as they would in a node that is paused.
func TestNothingIsDecidedForAClientThatGaveUp(t *testing.T) {
	for name, tc := range map[string]struct {
		path    string
		closes  bool
		handled int64
	}{
		"the client waits":             {"/rank", false, 1},
		"the client gave up":           {"/rank", true, 0},
		"an outcome is still recorded": {"/other", true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			var handled atomic.Int64
			count := func(*request) error { handled.Add(1); return nil }
			ts := startServer(t, func(c *Config) { c.MinIndexWait = patience }, func(*Server) []*route {
				return []*route{
					{method: post, path: "/rank", access: viewer, class: ClassScore, decides: true, handle: count},
					{method: post, path: "/other", access: viewer, class: ClassScore, handle: count},
				}
			})
			w := ts.dial()
			fmt.Fprintf(w, "POST %s HTTP/1.1\r\nHost: x\r\nX-Api-Key: viewer@t1\r\nX-Min-Index: 1\r\nContent-Length: 0\r\n\r\n", tc.path)
			waitFor(t, func() bool { return ts.gate.waits.Load() == 1 })
			if tc.closes {
				closeWrite(t, w.Conn)
			}
			since := time.Now()
			waitFor(t, func() bool { return time.Since(since) > 2*minWait })
			ts.gate.applied.Store(1)
			w.wantLine("HTTP/1.1 ")
			if got := handled.Load(); got != tc.handled {
				t.Errorf("the handler ran %d times, want %d", got, tc.handled)
			}
		})
	}
}

func TestAClientThatClosesItsSideAtOnceHasNotGivenUp(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	client, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	server, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	var p peer
	p.watch(server)
	if n := testenv.Allocs(10, func() { p.seen = time.Time{}; p.gaveUp() }); n != 0 || p.gone {
		t.Errorf("an open connection: got %v allocations, gone %v; want none", n, p.gone)
	}
	closeWrite(t, client)
	closed := func(wait time.Duration) (is bool) {
		_ = p.socket.Control(func(fd uintptr) { is = closedAfter(int(fd), wait) })
		return is
	}
	waitFor(t, func() bool { return closed(0) })
	if closed(time.Hour) {
		t.Error("a request that has not waited counts as given up")
	}
}

func TestEveryRouteThatShowsSomethingDecides(t *testing.T) {
	for _, rt := range startAPI(t).table {
		if shows := rt.ranks || rt.class == ClassServe && rt.access == scorer; shows != rt.decides {
			t.Errorf("%s: decides is %v, want %v", rt.path, rt.decides, shows)
		}
	}
}

func closeWrite(t *testing.T, c net.Conn) {
	t.Helper()
	if err := c.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
}
