package training

import (
	"context"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
)

// A contextual bandit follows its newest outcomes, so a batch of successes alone moves it too far.
// The failures that belong to them are in the history only: a training mixes both.

const (
	minBatch   = 100       // successes in a row; at a rate of 0.8 chance makes one such run in 10^10 outcomes
	batchPause = time.Hour // between two trainings after batches
)

// batch is what the leader knows of the newest outcomes of a model.
type batch struct {
	read    uint64 // the position in the history up to which it has looked
	run     int    // successes in a row
	due     bool
	version uint64 // of the model when the batch came; a later one has another state
}

// afterBatch trains a model at the first look at which a batch of successes does not grow any more.
func (r *Retrainer) afterBatch(ctx context.Context, mr *machine.Model, b *batch, now time.Time) {
	history, spec, rec := r.training.Machine.History, mr.Actor.Published().Spec, mr.Record()
	through, grown := history.Applied(), false
	err := history.ScanFrom(ctx, mr.Ordinal, b.read, through, func(o *decision.Outcome) error {
		positive, _, labelled := spec.Label(o)
		switch {
		case !labelled || !spec.Admits(mr.ID, o):
		case !positive:
			b.run = 0
		default:
			if b.run++; b.run >= minBatch {
				b.due, b.version, grown = true, rec.Version, true
			}
		}
		return nil
	})
	if b.read = through; err != nil {
		r.training.Log.Debug().Err(err).Str("model", mr.ID).Msg("cannot look for a batch of successes")
	}
	if !b.due || grown || b.version != rec.Version || rests(rec) || now.Sub(r.Tried[mr.ID]) < batchPause {
		return
	}
	if r.start(ctx, mr.ID, mr, now); r.Tried[mr.ID].Equal(now) {
		b.run, b.due = 0, false
	}
}
