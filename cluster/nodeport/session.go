package nodeport

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/internal/wire"
)

const (
	// idleTimeout ends a connection whose peer does not even ping.
	idleTimeout = 10 * time.Second
	// replyTimeout is how long a peer may take to read an answer.
	replyTimeout = 5 * time.Second
	// maxRequests bounds the requests of one connection that are worked on, without its
	// entries and questions.
	maxRequests = 64
	// maxAnswers bounds the questions of one connection that are worked on. Up to maxCalls wait for that.
	maxAnswers = 16
	// maxForwards bounds the entries of one connection that wait for Raft.
	maxForwards = 64
)

// Handler works on the requests of other nodes.
type Handler interface {
	// IsMember says whether a node is a member of the cluster.
	IsMember(id string) bool
	// Append appends an entry that a peer proposed. It may block for as long as the log
	// does. answer is called once, with the entry's index when it is committed.
	Append(ctx context.Context, peer string, entry []byte, timeout time.Duration, answer func(index uint64, err error))
	// Handle works on any other request.
	Handle(ctx context.Context, op byte, payload []byte, peer string) ([]byte, error)
}

// session is a connection of the node protocol that a peer opened.
type session struct {
	handler Handler
	conn    net.Conn
	peer    string

	wmu sync.Mutex
	w   *bufio.Writer

	ctx                context.Context // ends with the session
	forwards           chan frame
	slots              chan struct{}
	questions, answers chan struct{} // slots of OpAsk
	work               sync.WaitGroup
}

// Serve works on the requests of one connection until it ends, and returns why.
func Serve(c net.Conn, peer string, h Handler) error {
	ctx, cancel := context.WithCancel(context.Background())
	s := &session{
		handler: h, conn: c, peer: peer, w: bufio.NewWriter(c), ctx: ctx,
		forwards: make(chan frame, maxForwards), slots: make(chan struct{}, maxRequests),
		questions: make(chan struct{}, maxCalls), answers: make(chan struct{}, maxAnswers),
	}
	s.work.Go(s.appendForwards)
	err := s.read()
	cancel()
	close(s.forwards)
	c.Close()
	s.work.Wait()
	return err
}

func (s *session) read() error {
	r := bufio.NewReader(s.conn)
	for {
		if err := s.conn.SetReadDeadline(time.Now().Add(idleTimeout)); err != nil {
			return err
		}
		f, err := readFrame(r, s.admit)
		if err != nil {
			return err
		}
		switch f.op {
		case OpPing:
			payload, err := s.handler.Handle(s.ctx, OpPing, nil, s.peer)
			s.reply(f.id, payload, err)
		case OpPropose:
			select {
			case s.forwards <- f:
			default:
				s.reply(f.id, nil, logentry.Unavailable(logentry.ReasonOverloaded, nil, "the leader has %d entries of node %s waiting, at most %d are allowed; try again later", maxForwards, s.peer, maxForwards))
			}
		default:
			s.request(f)
		}
	}
}

// admit bounds a frame before it is read: large ones are entries or questions, and come from
// members only.
func (s *session) admit(op byte, size int) error {
	if size <= maxSmallFrame {
		return nil
	}
	if op != OpPropose && op != OpAsk || !s.handler.IsMember(s.peer) {
		return fmt.Errorf("frame: got %d bytes for operation %d from node %s, want at most %d", size, op, s.peer, maxSmallFrame)
	}
	return s.conn.SetReadDeadline(time.Now().Add(idleTimeout + time.Duration(size)*time.Second/slowestLink))
}

// request works on a request, while others are read.
func (s *session) request(f frame) {
	slots := s.slots
	if f.op == OpAsk && s.handler.IsMember(s.peer) {
		slots = s.questions
	}
	select {
	case slots <- struct{}{}:
	default:
		s.reply(f.id, nil, logentry.Unavailable(logentry.ReasonOverloaded, nil, "%d requests of node %s are under way, at most %d are allowed", cap(slots), s.peer, cap(slots)))
		return
	}
	s.work.Go(func() {
		defer func() { <-slots }()
		ctx, cancel := context.WithTimeout(s.ctx, time.Duration(f.timeout)*time.Millisecond)
		defer cancel()
		if f.op == OpAsk {
			s.answers <- struct{}{}
			defer func() { <-s.answers }()
		}
		payload, err := s.handler.Handle(ctx, f.op, f.payload, s.peer)
		s.reply(f.id, payload, err)
	})
}

func (s *session) reply(id uint64, payload []byte, err error) {
	if len(payload) > maxFrame { // the peer would end the connection, with all its other requests
		err = fmt.Errorf("the answer has %d bytes, at most %d are allowed", len(payload), maxFrame)
	}
	f := frame{id: id, op: replyDone, payload: payload}
	if err != nil {
		f.op, f.payload = replyFailed, encodeFailure(err)
	}
	s.wmu.Lock()
	defer s.wmu.Unlock()
	if s.conn.SetWriteDeadline(time.Now().Add(replyTimeout)) != nil || writeFrame(s.w, f) != nil {
		s.conn.Close()
	}
}

// appendForwards gives a peer's entries to the log in their order. It waits while the log writes:
// so a busy log slows its proposers down.
func (s *session) appendForwards() {
	for f := range s.forwards {
		timeout := time.Duration(f.timeout) * time.Millisecond
		s.handler.Append(s.ctx, s.peer, f.payload, timeout, func(index uint64, err error) { s.reply(f.id, wire.AppendUvarint(nil, index), err) })
	}
}
