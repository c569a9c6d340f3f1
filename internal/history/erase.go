package history

import (
	"errors"
	"maps"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// hidden are customers who were erased, and imports that were undone, while their rows
// are still on disk: by the hash of the id, the interaction before which nothing is shown.
// It is immutable. A reader takes it before it opens its view of the database: rows that
// are not hidden by it any more are then overwritten there.
type hidden struct {
	customers, imports map[uint64]decision.InteractionID
}

// hides reports whether an interaction was erased with its customer or its import.
func (h hidden) hides(o *decision.Outcome) bool {
	return len(h.customers) > 0 && o.ID.Less(h.customers[summaries.Hash(o.CustomerID)]) ||
		len(h.imports) > 0 && o.ImportID != "" && o.ID.Less(h.imports[summaries.Hash(o.ImportID)])
}

// erased holds what is hidden of a tenant. The apply goroutine adds and the
// sweeper removes.
type erased struct{ hidden atomic.Pointer[hidden] }

func (e *erased) load() hidden {
	if h := e.hidden.Load(); h != nil {
		return *h
	}
	return hidden{}
}

// change changes a copy of what the job is about, customers or imports.
func (e *erased) change(j *job, f func(map[uint64]decision.InteractionID)) {
	for {
		old := e.hidden.Load()
		next := hidden{}
		if old != nil {
			next = *old
		}
		of := &next.customers
		if j.kind == jobImport {
			of = &next.imports
		}
		if *of = maps.Clone(*of); *of == nil {
			*of = map[uint64]decision.InteractionID{}
		}
		f(*of)
		if e.hidden.CompareAndSwap(old, &next) {
			return
		}
	}
}

// add hides the rows of a job.
func (e *erased) add(j *job) {
	e.change(j, func(h map[uint64]decision.InteractionID) { h[j.hash] = j.to })
}

// remove forgets a job that is done, unless a later one of the same customer or import
// is not.
func (e *erased) remove(j *job) {
	e.change(j, func(h map[uint64]decision.InteractionID) {
		if h[j.hash] == j.to {
			delete(h, j.hash)
		}
	})
}

// erasedOf returns the erased customers of the tenant with a space. A tenant that was
// dropped has none, and nobody asks for them.
func (im *image) erasedOf(space uint32) *erased {
	for _, t := range *im.tenants.Load() {
		if t.space == space {
			return &t.erased
		}
	}
	return &erased{}
}

// Erase forgets a customer: the summaries at once, and all interactions up to this
// entry. These are shown to nobody from the entry on, and are removed from disk in the
// background; they go on being counted, unless Uncount comes first. It reports whether there
// were summaries.
func (b *Batch) Erase(tenant uint32, customer string) (known bool) {
	t := b.image.tenant(tenant)
	if b.err != nil || t == nil {
		return false
	}
	j := job{kind: jobCustomer, space: t.space, to: decision.InteractionID{Index: b.index, Seq: b.seq}, hash: summaries.Hash(customer)}
	t.erased.add(&j) // at once: the same entry may undo an import
	b.jobs = append(b.jobs, j)
	known = t.summaries.Forget(customer)
	b.image.disk.CompleteRemovals() // the purge must find them
	return known
}

// Uncount takes a customer's interactions out of the tenant's count. Erase must follow. Like
// UndoImport it reads from disk, and finds the same however far a node has swept.
func (b *Batch) Uncount(tenant uint32, customer string) {
	t := b.image.tenant(tenant)
	if b.err != nil || t == nil || len(t.segments) == 0 {
		return
	}
	hash, hidden := summaries.Hash(customer), t.erased.load()
	start := after(*t.floor.Load())
	if done := hidden.customers[hash]; start.Less(done) {
		start = done
	}
	for _, k := range b.keys { // of this entry: not on disk yet
		if k == (indexKey{kind: kindCustomer, space: t.space, hash: hash, id: k.id}) && !k.id.Less(start) {
			t.uncount(k.id)
		}
	}
	if start.Index < b.index {
		b.check(b.uncountStored(t, hash, start, hidden))
	}
}

// uncountStored is Uncount for earlier entries. The index is enough, except while it still has
// rows of an import that was undone.
func (b *Batch) uncountStored(t *tenant, hash uint64, start decision.InteractionID, hidden hidden) error {
	if err := b.image.index.write(); err != nil {
		return err
	}
	it, err := b.image.db.NewIter(&pebble.IterOptions{
		LowerBound: appendCustomerKey(nil, t.space, hash, start),
		UpperBound: appendCustomerKey(nil, t.space, hash, decision.InteractionID{Index: b.index}),
	})
	if err != nil {
		return err
	}
	defer it.Close()
	var o decision.Outcome
	for ok := it.First(); ok; ok = it.Next() {
		if atRejoin(it) {
			continue
		}
		id, err := keyID(it.Key(), indexKeySize)
		if err == nil && len(hidden.imports) > 0 {
			if err = b.image.read(t.space, id, &o); errors.Is(err, errErased) || err == nil && hidden.hides(&o) {
				continue
			}
		}
		if err != nil {
			return corruptRow("history.Uncount", t.ordinal, id, err)
		}
		t.uncount(id)
	}
	return it.Error()
}
