package engine

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// pastAnswers are answers to the offers a and b in turn, an hour apart, the oldest first.
func pastAnswers(count, customers int, rate func(i int, offer string) float64) []machine.OutcomeInput {
	rng := rand.New(rand.NewPCG(1, 2))
	all := make([]machine.OutcomeInput, count)
	for i := range all {
		all[i] = outcome("dismiss", fmt.Sprint("c", rng.IntN(customers)), []string{"a", "b"}[i%2])
		if rng.Float64() < rate(i, all[i].OfferID) {
			all[i].Type = "accept"
		}
		all[i].At = int64(i+1) * 3_600_000
	}
	return all
}

// tableOrders are the orders in which tables come.
var tableOrders = map[string]func(a, b machine.OutcomeInput) int{
	"oldest first":   func(a, b machine.OutcomeInput) int { return cmp.Compare(a.At, b.At) },
	"newest first":   func(a, b machine.OutcomeInput) int { return cmp.Compare(b.At, a.At) },
	"refusals first": func(a, b machine.OutcomeInput) int { return cmp.Compare(b.Type, a.Type) },
}

// withTable starts a node and records a table in one of tableOrders.
func withTable(t *testing.T, table []machine.OutcomeInput, order string) *node {
	t.Helper()
	n := fresh(t, quick)
	for part := range slices.Chunk(slices.SortedStableFunc(slices.Values(table), tableOrders[order]), outcomes.MaxOutcomes) {
		n.record(part...)
	}
	return n
}

// The offer a fell from 0.5 to 0.02, and b stays at 0.2.
func TestTrainingFollowsDrift(t *testing.T) {
	t.Parallel()
	table := pastAnswers(3000, 3000, func(i int, offer string) float64 {
		switch {
		case offer == "b":
			return 0.2
		case i < 1300:
			return 0.5
		}
		return 0.02
	})
	for _, order := range []string{"newest first", "refusals first"} {
		n := withTable(t, table, order)
		for _, kind := range []decision.ModelType{decision.ContextualBandit, decision.OnlineLearner} {
			m := n.model(string(kind), kind)
			warnings := n.train(m.ID).Metrics.Warnings
			rate := func(offer string) float64 {
				a := n.answer(scoring.Request{ModelID: m.ID, Row: table[0].Attributes, Offer: scoring.Offer{ID: offer}})
				return cmp.Or(a.Expected, a.Result.Score)
			}
			a, b := rate("a"), rate("b")
			if t.Logf("%s, %s: a has %.3f and b %.3f", order, kind, a, b); a >= b || len(warnings) > 0 {
				t.Errorf("want b ahead and no warning, got %q", warnings)
			}
		}
	}
}

// A row's interaction features are those of its time, in whatever order the rows came.
func TestInteractionFeaturesOfAnImportInAnyOrder(t *testing.T) {
	t.Parallel()
	table := pastAnswers(1500, 150, func(int, string) float64 { return 0.15 })
	for i := range len(table) / 7 {
		table[7*i].Type = "impression"
	}
	var want map[int64]decision.Row
	for _, order := range []string{"oldest first", "newest first", "refusals first"} {
		n := withTable(t, table, order)
		m := n.model("m", decision.LogisticRegression, "interactionFeatures", `{"features":["impressions","positives","negatives","daysSinceContact"]}`)
		got := map[int64]decision.Row{}
		if err := n.source(m, now()).Scan(n.ctx, func(ex *learn.Example) error {
			got[ex.At] = ex.Row.Clone()
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		if want == nil {
			want = got
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the rows differ from those of an import in the order of time", order)
		}
		if auc := n.train(m.ID).Metrics.AUC; math.Abs(auc-0.5) > 0.2 {
			t.Errorf("%s: the AUC of noise is %.3f", order, auc)
		}
	}
}

// An imported model knows the offer by an attribute. Rankings bring it, and a recorded table may not.
func TestTrainingWarnsOfAnOfferAttributeInSomeRows(t *testing.T) {
	t.Parallel()
	for order, without := range map[string]int{"oldest first": 0, "newest first": 150} {
		table := pastAnswers(300, 300, func(int, string) float64 { return 0.3 })
		for i := without; i < len(table); i++ {
			table[i].OfferAttributes = decision.Row{{Name: "product", Text: table[i].OfferID, Kind: decision.Text}}
		}
		n := withTable(t, table, order)
		got := strings.Join(n.train(n.model("m", decision.LogisticRegression).ID).Metrics.Warnings, "")
		if without == 0 && got != "" || without > 0 && !strings.Contains(got, `"product" has the offer's id in 150 rows and is missing in 150`) {
			t.Errorf("%d rows lack the attribute, and the training warns %q", without, got)
		}
	}
}

func TestTrainingWarnsOfAnswersThatItLeavesOut(t *testing.T) {
	t.Parallel()
	const hour = 3_600_000
	type row struct {
		outcome, offer string
		hours          int64
	}
	f := func(name string, ids bool, want string, rows ...row) {
		t.Helper()
		var table []machine.OutcomeInput
		for i := range 100 {
			all := append([]row{{"impression", "c", 0}, {"accept", "c", 0}}[:1+i%2], rows...)
			for _, r := range all {
				o := outcome(r.outcome, fmt.Sprint("c", i), r.offer)
				if o.At = (int64(i) + 100 + r.hours) * hour; ids {
					o.DecisionID = fmt.Sprint("d", i, r.offer == "c")
				}
				table = append(table, o)
			}
		}
		n := withTable(t, table, "oldest first")
		all := n.train(n.model("m", decision.ContextualBandit).ID).Metrics.Warnings
		got := strings.Join(slices.DeleteFunc(all, func(w string) bool { return !strings.Contains(w, "left out") }), "")
		if want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("%s, ids %v: the training warns %q, want %q", name, ids, got, want)
		}
	}
	shown := row{"impression", "a", 0}
	for _, ids := range []bool{true, false} {
		f("late", ids, `100 of 150 successes (of the offer "a", 100 of 100)`, shown, row{"accept", "a", 5})
		f("a second success", ids, "", shown, row{"click", "a", 0}, row{"accept", "a", 5}, row{"impression", "a", 7})
	}
	f("early", false, "before their impression", shown, row{"accept", "a", -5})
	f("early", true, "", shown, row{"accept", "a", -5})
	f("a page", true, "100 answers", row{"dismiss", "a", 0}, row{"accept", "b", 0})
}

// historyModel trains a model on the customers' history alone. It returns the AUC and the warnings.
func (n *node) historyModel() (auc float64, warnings string) {
	n.t.Helper()
	m := n.model("m", decision.LogisticRegression, "interactionFeatures", `{"features":["impressions","positives","negatives","daysSinceContact"]}`)
	metrics := n.train(m.ID).Metrics
	return metrics.AUC, strings.Join(metrics.Warnings, "\n")
}

// contacts are ten answers of each of 200 customers, a day apart. With fatigue the rate falls from 0.6 by
// a third with each contact; without it is 0.2.
func contacts(fatigue bool) (all []machine.OutcomeInput) {
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range 2000 {
		o, rate := outcome("dismiss", fmt.Sprint("c", i%200), "a"), 0.2
		if fatigue {
			rate = 0.6 * math.Pow(2.0/3, float64(i/200))
		}
		if o.At = int64(i/200+1) * int64(24*oneHour); rng.Float64() < rate {
			o.Type = "accept"
		}
		all = append(all, o)
	}
	return all
}

// Where times give no order, a table that is sorted by its answers must not give them away.
func TestInteractionFeaturesOfATableWithoutTimes(t *testing.T) {
	t.Parallel()
	f := func(name string, fatigue bool, order string, at func(int64) int64, warning string) {
		t.Helper()
		table := contacts(fatigue)
		slices.SortStableFunc(table, tableOrders[order])
		for i := range table {
			table[i].At = at(table[i].At)
		}
		n := fresh(t, quick)
		for part := range slices.Chunk(table, 490) {
			n.record(part...)
		}
		auc, warnings := n.historyModel()
		if fatigue && auc < 0.65 || !fatigue && auc > 0.6 || !strings.Contains(warnings, warning) || warning == "" && warnings != "" {
			t.Errorf("%s, %s, fatigue %v: got the AUC %.3f and the warnings %q, want %q", name, order, fatigue, auc, warnings, warning)
		}
	}
	none := func(int64) int64 { return 0 }
	week := func(at int64) int64 { return (at/int64(7*24*oneHour) + 1) * int64(7*24*oneHour) }
	f("no times", false, "refusals first", none, "sorted by their answers")
	f("weeks", false, "refusals first", week, "sorted by their answers")
	f("no times", true, "oldest first", none, "order of recording")
	f("days", true, "refusals first", func(at int64) int64 { return at }, "")
}

// A yes takes hours and a no a minute. The age of an answer's own impression must not give that away.
func TestInteractionFeaturesOfAnswersAfterImpressions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ ids, fatigue bool }{{true, false}, {false, false}, {false, true}} {
		var table []machine.OutcomeInput
		for i, answer := range contacts(c.fatigue) {
			if c.ids {
				answer.DecisionID = fmt.Sprint("d", i)
			}
			shown := answer
			shown.Type = "impression"
			answer.At += map[string]int64{"accept": 3 * int64(oneHour), "dismiss": 60_000}[answer.Type]
			table = append(table, shown, answer)
		}
		if auc, warnings := withTable(t, table, "oldest first").historyModel(); c.fatigue && auc < 0.65 || !c.fatigue && auc > 0.6 || warnings != "" {
			t.Errorf("%+v: got the AUC %.3f and the warnings %q", c, auc, warnings)
		}
	}
}
