package fsm

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/snapshot"
)

// slowMachine has effects that never become visible.
type slowMachine struct{ Machine }

func (slowMachine) Apply(*logentry.Entry) Applied { return Applied{Done: make(chan struct{})} }

// A backup takes no new snapshot if no entry is counted. So an entry is counted before anybody can learn of it.
func TestAnEntryIsCountedBeforeItIsVisible(t *testing.T) {
	store, err := logstore.Open(t.TempDir(), false)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	entry := &raft.Log{Index: 1, Term: 1, Data: logentry.Encode(nil, logentry.Header{ForTerm: 1}, []byte("command"))}
	if err := store.StoreLog(entry); err != nil { // it gets its checksum there
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		stop := make(chan struct{})
		defer close(stop)
		f := New(Config{
			Machine: slowMachine{}, Visible: commit.NewVisibility(stop),
			Fail: func(err error) { t.Error(err) }, Failed: func() error { return nil }, Applied: func() {},
		})
		// Nobody runs the Visibility, so it stops an Apply at the moment when that announces its entry.
		for applied := uint64(1); ; applied++ {
			returned := make(chan any, 1)
			go func() { returned <- f.Apply(entry) }()
			synctest.Wait()
			if got := f.SinceSnapshot().Entries; got != applied {
				t.Fatalf("%d entries are counted, want %d", got, applied)
			}
			if len(returned) == 0 {
				return
			}
		}
	})
}

// emptyMachine has no state, and is its own capture.
type emptyMachine struct{ Machine }

func (m emptyMachine) Capture(uint64) (Capture, error) { return m, nil }
func (emptyMachine) Restore(*snapshot.Source) error    { return nil }
func (emptyMachine) Persist(*snapshot.Writer) error    { return nil }
func (emptyMachine) Release()                          {}

// The leader's snapshot may be installed while the node writes one of its own.
func TestEntriesAfterARestoreCountWhenAnOlderSnapshotEnds(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := datadir.Open(t.TempDir(), datadir.Options{NodeID: "n", Progress: new(datadir.Progress)}, zerolog.Nop())
	must(err)
	defer dir.Close()
	f := New(Config{Machine: emptyMachine{}, Visible: commit.NewVisibility(nil), Fail: must, Failed: func() error { return nil }, Applied: func() {}})
	apply := func(index uint64) {
		entry := &raft.Log{Index: index, Term: 1, Data: logentry.Encode(nil, logentry.Header{ForTerm: 1})}
		must(dir.Log.StoreLog(entry))
		f.Apply(entry)
	}
	write := func(index uint64) raft.SnapshotSink {
		c, err := f.Snapshot()
		must(err)
		sink, err := dir.Snapshots.Create(raft.SnapshotVersionMax, index, 1, raft.Configuration{}, 0, nil)
		must(err)
		must(c.Persist(sink))
		return sink
	}
	leaders := write(10)
	must(leaders.Close())
	_, stream, err := dir.Snapshots.Open(leaders.ID())
	must(err)
	defer stream.Close()

	apply(1)
	own := write(1)
	must(f.Restore(stream))
	apply(11)
	must(own.Close())
	if got := f.SinceSnapshot().Entries; got != 1 {
		t.Errorf("got %d entries since the newest snapshot, want 1", got)
	}
}
