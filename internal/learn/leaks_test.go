package learn

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestAnExampleAndItsSilenceHaveTheInputsOfTheDecision(t *testing.T) {
	o := &decision.Outcome{
		Type: "accept", Class: decision.Positive, Joined: true,
		Attributes: decision.Row{text("page", "home")}, Context: decision.Row{text("page", "checkout"), text("payment", "card")},
		OfferAttributes: decision.Row{text("kind", "x"), text("paid", "y")},
		Amendment:       &decision.Amendment{Added: []string{"payment"}, AddedToOffer: []string{"paid"}, Changed: []string{"page"}, Replaced: decision.Row{text("page", "home")}},
		Counted:         &decision.Counted{OfferAttributes: decision.Row{text("paid", "of another offer")}},
	}
	var ex Example
	var scratch decision.Row
	f := func(kind decision.ModelType, o *decision.Outcome, row, offer decision.Row) {
		t.Helper()
		spec := &Spec{Type: kind, Reward: Reward{Silence: true}}
		if !spec.Example("m", o, &ex, &scratch) || !slices.Equal(ex.Row, row) || !slices.Equal(ex.Offer, offer) {
			t.Errorf("%s: got %v and %v, want %v and %v", kind, ex.Row, ex.Offer, row, offer)
		}
		if allocs := testing.AllocsPerRun(10, func() { spec.Example("m", o, &ex, &scratch) }); allocs != 0 {
			t.Errorf("%s: got %v allocations, want none", kind, allocs)
		}
	}
	f(decision.OnlineLearner, o, decision.Row{text("kind", "x"), text("page", "checkout")}, o.OfferAttributes[:1])
	f(decision.ContextualBandit, o.Clone(), o.Context[:1], o.OfferAttributes[:1])
	silence := o.Silence()
	f(decision.ContextualBandit, &silence, o.Attributes, o.Counted.OfferAttributes)
}

// Each figure is of 200 trainings on 2000 rows. A success has the field, or changes it, with the
// probability yes, a failure with the probability no.
func TestWarningsOfLeaksAgainstTheTruth(t *testing.T) {
	spec, rng := &Spec{Type: decision.LogisticRegression}, rand.New(rand.NewPCG(1, 2))
	field, change := decision.Row{text("f", "x")}, &decision.Amendment{Changed: []string{"f"}}
	for _, c := range []struct {
		changes       bool
		rate, yes, no float64
		least, most   int
	}{
		{false, 0.02, 1, 0, 198, 200}, {false, 0.3, 0.1, 0, 198, 200}, {false, 0.3, 1, 0.002, 198, 200},
		{false, 0.02, 0.5, 0.5, 0, 0}, {false, 0.9, 0.02, 0.02, 0, 0}, {false, 0.05, 0.5, 0.01, 0, 0}, // the last is a strong input
		{true, 0.02, 1, 0, 198, 200}, {true, 0.3, 0.3, 0.05, 198, 200},
		{true, 0.02, 0.02, 0.02, 0, 1}, {true, 0.3, 0.3, 0.3, 0, 0},
	} {
		warned := 0
		for range 200 {
			l := NewLeaks(spec)
			for range 2000 {
				o, ex, p := decision.Outcome{}, Example{Positive: rng.Float64() < c.rate}, c.no
				if ex.Positive {
					p = c.yes
				}
				if has := rng.Float64() < p; has && c.changes {
					o.Amendment = change
				} else if has {
					ex.Row = field
				}
				l.Count(&o, &ex)
			}
			warned += len(l.Warnings(spec))
		}
		if t.Logf("%+v: %d", c, warned); warned < c.least || warned > c.most {
			t.Errorf("%+v: got %d warnings", c, warned)
		}
	}
}

func TestATrainingWarnsOfHiddenAttributes(t *testing.T) {
	f := func(kind decision.ModelType, o decision.Outcome, want bool) {
		t.Helper()
		spec := &Spec{Type: kind}
		o.Type, o.Class, o.OfferAttributes = "accept", decision.Positive, decision.Row{text("region", "north")}
		var ex Example
		var scratch decision.Row
		spec.Example("m", &o, &ex, &scratch)
		l := NewLeaks(spec)
		for i := range 2 * MinLeak {
			ex.Positive = i%2 == 0
			l.Count(&o, &ex)
		}
		if got := l.Warnings(spec); (len(got) == 1) != want {
			t.Errorf("%s, attributes %v, context %v: got %q, want a warning: %v", kind, o.Attributes, o.Context, got, want)
		}
	}
	north, south := decision.Row{text("region", "north")}, decision.Row{text("region", "south")}
	f(decision.LogisticRegression, decision.Outcome{Attributes: south}, true)
	f(decision.GradientBoosted, decision.Outcome{Attributes: north, Context: south}, true)
	f(decision.LogisticRegression, decision.Outcome{Attributes: north}, false)
	f(decision.LogisticRegression, decision.Outcome{Attributes: south, Context: north}, false)
	f(decision.LogisticRegression, decision.Outcome{Attributes: decision.Row{text("home", "south")}}, false)
	f(decision.ContextualBandit, decision.Outcome{Attributes: south}, false)
}
