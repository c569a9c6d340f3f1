package nodeport

import (
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Transport carries the connections of the node port: it accepts those of the
// others and dials them. TLS, where configured, runs on top of it.
type Transport interface {
	net.Listener
	Dial(address string, timeout time.Duration) (net.Conn, error)
}

// ListenTCP returns a Transport over TCP.
func ListenTCP(address string) (Transport, error) {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return tcp{l}, nil
}

type tcp struct{ net.Listener }

func (tcp) Dial(address string, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", address, timeout)
}

const (
	// pooledConns are the connections to each peer: one for entries, one for a snapshot, one
	// for votes. Heartbeats have another one.
	pooledConns = 3
	// rpcTimeout bounds one message; Raft stretches it for snapshots by size.
	rpcTimeout = 10 * time.Second
	// minPatience is the shortest time-out of a heartbeat or a vote.
	minPatience = time.Second
)

// ErrMuted is the error of everything that a muted node would send.
var ErrMuted = errors.New("the calling node sends nothing while its own disk hangs or is full")

// RaftTransport is Raft's network transport with seven additions:
//
//   - It dials nodes by id and not by address alone, and ends the connections to
//     a node that does not answer: see streams.
//   - It remembers the commit index of the first leader: so a restarted node knows how far it
//     has to catch up. Raft only shows the index up to what has arrived.
//   - It lets Raft commit only what a message confirms: see confirmed.
//   - It refuses votes while the node has none.
//   - It can be muted, so that a leader that cannot write is replaced.
//   - It shortens Raft's back-off from a peer: see AppendEntries.
//   - It closes only when no heartbeat is being handled: see heartbeat.
type RaftTransport struct {
	*raft.NetworkTransport
	Port      *Port
	streams   *streams
	rpcs      chan raft.RPC
	hints     commitHints
	committed atomic.Uint64 // by the first leader heard; 0: none yet
	muted     atomic.Bool

	// leads: see start. It is nil until Raft runs.
	leads atomic.Pointer[func(id string, term uint64) bool]
	// mayElect: the same.
	mayElect atomic.Pointer[func(candidate, peer string) bool]

	mu      sync.Mutex
	reached map[raft.ServerID]chan struct{} // closed at the next heartbeat's success
	rejects map[raft.ServerID]time.Duration // the last wait after a refusal
	heard   map[raft.ServerID]time.Time     // see LastHeard

	beating sync.RWMutex // locked for reading while a heartbeat is handled
	stop    chan struct{}
	once    sync.Once
	done    sync.WaitGroup
}

// NewTransport returns the transport of a port. patience is with the answer to a heartbeat
// or a vote.
func NewTransport(p *Port, patience time.Duration, logger hclog.Logger) *RaftTransport {
	patience = max(patience, minPatience)
	s := &streams{Port: p, patience: patience, dialled: make(map[string]map[*raftConn]struct{})}
	t := &RaftTransport{
		NetworkTransport: raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
			Stream: s, MaxPool: pooledConns, Timeout: rpcTimeout, Logger: logger,
			// Pipelined appends wedge a follower for good after a passing error of
			// its log store (hashicorp/raft#612). One at a time cannot.
			MaxRPCsInFlight: 1,
		}),
		Port:    p,
		streams: s,
		rpcs:    make(chan raft.RPC),
		reached: make(map[raft.ServerID]chan struct{}),
		rejects: make(map[raft.ServerID]time.Duration),
		heard:   make(map[raft.ServerID]time.Time),
		stop:    make(chan struct{}),
	}
	t.hints = commitHints{rpcs: t.rpcs, stop: t.stop, wake: make(chan struct{}, 1)}
	t.done.Go(t.forward)
	t.done.Go(t.hints.run)
	return t
}

// Start lets other nodes in, now that Raft runs. leads says whether this node leads in a
// term and has id as a peer. mayElect says whether it may vote for a peer, or ask the peer for
// its vote; the candidate is one of the two.
func (t *RaftTransport) Start(leads func(id string, term uint64) bool, mayElect func(candidate, peer string) bool) {
	t.mayElect.Store(&mayElect)
	t.leads.Store(&leads)
	t.Port.start()
}

// FirstCommitted is what the first leader that this node heard said is committed; 0: none
// was heard yet.
func (t *RaftTransport) FirstCommitted() uint64 { return t.committed.Load() }

// Consumer implements raft.Transport.
func (t *RaftTransport) Consumer() <-chan raft.RPC { return t.rpcs }

// SetHeartbeatHandler implements raft.Transport.
func (t *RaftTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) { t.heartbeat(rpc, handle) })
}

// heartbeat has Raft handle a heartbeat. Raft does so on the goroutine of the connection, even
// while it shuts down. It would then write a new term into a store that is being closed, and
// panic. So Close waits for heartbeats, and no more are handled after it.
func (t *RaftTransport) heartbeat(rpc raft.RPC, handle func(raft.RPC)) {
	t.beating.RLock()
	defer t.beating.RUnlock()
	select {
	case <-t.stop:
		rpc.Respond(nil, raft.ErrTransportShutdown)
	default:
		handle(rpc)
	}
}

func (t *RaftTransport) forward() {
	from := t.NetworkTransport.Consumer()
	for {
		select {
		case rpc := <-from:
			if t.WithholdVote(rpc) {
				continue
			}
			a, entries := rpc.Command.(*raft.AppendEntriesRequest)
			if entries && a.LeaderCommitIndex > 0 {
				t.committed.CompareAndSwap(0, a.LeaderCommitIndex)
				a.LeaderCommitIndex = confirmed(a)
			}
			select {
			case t.rpcs <- rpc:
			case <-t.stop:
				return
			}
			if entries {
				t.hints.arrived(a)
			}
		case <-t.stop:
			return
		}
	}
}

// confirmed returns the commit index up to the last entry that a message proves to be the leader's
// (Ongaro and Ousterhout 2014, figure 2). Raft 1.7.3 commits up to the end of its own log instead. A
// former leader can have an entry there that was never committed, and would apply it.
func confirmed(a *raft.AppendEntriesRequest) uint64 {
	return min(a.LeaderCommitIndex, a.PrevLogEntry+uint64(len(a.Entries)))
}

// WithholdVote answers a request for a vote with no while this node has none, and says
// whether it did.
func (t *RaftTransport) WithholdVote(rpc raft.RPC) bool {
	switch c := rpc.Command.(type) {
	case *raft.RequestVoteRequest:
		if !t.hasVote(string(c.ID), string(c.ID)) {
			rpc.Respond(&raft.RequestVoteResponse{RPCHeader: c.RPCHeader, Term: c.Term}, nil)
			return true
		}
	case *raft.RequestPreVoteRequest:
		if !t.hasVote(string(c.ID), string(c.ID)) {
			rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: c.RPCHeader, Term: c.Term}, nil)
			return true
		}
	}
	return false
}

// hasVote says whether this node takes part in the election of a candidate, with a peer.
func (t *RaftTransport) hasVote(candidate, peer string) bool {
	mayElect := t.mayElect.Load()
	return !t.Port.self.NoVote.Load() && mayElect != nil && (*mayElect)(candidate, peer)
}

// rejectPause is the longest wait before entries are sent again to a follower that answers but
// cannot store them. Raft's own wait grows to ten seconds.
const rejectPause = 2 * time.Second

// AppendEntries implements raft.Transport.
//
// Raft waits longer after every failed append, up to ten seconds, even when the peer answers
// heartbeats again. So a failed append returns only when the peer answers one, and Raft counts
// one failure however long the peer was down. A refusal of entries is returned as one that may
// be repeated at once, after a wait of our own.
func (t *RaftTransport) AppendEntries(id raft.ServerID, at raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if t.muted.Load() {
		return ErrMuted
	}
	if len(args.Entries) == 0 && args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0 { // a heartbeat
		err := t.quick(id, at, func(to raft.ServerAddress) error { return t.NetworkTransport.AppendEntries(id, to, args, resp) })
		if err == nil {
			t.touch(id)
		}
		return err
	}
	err := t.NetworkTransport.AppendEntries(id, target(id, at), args, resp)
	switch {
	case err != nil:
		t.hold(id, args.Term, t.next(id), 0)
	case !resp.Success && resp.Term == args.Term && !resp.NoRetryBackoff:
		t.hold(id, args.Term, nil, t.rejected(id))
		resp.NoRetryBackoff = true
	case resp.Success:
		t.accepted(id)
	}
	return err
}

// quick sends a message that every running node answers at once.
func (t *RaftTransport) quick(id raft.ServerID, at raft.ServerAddress, send func(to raft.ServerAddress) error) error {
	if t.muted.Load() {
		return ErrMuted
	}
	err := send(target(id, at) + quickMark)
	if err != nil {
		t.streams.drop(id)
	}
	return err
}

// rejected counts a refusal of entries, and returns how long to wait after it.
func (t *RaftTransport) rejected(id raft.ServerID) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rejects[id] = max(min(2*t.rejects[id], rejectPause), holdPoll)
	return t.rejects[id]
}

func (t *RaftTransport) accepted(id raft.ServerID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.rejects, id)
}

// Heard notes that a peer has answered something else than a heartbeat.
func (t *RaftTransport) Heard(id raft.ServerID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heard[id] = time.Now()
}

// LastHeard is when a peer answered last; zero: never.
func (t *RaftTransport) LastHeard(id raft.ServerID) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.heard[id]
}

// touch notes that a peer has answered a heartbeat.
func (t *RaftTransport) touch(id raft.ServerID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heard[id] = time.Now()
	if c, ok := t.reached[id]; ok {
		close(c)
		delete(t.reached, id)
	}
}

// next returns a channel that is closed when the next heartbeat to the peer
// succeeds.
func (t *RaftTransport) next(id raft.ServerID) <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	c, ok := t.reached[id]
	if !ok {
		c = make(chan struct{})
		t.reached[id] = c
	}
	return c
}

// holdPoll is how often hold checks whether this node still leads.
const holdPoll = 50 * time.Millisecond

// hold waits until the peer is reached, at most for longest (zero: without a limit). It ends when
// this node no longer leads in the term.
func (t *RaftTransport) hold(id raft.ServerID, term uint64, reached <-chan struct{}, longest time.Duration) {
	tick := time.NewTicker(holdPoll)
	defer tick.Stop()
	start := time.Now()
	for {
		leads := t.leads.Load()
		if leads == nil || !(*leads)(string(id), term) {
			return
		}
		select {
		case <-reached:
			return
		case <-t.stop:
			return
		case <-tick.C:
			if longest > 0 && time.Since(start) >= longest {
				return
			}
		}
	}
}

// AppendEntriesPipeline implements raft.Transport.
func (t *RaftTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// errNoVote prevents the election of a node without a vote: its log may lack what its id had
// acknowledged with other data, or before its directory was put back.
var errNoVote = errors.New("this node has no vote yet")

// RequestVote implements raft.Transport.
func (t *RaftTransport) RequestVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if !t.hasVote(t.Port.self.ID, string(id)) {
		return errNoVote
	}
	return t.quick(id, at, func(to raft.ServerAddress) error { return t.NetworkTransport.RequestVote(id, to, args, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (t *RaftTransport) RequestPreVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if !t.hasVote(t.Port.self.ID, string(id)) {
		return errNoVote
	}
	return t.quick(id, at, func(to raft.ServerAddress) error { return t.NetworkTransport.RequestPreVote(id, to, args, resp) })
}

// InstallSnapshot implements raft.Transport.
func (t *RaftTransport) InstallSnapshot(id raft.ServerID, at raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if t.muted.Load() {
		return ErrMuted
	}
	err := t.NetworkTransport.InstallSnapshot(id, target(id, at), args, resp, data)
	if err != nil {
		t.hold(id, args.Term, t.next(id), 0)
	}
	return err
}

// TimeoutNow implements raft.Transport. Until it is answered, or fails, Raft takes
// no writes.
func (t *RaftTransport) TimeoutNow(id raft.ServerID, at raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.quick(id, at, func(to raft.ServerAddress) error { return t.NetworkTransport.TimeoutNow(id, to, args, resp) })
}

// Mute ends or resumes everything that this node sends to others.
func (t *RaftTransport) Mute(on bool) {
	t.muted.Store(on)
	t.Port.muted.Store(on)
}

// Close implements raft.WithClose; Raft calls it when it has stopped.
func (t *RaftTransport) Close() error {
	var err error
	t.once.Do(func() {
		t.beating.Lock()
		close(t.stop)
		t.beating.Unlock()
		err = t.NetworkTransport.Close()
		err = errors.Join(err, t.Port.Close())
		t.CloseStreams()
		t.done.Wait()
	})
	return err
}
