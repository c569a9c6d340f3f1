package offers

import (
	"cmp"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
)

// maxChannels bounds the channels of a report: a channel's id is any text that a client sends.
const maxChannels = 20

// Detail gives the report its channels in both periods, and some of its offers their channels and days. One rate
// over all channels can put an offer last that is the best in each of them (Simpson's paradox), and it
// changes with the mix of channels.
func (r *Report) Detail(offers []*Offer) {
	now, previous := newChannelTallies(offers), newChannelTallies(offers)
	days := make(map[string][]tally, len(offers))
	for _, o := range offers {
		days[o.OfferID] = make([]tally, len(r.Days))
	}
	for _, one := range r.series {
		if one.offer == "" { // these have no channel either
			continue
		}
		own := days[one.offer]
		for _, d := range one.between(r.From-decision.Date(len(r.Days)), r.To) {
			t := r.tally(one, d)
			if d.date < r.From {
				previous.add(one, t)
				continue
			}
			now.add(one, t)
			if own != nil {
				own[r.To-d.date].add(t)
			}
		}
	}
	largest, previousLargest := now.largest(), previous.largest()
	r.Channels, r.PreviousChannels = listChannels(largest, now.total), listChannels(previousLargest, previous.total)
	for _, o := range offers {
		o.Channels = listChannels(largest, now.byOffer[o.OfferID])
		o.PreviousChannels = listChannels(previousLargest, previous.byOffer[o.OfferID])
		o.Days = make([]api.OfferCounts, len(r.Days))
		for i, t := range days[o.OfferID] {
			o.Days[i] = t.counts()
		}
	}
}

// channelTallies has the outcomes of a period by channel: of all offers, and of some by themselves.
type channelTallies struct {
	total   map[string]*tally
	byOffer map[string]map[string]*tally
}

func newChannelTallies(offers []*Offer) channelTallies {
	c := channelTallies{total: map[string]*tally{}, byOffer: make(map[string]map[string]*tally, len(offers))}
	for _, o := range offers {
		c.byOffer[o.OfferID] = map[string]*tally{}
	}
	return c
}

func (c channelTallies) add(one *series, t tally) {
	tallyAt(c.total, one.channel).add(t)
	if channels := c.byOffer[one.offer]; channels != nil {
		tallyAt(channels, one.channel).add(t)
	}
}

// largest returns the ids of the channels with most contacts, the largest first.
func (c channelTallies) largest() []string {
	ids := slices.SortedFunc(maps.Keys(c.total), func(a, b string) int {
		return cmp.Or(cmp.Compare(c.total[b].contacts(), c.total[a].contacts()), cmp.Compare(a, b))
	})
	return ids[:min(len(ids), maxChannels)]
}

// between returns the days from one date to another, both included.
func (s *series) between(from, to decision.Date) []day { return s.days[s.from(from):s.from(to+1)] }

func (t tally) counts() api.OfferCounts {
	return api.OfferCounts{Impressions: t.impressions, Responses: t.responses, Positives: t.positives, Contacts: t.contacts(), Awaited: t.waits()}
}

func tallyAt(channels map[string]*tally, id string) *tally {
	if channels[id] == nil {
		channels[id] = &tally{}
	}
	return channels[id]
}

// listChannels returns those of the channels that have an outcome.
func listChannels(ids []string, counts map[string]*tally) (all []api.OfferChannel) {
	for _, id := range ids {
		if c := counts[id]; c != nil && *c != (tally{}) {
			all = append(all, api.OfferChannel{ChannelID: id, OfferCounts: c.counts()})
		}
	}
	return all
}
