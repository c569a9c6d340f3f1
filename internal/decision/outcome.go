package decision

import (
	"cmp"
	"encoding/base32"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/hash"
)

// InteractionID names one recorded outcome by its place in the log: the entry
// and the outcome's position in it. It is unique, ordered by time of recording,
// and the same on every node.
type InteractionID struct {
	Index uint64 // log index of the entry
	Seq   uint32 // position within the entry
}

// Less orders ids by recording.
func (id InteractionID) Less(o InteractionID) bool {
	return id.Index < o.Index || (id.Index == o.Index && id.Seq < o.Seq)
}

// Compare orders ids as Less does.
func (id InteractionID) Compare(o InteractionID) int {
	return cmp.Or(cmp.Compare(id.Index, o.Index), cmp.Compare(id.Seq, o.Seq))
}

// IsZero reports whether the id is unset; the log starts at index 1.
func (id InteractionID) IsZero() bool { return id.Index == 0 }

// IDEncoding is Crockford's base 32 in lower case: its order is the byte order,
// so ids sort as text as they do as numbers.
var IDEncoding = base32.NewEncoding("0123456789abcdefghjkmnpqrstvwxyz").WithPadding(base32.NoPadding)

// InteractionPrefix starts the text of every interaction id.
const InteractionPrefix = "int_"

// String returns the id as the API shows it.
func (id InteractionID) String() string {
	return string(id.Append(make([]byte, 0, len(InteractionPrefix)+20)))
}

// Append appends the id's text to dst.
func (id InteractionID) Append(dst []byte) []byte {
	var raw [12]byte
	binary.BigEndian.PutUint64(raw[:8], id.Index)
	binary.BigEndian.PutUint32(raw[8:], id.Seq)
	return IDEncoding.AppendEncode(append(dst, InteractionPrefix...), raw[:])
}

// ParseInteractionID reads an id's text.
func ParseInteractionID(s string) (InteractionID, bool) {
	rest, ok := strings.CutPrefix(s, InteractionPrefix)
	if !ok {
		return InteractionID{}, false
	}
	raw, err := IDEncoding.DecodeString(rest)
	if err != nil || len(raw) != 12 {
		return InteractionID{}, false
	}
	return InteractionID{binary.BigEndian.Uint64(raw[:8]), binary.BigEndian.Uint32(raw[8:])}, true
}

// Hash returns a well-mixed 64-bit hash of the id (FNV-1a over its 12 bytes,
// big endian). It decides the holdout of a training: Hash() % 5 == 0.
func (id InteractionID) Hash() uint64 {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, 12), id.Index)
	return hash.Of(binary.BigEndian.AppendUint32(b, id.Seq))
}

// Outcome is something a customer did (or did not do) with an offer.
type Outcome struct {
	ID             InteractionID // set when applied
	CustomerID     string
	OfferID        string
	CategoryID     string
	ChannelID      string
	PlacementID    string
	ModelID        string // the model that made the decision
	DecisionID     string
	Type           string // key of an outcome type
	IdempotencyKey string
	Direction      Direction
	Class          Classification // resolved from the outcome type when applied
	At             int64          // Unix milliseconds
	// ConversionValue is in the tenant's currency; HasValue is true for a value of 0.
	ConversionValue float64
	HasValue        bool
	Attributes      Row // the customer's, and of a joined decision its context
	Context         Row
	OfferAttributes Row // the offer's own
	// Family is that of the model that made the decision; empty: not known.
	Family string
	// ImportID names the import that the outcome came with, by which it can be undone.
	ImportID string
	// Joined: what the outcome did not bring came from its decision.
	Joined bool
	// Unassigned: the joined decision got its model from no experiment. The request named the model or no
	// customer, or the champion answered for a challenger. It is set only while some experiment is active.
	Unassigned bool
	// InOutage: the joined decision was made while its node took no writes, and its family learns from
	// silence. Other such decisions have lost their answers, so this one is in no rate.
	InOutage bool
	// SilenceOff: no model of the joined decision's family learned from silence when the outcome came.
	// So the decisions of that time without an answer are not in the history.
	SilenceOff bool
	// SilenceLost: the decision was not found, and had the customer been silent, that would not be recorded,
	// though its family learns from silence. In a rejoin it describes the Original.
	SilenceLost bool
	// Decided is when a joined decision was made whose id does not say that; 0: not known. See DecidedAt.
	Decided Time
	// OtherChannel: the joined decision has another channel than the outcome, DecidedChannel. That is
	// empty only where the decision's silence counts.
	OtherChannel   bool
	DecidedChannel string
	// Amendment is set where a joined outcome brought other inputs than its decision had.
	Amendment *Amendment
	// Before is the customer's history with the offer as it stood before this
	// outcome; set when applied.
	Before Summary
	// Seen is the history when the joined decision was made. See History.
	Seen Seen
	// Earlier has the outcomes that the decision had before this one, each kind once;
	// set when applied, it lets every model see whether this one is its first label.
	Earlier []OutcomeKind
	// ByContact: the figures of offers count it on the day of its impression; set when applied. An undo
	// needs it, as the outcome may be older than that way to count.
	ByContact bool
	// Shown is, of a yes or a no, when its decision had its latest impression; set when applied. 0: not known.
	Shown Time

	// Provisional: no outcome of the decision came yet, and models that learn from silence
	// count it as a negative until one does. Such an outcome is in no history.
	Provisional bool
	// Counted is set when that happened to the outcome's decision before.
	Counted *Counted
	// Original is set in a rejoin: the outcome is recorded already, without its decision, and the
	// deciding node sends it again with the decision. It is no further interaction.
	Original *Original
}

// Original is how an outcome was recorded while the node that decided did not answer.
type Original struct {
	ID                                      InteractionID
	ModelID, OfferID, CategoryID, ChannelID string // as the client sent them
	Class                                   Classification
	ByContact                               bool
	Shown                                   Time
	Before                                  Summary
	Earlier                                 []OutcomeKind

	// Whole: it has the fields below too, so a model can take back what it learned from the outcome.
	Whole                       bool
	Family                      string
	Attributes, OfferAttributes Row
}

// LevelWhole is the level of the log from which an Original is whole, and imports are rejoined too.
const LevelWhole = 15

// AsRecorded returns the outcome that a rejoin repeats. It has no attributes unless the Original is whole.
func (o *Outcome) AsRecorded() Outcome {
	r := o.Original
	recorded := Outcome{
		ID: r.ID, Type: o.Type, Class: r.Class, ByContact: r.ByContact, Shown: r.Shown, At: o.At, CustomerID: o.CustomerID, DecisionID: o.DecisionID, Family: o.Family,
		ModelID: r.ModelID, OfferID: r.OfferID, CategoryID: r.CategoryID, ChannelID: r.ChannelID, Before: r.Before, Earlier: r.Earlier, ImportID: o.ImportID,
		SilenceLost: o.SilenceLost,
	}
	if r.Whole {
		recorded.Family, recorded.Attributes, recorded.Context, recorded.OfferAttributes = r.Family, r.Attributes, o.Context, r.OfferAttributes
	}
	return recorded
}

// Unjoined reports whether the outcome was reported of a decision, and recorded without it.
func (o *Outcome) Unjoined() bool { return !o.Joined && o.DecisionID != "" && o.Type != NoResponse }

// MayRejoin reports whether a node that remembers the outcome's decision is to send it again, at a level of the log.
func (o *Outcome) MayRejoin(level uint8) bool {
	return o.Unjoined() && (o.ImportID == "" || level >= LevelWhole)
}

func cloneKinds(kinds []OutcomeKind) []OutcomeKind {
	kinds = slices.Clone(kinds)
	for i := range kinds {
		kinds[i].Type = strings.Clone(kinds[i].Type)
	}
	return kinds
}

// Counted is a decision whose silence counted provisionally, with the offer that it counted for.
type Counted struct {
	At              int64 // when the decision was made, Unix milliseconds
	OfferID         string
	CategoryID      string
	OfferAttributes Row
}

// Clone returns a copy that shares no memory: outcomes that are read from a log alias its bytes.
func (o *Outcome) Clone() *Outcome {
	c := *o
	for _, s := range []*string{
		&c.CustomerID, &c.OfferID, &c.CategoryID, &c.ChannelID, &c.PlacementID, &c.ModelID, &c.DecisionID, &c.Type, &c.IdempotencyKey, &c.Family, &c.ImportID, &c.DecidedChannel,
	} {
		*s = strings.Clone(*s)
	}
	c.Attributes, c.Context, c.OfferAttributes = o.Attributes.Clone(), o.Context.Clone(), o.OfferAttributes.Clone()
	c.Earlier = cloneKinds(o.Earlier)
	if o.Amendment != nil {
		c.Amendment = o.Amendment.clone()
	}
	if o.Original != nil {
		r := *o.Original
		r.ModelID, r.OfferID, r.CategoryID, r.ChannelID = strings.Clone(r.ModelID), strings.Clone(r.OfferID), strings.Clone(r.CategoryID), strings.Clone(r.ChannelID)
		r.Earlier = cloneKinds(r.Earlier)
		r.Family, r.Attributes, r.OfferAttributes = strings.Clone(r.Family), r.Attributes.Clone(), r.OfferAttributes.Clone()
		c.Original = &r
	}
	if o.Counted != nil {
		n := *o.Counted
		n.OfferID, n.CategoryID, n.OfferAttributes = strings.Clone(n.OfferID), strings.Clone(n.CategoryID), n.OfferAttributes.Clone()
		c.Counted = &n
	}
	return &c
}

// CountedAlready reports whether the outcome is a silence that counted provisionally. With byOffer it
// must have counted for the same offer: a late impression may have named another.
func (o *Outcome) CountedAlready(byOffer bool) bool {
	return o.Type == NoResponse && o.Counted != nil && (!byOffer || o.Counted.OfferID == o.OfferID)
}

// Silence returns what counted of the outcome's decision, for which Counted is set: that nobody
// answered.
func (o *Outcome) Silence() Outcome {
	s := *o
	s.Type, s.Class, s.At, s.Original = NoResponse, Neutral, o.Counted.At, nil
	s.OfferID, s.CategoryID, s.OfferAttributes = o.Counted.OfferID, o.Counted.CategoryID, o.Counted.OfferAttributes
	s.Seen.Offer = o.Seen.Counted
	if o.OtherChannel {
		s.ChannelID = o.DecidedChannel
	}
	if a := o.Amendment; a != nil {
		s.Context, s.Amendment = AppendMerged(nil, o.Context, a.Replaced), &Amendment{Added: a.Added}
	}
	return s
}

// Unanswered is Silence for a decision whose answers are all undone. It is part of no import.
func (o *Outcome) Unanswered() Outcome {
	s := o.Silence()
	s.Earlier, s.ImportID = slices.DeleteFunc(slices.Clone(o.Earlier), OutcomeKind.Answers), ""
	return s
}

// History returns the customer's history with the offer that models learn from, and as of when: what the
// score saw, if that is known. Before may have the decision's own impression, whose age gives the label away.
func (o *Outcome) History() (history *Summary, at int64) {
	if decided, ok := o.DecidedAt(); ok && o.Seen.Known {
		return &o.Seen.Offer, int64(decided)
	}
	return &o.Before, o.At
}

// DecidedAt returns when the outcome's decision was made, to the second. It is known of joined
// outcomes, except those with a client's id from before level 9 of the log.
func (o *Outcome) DecidedAt() (at Time, ok bool) {
	if !o.Joined {
		return 0, false
	}
	if o.Decided != 0 {
		return o.Decided / 1000 * 1000, true
	}
	id, ok := ParseDecisionID(o.DecisionID)
	return Time(id.Seconds) * 1000, ok
}

// Means reports whether the outcome means a family's decision with its id: several families may use a client's id.
func (o *Outcome) Means(family string) bool {
	_, unique := ParseDecisionID(o.DecisionID)
	return unique || o.Family == "" || o.Family == family
}

// Answered reports whether an earlier outcome of the decision answered it, or its end in silence
// was recorded.
func (o *Outcome) Answered() bool { return slices.ContainsFunc(o.Earlier, OutcomeKind.Answers) }

// FollowsNoes reports whether the decision had answers, and all were noes of the customer.
func (o *Outcome) FollowsNoes() bool {
	return o.Answered() && !slices.ContainsFunc(o.Earlier, func(k OutcomeKind) bool { return k.Class == Positive || k.Type == NoResponse })
}

// Follows reports whether an earlier outcome of the decision had one of the types.
func (o *Outcome) Follows(types []string) bool {
	return slices.ContainsFunc(o.Earlier, func(k OutcomeKind) bool { return slices.Contains(types, k.Type) })
}

// OutcomeKind is an outcome's type with what it meant when it was applied.
type OutcomeKind struct {
	Type  string
	Class Classification
}

// Answers reports whether such an outcome answers a decision.
func (k OutcomeKind) Answers() bool { return k.Class != Neutral || k.Type == NoResponse }

// NoResponse is the type of the outcome that the engine records of a decision whose
// reward window ended in silence.
const NoResponse = "no_response"

// Lost reports that the outcome names a decision of the engine that no node remembered:
// its features are missing, and had the customer been silent, nobody would know.
func (o *Outcome) Lost() bool {
	if o.Joined || o.DecisionID == "" {
		return false
	}
	_, ok := ParseDecisionID(o.DecisionID)
	return ok
}

// Size is about the bytes that the outcome takes as text. Escapes in JSON can make them six times as many.
// It decides where an undo pauses, so a change needs a new level of the log.
func (o *Outcome) Size() int {
	n := 200
	for _, row := range [...]Row{o.Attributes, o.Context, o.OfferAttributes} {
		for i := range row {
			n += len(row[i].Name) + len(row[i].Text) + 16
		}
	}
	return n
}
