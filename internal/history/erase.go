package history

import (
	"context"
	"errors"
	"maps"
	"math"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// hidden are customers who were erased, and imports that were undone, while their rows
// are still on disk: by the hash of the id, the interaction before which nothing is shown.
// It is immutable. A reader takes it before it opens its view of the database: rows that
// are not hidden by it any more are then overwritten there.
type hidden struct {
	customers, imports map[uint64]decision.InteractionID
	exact              map[string]decision.InteractionID // customers who share their hash, by exactKey
}

func exactKey(customer string) string {
	sum := hash.Strong(customer)
	return string(sum[:])
}

// byRow reports whether the index of customers cannot say which rows are hidden.
func (h hidden) byRow() bool { return len(h.imports)+len(h.exact) > 0 }

// hides reports whether an interaction was erased with its customer or its import.
func (h hidden) hides(o *decision.Outcome) bool {
	return len(h.customers) > 0 && o.ID.Less(h.customers[summaries.Hash(o.CustomerID)]) ||
		len(h.exact) > 0 && o.ID.Less(h.exact[exactKey(o.CustomerID)]) ||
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

// set hides the rows of a job, or forgets a job that is done.
func (e *erased) set(j *job, done bool) {
	for {
		old := e.hidden.Load()
		next := hidden{}
		if old != nil {
			next = *old
		}
		switch {
		case j.kind == jobImport:
			next.imports = with(next.imports, j.hash, j.to, done)
		case j.key != "":
			next.exact = with(next.exact, j.key, j.to, done)
		default:
			next.customers = with(next.customers, j.hash, j.to, done)
		}
		if e.hidden.CompareAndSwap(old, &next) {
			return
		}
	}
}

// with returns a changed copy of a map of hidden. A job that is done leaves a later one with its key alone.
func with[K comparable](old map[K]decision.InteractionID, key K, to decision.InteractionID, done bool) map[K]decision.InteractionID {
	next := make(map[K]decision.InteractionID, len(old)+1)
	maps.Copy(next, old)
	if !done {
		next[key] = to
	} else if next[key] == to {
		delete(next, key)
	}
	return next
}

func (e *erased) add(j *job)    { e.set(j, false) }
func (e *erased) remove(j *job) { e.set(j, true) }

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
// were summaries. Without exact, the rows of all ids with the same hash go; see SharesHash.
func (b *Batch) Erase(tenant uint32, customer string, exact bool) (known bool) {
	t := b.image.tenant(tenant)
	if b.err != nil || t == nil {
		return false
	}
	j := job{kind: jobCustomer, space: t.space, to: decision.InteractionID{Index: b.index, Seq: b.seq}, hash: summaries.Hash(customer)}
	if exact {
		j.key = exactKey(customer)
	}
	t.erased.add(&j) // at once: the same entry may undo an import
	b.jobs = append(b.jobs, j)
	known = t.summaries.Forget(customer)
	b.image.disk.CompleteRemovals() // the purge must find them
	return known
}

// SharesHash reports whether there are rows of another id with the hash of a customer. A person who chooses an id
// can make that happen. It reads the rows, so it is not for the apply goroutine. If they are too many, it says yes.
func (s *Store) SharesHash(ctx context.Context, tenant uint32, customer string) (shares bool, err error) {
	im, err := s.acquire()
	if err != nil {
		return false, err
	}
	defer im.done()
	t := im.tenant(tenant)
	if t == nil {
		return false, nil
	}
	if err := im.index.write(); err != nil {
		return false, err
	}
	it, err := im.db.NewIter(&pebble.IterOptions{
		LowerBound: appendCustomerKey(nil, t.space, summaries.Hash(customer), after(*t.floor.Load())),
		UpperBound: appendCustomerKey(nil, t.space, summaries.Hash(customer), decision.InteractionID{Index: math.MaxUint64}),
	})
	if err != nil {
		return false, err
	}
	var o decision.Outcome
	for ok, left := it.First(), 200_000; ok && !shares && err == nil; ok, left = it.Next(), left-1 {
		id, bad := keyID(it.Key(), indexKeySize)
		shares = left == 0 || bad == nil && im.read(t.space, id, &o) == nil && o.CustomerID != customer // it may be dropped meanwhile
		err = s.interrupted(ctx)
	}
	return shares, errors.Join(err, it.Close())
}

// Uncount takes a customer's interactions out of the tenant's count. Erase without exact must follow. Like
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
// rows that are hidden one by one.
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
		if err == nil && hidden.byRow() {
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
