package audit

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/stored"
)

// Hashes depend on these bytes, so they must stay those that encoding/json leads to.
func FuzzFormsAreThoseOfEncodingJSON(f *testing.F) {
	for _, in := range []string{
		` {"b":[1.5,"\u2028<",{"":null},[]], "a":-0,"\u0061":true} `, `{"a":1e999,"a":1}`, `[1e999]`, `[9007199254740993,0.1234567890123456,1E-7]`,
		`{"\ud83d\ude00":1,"\ufb33":2}`, "{\"\xff\":1,\"\\ud800\":2}", strings.Repeat(`{"a":[`, 100) + strings.Repeat("]}", 100), `1 2`, `{`,
	} {
		f.Add([]byte(in))
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		got, err := Canonical(in)
		d := json.NewDecoder(bytes.NewReader(in))
		d.UseNumber()
		var v any
		if !json.Valid(in) || d.Decode(&v) != nil {
			if err == nil && len(in) > 0 {
				t.Fatalf("Canonical(%q) = %s, want an error", in, got)
			}
			return
		}
		want, wantErr := appendReference(nil, v)
		if (err == nil) != (wantErr == nil) || err == nil && !bytes.Equal(got, want) {
			t.Fatalf("Canonical(%q) = %s, %v, want %s, %v", in, got, err, want, wantErr)
		}
		entity := struct {
			B json.RawMessage
			A string
		}{in, string(in)}
		members, _ := stored.Members(entity)
		_, got = Changes(View{}, View{Entity: entity, Members: members}, nil)
		if want, _ = json.Marshal(map[string]any{"A": entity.A, "B": entity.B}); len(want) <= maxMember && !bytes.Equal(got, want) {
			t.Fatalf("changes of %q: got %s, want %s", in, got, want)
		}
	})
}

// appendReference appends the canonical form of what encoding/json has read.
func appendReference(dst []byte, v any) ([]byte, error) {
	var err error
	switch v := v.(type) {
	case nil:
		return append(dst, "null"...), nil
	case bool:
		return strconv.AppendBool(dst, v), nil
	case string:
		return appendString(dst, v), nil
	case json.Number:
		n, err := v.Float64()
		f := decision.Field{Kind: decision.Number, Num: n}
		return f.AppendCategory(dst), err
	case []any:
		dst = append(dst, '[')
		for i, item := range v {
			if i > 0 {
				dst = append(dst, ',')
			}
			if dst, err = appendReference(dst, item); err != nil {
				return nil, err
			}
		}
		return append(dst, ']'), nil
	case map[string]any:
		dst = append(dst, '{')
		for i, name := range slices.SortedFunc(maps.Keys(v), compareUTF16) {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = append(appendString(dst, name), ':')
			if dst, err = appendReference(dst, v[name]); err != nil {
				return nil, err
			}
		}
		return append(dst, '}'), nil
	}
	return nil, fmt.Errorf("got a %T", v) // encoding/json makes nothing else
}
