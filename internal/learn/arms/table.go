// Package arms holds what the bandits share: the table of arms, one goroutine
// writing and any number reading, the reading of their JSON, and the evaluation
// of per-offer rates.
package arms

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/intern"
)

// MaxMass bounds the evidence of one arm. Beyond it a further outcome would
// drown in rounding anyway; the bound keeps every sum finite.
const MaxMass = 1e12

// DefaultMax is the bound on a model's arms where its configuration has none,
// and LimitMax the highest bound it may set.
const (
	DefaultMax = 10_000
	LimitMax   = 1_000_000
)

// Cell is one arm: the owner's working state S, and the last published P.
type Cell[S, P any] struct {
	ID string
	// State belongs to the table's owner; readers use Load.
	State S

	next      *Cell[S, P] // the arm touched before it, itself for the first; nil: not touched
	published atomic.Pointer[P]
}

// Load returns what was last published, nil before the first time. Any
// goroutine may call it.
func (c *Cell[S, P]) Load() *P { return c.published.Load() }

// Table maps offer ids to arms. One goroutine owns it and calls Add, Touch and
// Publish; any goroutine may call Find and Sorted meanwhile. An arm that was
// never published looks absent to readers, so they see a whole P or none. The zero
// value is an empty table; readers may have nil, which is empty too.
//
// It is an open-addressing hash table with linear probing, at most two thirds full:
// slots are only ever filled, a fuller table is copied to one twice as large,
// so an addition costs O(1) amortised and a reader needs no lock. Readers that
// still hold the smaller table miss only arms newer than it.
type Table[S, P any] struct {
	cells   []*Cell[S, P]
	touched *Cell[S, P] // the last one since Publish
	text    int         // bytes of the ids

	slots  atomic.Pointer[[]atomic.Pointer[Cell[S, P]]]
	listed atomic.Pointer[[]*Cell[S, P]] // published cells, in order of arrival
	sorted atomic.Pointer[Sorted[S, P]]
}

// Sorted lists the published arms in ascending order of their ids; IDs[i] is
// the id of Cells[i]. It is not to be changed.
type Sorted[S, P any] struct {
	IDs   []string
	Cells []*Cell[S, P]
}

// firstSlots is the size of a table with an arm: most models have a handful of offers.
const firstSlots = 8

// Len returns how many arms the owner has added.
func (t *Table[S, P]) Len() int { return len(t.cells) }

// Bytes estimates the memory of the table, where the S and the P of an arm have so many bytes.
func (t *Table[S, P]) Bytes(each int) int {
	const arm = 96 // its cell, its slots and its places in the lists
	return len(t.cells)*(arm+each) + t.text
}

// Find returns the arm of an offer, nil when there is none.
func (t *Table[S, P]) Find(id string) *Cell[S, P] {
	if t == nil {
		return nil
	}
	slots := load(&t.slots)
	if len(slots) == 0 {
		return nil
	}
	mask := uint64(len(slots) - 1)
	for i := hash.LocalText(id) & mask; ; i = (i + 1) & mask {
		c := slots[i].Load()
		if c == nil || c.ID == id {
			return c
		}
	}
}

// Add adds an arm for an offer that has none; id is copied. The caller sets its
// State and calls Touch.
func (t *Table[S, P]) Add(id string) *Cell[S, P] {
	slots := load(&t.slots)
	if 3*(len(t.cells)+1) > 2*len(slots) {
		grown := make([]atomic.Pointer[Cell[S, P]], max(2*len(slots), firstSlots))
		for _, c := range t.cells {
			t.place(grown, c)
		}
		t.slots.Store(&grown)
		slots = grown
		t.cells = append(make([]*Cell[S, P], 0, 2*len(slots)/3), t.cells...)
	}
	c := &Cell[S, P]{ID: intern.Clone(id)}
	t.place(slots, c)
	t.cells, t.text = append(t.cells, c), t.text+len(id)
	return c
}

func (t *Table[S, P]) place(slots []atomic.Pointer[Cell[S, P]], c *Cell[S, P]) {
	mask := uint64(len(slots) - 1)
	i := hash.LocalText(c.ID) & mask
	for slots[i].Load() != nil {
		i = (i + 1) & mask
	}
	slots[i].Store(c)
}

// Touch notes that the arm's state changed, for the next Publish.
func (t *Table[S, P]) Touch(c *Cell[S, P]) {
	if c.next == nil {
		c.next, t.touched = cmp.Or(t.touched, c), c
	}
}

// Publish shows readers what render makes of every arm touched since the last
// time. Without one it does nothing and does not allocate.
func (t *Table[S, P]) Publish(render func(*S) *P) {
	for c := t.touched; c != nil; c = t.touched {
		c.published.Store(render(&c.State))
		if t.touched = c.next; c.next == c {
			t.touched = nil
		}
		c.next = nil
	}
	if len(load(&t.listed)) < len(t.cells) {
		cells := t.cells // readers never look past their own length
		t.listed.Store(&cells)
	}
}

// Sorted returns the published arms by ascending id. It allocates only when arms
// were added since the last call, and then costs O(arms).
func (t *Table[S, P]) Sorted() *Sorted[S, P] {
	if t == nil {
		return new(Sorted[S, P])
	}
	listed, s := load(&t.listed), t.sorted.Load()
	if s == nil {
		s = new(Sorted[S, P])
	}
	if len(s.Cells) >= len(listed) {
		return s
	}
	// s holds the first len(s.Cells) arms listed; merge in the rest.
	added := byID(listed[len(s.Cells):])
	next := &Sorted[S, P]{IDs: make([]string, 0, len(listed)), Cells: make([]*Cell[S, P], 0, len(listed))}
	old := s.Cells
	for len(old)+len(added) > 0 {
		from := &old
		if len(old) == 0 || len(added) > 0 && added[0].ID < old[0].ID {
			from = &added
		}
		next.Cells = append(next.Cells, (*from)[0])
		next.IDs = append(next.IDs, (*from)[0].ID)
		*from = (*from)[1:]
	}
	t.sorted.Store(next) // a racing reader may put an older list back: rebuilt next time
	return next
}

// Owned returns all arms by ascending id, published or not; the owner's.
func (t *Table[S, P]) Owned() []*Cell[S, P] { return byID(t.cells) }

// WithRoom returns a table without the arms whose last outcome is longest ago, a
// sixteenth of all but at least one; last gives its time, or its number. Readers of
// the present table are not disturbed. Cost: O(arms·log arms).
func (t *Table[S, P]) WithRoom(last func(*S) int64) *Table[S, P] {
	cells := t.Owned()
	slices.SortStableFunc(cells, func(a, b *Cell[S, P]) int { return cmp.Compare(last(&b.State), last(&a.State)) })
	next := new(Table[S, P])
	for _, c := range cells[:len(cells)-max(len(cells)/16, 1)] {
		added := next.Add(c.ID)
		added.State = c.State
		next.Touch(added)
	}
	return next
}

// load returns a published slice, nil before there is one.
func load[T any](p *atomic.Pointer[[]T]) []T {
	if all := p.Load(); all != nil {
		return *all
	}
	return nil
}

func byID[S, P any](cells []*Cell[S, P]) []*Cell[S, P] {
	cells = slices.Clone(cells)
	slices.SortFunc(cells, func(a, b *Cell[S, P]) int { return cmp.Compare(a.ID, b.ID) })
	return cells
}
