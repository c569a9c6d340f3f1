package learn

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
)

const (
	// minSortedRows is from how many rows on the order of a table misleads a training.
	minSortedRows = 1 << 15
	// maxTableParts bounds the scans that mix a table.
	maxTableParts = 32
	maxColumns    = 256
)

// SortedTable finds the last large table without timestamps that is sorted by an attribute. A Timeline
// holds too few rows to mix it: a learner would take the first rows' values for all that there are. So the
// history up to the table's end is passed on in random parts, one scan for each.
type SortedTable struct {
	Field string // empty: there is no such table
	end   extent // of the history, at the table's last row

	all, atLast    extent // of the history so far, and at the last row of the present table
	rows, requests int    // of that table
	at             int64
	columns        map[string]*sortedColumn
}

type extent struct{ outcomes, bytes int }

type sortedColumn struct {
	num        float64
	text       string
	ups, downs int
}

func (t *SortedTable) add(h heldOutcome) {
	t.all = extent{t.all.outcomes + 1, t.all.bytes + h.bytes()}
	if h.Joined {
		return
	}
	if max(h.At-t.at, t.at-h.At) > bulkPause {
		t.finish()
	}
	if h.At != t.at {
		t.requests++
	}
	if t.rows, t.at, t.atLast = t.rows+1, h.At, t.all; t.rows < minBulk {
		return
	}
	if t.columns == nil {
		t.columns = map[string]*sortedColumn{}
	}
	for _, f := range h.Attributes {
		c := t.columns[f.Name]
		if c == nil {
			if len(t.columns) < maxColumns && f.Kind != decision.Member {
				t.columns[f.Name] = &sortedColumn{num: f.Num, text: f.Text}
			}
			continue
		}
		switch cmp.Or(cmp.Compare(f.Num, c.num), strings.Compare(f.Text, c.text)) {
		case 1:
			c.ups++
		case -1:
			c.downs++
		}
		c.num, c.text = f.Num, f.Text
	}
}

// finish ends the present table.
func (t *SortedTable) finish() {
	if t.rows >= max(minSortedRows, (t.requests-1)*minBulk) {
		for name, c := range t.columns {
			if 10*min(c.ups, c.downs) < max(c.ups, c.downs) && (t.end != t.atLast || name < t.Field) {
				t.Field, t.end = name, t.atLast
			}
		}
	}
	t.rows, t.requests, t.columns = 0, 0, nil
}

// Parts returns how many parts are needed, so that a Timeline with this Memory holds each.
// It is 0 without a table, and for one that is too large.
func (t *SortedTable) Parts(memory int) int {
	if t == nil || t.Field == "" {
		return 0
	}
	parts := t.end.outcomes / (maxHeld * 9 / 10)
	if memory > 0 {
		parts = max(parts, t.end.bytes/(memory-memory/10))
	}
	if parts >= maxTableParts {
		return 0
	}
	return parts + 1
}

// Warnings says what a training with this memory has done about the table.
func (t *SortedTable) Warnings(memory int) []string {
	switch {
	case t == nil || t.Field == "":
		return nil
	case t.Parts(memory) == 0:
		return []string{fmt.Sprintf("a table without timestamps is sorted by %q, and is too large to be mixed: that misleads the model; undo its import, and send it shuffled or with timestamps", t.Field)}
	}
	return []string{fmt.Sprintf("a table without timestamps is sorted by %q: %d rows up to its end were learned in a random order, so the model does not follow drift within them", t.Field, t.end.outcomes)}
}

// TablePart is what one scan passes on: a random part of the history up to a table's end. The last
// part is followed by the rest of the history. The zero value is the whole history.
type TablePart struct {
	Table    *SortedTable
	Part, Of int
}
