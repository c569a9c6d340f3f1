package httpapi

import (
	"net"
	"syscall"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A request can wait for long before it is handled, such as in a node that was paused. If its client
// gave up meanwhile, nobody sees the offer or the variant, and it would count as refused.

// minWait is how long the request of a closed connection must have waited. Some clients close their
// side right after the request, and still read the answer.
const minWait = 50 * time.Millisecond

var errGaveUp = &decision.Error{
	Kind: decision.KindUnavailable, Reason: rejectGaveUp,
	Msg: "the client closed the connection while the request waited; nothing was decided",
}

// peer watches the client's side of a connection. It belongs to the goroutine that handles the requests.
type peer struct {
	socket syscall.RawConn // nil: the connection has none
	look   func(fd uintptr)
	gone   bool
	seen   time.Time // when it was last there
}

func (p *peer) watch(c net.Conn) {
	if t, ok := c.(*net.TCPConn); ok {
		p.socket, _ = t.SyscallConn() // nil after an error
		p.look = func(fd uintptr) { p.gone = closedAfter(int(fd), minWait) }
	}
}

// gaveUp asks the system at most once in minWait, so a busy connection pays next to nothing.
func (p *peer) gaveUp() bool {
	if p.socket != nil && !p.gone && time.Since(p.seen) >= minWait {
		_ = p.socket.Control(p.look) // fails if this side is closed
		p.seen = time.Now()
	}
	return p.gone
}

// checkClient refuses a request for a decision that nobody waits for.
func (rq *request) checkClient() error {
	if !rq.route.decides {
		return nil
	}
	if c := limited(rq.conn); c != nil && c.peer.gaveUp() {
		rq.server.metrics.reject(rejectGaveUp)
		return errGaveUp
	}
	return nil
}
