package experiment

import (
	"math/rand/v2"
	"testing"
)

// buyers are the customers of a variant.
type buyers struct{ rate, late, price float64 } // late: the share of the purchases that come after the window

// Experiments whose truth is known. A late purchase comes 3 days after its sample counts. From then on
// there is a look every day.
func TestLateAnswersMisleadNobody(t *testing.T) {
	const runs, days, delay, daily = 50, 10, 3, 500
	for _, c := range []struct {
		name                 string
		champion, challenger buyers
		truth                int // as Direction
		clicks               bool
		found, warned        [2]int // at the last look, at least and at most
	}{
		{name: "equal", champion: buyers{0.1, 0.5, 1}, challenger: buyers{0.1, 0.5, 1}, warned: [2]int{0, 1}},
		{name: "equal, slower", champion: buyers{0.1, 0.1, 1}, challenger: buyers{0.1, 0.85, 1}, warned: [2]int{runs, runs}},
		{name: "better", champion: buyers{0.1, 0.3, 1}, challenger: buyers{0.15, 0.3, 1}, truth: 1, found: [2]int{45, runs}, warned: [2]int{0, 5}},
		{name: "better, slower", champion: buyers{0.1, 0.1, 1}, challenger: buyers{0.15, 0.85, 1}, truth: 1, warned: [2]int{runs, runs}},
		{name: "worse, quicker", champion: buyers{0.15, 0.85, 1}, challenger: buyers{0.1, 0.1, 1}, truth: 2, warned: [2]int{runs, runs}},
		{name: "worse, a little slower", champion: buyers{0.15, 0.01, 1}, challenger: buyers{0.1, 0.03, 1}, truth: 2, found: [2]int{45, runs}, warned: [2]int{0, 5}},
		{name: "earns more, slower", champion: buyers{0.1, 0.1, 1}, challenger: buyers{0.1, 0.85, 2}, truth: 1, clicks: true, warned: [2]int{runs, runs}},
	} {
		p, rng := plan(t, "e", 0, 50_00, 50_00), rand.New(rand.NewPCG(7, 1))
		var wrong, wrongWithout, found, warned int
		for range runs {
			tallies, coming := []*Tally{{}, {}, {}}, make([][]func(), days+delay)
			var v VariantResult
			miss, missWithout := false, false
			for day := range days {
				for i := range 2 * daily {
					to, of, customer := tallies[1+i%2], [...]buyers{c.champion, c.challenger}[i%2], rng.Uint64()
					buys, late, value := rng.Float64() < of.rate, rng.Float64() < of.late, of.price*(0.5+rng.Float64())
					to.Add(customer, buys && (c.clicks || !late), 0, 0, 0) // a click comes at once
					if buys && late {
						coming[day+delay] = append(coming[day+delay], func() { to.AddLate(customer, Late{Label: !c.clicks, Positive: true, Silent: true, Value: value}) })
					} else if buys {
						to.AddValue(customer, value, 0, 0, 0)
					}
				}
				for _, comes := range coming[day] {
					comes()
				}
				if day < delay {
					continue
				}
				misleads := func(v *VariantResult) bool {
					rate, value := v.Anytime.Direction(), v.Value.Anytime.Direction()
					return value != 0 && value != c.truth || rate != 0 && (rate != c.truth || c.clicks)
				}
				counts := Counts(0, tallies...)
				v = p.Evaluate(counts).Variants[1]
				for i := range counts {
					counts[i].late = nil
				}
				miss, missWithout = miss || misleads(&v), missWithout || misleads(&p.Evaluate(counts).Variants[1])
			}
			wrong, wrongWithout = wrong+count(miss), wrongWithout+count(missWithout)
			found, warned = found+count(v.Anytime.Conclusive), warned+count(v.InDoubt())
		}
		t.Logf("%s: of %d experiments %d were wrong at some look, %d without the late answers; at the end %d are decided, %d warn", c.name, runs, wrong, wrongWithout, found, warned)
		if wrong > runs/20 || found < c.found[0] || found > c.found[1] || warned < c.warned[0] || warned > c.warned[1] {
			t.Errorf("%s: got %d wrong, %d decided and %d warnings, want at most %d, %v and %v", c.name, wrong, found, warned, runs/20, c.found, c.warned)
		}
	}
}
