package offers

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A contact is an impression, or a response that had none. Nothing stores which responses had one, so
// a report takes the fewest contacts that explain the counts. Each channel has its own impressions or,
// where there are more of them, its own responses. But two kinds of outcomes may belong to the contacts of
// any channel: those without a channel, and the yeses of a channel that has no noes.
//
// A client may change from impressions and yeses to yeses and noes, or back. The counts alone do not show
// that: they look like late answers to earlier impressions. So the noes that surely had no impression are
// counted, and on a day that has mostly these, an offer's responses are contacts of their own.

// levelUnshown is the level of the log from which the noes without an impression are counted.
const levelUnshown = 16

// unshown reports whether an outcome surely had no impression when it came: the customer had none of
// the offer, or none since the decision.
func unshown(o *decision.Outcome) bool {
	decided, known := o.DecidedAt()
	return !shown(o) && (o.Before.Impressions == 0 || known && o.Before.LastContactAt < int64(decided))
}

// tally is a sum of outcomes.
type tally struct {
	impressions, responses, positives uint64
	ofChannels                        uint64  // the contacts that are surely of their channels
	ownImpressions, ownResponses      uint64  // of the days whose responses are contacts of their own
	awaited                           float64 // see delays.go
}

func (t *tally) add(o tally) {
	t.impressions += o.impressions
	t.responses += o.responses
	t.positives += o.positives
	t.ofChannels += o.ofChannels
	t.ownImpressions += o.ownImpressions
	t.ownResponses += o.ownResponses
	t.awaited += o.awaited
}

// least returns three counts, each of which the contacts are at least.
func (t tally) least() [3]uint64 {
	return [3]uint64{t.responses, t.ownResponses + t.impressions - t.ownImpressions, t.ownResponses + t.ofChannels}
}

func (t tally) contacts() uint64 {
	least := t.least()
	return slices.Max(least[:])
}

// basis says which outcomes of a channel are its contacts.
type basis uint8

const (
	noBasis basis = iota // of the outcomes without a channel
	byImpressions
	byResponses
	ownResponses // of one offer and day
)

func (b basis) tally(c Counts) tally {
	t := tally{impressions: uint64(c.Impressions), responses: uint64(c.Responses), positives: uint64(c.Positives)}
	switch b {
	case byImpressions:
		t.ofChannels = t.impressions
	case byResponses:
		t.ofChannels = t.responses
	case ownResponses:
		t.ownImpressions, t.ownResponses = t.impressions, t.responses
	}
	return t
}

// bases has the basis of all outcomes of a period.
type bases struct {
	ofChannel map[string]basis
	own       map[offerDay]bool
}

// offerDay is a day of an offer in a channel, in all categories.
type offerDay struct {
	offer, channel string
	date           decision.Date
}

func (b bases) of(one *series, date decision.Date) basis {
	if b.own[offerDay{one.offer, one.channel, date}] {
		return ownResponses
	}
	return b.ofChannel[one.channel]
}

// basesOf returns the bases of a period. One day would not show that of a channel: answers may come
// days after their impressions.
func basesOf(all []*series, from, to decision.Date) bases {
	b := bases{ofChannel: map[string]basis{}, own: ownDays(all, from, to)}
	sums := map[string]tally{}
	for _, one := range all {
		if days := one.between(from, to); one.channel != "" && len(days) > 0 {
			sum := sums[one.channel]
			for _, d := range days {
				sum.add(b.of(one, d.date).tally(d.Counts))
			}
			sums[one.channel] = sum
		}
	}
	for channel, sum := range sums {
		hasNoes := sum.responses > sum.positives
		if b.ofChannel[channel] = byImpressions; hasNoes && sum.responses-sum.ownResponses > sum.impressions-sum.ownImpressions {
			b.ofChannel[channel] = byResponses
		}
	}
	return b
}

// ownDays returns the days on which most noes of an offer had no impression. Impressions may come after their
// answers, so the day must also have fewer of those that could be theirs.
func ownDays(all []*series, from, to decision.Date) map[offerDay]bool {
	unshown, first := map[offerDay]uint64{}, to+1
	for _, one := range all {
		for _, d := range one.groupedSince(from) {
			n, _ := one.day(d.date)
			if noes := one.days[n].Responses - one.days[n].Positives; d.date <= to && d.timing[slotUnshown] > noes/2 {
				unshown[offerDay{one.offer, one.channel, d.date}] += uint64(min(d.timing[slotUnshown], noes))
				first = min(first, d.date)
			}
		}
	}
	inChannel, inAll := map[offerDay]uint64{}, map[offerDay]uint64{}
	for _, one := range all {
		for _, d := range one.between(first, to) {
			if d.Impressions > 0 {
				inChannel[offerDay{one.offer, one.channel, d.date}] += uint64(d.Impressions)
				inAll[offerDay{offer: one.offer, date: d.date}] += uint64(d.Impressions)
			}
		}
	}
	own := map[offerDay]bool{}
	for at, noes := range unshown {
		impressions := inAll[at]
		if at.channel != "" {
			impressions = inChannel[at] + inChannel[offerDay{offer: at.offer, date: at.date}]
		}
		if noes > impressions+inAll[offerDay{date: at.date}] { // the last have no offer
			own[at] = true
		}
	}
	return own
}
