package summaries

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Reader reads what one customer did, offer by offer. A customer who is not in memory is read
// from disk once, by Open. It is for one goroutine, and its memory is used again.
type Reader struct {
	table    *Table
	customer string
	hash     uint64
	onDisk   bool
	offers   []OfferSummary // of a customer on disk, by offer

	key     diskKey
	numbers []uint64
	record  []byte
}

// Open begins to read a customer of a table, which may be nil. It is false when the table is
// not in use any more.
func (r *Reader) Open(t *Table, customer string) bool {
	r.table, r.customer, r.hash, r.onDisk = t, customer, Hash(customer), false
	if t == nil || !t.disk.Used() {
		return true
	}
	for {
		moved, err := r.read()
		if errors.Is(err, errClosed) {
			return false
		}
		if err != nil {
			t.disk.check(err)
			return true
		}
		if !moved || t.dropped.Load() {
			return true
		}
	}
}

// read copies the summaries of a customer on disk. No lock is held while the disk is read, so
// the customer may have moved into memory meanwhile.
func (r *Reader) read() (moved bool, err error) {
	t := r.table
	r.onDisk = false
	sh := t.shards[shardOf(r.hash)].Load()
	if sh == nil {
		return false, nil
	}
	reused := t.offers.reused.Load()
	sh.mu.RLock()
	r.numbers = sh.records(r.customer, r.numbers[:0])
	sh.mu.RUnlock()
	for _, n := range r.numbers {
		r.key = keyOf(t.space, sh.number, n)
		if r.record, err = t.disk.get(&r.key, r.record[:0]); errors.Is(err, pebble.ErrNotFound) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		in := reader(r.record)
		if in.String() != r.customer {
			continue
		}
		t.disk.reads.Add(1)
		r.onDisk, r.offers = true, r.offers[:0]
		for range in.Count(minSummary) {
			offer, summary := in.Uvarint32(), ReadSummary(&in)
			if id := t.offers.id(offer); id != "" { // forgotten since
				r.offers = append(r.offers, OfferSummary{id, summary})
			}
		}
		slices.SortFunc(r.offers, func(a, b OfferSummary) int { return strings.Compare(a.OfferID, b.OfferID) })
		return t.offers.reused.Load() != reused, in.Close()
	}
	return false, nil
}

// Summary returns what the customer did with an offer; ok is false when nothing is known.
func (r *Reader) Summary(offer string) (summary decision.Summary, ok bool) {
	r.Each(1, func(int) string { return offer }, func(_ int, s decision.Summary) { summary, ok = s, true })
	return summary, ok
}

// Each finds what the customer did with n different offers. It allocates nothing and waits at
// most for the contact that is being applied to the same shard. The functions must not wait.
func (r *Reader) Each(n int, offer func(i int) string, found func(i int, s decision.Summary)) {
	switch {
	case r.table == nil:
	case r.onDisk:
		for i := range n {
			if at, ok := slices.BinarySearchFunc(r.offers, offer(i), func(s OfferSummary, id string) int { return strings.Compare(s.OfferID, id) }); ok {
				found(i, r.offers[at].Summary)
			}
		}
	default:
		r.table.each(r.hash, r.customer, n, offer, found)
	}
}

// Summaries returns what the customer did with every offer, the latest contact first.
func (r *Reader) Summaries() (all []OfferSummary) {
	switch {
	case r.table == nil:
	case r.onDisk:
		all = slices.Clone(r.offers)
	default:
		all = r.table.collect(r.hash, r.customer)
	}
	slices.SortFunc(all, func(a, b OfferSummary) int {
		return cmp.Or(cmp.Compare(b.LastContactAt, a.LastContactAt), cmp.Compare(a.OfferID, b.OfferID))
	})
	return all
}
