package pmml

import (
	"math"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

func read(t testing.TB, document []byte) *testCase {
	t.Helper()
	m, err := Read(document)
	if err != nil {
		t.Fatalf("Read() = %v of\n%s", err, document)
	}
	return &testCase{Type: m.Type, Config: m.Config, State: m.State}
}

// What is written and read again scores the same, whatever the model and the row.
func TestRandomModelsComeBack(t *testing.T) {
	const models, rows = 600, 40
	s := source{rand.New(rand.NewPCG(45, 0))}
	compared := 0
	for i := range models {
		c := s.scorecard()
		if i%3 == 0 {
			c = s.logistic()
		}
		view := c.view(t)
		document := export(t, Meta{ModelKey: "k"}, view)
		types := newReader(t, document).types
		back := read(t, document).view(t)
		var want, got learn.Result
		for range rows {
			r := s.row()
			if !exact(types, r) {
				continue
			}
			compared++
			view.Score(&learn.Request{Row: row(r)}, &want)
			back.Score(&learn.Request{Row: row(r)}, &got)
			if math.Abs(got.Score-want.Score) > tolerance {
				t.Fatalf("score of %q = %v, want %v; the document is\n%s", r, got.Score, want.Score, document)
			}
		}
	}
	if compared < models*rows/4 {
		t.Errorf("%d rows were compared, want at least %d", compared, models*rows/4)
	}
}

const frame = `<PMML xmlns="http://www.dmg.org/PMML-4_2" version="4.2"><Header/><DataDictionary>
	<DataField name="age" optype="continuous" dataType="integer"/><DataField name="plan" optype="categorical" dataType="string"/>
	<DataField name="y" optype="categorical" dataType="integer"/></DataDictionary>`

// Documents as other tools write them: with softmax, with the tables the other way
// round, and scorecards without a way to a score between 0 and 1.
func TestReadOfOtherTools(t *testing.T) {
	age := decision.Row{{Name: "age", Kind: decision.Number, Num: 40}}
	for _, c := range []struct {
		name, model string
		want        float64
	}{
		{"softmax", `<RegressionModel functionName="classification" normalizationMethod="softmax"><MiningSchema><MiningField name="age"/></MiningSchema>
			<RegressionTable targetCategory="1" intercept="-2"><NumericPredictor name="age" coefficient="0.1"/></RegressionTable>
			<RegressionTable targetCategory="0" intercept="1"/></RegressionModel>`, 1 / (1 + math.Exp(-1))},
		{"of the absence", `<RegressionModel functionName="classification" normalizationMethod="logit"><MiningSchema><MiningField name="age"/></MiningSchema>
			<RegressionTable targetCategory="No" intercept="-2"><NumericPredictor name="age" coefficient="0.1"/></RegressionTable>
			<RegressionTable targetCategory="Yes" intercept="0"/></RegressionModel>`, 1 / (1 + math.Exp(2))},
		{"the success alone has a known name", `<RegressionModel functionName="classification" normalizationMethod="logit"><MiningSchema><MiningField name="age"/></MiningSchema>
			<RegressionTable targetCategory="left" intercept="-2"><NumericPredictor name="age" coefficient="0.1"/></RegressionTable>
			<RegressionTable targetCategory="accept" intercept="0"/></RegressionModel>`, 1 / (1 + math.Exp(2))},
		{"points alone", `<Scorecard functionName="regression" initialScore="10"><MiningSchema><MiningField name="age"/></MiningSchema><Characteristics>
			<Characteristic name="a"><Attribute partialScore="15"><SimplePredicate field="age" operator="greaterThan" value="30"/></Attribute></Characteristic>
			<Characteristic name="b"><Attribute partialScore="-5"><SimplePredicate field="age" operator="lessThan" value="20"/></Attribute><Attribute partialScore="0"><True/></Attribute></Characteristic>
			</Characteristics></Scorecard>`, 1},
	} {
		var res learn.Result
		read(t, []byte(frame+c.model+"</PMML>")).view(t).Score(&learn.Request{Row: age}, &res)
		if math.Abs(res.Score-c.want) > tolerance {
			t.Errorf("%s: score = %v, want %v", c.name, res.Score, c.want)
		}
	}
}

// Whatever would change a score and has no form here is refused, with its place.
func TestReadRefuses(t *testing.T) {
	regression := func(schema, table string) string {
		return frame + `<RegressionModel functionName="classification" normalizationMethod="logit"><MiningSchema>` + schema + `</MiningSchema>
			<RegressionTable targetCategory="1" intercept="-2">` + table + `</RegressionTable><RegressionTable targetCategory="0" intercept="0"/></RegressionModel></PMML>`
	}
	for want, document := range map[string]string{
		"must be a PMML document":                   `{"tree":1}`,
		"must be a document of PMML 4":              `<model/>`,
		"the document has no model":                 frame + "</PMML>",
		"external_endpoint":                         frame + `<TreeModel functionName="classification"/></PMML>`,
		"model.PredictorTerm":                       regression("", `<PredictorTerm coefficient="1"><FieldRef field="age"/></PredictorTerm>`),
		"exponent: must be 1, got 2":                regression("", `<NumericPredictor name="age" exponent="2" coefficient="1"/>`),
		"must be a field of the DataDictionary":     regression("", `<NumericPredictor name="income" coefficient="1"/>`),
		"coefficient: must be a number":             regression("", `<NumericPredictor name="age" coefficient="NaN"/>`),
		"a missing category adds nothing here":      regression(`<MiningField name="plan" missingValueReplacement="a"/>`, `<CategoricalPredictor name="plan" value="a" coefficient="1"/>`),
		"either may be the success":                 strings.Replace(regression("", ""), `targetCategory="0"`, `targetCategory="2"`, 1),
		"both are a success":                        strings.Replace(regression("", ""), `targetCategory="0"`, `targetCategory="accept"`, 1),
		"rename it":                                 strings.Replace(regression("", `<NumericPredictor name="age" coefficient="1"/>`), `targetCategory="1"`, `targetCategory="churned"`, 1),
		"must be the probability of one of two":     strings.Replace(regression("", ""), "logit", "cloglog", 1),
		"nested more than":                          strings.Repeat("<a>", 200),
		"must have one attribute with a condition":  frame + `<Scorecard><Characteristics><Characteristic name="a"><Attribute partialScore="1"><SimplePredicate field="age" operator="lessThan" value="3"/></Attribute><Attribute partialScore="2"><True/></Attribute></Characteristic></Characteristics></Scorecard></PMML>`,
		"model.DerivedField[x]: has no form here":   frame + `<Scorecard><LocalTransformations><DerivedField name="x"><FieldRef field="age"/></DerivedField></LocalTransformations></Scorecard></PMML>`,
		"model.Targets: has no form here":           frame + `<Scorecard><Targets/></Scorecard></PMML>`,
		`the operator "isMissing" has no form here`: frame + `<Scorecard><Characteristics><Characteristic name="a"><Attribute partialScore="1"><SimplePredicate field="age" operator="isMissing"/></Attribute></Characteristic></Characteristics></Scorecard></PMML>`,
	} {
		if _, err := Read([]byte(document)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Read() = %v, want %q in it", err, want)
		}
	}
}

// Models of one field, x, that score above a half where it is 2.
const (
	fieldX      = `<PMML xmlns="http://www.dmg.org/PMML-4_4"><DataDictionary><DataField name="x" optype="categorical" dataType="double"></DataField></DataDictionary>`
	schemaX     = `<MiningSchema><MiningField name="x"/></MiningSchema>`
	regressionX = fieldX + `<RegressionModel functionName="classification" normalizationMethod="logit">` + schemaX + `<RegressionTable targetCategory="1">
		<CategoricalPredictor name="x" value="2.0" coefficient="3"/></RegressionTable><RegressionTable targetCategory="0"/></RegressionModel></PMML>`
	scorecardX = fieldX + `<Scorecard functionName="regression">` + schemaX + `<Characteristics><Characteristic name="a"><Attribute partialScore="3">
		<SimplePredicate field="x" operator="equal" value="2.0"/></Attribute><Attribute><True/></Attribute></Characteristic></Characteristics></Scorecard></PMML>`
)

func TestCategoriesHaveTheTypeOfTheirField(t *testing.T) {
	f := func(dataType, value string, x decision.Field) {
		t.Helper()
		x.Name = "x"
		for _, document := range []string{regressionX, scorecardX} {
			var res learn.Result
			document = strings.NewReplacer("double", dataType, "2.0", value).Replace(document)
			if read(t, []byte(document)).view(t).Score(&learn.Request{Row: decision.Row{x}}, &res); res.Score <= 0.5 {
				t.Errorf("%s %s: score = %v, want more than 0.5", dataType, value, res.Score)
			}
		}
	}
	f("double", "2.0", decision.Field{Kind: decision.Number, Num: 2})
	f("float", "1.0E-1", decision.Field{Kind: decision.Number, Num: 0.1})
	f("integer", "02", decision.Field{Kind: decision.Number, Num: 2})
	f("integer", "1234567890123456789", decision.Field{Kind: decision.Text, Text: "1234567890123456789"})
	f("boolean", "TRUE", decision.Field{Kind: decision.Bool, Num: 1})
	f("string", "2.0", decision.Field{Kind: decision.Text, Text: "2.0"})
}

func TestACodeWithALeadingZeroMayBeSentAsText(t *testing.T) {
	var res learn.Result
	view := read(t, []byte(strings.NewReplacer("double", "integer", "2.0", "01067").Replace(regressionX))).view(t)
	view.Score(&learn.Request{Row: decision.Row{{Name: "x", Kind: decision.Number, Num: 1067}}}, &res)
	want := res.Score
	if view.Score(&learn.Request{Row: decision.Row{{Name: "x", Kind: decision.Text, Text: "01067"}}}, &res); res.Score != want || want <= 0.5 {
		t.Errorf("score = %v, want %v as of the number", res.Score, want)
	}
}

func TestWhatChangesScoresIsRefusedByName(t *testing.T) {
	f := func(document, want string, oldnew ...string) {
		t.Helper()
		if _, err := Read([]byte(strings.NewReplacer(oldnew...).Replace(document))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Read() = %v, want %q in it", err, want)
		}
	}
	const field = "<MiningField "
	for _, d := range []string{regressionX, scorecardX} {
		f(d, "missingValueReplacement", field, field+`missingValueReplacement="2" `)
		f(d, "outliers", field, field+`outliers="asExtremeValues" highValue="2" `)
		f(d, "invalidValueReplacement", field, field+`invalidValueTreatment="asValue" invalidValueReplacement="2" `)
		f(d, "invalidValueTreatment", field, field+`invalidValueTreatment="asMissing" `, "</DataField>", `<Value value="1"/></DataField>`)
		f(d, "isScorable", "functionName", `isScorable="false" functionName`)
		f(d, "model.Other", schemaX, schemaX+"<Other/>")
		f(d, "more digits", "double", "float", "2.0", "0.10000000149")
		f(d, "OutputField[half]", schemaX, schemaX+`<Output><OutputField name="p"/><OutputField name="half" feature="transformedValue">
			<Apply function="/"><FieldRef field="p"/><Constant>2</Constant></Apply></OutputField></Output>`)
	}
	f(regressionX, "first table", `<RegressionTable targetCategory="0"/>`, "", schemaX, schemaX+`<RegressionTable targetCategory="0"/>`)
	f(scorecardX, "ComplexPartialScore", "<True/>", "<True/><ComplexPartialScore/>")
	f(scorecardX, "too large", `"3"`, `"1e308"`, "functionName", `initialScore="1e308" functionName`)
	f(scorecardX, "needs a continuous field", "equal", "lessThan")
}

func TestReadBoundsTheParts(t *testing.T) {
	for name, document := range map[string]string{
		"elements":   "<a>" + strings.Repeat("<a/>", maxParts) + "</a>",
		"attributes": "<a" + strings.Repeat(" a=''", maxParts) + "/>",
	} {
		if _, err := Read([]byte(document)); err == nil || !strings.Contains(err.Error(), "tags and attributes, want at most 1000000") {
			t.Errorf("%s: Read() = %v, want the bound in it", name, err)
		}
	}
}

// Text comes in as many pieces as there are comments in it.
func TestTextInPiecesTakesLinearMemory(t *testing.T) {
	const pieces = 20_000
	document := []byte("<a>" + strings.Repeat("a<!---->", pieces) + "</a>")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	root, err := parseXML(document)
	runtime.ReadMemStats(&after)
	if err != nil || len(root.Text) != pieces {
		t.Fatalf("parseXML() = %v, %v, want a text of %d bytes", root, err, pieces)
	}
	if got, most := after.TotalAlloc-before.TotalAlloc, uint64(100*len(document)); got > most {
		t.Errorf("%d bytes took %d bytes of memory, want at most %d", len(document), got, most)
	}
}

// A long text that many elements refer to is not copied or read for each of them.
func TestLongTextsAreNotRepeated(t *testing.T) {
	long := strings.Repeat("0", 50_000)
	card := func(before, name, predicate string) string {
		return `<Scorecard>` + before + `<Characteristics><Characteristic name="` + name + `"><Attribute partialScore="1">` +
			strings.Repeat(predicate, 900) + `</Attribute></Characteristic></Characteristics></Scorecard>`
	}
	derived := `<LocalTransformations><DerivedField name="d"><Apply function="matches" mapMissingTo="false"><FieldRef field="x"/><Constant>` +
		long + `</Constant></Apply></DerivedField></LocalTransformations>`
	const equal = `<SimplePredicate field="x" operator="equal" value="1"/>`
	for name, model := range map[string]string{
		"name":              card("", long, equal),
		"name in a problem": card("", long, `<False/>`),
		"rules":             card("", long[:1000], equal+equal),
		"pattern":           card(derived, "n", `<SimplePredicate field="d" operator="equal" value="true"/>`),
		"number": `<RegressionModel functionName="regression" normalizationMethod="logit"><MiningSchema><MiningField name="x" missingValueReplacement="` +
			long + `"/></MiningSchema><RegressionTable>` + strings.Repeat(`<NumericPredictor name="x"/>`, 900) + `</RegressionTable></RegressionModel>`,
	} {
		document := `<PMML xmlns="http://www.dmg.org/PMML-4_4"><DataDictionary><DataField name="x" dataType="double"/></DataDictionary>` + model + `</PMML>`
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := Read([]byte(document))
		runtime.ReadMemStats(&after)
		if got, most := after.TotalAlloc-before.TotalAlloc, uint64(100*len(document)); err == nil || got > most {
			t.Errorf("%s: Read() = %.200v with %d bytes of memory, want a refusal with at most %d", name, err, got, most)
		}
	}
}

// Without its bound, an outlier would get a score near 0 or 1.
func TestACodeNextToABoundIsRefused(t *testing.T) {
	for bounds, refused := range map[string]bool{
		`"low":0,"high":9,"lowMissing":true`: true, `"low":0,"high":9,"highMissing":true`: true, `"low":0,"lowMissing":true`: false,
	} {
		c := testCase{Type: decision.LogisticRegression, State: []byte(`{"bias":0,"weights":{"x":1},"ranges":{"x":{` + bounds + `}}}`)}
		if err := Write(&strings.Builder{}, Meta{}, c.view(t)); (err != nil) != refused {
			t.Errorf("%s: Write() = %v, want a refusal: %v", bounds, err, refused)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, c := range cases(f) {
		f.Add(string(export(f, c.Meta, c.view(f))))
	}
	f.Fuzz(func(t *testing.T, document string) {
		if m, err := Read([]byte(document)); err == nil && m.Type == "" {
			t.Error("a model without a type")
		}
	})
}

func TestReadBoundsWhatGrowsInJSON(t *testing.T) {
	if _, err := Read([]byte("<a b='" + strings.Repeat(">", maxParts) + "'/>")); err == nil || !strings.Contains(err.Error(), "> and &") {
		t.Errorf("Read() = %v, want the bound in it", err)
	}
}

func TestALongDeclarationIsNotRead(t *testing.T) {
	_, err := parseXML([]byte(`<?xml version="1.0"?><a><?xml encoding="` + strings.Repeat("x", maxDeclaration) + `"?></a>`))
	if err == nil || !strings.Contains(err.Error(), "does not end within") {
		t.Errorf("got %.100v, want a refusal of its length", err)
	}
}
