package offers

import "github.com/praetor-engine/praetor/internal/decision"

// A contact is an impression, or a response that had none. Nothing stores which responses had one, so
// a report takes the fewest contacts that explain the counts. Each channel has its own impressions or,
// where there are more of them, its own responses. But two kinds of outcomes may belong to the contacts of
// any channel: those without a channel, and the yeses of a channel that has no noes.

// tally is a sum of outcomes.
type tally struct {
	impressions, responses, positives uint64
	ofChannels                        uint64  // the contacts that are surely of their channels
	awaited                           float64 // see delays.go
}

func (t *tally) add(o tally) {
	t.impressions += o.impressions
	t.responses += o.responses
	t.positives += o.positives
	t.ofChannels += o.ofChannels
	t.awaited += o.awaited
}

func (t tally) contacts() uint64 { return max(t.impressions, t.responses, t.ofChannels) }

// basis says which outcomes of a channel are its contacts.
type basis uint8

const (
	noBasis basis = iota // of the outcomes without a channel
	byImpressions
	byResponses
)

func (b basis) tally(c Counts) tally {
	t := tally{impressions: uint64(c.Impressions), responses: uint64(c.Responses), positives: uint64(c.Positives)}
	switch b {
	case byImpressions:
		t.ofChannels = t.impressions
	case byResponses:
		t.ofChannels = t.responses
	}
	return t
}

// basesOf returns the basis of each channel in a period. One day would not show it: answers may come
// days after their impressions.
func basesOf(all []*series, from, to decision.Date) map[string]basis {
	sums := map[string]tally{}
	for _, one := range all {
		if days := one.between(from, to); one.channel != "" && len(days) > 0 {
			sum := sums[one.channel]
			for _, d := range days {
				sum.add(noBasis.tally(d.Counts))
			}
			sums[one.channel] = sum
		}
	}
	bases := make(map[string]basis, len(sums))
	for channel, sum := range sums {
		if bases[channel] = byImpressions; sum.responses > max(sum.impressions, sum.positives) {
			bases[channel] = byResponses
		}
	}
	return bases
}
