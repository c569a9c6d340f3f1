package engine

import (
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Outcomes are counted by offer whatever model decided; a name that a ranking gives comes
// into the log; a restart and a replay have the same.
func TestOffersAreCounted(t *testing.T) {
	t.Parallel()
	n := fresh(t, unmonitored)
	n.record(mixed(300)...)
	m := n.model("card", decision.Scorecard)
	all := offersNamed(3)
	all[1].Name = "Travel"
	rank := func() {
		req := scoring.Request{Tenant: n.tenant, Offers: all, At: now(), Rand: rand.New(rand.NewPCG(1, 2)), ModelID: m.ID}
		if err := n.Rank(n.ctx, &req, &scoring.Answer{}); err != nil {
			t.Fatal(err)
		}
	}
	report := func() monitoring.Offers {
		r, err := n.Monitoring.Offers(n.tenant, offers.Query{Days: 7, Order: offers.ByName}, core.Page{Limit: 2}, now())
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	until(t, n.ctx, func() bool { rank(); return report().Items[0].Name == "Travel" })
	check := func(when string) {
		t.Helper()
		r := report()
		if r.Report.Total.Responses != 225 || r.Report.Total.Positives != 75 || r.Report.Total.Impressions != 75 || r.List.Total != 3 || !r.HasMore {
			t.Errorf("%s: total %+v, %d offers, want 75 of 225 responses, 75 impressions, 3 offers", when, r.Report.Total, r.List.Total)
		}
		next, err := n.Monitoring.Offers(n.tenant, offers.Query{Days: 7, Order: offers.ByName}, core.Page{Limit: 2, Cursor: r.Cursor}, now())
		if err != nil || len(next.Items) != 1 || next.HasMore || next.Items[0].OfferID == r.Items[1].OfferID {
			t.Errorf("%s: the second page is %+v, %v", when, next.List, err)
		}
	}
	check("at first")
	n.snapshot()
	n.record(outcome("deferred", "c", "o"))
	want := n.digest()
	n.stop()
	n = start(t, n.dir, unmonitored)
	if got := n.digest(); got.Sum() != want.Sum() {
		t.Errorf("after a restart the digest is %+v, want %+v", got, want)
	}
	check("after a restart")
}
