package engine

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// shop has a scorecard that ranks a, b, c, d, and a contextual bandit that learns from its decisions.
type shop struct {
	*node
	decider, learner string
}

func newShop(n *node) shop {
	return shop{n, n.model("decider", decision.Scorecard, "family", `"f"`).ID, n.model("learner", decision.ContextualBandit, "family", `"f"`).ID}
}

func (s shop) visits(count int) (ids []string) {
	for i := range count {
		id, _ := s.decide(s.decider, fmt.Sprint("c", i), scoring.Offer{ID: "a"}, scoring.Offer{ID: "b"}, scoring.Offer{ID: "c"}, scoring.Offer{ID: "d"})
		ids = append(ids, id)
	}
	return ids
}

func (s shop) report(ids []string, kind string, offerIDs ...string) {
	var all []machine.OutcomeInput
	for _, id := range ids {
		for _, offer := range offerIDs {
			all = append(all, machine.OutcomeInput{Outcome: decision.Outcome{DecisionID: id, OfferID: offer, Type: kind}})
		}
	}
	s.record(all...)
}

// refusals returns the noes of each offer, which must be the same for the model and in the figures of offers.
func (s shop) refusals() map[string]int {
	s.t.Helper()
	rows, err := s.Monitoring.Adaptations(s.tenant, s.learner, evidence.ScopeOffer, core.Page{Limit: 10})
	if err != nil {
		s.t.Fatal(err)
	}
	learned := map[string]int{}
	for _, row := range rows.Items {
		learned[row.ScopeID] = int(math.Round(row.Negatives))
	}
	figures, err := s.Monitoring.Offers(s.tenant, offers.Query{Days: 7}, core.Page{Limit: 10}, now()+2*oneHour)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, o := range figures.Items {
		if got := int(o.Responses - o.Positives); got != learned[o.OfferID] {
			s.t.Errorf("%s has %d noes in the figures and %d for the model", o.OfferID, got, learned[o.OfferID])
		}
	}
	return learned
}

// A contact policy forbids the first offer. The impression comes before or after the silence began to count.
func TestSilenceIsOfTheOfferThatWasShown(t *testing.T) {
	t.Parallel()
	withBothIDs(t, func(t *testing.T, clientIDs bool) {
		s := newShop(fresh(t, quick).naming(clientIDs))
		ids := s.visits(200)
		s.report(ids[:100], "impression", "b")
		s.report(ids[:20], "accept", "b")
		s.Outcomes.CountSilence(s.ctx, now()+learn.DefaultRewardWindow/2)
		if got := s.refusals(); got["b"] < 60 || got["a"] < 75 || got["a"] > 100 {
			t.Errorf("within the window the noes are %v, want most of 80 for b and of 100 for a", got)
		}
		s.report(ids[100:190], "impression", "c")
		s.report(ids[20:30], "impression", "d")
		s.report(ids[20:30], "accept", "d")
		s.report(ids[100:110], "accept", "c")
		s.Outcomes.RecordSilence(s.ctx, now()+2*oneHour)
		if got := s.refusals(); got["a"] != 10 || got["b"] != 70 || got["c"] != 80 || got["d"] != 0 {
			t.Errorf("the noes are %v, want 10 for a, 70 for b and 80 for c", got)
		}
	})
}

// Each offer of a page can get the yes. If only the first could get the no, the others would seem better.
func TestTheOffersOfAPageShareItsSilence(t *testing.T) {
	t.Parallel()
	s := newShop(fresh(t, quick))
	ids := s.visits(330)
	s.report(ids, "impression", "a", "b", "c")
	s.report(ids[:20], "accept", "a")
	s.report(ids[20:30], "accept", "b")
	s.Outcomes.CountSilence(s.ctx, now()+learn.DefaultRewardWindow/2)
	s.Outcomes.RecordSilence(s.ctx, now()+2*oneHour)
	got := s.refusals()
	if got["a"]+got["b"]+got["c"] != 300 || min(got["a"], got["b"], got["c"]) < 55 { // 100 ± 8.2
		t.Errorf("the noes are %v, want a third of 300 for each of a, b and c", got)
	}
}

// The scorecard does not learn from silence. Its rate must still be comparable with that of its challenger.
func TestMonitoringCountsSilenceForEveryModel(t *testing.T) {
	t.Parallel()
	s := newShop(fresh(t, quick))
	ids := s.visits(100)
	s.report(ids[:10], "accept", "a")
	s.report(ids[10:15], "dismiss", "a")
	s.Outcomes.CountSilence(s.ctx, now()+learn.DefaultRewardWindow/2)
	s.report(ids[15:25], "accept", "a")
	s.Outcomes.RecordSilence(s.ctx, now()+2*oneHour)
	r, err := s.Monitoring.Report(s.tenant, s.decider, 7, now()+2*oneHour)
	if err != nil || r.Total.Responses != 100 || r.Total.Positives != 20 {
		t.Errorf("got %d of %d, %v, want 20 of 100", r.Total.Positives, r.Total.Responses, err)
	}
}

// The figures have noes, but the model gets none.
func TestAlertOfAModelThatLearnsOnlyYeses(t *testing.T) {
	t.Parallel()
	s := newShop(fresh(t, quick))
	s.decider = s.model("deaf", decision.ThompsonBandit, "family", `"f"`).ID
	s.report(s.visits(150)[:100], "accept", "a")
	s.Outcomes.RecordSilence(s.ctx, now()+2*oneHour)
	monitoring.NewWatcher(s.Monitoring).Look(s.ctx, now()+2*oneHour)
	r, err := s.Monitoring.Report(s.tenant, s.decider, 7, now()+2*oneHour)
	if err != nil || !slices.ContainsFunc(r.Alerts, func(a monitor.AlertRecord) bool { return a.Name == monitor.RuleOneClass }) {
		t.Errorf("got the alerts %+v, %v, want one_class", r.Alerts, err)
	}
}

func TestAlertOfYesesToOffersWithoutImpressions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, accepted              string
		impressions, refusals, want bool
	}{
		{name: "a page", accepted: "b", want: true},
		{name: "the first offer", accepted: "a"},
		{name: "with impressions", accepted: "b", impressions: true},
		{name: "with refusals", accepted: "b", refusals: true},
	} {
		s := newShop(fresh(t, quick))
		ids := s.visits(150)
		s.report(ids[:20], "accept", "a")
		s.Outcomes.CountSilence(s.ctx, now()+learn.DefaultRewardWindow/2)
		if c.impressions {
			s.report(ids, "impression", "a", "b")
		}
		s.report(ids[20:60], "accept", c.accepted)
		if c.refusals {
			s.report(ids[60:], "dismiss", "b")
		}
		monitoring.NewWatcher(s.Monitoring).Look(s.ctx, now())
		r, err := s.Monitoring.Report(s.tenant, s.decider, 7, now())
		if got := slices.ContainsFunc(r.Alerts, func(a monitor.AlertRecord) bool { return a.Name == "impressions_missing" }); err != nil || got != c.want {
			t.Errorf("%s: got the alerts %+v, %v, want impressions_missing: %v", c.name, r.Alerts, err, c.want)
		}
	}
}

// Of 300 customers 60 accept, 20 refuse and the others are silent: the rate is 0.2, and the training sees 0.75.
func TestATrainingSaysThatItIgnoredSilence(t *testing.T) {
	t.Parallel()
	s := newShop(fresh(t, quick))
	deaf := s.model("deaf", decision.LogisticRegression, "family", `"f"`).ID
	ids := s.visits(300)
	s.report(ids[:60], "accept", "a")
	s.report(ids[60:80], "dismiss", "a")
	s.Outcomes.RecordSilence(s.ctx, now()+2*oneHour)
	if m := s.train(deaf).Metrics; m.PositiveRate != 0.75 || m.IgnoredSilence != 220 {
		t.Errorf("got %+v, want a rate of 0.75 and 220 silent decisions", m)
	}
}
