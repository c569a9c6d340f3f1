package monitoring

import (
	"math/rand/v2"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/monitor"
)

// policyOf returns what a bandit would choose by what it last published; nil of a
// model that is none, or that faulted.
func policyOf(mr *machine.Model, now decision.Time) *monitor.Policy {
	p := mr.Actor.Published()
	if p.Fault != nil {
		return nil
	}
	policy := &monitor.Policy{Adapted: p.Evidence.Mode() != evidence.Off, Weighted: p.Spec != nil && monitor.Weighted(p.Spec)}
	switch view := p.View.(type) {
	case learn.BeliefView:
		policy.Known, policy.Belief = view.Arms(), view.Belief
		if mr.Record().ModelType == decision.EpsilonGreedy {
			policy.Epsilon = epsilonOf(view)
		}
	case learn.RankView:
		policy.PerCustomer = true
		policy.Known, policy.Belief = beliefsOf(p.Evidence, now)
	default:
		return nil
	}
	for _, s := range adaptationScopes {
		for _, id := range p.Evidence.Paused(s) {
			policy.Paused = append(policy.Paused, s.Name(id))
		}
	}
	return policy
}

// epsilonOf reads ε off the propensities of two arms, of which the worse is chosen
// with ε/2; nil with fewer.
func epsilonOf(view learn.ArmView) *float64 {
	known := view.Arms()
	if len(known) < 2 {
		return nil
	}
	two := view.ScoreArms(known[:2], rand.New(rand.NewPCG(1, 1)), nil) // what is drawn does not matter
	epsilon := 2 * min(two[0].Propensity, two[1].Propensity)
	return &epsilon
}

// beliefsOf returns what customers answered to the offers of a model that has no belief
// of its own of an offer by itself, as Beta distributions with a uniform prior.
func beliefsOf(e *evidence.View, now decision.Time) (known []string, belief func(offerID string) learn.Belief) {
	beliefs := map[string]learn.Belief{}
	for _, r := range e.Rows(evidence.ScopeOffer, int64(now)) {
		known = append(known, r.ScopeID)
		beliefs[r.ScopeID] = learn.Belief{OfferID: r.ScopeID, Alpha: 1 + r.Positives, Beta: 1 + r.Negatives, Given: 2}
	}
	return known, func(id string) learn.Belief {
		if b, ok := beliefs[id]; ok {
			return b
		}
		return learn.Belief{OfferID: id, Alpha: 1, Beta: 1, Given: 2}
	}
}
