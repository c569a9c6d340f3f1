package encode

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/intern"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

// Object is a JSON object read key by key. Everything that is wrong is noted in
// its Problems at the key's path; a key that is absent or null has its default;
// keys that nobody asks for are ignored.
type Object struct {
	path     string
	members  []member // ascending by name
	problems *decision.Problems
	broken   bool // not an object, which was noted
}

// ReadObject reads raw, whose place is path; nil or null is an empty object.
func ReadObject(raw json.RawMessage, path string, problems *decision.Problems) Object {
	o := Object{path: path, problems: problems}
	var ok bool
	if o.members, ok = membersOf(raw); !ok {
		problems.Addf(path, "must be an object, got %s", excerpt(raw))
		o.broken = true
	}
	return o
}

// member is a key of an object. Its name and value share memory with the object's JSON.
type member struct {
	name  string
	value json.RawMessage
}

// membersOf splits an object. Of keys that are repeated the last one counts.
func membersOf(raw json.RawMessage) (members []member, ok bool) {
	switch {
	case len(raw) == 0:
	case raw[0] == '{' && jsontext.Check(raw) == nil:
		var c jsontext.Cursor
		c.Reset(raw)
		found := make([]member, 0, 16) // on the stack
		for c.Open(); c.More(); {
			found = append(found, member{c.Text(), c.Skip()})
		}
		members = append(members, found...)
	default: // encoding/json is slower, and reads more: null, deeper trees, broken UTF-8
		var all map[string]json.RawMessage
		if json.Unmarshal(raw, &all) != nil {
			return nil, false
		}
		for name, value := range all {
			members = append(members, member{name, value})
		}
	}
	slices.SortStableFunc(members, func(a, b member) int { return strings.Compare(a.name, b.name) })
	last := members[:0]
	for i, m := range members {
		if i+1 == len(members) || members[i+1].name != m.name {
			last = append(last, m)
		}
	}
	return last, true
}

// excerpt shows the client its own value, at most as long as a line bears.
func excerpt(raw json.RawMessage) string {
	const longest = 40
	s := strings.ToValidUTF8(string(raw), "�")
	if len(s) > longest {
		return strings.ToValidUTF8(s[:longest], "") + "…"
	}
	return s
}

// Path returns the path of a key; in an object whose place is "" that is the key.
func (o Object) Path(key string) string {
	if o.path == "" {
		return key
	}
	return o.path + "." + key
}

// Has reports whether key is there and not null.
func (o Object) Has(key string) bool { return o.get(key) != nil }

func (o Object) get(key string) json.RawMessage {
	i, ok := slices.BinarySearchFunc(o.members, key, func(m member, key string) int { return strings.Compare(m.name, key) })
	if !ok || string(o.members[i].value) == "null" {
		return nil
	}
	return o.members[i].value
}

// Keys returns the keys that are not null in ascending order.
func (o Object) Keys() []string {
	return slices.DeleteFunc(o.Names(), func(k string) bool { return !o.Has(k) })
}

// Names returns all keys in ascending order.
func (o Object) Names() (names []string) {
	names = slices.Grow(names, len(o.members))
	for _, m := range o.members {
		names = append(names, intern.Clone(m.name))
	}
	return names
}

// Object reads an object.
func (o Object) Object(key string) Object { return ReadObject(o.get(key), o.Path(key), o.problems) }

// Float reads a number from low to high.
func (o Object) Float(key string, def, low, high float64) float64 {
	raw := o.get(key)
	if raw == nil {
		return def
	}
	v, err := strconv.ParseFloat(string(raw), 64)
	if err != nil || v < low || v > high {
		if low == -math.MaxFloat64 && high == math.MaxFloat64 {
			o.problems.Addf(o.Path(key), "must be a finite number, got %s", excerpt(raw))
		} else {
			o.problems.Addf(o.Path(key), "must be a number from %g to %g, got %s", low, high, excerpt(raw))
		}
		return def
	}
	return v
}

// Required is Float for a key that must be there.
func (o Object) Required(key string, low, high float64) float64 {
	if !o.broken && !o.Has(key) {
		o.problems.Addf(o.Path(key), "is required: a number from %g to %g", low, high)
	}
	return o.Float(key, low, low, high)
}

// Number reads any finite number.
func (o Object) Number(key string, def float64) float64 {
	return o.Float(key, def, -math.MaxFloat64, math.MaxFloat64)
}

// Int reads an integer from low to high; 5e1 and 50.0 are integers too.
func (o Object) Int(key string, def, low, high int64) int64 {
	raw := o.get(key)
	if raw == nil {
		return def
	}
	v, err := strconv.ParseFloat(string(raw), 64)
	if err != nil || v != math.Trunc(v) || v < float64(low) || v > float64(high) {
		o.problems.Addf(o.Path(key), "must be an integer from %d to %d, got %s", low, high, excerpt(raw))
		return def
	}
	return int64(v)
}

// Bool reads true or false.
func (o Object) Bool(key string, def bool) bool {
	raw := o.get(key)
	if raw == nil {
		return def
	}
	var v bool
	if json.Unmarshal(raw, &v) != nil {
		o.problems.Addf(o.Path(key), "must be true or false, got %s", excerpt(raw))
		return def
	}
	return v
}

// Choice reads one of the strings of choices.
func (o Object) Choice(key, def string, choices ...string) string {
	raw := o.get(key)
	if raw == nil {
		return def
	}
	var v string
	if json.Unmarshal(raw, &v) != nil || !slices.Contains(choices, v) {
		o.problems.Addf(o.Path(key), "must be one of %s, got %s", strings.Join(choices, ", "), excerpt(raw))
		return def
	}
	return v
}

// Numbers reads an object of finite numbers.
func (o Object) Numbers(key string) map[string]float64 {
	members := o.Object(key)
	out := make(map[string]float64, len(members.members))
	for _, k := range members.Keys() {
		out[k] = members.Number(k, 0)
	}
	return out
}
