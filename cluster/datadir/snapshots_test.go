package datadir

import (
	"errors"
	"io"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/members"
)

func TestASnapshotOfAnotherPastIsRefused(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	open := func(applied uint64) (*Dir, raft.SnapshotSink) {
		d, err := Open(t.TempDir(), Options{NodeID: "n1", Progress: new(Progress), Visible: func() uint64 { return applied }, Fail: func(error) {}}, zerolog.Nop())
		must(err)
		t.Cleanup(func() { must(d.Close()) })
		sink, err := d.Snapshots.Create(raft.SnapshotVersionMax, 100, 1, raft.Configuration{}, 0, nil)
		must(err)
		return d, sink
	}
	type roster = map[string]members.Node
	first, second := members.Node{Incarnation: members.Incarnation{1}, Status: members.Member}, members.Node{Incarnation: members.Incarnation{2}, Status: members.Member}
	for name, c := range map[string]struct {
		sent    roster
		applied uint64
		want    error
	}{
		"the same":       {roster{"n2": first}, 10, nil},
		"replaced":       {roster{"n2": second, members.FormerKey("n2", first.Incarnation): {Incarnation: first.Incarnation, Status: members.Removed}}, 10, nil},
		"never applied":  {roster{"n2": second}, 9, nil},
		"restored again": {roster{"n2": second}, 10, logstore.ErrRolledBack},
	} {
		leader, own := open(100)
		w, err := own.(*Sink).Writer()
		must(err)
		must((&State{Roster: c.sent}).Write(w))
		must(own.Close())
		_, stream, err := leader.Snapshots.Open(own.ID())
		must(err)
		follower, sink := open(c.applied)
		follower.Log.Roster.Restored(10, roster{"n2": first})
		_, err = io.Copy(sink, stream)
		must(errors.Join(err, stream.Close()))
		err = sink.Close()
		if stored, _ := follower.Snapshots.Store.List(); !errors.Is(err, c.want) || (len(stored) == 1) != (c.want == nil) {
			t.Errorf("%s: got %v and %d snapshots, want %v", name, err, len(stored), c.want)
		}
	}
}
