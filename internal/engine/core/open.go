package core

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

// A model that learns from every outcome knows the decisions whose reward window is open. Its
// training must know them too, or it erases that. The history has their answers, the nodes have the
// silent ones. The training takes both up to one time, the cut, before which few successes are still
// to come. See "A training" in internal/pending/DESIGN.md.

// Silence is a sample of the open decisions that have no label yet.
type Silence interface {
	// Each calls f for each of them, as an outcome of type no_response at the time of the decision.
	Each(f func(*decision.Outcome) error) error
	// Samples reports whether the decision with an id is in the sample, be it silent or not.
	Samples(decisionID string) bool
}

const (
	// One in lateShare successes comes after the usual delay. Fewer successes than that say nothing of it.
	lateShare = 20
	// A training warns if an offer loses one in warnShare of its successes, and at least warnCount.
	warnShare, warnCount = 5, 5
)

// open is what a training takes of the open decisions.
type open struct {
	silence  Silence         // nil: it takes none
	cut      decision.Time   // it takes those that were made before
	labelled map[uint64]bool // the open decisions of the sample that have a label in the history
	warning  string
}

// successes are those of one offer's decisions.
type successes struct {
	delays []decision.Time // from the decision until the success was recorded
	open   []decision.Time // when those of the decisions were made that are open
}

// TakeOpen makes the source give open decisions too. ask returns their silence; after its error the
// source gives none. What is left out is a warning in Describe.
func (s *Source) TakeOpen(ctx context.Context, ask func(context.Context, *Source) (Silence, error)) error {
	silence, missing := ask(ctx, s)
	taken := &open{silence: silence, labelled: map[uint64]bool{}}
	isOpen, isLost := s.incomplete(s.windows())
	offers := map[string]*successes{}
	// A file may bring successes long after their timestamps. So the time of recording is taken to be
	// the latest time in the log so far, and successes are known only up to the last one.
	var clock, known decision.Time
	err := s.eachRejoined(ctx, func(o *decision.Outcome) error {
		at, ok := o.DecidedAt()
		if !ok {
			return nil
		}
		if decision.Time(o.At) <= s.At {
			clock = max(clock, decision.Time(o.At))
		}
		positive, _, labels := s.Spec.Label(o)
		if !labels || isLost(o) {
			return nil
		}
		if silence != nil && isOpen(o) && silence.Samples(o.DecisionID) {
			taken.labelled[keyOf(o)] = true
		}
		if !positive || !s.Spec.Admits(s.ModelID, o) {
			return nil
		}
		of := offers[o.OfferID]
		if of == nil {
			of = &successes{}
			offers[strings.Clone(o.OfferID)] = of
		}
		if of.delays, known = append(of.delays, max(clock-at, 0)), clock; isOpen(o) {
			of.open = append(of.open, at)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if s.open = taken; missing != nil {
		taken.warn(offers, missing.Error()+"; train again when that is over")
		return nil
	}
	// Twice the usual delay, as the longest delays of recent decisions are not seen yet.
	var old decision.Time
	if delay, ok := usualDelay(offers); ok {
		old = known - 2*delay
	}
	taken.cut = math.MaxInt64
	err = silence.Each(func(o *decision.Outcome) error {
		if at, _ := o.DecidedAt(); at+1000 > old && isOpen(o) && !taken.labelled[keyOf(o)] {
			taken.cut = min(taken.cut, at)
		}
		return nil
	})
	taken.warn(offers, "silent decisions of the same time may still get a success; a later training has them, so train less often, or make learningConfig.reward.window shorter")
	return err
}

func keyOf(o *decision.Outcome) uint64 { return hash.Add(hash.Mix(hash.Of(o.Family)), o.DecisionID) }

// usualDelay returns the delay within which nearly all successes come, also those of the slowest offer.
func usualDelay(offers map[string]*successes) (delay decision.Time, ok bool) {
	take := func(delays []decision.Time) {
		if n := len(delays); n >= lateShare {
			slices.Sort(delays)
			delay, ok = max(delay, delays[n-n/lateShare]), true
		}
	}
	var all []decision.Time
	for _, of := range offers {
		take(of.delays)
		all = append(all, of.delays...)
	}
	take(all)
	return delay, ok
}

// takes reports whether the training takes an open decision.
func (t *open) takes(o *decision.Outcome) bool {
	at, _ := o.DecidedAt()
	return t != nil && at < t.cut && t.silence.Samples(o.DecisionID)
}

// eachSilent calls f for the silent decisions that are open. Their ids follow the log index through.
func (t *open) eachSilent(through uint64, isOpen func(*decision.Outcome) bool, f func(*decision.Outcome) error) error {
	if t == nil || t.silence == nil {
		return nil
	}
	id := decision.InteractionID{Index: through + 1}
	return t.silence.Each(func(o *decision.Outcome) error {
		if !isOpen(o) || t.labelled[keyOf(o)] {
			return nil
		}
		id.Seq++
		o.ID = id
		return f(o)
	})
}

// warn notes a warning if an offer loses much of what is known of it.
func (t *open) warn(offers map[string]*successes, reason string) {
	var worst string
	var lost, most int
	for _, id := range slices.Sorted(maps.Keys(offers)) {
		n := 0
		for _, at := range offers[id].open {
			if at >= t.cut {
				n++
			}
		}
		if lost += n; n > most && n*warnShare >= len(offers[id].delays) {
			worst, most = id, n
		}
	}
	if most >= warnCount {
		t.warning = fmt.Sprintf("the training left out %d successes (of the offer %q, %d of %d) of decisions whose reward window is still open, and the model forgot them: %s",
			lost, worst, most, len(offers[worst].delays), reason)
	}
}
