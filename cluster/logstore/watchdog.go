package logstore

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Watchdog is what Raft sees of the log store: it measures how long each call takes.
// Raft's main loop waits for the disk, but its heartbeats do not. Without the watchdog a
// leader whose disk hangs would never step down.
type Watchdog struct {
	raft.LogStore
	Stable  raft.StableStore
	Limit   time.Duration
	Stalled func(op string, times int) // called each time that a call has taken Limit longer
	Passed  func()                     // called once when a stalled call returns

	// LogFull and TermFull are called when the disk is full. They wait, and say whether to
	// try again.
	LogFull, TermFull func(error) (again bool)
	HasRoom           func()       // called after every append that succeeds
	CheckRoom         func() error // called before every append
}

// watch begins to time a call, and returns how to end it. Each tick starts the next, so a
// pause of the whole process counts as one.
func (w *Watchdog) watch(op string) (end func()) {
	var mu sync.Mutex
	var times int
	var over bool
	var timer *time.Timer
	mu.Lock()
	timer = time.AfterFunc(w.Limit, func() {
		mu.Lock()
		defer mu.Unlock()
		if over {
			return
		}
		times++
		w.Stalled(op, times)
		timer.Reset(w.Limit)
	})
	mu.Unlock()
	return func() {
		mu.Lock()
		defer mu.Unlock()
		over = true
		timer.Stop()
		if times > 0 {
			w.Passed()
		}
	}
}

// tryUntilRoom repeats a write for as long as the disk is full and wait allows it. Raft
// must not see the error: it would answer with an election, which a node alone wins at
// once, or, where its term is written, with a panic.
func (w *Watchdog) tryUntilRoom(op string, wait func(error) bool, write func() error) error {
	for {
		end := w.watch(op)
		err := write()
		end()
		if !NoSpace(err) || !wait(err) {
			return err
		}
	}
}

// StoreLog implements raft.LogStore.
func (w *Watchdog) StoreLog(l *raft.Log) error {
	return w.StoreLogs([]*raft.Log{l})
}

// StoreLogs implements raft.LogStore.
func (w *Watchdog) StoreLogs(logs []*raft.Log) error {
	return w.tryUntilRoom("append", w.LogFull, func() error {
		if err := w.CheckRoom(); err != nil {
			return err
		}
		err := w.LogStore.StoreLogs(logs)
		if err == nil {
			w.HasRoom()
		}
		return err
	})
}

// DeleteRange implements raft.LogStore. A compaction is not watched: it gives way to appends, and may
// take long on a healthy disk. If it hangs, the next append does too.
func (w *Watchdog) DeleteRange(from, to uint64) error {
	if last, err := w.LastIndex(); err != nil || to >= last {
		defer w.watch("delete")()
	}
	return w.LogStore.DeleteRange(from, to)
}

// Set implements raft.StableStore.
func (w *Watchdog) Set(key, value []byte) error {
	return w.tryUntilRoom("vote", w.TermFull, func() error { return w.Stable.Set(key, value) })
}

// Get implements raft.StableStore.
func (w *Watchdog) Get(key []byte) ([]byte, error) { return w.Stable.Get(key) }

// SetUint64 implements raft.StableStore.
func (w *Watchdog) SetUint64(key []byte, v uint64) error {
	err := w.tryUntilRoom("vote", w.TermFull, func() error { return w.Stable.SetUint64(key, v) })
	if NoSpace(err) && string(key) == currentTermKey {
		// The node ends. Raft would panic; and a term without a vote or an entry in it
		// binds a node to nothing.
		return nil
	}
	return err
}

// GetUint64 implements raft.StableStore.
func (w *Watchdog) GetUint64(key []byte) (uint64, error) { return w.Stable.GetUint64(key) }
