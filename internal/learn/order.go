package learn

import (
	"cmp"
	"container/heap"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

const (
	// maxHeld bounds the outcomes in a Timeline: about 60 MB, and their attributes.
	maxHeld = 1 << 17

	// Outcomes without a timestamp get the time of their request. Requests with minBulk outcomes
	// or more that follow each other within bulkPause are one table, whose times say nothing.
	minBulk   = 100
	bulkPause = 10_000 // milliseconds

	// A run of successes is a batch if chance makes one that long in less than this share of all
	// histories with the same rate. Even 5 in a row mislead a bandit that has seen few.
	runChance = 1e-4
)

// Timeline passes labelled outcomes on in the order of their decisions, for learners to which the
// newest count most. The log has another order: silence comes a window late, and a table comes as it
// was sorted. The newest maxHeld outcomes, or as many as fit the Memory, always come last and in order.
// An older one that is more places late in the log is passed on late.
type Timeline struct {
	Spec *Spec
	// Window returns the reward window of an outcome's decision.
	Window func(*decision.Outcome) decision.Time
	Next   func(*decision.Outcome) error
	// Mix is for a learner that ends too high after a few successes in a row. Outcomes then come in a
	// random order, the same each time, where their times do not give the order: among the decisions
	// of one second or date, within a table without timestamps, and up to the last batch of successes.
	Mix bool
	// Memory bounds the bytes of the attributes that are held; 0: no bound.
	Memory int
	Part   TablePart
	// Sorted is known after the Flush of a whole history.
	Sorted SortedTable

	held            held
	isHeap          bool // held has been full
	bytes           int  // of the attributes in held
	rows, positives int
	request         []heldOutcome // the latest outcomes with one time, while they are fewer than minBulk
	table           table
}

// table is the latest run of large requests.
type table struct {
	first, last int64 // the times of its first and its latest request
	open        bool  // no smaller request has followed; the first that does is its rest
}

func (t *table) near(at int64) bool { return t.last != 0 && max(at-t.last, t.last-at) <= bulkPause }

// Add takes an outcome.
func (t *Timeline) Add(o *decision.Outcome) error {
	positive, _, ok := t.Spec.Label(o)
	if !ok {
		return nil
	}
	if t.rows++; positive {
		t.positives++
	}
	p := t.Part
	inTable := p.Table != nil && t.rows <= p.Table.end.outcomes
	if inTable && lotOf(o)%uint64(p.Of) != uint64(p.Part) || !inTable && p.Part < p.Of-1 {
		return nil
	}
	h := heldOutcome{at: decidedAt(o, t.Window(o)), positive: positive, Outcome: o.Clone()}
	t.Sorted.add(h)
	switch {
	case inTable:
		return t.hold(h.mixedAt(math.MinInt64))
	case !t.Mix:
		return t.hold(h)
	case o.Joined:
		return t.hold(h.mixedAt(h.at / 1000 * 1000))
	}
	return t.addReported(h)
}

// addReported gives all outcomes of a table without timestamps the time of its first request.
func (t *Timeline) addReported(h heldOutcome) error {
	if t.table.last != 0 && h.at == t.table.last {
		return t.hold(h.mixedAt(t.table.first))
	}
	if len(t.request) > 0 && t.request[0].at != h.at {
		if err := t.endRequest(); err != nil {
			return err
		}
	}
	if t.request = append(t.request, h); len(t.request) < minBulk {
		return nil
	}
	if !t.table.near(h.at) {
		t.table.first = h.at
	}
	t.table.last, t.table.open = h.at, true
	return t.endRequest()
}

func (t *Timeline) endRequest() error {
	for _, h := range t.request {
		if t.table.open && t.table.near(h.at) {
			h = h.mixedAt(t.table.first)
		} else if h.at%1000 == 0 { // a timestamp of the client's, such as a date
			h = h.mixedAt(h.at)
		}
		if err := t.hold(h); err != nil {
			return err
		}
	}
	t.request, t.table.open = t.request[:0], len(t.request) >= minBulk
	return nil
}

// hold adds an outcome to those that are held, and passes on the oldest if they are too many.
func (t *Timeline) hold(h heldOutcome) error {
	t.held, t.bytes = append(t.held, h), t.bytes+h.bytes()
	if t.isHeap {
		heap.Fix(&t.held, len(t.held)-1)
	}
	for len(t.held) > maxHeld || t.Memory > 0 && t.bytes > t.Memory {
		if !t.isHeap {
			heap.Init(&t.held)
			t.isHeap = true
		}
		oldest := heap.Pop(&t.held).(heldOutcome)
		t.bytes -= oldest.bytes()
		if err := t.Next(oldest.Outcome); err != nil {
			return err
		}
	}
	return nil
}

// Ordered returns how many outcomes fitted the Memory if that was too small, else 0.
func (t *Timeline) Ordered() int {
	if t.isHeap && len(t.held) < maxHeld {
		return max(len(t.held), 1)
	}
	return 0
}

// Flush passes on what is held. It returns how many outcomes it mixed because of a batch.
func (t *Timeline) Flush() (mixed int, err error) {
	if err := t.endRequest(); err != nil {
		return 0, err
	}
	t.Sorted.finish()
	slices.SortFunc(t.held, heldOutcome.compare)
	if t.Mix {
		mixed = t.endOfBatches()
		slices.SortStableFunc(t.held[:mixed], func(a, b heldOutcome) int { return cmp.Compare(lotOf(a.Outcome), lotOf(b.Outcome)) })
	}
	for _, h := range t.held {
		if err := t.Next(h.Outcome); err != nil {
			return 0, err
		}
	}
	return mixed, nil
}

// endOfBatches returns the place after the last batch of successes and the failures that follow it
// directly; 0 if there is no batch. The failures that belong to a batch may be anywhere before that.
func (t *Timeline) endOfBatches() (end int) {
	if t.positives == t.rows {
		return 0
	}
	batch := math.Log(runChance/float64(t.rows)) / math.Log(float64(t.positives)/float64(t.rows))
	run := 0
	for i, h := range t.held {
		if run++; !h.positive {
			run = 0
		}
		if float64(run) >= batch || !h.positive && end > 0 && end == i {
			end = i + 1
		}
	}
	return end
}

// decidedAt is when an outcome's decision was made. The engine's id has the second; later answers are
// spread over it.
func decidedAt(o *decision.Outcome, window decision.Time) int64 {
	if o.Type == decision.NoResponse && o.Joined {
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

// heldOutcome has its place in the order: by time, by lot, by id.
type heldOutcome struct {
	at       int64
	lot      uint64
	positive bool
	*decision.Outcome
}

// bytes is about the memory of the outcome's attributes.
func (a heldOutcome) bytes() (n int) {
	rows := [4]decision.Row{a.Attributes, a.Context, a.OfferAttributes}
	if a.Counted != nil {
		rows[3] = a.Counted.OfferAttributes
	}
	for _, row := range rows {
		n += rowBytes(row)
	}
	return n
}

// mixedAt returns the outcome at a random place among those of a time.
func (a heldOutcome) mixedAt(at int64) heldOutcome {
	a.at, a.lot = at, lotOf(a.Outcome)
	return a
}

// lotOf is a number that has nothing to do with which rows are held out.
func lotOf(o *decision.Outcome) uint64 { return hash.Murmur(o.ID.Hash()) }

func (a heldOutcome) compare(b heldOutcome) int {
	if c := cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.lot, b.lot)); c != 0 {
		return c
	}
	return a.ID.Compare(b.ID)
}

// held is a heap once it has been full.
type held []heldOutcome

func (h held) Len() int           { return len(h) }
func (h held) Less(i, j int) bool { return h[i].compare(h[j]) < 0 }
func (h held) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *held) Push(x any)        { *h = append(*h, x.(heldOutcome)) }
func (h *held) Pop() any {
	last := len(*h) - 1
	x := (*h)[last]
	(*h)[last] = heldOutcome{}
	*h = (*h)[:last]
	return x
}
