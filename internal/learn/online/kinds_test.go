package online

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

func TestATrainingTakesTheTypeOfAFieldFromAllRows(t *testing.T) {
	numeric := func(x float64) decision.Field { return number("x", x) }
	category := func(x float64) decision.Field { return text("x", fmt.Sprint(x > 0)) }
	for _, c := range []struct {
		name  string
		value func(x float64) decision.Field
		other decision.Field
		at    func(row int) bool
	}{
		{"a text before numbers", numeric, text("x", "n/a"), func(row int) bool { return row == 0 }},
		{"an array before numbers", numeric, decision.Field{Name: "x", Kind: decision.Member, Text: "a"}, func(row int) bool { return row == 0 }},
		{"a number before texts", category, number("x", 0), func(row int) bool { return row == 0 }},
		{"a number that is mostly n/a", numeric, text("x", "n/a"), func(row int) bool { return row%3 > 0 }},
	} {
		rng := rand.New(rand.NewPCG(1, 2))
		var src list
		for i := range 1500 {
			x := rng.NormFloat64()
			v := c.value(x)
			if c.at(i) {
				v = c.other
			}
			src = append(src, learn.Example{Row: decision.Row{v}, Positive: rng.Float64() < learn.Sigmoid(3*x), Weight: 1})
		}
		trained, err := Train(t.Context(), learn.Spec{}, src, learn.TrainOptions{})
		if err != nil {
			t.Fatal(err)
		}
		l, err := Load(learn.Spec{}, string(trained.State))
		if err != nil {
			t.Fatal(err)
		}
		l.Observe(&learn.Example{Row: decision.Row{c.other}, Weight: 1})
		if low, high := score(l, decision.Row{c.value(-1)}).Score, score(l, decision.Row{c.value(1)}).Score; high-low < 0.4 {
			t.Errorf("%s: scores %.2f at -1 and %.2f at 1, want them at least 0.4 apart", c.name, low, high)
		}
	}
}
