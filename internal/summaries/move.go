package summaries

import (
	"fmt"
	"unsafe"

	"github.com/praetor-engine/praetor/internal/wire"
)

// summariesEach is how many summaries a customer in memory may have on average, as in the
// limits of a tenant.
const summariesEach = 4

// shrink brings the part of the shard that is in memory back into its share after a contact
// of customer c: the customers without a contact for longest go to disk.
func (t *Table) shrink(sh *shard, c uint32) {
	if t.disk == nil {
		return
	}
	customers := share(t.disk.opts.Customers)
	for sh.oldest != c && (sh.customerCount > customers || sh.rowCount > customers*summariesEach) {
		// Without numbers, the shard's customers stay in memory until the next start.
		if sh.next > maxPlace || !t.disk.writable() || !t.spill(sh, sh.oldest, sh.next) {
			return
		}
		sh.next++
	}
}

// room reports whether another customer of a shard may be in memory.
func (t *Table) room(sh *shard) bool {
	customers := share(t.disk.opts.Customers)
	return sh.customerCount < customers && sh.rowCount < customers*summariesEach
}

// refill loads customers as long as there is room, those with the latest contacts first.
func (t *Table) refill() error {
	if !t.disk.Used() {
		return nil
	}
	for i := range t.shards {
		sh := t.shards[i].Load()
		if sh == nil || sh.onDisk.used == 0 || !t.room(sh) {
			continue
		}
		start, end := keyOf(t.space, sh.number, 0), keyOf(t.space, sh.number+1, 0)
		if err := t.disk.each(start, end, true, func(k diskKey, record []byte) (bool, error) {
			t.insert(sh, k, record)
			start = k
			return t.room(sh), nil
		}); err != nil {
			return err
		}
		t.disk.removeRange(start, end)
	}
	return nil
}

// spill moves customer c to disk under a number.
func (t *Table) spill(sh *shard, c uint32, number uint64) bool {
	e := *sh.customers.at(c)
	id := sh.keys.text(e.key, e.keyLen)
	slot := slotHash(id) // now: removeCustomer frees the bytes of id
	t.disk.record = appendRecord(t.disk.record[:0], id, e.offers, sh.rows.dir, e.rows)
	if !t.disk.put(keyOf(t.space, sh.number, number), t.disk.record) {
		return false
	}
	slots := sh.onDisk.grown(1)
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if slots != nil {
		sh.onDisk.slots = slots
	}
	for range e.offers {
		sh.removeRow(c, 0)
	}
	sh.removeCustomer(c)
	sh.onDisk.insert(slot, number)
	sh.rowsOnDisk += int64(e.offers)
	return true
}

// load moves a customer who is on disk into memory, as the one without a contact for longest,
// and returns the number; 0: the customer is not on disk.
func (t *Table) load(sh *shard, customer string) (number uint64) {
	if sh.onDisk.used == 0 {
		return 0
	}
	d := t.disk
	d.numbers = sh.records(customer, d.numbers[:0])
	for _, n := range d.numbers {
		k := keyOf(t.space, sh.number, n)
		var err error
		if d.record, err = d.get(&k, d.record[:0]); !d.check(err) {
			return 0
		}
		if r := reader(d.record); r.String() == customer {
			t.insert(sh, k, d.record)
			d.remove(k)
			return n
		}
	}
	return 0
}

// loadOldest moves the customer on disk without a contact for longest into memory.
func (t *Table) loadOldest(sh *shard) (ok bool) {
	d := t.disk
	var key diskKey
	d.record = d.record[:0]
	err := d.each(keyOf(t.space, sh.number, sh.first), keyOf(t.space, sh.number, sh.next), false, func(k diskKey, record []byte) (bool, error) {
		r := reader(record)
		if sh.onDisk.find(slotHash(r.String()), func(n uint64) bool { return n == k.number() }) == 0 {
			return true, nil // moved while a copy is made
		}
		key, d.record = k, append(d.record, record...)
		return false, nil
	})
	if err == nil && len(d.record) == 0 {
		err = fmt.Errorf("%d of shard %d are missing", sh.onDisk.used, sh.number)
	}
	if !d.check(err) {
		return false
	}
	t.insert(sh, key, d.record)
	d.remove(key)
	sh.first = key.number() + 1
	return true
}

// insert puts the customer of a record into memory, as the one without a contact for longest.
// The record is still there.
func (t *Table) insert(sh *shard, k diskKey, record []byte) {
	r := reader(record)
	id, n := r.String(), r.Count(minSummary)
	sh.reserve(n)
	sh.mu.Lock()
	c := sh.addCustomer(id)
	sh.linkOldest(c)
	for range n {
		offer, summary := r.Uvarint32(), ReadSummary(&r)
		sh.rows.edit(sh.addRow(c, offer)).set(summary)
	}
	sh.onDisk.remove(slotHash(id), k.number())
	sh.rowsOnDisk -= int64(n)
	sh.mu.Unlock()
	if err := r.Close(); err != nil {
		t.disk.check(fmt.Errorf("customer %x: %w", Hash(id), err))
	}
}

// reader reads a record, which must not change meanwhile.
func reader(record []byte) wire.Reader {
	return wire.NewReader(unsafe.String(unsafe.SliceData(record), len(record)))
}
