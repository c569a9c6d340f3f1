package engine

import (
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestAnOutcomeNamesItsNumbersThatCameAsText(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	row := func(income decision.Field, zip string) decision.Row {
		income.Name = "income"
		return decision.Row{income, {Name: "zip", Kind: decision.Text, Text: zip}}
	}
	all := mixed(120)
	for i := range all {
		all[i].Attributes = row(decision.Field{Kind: decision.Number, Num: float64(1000 * i)}, []string{"10115", "20095"}[i/2%2])
	}
	n.record(all...)
	for _, kind := range []decision.ModelType{decision.Bayesian, decision.LogisticRegression, decision.OnlineLearner, decision.ContextualBandit} {
		id := n.model(string(kind), kind).ID
		n.train(id)
		for _, c := range []struct {
			income decision.Field
			zip    string
			want   []string
		}{
			{decision.Field{Kind: decision.Text, Text: "95000"}, "10115", []string{"income"}},
			{decision.Field{Kind: decision.Text, Text: "-0.5"}, "99999", []string{"income"}},
			{decision.Field{Kind: decision.Number, Num: 95000}, "99999", nil}, // a new category
			{decision.Field{Kind: decision.Text, Text: "n/a"}, "20095", nil},
		} {
			o := decision.Outcome{ModelID: id, Attributes: row(c.income, c.zip)}
			if got := n.Registry.NumbersAsText(n.w().Principal.TenantID, &o); !slices.Equal(got, c.want) {
				t.Errorf("%s, %v: got %q, want %q", kind, o.Attributes, got, c.want)
			}
		}
	}
}
