package types

import (
	"encoding/json"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

const (
	// maxEntries bounds the named weights, offers and customers of a state. Each takes hundreds of
	// bytes while it is read. A neural_cf has the most: 1 100 000.
	maxEntries = 1_200_000
	// maxRecord is how many keys an object may have that is no table of entries.
	maxRecord = 32
)

// checkEntries refuses a state with more than maxEntries.
func checkEntries(state json.RawMessage) error {
	if err := jsontext.Check(state); err != nil {
		return nil // New reports it
	}
	var c jsontext.Cursor
	c.Reset(state)
	if n := entries(&c); n > maxEntries {
		return decision.Invalid("modelState", "must have at most %d named weights, offers and customers, got %d", maxEntries, n)
	}
	return nil
}

// entries consumes a value and counts the keys of the tables in it.
func entries(c *jsontext.Cursor) (n int) {
	kind, keys := c.Kind(), 0
	if kind != '{' && kind != '[' {
		c.Skip()
		return 0
	}
	for c.Open(); c.More(); n += entries(c) {
		if kind == '{' {
			c.Skip()
			keys++
		}
	}
	if keys > maxRecord {
		n += keys
	}
	return n
}
