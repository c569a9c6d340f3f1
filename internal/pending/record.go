package pending

import (
	"math"
	"strings"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// A decision in a chunk is its own bytes and references to parts that others share: the
// model, the names of the features, each offer with its attributes. A chunk has each part
// once. The bytes of the decision:
//
//	flags     1 byte    see below
//	id        7 bytes   the random part of an id of this node, else length-prefixed
//	at        uvarint   Unix milliseconds
//	model     ref       tenant's number and id, model, family, variant, experiment, channel,
//	                    version, and the key's id if there is one
//	customer  length-prefixed
//	names     ref       of the features: count, then each name and its kind
//	values    of the features, in their order, see appendValue
//	offers    uvarint, then for each a ref (id, category, attributes) and its
//	          propensity (4 bytes, see packedState)
//	histories see appendHistories; older builds wrote none
//
// A ref is the place of the part in the chunk, 3 bytes, little endian.
const (
	flagOwnID   = 1 // the id is one that this node made
	flagLabeled = 2 // an outcome labelled the decision
	flagCounted = 4 // its silence counts provisionally
	oneComing   = 8 // the bits of allComing count the outcomes that are on their way
	allComing   = 15 * oneComing
	flagOutage  = 128 // see outage.go
	refSize     = 3
	ownIDSize   = 7
	maxChunk    = 1 << (8 * refSize)
)

// record is the memory in which a decision is encoded before it goes to its chunk.
type record struct {
	body  []byte
	refs  []int // places in body of the references to parts
	parts []byte
	ends  []int // of each part
	steps decision.Time
}

func (r *record) encode(d *Decision, node uint32) {
	r.body, r.refs, r.parts, r.ends = r.body[:0], r.refs[:0], r.parts[:0], r.ends[:0]
	r.steps = d.Steps
	if id, ok := decision.ParseDecisionID(d.ID); ok && id.Node == node && id.Seconds == uint32(d.At/1000) {
		r.body = append(r.body, flagOwnID)
		r.body = wire.AppendUint64(r.body, id.Random)[:1+ownIDSize]
	} else {
		r.body = wire.AppendString(append(r.body, 0), d.ID)
	}
	r.body = wire.AppendUvarint(r.body, uint64(d.At))

	r.parts = wire.AppendUvarint(r.parts, uint64(d.Tenant))
	r.parts = wire.AppendString(r.parts, d.TenantID)
	r.parts = wire.AppendString(r.parts, d.ModelID)
	r.parts = wire.AppendString(r.parts, d.Family)
	r.parts = wire.AppendString(r.parts, d.Variant)
	r.parts = wire.AppendString(r.parts, d.ExperimentID)
	r.parts = wire.AppendString(r.parts, d.ChannelID)
	r.parts = wire.AppendUvarint(r.parts, d.Version)
	if d.KeyID != "" {
		r.parts = wire.AppendString(r.parts, d.KeyID)
	}
	r.refer()

	r.body = wire.AppendString(r.body, d.CustomerID)
	r.parts = wire.AppendUvarint(r.parts, uint64(len(d.Row)))
	for i := range d.Row {
		r.parts = append(wire.AppendString(r.parts, d.Row[i].Name), byte(d.Row[i].Kind))
	}
	r.refer()
	for i := range d.Row {
		r.body = appendValue(r.body, &d.Row[i])
	}

	r.body = wire.AppendUvarint(r.body, uint64(len(d.Offers)))
	for i := range d.Offers {
		o := &d.Offers[i]
		r.parts = command.AppendRow(wire.AppendString(wire.AppendString(r.parts, o.ID), o.CategoryID), o.Attributes)
		r.refer()
		bits := math.Float32bits(float32(o.Propensity))
		r.body = append(r.body, byte(bits), byte(bits>>8), byte(bits>>16), byte(bits>>24))
	}
	r.body = appendHistories(r.body, d.Offers)
}

// refer ends a part and leaves room for the reference to it.
func (r *record) refer() {
	r.ends = append(r.ends, len(r.parts))
	r.refs = append(r.refs, len(r.body))
	r.body = append(r.body, 0, 0, 0)
}

// room is how many bytes the record takes at most.
func (r *record) room() int { return len(r.body) + len(r.parts) + (len(r.ends)+1)*maxHead }

// maxHead bounds the head of an item in a chunk.
const maxHead = 4

// maxWhole bounds the numbers that are written as such: half of them fit a varint of 7
// bytes.
const maxWhole = 1 << 47

// appendValue appends a feature's value: a text with its length, a boolean as a byte, a
// whole number as twice its zig-zag form, any other as 1 and its 8 bytes.
func appendValue(b []byte, f *decision.Field) []byte {
	switch f.Kind {
	case decision.Number:
		if whole := int64(f.Num); float64(whole) == f.Num && whole > -maxWhole && whole < maxWhole && (whole != 0 || !math.Signbit(f.Num)) {
			return wire.AppendUvarint(b, uint64(whole<<1^whole>>63)<<1)
		}
		return wire.AppendUint64(append(b, 1), math.Float64bits(f.Num))
	case decision.Bool:
		return wire.AppendBool(b, f.Num != 0)
	case decision.Text, decision.Member:
		return wire.AppendString(b, f.Text)
	}
	return b
}

func readValue(r *wire.Reader, f *decision.Field) {
	switch f.Kind {
	case decision.Number:
		v := r.Uvarint()
		if v&1 == 1 {
			f.Num = r.Float()
			return
		}
		v >>= 1
		f.Num = float64(int64(v>>1) ^ -int64(v&1))
	case decision.Bool:
		if r.Bool() {
			f.Num = 1
		}
	case decision.Text, decision.Member:
		f.Text = r.String()
	case decision.EmptySet:
	default:
		r.Fail("unknown kind of value %d", f.Kind)
	}
}

// view reads a decision that lies in a chunk.
type view struct {
	chunk *chunk
	place int // in the chunk
	flags byte
	at    decision.Time
	body  wire.Reader // what follows the time

	random   uint64 // of an id that this node made
	clientID string

	tenant   uint32
	tenantID string
	model    wire.Reader // what follows the tenant's id
}

// viewOf reads the head of the decision at a place. Its strings share the chunk's memory,
// which changes when the chunk is used again.
func viewOf(c *chunk, at int) view {
	v := view{chunk: c, place: at, body: wire.NewReader(c.item(at))}
	if v.flags = v.body.Byte(); v.flags&flagOwnID != 0 {
		for shift := 0; shift < 8*ownIDSize; shift += 8 {
			v.random |= uint64(v.body.Byte()) << shift
		}
	} else {
		v.clientID = v.body.String()
	}
	v.at = decision.Time(v.body.Uvarint())
	v.model = v.part()
	v.tenant, v.tenantID = uint32(v.model.Uvarint()), v.model.String()
	return v
}

// family returns the family of the model that decided; it shares the chunk's memory.
func (v *view) family() string {
	model := v.model
	_ = model.String()
	return model.String()
}

// customer returns the decision's customer. The view must not have been read further than its head.
func (v view) customer() string { return v.body.String() }

// madeBy reports whether a key chose the decision's id.
func (v *view) madeBy(keyID string) bool { return keyID != "" && v.keyID() == keyID }

// keyID returns Decision.KeyID; it shares the chunk's memory.
func (v *view) keyID() string {
	model := v.model
	for range 5 { // model, family, variant, experiment, channel
		_ = model.String()
	}
	model.Uvarint()
	if model.Len() == 0 {
		return ""
	}
	return model.String()
}

// part reads a reference and returns a reader of what it refers to.
func (v *view) part() wire.Reader {
	at := int(v.body.Byte()) | int(v.body.Byte())<<8 | int(v.body.Byte())<<16
	if v.body.Err() != nil || at >= len(v.chunk.data) {
		v.body.Fail("a reference to byte %d of %d", at, len(v.chunk.data))
		return wire.NewReader("")
	}
	return wire.NewReader(v.chunk.item(at))
}

// appendID appends the decision's id to dst.
func (v *view) appendID(dst []byte, node uint32) []byte {
	if v.flags&flagOwnID == 0 {
		return append(dst, v.clientID...)
	}
	return decision.DecisionID{Node: node, Seconds: uint32(v.at / 1000), Random: v.random}.Append(dst)
}

// match reads the decision with one of its offers: the named one, the first without a
// name. ok is false when it has no such offer. The match has its own memory.
func (v *view) match(offerID string, node uint32) (m Match, ok bool) {
	counted := -1
	if v.flags&flagCounted != 0 {
		counted = v.ranking().counted()
	}
	m = Match{
		ID: string(v.appendID(nil, node)), TenantID: strings.Clone(v.tenantID), Tenant: v.tenant, At: v.at, InOutage: v.flags&flagOutage != 0,
		ModelID: strings.Clone(v.model.String()), Family: strings.Clone(v.model.String()),
		Variant: strings.Clone(v.model.String()), ExperimentID: strings.Clone(v.model.String()),
		ChannelID: strings.Clone(v.model.String()), Version: v.model.Uvarint(),
	}
	m.CustomerID = strings.Clone(v.body.String())
	names := v.part()
	row := make(decision.Row, names.Count(2))
	for i := range row {
		row[i] = decision.Field{Name: names.String(), Kind: decision.ValueKind(names.Byte())}
		readValue(&v.body, &row[i])
	}
	m.Row = row.Clone()
	n := v.body.Count(entrySize)
	entries := v.body.Offset()
	for i := range n {
		offer := v.part()
		state := readState(&v.body)
		id, category := offer.String(), offer.String()
		if i == counted {
			attributes := offer
			m.Counted = &decision.Counted{
				At: int64(v.at), OfferID: strings.Clone(id), CategoryID: strings.Clone(category), OfferAttributes: command.ReadRow(&attributes, nil).Clone(),
			}
		}
		if !ok && (offerID == "" || id == offerID) {
			m.OfferID, m.Propensity = strings.Clone(id), float64(state.unpack().propensity)
			m.CategoryID = strings.Clone(category)
			m.Offer = command.ReadRow(&offer, nil).Clone()
			m.Seen = v.seen(entries, n, i, counted)
			ok = offer.Err() == nil
		}
		if ok && i >= counted {
			return m, v.body.Err() == nil
		}
	}
	return m, false
}
