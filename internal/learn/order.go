package learn

import (
	"cmp"
	"container/heap"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

// maxHeld bounds the memory of InOrderOfDecisions, about 60 MB. With more outcomes in one
// reward window the order is less exact.
const maxHeld = 1 << 17

// InOrderOfDecisions passes outcomes in the order of their decisions, for learners to which
// the newest count most. The log has the silence of a decision one window after it was made,
// and answers sooner: in its order, a history would end with refusals alone. So outcomes are
// held until those of earlier decisions are there.
func InOrderOfDecisions(scan ScanOutcomes, windowOf func(*decision.Outcome) decision.Time) ScanOutcomes {
	const late = 16 // silence is recorded that part of a window late at most
	return func(f func(*decision.Outcome) error) error {
		var all held
		now, longest := int64(0), decision.Time(0)
		err := scan(func(o *decision.Outcome) error {
			window := windowOf(o)
			now, longest = max(now, o.At), max(longest, window)
			heap.Push(&all, heldOutcome{decidedAt(o, window), o.Clone()})
			for len(all) > maxHeld || len(all) > 0 && all[0].decided+int64(longest+longest/late) <= now {
				if err := f(heap.Pop(&all).(heldOutcome).Outcome); err != nil {
					return err
				}
			}
			return nil
		})
		for err == nil && len(all) > 0 {
			err = f(heap.Pop(&all).(heldOutcome).Outcome)
		}
		return err
	}
}

// decidedAt is when an outcome's decision was made. The engine's id has the second; later answers are
// spread over it.
func decidedAt(o *decision.Outcome, window decision.Time) int64 {
	if o.Type == decision.NoResponse {
		at := o.At - int64(window)
		if second, ok := o.DecidedAt(); !ok || int64(second) == at/1000*1000 { // else it had another window
			return at
		}
	}
	if o.Decided != 0 {
		return int64(o.Decided)
	}
	if id, ok := decision.ParseDecisionID(o.DecisionID); ok && o.Joined {
		if second := int64(id.Seconds) * 1000; o.At >= second+1000 {
			return second + int64(id.Random%1000)
		}
	}
	return o.At
}

// held is a heap of outcomes by the time of their decisions.
type held []heldOutcome

type heldOutcome struct {
	decided int64
	*decision.Outcome
}

func (h held) Len() int { return len(h) }
func (h held) Less(i, j int) bool {
	if h[i].decided != h[j].decided {
		return h[i].decided < h[j].decided
	}
	return h[i].ID.Less(h[j].ID)
}
func (h held) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *held) Push(x any)   { *h = append(*h, x.(heldOutcome)) }
func (h *held) Pop() any {
	last := len(*h) - 1
	x := (*h)[last]
	(*h)[last] = heldOutcome{}
	*h = (*h)[:last]
	return x
}

// Mix passes outcomes on in a random order, the same each time. A learner that takes one outcome
// after the other ends too high after a history that ends with successes alone, such as a file
// that is sorted by its answers. Beyond maxHeld outcomes only those are mixed that are that close.
type Mix struct {
	Next func(*decision.Outcome) error
	held []*decision.Outcome
}

// Add takes an outcome.
func (m *Mix) Add(o *decision.Outcome) error {
	if len(m.held) < maxHeld {
		m.held = append(m.held, o.Clone())
		return nil
	}
	i := shuffled(o) % maxHeld
	next := m.held[i]
	m.held[i] = o.Clone()
	return m.Next(next)
}

// shuffled is a number that has nothing to do with which rows are held out.
func shuffled(o *decision.Outcome) uint64 { return hash.Murmur(o.ID.Hash()) }

// Flush passes on what Add holds.
func (m *Mix) Flush() error {
	slices.SortStableFunc(m.held, func(a, b *decision.Outcome) int { return cmp.Compare(shuffled(a), shuffled(b)) })
	for _, o := range m.held {
		if err := m.Next(o); err != nil {
			return err
		}
	}
	m.held = nil
	return nil
}
