package learn

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Pasts corrects Outcome.Before, which the history sets in the order of recording. A model would learn
// the labels from it in three cases:
//
//   - After an import in another order it has later outcomes and lacks earlier ones. It is counted again by time.
//   - In a table that is sorted by its answers, times may give no order. Such rows do not count each other.
//   - An answer has its own impression, whose age is the delay of the answer. It gets the history of that impression.
//
// A nil Pasts corrects nothing.
type Pasts struct {
	before map[decision.InteractionID]decision.Summary
	hidden map[decision.InteractionID]bool // rows of a sorted table that lost contacts of their history
	shown  map[decision.InteractionID]shownPast
	tables tables
}

// shownPast is the time and the history of an answer's impression.
type shownPast struct {
	answeredAt, at int64
	before         decision.Summary
}

// pastRow is an outcome of a customer with an offer whose history is counted again.
type pastRow struct {
	pair         uint64
	decision     uint64 // of the pair and the decision id; 0 without an id
	at           int64
	id           decision.InteractionID
	before       decision.Summary
	class        decision.Classification
	impression   bool
	joined, seen bool
}

// FindPasts finds the corrections. scan gives all outcomes of the tenant, whichever model learns from them.
// It is read twice, and again if some need a correction. Each outcome of their customers with
// these offers then takes up to 300 bytes. memory is TrainOptions.Memory.
func FindPasts(scan ScanOutcomes, impression func(outcomeType string) bool, memory int) (*Pasts, error) {
	tables, err := findTables(scan)
	if err != nil {
		return nil, err
	}
	p := &Pasts{
		before: map[decision.InteractionID]decision.Summary{}, hidden: map[decision.InteractionID]bool{},
		shown: map[decision.InteractionID]shownPast{}, tables: tables,
	}
	seed := maphash.MakeSeed()
	pairOf := func(o *decision.Outcome) uint64 { return maphash.Comparable(seed, [2]string{o.CustomerID, o.OfferID}) }
	wrong, err := p.wrongPairs(scan, impression, pairOf, memory)
	if err != nil || len(wrong) == 0 {
		return p, err
	}
	var rows []pastRow
	err = scan(func(o *decision.Outcome) error {
		if pair := pairOf(o); wrong[pair] {
			r := pastRow{pair, 0, o.At, o.ID, o.Before, o.Class, impression(o.Type), o.Joined, o.Seen.Known}
			if o.DecisionID != "" {
				r.decision = pair ^ maphash.String(seed, o.DecisionID)
			}
			rows = append(rows, r)
		}
		return checkPasts(len(rows), memory)
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(rows, func(a, b pastRow) int {
		return cmp.Or(cmp.Compare(a.pair, b.pair), cmp.Compare(a.at, b.at), a.id.Compare(b.id))
	})
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].pair == rows[0].pair {
			n++
		}
		p.recount(rows[:n])
		p.match(rows[:n])
		rows = rows[n:]
	}
	return p, nil
}

func checkPasts(rows, memory int) error {
	return CheckRows(300*rows, memory, "counting the customers' histories again", "do without interactionFeatures, have a shorter history")
}

// wrongPairs returns the customers and offers whose histories may need a correction. It also counts the rows of the tables.
func (p *Pasts) wrongPairs(scan ScanOutcomes, impression func(string) bool, pairOf func(*decision.Outcome) uint64, memory int) (map[uint64]bool, error) {
	wrong, tied := map[uint64]bool{}, map[*untimed][]uint64{}
	var unseen int64 // the latest time of outcomes that no summary shows, such as silence
	err := scan(func(o *decision.Outcome) error {
		if o.CustomerID == "" || o.OfferID == "" {
			return nil
		}
		shown := impression(o.Type)
		contact := o.Class != decision.Neutral || shown
		if o.At < o.Before.LastContactAt || contact && o.At < unseen || !shown && !o.Seen.Known && o.Before.Impressions > 0 {
			wrong[pairOf(o)] = true
		}
		if !contact {
			unseen = max(unseen, o.At)
		}
		if !o.Joined {
			table, _ := p.tables.of(o.At)
			if table.count(o.Class == decision.Positive); p.tables.tied(o) {
				tied[table] = append(tied[table], pairOf(o))
			}
		}
		return checkPasts(len(wrong), memory)
	})
	for table, pairs := range tied {
		if table.sorted() {
			for _, pair := range pairs {
				wrong[pair] = true
			}
		}
	}
	return wrong, err
}

// recount counts the rows of one customer with one offer, which are in the order of time.
func (p *Pasts) recount(rows []pastRow) {
	// The row that was recorded first knows of outcomes that the scan does not have any more.
	sum := slices.MinFunc(rows, func(a, b pastRow) int { return a.id.Compare(b.id) }).before
	if sum.LastContactAt > rows[0].at {
		sum = decision.Summary{}
	}
	var start decision.Summary // before the rows that have no order with this one
	var startAt int64
	for i := range rows {
		r, before := &rows[i], sum
		table, at := p.tables.of(r.at)
		if i == 0 || at != startAt {
			start, startAt = sum, at
		}
		if !r.joined && table.sorted() && sum != start {
			before, p.hidden[r.id] = start, true
		}
		if r.before != before {
			r.before, p.before[r.id] = before, before
		}
		switch {
		case r.class == decision.Positive:
			sum.Positives++
		case r.class == decision.Negative:
			sum.Negatives++
		case !r.impression:
			continue
		}
		if r.impression {
			sum.Impressions++
		}
		sum.LastContactAt = max(r.at, 1) // 0 means never
	}
}

// match finds the earlier impression of each answer in the rows of recount: that with its decision id. Where one of
// the two has no id, it is the latest without an answer, except for a second success, such as a purchase after a click.
func (p *Pasts) match(rows []pastRow) {
	const day = 24 * 60 * 60 * 1000
	byDecision := map[uint64]*pastRow{}
	var open []*pastRow // impressions without an answer
	var won *pastRow    // the impression of the last success, until the next impression
	for i := range rows {
		r := &rows[i]
		shown := byDecision[r.decision]
		if r.impression {
			if open, won = append(open, r), nil; shown == nil && r.decision != 0 {
				byDecision[r.decision] = r
			}
			continue
		}
		if shown == nil {
			if won != nil && r.class == decision.Positive && r.at-won.at <= day {
				shown = won
			} else if len(open) > 0 {
				shown = open[len(open)-1]
			}
			if shown == nil || r.decision != 0 && shown.decision != 0 {
				continue
			}
		}
		if !r.seen {
			p.shown[r.id] = shownPast{r.at, shown.at, shown.before}
		}
		if r.class != decision.Neutral && len(open) > 0 && open[len(open)-1] == shown {
			open = open[:len(open)-1]
		}
		if r.class == decision.Positive {
			won = shown
		}
	}
}

// None reports whether the histories are right as they were recorded.
func (p *Pasts) None() bool { return p == nil || len(p.before)+len(p.shown) == 0 }

// Correct sets an outcome's Before to what it was at the outcome's time.
func (p *Pasts) Correct(o *decision.Outcome) {
	if p == nil {
		return
	}
	if before, ok := p.before[o.ID]; ok {
		o.Before = before
	}
}

// AsShown moves a corrected outcome back to when its offer was shown, and counts it. It comes after
// JoinImpressions, which needs the time of the answer, and may have moved it already.
func (p *Pasts) AsShown(o *decision.Outcome, positive bool, count *Ties) {
	if p == nil {
		return
	}
	if shown, ok := p.shown[o.ID]; ok && o.At == shown.answeredAt {
		o.At, o.Before = shown.at, shown.before
	}
	if table, at := p.tables.of(o.At); !o.Joined && table.sorted() {
		o.At = at // the time of its request would say where in the table it is
	}
	count.all.add(positive)
	switch {
	case p.hidden[o.ID]:
		count.hidden.add(positive)
	case p.tables.tied(o):
		count.recorded.add(positive)
	}
}

// Ties counts the labelled rows whose customer has other contacts that times do not put before or after them.
type Ties struct {
	all      labelCount
	hidden   labelCount // their history lacks these contacts
	recorded labelCount // it has them in the order of recording
}

type labelCount struct{ rows, successes int }

func (c *labelCount) add(success bool) {
	if c.rows++; success {
		c.successes++
	}
}

// manyOf reports whether the rows, or their successes, are worth a warning.
func (c labelCount) manyOf(all labelCount) bool {
	return c.rows >= minLoss && c.rows*lossShare >= all.rows || c.successes >= minLoss && c.successes*lossShare >= all.successes
}

// Warnings says what such rows do to a training, if they are many.
func (t *Ties) Warnings() (all []string) {
	if t == nil {
		return nil
	}
	const advice = "record each outcome with a timestamp that has the time of day"
	if t.hidden.manyOf(t.all) {
		all = append(all, fmt.Sprintf("outcomes without a timestamp, or with equal ones, are sorted by their answers, so they do not count each other in interactionFeatures: "+
			"%d of %d rows lack contacts, and the model learns too little from a customer's history; %s", t.hidden.rows, t.all.rows, advice))
	}
	if t.recorded.manyOf(t.all) {
		all = append(all, fmt.Sprintf("the interactionFeatures of %d of %d rows rest on the order of recording, as outcomes have no timestamp, or equal ones: "+
			"if that is not the order of time, the model seems better than it is; %s", t.recorded.rows, t.all.rows, advice))
	}
	return all
}
