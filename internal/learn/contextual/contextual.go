// Package contextual is the learner contextual_bandit: it learns which offer suits
// which customer and explores by Thompson sampling.
//
// The model is a logistic regression of offer traits × customer features. An
// offer has one row of weights for each of its traits (its id, each category
// value, each number) and shares row 0 with all others; a customer has one column
// for each feature (see encoder). The log-odds of a success are
//
//	z = Σ_r t_r Σ_j W[r,j]·x_j
//
// An offer whose attributes change has a further row for them (see terms.go).
//
// Next to its weights a row has sums over its outcomes, from which a centred
// diagonal posterior follows (see row). A draw for an offer is z + sd·ξ.
//
// Learning is deterministic: the same outcomes in the same order give the same
// bits on every node. Cost of an outcome: O(traits of the offer × columns).
package contextual

import (
	"encoding/json"
	"math"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/arms"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

var (
	_ learn.Learner      = (*Learner)(nil)
	_ learn.ArmResetter  = (*Learner)(nil)
	_ learn.Unlearner    = (*Learner)(nil)
	_ learn.RangeChecker = (*Learner)(nil)
	_ learn.RankView     = (*view)(nil)
	_ learn.ArmLister    = (*view)(nil)
)

// offer is the row of an offer's id.
type offer struct {
	row
	seen uint64 // the number of the outcome that it last had

	first *firstTerms // see terms.go; nil: not known
	terms *row        // nil: they have never changed
}

type table = arms.Table[offer, rowView]

// part is a row's part in an outcome: t is the trait's value.
type part struct {
	row   *row
	t     float64
	x     []feature
	prior []float64 // the variances of its weights
}

// Learner is the learned state of a model.
type Learner struct {
	config   config
	uses     func(attribute string) bool
	customer encoder // features are columns
	traits   encoder // of offers: features are rows
	rows     []*row  // of the traits; the first is shared by all offers
	offers   *table  // the rows of the offers' ids
	prior    prior
	outcomes uint64
	due      uint64 // the number of outcomes at which the prior variances are learned next

	attributeScale float64 // prior variance of a feature relative to the constant's
	view           *view
	grown          bool // the encoders or the prior changed since the last Publish
	learned        bool // since the last Publish
	unbounded      bool // see SetBounded
	firstNumbers   bool // see SetOfferNumbers
	noTerms        bool // see SetTerms
	fixedNumbers   bool // see SetLateNumbers
	offerWeights   int  // of the offers' rows, for Bytes; 0: they are to be counted

	// Memory of Observe.
	features, offerTraits []feature
	termFeatures          []feature
	parts                 []part
	posteriors            []posterior
	termPrior             []float64
	dense                 []float64
}

// firstRescale is the number of outcomes at which the prior variances are first
// learned; after that it is whenever their number has grown by a quarter.
const firstRescale = 100

// What is expected of offers before anything is known: log-odds around startLogOdds, a
// success rate of 5 %, with the variance startVariance, so that 95 of 100 models have a
// rate between 0.4 % and 35 %. After one acceptance in one a model expects some 25 %.
const (
	startLogOdds  = -3
	startVariance = 1.5
)

// maxWeights bounds the weights of all offers' own rows, and those of the traits' rows, and with
// them the memory: about 40 bytes each.
const maxWeights = 4 << 20

// maxWeight bounds the weight of an outcome, so that one never erases all others.
const maxWeight = 1000

func newLearner(spec *learn.Spec, problems *decision.Problems) *Learner {
	l := &Learner{
		config: parseConfig(spec, problems), uses: encode.NewInputs(spec).Uses, due: firstRescale,
		customer: customerEncoder(), traits: traitsEncoder(), offers: new(table),
		posteriors: make([]posterior, 1), dense: make([]float64, len(termVariances)),
	}
	l.rows = []*row{{w: []float64{startLogOdds}, c: []float64{0}, q: []float64{0}, changed: true}}
	l.refresh()
	return l
}

// New makes a learner from its configuration and, when not nil, a state in the
// API's shape (see StateJSON). Its error lists every field that is not valid.
func New(spec learn.Spec, state json.RawMessage) (learn.Learner, error) {
	var problems decision.Problems
	l := newLearner(&spec, &problems)
	l.parseState(state, &problems)
	if err := problems.Err(); err != nil {
		return nil, err
	}
	return l, nil
}

// Load makes a learner from its configuration and a state that AppendState wrote.
func Load(spec learn.Spec, state string) (learn.Learner, error) {
	var problems decision.Problems
	l := newLearner(&spec, &problems)
	if err := problems.Err(); err != nil {
		return nil, err
	}
	if err := l.readState(state); err != nil {
		return nil, err
	}
	return l, nil
}

// Observe learns from an outcome. One without an offer teaches only what offers
// share.
func (l *Learner) Observe(ex *learn.Example) {
	l.outcomes++
	l.encode(ex)
	z, s := l.derive()
	weight := min(ex.Weight, maxWeight)
	g := encode.Sigmoid(solve(z, s, ex.Label(), weight))
	v := float64(float64(weight*g) * (1 - g))
	l.move(float64(weight * (ex.Label() - g)))
	for _, part := range l.parts {
		part.row.count(part.x, float64(float64(v*part.t)*part.t), 1-float64(tuned.discount*v))
	}
	if l.outcomes >= l.due {
		l.due = next(l.due)
		l.rescale()
		l.touchAll()
	}
}

// derive fills in the posteriors of the parts, and returns the log-odds with their variance.
func (l *Learner) derive() (z, s float64) {
	for len(l.posteriors) < len(l.parts) {
		l.posteriors = append(l.posteriors, posterior{})
	}
	for i, part := range l.parts {
		p := &l.posteriors[i]
		p.derive(part.row, part.prior, 1)
		z += float64(part.t * part.row.dot(part.x))
		s += float64(float64(part.t*part.t) * p.variance(part.x))
	}
	return z, s
}

// move changes the weights of the parts by an outcome whose error is e.
func (l *Learner) move(e float64) {
	for i, part := range l.parts {
		for _, f := range part.x {
			l.dense[f.at] = f.x
		}
		part.row.move(&l.posteriors[i], l.dense, part.t, e)
		for _, f := range part.x {
			l.dense[f.at] = 0
		}
	}
	l.learned = true
}

// Unlearn takes an outcome back. It is exact when nothing was learned since, and the weights
// that grew from it in between stay.
func (l *Learner) Unlearn(ex *learn.Example) {
	c := l.offers.Find(ex.OfferID)
	if c == nil {
		return // it made room for another offer
	}
	l.features = l.customer.encode(ex.Row, l.features[:0])
	l.partsOf(ex, c)
	z := 0.0
	for _, part := range l.parts {
		z += float64(part.t * part.row.dot(part.x))
	}
	weight := min(ex.Weight, maxWeight)
	g := encode.Sigmoid(z)
	v := float64(float64(weight*g) * (1 - g))
	for _, part := range l.parts {
		part.row.uncount(part.x, float64(float64(v*part.t)*part.t), 1-float64(tuned.discount*v))
	}
	l.derive()
	l.move(-float64(weight * (ex.Label() - g)))
	l.outcomes--
}

// encode fills features and parts with what the outcome is about, which may add
// columns and rows.
func (l *Learner) encode(ex *learn.Example) {
	grown := l.customer.grow(ex.Row, l.uses, l.room(&l.traits))
	for !l.unbounded && l.offers.Len() > l.mostOffers() { // their rows became longer
		l.evict()
	}
	take := (*input).observeLate
	if l.fixedNumbers {
		take = (*input).observe
	}
	l.grown = l.customer.observe(ex.Row, take) || l.grown
	c := l.offer(ex.OfferID)
	if l.firstNumbers && c != nil && c.State.seen == 0 && l.traits.observe(ex.Offer, (*input).observe) {
		l.grown = true
	}
	grown = l.traits.grow(ex.Offer, l.uses, l.room(&l.customer)) || grown
	take = (*input).follow
	if l.noTerms {
		take = (*input).observeDistinct
	}
	if !l.firstNumbers && l.traits.observe(ex.Offer, take) {
		l.grown = true
	}
	if grown {
		l.grow()
	}
	l.features = l.customer.encode(ex.Row, l.features[:0])
	if c != nil {
		c.State.seen = l.outcomes
		l.watchTerms(&c.State, ex.Offer)
	}
	l.partsOf(ex, c)
}

// SetBounded with false has the learner grow as older builds do, which apply maxWeights only to
// a new offer. It is not part of the state.
func (l *Learner) SetBounded(bounded bool) { l.unbounded = !bounded }

// SetOfferNumbers with false has the learner sample an offer's numbers only at its first outcome,
// as older builds do. It is not part of the state.
func (l *Learner) SetOfferNumbers(all bool) { l.firstNumbers = !all }

// SetLateNumbers with false has the learner never sample a customer's number again, as older builds do.
// It is not part of the state.
func (l *Learner) SetLateNumbers(learned bool) { l.fixedNumbers = !learned }

// room returns how many features one encoder may have next to the other.
func (l *Learner) room(other *encoder) int {
	if l.unbounded {
		return math.MaxInt
	}
	return maxWeights / len(other.groups)
}

// Bytes implements learn.Sizer.
func (l *Learner) Bytes() int {
	const weight, row, input, column = 48, 160, 400, 64
	if l.offerWeights == 0 && l.offers.Len() > 0 {
		for _, c := range l.offers.Owned() {
			l.offerWeights += len(c.State.w) + c.State.termWeights()
		}
	}
	n := l.offers.Bytes(row) + weight*l.offerWeights + 8*len(l.prior.variance)*len(l.customer.groups)
	for _, r := range l.rows {
		n += row + weight*len(r.w)
	}
	for _, factors := range l.prior.factors {
		n += 8 * len(factors)
	}
	for _, e := range [...]*encoder{&l.customer, &l.traits} {
		n += e.text + column*len(e.groups)
		for i := range e.inputs {
			n += input + 16*len(e.inputs[i].knots) // with the sample
		}
	}
	return n
}

// mostOffers returns how many offers' rows the memory permits.
func (l *Learner) mostOffers() int { return max(maxWeights/len(l.customer.groups), 100) }

// partsOf fills parts with the rows of an outcome's offer, which may be nil.
func (l *Learner) partsOf(ex *learn.Example, c *arms.Cell[offer, rowView]) {
	l.offerTraits = l.traits.encode(ex.Offer, l.offerTraits[:0])
	l.parts = l.parts[:0]
	for _, t := range l.offerTraits {
		l.rows[t.at].changed = true
		l.parts = append(l.parts, part{l.rows[t.at], t.x, l.features, l.prior.variance[l.rows[t.at].group]})
	}
	if c != nil {
		l.offers.Touch(c)
		if l.offerWeights > 0 {
			l.offerWeights += len(l.customer.groups) - len(c.State.w)
		}
		l.parts = append(l.parts, part{&c.State.row, 1, l.features, l.prior.variance[groupOffer]})
	}
	for _, p := range l.parts {
		p.row.extend(len(l.customer.groups))
	}
	if c != nil && c.State.terms != nil {
		c.State.terms.extend(l.termColumns())
		l.termFeatures = l.traits.terms(c.State.first, ex.Offer, l.termFeatures[:0])
		l.termPrior = termPrior(l.termPrior[:0], c.State.terms, l.termFeatures)
		l.parts = append(l.parts, part{c.State.terms, 1, l.termFeatures, l.termPrior})
	}
}

// grow makes room for features that the encoders added.
func (l *Learner) grow() {
	l.grown = true
	for i := len(l.rows); i < len(l.traits.groups); i++ {
		l.rows = append(l.rows, &row{group: traitGroup(&l.traits, i)})
	}
	l.dense = append(l.dense, make([]float64, max(len(l.customer.groups)-len(l.dense), 0))...)
	l.refresh()
}

// offer returns the row of an offer's id, a new one where it has none.
func (l *Learner) offer(id string) *arms.Cell[offer, rowView] {
	if id == "" {
		return nil
	}
	if c := l.offers.Find(id); c != nil {
		return c
	}
	if l.offers.Len() >= min(l.config.maxOffers, l.mostOffers()) {
		l.evict()
	}
	c := l.offers.Add(id)
	c.State.group = groupOffer
	return c
}

// evict makes room for a sixteenth of the offers, at least one: those whose last
// outcome is longest ago go.
func (l *Learner) evict() {
	l.offers = l.offers.WithRoom(func(o *offer) int64 { return int64(o.seen) })
	l.grown, l.offerWeights = true, 0
}

// each calls f for every row in the order of the state.
func (l *Learner) each(f func(*row)) {
	for _, r := range l.rows {
		f(r)
	}
	for _, c := range l.offers.Owned() {
		f(&c.State.row)
	}
}

// touchAll has every row published again.
func (l *Learner) touchAll() {
	l.grown = true
	for _, r := range l.rows {
		r.changed = true
	}
	for _, c := range l.offers.Owned() {
		l.offers.Touch(c)
	}
}

// ResetArm replaces what was learned of an offer's id by mass outcomes at the
// rate, alike for all customers; with a mass of 0 by the prior. What it shares
// with offers like it stays.
func (l *Learner) ResetArm(offerID string, rate, mass float64) {
	c := l.offers.Find(offerID)
	if c == nil {
		return
	}
	r := row{group: groupOffer}
	if mass > 0 {
		r.extend(1)
		p := min(max(rate, 0.001), 0.999)
		r.n = min(mass*p*(1-p), 1/tuned.discount)
		known := l.prior.variance[groupOffer][0] * r.n
		r.w[0] = (math.Log(p/(1-p)) - l.rows[0].w[0]) * known / (1 + known)
	}
	l.offerWeights -= min(len(c.State.w)-len(r.w), l.offerWeights)
	if c.State.terms != nil {
		c.State.terms = new(row)
		c.State.terms.extend(1) // or Publish would, which must not change the state
	}
	c.State.row = r
	l.offers.Touch(c)
	l.learned = true
}

// next returns the number of outcomes at which the prior is learned after due.
func next(due uint64) uint64 { return due + due/4 }
