package scoring

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
)

// rank scores the offers of the request and sorts them.
func (s *Service) rank(ctx context.Context, req *Request, a *Answer) {
	t := &a.target
	a.Ranked = slices.Grow(a.Ranked[:0], len(req.Offers))[:len(req.Offers)]
	for i := range a.Ranked {
		a.Ranked[i] = OfferScore{Index: i}
	}
	if req.CustomerID != "" {
		s.config.History.Customer(t.Ordinal, req.CustomerID, &a.past)
		a.past.Each(len(req.Offers), func(i int) string { return req.Offers[i].ID }, func(i int, history decision.Summary) {
			a.Ranked[i].History, a.Ranked[i].HasHistory = history, true
		})
	}
	a.Explained = req.Explain && explains(t.ModelType) && !t.bandit()
	a.room = cmp.Or(req.MaxExplained, MaxAnswer)
	a.findInputs()
	view, explores := t.View.(learn.RankView)
	switch {
	case explores:
		a.drawOffers(view, req)
	case t.external():
		s.askOffers(ctx, req, a)
	case a.share(req):
		for i := range a.Ranked {
			a.scoreShared(req, &a.Ranked[i])
		}
	default:
		for i := range a.Ranked {
			a.scoreOffer(req, &a.Ranked[i])
		}
	}
	if t.adapts() {
		for i := range a.Ranked {
			t.adaptOffer(&req.Offers[i], req.At, &a.Ranked[i])
		}
	}
	if a.Explained {
		a.distinguish()
	}
	a.Undistinguished = len(a.Ranked) > 1 && !slices.ContainsFunc(a.Ranked, func(o OfferScore) bool { return o.Score != a.Ranked[0].Score })
	a.sort(req)
}

// place is where an offer stands in the request, and what it is ranked by.
type place struct {
	worth float64
	index int
}

// sort brings the offers into the order of their worth, ties into that of the request.
// It sorts places, as an OfferScore is large and slow to move.
func (a *Answer) sort(req *Request) {
	a.places = a.places[:0]
	for i := range a.Ranked {
		a.places = append(a.places, place{req.worth(&a.Ranked[i]), i})
	}
	slices.SortFunc(a.places, func(a, b place) int {
		if c := cmp.Compare(b.worth, a.worth); c != 0 {
			return c
		}
		return a.index - b.index
	})
	unsorted := a.Ranked
	a.Ranked = a.spare[:0]
	for _, p := range a.places {
		a.Ranked = append(a.Ranked, unsorted[p.index])
	}
	a.spare = unsorted
}

// worth is what offers are ranked by.
func (r *Request) worth(o *OfferScore) float64 { return o.Score * r.value(o.Index) }

// value returns what a success of an offer is worth, 1 where the request has no
// values.
func (r *Request) value(offer int) float64 {
	if r.Valued {
		return r.Offers[offer].Value
	}
	return 1
}

// ExpectedValue returns the expected value of showing an offer.
func (r *Request) ExpectedValue(o *OfferScore) float64 {
	if o.HasPropensity {
		return o.Expected * r.value(o.Index)
	}
	return r.worth(o)
}

// drawOffers scores the offers by one decision of a model that explores.
func (a *Answer) drawOffers(view learn.RankView, req *Request) {
	r := &a.ranking
	*r = learn.RankRequest{CustomerID: req.CustomerID, Row: req.Row, Offers: r.Offers[:0], Rand: req.Rand}
	for i := range req.Offers {
		offer := &req.Offers[i]
		r.Offers = append(r.Offers, learn.Candidate{ID: offer.ID, Attributes: offer.Attributes, Value: req.value(i)})
	}
	a.ranks = view.Rank(r, a.ranks)
	for i := range a.Ranked {
		o, rank := &a.Ranked[i], &a.ranks[i]
		o.Score, o.Expected, o.Propensity, o.HasPropensity = rank.Score, rank.Expected, rank.Propensity, true
		if a.Explained {
			a.request = learn.Request{Row: req.Row, Offer: r.Offers[i].Attributes, CustomerID: req.CustomerID, OfferID: r.Offers[i].ID, Explain: true}
			a.have(req.Row)
			view.Score(&a.request, &a.result)
			a.explain(o)
		}
	}
}

// scoreOffer scores one offer by the row that is merged of the request's and its
// own attributes and the customer's history with it.
func (a *Answer) scoreOffer(req *Request, o *OfferScore) {
	offer := &req.Offers[o.Index]
	a.result.Clear()
	a.request = learn.Request{Row: a.inputs(req, req.Row, offer, &o.History), CustomerID: req.CustomerID, OfferID: offer.ID, Rand: req.Rand, Explain: a.Explained}
	a.target.View.Score(&a.request, &a.result)
	o.Score = a.result.Score
	if a.Explained {
		a.have(a.row)
		a.explain(o)
	}
}

// share computes what the customer's fields add to the score of every offer, if the model
// can do that, nothing is to be explained, and each offer's own inputs are those that it
// came with.
func (a *Answer) share(req *Request) (ok bool) {
	view, ok := a.target.View.(learn.SharingView)
	if !ok || a.Explained || len(a.target.Spec.InteractionInputs) > 0 {
		return false
	}
	for _, name := range learn.OfferFields { // the customer's would win over the offer's
		if req.Row.Get(name) != nil {
			return false
		}
	}
	a.parts, ok = view.Share(req.Row, a.parts)
	return ok
}

// scoreShared is scoreOffer after share.
func (a *Answer) scoreShared(req *Request, o *OfferScore) {
	own := a.inputs(req, nil, &req.Offers[o.Index], &o.History)
	o.Score = a.target.View.(learn.SharingView).ScoreShared(a.parts, own)
}

// explain gives an offer the explanations of its score.
func (a *Answer) explain(o *OfferScore) {
	o.Baseline, o.Explanations = a.result.Baseline, slices.Clone(a.result.Explanations)
	a.countExplanations(o.Explanations)
}

// MaxAnswer bounds the answer of a batch or a ranking, in bytes. Explanations make it as large as
// the model for each row or offer.
const MaxAnswer = 64 << 20

// ErrAnswerTooLarge refuses a request whose answer exceeds MaxAnswer.
var ErrAnswerTooLarge = decision.Errorf(decision.KindTooLarge, "the answer would be larger than %d bytes; ask for fewer rows or offers, or without explanations", MaxAnswer)

// leastExplanation is the size of an explanation in JSON, without its name.
const leastExplanation = len(`{"rule":"","contribution":0}`)

// countExplanations ends the explaining of a ranking once it cannot be answered any more.
func (a *Answer) countExplanations(list []learn.Explanation) {
	for i := range list {
		a.room -= leastExplanation + len(list[i].Name)
	}
	a.Explained = a.room >= 0
}

// distinguish finds what tells each offer from the others: by how much every part of its
// score is above the average of the offers that are ranked. What speaks for all of them
// alike, such as a customer who says yes to anything, is no reason to choose one. The
// baseline is the offer's own doing, and a part of the input that is its id.
func (a *Answer) distinguish() {
	ranked := a.Ranked
	type part struct {
		name string
		rule bool
	}
	const offer = "offer.id"
	mean := map[part]float64{}
	n := float64(len(ranked))
	for i := range ranked {
		baseline, parts := a.target.partsOf(&ranked[i])
		mean[part{name: offer}] += baseline / n
		for _, e := range parts {
			mean[part{e.Name, e.Rule}] += (e.Value - float64(e.OfOffer)) / n
			mean[part{name: offer}] += float64(e.OfOffer) / n
		}
	}
	for i := range ranked {
		o := &ranked[i]
		baseline, parts := a.target.partsOf(o)
		own := map[part]float64{{name: offer}: baseline}
		for _, e := range parts {
			own[part{e.Name, e.Rule}] += e.Value - float64(e.OfOffer)
			own[part{name: offer}] += float64(e.OfOffer)
		}
		for p, average := range mean {
			if above := own[p] - average; math.Abs(above) > leastReason {
				o.Reasons = append(o.Reasons, learn.Explanation{Name: p.name, Rule: p.rule, Value: above})
			}
		}
		slices.SortFunc(o.Reasons, func(a, b learn.Explanation) int {
			return cmp.Or(cmp.Compare(math.Abs(b.Value), math.Abs(a.Value)), cmp.Compare(a.Name, b.Name))
		})
		if a.countExplanations(o.Reasons); !a.Explained {
			return
		}
	}
}

// partsOf returns what the score that ranks an offer is made of. The explanations are of the
// model's own score: blend moves its baseline, and the ladder uses none of it.
func (m *Model) partsOf(o *OfferScore) (baseline float64, parts []learn.Explanation) {
	card, inPoints := m.View.(learn.PointsView)
	switch {
	case o.Source == "":
		return o.Baseline, o.Explanations
	case o.Source != string(evidence.SourceBlend):
		return logOdds(o.Score), nil
	case inPoints:
		return o.Baseline + card.Points(o.Score) - card.Points(o.Own), o.Explanations
	}
	return o.Baseline + logOdds(o.Score) - logOdds(o.Own), o.Explanations
}

// logOdds is finite also for a rate of 0 or 1.
func logOdds(p float64) float64 {
	const least = 0x1p-24
	p = min(max(p, least), 1-least)
	return math.Log(p / (1 - p))
}

// leastReason is above the rounding errors of a mean.
const leastReason = 1e-9

// findInputs starts the list of missing inputs with all that the model has, if the
// answer is to be explained.
func (a *Answer) findInputs() {
	a.Missing, a.Unknown = a.Missing[:0], a.Unknown[:0]
	view, ok := a.target.View.(learn.InputView)
	if !a.Explained || !ok {
		return
	}
	a.Missing = view.AppendInputs(a.Missing)
	for _, p := range a.target.Spec.Predictors {
		if a.target.Spec.Uses(p.Field) {
			a.Missing = append(a.Missing, p.Field)
		}
	}
	if !slices.IsSorted(a.Missing) {
		slices.Sort(a.Missing)
	}
	a.Missing = slices.Compact(a.Missing)
}

// have takes the fields of a row from the list of missing inputs, and adds those with values
// that the model does not know to the unknown ones. All three are sorted by name.
func (a *Answer) have(row decision.Row) {
	view, ok := a.target.View.(learn.InputView)
	if !a.Explained || !ok {
		return
	}
	before := len(a.Unknown) // of other offers
	if a.Unknown = view.AppendUnknown(a.Unknown, row); before > 0 {
		slices.Sort(a.Unknown)
		a.Unknown = slices.Compact(a.Unknown)
	}
	missing := a.Missing[:0]
	for _, name := range a.Missing {
		for len(row) > 0 && row[0].Name < name {
			row = row[1:]
		}
		if len(row) == 0 || row[0].Name != name {
			missing = append(missing, name)
		}
	}
	a.Missing = missing
}

// adaptOffer adapts one offer of a ranking. Evidence makes another order than a
// draw, of which the propensities are not known.
func (m *Model) adaptOffer(offer *Offer, at decision.Time, o *OfferScore) {
	o.Own = o.Score
	if o.Score, o.Source = m.adapt(offer, o.Own, at); o.Source != "" {
		o.Expected, o.Propensity, o.HasPropensity = 0, 0, false
	}
}
