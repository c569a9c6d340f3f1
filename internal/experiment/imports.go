package experiment

import (
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/wire"
)

// A tally counts its latest imports apart, so that an undo takes out exactly what one has brought.
// The outcome alone cannot tell: whether it counted depends on the state of the experiment then.

// MaxImports is how many imports a tally counts apart. Each may take the memory of a tally.
const MaxImports = 8

type imported struct {
	id string
	*Tally
}

// Import returns the part of the tally for an import, nil if there is none.
func (t *Tally) Import(id string) *Tally {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, part := range t.imports {
		if part.id == id {
			return part.Tally
		}
	}
	return nil
}

// BeginImport adds a part for an import. The oldest one may go into the tally for good.
func (t *Tally) BeginImport(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.imports) == MaxImports {
		t.merge(t.imports[0].Tally)
		t.imports = slices.Delete(t.imports, 0, 1)
	}
	t.imports = append(t.imports, imported{strings.Clone(id), &Tally{}})
}

// UndoImport forgets the part of an import.
func (t *Tally) UndoImport(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.imports = slices.DeleteFunc(t.imports, func(part imported) bool { return part.id == id })
}

// whole returns the tally with its imports as one, to be read.
func (t *Tally) whole() *Tally {
	t.mu.Lock()
	apart := len(t.imports) > 0
	t.mu.Unlock()
	if !apart {
		return t
	}
	all := &Tally{}
	all.merge(t)
	return all
}

// merge adds another tally with its imports. The caller has locked t, or has it alone.
func (t *Tally) merge(other *Tally) {
	other.mu.Lock()
	defer other.mu.Unlock()
	t.encoded, t.encodedValues, t.encodedLate = nil, nil, nil
	t.counted.merge(&other.counted)
	for i := range other.open {
		t.waiting(other.open[i].until).merge(&other.open[i].groups)
	}
	t.late.added.merge(&other.late.added)
	t.late.turned.merge(&other.late.turned)
	for _, d := range other.days {
		t.addDay(d)
	}
	for _, part := range other.imports {
		t.merge(part.Tally)
	}
}

// AppendImports appends the binary form of the imports. It reports whether there are any.
func (t *Tally) AppendImports(dst []byte) (_ []byte, imports bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	dst = wire.AppendUvarint(dst, uint64(len(t.imports)))
	for _, part := range t.imports {
		dst, _ = part.AppendValues(part.AppendOpen(part.Append(wire.AppendString(dst, part.id))))
		dst, _ = part.AppendLate(dst)
	}
	return dst, len(t.imports) > 0
}

// ReadImports reads what AppendImports wrote.
func (t *Tally) ReadImports(r *wire.Reader) {
	n := r.Count(1)
	if n > MaxImports {
		r.Fail("a tally has %d imports, want at most %d", n, MaxImports)
		return
	}
	for range n {
		part := imported{strings.Clone(r.String()), ReadTally(r)}
		part.ReadOpen(r)
		part.ReadValues(r)
		part.ReadLate(r)
		t.imports = append(t.imports, part)
	}
}
