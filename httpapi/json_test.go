package httpapi

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/testenv"
)

func decodeRow(t testing.TB, d *decoder, body string) (decision.Row, error) {
	t.Helper()
	if err := d.begin([]byte(body), false); err != nil {
		return nil, err
	}
	row := d.row()
	return row, d.err()
}

func TestRow(t *testing.T) {
	num := func(n string, v float64) decision.Field {
		return decision.Field{Name: n, Num: v, Kind: decision.Number}
	}
	txt := func(n, v string) decision.Field { return decision.Field{Name: n, Text: v, Kind: decision.Text} }
	mem := func(n, v string) decision.Field { return decision.Field{Name: n, Text: v, Kind: decision.Member} }
	for _, tc := range []struct {
		body string
		want decision.Row
	}{
		{`{}`, nil},
		{`null`, nil},
		{`{"b":1,"a":"x","c":true,"d":false,"e":null}`, decision.Row{txt("a", "x"), num("b", 1),
			{Name: "c", Num: 1, Kind: decision.Bool}, {Name: "d", Kind: decision.Bool}}},
		{`{"address":{"city":"Bern","geo":{"lat":46.9}}}`, decision.Row{txt("address.city", "Bern"), num("address.geo.lat", 46.9)}},
		{`{"tags":["b","a","b"]}`, decision.Row{mem("tags", "a"), mem("tags", "b")}},
		{`{"tags":[]}`, decision.Row{{Name: "tags", Kind: decision.EmptySet}}},
		{`{"a\u0062":"\"\ud83d\ude00"}`, decision.Row{txt("ab", "\"😀")}},
		{`{"x":-0.1e-3}`, decision.Row{num("x", -0.1e-3)}},
	} {
		var d decoder
		got, err := decodeRow(t, &d, tc.body)
		if err != nil || !reflect.DeepEqual(got, tc.want) {
			t.Errorf("%s: got %v, %v, want %v", tc.body, got, err, tc.want)
		}
	}
}

func TestRowRefused(t *testing.T) {
	many := func(n int) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, `,"f%d":1`, i)
		}
		return "{" + strings.TrimPrefix(b.String(), ",") + "}"
	}
	deep := func(n int) string { return strings.Repeat(`{"a":`, n) + "1" + strings.Repeat("}", n) }
	for _, tc := range []struct{ name, body, path string }{
		{"not an object", `[1]`, "body"},
		{"number too large", `{"a":1e999}`, "a"},
		{"array of numbers", `{"a":["x",1]}`, "a[1]"},
		{"array of arrays", `{"a":[["x"]]}`, "a[0]"},
		{"array of objects", `{"a":[{"b":1}]}`, "a[0]"},
		{"repeat", `{"a":1,"b":2,"a":3}`, "body"},
		{"repeat by dots", `{"a.b":1,"a":{"b":2}}`, "body"},
		{"repeat of a set", `{"a":["x"],"a":["y"]}`, "body"},
		{"repeat of an equal set", `{"a":["x"],"a":["x"]}`, "body"},
		{"set and number", `{"a":["x"],"a":1}`, "body"},
		{"empty name", `{"":1}`, "body"},
		{"long name", `{"` + strings.Repeat("n", maxRowName+1) + `":1}`, strings.Repeat("n", 64) + "…"},
		{"long text", `{"a":"` + strings.Repeat("x", maxRowText+1) + `"}`, "a"},
		{"long member", `{"a":["` + strings.Repeat("x", maxRowText+1) + `"]}`, "a[0]"},
		{"too many fields", many(maxRowFields + 1), "f500"},
		{"too deep", deep(maxRowDepth + 1), strings.TrimSuffix(strings.Repeat("a.", maxRowDepth), ".")},
	} {
		var d decoder
		row, err := decodeRow(t, &d, tc.body)
		var e *decision.Error
		if err == nil {
			t.Errorf("%s: got %v, want an error", tc.name, row)
			continue
		}
		if e = asError(err); e.Kind != decision.KindBadRequest || len(e.Details) == 0 || e.Details[0].Path != tc.path {
			t.Errorf("%s: got %v, want a problem at %q", tc.name, err, tc.path)
		}
	}
	for _, body := range []string{many(maxRowFields), deep(maxRowDepth)} {
		var d decoder
		if _, err := decodeRow(t, &d, body); err != nil {
			t.Errorf("got %v, want the bound itself accepted", err)
		}
	}
}

func FuzzRow(f *testing.F) {
	for _, body := range []string{`{"a":{"b":["x","y"],"c":1},"d":"é\n","e":true}`, `{"a.b":1,"a":{"b":1}}`, `{}`, `[]`, `null`, `{"":{"":[[[]]]}}`, `{"a":1,"a":2}`, `{"b":-1.5e+10,"a":"\ud83d\ude00"}`} {
		f.Add([]byte(body))
	}
	var d decoder
	f.Fuzz(func(t *testing.T, body []byte) {
		row, err := decodeRow(t, &d, string(body))
		if err != nil {
			return
		}
		// What was read renders to JSON that reads back as the same row.
		again, err := decodeRow(t, &decoder{}, string(jsontext.AppendRow(nil, row)))
		if err != nil || len(again) != len(row) {
			t.Fatalf("%q: got %v, %v back, want %v", body, again, err, row)
		}
		for i := range row {
			if row[i] != again[i] {
				t.Fatalf("%q: got %v back, want %v", body, again[i], row[i])
			}
			if i > 0 && row[i].Name == row[i-1].Name && (row[i].Kind != decision.Member || row[i-1].Kind != decision.Member) {
				t.Fatalf("%q: %q is duplicated", body, row[i].Name)
			}
		}
	})
}

const scoreExample = `{"attributes":{"credit_score":760,"income":95000.5,"age":38,"segment":"Gold","city":"Bern","member":true,"tenure_months":17,"balance":-12.25},"customerId":"CUST001"}`

func TestDecodeAllocs(t *testing.T) {
	body := []byte(scoreExample)
	rq := &request{}
	run := func() {
		rq.body = body
		if err := rq.scoreBody(); err != nil {
			t.Fatal(err)
		}
		rq.score.trim()
	}
	run()
	if n := testenv.Allocs(100, run); n != 0 {
		t.Errorf("got %v allocations for a score's body, want 0", n)
	}
}

func BenchmarkDecodeScore(b *testing.B) {
	body := []byte(scoreExample)
	rq := &request{}
	b.ReportAllocs()
	b.SetBytes(int64(len(body)))
	for b.Loop() {
		rq.body = body
		if err := rq.scoreBody(); err != nil {
			b.Fatal(err)
		}
	}
}

// Python writes a float that is whole as 72.0.
func TestWholeNumbers(t *testing.T) {
	for text, valid := range map[string]bool{"72": true, "72.0": true, "72.000": true, "72.5": false, "72.01": false, "72.0e1": false, "-72.0": false, "721.0": false} {
		var d decoder
		if err := d.begin([]byte(text), false); err != nil {
			t.Fatal(err)
		}
		if got := d.whole(1, 720); (d.err() == nil) != valid || valid && got != 72 {
			t.Errorf("%s: got %d, %v, want it valid: %v", text, got, d.err(), valid)
		}
	}
}
