package scoring

import (
	"math"
	"unsafe"

	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/pending"
)

// alias returns b as a string without a copy; it changes with b.
func alias(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// count counts the score of one row for the model's monitoring.
func (a *Answer) count(req *Request) {
	track, offerID, candidates := a.target.Track, req.Offer.ID, 1
	if a.Chosen >= 0 {
		offerID, candidates = a.Arms[a.Chosen].OfferID, len(a.Arms)
	}
	track.Serve(track.Subject(a.DecisionID, req.CustomerID), req.At, offerID, a.Result.Score, 0)
	if a.target.chooses() {
		track.Choose(offerID, candidates, func(i int) string { return a.Arms[i].OfferID })
	}
}

// countRanking counts the scores of a ranking for the model's monitoring; what a
// bandit chose is its first offer.
func (a *Answer) countRanking(req *Request) {
	track := a.target.Track
	track.ServeRanking(track.Subject(a.DecisionID, req.CustomerID), req.At, len(a.Ranked), func(rank int) (string, float64) {
		return req.Offers[a.Ranked[rank].Index].ID, a.Ranked[rank].Score
	})
	if a.target.chooses() {
		track.Choose(req.Offers[a.Ranked[0].Index].ID, len(req.Offers), func(i int) string { return req.Offers[i].ID })
	}
}

// keepRecord bounds the memory that is reused for the next record.
const keepRecord = 64 << 10

// log logs the score of one row: for a bandit that chose among its arms a decision
// with its choice, else a score alone.
func (s *Service) log(route string, req *Request, a *Answer) {
	if !a.sampled() {
		return
	}
	d := s.beginRecord(route, req, a)
	d.Choice, d.Propensity, d.Degraded = a.Chosen, math.NaN(), a.Result.Degraded
	if a.Chosen >= 0 {
		d.Propensity = a.Arms[a.Chosen].Propensity
		for i := range a.Arms {
			arm := &a.Arms[i]
			d.Candidates = append(d.Candidates, decisionlog.Candidate{OfferID: arm.OfferID, Score: arm.Score, Own: math.NaN(), Propensity: arm.Propensity})
		}
	} else {
		c := decisionlog.Candidate{OfferID: req.Offer.ID, CategoryID: a.category(&req.Offer), Score: a.Result.Score, Own: math.NaN(), Propensity: math.NaN()}
		if a.Result.Source != "" {
			c.Own = a.Result.Own
		}
		d.Candidates = append(d.Candidates, c)
	}
	s.endRecord(a)
}

// logRanking logs a ranking: the first offer is the choice.
func (s *Service) logRanking(req *Request, a *Answer) {
	if !a.sampled() {
		return
	}
	d := s.beginRecord(decisionlog.RouteOfferSet, req, a)
	for range req.Offers {
		d.Candidates = append(d.Candidates, decisionlog.Candidate{})
	}
	_, explores := a.target.View.(learn.RankView)
	known := true // the propensities; evidence makes of draws another order
	for i := range a.Ranked {
		r := &a.Ranked[i]
		known = known && (r.HasPropensity || !explores)
		d.Degraded = d.Degraded || r.Degraded
		c, offer := &d.Candidates[r.Index], &req.Offers[r.Index]
		*c = decisionlog.Candidate{OfferID: offer.ID, CategoryID: a.category(offer), Score: r.Score, Own: math.NaN(), Propensity: r.Propensity, Value: offer.Value, Valued: req.Valued}
		if r.Source != "" {
			c.Own = r.Own
		}
		if a.target.Log.Features {
			c.Features = offer.Attributes
			if r.HasHistory {
				c.History = r.History
			}
		}
	}
	d.Choice = a.Ranked[0].Index
	for i := range d.Candidates {
		switch {
		case !known:
			d.Candidates[i].Propensity = math.NaN()
		case explores:
		case i == d.Choice:
			d.Candidates[i].Propensity = 1
		default:
			d.Candidates[i].Propensity = 0
		}
	}
	d.Propensity = d.Candidates[d.Choice].Propensity
	s.endRecord(a)
}

// sampled reports whether the decision is to be logged.
func (a *Answer) sampled() bool {
	return a.target.Log != nil && decisionlog.Sampled(a.DecisionID, a.target.Log.Percent)
}

// beginRecord fills in what all records have.
func (s *Service) beginRecord(route string, req *Request, a *Answer) *decisionlog.Decision {
	d, m := &a.logged, a.Model
	*d = decisionlog.Decision{
		ID: a.DecisionID, Node: s.config.Decisions.Node(), Route: route, At: req.At, ModelID: m.ID, ModelKey: m.Key, ModelType: m.ModelType,
		Version: m.Version, Family: m.Family, Variant: a.Variant, ExperimentID: a.ExperimentID, CustomerID: req.CustomerID,
		ChannelID: req.ChannelID, SamplePct: a.target.Log.Percent, Candidates: d.Candidates[:0],
	}
	if a.target.Log.Features {
		d.Features = req.Row
	}
	return d
}

// endRecord hands the record over. What it was made of belongs to the request.
func (s *Service) endRecord(a *Answer) {
	d := &a.logged
	a.record = decisionlog.AppendDecision(a.record[:0], d)
	s.config.Decisions.Append(a.target.TenantID, a.target.Log.Format, a.record)
	clear(d.Candidates)
	*d = decisionlog.Decision{Candidates: d.Candidates[:0]}
	if cap(a.record) > keepRecord {
		a.record, d.Candidates = nil, nil
	}
}

// remember keeps the ranking, so that an outcome need only name its decision.
func (s *Service) remember(req *Request, a *Answer) {
	d, m := &a.remembered, &a.target
	*d = pending.Decision{
		ID: a.DecisionID, TenantID: m.TenantID, Tenant: m.Ordinal, Owner: m.Owner, At: req.At, Steps: req.Steps, Window: m.Window,
		ModelID: m.ID, Family: m.Family, Variant: a.Variant, ExperimentID: a.ExperimentID, Version: m.Version,
		CustomerID: req.CustomerID, ChannelID: req.ChannelID, Row: req.Row, Offers: d.Offers[:0],
	}
	if req.DecisionID != "" || req.Key != (Key{}) {
		d.KeyID = req.KeyID
	}
	for i := range a.Ranked {
		r := &a.Ranked[i]
		offer := &req.Offers[r.Index]
		d.Offers = append(d.Offers, pending.Offer{ID: offer.ID, CategoryID: offer.CategoryID, Attributes: offer.Attributes, Propensity: r.Propensity, History: r.History})
	}
	s.config.Pending.Remember(d)
	clear(d.Offers) // what they were made of belongs to the request
	*d = pending.Decision{Offers: d.Offers[:0]}
}
