package fsm

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/datadir"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Replay applies the whole log of a stopped node to a machine, from the first
// entry and without any snapshot, to prove that what the node restored is what
// the log says. Nothing is written. It returns the index of the last entry
// applied. A log whose beginning was compacted away is an error.
//
// The log may end with entries that were never committed; on a node alone there
// are none that Propose has not seen.
func Replay(dataDir string, m Machine) (lastIndex uint64, err error) {
	if _, err := os.Stat(filepath.Join(dataDir, logstore.FileName)); err != nil {
		return 0, fmt.Errorf("replay: %w", err)
	}
	lock, err := datadir.Lock(dataDir)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	logs, err := logstore.Open(dataDir, true)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, logs.Close()) }()
	first, err := logs.FirstIndex()
	if err != nil {
		return 0, err
	}
	if first != 1 {
		return 0, decision.Errorf(decision.KindInternal, "the log begins with entry %d, want 1: a snapshot has taken the place of what was before", first)
	}
	return replay(logs, m)
}

func replay(logs *logstore.Store, m Machine) (uint64, error) {
	last, err := logs.LastIndex()
	if err != nil {
		return 0, err
	}
	if err := m.Restore(nil); err != nil {
		return 0, err
	}
	stop := make(chan struct{})
	defer close(stop)
	f := New(Config{
		Machine: m, Level: math.MaxUint8, Visible: commit.NewVisibility(stop),
		Fail: func(error) {}, Failed: func() error { return nil }, Applied: func() {},
	})
	go f.cfg.Visible.Run()
	for i := uint64(1); i <= last; i++ {
		var l raft.Log
		if err := logs.Read(i, &l); err != nil {
			return f.index, fmt.Errorf("replay entry %d: %w", i, err)
		}
		if l.Type != raft.LogCommand {
			continue
		}
		if r := f.Apply(&l).(response); r.err != nil {
			return f.index, r.err
		}
	}
	f.cfg.Visible.Drain()
	return f.index, nil
}
