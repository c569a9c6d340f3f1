package engine

import (
	"encoding/json"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Every type of model leaves in every format, or is refused, and what comes back scores
// the same: with missing values, with categories that no training had, with other types.
func TestRoundTrips(t *testing.T) {
	t.Parallel()
	from, to := fresh(t), fresh(t)
	all := mixed(600)
	plans := []string{"basic", "gold", "a=b", ""}
	for i := range all {
		row := decision.Row{}
		if plan := plans[i%4]; plan != "" {
			row = append(row, decision.Field{Name: "plan", Kind: decision.Text, Text: plan})
		}
		if i%5 > 0 {
			row = append(row, all[i].Attributes...)
		}
		all[i].Attributes = row.Sort()
	}
	from.record(all...)
	rows := []decision.Row{
		nil, number("x", 0.3), number("x", 1e9), number("other", 1),
		{{Name: "plan", Kind: decision.Text, Text: "gold"}},
		{{Name: "plan", Kind: decision.Text, Text: "never seen"}, {Name: "x", Kind: decision.Number, Num: -2}},
		{{Name: "plan", Kind: decision.Number, Num: 7}, {Name: "x", Kind: decision.Bool, Num: 1}},
	}
	dump, err := os.ReadFile("../learn/boosted/testdata/lightgbm/missing_nan.dump.json")
	if err != nil {
		t.Fatal(err)
	}
	type sample struct {
		name    string
		kind    decision.ModelType
		trained bool
		pairs   []string
		formats []registry.Format // besides praetor's own
	}
	samples := []sample{
		{name: "scorecard", kind: decision.Scorecard, formats: []registry.Format{registry.FormatPMML}, pairs: []string{"config",
			`{"rules":[{"field":"x","operator":"gt","value":0.5,"points":10},{"field":"plan","operator":"in","value":["gold","a=b"],"points":-7}],"bins":[{"field":"x","bins":[{"max":0,"points":3}]}]}`}},
		{name: "logistic", kind: decision.LogisticRegression, trained: true, pairs: []string{"config", `{"crosses":[]}`}, formats: []registry.Format{registry.FormatPMML}},
		{name: "logistic-crossed", kind: decision.LogisticRegression, trained: true},
		{name: "boosted-text", kind: decision.GradientBoosted, pairs: []string{"modelState", string(goldenState(t))}, formats: []registry.Format{registry.FormatLightGBMText}},
		{name: "boosted-dump", kind: decision.GradientBoosted, pairs: []string{"modelState", string(dump)}, formats: []registry.Format{registry.FormatLightGBMJSON}},
	}
	for _, kind := range decision.ModelTypes {
		switch kind {
		case decision.Scorecard, decision.LogisticRegression, decision.GradientBoosted, decision.ExternalEndpoint:
		default:
			samples = append(samples, sample{name: string(kind), kind: kind, trained: true})
		}
	}
	for _, s := range samples {
		m := from.model(s.name, s.kind, s.pairs...)
		if s.trained {
			from.train(m.ID)
		}
		for _, format := range []registry.Format{registry.FormatPraetor, registry.FormatLightGBMText, registry.FormatLightGBMJSON, registry.FormatPMML} {
			t.Run(s.name+"/"+string(format), func(t *testing.T) {
				d, err := from.Registry.ExportModel(from.ctx, from.tenant, m.ID, format, registry.ExportOptions{})
				supported := format == registry.FormatPraetor
				for _, f := range s.formats {
					supported = supported || f == format
				}
				if !supported {
					if kind := decision.KindOf(err); err == nil || kind != decision.KindBadRequest && kind != decision.KindUnprocessable {
						t.Errorf("ExportModel() = %v, want a refusal", err)
					}
					return
				}
				if err != nil {
					t.Fatal(err)
				}
				body := json.RawMessage(d.Body)
				if format == registry.FormatLightGBMText || format == registry.FormatPMML {
					body = json.RawMessage(encoded(t, string(d.Body)))
				}
				key := s.name + "-" + string(format)
				back, _, err := to.Registry.ImportModel(to.ctx, to.w(), registry.Import{Format: format, Model: body, Fields: catalogue.ModelFields{Key: &key, Name: &key}})
				if err != nil {
					t.Fatal(err)
				}
				for _, row := range rows {
					if want, got := from.expected(m.ID, row), to.expected(back.ID, row); !(math.Abs(got-want) <= 1e-9) {
						t.Errorf("the score of %+v = %v, want %v", row, got, want)
					}
				}
			})
		}
	}
}

// Other tools would take an array for one category, and give other scores.
func TestAModelThatReadsAnArrayHasNoPMML(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	all := mixed(600)
	for i := range all[:300] { // not in the newest page
		all[i].Attributes = append(decision.Row{{Name: "likes", Kind: decision.Member, Text: "music"}}, all[i].Attributes...).Sort()
	}
	n.record(all...)
	card := func(key, field string) string {
		return n.model(key, decision.Scorecard, "config", `{"rules":[{"field":"`+field+`","operator":"contains","value":"music","points":10}]}`).ID
	}
	fitted := n.model("fitted", decision.LogisticRegression, "config", `{"crosses":[]}`).ID
	n.train(fitted)
	for id, refused := range map[string]bool{fitted: true, card("array", "likes"): true, card("text", "title"): false} {
		_, err := n.Registry.ExportModel(n.ctx, n.tenant, id, registry.FormatPMML, registry.ExportOptions{})
		if got := err != nil && strings.Contains(err.Error(), "inputs[likes]"); got != refused || !refused && err != nil {
			t.Errorf("%s: ExportModel() = %v, want a refusal: %v", n.get(id).Key, err, refused)
		}
	}
}

// Some tools take true and false as missing where a field is declared as a number.
func TestPMMLDeclaresBooleans(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	member := func(value float64) decision.Row {
		return decision.Row{{Name: "member", Kind: decision.Bool, Num: value}}
	}
	all := mixed(600)
	for i := range all {
		all[i].Attributes = append(member(float64(1-i%2)), all[i].Attributes...)
	}
	n.record(all...)
	fitted := n.model("fitted", decision.LogisticRegression, "config", `{"crosses":[]}`).ID
	n.train(fitted)
	d, err := n.Registry.ExportModel(n.ctx, n.tenant, fitted, registry.FormatPMML, registry.ExportOptions{})
	if want := `name="member" optype="categorical" dataType="boolean"`; err != nil || !strings.Contains(string(d.Body), want) {
		t.Fatalf("ExportModel() = %s, %v, want %s", d.Body, err, want)
	}
	key := "back"
	back, _, err := n.Registry.ImportModel(n.ctx, n.w(), registry.Import{
		Format: registry.FormatPMML, Model: json.RawMessage(encoded(t, string(d.Body))), Fields: catalogue.ModelFields{Key: &key, Name: &key},
	})
	if err != nil {
		t.Fatal(err)
	}
	if yes, no := n.expected(fitted, member(1)), n.expected(fitted, member(0)); yes < no+0.1 {
		t.Fatalf("got the scores %v and %v, want a model that uses the boolean", yes, no)
	}
	for _, row := range []decision.Row{nil, member(0), member(1)} {
		if got, want := n.expected(back.ID, row), n.expected(fitted, row); !(math.Abs(got-want) <= 1e-9) {
			t.Errorf("the score of %+v = %v, want %v", row, got, want)
		}
	}
	for value, refused := range map[string]bool{"true": false, "1": true} {
		card := n.model("card-"+value, decision.Scorecard, "config", `{"rules":[{"field":"member","operator":"eq","value":`+value+`,"points":10}]}`)
		if _, err := n.Registry.ExportModel(n.ctx, n.tenant, card.ID, registry.FormatPMML, registry.ExportOptions{}); (err != nil) != refused {
			t.Errorf("a rule with %s: ExportModel() = %v, want a refusal: %v", value, err, refused)
		}
	}
}

func TestPMMLCountsWhileItIsWritten(t *testing.T) {
	t.Parallel()
	n := fresh(t)
	m := n.model("m", decision.Scorecard, "config", `{"rules":[{"field":"`+strings.Repeat("f", 900)+`","operator":"in","value":[`+strings.Repeat("1,", 999)+`1],"points":1}]}`)
	const room = 100_000
	largest := 0
	_, err := n.Registry.ExportModel(n.ctx, n.tenant, m.ID, registry.FormatPMML, registry.ExportOptions{Reserve: func(bytes int) error {
		if largest = bytes; bytes > room {
			return decision.Errorf(decision.KindTooLarge, "no room")
		}
		return nil
	}})
	if decision.KindOf(err) != decision.KindTooLarge || largest > 2*room {
		t.Errorf("ExportModel() = %v after %d bytes, want a refusal soon after %d", err, largest, room)
	}
}

// expected is the score of a model; of one that explores, that without exploring.
func (n *node) expected(id string, row decision.Row) float64 {
	n.t.Helper()
	a := n.answer(scoring.Request{ModelID: id, Row: row, CustomerID: "c0", Offer: scoring.Offer{ID: "o1"}})
	if a.HasExpected {
		return a.Expected
	}
	return a.Result.Score
}
