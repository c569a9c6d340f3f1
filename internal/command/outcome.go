package command

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The binary form of an outcome, the same in the log and in the history:
//
//	outage     optional: the byte markOutage
//	off        optional: the byte markSilenceOff
//	lost       optional: the byte markLost
//	amendment  optional: the byte markAmendment, then see appendAmendment
//	original   optional: the byte markOriginal, then see appendOriginal
//	whole      optional, after an original: the byte markWhole, then its family and its two rows
//	channel    optional: the byte markChannel, then the decision's channel, length-prefixed
//	unassigned optional: the byte markUnassigned
//	seen       optional: the byte markSeen, then see AppendSeen
//	decided    optional: the byte markTime, then the decision's time as a varint
//	flags      1 byte   bit 0: conversion value present; bits 1–2: direction;
//	                    bit 3: what the decision adds is present; bit 4: joined;
//	                    bit 5: an import's id is present; bit 6: provisional;
//	                    bit 7: the decision's silence counted before
//	type, customer, offer, category, channel, placement, model, decision,
//	idempotency key     length-prefixed strings
//	at         varint   Unix milliseconds
//	value      8 bytes  only when flagged
//	attributes, context each a row: count, then per field
//	                    name, kind byte, and 8 bytes (number), 1 byte (boolean),
//	                    a string (text, member) or nothing (empty set)
//	family     length-prefixed, and the offer's attributes, a row; only when flagged
//	import     length-prefixed; only when flagged
//	counted    see AppendCounted; only when flagged
const (
	flagValue       = 1
	flagDecided     = 8
	flagJoined      = 16
	flagImport      = 32
	flagProvisional = 64
	flagCounted     = 128
	directionShift  = 1
	directionMask   = 3
	// The marks cannot be flags: no direction has the number 3.
	markTime       = directionMask << directionShift
	markUnassigned = markTime | 1
	markSeen       = markTime | 8
	markOriginal   = markTime | 16
	markChannel    = markTime | 32
	markWhole      = markTime | 64
	markOutage     = markTime | 128
	markSilenceOff = markTime | 128 | 1
	markLost       = markTime | 32 | 1
	markAmendment  = markTime | 64 | 1
	// The flags of an original.
	originalByContact = 1
	originalShown     = 2
)

// LevelDecided is the level of the builds that read the time of an outcome's decision.
const LevelDecided = 9

// LevelUnassigned is the level of the builds that read whether an experiment made an outcome's decision.
const LevelUnassigned = 13

// LevelSeen is the level of the builds that read the customer's history as a ranking saw it.
const LevelSeen = 13

// LevelRejoin is the level from which a node joins the outcomes that came while it was away.
const LevelRejoin = 14

// LevelChannel is the level of the builds that read the channel of an outcome's decision.
const LevelChannel = 14

// LevelOutage is the level from which decisions that were made in an outage of writes are left out.
const LevelOutage = 15

// LevelSilenceOff is the level of the builds that read that an outcome came while no silence was recorded.
const LevelSilenceOff = 15

// LevelSilenceLost is the level of the builds that read that the silence of an outcome's decision is lost.
const LevelSilenceLost = 18

// LevelAmendment is the level from which models do not learn the fields that an outcome adds to its decision.
const LevelAmendment = 16

// minFieldSize is the encoded size of the shortest field: an empty name and its
// kind.
const minFieldSize = 2

// AppendOutcome appends the outcome as its sender knows it: without what
// applying it adds (ID, Class, Before).
func AppendOutcome(b []byte, o *decision.Outcome) []byte {
	if o.InOutage {
		b = append(b, markOutage)
	}
	if o.SilenceOff {
		b = append(b, markSilenceOff)
	}
	if o.SilenceLost {
		b = append(b, markLost)
	}
	if o.Amendment != nil {
		b = appendAmendment(append(b, markAmendment), o.Amendment)
	}
	if o.Original != nil {
		b = appendOriginal(append(b, markOriginal), o.Original)
	}
	if o.OtherChannel {
		b = wire.AppendString(append(b, markChannel), o.DecidedChannel)
	}
	if o.Unassigned {
		b = append(b, markUnassigned)
	}
	if o.Seen.Known {
		b = AppendSeen(append(b, markSeen), &o.Seen)
	}
	if o.Decided != 0 {
		b = wire.AppendVarint(append(b, markTime), int64(o.Decided))
	}
	flags := byte(o.Direction) << directionShift
	if o.HasValue {
		flags |= flagValue
	}
	if decided(o) {
		flags |= flagDecided
	}
	if o.Joined {
		flags |= flagJoined
	}
	if o.ImportID != "" {
		flags |= flagImport
	}
	if o.Provisional {
		flags |= flagProvisional
	}
	if o.Counted != nil {
		flags |= flagCounted
	}
	b = append(b, flags)
	for _, s := range [...]string{
		o.Type, o.CustomerID, o.OfferID, o.CategoryID, o.ChannelID, o.PlacementID,
		o.ModelID, o.DecisionID, o.IdempotencyKey,
	} {
		b = wire.AppendString(b, s)
	}
	b = wire.AppendVarint(b, o.At)
	if o.HasValue {
		b = wire.AppendFloat(b, o.ConversionValue)
	}
	b = AppendRow(b, o.Attributes)
	b = AppendRow(b, o.Context)
	if decided(o) {
		b = AppendRow(wire.AppendString(b, o.Family), o.OfferAttributes)
	}
	if o.ImportID != "" {
		b = wire.AppendString(b, o.ImportID)
	}
	if o.Counted != nil {
		b = AppendCounted(b, o.Counted)
	}
	return b
}

// appendAmendment appends the three lists of names, each with its count, and the replaced values, a row.
func appendAmendment(b []byte, a *decision.Amendment) []byte {
	for _, names := range [...][]string{a.Added, a.AddedToOffer, a.Changed} {
		b = wire.AppendUvarint(b, uint64(len(names)))
		for _, name := range names {
			b = wire.AppendString(b, name)
		}
	}
	return AppendRow(b, a.Replaced)
}

func readAmendment(r *wire.Reader) *decision.Amendment {
	a := &decision.Amendment{}
	for _, names := range [...]*[]string{&a.Added, &a.AddedToOffer, &a.Changed} {
		for range r.Count(1) {
			*names = append(*names, r.String())
		}
	}
	a.Replaced = ReadRow(r, nil)
	return a
}

// appendOriginal appends index and place of the id as uvarints, model, offer, category and channel, the
// class and flags as a byte each, Shown as a varint if flagged, the summary, and the earlier kinds.
func appendOriginal(b []byte, o *decision.Original) []byte {
	b = wire.AppendUvarint(wire.AppendUvarint(b, o.ID.Index), uint64(o.ID.Seq))
	for _, s := range [...]string{o.ModelID, o.OfferID, o.CategoryID, o.ChannelID} {
		b = wire.AppendString(b, s)
	}
	flags := byte(0)
	if o.ByContact {
		flags = originalByContact
	}
	if b = append(b, byte(o.Class)); o.Shown == 0 {
		b = append(b, flags)
	} else {
		b = wire.AppendVarint(append(b, flags|originalShown), int64(o.Shown))
	}
	if b = AppendKinds(AppendSummary(b, &o.Before), o.Earlier); o.Whole {
		b = AppendRow(AppendRow(wire.AppendString(append(b, markWhole), o.Family), o.Attributes), o.OfferAttributes)
	}
	return b
}

func readOriginal(r *wire.Reader) *decision.Original {
	o := &decision.Original{
		ID:      decision.InteractionID{Index: r.Uvarint(), Seq: uint32(r.Uvarint())},
		ModelID: r.String(), OfferID: r.String(), CategoryID: r.String(), ChannelID: r.String(),
		Class: decision.Classification(r.Byte()),
	}
	flags := r.Byte()
	if flags > originalByContact|originalShown {
		r.Fail("unknown flags %#x of an original", flags)
	}
	if flags&originalShown != 0 {
		o.Shown = decision.Time(r.Varint())
	}
	o.ByContact, o.Before, o.Earlier = flags&originalByContact != 0, ReadSummary(r), ReadKinds(r)
	return o
}

// AppendKinds appends kinds of outcomes: a count, then type and class of each.
func AppendKinds(b []byte, kinds []decision.OutcomeKind) []byte {
	b = wire.AppendUvarint(b, uint64(len(kinds)))
	for _, k := range kinds {
		b = append(wire.AppendString(b, k.Type), byte(k.Class))
	}
	return b
}

// ReadKinds reads what AppendKinds wrote.
func ReadKinds(r *wire.Reader) (kinds []decision.OutcomeKind) {
	for range r.Count(2) {
		kinds = append(kinds, decision.OutcomeKind{Type: r.String(), Class: decision.Classification(r.Byte())})
	}
	return kinds
}

// AppendCounted appends a decision whose silence counted: its time as a varint, the offer's id
// and category, and the offer's attributes, a row.
func AppendCounted(b []byte, c *decision.Counted) []byte {
	b = wire.AppendString(wire.AppendString(wire.AppendVarint(b, c.At), c.OfferID), c.CategoryID)
	return AppendRow(b, c.OfferAttributes)
}

// ReadCounted reads what AppendCounted wrote.
func ReadCounted(r *wire.Reader) *decision.Counted {
	return &decision.Counted{At: r.Varint(), OfferID: r.String(), CategoryID: r.String(), OfferAttributes: ReadRow(r, nil)}
}

// AppendSeen appends the two summaries of a history that is known.
func AppendSeen(b []byte, s *decision.Seen) []byte {
	return AppendSummary(AppendSummary(b, &s.Offer), &s.Counted)
}

// ReadSeen reads what AppendSeen wrote.
func ReadSeen(r *wire.Reader) decision.Seen {
	return decision.Seen{Known: true, Offer: ReadSummary(r), Counted: ReadSummary(r)}
}

// AppendSummary appends the last contact as a varint and, if there was one, impressions, positives
// and negatives as uvarints.
func AppendSummary(b []byte, s *decision.Summary) []byte {
	if b = wire.AppendVarint(b, s.LastContactAt); s.IsZero() {
		return b
	}
	for _, n := range [...]uint32{s.Impressions, s.Positives, s.Negatives} {
		b = wire.AppendUvarint(b, uint64(n))
	}
	return b
}

// ReadSummary reads what AppendSummary wrote.
func ReadSummary(r *wire.Reader) (s decision.Summary) {
	if s.LastContactAt = r.Varint(); !s.IsZero() {
		s.Impressions, s.Positives, s.Negatives = uint32(r.Uvarint()), uint32(r.Uvarint()), uint32(r.Uvarint())
	}
	return s
}

// decided reports whether the outcome has what only a decision adds.
func decided(o *decision.Outcome) bool { return o.Family != "" || len(o.OfferAttributes) > 0 }

// ReadOutcome reads an outcome into o, reusing the memory of its rows. The
// strings of o share memory with the reader's input.
func ReadOutcome(r *wire.Reader, o *decision.Outcome) {
	attributes, context, offer := o.Attributes[:0], o.Context[:0], o.OfferAttributes[:0]
	flags, decidedAt := r.Byte(), int64(0)
	inOutage := flags == markOutage
	if inOutage {
		flags = r.Byte()
	}
	silenceOff := flags == markSilenceOff
	if silenceOff {
		flags = r.Byte()
	}
	silenceLost := flags == markLost
	if silenceLost {
		flags = r.Byte()
	}
	var amendment *decision.Amendment
	if flags == markAmendment {
		amendment, flags = readAmendment(r), r.Byte()
	}
	var original *decision.Original
	if flags == markOriginal {
		if original, flags = readOriginal(r), r.Byte(); flags == markWhole {
			original.Whole, original.Family, original.Attributes, original.OfferAttributes = true, r.String(), ReadRow(r, nil), ReadRow(r, nil)
			flags = r.Byte()
		}
	}
	otherChannel, channel := flags == markChannel, ""
	if otherChannel {
		channel, flags = r.String(), r.Byte()
	}
	unassigned := flags == markUnassigned
	if unassigned {
		flags = r.Byte()
	}
	var seen decision.Seen
	if flags == markSeen {
		seen, flags = ReadSeen(r), r.Byte()
	}
	if flags == markTime {
		decidedAt, flags = r.Varint(), r.Byte()
	}
	if flags&markTime == markTime {
		r.Fail("unknown direction in the flags %#x", flags)
	}
	*o = decision.Outcome{
		Type: r.String(), CustomerID: r.String(), OfferID: r.String(), CategoryID: r.String(),
		ChannelID: r.String(), PlacementID: r.String(), ModelID: r.String(), DecisionID: r.String(),
		IdempotencyKey: r.String(), At: r.Varint(),
		Direction: decision.Direction(flags >> directionShift & directionMask), Joined: flags&flagJoined != 0,
		Provisional: flags&flagProvisional != 0, Decided: decision.Time(decidedAt), Unassigned: unassigned, Seen: seen, Original: original,
		OtherChannel: otherChannel, DecidedChannel: channel, InOutage: inOutage, SilenceOff: silenceOff, SilenceLost: silenceLost, Amendment: amendment,
	}
	if flags&flagValue != 0 {
		o.HasValue, o.ConversionValue = true, r.Float()
	}
	o.Attributes = ReadRow(r, attributes)
	o.Context = ReadRow(r, context)
	if flags&flagDecided != 0 {
		o.Family = r.String()
		o.OfferAttributes = ReadRow(r, offer)
	}
	if flags&flagImport != 0 {
		o.ImportID = r.String()
	}
	if flags&flagCounted != 0 {
		o.Counted = ReadCounted(r)
	}
}

// AppendRow appends a feature row.
func AppendRow(b []byte, row decision.Row) []byte {
	b = wire.AppendUvarint(b, uint64(len(row)))
	for i := range row {
		f := &row[i]
		b = wire.AppendString(b, f.Name)
		b = append(b, byte(f.Kind))
		switch f.Kind {
		case decision.Number:
			b = wire.AppendFloat(b, f.Num)
		case decision.Bool:
			b = wire.AppendBool(b, f.Num != 0)
		case decision.Text, decision.Member:
			b = wire.AppendString(b, f.Text)
		}
	}
	return b
}

// ReadRow reads a feature row, appending to dst.
func ReadRow(r *wire.Reader, dst decision.Row) decision.Row {
	n := r.Count(minFieldSize)
	dst = slices.Grow(dst, n)
	for range n {
		f := decision.Field{Name: r.String(), Kind: decision.ValueKind(r.Byte())}
		switch f.Kind {
		case decision.Number:
			f.Num = r.Float()
		case decision.Bool:
			if r.Bool() {
				f.Num = 1
			}
		case decision.Text, decision.Member:
			f.Text = r.String()
		case decision.EmptySet:
		default:
			r.Fail("unknown kind of value %d", f.Kind)
			return dst
		}
		dst = append(dst, f)
	}
	return dst
}
