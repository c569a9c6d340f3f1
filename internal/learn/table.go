package learn

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

const (
	// maxTable is how long the import of one table may take, in milliseconds. Without a bound, a client
	// that sends its live outcomes in bulk would have one table for ever.
	maxTable = 60 * 60 * 1000
	// Rows are sorted by their answers if the answer changes this many times less often than by chance.
	sortedFactor = 10
)

// untimed are rows whose times do not give their order: a table without timestamps, or rows with equal times.
type untimed struct {
	from, to int64 // the times of a table

	// Of the rows in the order of recording:
	labelCount
	changes int
	success bool // the latest
}

func (u *untimed) count(success bool) {
	if u.rows > 0 && success != u.success {
		u.changes++
	}
	u.add(success)
	u.success = success
}

// sorted compares the changes with their mean in a random order (Wald and Wolfowitz, Ann. Math. Stat. 11, 1940).
func (u *untimed) sorted() bool {
	return sortedFactor*u.changes*u.rows < 2*u.successes*(u.rows-u.successes)
}

// tables says which outcomes have no order by their times. Joined outcomes are in none.
type tables struct {
	list []untimed // by time
	rest untimed   // all other rows; those with equal times have no order
}

// findTables finds the requests of minBulk outcomes without timestamps. Smaller ones next to them are part of their table.
func findTables(scan ScanOutcomes) (t tables, err error) {
	var requests []int64
	var at int64
	n := 0
	err = scan(func(o *decision.Outcome) error {
		if o.Joined || o.At%1000 == 0 { // whole seconds are a client's timestamps
			return nil
		}
		if o.At != at {
			at, n = o.At, 0
		}
		if n++; n == minBulk {
			requests = append(requests, at)
		}
		return nil
	})
	slices.Sort(requests)
	for _, at := range requests {
		if len(t.list) == 0 || at-t.list[len(t.list)-1].from > maxTable {
			t.list = append(t.list, untimed{from: at - bulkPause})
		}
		t.list[len(t.list)-1].to = at + bulkPause
	}
	return t, err
}

// of returns the rows that a time belongs to, and the time that stands for all that have no order with it.
func (t *tables) of(at int64) (*untimed, int64) {
	i, _ := slices.BinarySearchFunc(t.list, at, func(u untimed, at int64) int { return cmp.Compare(u.to, at) })
	if i < len(t.list) && t.list[i].from <= at {
		return &t.list[i], t.list[i].from
	}
	return &t.rest, at
}

// tied reports whether the times do not say that the last contact in an outcome's history was before it.
func (t *tables) tied(o *decision.Outcome) bool {
	if o.Joined || o.Before.IsZero() {
		return false
	}
	_, at := t.of(o.At)
	_, last := t.of(o.Before.LastContactAt)
	return at == last
}
