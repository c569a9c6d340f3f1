package summaries

import (
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// A customer as a record:
//
//	id        string
//	offers    uvarint, and for each of them
//	  offer     its number, uvarint
//	  summary   see AppendSummary
//
// Within a customer nothing depends on the order.

// appendRecord appends the record of a customer whose rows begin with r.
func appendRecord(b []byte, id string, offers uint16, rows frozenPages[row], r uint32) []byte {
	b = wire.AppendUvarint(wire.AppendString(b, id), uint64(offers))
	for ; r != 0; r = rows.at(r).next {
		e := rows.at(r)
		s := e.summary()
		b = AppendSummary(wire.AppendUvarint(b, uint64(e.offer)), &s)
	}
	return b
}

// AppendSummary appends impressions, positives and negatives as uvarints, and the last
// contact as a varint.
func AppendSummary(b []byte, s *decision.Summary) []byte {
	b = wire.AppendUvarint(b, uint64(s.Impressions))
	b = wire.AppendUvarint(b, uint64(s.Positives))
	b = wire.AppendUvarint(b, uint64(s.Negatives))
	return wire.AppendVarint(b, s.LastContactAt)
}

// ReadSummary reads what AppendSummary appended.
func ReadSummary(r *wire.Reader) decision.Summary {
	s := decision.Summary{
		Impressions: r.Uvarint32(), Positives: r.Uvarint32(), Negatives: r.Uvarint32(), LastContactAt: r.Varint(),
	}
	if r.Err() == nil && s.IsZero() {
		r.Fail("summary without a contact")
	}
	return s
}

// minSummary is the size of the shortest summary with its offer's number.
const minSummary = 5

// Loader fills an empty table with what a Capture gave, offers first. Customers on disk are
// there already, and their records name offers by the numbers that these had.
type Loader struct {
	table  *Table
	offers map[uint32]*offer // by their numbers in the records
	disk   bool              // has been read
}

// Loader returns a loader for the table, which nobody reads yet.
func (t *Table) Loader() *Loader { return &Loader{table: t, offers: map[uint32]*offer{}} }

// Offer reads the number and the id of an offer.
func (l *Loader) Offer(r *wire.Reader) {
	number, id := r.Uvarint32(), r.String()
	offers := &l.table.offers
	if r.Err() != nil {
		return
	}
	if id == "" || offers.find(id) != nil || l.offers[number] != nil || l.table.disk.Used() && number < offers.ids.len() {
		r.Fail("offer %q of number %d", id, number)
		return
	}
	if l.table.disk.Used() {
		l.offers[number] = offers.restore(number, id)
	} else {
		l.offers[number] = offers.intern(id)
	}
}

// Customer adds the customer of the next record.
func (l *Loader) Customer(r *wire.Reader) {
	l.readDisk(r)
	id, n := r.String(), r.Count(minSummary)
	if r.Err() != nil {
		return
	}
	hash := Hash(id)
	sh := l.table.shard(hash)
	if n < 1 || n > MostOffersPerCustomer || id == "" || len(id) > MaxCustomerID || sh.findCustomer(id) != 0 {
		r.Fail("customer %q with %d summaries", id, n)
		return
	}
	sh.reserve(n)
	c := sh.customer(id)
	for range n {
		o, summary := l.summary(r, hash)
		if o == nil || sh.findRow(c, o.number) != 0 {
			r.Fail("summaries of customer %q", id)
			return
		}
		sh.rows.edit(sh.addRow(c, o.number)).set(summary)
	}
	l.table.shrink(sh, c)
}

// summary reads a summary and counts it; a nil offer: it cannot be read.
func (l *Loader) summary(r *wire.Reader, customer uint64) (*offer, decision.Summary) {
	o, s := l.offers[r.Uvarint32()], ReadSummary(r)
	if r.Err() != nil || o == nil {
		return nil, s
	}
	o.refs++
	l.table.sum += fingerprint(customer, o.hash, &s)
	return o, s
}

// readDisk finds out which customers are on disk.
func (l *Loader) readDisk(r *wire.Reader) {
	t, again := l.table, l.disk
	if l.disk = true; again || !t.disk.Used() {
		return // what is there later went there from memory
	}
	if err := t.disk.each(keyOf(t.space, 0, 0), keyOf(t.space, Shards, 0), false, func(k diskKey, record []byte) (bool, error) {
		in := reader(record)
		id, n := in.String(), in.Count(minSummary)
		hash := Hash(id)
		for range n {
			if o, _ := l.summary(&in, hash); o == nil {
				in.Fail("record %x names an offer that is not known", k)
			}
		}
		sh := t.shard(hash)
		if slots := sh.onDisk.grown(1); slots != nil {
			sh.onDisk.slots = slots
		}
		sh.onDisk.insert(slotHash(id), k.number())
		sh.rowsOnDisk += int64(n)
		sh.next = k.number() + 1
		return true, in.Close()
	}); err != nil {
		r.Fail("customers on disk: %v", err)
	}
}

// Finish fails when an offer was named that no summary has. Where memory has room for customers
// on disk, they come back.
func (l *Loader) Finish(r *wire.Reader) {
	l.readDisk(r)
	if err := l.table.refill(); err != nil {
		r.Fail("customers on disk: %v", err)
	}
	for number, o := range l.offers {
		if o.refs == 0 {
			r.Fail("offer %d has no summaries", number)
		}
	}
}
