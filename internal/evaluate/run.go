package evaluate

import (
	"context"
	"fmt"
	"math"
	"slices"
)

// Report is what a log says about a policy.
type Report struct {
	// Decisions were given; Evaluated had a known propensity.
	Decisions int `json:"decisions"`
	Evaluated int `json:"evaluated"`
	// Customers are those of the evaluated decisions; a decision without one counts as one.
	Customers int `json:"customers"`
	// Agreement is the mean probability with which the policy chooses what the log
	// chose.
	Agreement float64 `json:"agreement"`
	// Unsupported is the share of the policy's probability that lies on candidates
	// which the log never chooses, or too rarely.
	Unsupported float64 `json:"unsupported"`
	// MeanWeight is near 1 where the propensities are right; of what is supported.
	MeanWeight      float64    `json:"meanWeight"`
	LeastPropensity float64    `json:"leastPropensity"`
	Estimates       []Estimate `json:"estimates"`
	Warnings        []string   `json:"warnings"`
}

// never is the propensity below which a candidate counts as never chosen, a tenth
// of the documented error of a computed one.
const never = 1e-8

// The bounds from which on the report warns, or there is no estimate.
const (
	mostUnsupported = 0.5
	smallPropensity = 0.001
	leastEffective  = 100
	leastCustomers  = 50
	fewDecisions    = 100
	leastChance     = 0.01 // of a candidate whose value counts as a possible reward
	fewRewards      = 5    // of an offer
	largeOffer      = 0.05 // of the policy's choices
	largeCustomer   = 0.1  // of the decisions
	weightStdErrs   = 4    // of the mean weight from 1
	// mostWeight times the root of the number of decisions is the highest weight: one
	// decision then moves an estimate by about its standard error at most.
	mostWeight = 1
)

// Run evaluates a policy on logged decisions by some of the Estimators.
func Run(ctx context.Context, decisions []Decision, p Policy, estimators []string) (Report, error) {
	r := Report{Decisions: len(decisions), Warnings: []string{}, Estimates: []Estimate{}}
	kept := slices.DeleteFunc(slices.Clone(decisions), func(d Decision) bool {
		propensity := d.Candidates[d.Choice].Propensity
		return !(propensity > never && propensity <= 1+never)
	})
	most := mostWeight * math.Sqrt(float64(len(kept)))
	samples, chances, err := r.sample(ctx, kept, p, most)
	if err != nil {
		return r, err
	}
	audience := numberCustomers(kept, samples)
	r.Customers = audience.customers
	if slices.Contains(estimators, DR) && r.supported() && len(kept) >= leastSamples {
		models, err := fitRewards(ctx, kept)
		if err != nil {
			return r, fmt.Errorf("evaluate: the reward model: %w", err)
		}
		for i := range kept {
			models.complete(&samples[i], &kept[i], chances[i], most)
		}
	}
	for _, name := range estimators {
		r.Estimates = append(r.Estimates, r.estimate(name, samples))
	}
	r.warn(samples, audience)
	r.warnOfRepeats(kept, chances)
	r.warnOfRareAmounts(kept, chances)
	return r, nil
}

// sample makes the samples, and returns with what probability the policy chooses
// each candidate. Weights above most are left out.
func (r *Report) sample(ctx context.Context, decisions []Decision, p Policy, most float64) (samples []Sample, chances [][]float64, err error) {
	samples, chances = make([]Sample, len(decisions)), make([][]float64, len(decisions))
	weights := 0.0
	r.Evaluated, r.LeastPropensity = len(decisions), 1
	for i := range decisions {
		if i&1023 == 0 && ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}
		d := &decisions[i]
		chances[i] = p.Choose(d, make([]float64, 0, len(d.Candidates)))
		samples[i] = Sample{
			Reward: d.Reward, Propensity: min(d.Candidates[d.Choice].Propensity, 1), Target: chances[i][d.Choice],
			Draw: float64(hashOf(d.ID)>>11) / (1 << 53),
		}
		r.Agreement += samples[i].Target
		limit := limit(d, most)
		for c, chance := range chances[i] {
			if value := d.Candidates[c].Value; d.Paid && value != nil && chance >= leastChance {
				samples[i].Possible = max(samples[i].Possible, *value)
			}
			if rare(d, c, chance, limit) {
				samples[i].Unknown += chance
				if c == d.Choice {
					samples[i].Target = 0
				}
			} else if propensity := d.Candidates[c].Propensity; propensity > never {
				samples[i].Highest = max(samples[i].Highest, chance/propensity)
			}
		}
		r.Unsupported += samples[i].Unknown
		r.LeastPropensity = min(r.LeastPropensity, samples[i].Propensity)
		weights += samples[i].Weight()
	}
	if n := float64(len(decisions)); n > 0 {
		r.MeanWeight = weights / max(n-r.Unsupported, 1e-9)
		r.Agreement, r.Unsupported = r.Agreement/n, r.Unsupported/n
	}
	return samples, chances, nil
}

// limit returns the highest weight that a candidate of the decision may have: most, or
// any where the log lacks a propensity, as what is left out could not be summed up.
func limit(d *Decision, most float64) float64 {
	if slices.ContainsFunc(d.Candidates, func(c Candidate) bool { return math.IsNaN(c.Propensity) }) {
		return math.Inf(1)
	}
	return most
}

// rare reports whether the log never chooses a candidate, or so rarely that the policy,
// which chooses it with the chance, would give it a weight above the limit. Where the log
// chose with probability 1 it chooses no other candidate.
func rare(d *Decision, candidate int, chance, limit float64) bool {
	if candidate != d.Choice && d.Candidates[d.Choice].Propensity >= 1-never {
		return chance > 0
	}
	p := d.Candidates[candidate].Propensity
	return chance > 0 && (p <= never || chance > limit*p)
}

func (r *Report) supported() bool { return r.Unsupported <= mostUnsupported }

func (r *Report) estimate(name string, samples []Sample) Estimate {
	if name != Logged && !r.supported() {
		return Estimate{Estimator: name, N: len(samples), Reason: fmt.Sprintf(
			"no support: %.1f %% of what the policy would choose the log never chooses, or too rarely", 100*r.Unsupported)}
	}
	return Of(name, samples)
}

// complete gives a sample what DR needs.
func (m *rewardModels) complete(s *Sample, d *Decision, chances []float64, most float64) {
	s.Predicted = m.predict(d, d.Choice)
	limit := limit(d, most)
	for i, chance := range chances {
		if chance == 0 {
			continue
		}
		part := chance * s.Predicted
		if i != d.Choice {
			part = chance * m.predict(d, i)
		}
		s.Expected += part
		if rare(d, i, chance, limit) {
			s.Guessed += part
		}
	}
}

// warn says what a reader of the figures should know.
func (r *Report) warn(samples []Sample, a audience) {
	warn := func(format string, args ...any) { r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...)) }
	if missing := r.Decisions - r.Evaluated; missing > 0 {
		warn("%d of %d decisions have no propensity and are left out", missing, r.Decisions)
	}
	if r.Evaluated == 0 {
		return
	}
	switch {
	case r.Evaluated < fewDecisions:
		warn("%d decisions are few: the intervals are rough", r.Evaluated)
	case a.share >= largeCustomer:
		warn("customer %q has %.0f %% of the decisions: the intervals are wide and rough. If many visitors share this id, send no customerId for them", a.largest, 100*a.share)
	case a.equal < leastCustomers:
		warn("the decisions are worth %.0f customers of equal size: the intervals are rough", a.equal)
	}
	if !slices.ContainsFunc(samples, func(s Sample) bool { return s.Reward != 0 }) {
		warn("no decision has a reward")
	}
	switch {
	case r.LeastPropensity >= 1-never:
		warn("the log never randomises (every propensity is 1): it can be evaluated against itself alone")
	case !r.supported():
	case r.Unsupported > 0:
		warn("%.2g %% of what the policy would choose the log never chooses, or too rarely: the intervals allow it any reward", 100*r.Unsupported)
	}
	if n := count(samples, func(s *Sample) bool { return s.Propensity < smallPropensity }); n > 0 {
		warn("%d decisions have a propensity below %v, the least %.2g: single decisions may carry the estimate", n, smallPropensity, r.LeastPropensity)
	}
	if !r.supported() {
		return
	}
	weights := ratioOf(SNIPS, samples).v
	n, _ := effective(weights)
	if n < leastEffective {
		warn("the effective sample is %.0f decisions: the intervals are rough", n)
	}
	// The log draws each choice anew, so the weights of one customer are independent too.
	mean := ratioOf(IPS, samples)
	mean.u = weights
	if off := math.Abs(r.MeanWeight - 1); len(weights) > 1 && off > weightStdErrs*mean.stdErr(r.MeanWeight)+1e-6 {
		warn("the mean weight is %.3f and should be 1: the propensities do not fit the log, or the policy chooses what the log does not", r.MeanWeight)
	}
}

func count(samples []Sample, f func(*Sample) bool) (n int) {
	for i := range samples {
		if f(&samples[i]) {
			n++
		}
	}
	return n
}

// warnOfRareAmounts warns if the policy would often choose offers that have had hardly a reward.
// With amounts, the other offers do not show what these can earn.
func (r *Report) warnOfRareAmounts(decisions []Decision, chances [][]float64) {
	if len(decisions) == 0 || !decisions[0].Paid || !r.supported() {
		return
	}
	rewards, share := map[string]int{}, 0.0
	for i := range decisions {
		if d := &decisions[i]; d.Reward > 0 {
			rewards[d.Candidates[d.Choice].OfferID]++
		}
	}
	for i := range decisions {
		for c, chance := range chances[i] {
			if rewards[decisions[i].Candidates[c].OfferID] < fewRewards {
				share += chance / float64(len(decisions))
			}
		}
	}
	if share >= largeOffer {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%.0f %% of the policy's choices are offers with fewer than %d rewards in the log: "+
			"one large amount more or less can reverse the verdict", 100*share, fewRewards))
	}
}

// manyRepeats is the difference in repeats, as a share of all decisions, from which a report warns.
const manyRepeats = 0.1

// warnOfRepeats warns if the policy would give customers their previous offer again more often than the
// log did, or less often. An estimate is of single decisions with the logged past, so it has no fatigue
// that the policy itself would cause. The decisions are in the order of time.
func (r *Report) warnOfRepeats(decisions []Decision, chances [][]float64) {
	var logged, policy float64
	last, earlier := map[string]int{}, map[string]float64{}
	for i := range decisions {
		d := &decisions[i]
		j, returns := last[d.customer()]
		if last[d.customer()] = i; !returns || d.customer() == "" {
			continue
		}
		before := &decisions[j]
		if d.Candidates[d.Choice].OfferID == before.Candidates[before.Choice].OfferID {
			logged++
		}
		clear(earlier)
		for c, chance := range chances[j] {
			earlier[before.Candidates[c].OfferID] = chance
		}
		for c, chance := range chances[i] {
			policy += chance * earlier[d.Candidates[c].OfferID]
		}
	}
	if n := float64(len(decisions)); math.Abs(policy-logged) > manyRepeats*n {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the policy would repeat a customer's previous offer in %.0f %% of the decisions, the log did in %.0f %%. "+
			"If customers tire of offers, the estimates favour whichever repeats more, and can reverse the verdict; only an experiment shows that", 100*policy/n, 100*logged/n))
	}
}
