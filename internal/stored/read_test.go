package stored

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"
)

type Limited struct {
	Families []string `json:"families"`
}

type nested struct {
	*Limited
	Name  string             `json:"name"`
	Note  *string            `json:"note"`
	Count uint64             `json:"count"`
	At    time.Time          `json:"at"`
	Raw   json.RawMessage    `json:"raw"`
	Items []*nested          `json:"items"`
	Named map[string]Limited `json:"named"`
}

func FuzzUnmarshal(f *testing.F) {
	f.Add([]byte(`{"families":["a"],"name":"\"é\n","note":"","count":18446744073709551615,"at":"2026-01-01T00:00:00Z","raw":{"a":[1]},"named":{"a":{}}}`))
	f.Add([]byte(`{"items":[null,{"raw":null,"items":[]},{"raw":{}},{"raw":{},"families":[]}]}`))
	f.Add([]byte(`{"raw":` + strings.Repeat("[", 200) + strings.Repeat("]", 200) + `}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		_ = Unmarshal(text, new(nested)) // no panic
		var given, got, want nested
		if json.Unmarshal(text, &given) != nil {
			return
		}
		form, err := Marshal(&given)
		if err != nil {
			return
		}
		if err := errors.Join(Unmarshal(form, &got), json.Unmarshal(form, &want)); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("%s: got %+v, %v, want %+v", form, got, err, want)
		}
	})
}

func TestUnmarshalSkipsUnknownFieldsAndRefusesWrongOnes(t *testing.T) {
	var v nested
	if err := Unmarshal([]byte(`{"later":{"name":"b"},"name":"a"}`), &v); err != nil || v.Name != "a" {
		t.Errorf("got %+v, %v, want the name a", v, err)
	}
	for _, form := range []string{``, `{`, `[]`, `{"name":1}`, `{"items":{}}`, `{"items":[1]}`, `{"count":-1}`} {
		if Unmarshal([]byte(form), new(nested)) == nil {
			t.Errorf("%s: got no error", form)
		}
	}
}
