package experiment

import (
	"math"
	"slices"
	"sync/atomic"

	"github.com/praetor-engine/praetor/api"
)

// Decisions counts the decisions of a variant whose model has an endpoint. A decision is degraded if
// the score of its first offer is.
type Decisions struct {
	All      uint64 `json:"all"`
	Degraded uint64 `json:"degraded"`
	// Replaced are those that the champion made, as the variant's model could not score. It counts for any model, and not in All.
	Replaced uint64 `json:"replaced,omitempty" since:"27"`
}

// Plus returns the sums.
func (d Decisions) Plus(o Decisions) Decisions {
	return Decisions{d.All + o.All, d.Degraded + o.Degraded, d.Replaced + o.Replaced}
}

// DecisionCounters have the decisions that a node has not replicated yet, of each variant of a plan.
// Any goroutine may use them.
type DecisionCounters []struct{ all, degraded, replaced atomic.Uint64 }

// Add counts decisions of the variant at a place.
func (c DecisionCounters) Add(variant int, d Decisions) {
	c[variant].all.Add(d.All)
	c[variant].degraded.Add(d.Degraded)
	c[variant].replaced.Add(d.Replaced)
}

// Take empties the counters and returns what they had, nil if that is nothing.
func (c DecisionCounters) Take() (taken []Decisions) {
	for i := range c {
		// In the reverse order of Add, so that no decision is taken as degraded before it is taken at all.
		if d := (Decisions{Degraded: c[i].degraded.Swap(0), All: c[i].all.Swap(0), Replaced: c[i].replaced.Swap(0)}); d != (Decisions{}) {
			if taken == nil {
				taken = make([]Decisions, len(c))
			}
			taken[i] = d
		}
	}
	return taken
}

// LevelReplaced is the level of the log from which Decisions.Replaced is counted.
const LevelReplaced = 27

// replacedShare is the share of a variant's samples from which replaced decisions put its rate in doubt.
// They move it towards the champion's, so a verdict against the champion holds.
const (
	replacedShare = 0.1
	leastSamples  = 300 // a young experiment outgrows a few
)

// warnedShare is the share of degraded samples from which a comparison without a verdict names them.
const warnedShare = 0.01

// degradedShare returns the share of a variant's samples that are taken to be of degraded decisions. While
// decisions wait for the end of their reward windows, the degraded ones may all be among those that count already.
func degradedShare(v *VariantResult, waiting bool) float64 {
	if v.Endpoint == nil || v.Endpoint.Degraded == 0 {
		return 0
	}
	of := v.Endpoint.Decisions
	if waiting {
		of = min(of, v.Samples)
	}
	return float64(v.Endpoint.Degraded) / float64(max(of, v.Endpoint.Degraded))
}

// degradedShares returns the sum of the degraded shares of a variant and the champion, and the champion.
func (r *Results) degradedShares(v *VariantResult) (share float64, champion *VariantResult) {
	at := slices.IndexFunc(r.Variants, func(v VariantResult) bool { return v.Variant == Champion })
	if at < 0 {
		return 0, v
	}
	waiting := slices.ContainsFunc(r.Variants, func(v VariantResult) bool { return v.Open > 0 })
	return degradedShare(v, waiting) + degradedShare(&r.Variants[at], waiting), &r.Variants[at]
}

// allowForDegraded widens each comparison by what degraded decisions may have added to the difference:
//
//	(s + s₀) · max(r, r₀)
//
// with the degraded shares s and the rates, or mean values, r of the variant and the champion. That
// covers two equal models whose degraded decisions have from no success to twice the usual ones.
func (r *Results) allowForDegraded() {
	for i := range r.Variants {
		v := &r.Variants[i]
		v.ReplacedWarning = float64(v.Replaced) > replacedShare*float64(max(v.Samples+v.Open, leastSamples)) && v.Anytime.Upper > 0
		share, champion := r.degradedShares(v)
		if share == 0 || v == champion {
			continue
		}
		widen(&v.Anytime, share*max(v.Rate, champion.Rate))
		v.Anytime.Lower, v.Anytime.Upper = max(v.Anytime.Lower, -1), min(v.Anytime.Upper, 1)
		decided := v.Anytime.Conclusive
		if v.Value != nil && v.Value.Anytime != nil {
			widen(v.Value.Anytime, share*max(math.Abs(v.Value.Mean), math.Abs(champion.Value.Mean)))
			decided = decided || v.Value.Anytime.Conclusive
		}
		if share >= warnedShare && !decided && !v.InsufficientData && !champion.InsufficientData {
			v.DegradedWarning, v.Significant = true, false
		}
	}
}

// widen adds a margin to both ends of an interval. One that then has 0 is not conclusive.
func widen(a *Anytime, margin float64) {
	if a.Lower, a.Upper = a.Lower-margin, a.Upper+margin; a.Conclusive && a.Lower <= 0 && a.Upper >= 0 {
		undecide(a)
	}
}

// liftRestsOnDegraded reports whether a challenger that leads may owe the uplift of a promotion to degraded decisions.
func (r *Results) liftRestsOnDegraded(v *VariantResult) bool {
	share, champion := r.degradedShares(v)
	return share > 0 && v.Rate*(1-share) < champion.Rate*(1+minLift)
}

// shown returns the counts as the API has them, nil if there are none.
func (d Decisions) shown() *api.EndpointDecisions {
	if d.All == 0 {
		return nil
	}
	return &api.EndpointDecisions{Decisions: d.All, Degraded: d.Degraded}
}
