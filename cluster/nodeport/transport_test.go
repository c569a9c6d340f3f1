package nodeport

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/members"
)

// The stores are closed after the transport: a heartbeat that is being handled then
// must not meet a closed one.
func TestCloseWaitsForHeartbeats(t *testing.T) {
	listener, err := ListenTCP("127.0.0.1:0")
	must(t, err)
	p := newPort(listener, "", &members.Self{ID: "n1", Incarnation: members.Incarnation{1}}, nil, zerolog.Nop())
	trans := NewTransport(p, time.Second, hclog.NewNullLogger())
	entered, release, ended := make(chan struct{}), make(chan struct{}), atomic.Bool{}
	answers := make(chan raft.RPCResponse, 2)
	go trans.heartbeat(raft.RPC{RespChan: answers}, func(rpc raft.RPC) {
		close(entered)
		<-release
		ended.Store(true)
		rpc.Respond(nil, nil)
	})
	<-entered
	closed := make(chan error, 1)
	go func() { closed <- trans.Close() }()
	select {
	case <-closed:
		t.Fatal("closed while a heartbeat was being handled")
	case <-time.After(20 * time.Millisecond): // what should not happen has had its chance
	}
	close(release)
	must(t, <-closed)
	if !ended.Load() {
		t.Error("closed before the heartbeat was handled")
	}
	<-answers
	trans.heartbeat(raft.RPC{RespChan: answers}, func(raft.RPC) { t.Error("a heartbeat was handled after the close") })
	if a := <-answers; !errors.Is(a.Error, raft.ErrTransportShutdown) {
		t.Errorf("got %v, want %v", a.Error, raft.ErrTransportShutdown)
	}
}

// A former leader has an entry that was never committed. The new leader's commit index is beyond it,
// in a message that ends before it.
func TestOnlyWhatTheLeaderConfirmsIsCommitted(t *testing.T) {
	transport := func(id string) *RaftTransport {
		listener, err := ListenTCP("127.0.0.1:0")
		must(t, err)
		p := newPort(listener, "", &members.Self{ID: id, Incarnation: members.Incarnation{id[1]}}, nil, zerolog.Nop())
		trans := NewTransport(p, time.Second, hclog.NewNullLogger())
		t.Cleanup(func() { trans.Close() })
		trans.Start(func(string, uint64) bool { return false }, func(_, _ string) bool { return false })
		return trans
	}
	leader, follower := transport("n1"), transport("n2")
	config, store, snapshots := raft.DefaultConfig(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	config.LocalID, config.Logger, config.HeartbeatTimeout, config.ElectionTimeout = "n2", hclog.NewNullLogger(), time.Hour, time.Hour
	must(t, raft.BootstrapCluster(config, store, store, snapshots, follower, raft.Configuration{Servers: []raft.Server{
		{ID: "n1", Address: leader.LocalAddr()}, {ID: "n2", Address: follower.LocalAddr()},
	}}))
	must(t, store.StoreLog(&raft.Log{Index: 2, Term: 1, Type: raft.LogNoop}))
	r, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, snapshots, follower)
	must(t, err)
	defer func() { must(t, r.Shutdown().Error()) }()

	for _, c := range []struct {
		entries []*raft.Log
		want    uint64
	}{{nil, 1}, {[]*raft.Log{{Index: 2, Term: 2, Type: raft.LogNoop}}, 2}} {
		var resp raft.AppendEntriesResponse
		must(t, leader.AppendEntries("n2", follower.LocalAddr(), &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n1"), Addr: []byte(leader.LocalAddr())},
			Term:      2, PrevLogEntry: 1, PrevLogTerm: 1, Entries: c.entries, LeaderCommitIndex: 5,
		}, &resp))
		if got := r.CommitIndex(); !resp.Success || got != c.want {
			t.Errorf("after %d entries the commit index is %d (accepted: %t), want %d", len(c.entries), got, resp.Success, c.want)
		}
	}
	if got := follower.FirstCommitted(); got != 5 {
		t.Errorf("the node catches up to %d, want 5", got)
	}
}
