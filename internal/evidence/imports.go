package evidence

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/learn/arms"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The bounds of the imports that can be undone. Beyond them the import whose last outcome came
// longest ago is forgotten, but never the newest.
const (
	maxImports    = 32
	maxImportRows = 50_000 // of all imports, about 200 bytes each
)

// tally is what one import has in the rows. The history cannot say that: it knows neither resets
// and pauses, nor the weights and scores of the time.
type tally struct {
	id     string
	shares map[place]*share
}

// place names a row.
type place struct {
	scope byte // an index of rows.tables, or inGlobal
	id    string
}

const (
	inOffers = iota
	inCategories
	inChannels
	inGlobal
)

// share is what an import added to a row, and what it took back: silence, and its answers before their rejoin.
type share struct{ added, taken row }

// tallyOf returns the tally of an import, which is the newest from now on; nil without an id.
func (r *rows) tallyOf(importID string) *tally {
	if importID == "" {
		return nil
	}
	if n := len(r.imports); n > 0 && r.imports[n-1].id == importID {
		return r.imports[n-1]
	}
	t := r.removeTally(importID)
	if t == nil {
		t = &tally{id: strings.Clone(importID), shares: map[place]*share{}}
	}
	r.imports = append(r.imports, t)
	return t
}

// removeTally removes and returns the tally of an import, nil if there is none.
func (r *rows) removeTally(importID string) *tally {
	i := slices.IndexFunc(r.imports, func(t *tally) bool { return t.id == importID })
	if i < 0 {
		return nil
	}
	t := r.imports[i]
	r.imports = slices.Delete(r.imports, i, i+1)
	return t
}

func (r *rows) importRows() (n int) {
	for _, t := range r.imports {
		n += len(t.shares)
	}
	return n
}

func (r *rows) boundImports() {
	for len(r.imports) > maxImports || len(r.imports) > 1 && r.importRows() > maxImportRows {
		r.imports = slices.Delete(r.imports, 0, 1)
	}
}

func (t *tally) add(p place, o *Outcome, h halfLife) {
	sh := t.shares[p]
	if sh == nil {
		sh = new(share)
		t.shares[p] = sh
	}
	if o.Weight >= 0 {
		sh.added.add(o, h)
		return
	}
	silence := *o
	silence.Weight = -o.Weight
	sh.taken.add(&silence, h)
}

// eachShare calls f in no order: what it does to one row must not depend on another.
func (r *rows) eachShare(f func(place, *share)) {
	for _, t := range r.imports {
		for p, sh := range t.shares {
			f(p, sh)
		}
	}
}

// cellAt returns the cell of a place, nil if there is none.
func (r *rows) cellAt(p place) *cell {
	if p == (place{scope: inGlobal}) {
		return &r.global
	}
	if p.scope < inGlobal {
		if c := r.tables()[p.scope].Find(p.id); c != nil {
			return &c.State
		}
	}
	return nil
}

// UndoImport takes out of every row what an import has in it: nothing of what came during a pause
// or before the row's last reset. Cost: O(rows of the import).
func (s *Set) UndoImport(importID string) {
	if s.rows == nil {
		return
	}
	t := s.removeTally(importID)
	if t == nil {
		return
	}
	for p, sh := range t.shares {
		c := s.cellAt(p)
		c.undo(sh.fadedTo(c.at, s.view.half))
		if p.scope != inGlobal {
			table := s.tables()[p.scope]
			table.Touch(table.Find(p.id))
		}
	}
	s.changed = true
}

func (sh *share) fadedTo(at int64, h halfLife) share {
	faded := func(r *row) row {
		f := r.asOf(at, h)
		if f.at != 0 {
			f.at = at // also without a half-life: there may be one from now on
		}
		return f
	}
	return share{faded(&sh.added), faded(&sh.taken)}
}

// undo takes a share of the same time out of the row.
func (r *row) undo(sh share) {
	r.positives = without(r.positives+sh.taken.positives, sh.added.positives)
	r.negatives = min(without(r.negatives+sh.taken.negatives, sh.added.negatives), arms.MaxMass)
	r.scored = min(without(r.scored+sh.taken.scored, sh.added.scored), arms.MaxMass)
	r.scoredPositives = min(without(r.scoredPositives+sh.taken.scoredPositives, sh.added.scoredPositives), r.scored)
	r.scoreSum = min(without(r.scoreSum+sh.taken.scoreSum, sh.added.scoreSum), r.scored)
}

// without is sum − part, and 0 where only rounding errors are left: they would make up a rate.
func without(sum, part float64) float64 {
	if rest := sum - part; rest > sum*1e-10 {
		return rest
	}
	return 0
}

func appendImports(dst []byte, all []*tally) []byte {
	dst = wire.AppendUvarint(dst, uint64(len(all)))
	for _, t := range all {
		dst = wire.AppendUvarint(wire.AppendString(dst, t.id), uint64(len(t.shares)))
		for _, p := range slices.SortedFunc(maps.Keys(t.shares), func(a, b place) int { return cmp.Or(cmp.Compare(a.scope, b.scope), cmp.Compare(a.id, b.id)) }) {
			dst = wire.AppendString(append(dst, p.scope), p.id)
			dst = appendCell(dst, &cell{row: t.shares[p].added}, false)
			dst = appendCell(dst, &cell{row: t.shares[p].taken}, false)
		}
	}
	return dst
}

func (s *Set) readImports(r *wire.Reader) {
	for range r.Count(2) {
		t := s.tallyOf(r.String())
		if t == nil || len(s.imports) > maxImports {
			r.Fail("an import has no id, or there are more than %d", maxImports)
			return
		}
		for range r.Count(4) {
			p := place{r.Byte(), strings.Clone(r.String())}
			if s.cellAt(p) == nil {
				r.Fail("import %q has a share in row %q, which does not exist", t.id, p.id)
				return
			}
			t.shares[p] = &share{readCell(r, false).row, readCell(r, false).row}
		}
	}
}
