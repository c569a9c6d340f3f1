package fsm

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logstore"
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
