package history

import (
	"cmp"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// indexKey is a key of the index by customer or by import. Only that of a rejoin has a value.
type indexKey struct {
	kind   byte
	gone   bool // the key is to be deleted
	rejoin bool
	space  uint32
	hash   uint64
	id     decision.InteractionID
}

// appendKeys appends the keys that the indexes have of an interaction.
func appendKeys(keys []indexKey, space uint32, o *decision.Outcome, gone bool) []indexKey {
	keys = append(keys, indexKey{kindCustomer, gone, o.Original != nil, space, summaries.Hash(o.CustomerID), o.ID})
	if o.ImportID != "" {
		keys = append(keys, indexKey{kindImport, gone, o.Original != nil, space, summaries.Hash(o.ImportID), o.ID})
	}
	return keys
}

// addTo sets or deletes the key in a batch.
func (k *indexKey) addTo(b *pebble.Batch) error {
	var op *pebble.DeferredBatchOp
	switch {
	case k.gone:
		op = b.DeleteDeferred(indexKeySize)
	case k.rejoin:
		op = b.SetDeferred(indexKeySize, 1)
		op.Value[0] = 1
	default:
		op = b.SetDeferred(indexKeySize, 0)
	}
	appendIndexKey(op.Key[:0], k.kind, k.space, k.hash, k.id)
	return op.Finish()
}

// atRejoin reports whether an iterator of an index stands on the key of a rejoin.
func atRejoin(it *pebble.Iterator) bool { return len(it.Value()) > 0 }

// compare orders keys as their bytes are ordered, and a deletion after its key.
// Almost always the hashes differ.
func (k *indexKey) compare(o *indexKey) int {
	if k.kind == o.kind && k.space == o.space && k.hash != o.hash {
		if k.hash < o.hash {
			return -1
		}
		return 1
	}
	order := cmp.Or(cmp.Compare(k.kind, o.kind), cmp.Compare(k.space, o.space), k.id.Compare(o.id))
	switch {
	case order != 0 || k.gone == o.gone:
		return order
	case k.gone:
		return 1
	}
	return -1
}

// index gathers keys until there are many. They lie anywhere in the database, and each search
// for a place costs more than a row. In order the next place is near the last one, and the more
// keys there are the nearer it is. Whoever reads the index calls write first.
type index struct {
	store   *Store
	db      *pebble.DB
	running sync.WaitGroup // of writes in the background

	mu       sync.Mutex
	gathered []indexKey
	dropped  []pebble.KeyRange // rows whose keys are gathered for deletion

	writing sync.Mutex
	written []indexKey // memory to gather in again; guarded by writing
}

// indexedTogether is how many keys are gathered: a megabyte.
const indexedTogether = 1 << 15

// add adds the keys of an entry, on the apply goroutine.
func (x *index) add(keys []indexKey) {
	x.mu.Lock()
	x.gathered = append(x.gathered, keys...)
	full := len(x.gathered) >= indexedTogether
	x.mu.Unlock()
	if full {
		x.running.Wait() // the apply goroutine must not run ahead
		x.running.Go(func() { _ = x.write() })
	}
}

// drop deletes rows together with their keys, with the next write. Only the rows say which keys
// they have, so they must not go first.
func (x *index) drop(rows pebble.KeyRange, keys []indexKey) error {
	x.mu.Lock()
	x.gathered, x.dropped = append(x.gathered, keys...), append(x.dropped, rows)
	full := len(x.gathered) >= indexedTogether
	x.mu.Unlock()
	if full {
		return x.write()
	}
	return nil
}

// write brings everything gathered so far into the database. An error is final for the store.
func (x *index) write() error {
	x.writing.Lock()
	defer x.writing.Unlock()
	x.mu.Lock()
	keys, dropped := x.gathered, x.dropped
	x.gathered, x.dropped = x.written[:0], nil
	x.mu.Unlock()
	x.written = keys
	if len(keys) == 0 && len(dropped) == 0 {
		return nil
	}
	slices.SortFunc(keys, func(a, b indexKey) int { return a.compare(&b) })
	b := x.db.NewBatchWithSize(len(keys) * (indexKeySize + 8))
	defer b.Close()
	for i := range keys {
		if err := keys[i].addTo(b); err != nil {
			return x.store.fail(err)
		}
	}
	for _, rows := range dropped {
		if err := b.DeleteRange(rows.Start, rows.End, nil); err != nil {
			return x.store.fail(err)
		}
	}
	if err := b.Commit(pebble.NoSync); err != nil {
		return x.store.fail(err)
	}
	return nil
}
