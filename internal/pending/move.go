package pending

import (
	"cmp"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The decisions of a tenant that moves to another cluster go there node by node, in Parts parts.
// Of each decision: whether it was labelled and counted, its window, id, time, model, family,
// variant, experiment, version, customer and channel, its features, and its offers. With the
// flag movedHistories, their histories follow.
const movedHistories = 0x80

// movedOutage stands for flagOutage, whose bit that is.
const movedOutage = 0x40

// Parts is in how many parts the decisions of a tenant are read.
const Parts = shardCount

// LevelPages is the level of the builds that send a part in pages.
const LevelPages = 27

// pageBytes is the size from which a page ends.
const pageBytes = 1 << 20

// Cursor is where a page of a part begins. The zero Cursor is before the first page, and after the last.
type Cursor struct {
	started   int64 // of the store; after a restart the part begins again
	chunk, at uint64
}

// Append appends the cursor for another node.
func (c Cursor) Append(b []byte) []byte {
	return wire.AppendUvarint(wire.AppendUvarint(wire.AppendVarint(b, c.started), c.chunk), c.at)
}

// ReadCursor reads what Append wrote.
func ReadCursor(r *wire.Reader) Cursor { return Cursor{r.Varint(), r.Uvarint(), r.Uvarint()} }

// AppendTenant appends the decisions of a tenant that lie in one part, from the oldest of each
// window on. With a cursor it appends one page, and moves the cursor.
func (s *Store) AppendTenant(b []byte, tenantID string, part int, page *Cursor) []byte {
	var from Cursor
	started := s.clock.start.UnixNano()
	if page != nil {
		if page.started == started {
			from = *page
		}
		*page = Cursor{}
	}
	sh := &s.shards[part%Parts]
	sh.mu.Lock()
	defer sh.mu.Unlock()
	for _, c := range sh.chunksFrom(from.chunk) {
		for at := c.next; at < len(c.data); {
			shared, _, to := c.head(at)
			if !shared && (c.serial > from.chunk || uint64(at) >= from.at) {
				if v := viewOf(c.chunk, at); v.tenantID == tenantID && sh.knows(&v, c.chunk, at) {
					if b = v.appendAll(b, c.window, s.node); page != nil && len(b) >= pageBytes {
						*page = Cursor{started, c.serial, uint64(to)}
						return b
					}
				}
			}
			at = to
		}
	}
	return b
}

type queuedChunk struct {
	*chunk
	window decision.Time
}

// chunksFrom returns the chunks in the order in which they were added, from a serial number on.
func (sh *shard) chunksFrom(serial uint64) (all []queuedChunk) {
	for _, q := range sh.queues {
		for _, c := range q.chunks {
			if c.serial >= serial {
				all = append(all, queuedChunk{c, q.window})
			}
		}
	}
	slices.SortFunc(all, func(a, b queuedChunk) int { return cmp.Compare(a.serial, b.serial) })
	return all
}

// knows reports whether a decision is the latest of its family with its id, and was not erased.
func (sh *shard) knows(v *view, c *chunk, at int) bool {
	_, ok := sh.indexed(sh.keyOf(v), place{c.slot, uint32(at)})
	return ok
}

func (v *view) appendAll(b []byte, window decision.Time, node uint32) []byte {
	flags := len(b)
	b = append(b, v.flags&(flagLabeled|flagCounted))
	if v.flags&flagOutage != 0 {
		b[flags] |= movedOutage
	}
	b = wire.AppendUvarint(b, uint64(window))
	b = wire.AppendBytes(b, v.appendID(nil, node))
	b = wire.AppendUvarint(b, uint64(v.at))
	for range 5 { // model, family, variant, experiment, channel
		b = wire.AppendString(b, v.model.String())
	}
	b = wire.AppendUvarint(b, v.model.Uvarint())
	b = wire.AppendString(b, v.body.String())
	names := v.part()
	row := make(decision.Row, names.Count(2))
	for i := range row {
		row[i] = decision.Field{Name: names.String(), Kind: decision.ValueKind(names.Byte())}
		readValue(&v.body, &row[i])
	}
	b = command.AppendRow(b, row)
	n := v.body.Count(entrySize)
	b = wire.AppendUvarint(b, uint64(n))
	for range n {
		offer := v.part()
		state := readState(&v.body)
		b = wire.AppendString(wire.AppendString(b, offer.String()), offer.String())
		b = command.AppendRow(wire.AppendFloat(b, float64(state)), command.ReadRow(&offer, nil))
	}
	if v.body.Len() > 0 {
		b[flags] |= movedHistories
	}
	return append(b, v.body.Rest()...)
}

// Moved is a decision that came from another cluster.
type Moved struct {
	Decision
	flags byte
}

// ReadMoved reads what AppendTenant wrote; here the tenant has another number.
func ReadMoved(form string, tenant uint32, tenantID string) ([]Moved, error) {
	var all []Moved
	r := wire.NewReader(form)
	for r.Err() == nil && r.Len() > 0 {
		d := Moved{flags: r.Byte()}
		d.Tenant, d.TenantID = tenant, tenantID
		d.Window, d.ID, d.At = decision.Time(r.Uvarint()), r.String(), decision.Time(r.Uvarint())
		d.ModelID, d.Family, d.Variant, d.ExperimentID, d.ChannelID = r.String(), r.String(), r.String(), r.String(), r.String()
		d.Version, d.CustomerID = r.Uvarint(), r.String()
		d.Row = command.ReadRow(&r, nil)
		for range r.Count(11) {
			o := Offer{ID: r.String(), CategoryID: r.String(), Propensity: r.Float(), Attributes: command.ReadRow(&r, nil)}
			if math.Abs(o.Propensity) > math.MaxFloat32 { // it is stored in 32 bits
				r.Fail("a propensity of %v", o.Propensity)
			}
			d.Offers = append(d.Offers, o)
		}
		if d.flags&movedHistories != 0 {
			d.flags &^= movedHistories
			readHistories(&r, len(d.Offers), func(rank int, history decision.Summary) { d.Offers[rank].History = history })
		}
		all = append(all, d)
	}
	return all, r.Close()
}

// Append appends the decision as AppendTenant does.
func (d *Moved) Append(b []byte) []byte {
	b = wire.AppendUvarint(append(b, d.flags|movedHistories), uint64(d.Window))
	b = wire.AppendUvarint(wire.AppendString(b, d.ID), uint64(d.At))
	for _, s := range [...]string{d.ModelID, d.Family, d.Variant, d.ExperimentID, d.ChannelID} {
		b = wire.AppendString(b, s)
	}
	b = command.AppendRow(wire.AppendString(wire.AppendUvarint(b, d.Version), d.CustomerID), d.Row)
	b = wire.AppendUvarint(b, uint64(len(d.Offers)))
	for i := range d.Offers {
		o := &d.Offers[i]
		b = command.AppendRow(wire.AppendFloat(wire.AppendString(wire.AppendString(b, o.ID), o.CategoryID), o.Propensity), o.Attributes)
	}
	return appendHistories(b, d.Offers)
}

// Moved decisions come in any order, and a queue ends in order. So each of these parts of a window
// has its own queue, and silence is late by one part at most.
const movedSpans = 32

// Take remembers decisions that came from another cluster, but for those that are known.
// It reports whether there was no room for some.
func (s *Store) Take(all []Moved) (full bool) {
	now := s.Now()
	for i := range all {
		if d := &all[i]; !s.has(&d.Decision) {
			d.Steps = max(now.Steps, d.At-now.Steady()) // one with a date in the future counts as made now
			flags := d.flags &^ movedOutage
			if flags != d.flags {
				flags |= flagOutage
			}
			if !s.remember(&d.Decision, flags, 1+max(d.At-d.Steps, now.Steady()-d.Window)/max(d.Window/movedSpans, 1)) {
				full = true
			}
		}
	}
	return full
}

func (s *Store) has(d *Decision) (ok bool) {
	s.mark(d.Tenant, d.TenantID, d.ID, func(v view, _ *byte) { ok = ok || v.family() == d.Family })
	return ok
}
