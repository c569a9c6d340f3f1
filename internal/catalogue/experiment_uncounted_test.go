package catalogue

import (
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// payment is an outcome that follows a purchase of 100, with its chance at the champion and the challenger.
type payment struct {
	kind   string
	class  decision.Classification
	value  float64
	chance [2]float64
	late   bool
}

// shop counts decisions of both models, which sell at their rates.
func shop(c *Catalogue, rng *rand.Rand, decisions int, rates [2]float64, p payment, importID string) {
	for i := range decisions {
		at := decision.Time(2000 + 50*i)
		o := decision.Outcome{
			CustomerID: strconv.Itoa(rng.Int()), ModelID: [...]string{"m0", "m1"}[i%2], DecisionID: "own", ImportID: importID,
			At: int64(at), Decided: at, Joined: true, Type: "dismiss", Class: decision.Negative,
		}
		if rng.Float64() < rates[i%2] {
			o.Type, o.Class, o.ConversionValue, o.HasValue = "convert", decision.Positive, 100, true
		}
		c.CountOutcome("t", &o, valueWindow, at)
		if rng.Float64() >= p.chance[i%2] || !o.HasValue {
			continue
		}
		o.Earlier = []decision.OutcomeKind{{Type: o.Type, Class: o.Class}}
		o.Type, o.Class, o.ConversionValue, o.Joined = p.kind, p.class, p.value, !p.late
		if c.CountOutcome("t", &o, valueWindow, at); p.late {
			Unjoined{Outcome: &o, First: 2 * valueWindow, Now: valueEnd}.CountLate(c, "t", func(string) (decision.Time, bool) { return valueWindow, true })
		}
	}
}

// Five looks at experiments whose truth is known. The champion sells in 15 %.
func TestUncountedValuesAgainstTheTruth(t *testing.T) {
	const runs, looks, yes, no = 20, 5, decision.Positive, decision.Negative
	for _, w := range []struct {
		name   string
		rate   float64 // of the challenger
		then   payment
		richer bool
	}{
		{"the champion sells baskets", 0.26, payment{"convert", yes, 200, [2]float64{1, 0}, false}, false},
		{"refunds", 0.26, payment{"convert", yes, -100, [2]float64{0.02, 0.7}, false}, false},
		{"refunds as noes", 0.26, payment{"reject", no, -100, [2]float64{0.02, 0.7}, false}, false},
		{"all is refunded", 0.26, payment{"refund", decision.Neutral, -100, [2]float64{0, 1}, false}, false},
		{"late refunds", 0.26, payment{"convert", yes, -100, [2]float64{0.02, 0.7}, true}, false},
		{"all is refunded late", 0.26, payment{"refund", decision.Neutral, -100, [2]float64{0, 1}, true}, false},
		{"equal, the challenger retries", 0.15, payment{"convert", yes, 100, [2]float64{0, 1}, false}, false},
		{"equal, some retries", 0.15, payment{"convert", yes, 100, [2]float64{0.05, 0.05}, false}, false},
		{"one value", 0.26, payment{}, true},
		{"some retries", 0.26, payment{"convert", yes, 100, [2]float64{0.05, 0.05}, false}, true},
		{"equal baskets", 0.26, payment{"convert", yes, 100, [2]float64{0.5, 0.5}, false}, true},
		{"equal refunds", 0.26, payment{"reject", no, -100, [2]float64{0.1, 0.1}, false}, true},
		{"equal late refunds", 0.26, payment{"reject", no, -100, [2]float64{0.1, 0.1}, true}, true},
		{"noes have the price", 0.26, payment{"dismiss", no, 500, [2]float64{1, 0}, false}, true},
	} {
		rng, promoted, at := rand.New(rand.NewPCG(18, 1)), 0, 0
		for range runs {
			c := valued(t, levelUncounted)
			for look := range looks {
				shop(c, rng, 600, [2]float64{0.15, w.rate}, w.then, "")
				if winner, r := winnerOf(t, c); winner != nil || r.Variants[1].Verdict() == "better" {
					promoted, at = promoted+1, at+600*(look+1)
					break
				}
			}
		}
		t.Logf("%s: %d of %d promoted, after %d decisions", w.name, promoted, runs, at/max(promoted, 1))
		if w.richer && promoted < runs*9/10 || !w.richer && promoted > runs/20 {
			t.Errorf("%s: got %d of %d promoted, want promotions: %v", w.name, promoted, runs, w.richer)
		}
	}
}

func TestUncountedValuesSurvive(t *testing.T) {
	refunds := payment{"reject", decision.Negative, -40, [2]float64{0, 1}, false}
	for i, importID := range []string{"", "file", "", "file"} {
		refunds.late = i >= 2
		c := valued(t, levelUncounted)
		shop(c, rand.New(rand.NewPCG(1, 1)), 2000, [2]float64{1, 1}, refunds, importID) // some count, some wait
		_, want := winnerOf(t, c)
		c = reopened(t, c)
		_, got := winnerOf(t, c)
		if u := got.Variants[1].Value.Uncounted; !reflect.DeepEqual(got, want) || u == nil || u.Sum != -40_000 || u.Mean != 60 || !u.Warning {
			t.Errorf("import %q: got %+v in %+v, want a warning and a mean of 60 in %+v", importID, u, got, want)
		}
		if FindImport(c, "t", "file").Undo(); (c.CaptureExperiments()[0].doc.Uncounted == nil) != (importID != "") {
			t.Errorf("import %q: an undo must take out the values of its import, and only those", importID)
		}
	}
	for _, refunds.late = range []bool{false, true} {
		c := valued(t, levelUncounted-1)
		shop(c, rand.New(rand.NewPCG(1, 1)), 10, [2]float64{1, 1}, refunds, "")
		if d := c.CaptureExperiments()[0].doc; d.Uncounted != nil || d.Late != nil {
			t.Errorf("older log: got %v and %v, want no refunds stored", d.Uncounted, d.Late)
		}
	}
}
