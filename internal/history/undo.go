package history

import (
	"cmp"
	"errors"
	"fmt"
	"sort"

	"github.com/cockroachdb/pebble/v2"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// What one call of Undo does at most, so that other entries need not wait for it.
const (
	maxUndone = 500
	maxReads  = 2_000   // of customers' rows, to find the last contacts that are left
	maxBytes  = 4 << 20 // of all rows that are read, and again of those of the last customer
)

// UndoRules say what the level of the log allows an undo.
type UndoRules struct {
	Exact bool // see UndoImport
	Sized bool // maxBytes holds
}

// UndoImport takes back outcomes that an import brought in entries before this one, those
// that were recorded first, and calls f with each: it is gone from then on, from the
// summary of its customer with its offer too. recorded is a time at or before that of the
// entry that brought it. The outcome is valid during the call only. impression says which
// types of outcomes are impressions. more says that another entry is to go on: with Exact, that
// there are more outcomes; without it, as in older builds, that there may be. f gets the rejoins too.
//
// It reads from disk, as few commands do: what it finds there is the same on every node.
func (b *Batch) UndoImport(tenant uint32, importID string, rules UndoRules, impression func(outcomeType string) bool, f func(o *decision.Outcome, recorded int64)) (more bool) {
	t := b.image.tenant(tenant)
	if b.err != nil || t == nil {
		return false
	}
	u := undo{
		image: b.image, t: t, importID: importID, impression: impression, sized: rules.Sized,
		hidden: t.erased.load(), end: decision.InteractionID{Index: b.index}, contacts: map[string]map[string]int64{},
	}
	j := job{kind: jobImport, space: t.space, hash: summaries.Hash(importID)}
	start := after(*t.floor.Load())
	if done := u.hidden.imports[j.hash]; start.Less(done) {
		start = done
	}
	j.from = start
	n, full := 0, false
	b.check(u.each(kindImport, j.hash, start, false, func(o *decision.Outcome) (bool, error) {
		if o.ImportID != importID {
			return true, nil // the hashes agree
		}
		if full {
			more = true
			return false, nil
		}
		if err := u.takeBack(o); err != nil {
			return false, err
		}
		if o.Original == nil {
			t.uncount(o.ID)
		}
		f(o, t.segmentOf(o.ID).opened)
		n++
		j.to = after(o.ID)
		full = n == maxUndone || u.reads >= maxReads || u.bytes >= maxBytes
		more = full && !rules.Exact
		return !more, nil
	}))
	if n > 0 {
		t.erased.add(&j) // at once: the same entry may go on with it
		b.jobs = append(b.jobs, j)
	}
	return more
}

// undo is one call of UndoImport.
type undo struct {
	image    *image
	t        *tenant
	importID string
	hidden   hidden
	end      decision.InteractionID // exclusive
	reads    int
	sized    bool
	bytes    int                         // that were read; 0 unless sized
	contacts map[string]map[string]int64 // the last ones that are left, by customer and offer

	impression func(outcomeType string) bool
}

// each calls f with the interactions of a customer or an import from start on, or backwards
// to start, until it returns false.
func (u *undo) each(kind byte, hash uint64, start decision.InteractionID, backwards bool, f func(*decision.Outcome) (bool, error)) error {
	if err := u.image.index.write(); err != nil {
		return err
	}
	it, err := u.image.db.NewIter(&pebble.IterOptions{
		LowerBound: appendIndexKey(nil, kind, u.t.space, hash, start),
		UpperBound: appendIndexKey(nil, kind, u.t.space, hash, u.end),
	})
	if err != nil {
		return err
	}
	defer it.Close()
	first, next := it.First, it.Next
	if backwards {
		first, next = it.Last, it.Prev
	}
	var o decision.Outcome
	for ok := first(); ok; ok = next() {
		id, err := keyID(it.Key(), indexKeySize)
		if err == nil {
			err = u.image.read(u.t.space, id, &o)
		}
		if errors.Is(err, errErased) || err == nil && u.hidden.hides(&o) {
			continue
		}
		if err != nil {
			return corruptRow("history.UndoImport", u.t.ordinal, id, err)
		}
		if u.sized {
			u.bytes += o.Size()
		}
		if goOn, err := f(&o); err != nil || !goOn {
			return err
		}
	}
	return it.Error()
}

// read reads one row into o, with memory of its own.
func (im *image) read(space uint32, id decision.InteractionID, o *decision.Outcome) error {
	value, closer, err := im.db.Get(appendRowKey(nil, space, id))
	if err != nil {
		return fmt.Errorf("the index has it: %w", err)
	}
	defer closer.Close()
	return readRow(string(value), id, o)
}

// takeBack takes an outcome out of the summary that it was counted into.
func (u *undo) takeBack(o *decision.Outcome) error {
	impression := u.impression(o.Type)
	if o.Original != nil || !summaries.IsContact(o, impression) {
		return nil
	}
	return u.t.summaries.Correct(o.CustomerID, o.OfferID, func(rest decision.Summary) (decision.Summary, error) {
		if impression {
			decrement(&rest.Impressions)
		}
		switch o.Class {
		case decision.Positive:
			decrement(&rest.Positives)
		case decision.Negative:
			decrement(&rest.Negatives)
		}
		if rest.LastContactAt == max(o.At, 1) {
			last, err := u.lastContact(o)
			if err != nil {
				return rest, err
			}
			if last > 0 {
				rest.LastContactAt = last
			}
		}
		return rest, nil
	})
}

// lastContact returns the time of the last contact of an outcome's customer with its offer
// that the import did not bring, among the customer's newest outcomes. Where there is none,
// it is what was known when the outcome came; 0: nothing was.
func (u *undo) lastContact(o *decision.Outcome) (int64, error) {
	left, known := u.contacts[o.CustomerID]
	if !known {
		left = map[string]int64{}
		u.contacts[o.CustomerID] = left
		n, most := 0, u.bytes+maxBytes
		err := u.each(kindCustomer, summaries.Hash(o.CustomerID), after(*u.t.floor.Load()), true, func(other *decision.Outcome) (bool, error) {
			if other.CustomerID == o.CustomerID && other.ImportID != u.importID && summaries.IsContact(other, u.impression(other.Type)) {
				left[other.OfferID] = max(left[other.OfferID], other.At, 1)
			}
			n++
			return n < maxLookups && u.bytes < most, nil
		})
		if u.reads += n; err != nil {
			return 0, err
		}
	}
	return cmp.Or(left[o.OfferID], o.Before.LastContactAt), nil
}

func decrement(n *uint32) {
	if *n > 0 { // an eviction may have forgotten what was counted
		*n--
	}
}

// uncount takes a row out of its segment.
func (t *tenant) uncount(id decision.InteractionID) {
	t.segmentOf(id).rows--
	t.rows.Add(-1)
}

func (t *tenant) segmentOf(id decision.InteractionID) *segment {
	return &t.segments[sort.Search(len(t.segments), func(i int) bool { return !t.segments[i].last.Less(id) })]
}
