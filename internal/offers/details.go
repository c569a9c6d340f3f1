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
	total := map[string]*api.OfferCounts{}
	own := make(map[string]map[string]*api.OfferCounts, len(offers))
	days := make(map[string][]api.OfferCounts, len(offers))
	for _, o := range offers {
		o.Days = make([]api.OfferCounts, len(r.Days))
		own[o.OfferID], days[o.OfferID] = map[string]*api.OfferCounts{}, o.Days
	}
	for _, one := range r.series {
		if one.offer == "" { // these have no channel either
			continue
		}
		for _, d := range one.between(r.From, r.To) {
			d.addTo(countsAt(total, one.channel))
			if channels := own[one.offer]; channels != nil {
				d.addTo(countsAt(channels, one.channel))
				d.addTo(&days[one.offer][r.To-d.date])
			}
		}
	}
	largest := slices.SortedFunc(maps.Keys(total), func(a, b string) int {
		x, y := total[a], total[b]
		return cmp.Or(cmp.Compare(max(y.Impressions, y.Responses), max(x.Impressions, x.Responses)), cmp.Compare(a, b))
	})
	largest = largest[:min(len(largest), maxChannels)]
	r.Channels = listChannels(largest, total)
	for _, o := range offers {
		o.Channels = listChannels(largest, own[o.OfferID])
	}
}

// between returns the days from one date to another, both included.
func (s *series) between(from, to decision.Date) []day { return s.days[s.from(from):s.from(to+1)] }

func (c Counts) addTo(sum *api.OfferCounts) {
	sum.Impressions += uint64(c.Impressions)
	sum.Responses += uint64(c.Responses)
	sum.Positives += uint64(c.Positives)
}

func countsAt(channels map[string]*api.OfferCounts, id string) *api.OfferCounts {
	if channels[id] == nil {
		channels[id] = &api.OfferCounts{}
	}
	return channels[id]
}

// listChannels returns those of the channels that have an outcome.
func listChannels(ids []string, counts map[string]*api.OfferCounts) (all []api.OfferChannel) {
	for _, id := range ids {
		if c := counts[id]; c != nil && *c != (api.OfferCounts{}) {
			all = append(all, api.OfferChannel{ChannelID: id, OfferCounts: *c})
		}
	}
	return all
}
