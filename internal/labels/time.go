package labels

import (
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// levelClock is the level of the log from which Lifetime is measured by its steady time.
const levelClock = 16

// run has the sum of the log's steps for the decisions from a number on, up to the next run.
type run struct {
	from  uint64
	steps decision.Time
}

// SetSteps notes by how much the log's time has stepped, in sum, up to the entry that is applied.
func (m *Memory) SetSteps(steps decision.Time) { m.steps = steps }

// follow notes the steps for the decisions to come. The first call also does so for the earlier ones.
func (t *tenant) follow(steps decision.Time) {
	switch last := len(t.runs) - 1; {
	case last < 0:
		t.runs = []run{{t.head, steps}}
	case t.runs[last].from == t.next:
		t.runs[last].steps = steps
	case t.runs[last].steps != steps:
		t.runs = append(t.runs, run{t.next, steps})
	}
}

// age returns that of the oldest decision, without the steps since.
func (t *tenant) age(now decision.Time) decision.Time {
	age := now - t.at(t.head).at
	if len(t.runs) > 0 {
		age -= t.runs[len(t.runs)-1].steps - t.runs[0].steps
	}
	return age
}

// moveRuns lets the first run begin at the oldest decision.
func (t *tenant) moveRuns() {
	if len(t.runs) > 1 && t.runs[1].from == t.head {
		t.runs = t.runs[1:]
	} else if len(t.runs) > 0 {
		t.runs[0].from = t.head
	}
}

func appendRuns(b []byte, runs []run) []byte {
	b = wire.AppendUvarint(b, uint64(len(runs)))
	for _, r := range runs {
		b = wire.AppendVarint(wire.AppendUvarint(b, r.from-runs[0].from), int64(r.steps))
	}
	return b
}

// readRuns reads the runs of a tenant whose oldest decision has the number 0.
func (t *tenant) readRuns(r *wire.Reader) {
	for i := range r.Count(2) {
		next := run{r.Uvarint(), decision.Time(r.Varint())}
		if next.from > t.next || i == 0 && next.from != 0 || i > 0 && next.from <= t.runs[i-1].from {
			r.Fail("steps from decision %d of %d on are out of order", next.from, t.next)
			return
		}
		t.runs = append(t.runs, next)
	}
}
