package nodeport

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Times and bounds of a link.
const (
	// pingInterval and linkTimeout detect a peer that is gone without closing.
	pingInterval = 500 * time.Millisecond
	linkTimeout  = 2 * time.Second
	// quietTimeout ends a question to a peer that answers no pings either. Questions are many, and would reach maxCalls.
	quietTimeout = time.Second
	// dialTimeout is short: without a connection nothing has been sent, and
	// another try costs nothing.
	dialTimeout = time.Second
	// slowestLink is the least rate, in bytes a second, at which large frames must arrive.
	slowestLink = 4 << 20
	// maxCalls bounds the unanswered requests to one peer.
	maxCalls = 1024
)

// ErrLate is wrapped when the peer runs, but the answer did not come in time.
var ErrLate = errors.New("no answer in time")

// errBroken is wrapped when a connection ended before the answer came.
var errBroken = errors.New("connection to the node ended")

// Links are the connections of this node's requests, one to each peer.
type Links struct {
	dial func(id, address string) (net.Conn, Hello, error)

	mu     sync.Mutex
	peers  map[string]*peerLink // by id@address
	closed bool
	work   sync.WaitGroup
}

type peerLink struct {
	id, address string
	dials       atomic.Uint64 // begun so far
	mu          sync.Mutex    // locked while dialling
	conn        *Link
	err         error // of the last dial
}

// NewLinks returns the links through a port.
func NewLinks(p *Port) *Links {
	dial := func(id, address string) (net.Conn, Hello, error) { return p.dial(connNode, id, address, dialTimeout) }
	return &Links{dial: dial, peers: make(map[string]*peerLink)}
}

// NewProbes returns links that call only the given address. The port does not note who answers there.
func NewProbes(p *Port) *Links {
	l := NewLinks(p)
	l.dial = func(id, address string) (net.Conn, Hello, error) { return p.dialAt(connNode, id, address, dialTimeout) }
	return l
}

// To returns the connection to a node, dialling when there is none. On an error
// nothing was sent.
func (l *Links) To(id, address string) (*Link, error) {
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		return nil, logentry.ErrStopped
	}
	key := id + "@" + address
	p := l.peers[key]
	if p == nil {
		p = &peerLink{id: id, address: address}
		l.peers[key] = p
	}
	l.mu.Unlock()

	before := p.dials.Load()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.conn != nil && p.conn.alive() {
		return p.conn, nil
	}
	// A dial that began during this call counts as its own. Otherwise calls to a node that hangs
	// would queue faster than they time out.
	if p.err != nil && p.dials.Load() > before {
		return nil, p.err
	}
	p.dials.Add(1)
	p.err = nil
	c, h, err := l.dial(id, address)
	if err != nil {
		if id != "" {
			id += " at "
		}
		p.err = fmt.Errorf("connect to %s%s: %w", id, address, err)
		return nil, p.err
	}
	conn := newLink(c, h)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		c.Close()
		return nil, logentry.ErrStopped
	}
	p.conn = conn
	l.work.Go(conn.read)
	l.work.Go(conn.ping)
	return conn, nil
}

// Close ends all connections. Requests without an answer fail.
func (l *Links) Close() {
	l.mu.Lock()
	l.closed = true
	peers := l.peers
	l.peers = nil
	l.mu.Unlock()
	for _, p := range peers {
		p.mu.Lock()
		if p.conn != nil {
			p.conn.fail(logentry.ErrStopped)
		}
		p.mu.Unlock()
	}
	l.work.Wait()
}

// Ask sends a request and waits for the answer. Errors of the connection wrap
// logentry.ErrRetry.
func (l *Links) Ask(ctx context.Context, id, address string, op byte, payload []byte) ([]byte, error) {
	conn, err := l.To(id, address)
	if err != nil {
		return nil, logentry.Retry(err, "node %s at %s cannot be reached", id, address)
	}
	type answer struct {
		payload []byte
		err     error
	}
	got := make(chan answer, 1)
	call, err := conn.Send(op, timeLeft(ctx), payload, func(b []byte, err error) { got <- answer{b, err} })
	if op == OpAsk && decision.Overloaded(err) {
		return nil, err
	} else if err != nil {
		return nil, logentry.Retry(err, "node %s at %s cannot be reached", id, address)
	}
	look := time.NewTicker(quietTimeout)
	defer look.Stop()
	for {
		select {
		case a := <-got:
			if errors.Is(a.err, errBroken) {
				return nil, logentry.Retry(a.err, "node %s at %s did not answer", id, address)
			}
			return a.payload, a.err
		case <-look.C:
			if op == OpAsk && conn.quiet() {
				conn.forget(call)
				return nil, logentry.Unavailable("", nil, "node %s at %s has sent nothing for %v", id, address, quietTimeout)
			}
		case <-ctx.Done():
			conn.forget(call)
			err := ctx.Err()
			if !conn.quiet() {
				err = fmt.Errorf("%w: %w", ErrLate, err)
			}
			return nil, logentry.Unavailable("", err, "node %s at %s has not answered in time", id, address)
		}
	}
}

// timeLeft is how long the other side may take, at most a minute.
func timeLeft(ctx context.Context) time.Duration {
	const longest = time.Minute
	if d, ok := ctx.Deadline(); ok {
		return min(max(time.Until(d), time.Millisecond), longest)
	}
	return longest
}

// Link is one connection, with many requests at a time.
type Link struct {
	conn  net.Conn
	Peer  Hello       // of the peer
	asked atomic.Bool // it has had an OpAsk, so the peer is a member

	wmu sync.Mutex
	w   *bufio.Writer

	mu    sync.Mutex
	calls map[uint64]func([]byte, error)
	last  uint64
	until time.Time // when the connection ends unless something arrives
	err   error
	gone  chan struct{}
}

func newLink(c net.Conn, h Hello) *Link {
	return &Link{
		conn: c, Peer: h, w: bufio.NewWriter(c),
		calls: make(map[uint64]func([]byte, error)), until: time.Now().Add(linkTimeout),
		gone: make(chan struct{}),
	}
}

func (l *Link) alive() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err == nil
}

// quiet reports whether nothing has arrived for quietTimeout.
func (l *Link) quiet() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Until(l.until) <= linkTimeout-quietTimeout
}

// Send sends a request. On an error it was certainly not sent; otherwise done
// is called once, with errBroken in the chain when the connection ends first.
func (l *Link) Send(op byte, timeout time.Duration, payload []byte, done func([]byte, error)) (id uint64, err error) {
	l.mu.Lock()
	switch {
	case l.err != nil:
		l.mu.Unlock()
		return 0, l.err
	case len(l.calls) >= maxCalls:
		l.mu.Unlock()
		return 0, logentry.Unavailable(logentry.ReasonOverloaded, nil, "%d requests to node %s are under way, at most %d are allowed", maxCalls, l.Peer.From, maxCalls)
	}
	if op == OpAsk {
		l.asked.Store(true)
	}
	l.last++
	id = l.last
	l.calls[id] = done
	l.mu.Unlock()
	if err := l.write(frame{id: id, op: op, timeout: uint32(timeout.Milliseconds()), payload: payload}); err != nil {
		l.fail(err)
	}
	return id, nil
}

func (l *Link) write(f frame) error {
	patience := linkTimeout + time.Duration(len(f.payload))*time.Second/slowestLink
	l.wmu.Lock()
	defer l.wmu.Unlock()
	if err := l.conn.SetWriteDeadline(time.Now().Add(patience)); err != nil {
		return err
	}
	if patience > linkTimeout+time.Second { // pings wait for it
		l.heard(patience)
	}
	return writeFrame(l.w, f)
}

func writeFrame(w *bufio.Writer, f frame) error {
	var head [frameHead]byte
	f.encodeHead(&head)
	if _, err := w.Write(head[:]); err != nil {
		return err
	}
	if _, err := w.Write(f.payload); err != nil {
		return err
	}
	return w.Flush()
}

// heard extends the time after which a silent connection ends.
func (l *Link) heard(patience time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if until := time.Now().Add(patience); until.After(l.until) {
		l.until = until
		l.conn.SetReadDeadline(until)
	}
}

// admit bounds an answer before it is read.
func (l *Link) admit(_ byte, size int) error {
	if size <= maxSmallFrame {
		return nil
	}
	if !l.asked.Load() {
		return fmt.Errorf("frame: got an answer of %d bytes, want at most %d", size, maxSmallFrame)
	}
	l.heard(linkTimeout + time.Duration(size)*time.Second/slowestLink)
	return nil
}

// read gives answers to their requests.
func (l *Link) read() {
	r := bufio.NewReader(l.conn)
	for {
		l.heard(linkTimeout)
		f, err := readFrame(r, l.admit)
		if err != nil {
			l.fail(err)
			return
		}
		done := l.forget(f.id)
		switch {
		case done == nil: // the request was given up
		case f.op == replyDone:
			done(f.payload, nil)
		default:
			done(nil, decodeFailure(l.Peer.From, f.payload))
		}
	}
}

// forget removes a request; its answer will be ignored.
func (l *Link) forget(id uint64) func([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	done := l.calls[id]
	delete(l.calls, id)
	return done
}

// ping sends something at least every pingInterval.
func (l *Link) ping() {
	tick := time.NewTicker(pingInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			l.Send(OpPing, linkTimeout, nil, func([]byte, error) {})
		case <-l.gone:
			return
		}
	}
}

// fail ends the connection.
func (l *Link) fail(why error) {
	l.mu.Lock()
	if l.err != nil {
		l.mu.Unlock()
		return
	}
	l.err = fmt.Errorf("%w: %w", errBroken, why)
	calls := l.calls
	l.calls = make(map[uint64]func([]byte, error))
	close(l.gone)
	l.mu.Unlock()
	l.conn.Close()
	for _, done := range calls {
		done(nil, l.err)
	}
}
