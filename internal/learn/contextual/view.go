package contextual

import (
	"math"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// view scores with what the learner last published. Only the rows of offers
// change under it, each in one piece.
type view struct {
	customer, traits encoder
	rows             []*rowView // of the traits
	offers           *table
	prior            [][]float64 // prior.variance
	alpha            float64     // share of the standard deviation that is drawn
	dueShare         float64     // of all information; an offer with less is neglected
	trialShare       float64     // of the decisions, at most
}

// Crosses returns what the cost of an outcome depends on: attributes of offers, and columns.
// A new model reports one column: without any, the columns that an outcome adds would not count.
func (v *view) Crosses() (traits, columns, pairs int) {
	return len(v.traits.inputs), max(len(v.customer.groups), 1), 0
}

// leastAlpha is the share below which nothing is drawn: draws would differ only in
// digits that do not count.
const leastAlpha = 1e-3

// rowView is a row as a view reads it: its weights, and its posterior for κ of
// exploration.
type rowView struct {
	base, floor float32
	n           float32  // the information of its outcomes
	cells       []cell   // by feature
	terms       *rowView // of an offer, if it has that row
	first       *firstTerms
}

// cell has a weight, P_j and 2μ_j of the posterior, and the row's sum q_j.
type cell struct{ w, p, mu2, q float32 }

// Publish returns a view of everything observed. It costs O(rows that changed ×
// columns).
func (l *Learner) Publish() learn.View {
	if l.view != nil && !l.learned && !l.grown {
		return l.view
	}
	v := &view{offers: l.offers, rows: make([]*rowView, len(l.rows)), alpha: l.alpha()}
	v.dueShare = tuned.neglectShare / float64(max(l.offers.Len(), 1))
	v.trialShare = trialShare * min(l.config.exploration, 1)
	if l.view != nil {
		copy(v.rows, l.view.rows)
		v.customer, v.traits = l.view.customer, l.view.traits
	}
	if l.view == nil || l.grown {
		v.customer, v.traits = l.customer.snapshot(), l.traits.snapshot()
	}
	v.prior = l.prior.variance
	for i, r := range l.rows {
		if r.changed || v.rows[i] == nil {
			v.rows[i] = l.render(r, l.prior.variance[r.group])
			r.changed = false
		}
	}
	l.offers.Publish(func(o *offer) *rowView {
		own := l.render(&o.row, l.prior.variance[groupOffer])
		if own.first = o.first; o.terms != nil {
			l.termPrior = termPrior(l.termPrior[:0], o.terms, nil)
			own.terms = l.render(o.terms, l.termPrior)
		}
		return own
	})
	l.view, l.learned, l.grown = v, false, false
	return v
}

// alpha returns the share of the standard deviation that is drawn. It falls with
// the number of offers and of the customer's attributes: where there is more to
// explore, less of it pays before customers or offers change.
func (l *Learner) alpha() float64 {
	offers, attributes := float64(max(l.offers.Len(), 1)), float64(max(len(l.customer.inputs), 1))
	return l.config.exploration * tuned.alpha * min(math.Pow(12/offers, tuned.offers)*math.Pow(8/attributes, tuned.attributes), tuned.most)
}

func (l *Learner) render(r *row, prior []float64) *rowView {
	p := &l.posteriors[0]
	r.extend(1)
	p.derive(r, prior, tuned.kappa)
	v := &rowView{base: float32(p.base), floor: float32(p.floor), n: float32(r.n), cells: make([]cell, len(r.w))}
	v.cells[0].w = float32(r.w[0])
	for j := 1; j < len(r.w); j++ {
		v.cells[j] = cell{float32(r.w[j]), float32(p.p[j]), float32(2 * p.mu[j]), float32(r.q[j])}
	}
	return v
}

// score returns a row's part of the log-odds of a customer, and its variance.
// prior has the variances of the features that the row never met; a row that is
// nil met none.
func (r *rowView) score(x []short, prior []float64) (z, variance float64) {
	var cells []cell
	base, floor := float32(prior[0]), float32(0)
	if r != nil {
		cells, base, floor = r.cells, r.base, r.floor
	}
	var sum, s, unmet float32
	for _, f := range x {
		if int(f.at) < len(cells) {
			c := &cells[f.at]
			sum += c.w * f.x
			s += c.p * f.x * (f.x - c.mu2)
		} else if f.at > 0 {
			unmet += float32(prior[f.at]) * f.x * f.x
		}
	}
	return float64(sum), float64(max(base+s, floor) + unmet)
}

// short is a feature as rows are scored with it. Row views have no variance at
// the constant, feature 0.
type short struct {
	at int32
	x  float32
}

// scratch is the memory of a decision.
type scratch struct {
	features, traits []feature
	terms            []feature
	short            []short // the features again
	known            []known // by the row of a trait: what it says of this customer
	categories       []category
	offers           []normal
	contenders       []contender
	trials           []trial
}

type known struct {
	done        bool
	z, variance float64
}

var scratches = sync.Pool{New: func() any { return new(scratch) }}

// begin starts a decision about a customer.
func (v *view) begin(s *scratch, row decision.Row) {
	s.features = v.customer.encode(row, s.features[:0])
	s.short = s.short[:0]
	for _, f := range s.features {
		s.short = append(s.short, short{f.at, float32(f.x)})
	}
	s.categories = v.categories(s.categories[:0], s.short)
	s.known = slices.Grow(s.known[:0], len(v.rows))[:len(v.rows)]
	clear(s.known)
}

// row returns an offer's own row, nil if it has none.
func (v *view) row(id string) *rowView {
	if c := v.offers.Find(id); c != nil {
		return c.Load()
	}
	return nil
}

// offer returns the distribution of an offer's log-odds for the customer of s. The
// variance that all offers share moves no choice and is left out.
func (v *view) offer(s *scratch, id string, attributes decision.Row) normal {
	s.traits = v.traits.encode(attributes, s.traits[:0])
	own := v.row(id)
	z, variance := own.score(s.short, v.prior[groupOffer])
	variance += max(own.gap(s.categories, v.prior[groupOffer]), v.neglect(own, s.categories))
	for _, t := range s.traits {
		k := &s.known[t.at]
		if !k.done {
			k.done = true
			k.z, k.variance = v.rows[t.at].score(s.short, v.prior[traitGroup(&v.traits, int(t.at))])
		}
		z += t.x * k.z
		if t.at > 0 {
			variance += tuned.shared * t.x * t.x * k.variance
		}
	}
	if own != nil && own.first != nil {
		more, wider := v.scoreTerms(s, own, attributes)
		z, variance = z+more, variance+wider
	}
	return normal{z, v.alpha * math.Sqrt(variance)}
}

// Score draws the success rate of one offer; without req.Rand it is the expected
// one.
func (v *view) Score(req *learn.Request, res *learn.Result) {
	res.Clear()
	s := scratches.Get().(*scratch)
	v.begin(s, req.Row)
	n := v.offer(s, req.OfferID, req.Offer)
	res.Score = learn.Sigmoid(n.draw(req.Rand))
	if req.Explain {
		v.explain(s, req, res)
	}
	scratches.Put(s)
}

// AppendInputs implements learn.InputView.
func (v *view) AppendInputs(dst []string) []string {
	for i := range v.customer.inputs {
		dst = append(dst, v.customer.inputs[i].name)
	}
	return dst
}

// ExplainedBytes implements learn.InputView.
func (v *view) ExplainedBytes() (n int) {
	for i := range v.customer.inputs {
		n += learn.NameBytes(v.customer.inputs[i].name)
	}
	for i := range v.traits.inputs {
		n += learn.NameBytes(v.traits.inputs[i].name)
	}
	return n
}

// AppendUnknown implements learn.InputView.
func (v *view) AppendUnknown(dst []string, row decision.Row) []string {
	e := &v.customer
	return encode.AppendUnknown(dst, row, len(e.inputs), func(k int) string { return e.inputs[k].name },
		func(k int, value *decision.Field) bool { return e.inputs[k].knows(value, e) })
}

// Rank implements learn.RankView.
func (v *view) Rank(req *learn.RankRequest, out []learn.RankScore) []learn.RankScore {
	s := scratches.Get().(*scratch)
	v.begin(s, req.Row)
	explores := v.alpha >= leastAlpha && req.Rand != nil
	out = slices.Grow(out[:0], len(req.Offers))[:len(req.Offers)]
	s.offers = s.offers[:0]
	for i := range req.Offers {
		o := &req.Offers[i]
		n := v.offer(s, o.ID, o.Attributes)
		s.offers = append(s.offers, n)
		out[i] = learn.RankScore{Expected: learn.Sigmoid(n.mean)}
		out[i].Score = out[i].Expected
		if explores {
			out[i].Score = learn.Sigmoid(n.draw(req.Rand))
		}
	}
	if explores {
		s.contenders = propensities(s.contenders, s.offers, req.Offers, out)
		var total float64
		s.trials, total = v.trials(s.trials[:0], req.Offers, out)
		try(s.trials, total, req.Rand, out)
	} else {
		first(req.Offers, out)
	}
	scratches.Put(s)
	return out
}

// Arms returns the known offers in ascending order.
func (v *view) Arms() []string { return v.offers.Sorted().IDs }

// first gives the offer that ranks first without a draw the propensity 1.
func first(offers []learn.Candidate, out []learn.RankScore) {
	best := 0
	for i := range out {
		if out[i].Score*offers[i].Value > out[best].Score*offers[best].Value {
			best = i
		}
	}
	if len(out) > 0 {
		out[best].Propensity = 1
	}
}

// normal is the distribution of an offer's log-odds.
type normal struct{ mean, sd float64 }

func (n normal) draw(rng *rand.Rand) float64 {
	if rng == nil || n.sd == 0 {
		return n.mean
	}
	return n.mean + n.sd*rng.NormFloat64()
}

// explain gives the parts of the log-odds: the constant that all offers share as
// the baseline, the offer's own constants ("offer.id" and "offer.<attribute>"),
// and for each of the customer's attributes what it adds for this offer.
func (v *view) explain(s *scratch, req *learn.Request, res *learn.Result) {
	res.Baseline, res.HasBaseline = float64(v.rows[0].cells[0].w), true
	byInput := make([]float64, len(v.customer.inputs))
	add := func(r *rowView, t float64) {
		if r == nil {
			return
		}
		for _, f := range s.features[1:] {
			if int(f.at) < len(r.cells) {
				byInput[(v.customer.groups[f.at]-1)/kinds] += t * float64(r.cells[f.at].w) * f.x
			}
		}
	}
	constants := make([]float64, len(v.traits.inputs))
	for _, t := range s.traits {
		add(v.rows[t.at], t.x)
		if t.at > 0 {
			constants[(v.traits.groups[t.at]-1)/kinds] += t.x * float64(v.rows[t.at].cells[0].w)
		}
	}
	if r := v.row(req.OfferID); r != nil {
		add(r, 1)
		constant := float64(r.cells[0].w)
		if r.terms != nil {
			constant += float64(r.terms.cells[0].w)
			s.terms = v.traits.terms(r.first, req.Offer, s.terms[:0])
			for _, f := range s.terms[1:] {
				// The row may be newer than the view, and have further attributes.
				if k := int(f.at-1) / termKinds; k < len(constants) && int(f.at) < len(r.terms.cells) {
					constants[k] += float64(r.terms.cells[f.at].w) * f.x
				}
			}
		}
		res.Explanations = append(res.Explanations, learn.Explanation{Name: "offer.id", Value: constant})
	}
	for _, in := range v.traits.inputs {
		res.Explanations = append(res.Explanations, learn.Explanation{Name: "offer." + in.name, Value: constants[in.ordinal]})
	}
	for _, in := range v.customer.inputs {
		res.Explanations = append(res.Explanations, learn.Explanation{Name: in.name, Value: byInput[in.ordinal]})
	}
	encode.SortExplanations(res.Explanations)
}
