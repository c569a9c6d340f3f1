package learn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Dropped counts the reported answers that JoinImpressions does not make labels of.
type Dropped struct {
	late, early tally // successes that missed their impression
	// successes has, by offer, those that got an impression or missed one.
	successes tally
	delays    []int64 // of the late ones, in milliseconds
	// shared are answers that follow another with their decision id, and are not a further success.
	shared, labels int
}

// tally counts by offer.
type tally map[string]*int

func (t *tally) add(offerID string) {
	if *t == nil {
		*t = tally{}
	}
	if (*t)[offerID] == nil {
		(*t)[strings.Clone(offerID)] = new(int)
	}
	*(*t)[offerID]++
}

func (t tally) sum() (n int) {
	for _, count := range t {
		n += *count
	}
	return n
}

// miss counts a success that came a delay after its impression, and did not join it.
func (d *Dropped) miss(offerID string, delay int64) {
	d.successes.add(offerID)
	if delay < 0 {
		d.early.add(offerID)
		return
	}
	d.late.add(offerID)
	d.delays = append(d.delays, delay)
}

// count takes an outcome that is passed on.
func (d *Dropped) count(s *Spec, o *decision.Outcome) {
	positive, _, ok := s.labelOf(o.Type, o.Class)
	if !ok {
		return
	}
	if s.first(o) {
		d.labels++
		return
	}
	if o.Joined || o.Lost() || o.Type == decision.NoResponse {
		return
	}
	if slices.ContainsFunc(o.Earlier, func(e decision.OutcomeKind) bool {
		earlier, _, ok := s.labelOf(e.Type, e.Class)
		return ok && e.Type != decision.NoResponse && !(earlier && positive)
	}) {
		d.shared++
	}
}

// A loss is worth a warning from one row in lossShare on. That of a single offer also needs minLoss rows.
const lossShare, minLoss = 20, 5

// Warnings says what was left out and what to do, if it is enough to change the rates.
func (d *Dropped) Warnings() (all []string) {
	if d == nil {
		return nil
	}
	if figures := d.figures(d.late); figures != "" {
		const hour = 60 * 60 * 1000
		delays := slices.Sorted(slices.Values(d.delays))
		all = append(all, fmt.Sprintf("the training left out %s that came after the reward window of their impression, so its rates are too low; "+
			"make learningConfig.reward.window longer and train again: 9 in 10 of them came within %dh", figures, (delays[len(delays)*9/10]+hour-1)/hour))
	}
	if figures := d.figures(d.early); figures != "" {
		all = append(all, fmt.Sprintf("the training left out %s whose timestamp is before their impression, so its rates are too low; "+
			"record them with their time of day, or with their date and the decisionId of the impression", figures))
	}
	if d.shared >= minLoss && d.shared*lossShare >= d.shared+d.labels {
		all = append(all, fmt.Sprintf("the training left out %d answers that have the decisionId of an earlier answer, and learned from %d rows: a decision has one label; "+
			"if they are the offers of a page, record each with a decisionId of its own, or with none", d.shared, d.labels))
	}
	return all
}

// figures describes a loss of successes and names the offer that lost the most. It is empty if the loss is small.
func (d *Dropped) figures(lost tally) string {
	sum, of := lost.sum(), d.successes.sum()
	offers := slices.DeleteFunc(slices.Sorted(maps.Keys(lost)), func(id string) bool {
		return *lost[id]*lossShare < *d.successes[id] || *lost[id] < minLoss && sum*lossShare < of
	})
	if len(offers) == 0 {
		return ""
	}
	worst := slices.MaxFunc(offers, func(a, b string) int { return cmp.Compare(*lost[a], *lost[b]) })
	return fmt.Sprintf("%d of %d successes (of the offer %q, %d of %d)", sum, of, worst, *lost[worst], *d.successes[worst])
}
