package contextual

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn/encode"
	"github.com/praetor-engine/praetor/internal/wire"
)

// document is the whole learned state. The API shows it as JSON; its binary form
// has the same fields in the same order after a version byte.
type document struct {
	Outcomes        uint64         `json:"outcomes"`
	Due             uint64         `json:"due"`             // outcomes at which the prior is learned next
	Attributes      []attributeDoc `json:"attributes"`      // the customer's, in order of arrival
	OfferAttributes []attributeDoc `json:"offerAttributes"` // alike
	Factors         [][]float64    `json:"factors"`         // see prior
	Traits          []rowDoc       `json:"traits"`          // the rows of the offers' attributes; the first is shared by all
	Offers          []offerDoc     `json:"offers"`          // by ascending id
}

// attributeDoc is an input with the numbers of its features.
type attributeDoc struct {
	Name    string     `json:"name"`
	Missing int32      `json:"missing,omitempty"`
	Number  int32      `json:"number,omitempty"`
	Count   uint64     `json:"count,omitempty"` // of its numbers
	Sample  []float64  `json:"sample,omitempty"`
	Knots   []float64  `json:"knots,omitempty"`
	Values  []valueDoc `json:"values,omitempty"` // in order of arrival
}

type valueDoc struct {
	Value   string `json:"value"`
	Feature int32  `json:"feature"`
}

// rowDoc is a row: information, weights and sums by feature.
type rowDoc struct {
	Information float64   `json:"information"`
	Weights     []float64 `json:"weights"`
	Sums        []float64 `json:"sums"`
	Squares     []float64 `json:"squares"`
}

type offerDoc struct {
	OfferID string `json:"offerId"`
	Seen    uint64 `json:"seen"`
	rowDoc
	termsDoc
}

// termsDoc is what version 2 of the state adds to an offer.
type termsDoc struct {
	First *firstTerms `json:"firstTerms,omitempty"`
	Terms *rowDoc     `json:"terms,omitempty"`
}

func (d *document) hasTerms() bool {
	return slices.ContainsFunc(d.Offers, func(o offerDoc) bool { return o.First != nil })
}

func (t *termsDoc) append(dst []byte) []byte {
	if t.First == nil {
		return append(dst, 0)
	}
	return cmp.Or(t.Terms, &rowDoc{}).append(appendFloats(wire.AppendUvarint(dst, 1+uint64(t.First.Set)), t.First.Numbers))
}

func readTerms(r *wire.Reader) (t termsDoc) {
	if set := r.Uvarint(); set > 0 {
		t.First = &firstTerms{uint16(set - 1), readFloats(r)}
		if terms := readRow(r); len(terms.Weights) > 0 {
			t.Terms = &terms
		}
	}
	return t
}

func (l *Learner) document() document {
	d := document{Outcomes: l.outcomes, Due: l.due, Attributes: l.customer.document(), OfferAttributes: l.traits.document(), Factors: l.prior.factors}
	for _, r := range l.rows {
		d.Traits = append(d.Traits, r.document())
	}
	for _, c := range l.offers.Owned() {
		o := offerDoc{c.ID, c.State.seen, c.State.document(), termsDoc{First: c.State.first}}
		if c.State.terms != nil {
			o.Terms = new(c.State.terms.document())
		}
		d.Offers = append(d.Offers, o)
	}
	return d
}

func (r *row) document() rowDoc { return rowDoc{r.n, r.w, r.c, r.q} }

func (e *encoder) document() []attributeDoc {
	out := make([]attributeDoc, len(e.inputs))
	for i := range e.inputs {
		in := &e.inputs[i]
		d := attributeDoc{Name: in.name, Missing: in.missing, Number: in.number, Knots: in.knots}
		if in.sample != nil {
			d.Count, d.Sample = in.sample.count, in.sample.values
		}
		for value, at := range in.values {
			d.Values = append(d.Values, valueDoc{value, at})
		}
		slices.SortFunc(d.Values, func(a, b valueDoc) int { return cmp.Compare(a.Feature, b.Feature) })
		out[in.ordinal] = d
	}
	return out
}

// restore takes a document into a new learner.
func (l *Learner) restore(d *document) error {
	if err := l.customer.restore(d.Attributes); err != nil {
		return fmt.Errorf("attributes: %w", err)
	}
	if err := l.traits.restore(d.OfferAttributes); err != nil {
		return fmt.Errorf("offerAttributes: %w", err)
	}
	if len(d.Traits) != len(l.traits.groups) {
		return fmt.Errorf("traits: got %d rows, want %d", len(d.Traits), len(l.traits.groups))
	}
	for _, row := range d.Factors {
		for _, f := range row {
			if !(f > 0 && finite(f)) {
				return fmt.Errorf("factors: got %v, want positive numbers", f)
			}
		}
	}
	l.outcomes, l.due, l.prior.factors = d.Outcomes, max(d.Due, firstRescale), d.Factors
	l.rows = nil
	l.grow()
	for i := range d.Traits {
		if err := l.rows[i].restore(&d.Traits[i], len(l.customer.groups)); err != nil {
			return fmt.Errorf("traits[%d]: %w", i, err)
		}
	}
	last := ""
	for i := range d.Offers {
		o := &d.Offers[i]
		if o.OfferID <= last {
			return fmt.Errorf("offers[%d]: offerId %q follows %q, want ascending ids", i, o.OfferID, last)
		}
		last = o.OfferID
		c := l.offers.Add(o.OfferID)
		c.State.group, c.State.seen = groupOffer, o.Seen
		if err := c.State.restore(&o.rowDoc, len(l.customer.groups)); err != nil {
			return fmt.Errorf("offers[%d]: %w", i, err)
		}
		if n := min(len(l.traits.inputs), maxTerms); o.First != nil && (len(o.First.Numbers) > n || o.First.Set>>n != 0) {
			return fmt.Errorf("offers[%d].firstTerms: must be of at most %d attributes", i, n)
		}
		if c.State.first = o.First; o.First != nil && o.Terms != nil {
			c.State.terms = new(row)
			if err := c.State.terms.restore(o.Terms, l.termColumns()); err != nil {
				return fmt.Errorf("offers[%d].terms: %w", i, err)
			}
			c.State.terms.extend(1)
		}
		l.offers.Touch(c)
	}
	return nil
}

func (e *encoder) restore(attributes []attributeDoc) error {
	var features []feature // with its group as x
	for i := range attributes {
		d := &attributes[i]
		in := input{name: d.Name, ordinal: int32(i), missing: d.Missing, number: d.Number, knots: d.Knots}
		if (d.Missing != 0) != e.missing {
			return fmt.Errorf("%q: missing: got feature %d", d.Name, d.Missing)
		}
		if d.Missing != 0 {
			features = append(features, feature{d.Missing, float64(in.group(kindMissing))})
		}
		if d.Number != 0 {
			features = append(features, feature{d.Number, float64(in.group(kindNumber))})
			for h := range e.hats {
				features = append(features, feature{d.Number + 1 + int32(h), float64(in.group(kindHat))})
			}
			in.sample = &sample{values: d.Sample, count: d.Count}
		}
		if len(d.Values) > 0 {
			in.values = make(map[string]int32, len(d.Values))
		}
		for _, v := range d.Values {
			in.values[v.Value], e.text = v.Feature, e.text+len(v.Value)
			in.arrived = append(in.arrived, v.Feature)
			features = append(features, feature{v.Feature, float64(in.group(kindValue))})
		}
		e.text += len(d.Name)
		at, found := e.seek(0, d.Name)
		if found {
			return fmt.Errorf("%q is listed twice", d.Name)
		}
		if !slices.IsSorted(d.Knots) {
			return fmt.Errorf("%q: the knots are not in ascending order", d.Name)
		}
		e.inputs = slices.Insert(e.inputs, at, in)
	}
	slices.SortFunc(features, func(a, b feature) int { return cmp.Compare(a.at, b.at) })
	for i, f := range features {
		if f.at != int32(i+1) {
			return fmt.Errorf("feature %d is missing or listed twice", i+1)
		}
		e.groups = append(e.groups, int32(f.x))
	}
	return nil
}

func (r *row) restore(d *rowDoc, columns int) error {
	n := len(d.Weights)
	if n > columns || len(d.Sums) != n || len(d.Squares) != n {
		return fmt.Errorf("got %d weights, %d sums, %d squares, want as many of each and at most %d", n, len(d.Sums), len(d.Squares), columns)
	}
	for j := range n {
		if !finite(d.Weights[j]) || !finite(d.Sums[j]) || !finite(d.Squares[j]) || d.Squares[j] < 0 {
			return fmt.Errorf("feature %d has no valid numbers", j)
		}
	}
	if !finite(d.Information) || d.Information < 0 {
		return fmt.Errorf("information: got %v", d.Information)
	}
	r.n, r.w, r.c, r.q, r.changed = d.Information, d.Weights, d.Sums, d.Squares, true
	return nil
}

func finite(x float64) bool { return math.Abs(x) <= math.MaxFloat64 }

// StateJSON returns the state as a document. With terms, its traits end in an empty row. That makes
// older builds refuse it: they would ignore the terms, and rank wrongly.
func (l *Learner) StateJSON() (json.RawMessage, error) {
	d := l.document()
	if d.hasTerms() {
		d.Traits = append(d.Traits, rowDoc{})
	}
	b, err := json.Marshal(d)
	if err != nil {
		return nil, fmt.Errorf("contextual: state: %w", err)
	}
	return b, nil
}

func (l *Learner) parseState(raw json.RawMessage, problems *decision.Problems) {
	o := encode.ReadObject(raw, "modelState", problems)
	if len(o.Keys()) == 0 || problems.Err() != nil {
		return
	}
	var d document
	if err := json.Unmarshal(raw, &d); err != nil {
		problems.Addf("modelState", "%v", err)
		return
	}
	if n := len(d.Traits); n > 0 && d.hasTerms() {
		d.Traits = d.Traits[:n-1]
	}
	if err := l.restore(&d); err != nil {
		problems.Addf("modelState", "%v", err)
	}
}

// The versions of the binary form. The second is written only where an offer has a termsDoc.
const stateVersion, termsVersion = 1, 2

// AppendState appends the state's binary form.
func (l *Learner) AppendState(dst []byte) []byte {
	d := l.document()
	version := byte(stateVersion)
	if d.hasTerms() {
		version = termsVersion
	}
	dst = append(dst, version)
	dst = wire.AppendUvarint(dst, d.Outcomes)
	dst = wire.AppendUvarint(dst, d.Due)
	dst = appendAttributes(dst, d.Attributes)
	dst = appendAttributes(dst, d.OfferAttributes)
	dst = wire.AppendUvarint(dst, uint64(len(d.Factors)))
	for _, f := range d.Factors {
		dst = appendFloats(dst, f)
	}
	dst = wire.AppendUvarint(dst, uint64(len(d.Traits)))
	for i := range d.Traits {
		dst = d.Traits[i].append(dst)
	}
	dst = wire.AppendUvarint(dst, uint64(len(d.Offers)))
	for i := range d.Offers {
		o := &d.Offers[i]
		dst = wire.AppendString(dst, o.OfferID)
		dst = wire.AppendUvarint(dst, o.Seen)
		if dst = o.rowDoc.append(dst); version == termsVersion {
			dst = o.termsDoc.append(dst)
		}
	}
	return dst
}

func appendAttributes(dst []byte, attributes []attributeDoc) []byte {
	dst = wire.AppendUvarint(dst, uint64(len(attributes)))
	for i := range attributes {
		a := &attributes[i]
		dst = wire.AppendString(dst, a.Name)
		dst = wire.AppendUvarint(dst, uint64(a.Missing))
		dst = wire.AppendUvarint(dst, uint64(a.Number))
		dst = wire.AppendUvarint(dst, a.Count)
		dst = appendFloats(dst, a.Sample)
		dst = appendFloats(dst, a.Knots)
		dst = wire.AppendUvarint(dst, uint64(len(a.Values)))
		for _, v := range a.Values {
			dst = wire.AppendString(dst, v.Value)
			dst = wire.AppendUvarint(dst, uint64(v.Feature))
		}
	}
	return dst
}

func (d *rowDoc) append(dst []byte) []byte {
	dst = wire.AppendFloat(dst, d.Information)
	dst = appendFloats(dst, d.Weights)
	dst = appendFloats(dst, d.Sums)
	return appendFloats(dst, d.Squares)
}

func appendFloats(dst []byte, values []float64) []byte {
	dst = wire.AppendUvarint(dst, uint64(len(values)))
	for _, v := range values {
		dst = wire.AppendFloat(dst, v)
	}
	return dst
}

func (l *Learner) readState(state string) error {
	r := wire.NewReader(state)
	version := r.Byte()
	if version != stateVersion && version != termsVersion {
		r.Fail("state version %d, want %d or %d", version, stateVersion, termsVersion)
	}
	d := document{Outcomes: r.Uvarint(), Due: r.Uvarint(), Attributes: readAttributes(&r), OfferAttributes: readAttributes(&r)}
	for range r.Count(1) {
		d.Factors = append(d.Factors, readFloats(&r))
	}
	for range r.Count(minRowSize) {
		d.Traits = append(d.Traits, readRow(&r))
	}
	for range r.Count(minRowSize + 2) {
		o := offerDoc{OfferID: r.String(), Seen: r.Uvarint(), rowDoc: readRow(&r)}
		if version == termsVersion {
			o.termsDoc = readTerms(&r)
		}
		d.Offers = append(d.Offers, o)
	}
	if err := r.Close(); err != nil {
		return fmt.Errorf("contextual: state: %w", err)
	}
	if err := l.restore(&d); err != nil {
		return fmt.Errorf("contextual: state: %w", err)
	}
	return nil
}

func readAttributes(r *wire.Reader) []attributeDoc {
	out := make([]attributeDoc, r.Count(7))
	for i := range out {
		a := &out[i]
		a.Name, a.Missing, a.Number, a.Count = strings.Clone(r.String()), int32(r.Uvarint()), int32(r.Uvarint()), r.Uvarint()
		a.Sample, a.Knots = readFloats(r), readFloats(r)
		for range r.Count(2) {
			a.Values = append(a.Values, valueDoc{strings.Clone(r.String()), int32(r.Uvarint())})
		}
	}
	return out
}

const minRowSize = 8 + 1 + 1 + 1

func readRow(r *wire.Reader) rowDoc {
	return rowDoc{r.Float(), readFloats(r), readFloats(r), readFloats(r)}
}

func readFloats(r *wire.Reader) []float64 {
	n := r.Count(8)
	if n == 0 {
		return nil
	}
	out := make([]float64, n)
	for i := range out {
		out[i] = r.Float()
	}
	return out
}
