package catalogue

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// ramp is an experiment with a day for each share of the challenger. Each day brings new customers.
type ramp struct {
	name       string
	shares     []int
	back, late bool    // earlier customers come back; they answer a day later
	lift       float64 // of the challenger
}

// run returns the results. New customers of the last day accept 30 %, all others 10 %.
func (s ramp) run(t *testing.T, level uint8, seed uint64) experiment.Results {
	const customers, day = 2000, sticky / experiment.StickyDays
	c, rng := experimental(t), rand.New(rand.NewPCG(seed, 1))
	c.settings.Level = level
	d := experiment.Between("m0", "m1")
	d.Key, d.Name, d.Status = fmt.Sprint("e", seed), "e", experiment.StatusDraft
	if _, err := c.CreateExperiment("t", "x", &d, 0, 1); err != nil {
		t.Fatal(err)
	}
	var waiting []decision.Outcome
	at := day
	for n, share := range s.shares {
		at += day
		if _, err := c.UpdateExperiment("t", "x", json.RawMessage(fmt.Sprintf(
			`{"status":"active","trafficSplit":{"championPct":%d},"challengers":[{"modelId":"m1","trafficPct":%d}]}`, 100-share, share)), at); err != nil {
			t.Fatal(err)
		}
		if seed%4 == 0 {
			c = reopened(t, c)
			c.settings.Level = level
		}
		for _, o := range waiting {
			o.At = int64(at)
			c.CountOutcome("t", &o, 0, at)
		}
		waiting = nil
		x := c.tenants["t"].experiments["x"]
		for i := range (n + 1) * customers {
			if i < n*customers && !s.back {
				continue
			}
			a, rate := x.plan.Assign(strconv.Itoa(i), int64(at)), 0.1
			c.AssignCustomers("t", "x", x.revision, []uint64{a.Hash}, at)
			o := decision.Outcome{CustomerID: strconv.Itoa(i), ModelID: a.Variant.ModelID, At: int64(at), Class: decision.Negative}
			if i/customers == len(s.shares)-1 {
				rate = 0.3
			}
			if o.ModelID == "m1" {
				rate += s.lift
			}
			if rng.Float64() < rate {
				o.Class = decision.Positive
			}
			if s.late && n < len(s.shares)-1 {
				waiting = append(waiting, o)
			} else {
				c.CountOutcome("t", &o, 0, at)
			}
		}
	}
	return c.tenants["t"].experiments["x"].results(at)
}

func TestAChangeOfTheSplitMakesNoWinner(t *testing.T) {
	const runs = 100
	for _, s := range []ramp{
		{name: "up", shares: []int{5, 50}},
		{name: "sticky", shares: []int{5, 50}, back: true},
		{name: "late", shares: []int{5, 50}, late: true},
		{name: "down", shares: []int{50, 10}, back: true},
		{name: "twice", shares: []int{20, 70, 40}, back: true, late: true},
		{name: "better", shares: []int{0, 50}, back: true, lift: 0.12},
	} {
		significant, conclusive, warned := 0, 0, 0
		for seed := range uint64(runs) {
			r := s.run(t, levelRecount, seed)
			if r.Variants[1].Significant {
				significant++
			}
			if r.Variants[1].Anytime.Conclusive {
				conclusive++
			}
			if r.Answers.Warning || r.SRM.Warning {
				warned++
			}
		}
		t.Logf("%s: of %d runs %d significant, %d conclusive, %d with a warning", s.name, runs, significant, conclusive, warned)
		if warned > 2 || s.lift == 0 && (significant > 11 || conclusive > 2) || s.lift > 0 && conclusive < 90 {
			t.Errorf("%s: too many are wrong", s.name)
		}
	}
}

func TestCountsOfSeveralSplitsGiveNoVerdict(t *testing.T) {
	r := ramp{shares: []int{5, 50}}.run(t, levelRecount-1, 0) // counts as older builds do
	if v := r.Variants[1]; v.Samples+r.Variants[0].Samples != 4000 || v.Significant || v.Anytime.Conclusive || !r.MixedSplits {
		t.Errorf("got %+v, want 4000 samples and no verdict", r)
	}
}

func TestWhichDecisionsCountAfterAChange(t *testing.T) {
	const moved, fresh, since = 1, 2, 10_500
	d := experiment.Between("m0", "m1")
	from := planOf(&d, []string{"m1"})
	d.HoldoutPercent = 10_00
	r := recount{since, &experiment.Customers{}, planOf(&d, []string{"m1"}).After(from).Returning()}
	r.before.Add(moved)
	for _, c := range []struct {
		customer        uint64
		decided, window decision.Time
		want            bool
	}{
		{fresh, 9000, 0, false}, {fresh, 10_000, 0, true}, {fresh, 10_000, 60_000, false}, {fresh, 11_000, 60_000, true},
		{moved, since + sticky - 1, 0, false}, {moved, since + sticky, 0, true},
	} {
		if got := r.counts(c.customer, c.decided, true, c.window); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
