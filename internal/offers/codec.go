package offers

import (
	"maps"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The binary form: a version byte and a count of tenants; of each its id, the first day
// that it keeps, the newest day, its names (id and name, by id), and its series in their
// order: offer, category, channel, and the days, each as the distance to the one before
// and its counts. In groupedVersion the grouped days follow the days of each series: the
// date, a bit for each group that has outcomes, the counts of these, with hasDoubts the doubts,
// with hasTiming the timing, with hasSilent the silences, with hasNeutral the neutral answers, with hasNoes the uncounted noes, and with hasUnjoined the yeses without a decision id.
// It is written only where there are groups, so that older builds read the store below Level.
const version, groupedVersion = 1, 2

// The bits after those of the groups.
const (
	hasDoubts = 1 << (groupCount + iota)
	hasTiming
	hasSilent
	hasNeutral
	hasNoes
	hasUnjoined
)

// The encoded sizes of the smallest of each.
const (
	minTenant  = 5
	minName    = 2
	minSeries  = 4
	minDay     = 4
	minGrouped = 2
)

// Capture is the store as of one moment.
type Capture struct {
	version byte
	tenants []captured
}

type captured struct {
	id           string
	first, today decision.Date
	names        map[string]string
	series       []*series
}

// Capture takes the store by reference.
func (s *Store) Capture() *Capture {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.era++
	c := &Capture{version: version}
	for _, id := range slices.Sorted(maps.Keys(s.tenants)) {
		t := s.tenants[id]
		c.tenants = append(c.tenants, captured{id, t.first, t.today, t.names, slices.Clone(t.series)})
		if t.grouped > 0 {
			c.version = groupedVersion
		}
	}
	return c
}

// Append appends the binary form, the same on every node.
func (c *Capture) Append(b []byte) []byte {
	b = wire.AppendUvarint(append(b, c.version), uint64(len(c.tenants)))
	for i := range c.tenants {
		t := &c.tenants[i]
		b = wire.AppendString(b, t.id)
		b = wire.AppendVarint(wire.AppendVarint(b, int64(t.first)), int64(t.today))
		b = wire.AppendUvarint(b, uint64(len(t.names)))
		for _, offer := range slices.Sorted(maps.Keys(t.names)) {
			b = wire.AppendString(wire.AppendString(b, offer), t.names[offer])
		}
		b = wire.AppendUvarint(b, uint64(len(t.series)))
		for _, one := range t.series {
			if b = one.append(b); c.version == groupedVersion {
				b = one.appendGroups(b)
			}
		}
	}
	return b
}

func (s *series) append(b []byte) []byte {
	for _, v := range [...]string{s.offer, s.category, s.channel} {
		b = wire.AppendString(b, v)
	}
	b = wire.AppendUvarint(b, uint64(len(s.days)))
	last := decision.Date(0)
	for _, d := range s.days {
		b = d.append(wire.AppendVarint(b, int64(d.date-last)))
		last = d.date
	}
	return b
}

func (s *series) appendGroups(b []byte) []byte {
	b = wire.AppendUvarint(b, uint64(len(s.grouped)))
	for _, d := range s.grouped {
		used := uint64(0)
		for group, c := range &d.by {
			if c != (Counts{}) {
				used |= 1 << group
			}
		}
		if d.doubts.silent > 0 {
			used |= hasSilent
		}
		if d.doubts.neutral > 0 {
			used |= hasNeutral
		}
		if d.doubts.uncountedNegatives > 0 {
			used |= hasNoes
		}
		if d.doubts.unjoined > 0 {
			used |= hasUnjoined
		}
		if d.doubts.some() {
			used |= hasDoubts
		}
		if d.timing != (timing{}) {
			used |= hasTiming
		}
		b = wire.AppendUvarint(wire.AppendVarint(b, int64(d.date)), used)
		for _, c := range &d.by {
			if c != (Counts{}) {
				b = c.append(b)
			}
		}
		if used&hasDoubts != 0 {
			b = d.doubts.append(b)
		}
		if used&hasTiming != 0 {
			b = d.timing.append(b)
		}
		if used&hasSilent != 0 {
			b = wire.AppendUvarint(b, uint64(d.doubts.silent))
		}
		if used&hasNeutral != 0 {
			b = wire.AppendUvarint(b, uint64(d.doubts.neutral))
		}
		if used&hasNoes != 0 {
			b = wire.AppendUvarint(b, uint64(d.doubts.uncountedNegatives))
		}
		if used&hasUnjoined != 0 {
			b = wire.AppendUvarint(b, uint64(d.doubts.unjoined))
		}
	}
	return b
}

func (c Counts) append(b []byte) []byte {
	for _, n := range [...]uint32{c.Impressions, c.Responses, c.Positives} {
		b = wire.AppendUvarint(b, uint64(n))
	}
	return b
}

func readCounts(r *wire.Reader) Counts {
	return Counts{uint32(r.Uvarint()), uint32(r.Uvarint()), uint32(r.Uvarint())}
}

// Restore reads what Capture's Append wrote; "" is the empty store.
func Restore(form string) (*Store, error) {
	s := New()
	if form == "" {
		return s, nil
	}
	r := wire.NewReader(form)
	v := r.Byte()
	if v != version && v != groupedVersion {
		r.Fail("want offers of version %d or %d, got %d", version, groupedVersion, v)
	}
	for range r.Count(minTenant) {
		id := strings.Clone(r.String())
		t := &tenant{first: decision.Date(r.Varint()), today: decision.Date(r.Varint()), index: map[place]int{}}
		if n := r.Count(minName); n > 0 {
			t.names = make(map[string]string, n)
			for range n {
				offer := strings.Clone(r.String())
				t.names[offer] = strings.Clone(r.String())
			}
		}
		for range r.Count(minSeries) {
			if t.read(&r); v == groupedVersion {
				t.readGroups(&r, t.series[len(t.series)-1])
			}
		}
		s.tenants[id] = t
	}
	return s, r.Close()
}

func (t *tenant) read(r *wire.Reader) {
	one := &series{place: place{strings.Clone(r.String()), strings.Clone(r.String()), strings.Clone(r.String())}}
	one.hash = one.place.hash()
	date := decision.Date(0)
	n := r.Count(minDay)
	if n == 0 {
		r.Fail("offer %q has no day", one.offer)
	}
	one.days = make([]day, 0, n)
	for range n {
		date += decision.Date(r.Varint())
		d := day{date, readCounts(r)}
		one.days = append(one.days, d)
		t.sum += d.mix(one.hash)
	}
	t.days += n
	t.index[one.place] = len(t.series)
	t.series = append(t.series, one)
}

func (t *tenant) readGroups(r *wire.Reader, one *series) {
	for n := range r.Count(minGrouped) {
		d := &groupedDay{date: decision.Date(r.Varint())}
		if _, found := one.day(d.date); !found || n > 0 && d.date <= one.grouped[n-1].date {
			r.Fail("offer %q has groups of a day that it has not, or out of order", one.offer)
			return
		}
		used := r.Uvarint()
		for group := range d.by {
			if used&(1<<group) != 0 {
				d.by[group] = readCounts(r)
			}
		}
		if used&hasDoubts != 0 {
			d.doubts = readDoubts(r)
		}
		if used&hasTiming != 0 {
			d.timing = readTiming(r)
		}
		if used&hasSilent != 0 {
			d.doubts.silent = uint32(r.Uvarint())
		}
		if used&hasNeutral != 0 {
			d.doubts.neutral = uint32(r.Uvarint())
		}
		if used&hasNoes != 0 {
			d.doubts.uncountedNegatives = uint32(r.Uvarint())
		}
		if used&hasUnjoined != 0 {
			d.doubts.unjoined = uint32(r.Uvarint())
		}
		one.grouped = append(one.grouped, d)
		t.sum += d.sum(one.hash)
		t.grouped++
	}
}

// Digest appends a fingerprint of all that Append writes, without looking at each day;
// nothing of an empty store.
func (s *Store) Digest(b []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(s.tenants)) {
		t := s.tenants[id]
		b = wire.AppendString(b, id)
		for _, v := range [...]uint64{uint64(t.first), uint64(t.today), uint64(len(t.series)), uint64(t.days), t.sum, namesSum(t.names)} {
			b = wire.AppendUint64(b, v)
		}
	}
	return b
}

// namesSum is a fingerprint of names that does not depend on their order.
func namesSum(names map[string]string) (sum uint64) {
	for offer, name := range names {
		h := place{offer: offer, category: name}.hash()
		sum += (h ^ h>>30) * 0xbf58476d1ce4e5b9
	}
	return sum
}
