package evaluate

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Decision is one logged choice and its reward.
type Decision struct {
	ID         string
	At         int64  // Unix milliseconds
	Family     string // in which the id is unique
	CustomerID string
	ChannelID  string
	Row        decision.Row // what all candidates share
	Candidates []Candidate  // in the order of the request, which breaks ties
	Choice     int          // of the candidates
	Reward     float64
	Paid       bool // rewards are amounts: a candidate may earn its Value
}

// Candidate is what could have been chosen.
type Candidate struct {
	OfferID    string
	CategoryID string
	Row        decision.Row     // its own features, which win over the shared ones
	History    decision.Summary // of the customer with the offer
	Propensity float64          // with which the log chose it; NaN: not known
	Value      *float64         // of a success, by which offers are ranked too; nil: they are not
}

func (c *Candidate) value() float64 {
	if c.Value == nil {
		return 1
	}
	return *c.Value
}

// Policy chooses among the candidates of a decision.
type Policy interface {
	// Choose appends the probability with which each candidate is chosen.
	Choose(d *Decision, dst []float64) []float64
}

// PolicyOf returns the policy of a model, as the engine has it choose: one that explores
// with the probabilities that its view computes; any other model the candidate with the
// highest score, the first of those. spec is the model's, which says what its rows are
// made of.
func PolicyOf(view learn.View, spec *learn.Spec) Policy {
	rng := rand.New(rand.NewPCG(1, 1))
	if v, ok := view.(learn.RankView); ok {
		return &drawPolicy{view: v, request: learn.RankRequest{Rand: rng}}
	}
	return &greedyPolicy{view: view, spec: spec, rng: rng}
}

// drawPolicy reads the probabilities off a model that explores; its generator only serves
// the draws that come with them.
type drawPolicy struct {
	view    learn.RankView
	request learn.RankRequest
	scores  []learn.RankScore
}

func (p *drawPolicy) Choose(d *Decision, dst []float64) []float64 {
	r := &p.request
	r.CustomerID, r.Row, r.Offers = d.CustomerID, d.Row, r.Offers[:0]
	for i := range d.Candidates {
		c := &d.Candidates[i]
		r.Offers = append(r.Offers, learn.Candidate{ID: c.OfferID, Attributes: c.Row, Value: c.value()})
	}
	p.scores = p.view.Rank(r, p.scores)
	for i := range p.scores {
		dst = append(dst, p.scores[i].Propensity)
	}
	return dst
}

type greedyPolicy struct {
	view learn.View
	spec *learn.Spec
	rng  *rand.Rand
	row  decision.Row
	res  learn.Result
}

func (p *greedyPolicy) Choose(d *Decision, dst []float64) []float64 {
	best, top := 0, math.Inf(-1)
	for i := range d.Candidates {
		c := &d.Candidates[i]
		p.row = d.rowOf(c, p.spec, p.row)
		p.res.Clear()
		p.view.Score(&learn.Request{Row: p.row, CustomerID: d.CustomerID, OfferID: c.OfferID, Rand: p.rng}, &p.res)
		if worth := p.res.Score * c.value(); worth > top {
			best, top = i, worth
		}
		dst = append(dst, 0)
	}
	dst[len(dst)-len(d.Candidates)+best] = 1
	return dst
}

// rowOf returns the row by which a model scores a candidate, in the memory of row.
func (d *Decision) rowOf(c *Candidate, spec *learn.Spec, row decision.Row) decision.Row {
	row = decision.AppendMerged(row[:0], d.Row, c.Row)
	row = spec.AppendHistory(row, &c.History, d.At)
	return spec.AppendOffer(row, c.OfferID, c.CategoryID, d.ChannelID)
}

// MissingInputs counts, for each input of a model, the decisions in which no candidate has it.
// Inputs that all decisions have are left out.
func MissingInputs(decisions []Decision, view learn.View, spec *learn.Spec) map[string]int {
	v, ok := view.(learn.InputView)
	if !ok {
		return nil
	}
	inputs, counts := slices.Compact(slices.Sorted(slices.Values(v.AppendInputs(nil)))), map[string]int{}
	var missing []string
	var row decision.Row
	for i := range decisions {
		d := &decisions[i]
		missing = append(missing[:0], inputs...)
		for c := 0; c < len(d.Candidates) && len(missing) > 0; c++ {
			row = d.rowOf(&d.Candidates[c], spec, row)
			missing = slices.DeleteFunc(missing, func(name string) bool { return row.Get(name) != nil })
		}
		for _, name := range missing {
			counts[name]++
		}
	}
	return counts
}

func hashOf(id string) uint64 { return hash.Murmur(hash.Of(id)) }
