package jsontext

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

// acceptable are documents that both Check and encoding/json accept.
var acceptable = []string{
	`{}`, `[]`, `0`, `-0`, `1`, `-1.5e+10`, `1E5`, `0.0`, `""`, `"a"`, `true`, `false`, `null`, " [ 1 , 2 ]\n",
	`{"a":1,"b":[true,false,null,{"c":"d"}]}`, `"\u0041\n\"\\\/\b\f\r\t"`, `"\ud83d\ude00"`, `"ü€😀"`, `{"":{"":[[[]]]}}`,
	`{"a":1,"a":2}`, strings.Repeat("[", maxDepth) + strings.Repeat("]", maxDepth),
}

// refused are documents that Check must refuse.
var refused = []string{
	``, ` `, `NaN`, `nan`, `Inf`, `-Infinity`, `01`, `-01`, `+1`, `1.`, `.5`, `1e`, `1e+`, `-`, `--1`, `0x10`, `1_000`,
	`{"a":NaN}`, `[1,]`, `[,1]`, `{"a":1,}`, `{,}`, `{"a"}`, `{"a":}`, `{a:1}`, `{'a':1}`, `[1 2]`, `{"a":1 "b":2}`, `{1:2}`,
	`"`, `"a`, `"\x"`, `"\u12"`, `"\u12g4"`, `"\`, "\"\t\"", "\"\x00\"", "\"\xff\"", "\"\xc3\"", "\"\xed\xa0\x80\"", "\xef\xbb\xbf{}",
	`"\ud800"`, `"\udc00"`, `"\ud800\u0041"`, `"\ud800x"`, `tru`, `truex`, `nulll`, `{} {}`, `{}x`, `1 2`, `[`, `{`, `]`, `}`, `[}`, `{]`, `[1}`,
	`{"a":[}`, `,`, `:`, "[1,\v2]", "{\"a\":1}\x00", strings.Repeat("[", maxDepth+1) + strings.Repeat("]", maxDepth+1),
}

func TestCheckJSON(t *testing.T) {
	for _, doc := range acceptable {
		if err := Check([]byte(doc)); err != nil {
			t.Errorf("%.60q: got %v, want it accepted", doc, err)
		}
		if !json.Valid([]byte(doc)) {
			t.Errorf("%.60q: encoding/json does not accept it", doc)
		}
	}
	for _, doc := range refused {
		if Check([]byte(doc)) == nil {
			t.Errorf("%.60q: got it accepted, want an error", doc)
		}
	}
}

// Some tools on Windows write a byte order mark, which no editor shows.
func TestAByteOrderMarkIsNamed(t *testing.T) {
	if err := Check([]byte("\ufeff{}")); err == nil || !strings.Contains(err.Error(), "byte order mark") {
		t.Errorf("got %v, want the byte order mark named", err)
	}
}

// readAny reads a value with the cursor the way encoding/json reads one into an
// any, except that numbers stay texts.
func readAny(c *Cursor) any {
	switch c.Kind() {
	case '{':
		m := map[string]any{}
		c.Open()
		for c.More() {
			k := c.Text()
			m[k] = readAny(c)
		}
		return m
	case '[':
		a := []any{}
		c.Open()
		for c.More() {
			a = append(a, readAny(c))
		}
		return a
	case '"':
		return c.Text()
	case 't', 'f', 'n':
		switch string(c.Skip()) {
		case "true":
			return true
		case "false":
			return false
		}
		return nil
	}
	return json.Number(c.Skip())
}

func FuzzJSON(f *testing.F) {
	for _, doc := range append(acceptable, refused...) {
		f.Add([]byte(doc))
	}
	f.Fuzz(func(t *testing.T, doc []byte) {
		err := Check(doc)
		if err != nil {
			// Beyond encoding/json's own rules only these are refused.
			own := !utf8.Valid(doc) || strings.Contains(err.Error(), "escape") || strings.Contains(err.Error(), "deeper")
			if json.Valid(doc) && !own {
				t.Fatalf("%q: got %v, but encoding/json accepts it", doc, err)
			}
			return
		}
		if !json.Valid(doc) {
			t.Fatalf("%q: got it accepted, but encoding/json refuses it", doc)
		}
		var c Cursor
		c.Reset(doc)
		if got := c.Skip(); !json.Valid(got) {
			t.Fatalf("%q: skip gave %q", doc, got)
		}
		c.Reset(doc)
		got := readAny(&c)
		var want any
		dec := json.NewDecoder(strings.NewReader(string(doc)))
		dec.UseNumber()
		if err := dec.Decode(&want); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("%q: got %v, want %v", doc, got, want)
		}
	})
}

// Numbers that are read the short way are those of strconv, to the last bit.
func TestNumbersAreThoseOfStrconv(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	texts := []string{"0", "-0", "0.0", "-0.5", "9007199254740993", "999999999999999", "0.00000000000001", "1e5", "123456789012345678", "0.1234567890123456", "1.7976931348623157e308"}
	for range 20_000 {
		texts = append(texts, strconv.FormatFloat(rng.NormFloat64()*math.Pow10(rng.IntN(12)), 'f', rng.IntN(15), 64))
	}
	for _, text := range texts {
		var c Cursor
		c.Reset([]byte(text))
		got, ok := c.Number()
		want, err := strconv.ParseFloat(text, 64)
		if math.Float64bits(got) != math.Float64bits(want) || ok != (err == nil) {
			t.Fatalf("%s: got %v, %v, want %v", text, got, ok, want)
		}
	}
}
