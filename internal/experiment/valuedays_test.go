package experiment

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// 21 days with 500 answers for each variant. The champion has 15 % yeses. Baskets are log-normal.
func TestDaysThatContradictWhatAVariantEarns(t *testing.T) {
	const runs, days = 200, 21
	for _, c := range []struct {
		name        string
		rate, skew  float64
		lastWeek    [2]float64 // factors of the baskets
		least, most int        // runs with a warning
	}{
		{"steady", 0.2, 0.5, [2]float64{1, 1}, 0, 2},
		{"steady and very skewed", 0.24, 1.5, [2]float64{1, 1}, 0, 4},
		{"a sale for both", 0.2, 0.5, [2]float64{0.4, 0.4}, 0, 2},
		{"the leader's basket falls", 0.24, 0.5, [2]float64{1, 0.4}, 190, runs},
		{"the champion's values get lost", 0.15, 0.5, [2]float64{0, 1}, 190, runs},
	} {
		p, rng, warned, wins := plan(t, "e", 0, 50_00, 50_00), rand.New(rand.NewPCG(7, 1)), 0, 0
		for range runs {
			tallies := []*Tally{{}, {}, {}}
			for i := range days * 1000 {
				variant, customer, value := i%2, rng.Uint64(), 0.0
				yes := rng.Float64() < [2]float64{0.15, c.rate}[variant]
				if yes {
					value = 100 * math.Exp(c.skew*rng.NormFloat64())
				}
				if i/1000 >= days-7 {
					value *= c.lastWeek[variant]
				}
				tallies[1+variant].Add(customer, yes, 0, 0, 0)
				tallies[1+variant].AddValue(customer, value, 0, 0, 0)
				tallies[1+variant].AddToDay(decision.Date(i/1000), true, yes, value)
			}
			r := p.Evaluate(Counts(0, tallies...))
			if r.CheckValueDays(days); r.Variants[1].DaysWarning != nil {
				warned++
			}
			if earnsMore(&r.Variants[1]) {
				wins++
			}
		}
		t.Logf("%s: %d warnings, %d wins", c.name, warned, wins)
		if warned < c.least || warned > c.most || warned+wins > runs {
			t.Errorf("%s: got %d warnings and %d wins, want %d to %d warnings", c.name, warned, wins, c.least, c.most)
		}
	}
}

func TestDaysOfValuesAreStoredAndUndone(t *testing.T) {
	var was, is Tally
	was.BeginImport("i")
	is.BeginImport("i")
	for date := range decision.Date(100) {
		was.AddToDay(date, true, true, 2)
		was.Import("i").AddToDay(date, true, true, 3)
	}
	form, _ := was.AppendDays(nil)
	r := wire.NewReader(string(form))
	if is.ReadDays(&r); r.Close() != nil || sumOf(is.whole().days).sum != 5*maxValueDays || is.days[0].date != 99 {
		t.Errorf("got %v, %v; want the newest days, with 5 each", is.whole().days, r.Err())
	}
	if is.UndoImport("i"); !slices.Equal(is.whole().days, was.days) {
		t.Error("the days of an import stay after its undo")
	}
}
