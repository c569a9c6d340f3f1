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

// Detail gives the report its channels, and some of its offers their channels and days. One rate
// over all channels can put an offer last that is the best in each of them (Simpson's paradox).
func (r *Report) Detail(offers []*Offer) {
	total := map[string]*tally{}
	own := make(map[string]map[string]*tally, len(offers))
	days := make(map[string][]tally, len(offers))
	for _, o := range offers {
		own[o.OfferID], days[o.OfferID] = map[string]*tally{}, make([]tally, len(r.Days))
	}
	for _, one := range r.series {
		if one.offer == "" { // these have no channel either
			continue
		}
		basis := r.bases[one.channel]
		for _, d := range one.between(r.From, r.To) {
			t := r.waiting.tally(one, d, basis)
			tallyAt(total, one.channel).add(t)
			if channels := own[one.offer]; channels != nil {
				tallyAt(channels, one.channel).add(t)
				days[one.offer][r.To-d.date].add(t)
			}
		}
	}
	largest := slices.SortedFunc(maps.Keys(total), func(a, b string) int {
		return cmp.Or(cmp.Compare(total[b].contacts(), total[a].contacts()), cmp.Compare(a, b))
	})
	largest = largest[:min(len(largest), maxChannels)]
	r.Channels = listChannels(largest, total)
	for _, o := range offers {
		o.Channels = listChannels(largest, own[o.OfferID])
		o.Days = make([]api.OfferCounts, len(r.Days))
		for i, t := range days[o.OfferID] {
			o.Days[i] = t.counts()
		}
	}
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
