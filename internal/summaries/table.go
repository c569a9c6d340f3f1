package summaries

import (
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Limits bound a table. Evictions are the same on every node only where these are.
type Limits struct {
	Customers, Summaries, OffersPerCustomer int64
}

// MostOffersPerCustomer is what a customer's 16-bit count of summaries can hold.
const MostOffersPerCustomer = 1<<16 - 1

// Counters only grow.
type Counters struct {
	EvictedCustomers atomic.Int64
	EvictedSummaries atomic.Int64 // those of evicted customers included
	Untracked        atomic.Int64 // contacts of customers whose id is too long
}

// Table has the summaries of a tenant's customers.
type Table struct {
	shards   [Shards]atomic.Pointer[shard] // made when first needed
	offers   offers
	sum      uint64 // of the summaries' fingerprints; the writer's alone
	counters *Counters
	frozen   atomic.Int32 // captures that share the offers' ids

	disk    *Disk  // nil: every customer is in memory
	space   uint32 // of the table's records there
	dropped atomic.Bool
	before  Reader // the writer's
}

// New returns an empty table that counts in counters. disk may be nil: then every customer is
// in memory. No other table has the same space there.
func New(counters *Counters, disk *Disk, space uint32) *Table {
	t := &Table{counters: counters, disk: disk, space: space}
	t.offers.ids.frozen = &t.frozen
	return t
}

// OfferSummary is what a customer did with one offer.
type OfferSummary struct {
	OfferID string
	decision.Summary
}

// each is Reader.Each for a customer in memory.
func (t *Table) each(hash uint64, customer string, n int, offer func(i int) string, found func(i int, s decision.Summary)) {
	sh := t.shards[shardOf(hash)].Load()
	if sh == nil {
		return
	}
	sh.mu.RLock()
	defer sh.mu.RUnlock()
	c := sh.findCustomer(customer)
	if c == 0 {
		return
	}
	for i, left := 0, sh.customers.at(c).offers; i < n && left > 0; i++ {
		o := t.offers.find(offer(i))
		if o == nil {
			continue
		}
		if r := sh.findRow(c, o.number); r != 0 && !o.dead.Load() {
			found(i, sh.rows.at(r).summary())
			left--
		}
	}
}

// collect copies the summaries of a customer in memory in no particular order.
func (t *Table) collect(hash uint64, customer string) []OfferSummary {
	sh := t.shards[shardOf(hash)].Load()
	if sh == nil {
		return nil
	}
	sh.mu.RLock()
	defer sh.mu.RUnlock()
	c := sh.findCustomer(customer)
	if c == 0 {
		return nil
	}
	e := sh.customers.at(c)
	out := make([]OfferSummary, 0, e.offers)
	for r := e.rows; r != 0; r = sh.rows.at(r).next {
		out = append(out, OfferSummary{t.offers.id(sh.rows.at(r).offer), sh.rows.at(r).summary()})
	}
	return out
}

// Counts returns how many customers and summaries there are, and how many of the customers
// are on disk.
func (t *Table) Counts() (customers, summaries, onDisk int64) {
	for i := range t.shards {
		if sh := t.shards[i].Load(); sh != nil {
			sh.mu.RLock()
			c, s := sh.size()
			customers, summaries, onDisk = customers+c, summaries+s, onDisk+int64(sh.onDisk.used)
			sh.mu.RUnlock()
		}
	}
	return customers, summaries, onDisk
}

// Bytes estimates the memory of the table: docs/operations.md has the figures.
func (t *Table) Bytes() (n int64) {
	for i := range t.shards {
		if sh := t.shards[i].Load(); sh != nil {
			sh.mu.RLock()
			n += 62*sh.customerCount + 48*sh.rowCount + 8*int64(len(sh.onDisk.slots))
			sh.mu.RUnlock()
		}
	}
	return n
}

// Drop ends the table: its records on disk go, too.
func (t *Table) Drop() {
	t.dropped.Store(true)
	if t.disk.Used() {
		t.disk.removeRange(keyOf(t.space, 0, 0), keyOf(t.space, Shards, 0))
	}
}

// Sum returns a fingerprint of all summaries, the same whatever their order. It is counted
// with every contact, so asking costs nothing. The writer calls it.
func (t *Table) Sum() uint64 { return t.sum }

// IsContact reports whether an outcome is a contact of its customer with its offer: an
// impression or a positive or negative response. Anything else (an offer not presented,
// deferred, expired) changes no summary, and neither does an outcome without an offer or a
// customer.
func IsContact(o *decision.Outcome, impression bool) bool {
	return o.OfferID != "" && o.CustomerID != "" && (impression || o.Class != decision.Neutral)
}

// summaryOf returns the summary of an outcome's customer with its offer. It is for the goroutine that records.
func (t *Table) summaryOf(o *decision.Outcome) decision.Summary {
	t.before.Open(t, o.CustomerID)
	before, _ := t.before.Summary(o.OfferID)
	t.before.customer = "" // part of the log's entry
	return before
}

// Record applies one outcome to the summary of its customer with its offer and
// returns the summary as it was before.
func (t *Table) Record(o *decision.Outcome, impression bool, limits *Limits) decision.Summary {
	if !IsContact(o, impression) {
		return t.summaryOf(o)
	}
	if len(o.CustomerID) > MaxCustomerID {
		t.counters.Untracked.Add(1)
		return decision.Summary{}
	}
	hash := Hash(o.CustomerID)
	sh := t.shard(hash)
	t.load(sh, o.CustomerID)
	sh.reserve(1)
	offer := t.offers.intern(o.OfferID)
	c, r, before := t.count(sh, hash, offer, o, impression)
	t.evict(sh, c, r, limits)
	t.shrink(sh, c)
	return before
}

// count adds the contact to the summary, and returns where that is and what it was.
func (t *Table) count(sh *shard, hash uint64, offer *offer, o *decision.Outcome, impression bool) (c, r uint32, before decision.Summary) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	c = sh.customer(o.CustomerID)
	r = sh.findRow(c, offer.number)
	if r == 0 {
		r = sh.addRow(c, offer.number)
		offer.refs++
	} else {
		t.sum -= sh.rows.at(r).fingerprint(hash, offer)
	}
	before = sh.rows.at(r).summary()
	sh.count(r, o.Class, impression, o.At)
	t.sum += sh.rows.at(r).fingerprint(hash, offer)
	return c, r, before
}

// shard returns the shard of a hash, made when missing.
func (t *Table) shard(hash uint64) *shard {
	p := &t.shards[shardOf(hash)]
	if sh := p.Load(); sh != nil {
		return sh
	}
	p.Store(newShard(uint8(shardOf(hash))))
	return p.Load()
}

// evict brings the shard back into its share of the limits after a contact of
// customer c in row r, which stay. First the customer's row with the oldest
// contact goes, then whole customers, the one whose last contact was applied
// longest ago first.
func (t *Table) evict(sh *shard, c, r uint32, limits *Limits) {
	for int64(sh.customers.at(c).offers) > limits.OffersPerCustomer {
		sh.mu.Lock()
		t.removeRow(sh, c, t.beforeOldest(sh, c, r))
		sh.mu.Unlock()
		t.counters.EvictedSummaries.Add(1)
	}
	for {
		customers, summaries := sh.size()
		if customers <= share(limits.Customers) && summaries <= share(limits.Summaries) {
			return
		}
		if sh.onDisk.used > 0 && !t.loadOldest(sh) || sh.oldest == c {
			return
		}
		sh.mu.Lock()
		n := t.removeCustomer(sh, sh.oldest)
		sh.mu.Unlock()
		t.counters.EvictedCustomers.Add(1)
		t.counters.EvictedSummaries.Add(n)
	}
}

// removeRow takes out the row of customer c that follows prev, the first one when
// prev is 0.
func (t *Table) removeRow(sh *shard, c, prev uint32) {
	e := sh.customers.at(c)
	hash := Hash(sh.keys.text(e.key, e.keyLen))
	old := sh.removeRow(c, prev)
	t.sum -= old.fingerprint(hash, t.offers.number[old.offer])
	t.offers.release(old.offer)
}

// removeCustomer takes out a customer with all summaries and returns how many these
// were.
func (t *Table) removeCustomer(sh *shard, c uint32) (summaries int64) {
	for ; sh.customers.at(c).rows != 0; summaries++ {
		t.removeRow(sh, c, 0)
	}
	sh.removeCustomer(c)
	return summaries
}

// share is one shard's part of a limit.
func share(limit int64) int64 { return (limit + Shards - 1) / Shards }

// beforeOldest returns the row before the one of customer c with the oldest
// contact, leaving out row keep; equal times go by the offer's id.
func (t *Table) beforeOldest(sh *shard, c, keep uint32) (prev uint32) {
	var oldest, before uint32
	for r := sh.customers.at(c).rows; r != 0; before, r = r, sh.rows.at(r).next {
		if r == keep {
			continue
		}
		if oldest == 0 || t.older(sh.rows.at(r), sh.rows.at(oldest)) {
			oldest, prev = r, before
		}
	}
	return prev
}

func (t *Table) older(a, b *row) bool {
	if a.lastContactAt != b.lastContactAt {
		return a.lastContactAt < b.lastContactAt
	}
	return *t.offers.ids.at(a.offer) < *t.offers.ids.at(b.offer)
}

// Forget removes a customer's summaries and reports whether there were any.
func (t *Table) Forget(customer string) bool {
	hash := Hash(customer)
	sh := t.shards[shardOf(hash)].Load()
	if sh == nil {
		return false
	}
	t.load(sh, customer)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	c := sh.findCustomer(customer)
	if c == 0 {
		return false
	}
	t.removeCustomer(sh, c)
	return true
}

// Correct replaces the summary of a customer with an offer, if there is one, by what f makes
// of it. It is no contact: the customer is evicted when it would have been. A summary without
// a contact goes, and so does a customer without a summary.
func (t *Table) Correct(customer, offer string, f func(decision.Summary) (decision.Summary, error)) error {
	hash := Hash(customer)
	sh := t.shards[shardOf(hash)].Load()
	if sh == nil {
		return nil
	}
	number := t.load(sh, customer)
	c := sh.findCustomer(customer)
	if c == 0 {
		return nil
	}
	err := t.correct(sh, hash, c, offer, f)
	if number != 0 && sh.findCustomer(customer) != 0 {
		t.spill(sh, c, number) // in its old place among those on disk
	}
	return err
}

func (t *Table) correct(sh *shard, hash uint64, c uint32, offer string, f func(decision.Summary) (decision.Summary, error)) error {
	o := t.offers.find(offer)
	if o == nil {
		return nil
	}
	r := sh.findRow(c, o.number)
	if r == 0 {
		return nil
	}
	now, err := f(sh.rows.at(r).summary())
	if err != nil {
		return err
	}
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if now.Impressions == 0 && now.Positives == 0 && now.Negatives == 0 {
		if t.removeRow(sh, c, sh.before(c, r)); sh.customers.at(c).rows == 0 {
			sh.removeCustomer(c)
		}
		return nil
	}
	t.sum -= sh.rows.at(r).fingerprint(hash, o)
	sh.rows.edit(r).set(now)
	t.sum += sh.rows.at(r).fingerprint(hash, o)
	return nil
}
