package types

import (
	"bytes"
	"cmp"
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
	// What an entry takes of a node's memory while it is read, as measured. A weight of a linear
	// model may be a whole input.
	entryBytes  = 300
	weightBytes = 1000
	// An item of a list in LightGBM's formats may be a whole column.
	columnBytes = 128
)

// checkEntries refuses a state with more than maxEntries.
func checkEntries(state json.RawMessage) error {
	if n := entriesOf(state); n > maxEntries {
		return decision.Invalid("modelState", "must have at most %d named weights, offers and customers, got %d", maxEntries, n)
	}
	return nil
}

// ReadingBytes estimates the memory that New takes for a state, without making it.
func (t *Type) ReadingBytes(state json.RawMessage) int64 {
	items := bytes.Count(state, []byte{','}) + bytes.Count(state, []byte{'\\'}) // an escape may be a comma, or end a line
	return max(int64(entriesOf(state))*int64(cmp.Or(t.EntryBytes, entryBytes)), int64(items)*int64(t.ItemBytes))
}

func entriesOf(state json.RawMessage) int {
	if err := jsontext.Check(state); err != nil {
		return 0 // New reports it
	}
	var c jsontext.Cursor
	c.Reset(state)
	return entries(&c)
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
