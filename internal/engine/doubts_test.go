package engine

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
)

// 100 customers see offer b, and 20 take it. Its rate is 0.2, or its doubts say by how much it is not.
func TestTheRateOfAnOfferIsTrueOrInDoubt(t *testing.T) {
	t.Parallel()
	page := func(s shop) {
		ids := s.visits(100)
		s.report(ids, "impression", "a", "b")
		s.report(ids[:10], "click", "a")
		s.report(ids[10:15], "dismiss", "a")
		s.report(ids[:20], "click", "b")
		s.report(ids[:20], "convert", "b")
	}
	afterNoes := func(s shop) {
		ids := s.visits(100)
		s.report(ids, "impression", "b")
		s.report(ids, "dismiss", "a")
		s.report(ids[:20], "accept", "b")
	}
	for _, c := range []struct {
		name   string
		play   func(shop)
		rate   float64
		doubts api.OfferDoubts
	}{
		{"on a page", page, 0.2, api.OfferDoubts{}},
		{"on a page, and customers return", func(s shop) {
			for range 2 {
				ids := s.visits(100)
				s.report(ids[:10], "accept", "a")
				s.report(ids, "impression", "b")
				s.report(ids[:20], "accept", "b")
			}
		}, 0.15, api.OfferDoubts{UncountedPositives: 10}},
		{"after a no to another offer, and customers return", func(s shop) { page(s); afterNoes(s) }, 0.2, api.OfferDoubts{}},
		{"after a no, by customers who once refused it", func(s shop) {
			ids := s.visits(100)
			s.report(ids, "impression", "b")
			s.report(ids[:20], "dismiss", "b")
			s.report(ids[20:40], "accept", "b")
			afterNoes(s)
		}, 0.1, api.OfferDoubts{UncountedPositives: 20}},
		{"on a page without impressions", func(s shop) {
			ids := s.visits(100)
			s.report(ids[:20], "accept", "b")
			s.report(ids[20:], "dismiss", "a", "b", "b")
		}, 1, api.OfferDoubts{UncountedNegatives: 80}},
		{"impressions are repeated", func(s shop) {
			ids := s.visits(100)
			s.report(ids, "impression", "b", "b")
			s.report(ids[:20], "accept", "b")
		}, 0.1, api.OfferDoubts{RepeatedImpressions: 100}},
		{"impressions of the client's own decisions are repeated", func(s shop) {
			for _, kind := range []string{"impression", "impression", "accept"} {
				s.record(machine.OutcomeInput{Outcome: decision.Outcome{CustomerID: "c", DecisionID: "own", OfferID: "b", Type: kind}})
			}
		}, 0.5, api.OfferDoubts{RepeatedImpressions: 1}},
		{"without decisions", func(s shop) {
			var all []machine.OutcomeInput
			for kind, count := range map[string]int{"impression": 100, "click": 20, "convert": 20} {
				for i := range count {
					all = append(all, machine.OutcomeInput{Outcome: decision.Outcome{CustomerID: fmt.Sprint("c", i), OfferID: "b", Type: kind}})
				}
			}
			s.record(all...)
		}, 0.4, api.OfferDoubts{RepeatedPositives: 20}},
	} {
		s := newShop(fresh(t, quick))
		c.play(s)
		r, err := s.Monitoring.Offers(s.tenant, offers.Query{Days: 7, Order: offers.ByName}, core.Page{Limit: 10}, now())
		if err != nil {
			t.Fatal(err)
		}
		b, doubts := r.Items[len(r.Items)-1], api.OfferDoubts{}
		if b.Doubts != nil {
			doubts = *b.Doubts
		}
		if *b.Rate != c.rate || doubts != c.doubts || (r.Report.Total.Doubts != nil) != (c.doubts != api.OfferDoubts{}) {
			t.Errorf("%s: got a rate of %v with %+v, want %v with %+v", c.name, *b.Rate, doubts, c.rate, c.doubts)
		}
		if err := s.Node.Snapshot(s.ctx); err != nil {
			t.Fatal(err)
		}
		s.stop()
		again, err := start(t, s.dir, quick).Monitoring.Offers(s.tenant, offers.Query{Days: 7, Order: offers.ByName}, core.Page{Limit: 10}, now())
		if err != nil || !reflect.DeepEqual(again.Report.Total.Doubts, r.Report.Total.Doubts) {
			t.Errorf("%s: got %+v, %v after a restart, want %+v", c.name, again.Report.Total.Doubts, err, r.Report.Total.Doubts)
		}
	}
}

// 100 customers get offer a, and 30 buy it in a system that has no decision ids.
func TestYesesWithoutTheirDecisionAreNamed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		ago   decision.Time // of the purchases
		offer string
		want  uint64
		warns bool
	}{"of the rankings": {0, "a", 30, true}, "of a history": {3 * day, "a", 0, false}, "of an offer that is never ranked": {0, "z", 0, true}} {
		s := newShop(fresh(t, quick))
		s.visits(100)
		var bought []machine.OutcomeInput
		for i := range 30 {
			o := outcome("accept", fmt.Sprint("c", i), c.offer)
			o.At = int64(now() - c.ago)
			bought = append(bought, o)
		}
		s.record(bought...)
		s.Outcomes.RecordSilence(s.ctx, now()+2*oneHour)
		var got uint64
		if d := s.offersTotal().Doubts; d != nil {
			got = d.UnjoinedPositives
		}
		if got != c.want {
			t.Errorf("%s: got %d unjoined yeses in the figures, want %d", name, got, c.want)
		}
		src := s.source(must(s.Registry.Model(s.tenant, s.learner)), now()+3*oneHour)
		if err := src.Scan(s.ctx, func(*learn.Example) error { return nil }); err != nil {
			t.Fatal(err)
		}
		var metrics learn.Metrics
		src.Describe(&metrics)
		if warnings := strings.Join(metrics.Warnings, "\n"); strings.Contains(warnings, "yeses have no decisionId") != c.warns {
			t.Errorf("%s: got the warnings %q", name, warnings)
		}
	}
}
