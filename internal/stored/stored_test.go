package stored

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

type inner struct {
	A int    `json:"a"`
	B string `json:"b"`
}

type base struct {
	Name   string `json:"name"`
	Shadow string `json:"shadow"`
}

// older and newer are a type in two builds.
type older struct {
	base
	ID     string            `json:"id"`
	At     decision.Time     `json:"at"`
	Raw    json.RawMessage   `json:"raw"`
	List   []inner           `json:"list"`
	Texts  []string          `json:"texts"`
	Map    map[string]*inner `json:"map"`
	Ptr    *string           `json:"ptr"`
	In     inner             `json:"in"`
	Shadow int               `json:"shadow"`
	Hidden string            `json:"-"`
	Any    any               `json:"any"`
	Bytes  []byte            `json:"bytes"`
	Share  float64           `json:"share"`
	On     bool              `json:"on"`
	Count  uint64            `json:"count"`
}

type newer struct {
	Note string `json:"note" since:"2"`
	older
	More []newerInner `json:"more" since:"3"`
}

type newerInner struct {
	inner
	Extra *inner `json:"extra" since:"4"`
}

func full() older {
	empty := ""
	return older{
		base: base{Name: "n <&> \u2028", Shadow: "hidden"}, ID: "x", At: 5, Raw: json.RawMessage(`{"a":null,"b":0}`), List: []inner{{A: 1}, {}, {B: "b"}},
		Texts: []string{"", "t"}, Map: map[string]*inner{"z": {A: 1}, "a": {}, "n": nil}, Ptr: &empty, In: inner{B: "c"}, Shadow: 3, Hidden: "h",
		Any: true, Bytes: []byte{1, 2}, Share: 0.1, On: true, Count: 1 << 63,
	}
}

func form(t *testing.T, v any) string {
	t.Helper()
	b, err := Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestForm(t *testing.T) {
	const want = `{"name":"n \u003c\u0026\u003e \u2028","id":"x","at":"1970-01-01T00:00:00.005Z","raw":{"a":null,"b":0},` +
		`"list":[{"a":1},{},{"b":"b"}],"texts":["","t"],"map":{"a":{},"n":null,"z":{"a":1}},"ptr":"","in":{"b":"c"},"shadow":3,"any":true,"bytes":"AQI=",` +
		`"share":0.1,"on":true,"count":9223372036854775808}`
	if got := form(t, full()); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := form(t, older{List: []inner{}}); got != `{"list":[]}` {
		t.Errorf("an empty list = %s; it is not the same as none", got)
	}
	if _, err := Marshal(struct{ M map[int]inner }{map[int]inner{1: {}}}); err == nil {
		t.Error("a map with numbers as keys has a form")
	}
}

// What is read is what was written, as with encoding/json alone.
func TestRoundTrip(t *testing.T) {
	for _, want := range []older{full(), {}, {List: []inner{}, Texts: []string{}, Map: map[string]*inner{}}} {
		want.Hidden, want.base.Shadow = "", ""
		var got older
		if err := json.Unmarshal([]byte(form(t, want)), &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
	}
}

// A field that is not set changes no byte; one that is needs the level that knows it.
func TestANewFieldThatIsNotSetChangesNothing(t *testing.T) {
	for _, v := range []older{full(), {}} {
		b, level, err := Encode(newer{older: v})
		if want := form(t, v); string(b) != want || level != 0 || err != nil {
			t.Errorf("the newer build writes\n%s of level %d, %v, the older one\n%s", b, level, err, want)
		}
	}
	for want, v := range map[uint8]any{
		2: &newer{Note: "n"}, 3: []newer{{}, {Note: "n", More: []newerInner{}}}, 4: map[string]any{"x": newer{More: []newerInner{{Extra: &inner{}}}}},
	} {
		if _, level, err := Encode(v); level != want || err != nil {
			t.Errorf("%+v needs level %d, %v, want %d", v, level, err, want)
		}
	}
}

func TestMembers(t *testing.T) {
	v := full()
	v.On, v.In = false, inner{}
	all, err := Members(&v)
	if err != nil || len(all) != 15 {
		t.Fatalf("%d members, %v, want 15", len(all), err)
	}
	for name, want := range map[string]Member{
		"on": {json.RawMessage("false"), false}, "in": {json.RawMessage("{}"), false}, "ptr": {json.RawMessage(`""`), true}, "shadow": {json.RawMessage("3"), true},
	} {
		if got := all[name]; string(got.JSON) != string(want.JSON) || got.Set != want.Set {
			t.Errorf("%s = %s, set %v, want %s, %v", name, got.JSON, got.Set, want.JSON, want.Set)
		}
	}
	if all, err := Members((*older)(nil)); all != nil || err != nil {
		t.Errorf("of nil: %v, %v", all, err)
	}
}

// Texts and JSON that are copied as they are have the bytes of encoding/json: digests depend on it.
func FuzzLeaves(f *testing.F) {
	for _, s := range []string{"", "a b", `"a"`, `{"a":[1,2]}`, `{"a": 1}`, `"<"`, `"&>"`, `"\\"`, "\"\u2028\"", "\x7f", "\xff", "{", "[1,\n2]"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		for _, v := range []any{s, json.RawMessage(s), json.Number(s)} {
			got, err := Marshal(v)
			want, wantErr := json.Marshal(v)
			if string(got) != string(want) || (err == nil) != (wantErr == nil) {
				t.Fatalf("%T %q: got %q, %v, want %q, %v", v, s, got, err, want, wantErr)
			}
		}
	})
}
