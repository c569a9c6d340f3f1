package jsontext

import (
	"encoding/json"
	"testing"
)

func FuzzLength(f *testing.F) {
	for _, seed := range []string{`[]`, ` [ ] `, `[0]`, `null`, `{"a":1,"b":2}`, `[[1,2],{"a":1,"b":"]"},"\",","\\",3]`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		var got Length
		var want []json.RawMessage
		_, _ = json.Unmarshal(raw, &got), json.Unmarshal(raw, &want)
		if int(got) != len(want) {
			t.Errorf("%s: got %d items, want %d", raw, got, len(want))
		}
	})
}
