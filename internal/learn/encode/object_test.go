package encode

import (
	"encoding/json"
	"testing"
)

// Builds that read objects with encoding/json may be in the same cluster.
func FuzzMembers(f *testing.F) {
	for _, s := range []string{`{}`, `null`, `[]`, ` {"a":1}`, `{"b" : [1, {"c":"}"}] , "a":null}`, `{"a":1,"\u0061":2}`, "{\"\xff\":1}", `{"a":}`, `{"\ud800":1}`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		var want map[string]json.RawMessage
		got, ok := membersOf(raw)
		if ok != (len(raw) == 0 || json.Unmarshal(raw, &want) == nil) || len(got) != len(want) {
			t.Fatalf("%q: got %q, %v, want %q", raw, got, ok, want)
		}
		for i, m := range got {
			if string(m.value) != string(want[m.name]) || i > 0 && got[i-1].name >= m.name {
				t.Fatalf("%q: got %q, want %q in order", raw, got, want)
			}
		}
	})
}
