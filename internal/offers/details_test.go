package offers

import (
	"fmt"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
)

func TestDetailsAreOfThePeriod(t *testing.T) {
	s := New()
	for _, o := range []*decision.Outcome{
		outcome("a", "cards", "web", "accept", decision.Positive, start),
		outcome("a", "loans", "web", "dismiss", decision.Negative, start-2*dayMs),
		outcome("a", "cards", "", "accept", decision.Positive, start),
		outcome("a", "cards", "mail", "accept", decision.Positive, start-3*dayMs), // of the period before
		outcome("a", "cards", "app", "accept", decision.Positive, start+dayMs),    // of tomorrow
		outcome("b", "cards", "web", "dismiss", decision.Negative, start),
		outcome("", "", "", "dismiss", decision.Negative, start),
	} {
		s.Record("t", o, false, start, Level)
	}
	r := s.Report("t", Query{Days: 3, Order: ByName}, start)
	r.Detail(r.Offers[:1])
	of := func(n, yeses uint64) api.OfferCounts {
		return api.OfferCounts{Responses: n, Positives: yeses, Contacts: n}
	}
	none := api.OfferChannel{OfferCounts: of(1, 1)}
	if want := []api.OfferChannel{{ChannelID: "web", OfferCounts: of(3, 1)}, none}; !slices.Equal(r.Channels, want) {
		t.Errorf("got the channels %v, want %v", r.Channels, want)
	}
	if got, want := r.Offers[0].Channels, []api.OfferChannel{{ChannelID: "web", OfferCounts: of(2, 1)}, none}; !slices.Equal(got, want) {
		t.Errorf("got the offer's channels %v, want %v", got, want)
	}
	before := []api.OfferChannel{{ChannelID: "mail", OfferCounts: of(1, 1)}}
	if got := r.Offers[0].PreviousChannels; !slices.Equal(got, before) || !slices.Equal(r.PreviousChannels, before) {
		t.Errorf("got the previous channels %v and of the offer %v, want %v", r.PreviousChannels, got, before)
	}
	if got, want := r.Offers[0].Days, []api.OfferCounts{of(2, 2), {}, of(1, 0)}; !slices.Equal(got, want) {
		t.Errorf("got the offer's days %v, want %v", got, want)
	}
}

func TestDetailsHaveTheLargestChannels(t *testing.T) {
	s := New()
	for i := range 2 * maxChannels {
		s.Record("t", outcome("a", "", fmt.Sprint("c", i), "dismiss", decision.Negative, start), false, start, Level)
	}
	s.Record("t", outcome("a", "", "c9", "dismiss", decision.Negative, start), false, start, Level)
	r := s.Report("t", Query{Days: 1}, start)
	r.Detail(r.Offers)
	if len(r.Channels) != maxChannels || r.Channels[0].ChannelID != "c9" || !slices.Equal(r.Offers[0].Channels, r.Channels) {
		t.Errorf("got %v and of the offer %v, want %d channels, c9 first", r.Channels, r.Offers[0].Channels, maxChannels)
	}
}
