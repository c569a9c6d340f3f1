package catalogue

import (
	"encoding/json"
	"reflect"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

const valueWindow, valueEnd = 60_000, 1_000_000

// valued is a catalogue with the experiment x of m0 and m1, which promotes at once.
func valued(t *testing.T, level uint8) *Catalogue {
	t.Helper()
	c, d := experimental(t), experiment.Between("m0", "m1")
	c.settings.Level = level
	d.Key, d.Name, d.Status, d.AutoPromote, d.PromoteAfterDays = "e", "e", experiment.StatusActive, true, 0
	if _, err := c.CreateExperiment("t", "x", &d, 0, 1); err != nil {
		t.Fatal(err)
	}
	return c
}

func winnerOf(t *testing.T, c *Catalogue) (*experiment.VariantResult, experiment.Results) {
	t.Helper()
	x, r, err := c.Results("t", "x", valueEnd)
	if err != nil {
		t.Fatal(err)
	}
	return x.Promote(&r, experiment.PromotionInput{StartedAt: int64(x.StartedAt), Now: valueEnd}), r
}

// sell counts decisions of both models. The champion sells in 10 % for 100, the challenger in 20 % for its price.
func sell(c *Catalogue, from, to int, price float64) {
	for i := from; i < to; i++ {
		at := decision.Time(1000 + 50*i)
		for _, m := range []struct {
			id    string
			every int
			price float64
		}{{"m0", 10, 100}, {"m1", 5, price}} {
			o := decision.Outcome{CustomerID: m.id + strconv.Itoa(i), ModelID: m.id, At: int64(at), Class: decision.Negative}
			if i%m.every == 0 {
				o.Class, o.ConversionValue, o.HasValue = decision.Positive, m.price, true
			}
			c.CountOutcome("t", &o, valueWindow, at)
		}
	}
}

func TestAChallengerThatEarnsLessIsNotPromoted(t *testing.T) {
	for price, want := range map[float64]bool{10: false, 51: false, 100: true} {
		c := valued(t, levelValues)
		sell(c, 0, 4000, price)
		winner, r := winnerOf(t, c)
		if got := winner != nil; got != want {
			t.Errorf("price %v: got promoted %v, want %v", price, got, want)
		}
		if v := r.Variants[1].Value; v == nil || v.Mean != price/5 || v.Uplift != price/5-10 {
			t.Errorf("price %v: got %+v, want a mean of %v against 10", price, v, price/5)
		}
	}
}

func TestValuesOfAnExperimentSurvive(t *testing.T) {
	one, two := valued(t, levelValues), valued(t, levelValues)
	sell(one, 0, 4000, 0.1)
	sell(two, 0, 2000, 0.1) // some count, some wait
	two = reopened(t, two)
	two.settings.Level = levelValues
	sell(two, 2000, 4000, 0.1)
	a, _ := experimentsOf(t, one)
	b, _ := experimentsOf(t, two)
	_, want, _ := one.Results("t", "x", valueEnd)
	_, got, _ := two.Results("t", "x", valueEnd)
	if a != b || !reflect.DeepEqual(got, want) || got.Variants[0].Value == nil {
		t.Errorf("after a snapshot: got %+v, want %+v, with values; equal states: %v", got, want, a == b)
	}
	if _, err := two.UpdateExperiment("t", "x", json.RawMessage(`{"holdoutPercent":5}`), valueEnd); err != nil {
		t.Fatal(err)
	}
	if _, got, _ = two.Results("t", "x", 2*valueEnd); got.Variants[1].Value != nil {
		t.Errorf("after a change of the split: got %+v, want no values", got.Variants[1].Value)
	}
}

func TestOlderLogsCountNoValues(t *testing.T) {
	c := valued(t, levelValues-1)
	sell(c, 0, 2000, 10)
	if _, r, _ := c.Results("t", "x", valueEnd); r.Variants[1].Value != nil || c.CaptureExperiments()[0].doc.Values != nil {
		t.Errorf("got %+v, want no values, and none stored", r.Variants[1].Value)
	}
}

func TestAPurchaseAfterAClickHasItsValue(t *testing.T) {
	c := valued(t, levelValues)
	o := decision.Outcome{CustomerID: "c", ModelID: "m1", At: 2000, Decided: 2000, Joined: true}
	for _, e := range []struct {
		kind  string
		class decision.Classification
		value float64
	}{{"impression", decision.Neutral, 1}, {"click", decision.Positive, 0}, {"convert", decision.Positive, 30}, {"convert", decision.Positive, 30}, {"dismiss", decision.Negative, 2}} {
		o.Type, o.Class, o.ConversionValue, o.HasValue = e.kind, e.class, e.value, e.value != 0
		c.CountOutcome("t", &o, valueWindow, 2000)
		o.Earlier = append(o.Earlier, decision.OutcomeKind{Type: o.Type, Class: o.Class})
	}
	_, r, _ := c.Results("t", "x", valueEnd)
	if v := r.Variants[1]; v.Samples != 1 || v.Value == nil || v.Value.Mean != 30 {
		t.Errorf("got %d samples with %+v, want one with 30", v.Samples, v.Value)
	}
}

// An import counts like other outcomes, also in a snapshot and at a pause. Only the latest can be undone.
func TestImportsOfAnExperiment(t *testing.T) {
	const imports = experiment.MaxImports + 2
	results := func(level uint8, named bool, outcomes int, undone ...string) experiment.Results {
		c := valued(t, level)
		for i := range outcomes {
			o := decision.Outcome{CustomerID: strconv.Itoa(i), ModelID: "m" + strconv.Itoa(i%2), At: 1000, Class: decision.Positive, ConversionValue: 3, HasValue: true}
			if named {
				o.ImportID = strconv.Itoa(i)
			}
			c.CountOutcome("t", &o, valueWindow, 1000)
			o.At = 10 * valueWindow // is open at the pause
			c.CountOutcome("t", &o, valueWindow, 1000)
			o.DecisionID, o.Earlier = "own", []decision.OutcomeKind{{Type: decision.NoResponse, Class: decision.Neutral}}
			Unjoined{Outcome: &o, First: 2 * valueWindow, Now: valueEnd}.CountLate(c, "t", func(string) (decision.Time, bool) { return valueWindow, true })
		}
		if level < levelImports && c.CaptureExperiments()[0].doc.Imports != nil {
			t.Errorf("level %d: got imports in the snapshot, want none", level)
		}
		c = reopened(t, c)
		if _, err := c.UpdateExperiment("t", "x", json.RawMessage(`{"status":"paused"}`), 10*valueWindow); err != nil {
			t.Fatal(err)
		}
		for _, id := range undone {
			FindImport(c, "t", id).Undo()
		}
		_, r := winnerOf(t, c)
		return r
	}
	f := func(name string, got experiment.Results, outcomes int) {
		t.Helper()
		if want := results(levelImports, false, outcomes); !reflect.DeepEqual(got, want) || got.Variants[0].Late == nil {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
	f("none undone", results(levelImports, true, imports), imports)
	f("the oldest and the latest", results(levelImports, true, imports, "1", strconv.Itoa(imports-1)), imports-1)
	f("older log", results(levelImports-1, true, 2, "1"), 2)
}
