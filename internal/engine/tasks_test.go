package engine

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/engine/core"
)

// What a node does at an interval is counted by name; names are labels, so each is there once.
func TestTasksAreCounted(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	seen := map[string]bool{}
	for _, task := range n.Stats().Tasks {
		if seen[task.Name] {
			t.Errorf("two tasks are called %s", task.Name)
		}
		seen[task.Name] = true
	}
	for _, name := range []string{"evolve", "silence"} { // one of the leader, one of every node
		until(t, n.ctx, func() bool {
			for _, task := range n.Stats().Tasks {
				if task.Name == name && task.Runs > 0 && task.Seconds > 0 {
					return true
				}
			}
			return false
		})
	}
}

// A panic ends one run of a task; the next begins anew.
func TestATaskSurvivesAPanic(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	begun := 0
	task := &task{name: "test", interval: time.Millisecond, begin: func() work {
		begun++
		return func(context.Context, time.Time) {
			if begun == 1 {
				panic("boom")
			}
			cancel()
		}
	}}
	task.run(ctx, &core.Core{Log: zerolog.Nop()})
	if begun != 2 || task.runs.Load() < 2 {
		t.Errorf("the task began %d times and ran %d times, want twice", begun, task.runs.Load())
	}
}
