package learn

import (
	"cmp"
	"hash/maphash"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Pasts corrects Outcome.Before. The history sets it in the order of recording. After an import in
// another order it has later outcomes and lacks earlier ones, and a model would learn the labels from that.
type Pasts map[decision.InteractionID]decision.Summary

// pastRow is an outcome of a customer with an offer whose outcomes came out of order.
type pastRow struct {
	pair       uint64
	at         int64
	id         decision.InteractionID
	before     decision.Summary
	class      decision.Classification
	impression bool
}

// FindPasts returns the summaries that would be different had the outcomes been recorded in the order
// of their times; those with equal times keep their order. scan gives all outcomes of the tenant, whichever
// model learns from them. It is read once, and again if some are out of order. Each outcome of
// their customers with these offers then takes some 150 bytes.
func FindPasts(scan ScanOutcomes, impression func(outcomeType string) bool) (Pasts, error) {
	seed := maphash.MakeSeed()
	pairOf := func(o *decision.Outcome) uint64 { return maphash.Comparable(seed, [2]string{o.CustomerID, o.OfferID}) }
	disordered := map[uint64]bool{}
	var unseen int64 // the latest time of outcomes that no summary shows, such as silence
	err := scan(func(o *decision.Outcome) error {
		if o.CustomerID == "" || o.OfferID == "" {
			return nil
		}
		contact := o.Class != decision.Neutral || impression(o.Type)
		if o.At < o.Before.LastContactAt || contact && o.At < unseen {
			disordered[pairOf(o)] = true
		}
		if !contact {
			unseen = max(unseen, o.At)
		}
		return nil
	})
	if err != nil || len(disordered) == 0 {
		return Pasts{}, err
	}
	var rows []pastRow
	err = scan(func(o *decision.Outcome) error {
		if pair := pairOf(o); disordered[pair] {
			rows = append(rows, pastRow{pair, o.At, o.ID, o.Before, o.Class, impression(o.Type)})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(rows, func(a, b pastRow) int {
		return cmp.Or(cmp.Compare(a.pair, b.pair), cmp.Compare(a.at, b.at), a.id.Compare(b.id))
	})
	pasts := Pasts{}
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].pair == rows[0].pair {
			n++
		}
		pasts.recount(rows[:n])
		rows = rows[n:]
	}
	return pasts, nil
}

// recount counts the rows of one customer with one offer, which are in the order of time.
func (p Pasts) recount(rows []pastRow) {
	// The row that was recorded first knows of outcomes that the scan does not have any more.
	sum := slices.MinFunc(rows, func(a, b pastRow) int { return a.id.Compare(b.id) }).before
	if sum.LastContactAt > rows[0].at {
		sum = decision.Summary{}
	}
	for _, r := range rows {
		if r.before != sum {
			p[r.id] = sum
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

// Correct sets an outcome's Before to what it was at the outcome's time.
func (p Pasts) Correct(o *decision.Outcome) {
	if before, ok := p[o.ID]; ok {
		o.Before = before
	}
}
