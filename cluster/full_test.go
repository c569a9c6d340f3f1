package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/internal/decision"
)

// fillable is a disk that a test fills.
type fillable struct {
	full  atomic.Bool
	tries atomic.Int32 // appends while it was
}

func (d *fillable) store(l raft.LogStore) raft.LogStore {
	return &faultStore{LogStore: l, before: func([]*raft.Log) error {
		if d.full.Load() {
			d.tries.Add(1)
			return fmt.Errorf("injected: %w", syscall.ENOSPC)
		}
		return nil
	}}
}

// hold proposes a command, and gives up once the full disk has refused it. Several nodes must
// be introduced: if an entry of their own meets the full disk first, the command is never tried.
func (d *fillable) hold(t *testing.T, n *Node, command string) error {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	before, answer := d.tries.Load(), make(chan error, 1)
	go func() {
		_, err := n.Propose(ctx, []byte(command))
		answer <- err
	}()
	eventually(t, "an attempt to write "+command, func() bool { return d.tries.Load() > before })
	cancel()
	err := <-answer
	if decision.KindOf(err) == decision.KindUnavailable {
		t.Fatalf("got %v for %q, want it to be the first write that meets the full disk", err, command)
	}
	return err
}

func refusedAsFull(err error) bool {
	var e *decision.Error
	return errors.As(err, &e) && e.Kind == decision.KindUnavailable && e.Reason == ReasonDiskFull
}

// A node alone whose disk is full holds no elections and says so once. It refuses
// writes with the reason, and goes on when there is room.
func TestFullDiskOfANodeAlone(t *testing.T) {
	t.Parallel()
	var disk fillable
	var log logBuffer
	cfg := testConfig(t)
	cfg.faults = disk.store
	m := &counter{}
	n, err := Open(cfg, m, zerologOf(&log))
	must(t, err)
	t.Cleanup(func() { shut(t, n) })
	ready(t, n)
	propose(t, n, "before")
	term := n.Status().Term
	disk.full.Store(true)
	if err := disk.hold(t, n, "held"); decision.KindOf(err) != decision.KindIndeterminate {
		t.Errorf("got %v for the write that met the full disk, want indeterminate", err)
	}
	eventually(t, "several attempts", func() bool { return disk.tries.Load() >= 3 })
	if _, err := n.Propose(t.Context(), []byte("refused")); !refusedAsFull(err) {
		t.Errorf("got %v, want unavailable, disk_full", err)
	}
	if err := n.Ready(); !refusedAsFull(err) || !n.Status().DiskFull {
		t.Errorf("got %v from Ready, want unavailable, disk_full", err)
	}
	disk.full.Store(false)
	ready(t, n)
	if got := propose(t, n, "held").Value; got != 2 {
		t.Errorf("got %v of the write that was held, want it there and counted again", got)
	}
	if got := n.Status().Term; got != term {
		t.Errorf("got term %d, want %d: no elections", got, term)
	}
	if got := log.count("the disk is full"); got != 1 {
		t.Errorf("got %d lines about the full disk, want 1", got)
	}
}

// A node whose disk is full can be stopped, and has lost nothing.
func TestStopWithAFullDisk(t *testing.T) {
	t.Parallel()
	var disk fillable
	cfg := testConfig(t)
	cfg.faults = disk.store
	n := open(t, cfg, &counter{})
	ready(t, n)
	propose(t, n, "a")
	disk.full.Store(true)
	disk.hold(t, n, "b")
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := n.Close(ctx); err != nil || ctx.Err() != nil {
		t.Errorf("got %v, %v from Close, want it to end", err, ctx.Err())
	}
	disk.full.Store(false)
	n = open(t, cfg, &counter{})
	ready(t, n)
	if got := propose(t, n, "a").Value; got != 2 {
		t.Errorf("got %v, want what was written before", got)
	}
}

// Among three, another node leads when the leader's disk is full; a follower's has no
// effect on the others. Both catch up when there is room.
func TestFullDiskAmongThree(t *testing.T) {
	t.Parallel()
	var disks [3]fillable
	c := newTrio(t, func(i int, cfg *Config) { cfg.faults = disks[i].store })
	c.start(t, 0, 1, 2)
	c.introduced(t)
	for _, of := range []string{"leader", "follower"} {
		sick := c.leader(t)
		if of == "follower" {
			sick = (sick + 1) % 3
		}
		propose(t, c.nodes[sick], "before")
		disks[sick].full.Store(true)
		held := "on the full disk of a " + of
		disks[sick].hold(t, c.nodes[sick], held)
		eventually(t, "a leader that can write", func() bool {
			for i, n := range c.nodes {
				if i != sick && n.IsLeader() {
					_, err := n.Propose(t.Context(), []byte("elsewhere"))
					return err == nil
				}
			}
			return false
		})
		eventually(t, "a follower that is heard again", func() bool { return !c.nodes[sick].IsLeader() && c.nodes[sick].stalls.Load() == 0 })
		if !c.nodes[sick].Status().DiskFull {
			t.Errorf("%s: got a node that does not know that its disk is full", of)
		}
		disks[sick].full.Store(false)
		ready(t, c.nodes[sick])
		propose(t, c.nodes[c.leader(t)], "after")
		eventually(t, "the write that was held", func() bool { return strings.Contains(c.machines[sick].digest(), held) })
		c.quiesce(t)
		if got := c.logs[sick].count("the disk is full"); got != 1 {
			t.Errorf("%s: got %d lines about the full disk, want 1", of, got)
		}
		c.logs[sick].reset()
	}
}

// A node with a full disk applies nothing more. It takes no traffic while a majority goes on
// without it, and does again when the others are no better off.
func TestFullDiskLeavesANodeBehind(t *testing.T) {
	t.Parallel()
	var disks [3]fillable
	c := newTrio(t, func(i int, cfg *Config) { cfg.faults = disks[i].store })
	c.start(t, 0, 1, 2)
	c.introduced(t)
	lead := c.leader(t)
	first, second := (lead+1)%3, (lead+2)%3
	n := c.nodes[first]
	ready(t, n)
	disks[first].full.Store(true)
	propose(t, c.nodes[lead], "missed")
	eventually(t, "a node that is not serving", func() bool { return refusedAsFull(n.Serving()) })
	if !n.Outdated() {
		t.Error("got answers that are not marked as stale")
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if _, err := n.Backup(ctx); !refusedAsFull(err) {
		t.Errorf("got %v from Backup, want unavailable, disk_full", err)
	}

	disks[second].full.Store(true)
	disks[second].hold(t, c.nodes[second], "held")
	eventually(t, "a node that serves, as no majority goes on", func() bool { return n.Serving() == nil })
	eventually(t, "a leader that is not ready for writes", func() bool {
		err := c.nodes[lead].Ready()
		return err != nil && strings.Contains(err.Error(), "no majority has stored")
	})
	must(t, c.nodes[lead].Serving())

	disks[first].full.Store(false)
	disks[second].full.Store(false)
	ready(t, n)
	ready(t, c.nodes[lead])
	eventually(t, "answers that are not stale", func() bool { return !n.Outdated() })
}
