package learn

import (
	"cmp"
	"hash/maphash"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// ScanOutcomes passes a model's outcomes to f, in the same order each time. f may change
// what it gets and retains nothing of it.
type ScanOutcomes func(f func(*decision.Outcome) error) error

// JoinImpressions makes labels of a log of impressions and answers that did not come from
// decisions of the engine, so that it is learned at its true rates. An impression without
// an answer within the window is passed on as no response. An answer belongs to the
// impression of its offer with the same decision id or, without one, the same customer. One
// without attributes of its own takes those of its impression. Each takes the time and the
// customer's history of its impression, as silence does. Answers that come too late,
// or twice, teach nothing; those of offers of which no impression is known are passed on as
// they are. Each impression of a page has its own label. What is left out is counted in dropped.
//
// The log may be in any order: it is read three times. Each answer takes some 70 bytes until the end.
func (s *Spec) JoinImpressions(scan ScanOutcomes, impression func(outcomeType string) bool, dropped *Dropped, pass func(*decision.Outcome) error) error {
	f := func(o *decision.Outcome) error {
		dropped.count(s, o)
		return pass(o)
	}
	if !s.Reward.Silence {
		return scan(f)
	}
	j := impressionJoin{spec: s, dropped: dropped, seed: maphash.MakeSeed(), answers: map[uint64]*answers{}, first: map[uint64]*answers{}}
	impressions := 0
	err := scan(func(o *decision.Outcome) error {
		if o.Joined || o.Type == decision.NoResponse {
			return nil
		}
		if impression(o.Type) {
			impressions++
		} else if _, _, ok := s.labelOf(o.Type, o.Class); ok {
			j.add(o)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if impressions == 0 {
		return scan(f)
	}
	for _, all := range j.answers {
		slices.SortStableFunc(all.list, func(a, b answer) int { return cmp.Compare(a.at, b.at) })
	}
	j.begin()
	err = scan(func(o *decision.Outcome) error {
		if !o.Joined && impression(o.Type) {
			j.take(o)
		}
		return nil
	})
	if err != nil {
		return err
	}
	j.begin()
	return scan(func(o *decision.Outcome) error {
		switch {
		case o.Joined || o.Type == decision.NoResponse:
		case impression(o.Type):
			a := j.take(o)
			switch {
			case a == nil:
				o.Type, o.Class = decision.NoResponse, decision.Neutral
			case a.kind == withAttributes:
				return nil // the answer is passed on itself
			default:
				o.Type, o.Class = j.kinds[a.kind].Type, j.kinds[a.kind].Class
				o.Before = a.before
			}
		default:
			if _, _, ok := s.labelOf(o.Type, o.Class); ok && !j.passes(o) {
				return nil
			}
		}
		return f(o)
	})
}

// impressionJoin is the state of JoinImpressions.
type impressionJoin struct {
	spec    *Spec
	dropped *Dropped
	seed    maphash.Seed
	answers map[uint64]*answers
	// first has, by decision id, the answers with the one that was recorded first. A decision
	// of the engine that got its label while it was remembered is not in it.
	first map[uint64]*answers
	kinds []decision.OutcomeKind
}

// answers are those with one key, by time.
type answers struct {
	list  []answer
	shown bool // there is an impression with the key
	// The next answer, from a place on, that is free for an impression, and that was not
	// read yet: see next. One customer may have very many.
	free, unread []int32
}

// answer is an outcome that has a label.
type answer struct {
	at int64
	// shownAt is the time of the impression that took it, or else of the nearest that missed it.
	shownAt int64
	// before is the customer's history without the answer and, once it is taken, without its impression.
	before decision.Summary
	kind   int32 // of an answer without attributes: its place in kinds
	named  bool  // it has a customer and an offer, so it is in their later history
	taken  bool  // by an impression
	missed bool  // by an impression that got no answer
}

const withAttributes = -1

// maxEarly is how long before its impression an answer with the same decision id may be, in
// milliseconds. An answer that has only a date is at the start of its day.
const maxEarly = 24 * 60 * 60 * 1000

func (j *impressionJoin) key(o *decision.Outcome) uint64 {
	if o.DecisionID != "" {
		return j.keyIn(o.DecisionID, o.OfferID)
	}
	return maphash.Comparable(j.seed, [2]string{o.CustomerID, o.OfferID})
}

func (j *impressionJoin) keyIn(decisionID, offerID string) uint64 {
	return maphash.Comparable(j.seed, [3]string{decisionID, offerID})
}

// add notes an answer.
func (j *impressionJoin) add(o *decision.Outcome) {
	key := j.key(o)
	all := j.answers[key]
	if all == nil {
		all = &answers{}
		j.answers[key] = all
	}
	all.list = append(all.list, answer{at: o.At, before: o.Before, kind: j.kindOf(o), named: o.CustomerID != "" && o.OfferID != ""})
	if o.DecisionID != "" && j.spec.first(o) {
		j.first[maphash.String(j.seed, o.DecisionID)] = all
	}
}

func (j *impressionJoin) kindOf(o *decision.Outcome) int32 {
	if len(o.Attributes)+len(o.Context)+len(o.OfferAttributes) > 0 {
		return withAttributes
	}
	k := decision.OutcomeKind{Type: o.Type, Class: o.Class}
	for i := range j.kinds {
		if j.kinds[i] == k {
			return int32(i)
		}
	}
	k.Type = string([]byte(k.Type)) // the outcome's memory is used again
	j.kinds = append(j.kinds, k)
	return int32(len(j.kinds) - 1)
}

// begin begins a pass over the impressions.
func (j *impressionJoin) begin() {
	for _, all := range j.answers {
		all.free = places(all.free, len(all.list))
		all.unread = places(all.unread, len(all.list))
	}
}

// places makes a table in which every place is followed by itself; the last stands for none.
func places(table []int32, n int) []int32 {
	table = table[:0]
	for i := range n + 1 {
		table = append(table, int32(i))
	}
	return table
}

// next returns the first place from i on that was not crossed out, and shortens the way
// there.
func next(table []int32, i int) int {
	end := i
	for int(table[end]) != end {
		end = int(table[end])
	}
	for i != end {
		i, table[i] = int(table[i]), int32(end)
	}
	return end
}

// from returns the place of the first answer that is not before a time.
func (a *answers) from(at int64) int {
	i, _ := slices.BinarySearchFunc(a.list, at, func(a answer, at int64) int { return cmp.Compare(a.at, at) })
	return i
}

// answersTo returns the answers that an impression may take, or nil. Within a decision, a row
// without an offer fits any offer.
func (j *impressionJoin) answersTo(o *decision.Outcome) *answers {
	if o.DecisionID == "" {
		return j.answers[j.key(o)]
	}
	first := j.first[maphash.String(j.seed, o.DecisionID)]
	if first == nil {
		return nil
	}
	o.Earlier = o.Earlier[:0] // times decide, not the order of recording
	if o.OfferID == "" {
		return first
	}
	unnamed := j.answers[j.keyIn(o.DecisionID, "")]
	if unnamed != nil {
		unnamed.shown = true
	}
	return cmp.Or(j.answers[j.key(o)], unnamed)
}

// take returns the next free answer after an impression, nil when there is none in time. An
// offer of a decision has one answer, its first.
func (j *impressionJoin) take(o *decision.Outcome) *answer {
	all := j.answersTo(o)
	if all == nil {
		return nil
	}
	all.shown = true
	early, later := all.from(o.At-maxEarly), all.from(o.At)
	if o.DecisionID != "" {
		later = early
	}
	i := next(all.free, later)
	if i == len(all.list) || i > 0 && o.DecisionID != "" || all.list[i].at-o.At > int64(j.spec.Reward.Window) {
		if o.DecisionID != "" {
			early, later = 0, 0
		}
		all.miss(early, o.At)
		all.miss(later, o.At)
		return nil
	}
	all.free[i] = int32(i + 1)
	a := &all.list[i]
	// An answer that is not after its impression may be in the impression's history.
	if !a.named || a.at > o.At || contacts(o.Before) < contacts(a.before) {
		a.before = o.Before
	}
	a.taken, a.shownAt = true, o.At
	return a
}

func contacts(s decision.Summary) uint32 { return s.Impressions + s.Positives + s.Negatives }

// miss notes that the answer at a place, if there is one, may be that of an impression that got none.
func (a *answers) miss(i int, shownAt int64) {
	if i == len(a.list) || a.list[i].taken {
		return
	}
	m := &a.list[i]
	if !m.missed || max(m.at-shownAt, shownAt-m.at) < max(m.at-m.shownAt, m.shownAt-m.at) {
		m.missed, m.shownAt = true, shownAt
	}
}

// passes says whether an answer is passed on itself.
func (j *impressionJoin) passes(o *decision.Outcome) bool {
	all := j.answers[j.key(o)]
	i := next(all.unread, all.from(o.At))
	if i == len(all.list) {
		return true
	}
	all.unread[i] = int32(i + 1)
	a := &all.list[i]
	positive, _, _ := j.spec.labelOf(o.Type, o.Class)
	if !a.taken {
		if positive && a.missed {
			j.dropped.miss(o.OfferID, a.at-a.shownAt)
		}
		return !all.shown
	}
	if positive {
		j.dropped.successes.add(o.OfferID)
	}
	o.At, o.Before = a.shownAt, a.before
	o.Earlier = o.Earlier[:0] // it is the label of its impression
	return a.kind == withAttributes
}
