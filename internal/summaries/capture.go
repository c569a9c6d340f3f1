package summaries

// Capture is a table as it was at one moment, made without copying what it holds: what is
// written later copies the pages it touches, until the capture is released. It may be read
// on any goroutine.
type Capture struct {
	table  *Table
	offers frozenPages[string]
	shards []shardCapture
}

type shardCapture struct {
	shard                   *shard
	customers               frozenPages[customer]
	rows                    frozenPages[row]
	keys                    frozenPages[unit]
	oldest                  uint32
	customerCount, rowCount int64 // with those on disk
}

// Capture takes a capture. The writer calls it.
func (t *Table) Capture() Capture {
	t.frozen.Add(1)
	c := Capture{table: t, offers: t.offers.ids.freeze()}
	for i := range t.shards {
		if sh := t.shards[i].Load(); sh != nil {
			c.shards = append(c.shards, sh.capture())
		}
	}
	return c
}

func (s *shard) capture() shardCapture {
	s.frozen.Add(1)
	customers, rows := s.size()
	return shardCapture{
		shard: s, customers: s.customers.freeze(), rows: s.rows.freeze(), keys: s.keys.units.freeze(),
		oldest: s.oldest, customerCount: customers, rowCount: rows,
	}
}

// Release lets the table write its pages in place again. It is called once.
func (c *Capture) Release() {
	c.table.frozen.Add(-1)
	for i := range c.shards {
		c.shards[i].shard.frozen.Add(-1)
	}
}

// Counts returns how many customers and summaries there are.
func (c *Capture) Counts() (customers, summaries int64) {
	for i := range c.shards {
		customers += c.shards[i].customerCount
		summaries += c.shards[i].rowCount
	}
	return customers, summaries
}

// Offers calls f with the number and the id of every offer that has summaries.
func (c *Capture) Offers(f func(number uint32, id string)) {
	for k, page := range c.offers {
		for i, id := range page {
			if id != "" {
				f(uint32(k<<pageShift+i), id)
			}
		}
	}
}

// Each calls f with the record of every customer in memory, shard by shard, the one whose last contact
// was applied longest ago first: put in again in this order they are evicted in the same
// order. The record is valid during the call.
func (c *Capture) Each(f func(record []byte) error) error {
	for i := range c.shards {
		if err := c.shards[i].each(f); err != nil {
			return err
		}
	}
	return nil
}

func (c *shardCapture) each(f func(record []byte) error) error {
	var record []byte
	for at := c.oldest; at != 0; {
		e := c.customers.at(at)
		record = appendRecord(record[:0], textAt(c.keys.at(e.key), e.keyLen), e.offers, c.rows, e.rows)
		if err := f(record); err != nil {
			return err
		}
		at = e.newer
	}
	return nil
}

// Digest calls f with numbers that stand for each customer, in the order of eviction. The
// order of a customer's summaries means nothing, so their hashes are added. The writer calls it
// before the next contact: customers on disk are read there.
func (c *Capture) Digest(f func(numbers ...uint64)) error {
	offers := make([]uint64, len(c.offers)<<pageShift)
	c.Offers(func(number uint32, id string) { offers[number] = Hash(id) })
	customer := func(record []byte) error {
		r := reader(record)
		id, n, sum := Hash(r.String()), r.Count(minSummary), uint64(0)
		for range n {
			offer, s := r.Uvarint32(), ReadSummary(&r)
			sum += fingerprint(0, offers[offer], &s)
		}
		f(id, uint64(n), sum)
		return r.Close()
	}
	t := c.table
	for i := range c.shards {
		sh := c.shards[i].shard
		if t.disk.Used() {
			t.disk.wait()
			if err := t.disk.each(keyOf(t.space, sh.number, 0), keyOf(t.space, sh.number+1, 0), false, func(_ diskKey, record []byte) (bool, error) {
				return true, customer(record)
			}); err != nil {
				return err
			}
		}
		if err := c.shards[i].each(customer); err != nil {
			return err
		}
	}
	return nil
}
