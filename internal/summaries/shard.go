package summaries

import (
	"math"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

// Shards is the number of shards of a table. Evictions go by shard, so it is part
// of the replicated behaviour and must never change.
const Shards = 64

func shardOf(hash uint64) int { return int(hash >> 58) }

// shard holds the summaries of the customers whose hash falls into it:
//
//	byCustomer: hash of the id ─▶ customers[c] ─▶ keys (the id)
//	                              │ rows ─▶ rows[r] ─next─▶ rows[r'] …
//	byOffer: hash of (c, offer number) ──────▶ rows[r]
//
// Customers are linked from the oldest to the newest contact applied. Place 0 of
// customers and rows is unused and means none. The apply goroutine is the only
// writer; it holds the lock for the few hundred nanoseconds of one contact.
type shard struct {
	mu         sync.RWMutex
	byCustomer index
	byOffer    index
	customers  pages[customer]
	rows       pages[row]
	keys       arena

	// Customers on disk are not in the tables above. A lower number was without a contact for
	// longer, and all of them for longer than those in memory.
	onDisk      index // by the hash of the id: the number of the record
	rowsOnDisk  int64
	first, next uint64 // numbers are from first on and below next
	number      uint8  // of the shard

	oldest, newest          uint32
	freeCustomer, freeRow   uint32 // chains through newer and next
	customerCount, rowCount int64

	frozen atomic.Int32 // captures that share pages
}

// customer is 20 bytes.
type customer struct {
	key          uint32 // place of the id
	keyLen       uint16
	offers       uint16 // how many rows
	rows         uint32 // first of them
	older, newer uint32
}

// row is one customer × offer summary, 32 bytes.
type row struct {
	customer, offer, next             uint32
	impressions, positives, negatives uint32
	lastContactAt                     int64
}

func (r *row) summary() decision.Summary {
	return decision.Summary{Impressions: r.impressions, Positives: r.positives, Negatives: r.negatives, LastContactAt: r.lastContactAt}
}

func (r *row) set(s decision.Summary) {
	r.impressions, r.positives, r.negatives, r.lastContactAt = s.Impressions, s.Positives, s.Negatives, s.LastContactAt
}

// fingerprint returns a hash of the summary of a customer, by the hash of the id, with
// an offer.
func (r *row) fingerprint(customer uint64, o *offer) uint64 {
	s := r.summary()
	return fingerprint(customer, o.hash, &s)
}

func fingerprint(customer, offer uint64, s *decision.Summary) uint64 {
	h := hash.Mix(customer ^ hash.Mix(offer^hash.Mix(uint64(s.Impressions)<<32|uint64(s.Positives))))
	return hash.Mix(h ^ hash.Mix(uint64(s.Negatives)^hash.Mix(uint64(s.LastContactAt))))
}

func newShard(number uint8) *shard {
	s := &shard{number: number, first: 1, next: 1}
	s.customers.frozen, s.rows.frozen, s.keys.units.frozen = &s.frozen, &s.frozen, &s.frozen
	s.customers.add()
	s.rows.add()
	return s
}

func rowHash(customer, offer uint32) uint64 { return hash.Local(uint64(customer)<<32 | uint64(offer)) }

func (s *shard) findCustomer(id string) uint32 {
	return uint32(s.byCustomer.find(slotHash(id), func(c uint64) bool {
		e := s.customers.at(uint32(c))
		return int(e.keyLen) == len(id) && s.keys.text(e.key, e.keyLen) == id
	}))
}

func (s *shard) findRow(customer, offer uint32) uint32 {
	return uint32(s.byOffer.find(rowHash(customer, offer), func(r uint64) bool {
		e := s.rows.at(uint32(r))
		return e.customer == customer && e.offer == offer
	}))
}

// reserve makes room for one more customer and for more rows. The writer does the long
// part, a rehash, before it locks readers out.
func (s *shard) reserve(more int) {
	customers, rows := s.byCustomer.grown(1), s.byOffer.grown(more)
	if customers == nil && rows == nil {
		return
	}
	s.mu.Lock()
	if customers != nil {
		s.byCustomer.slots = customers
	}
	if rows != nil {
		s.byOffer.slots = rows
	}
	s.mu.Unlock()
}

// size returns how many customers and summaries there are, those on disk included.
func (s *shard) size() (customers, summaries int64) {
	return s.customerCount + int64(s.onDisk.used), s.rowCount + s.rowsOnDisk
}

// records appends the numbers of the records on disk that may be of a customer, none of one in
// memory.
func (s *shard) records(id string, numbers []uint64) []uint64 {
	if s.onDisk.used == 0 || s.findCustomer(id) != 0 {
		return numbers
	}
	s.onDisk.find(slotHash(id), func(n uint64) bool {
		numbers = append(numbers, n)
		return false
	})
	return numbers
}

// customer returns the place of a customer, made when new, as the newest.
func (s *shard) customer(id string) uint32 {
	c := s.findCustomer(id)
	if c == 0 {
		c = s.addCustomer(id)
	} else if c != s.newest {
		s.unlink(c)
	} else {
		return c
	}
	s.customers.edit(c).older = s.newest
	if s.newest != 0 {
		s.customers.edit(s.newest).newer = c
	} else {
		s.oldest = c
	}
	s.newest = c
	return c
}

// linkOldest links a customer that is not linked as the oldest.
func (s *shard) linkOldest(c uint32) {
	s.customers.edit(c).newer = s.oldest
	if s.oldest != 0 {
		s.customers.edit(s.oldest).older = c
	} else {
		s.newest = c
	}
	s.oldest = c
}

func (s *shard) addCustomer(id string) uint32 {
	c := s.freeCustomer
	if c != 0 {
		s.freeCustomer = s.customers.at(c).newer
	} else {
		c = s.customers.add()
	}
	*s.customers.edit(c) = customer{key: s.keys.put(id), keyLen: uint16(len(id))}
	s.byCustomer.insert(slotHash(id), uint64(c))
	s.customerCount++
	return c
}

func (s *shard) unlink(c uint32) {
	e := s.customers.edit(c)
	if e.older != 0 {
		s.customers.edit(e.older).newer = e.newer
	} else {
		s.oldest = e.newer
	}
	if e.newer != 0 {
		s.customers.edit(e.newer).older = e.older
	} else {
		s.newest = e.older
	}
	e.older, e.newer = 0, 0
}

// addRow makes the summary of a customer with an offer.
func (s *shard) addRow(c, offer uint32) uint32 {
	r := s.freeRow
	if r != 0 {
		s.freeRow = s.rows.at(r).next
	} else {
		r = s.rows.add()
	}
	e := s.customers.edit(c)
	*s.rows.edit(r) = row{customer: c, offer: offer, next: e.rows}
	e.rows = r
	e.offers++
	s.byOffer.insert(rowHash(c, offer), uint64(r))
	s.rowCount++
	return r
}

// before returns the row of customer c that r follows, 0 when it is the first.
func (s *shard) before(c, r uint32) (prev uint32) {
	for at := s.customers.at(c).rows; at != r; at = s.rows.at(at).next {
		prev = at
	}
	return prev
}

// removeRow takes out the row of customer c that follows prev, the first one
// when prev is 0.
func (s *shard) removeRow(c, prev uint32) row {
	r := s.customers.at(c).rows
	if prev != 0 {
		r = s.rows.at(prev).next
	}
	old := *s.rows.at(r)
	if prev != 0 {
		s.rows.edit(prev).next = old.next
	} else {
		s.customers.edit(c).rows = old.next
	}
	s.customers.edit(c).offers--
	s.byOffer.remove(rowHash(c, old.offer), uint64(r))
	*s.rows.edit(r) = row{next: s.freeRow}
	s.freeRow = r
	s.rowCount--
	return old
}

// removeCustomer takes out a customer that has no rows left.
func (s *shard) removeCustomer(c uint32) {
	s.unlink(c)
	e := *s.customers.at(c)
	s.byCustomer.remove(slotHash(s.keys.text(e.key, e.keyLen)), uint64(c))
	s.keys.remove(e.key, int(e.keyLen))
	*s.customers.edit(c) = customer{newer: s.freeCustomer}
	s.freeCustomer = c
	s.customerCount--
}

// count adds one contact to a row.
func (s *shard) count(r uint32, class decision.Classification, impression bool, at int64) {
	e := s.rows.edit(r)
	if impression {
		increment(&e.impressions)
	}
	switch class {
	case decision.Positive:
		increment(&e.positives)
	case decision.Negative:
		increment(&e.negatives)
	}
	// 0 means never, so the epoch itself and what was before it count as 1 ms
	// after it.
	e.lastContactAt = max(e.lastContactAt, at, 1)
}

// increment counts up to what fits and stays there.
func increment(n *uint32) {
	if *n < math.MaxUint32 {
		*n++
	}
}
