package warehouse

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/praetor-engine/praetor/internal/attribution"
)

// A row can be well-formed and still not mean what its author meant. This file says where that
// is likely. Warnings are stored and shown to viewers, so they quote no cell that could be personal.

// tally counts the rows of one kind.
type tally struct {
	rows, taken uint64
	other       uint64 // of another reward or optimization
	misspelled  uint64 // of other: the name differs only in case or spaces
	old, future uint64
	seconds     uint64 // of old: the time would count if it were in seconds
	dates       uint64 // of taken: at midnight
	rounded     uint64 // of taken: the id is a float that has lost digits
}

// many reports whether n rows are too many to be strays: one in twenty.
func many(n, of uint64) bool { return n > 0 && n*20 >= of }

// most reports whether n rows are more than half.
func most(n, of uint64) bool { return n*2 > of }

// resembles reports whether two column names differ at most in case, spaces and punctuation.
func resembles(a, b string) bool {
	letters := func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}
	return strings.Map(letters, a) == strings.Map(letters, b)
}

// unread returns the columns that no field has.
func (c *common) unread() (columns []string) {
	for i, column := range c.columns {
		if !c.wanted[i] {
			columns = append(columns, column)
		}
	}
	return columns
}

// lookalike returns a column that is not read, and whose name is nearly the given one.
func (c *common) lookalike(name string) (column string, found bool) {
	unread := c.unread()
	if i := slices.IndexFunc(unread, func(column string) bool { return column != name && resembles(column, name) }); i >= 0 {
		return unread[i], true
	}
	return "", false
}

// warnings are about one file or metric after the other.
type warnings struct {
	of  string
	all []string
}

func (w *warnings) add(format string, args ...any) {
	w.all = append(w.all, w.of+": "+fmt.Sprintf(format, args...))
}

func (c *common) warn(w *warnings, kind Kind) {
	w.of = c.what
	for _, f := range c.mapping.fields() {
		if column, found := c.lookalike(f.name); found && *f.column == "" && (f.kind == "" || f.kind == kind) {
			w.add("the column %.80q is not read; if it is the field %s, rename it or name it in column_mapping", column, f.name)
		}
	}
	if c.misspelled > 0 {
		w.add("%d rows are left out because their name or optimization_id differs in case or spaces; it must be exactly %.80q or %q", c.misspelled, c.request.Reward, c.request.Optimization)
	}
	if c.seconds > 0 {
		w.add("%d rows are left out because their times are in 1970; if they are seconds, set timestamp_unit to %q in column_mapping", c.seconds, Seconds)
	}
	if many(c.future, c.rows-c.other) {
		w.add("%d rows are left out because their times are in the future; check the time zone and timestamp_unit", c.future)
	}
	if c.rounded > 0 {
		w.add("%d ids are floating-point numbers that may have lost digits, so visitors merge or do not match; write ids as text or integers", c.rounded)
	}
}

func (x *exposures) warn(w *warnings) {
	x.common.warn(w, KindExposures)
	if most(x.dates, x.taken) {
		w.add("%d exposures have a date without a time, so their conversion windows begin at midnight UTC; give them their times", x.dates)
	}
	if !x.request.Contextual {
		return
	}
	for f, factor := range x.request.Space.Context {
		i := slices.IndexFunc(x.context, func(c factorColumn) bool { return c.index == f })
		switch column, found := x.lookalike(factor.Name); {
		case i < 0 && found:
			w.add("the column %.80q is not read, so the context factor %.80q is unknown in every row; rename it or name it in column_mapping", column, factor.Name)
		case i < 0:
			w.add("the context factor %.80q has no column, so it is unknown in every row; add one or name it in column_mapping", factor.Name)
		case many(x.context[i].unknown, x.taken):
			w.add("%d of %d exposures have a value that is no level of the context factor %.80q, and count as unknown; case and spaces matter", x.context[i].unknown, x.taken, factor.Name)
		}
	}
}

func (x *rewards) warn(w *warnings, t *attribution.Table) {
	x.common.warn(w, KindReward)
	if x.request.Rules.Numeric && x.value < 0 {
		w.add("no column is the value, so each reward counts as 1; add a column with the amounts (to count rewards, a column of ones), and name it in column_mapping")
	}
	if many(t.Unordered, x.taken) {
		w.add("%d rewards have a date without a time, and so seem to be before an exposure of the same day; give them their times", t.Unordered)
	}
	if early := t.Early(); early.Many {
		w.add("%d rewards are before their visitors' first exposures, and do not count; check the clocks, the time zones, and that times are not rounded", early.Count)
	}
	if r := &t.Reading; r.Credited == 0 && r.Exposures > 0 {
		w.add("no reward is credited to an exposure; %s", cause(r))
	}
}

// cause says why no reward is credited, by the rows that came nearest to it.
func cause(r *attribution.Reading) string {
	switch {
	case r.BeforeExposure+r.AfterWindow > 0:
		return "none is in the conversion window of one: check the times"
	case r.NoExposure > 0:
		return "no visitor has both: the ids must be the same text, in the same case"
	case r.OutOfTime > 0:
		return "they are too old or in the future"
	case r.Other > 0:
		return "all rows have another name or optimization_id"
	}
	return "there are no rows"
}

// report completes the reading of a table. It refuses rewards that are dates next to exposures
// that are times: only slow buyers would count, and the wrong variant could win.
func report(t *attribution.Table, e *exposures, r *rewards) error {
	if t.Unordered > 0 && most(r.dates, r.taken) {
		return Fault(ReasonData, nil, "%s, column %.80q: %d of %d rewards have a date without a time, or midnight UTC. For %d it is not known whether they came before or after "+
			"an exposure of the same day. Give the rewards their times, or cut the times of the exposures to dates too", r.what, r.columns[r.at], r.dates, r.taken, t.Unordered)
	}
	reading := &t.Reading
	reading.ExposureRows, reading.Exposures = e.rows, t.Exposures()
	reading.RewardRows, reading.Other, reading.OutOfTime = r.rows, r.other, r.old+r.future
	var w warnings
	e.warn(&w)
	r.warn(&w, t)
	reading.Warnings = w.all
	return nil
}
