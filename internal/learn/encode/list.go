package encode

import (
	"encoding/json"
	"fmt"

	"github.com/praetor-engine/praetor/internal/jsontext"
)

// Raw returns the key's value as it is, nil when absent or null.
func (o Object) Raw(key string) json.RawMessage { return o.get(key) }

// Text reads a string of at most longest bytes.
func (o Object) Text(key, def string, longest int) string {
	raw := o.get(key)
	if raw == nil {
		return def
	}
	var v string
	switch {
	case json.Unmarshal(raw, &v) != nil:
		o.problems.Addf(o.Path(key), "must be a string, got %s", excerpt(raw))
		return def
	case len(v) > longest:
		o.problems.Addf(o.Path(key), "must have at most %d bytes, got %d", longest, len(v))
		return def
	}
	return v
}

// List reads an array of at most longest elements; the path of element i is
// ItemPath(key, i).
func (o Object) List(key string, longest int) []json.RawMessage {
	raw := o.get(key)
	if raw == nil {
		return nil
	}
	var n jsontext.Length
	if _ = n.UnmarshalJSON(raw); int(n) > longest { // before the elements take memory
		o.problems.Addf(o.Path(key), "must have at most %d elements, got %d", longest, n)
		return nil
	}
	var v []json.RawMessage
	if json.Unmarshal(raw, &v) != nil {
		o.problems.Addf(o.Path(key), "must be an array, got %s", excerpt(raw))
		return nil
	}
	return v
}

// ItemPath returns the path of element i of the array at key.
func (o Object) ItemPath(key string, i int) string { return fmt.Sprintf("%s[%d]", o.Path(key), i) }

// Excerpt shows the client its own value, at most as long as a line bears.
func Excerpt(raw json.RawMessage) string { return excerpt(raw) }

// Floats reads an array of at most longest numbers from low to high.
func (o Object) Floats(key string, longest int, low, high float64) []float64 {
	var out []float64
	for i, item := range o.List(key, longest) {
		var v float64
		if json.Unmarshal(item, &v) != nil || v < low || v > high {
			o.problems.Addf(o.ItemPath(key, i), "must be a number from %g to %g, got %s", low, high, excerpt(item))
			continue
		}
		out = append(out, v)
	}
	return out
}

// Fail notes that something is wrong with a key.
func (o Object) Fail(key, format string, args ...any) { o.problems.Addf(o.Path(key), format, args...) }
