package experiment

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/learn"
)

// The types of the API that this package fills.
type (
	VariantResult = api.VariantResult
	SRM           = api.SRM
)

// Count is what was seen of one variant.
type Count struct {
	// Assigned are its stable customers, each counted once.
	Assigned uint64
	// Samples are the labelled outcomes, or customers, and Positives the positive
	// ones among them.
	Samples, Positives uint64
	// Open are the outcomes that wait for the end of their decisions' reward windows.
	Open uint64
	// Excess are the outcomes that do not count, of customers who answered far more often than others.
	Excess uint64
	// Decisions are those of a model with an endpoint.
	Decisions Decisions

	customers    float64 // Assigned, scaled from the stable buckets to all
	designEffect float64 // of Tally; 0 is 1
	// The dispersions of the numbers of samples and of positive ones, of Tally; 0 is 1.
	dispersion, positiveDispersion float64
	wholeEffect, wholeDispersion   float64 // with the excess
	regulars                       *means  // nil without excess
	days                           []valueDay
	earned                         earnings
	late                           *lateCount       // nil unless a variant has a late answer
	uncounted                      *uncountedValues // nil unless a variant has one
}

// effect returns the design effect: the factor between the variance of the rate and
// that of independent samples.
func (c Count) effect() float64 { return max(c.designEffect, 1) }

// dayEffect returns the design effect of the variant's days, which have the excess too.
func (c Count) dayEffect() float64 { return max(c.effect(), c.wholeEffect) }

// MinSamples is how many samples a variant needs before it is judged.
const MinSamples = 100

// alpha is the chance of a false alarm that all comparisons share; srmAlpha that
// of the split's check, which is made at every look.
const (
	alpha    = 0.05
	srmAlpha = 0.001
)

// Results are the results of an experiment.
type Results struct {
	Variants []VariantResult `json:"variants"` // in the plan's order, without an empty holdout
	SRM      SRM             `json:"srm"`
	// Answers checks whether the samples are divided as planned.
	Answers SRM `json:"answers"`
	// CountedSince is the change of the split at which the counts started again, in Unix milliseconds.
	CountedSince int64            `json:"countedSince,omitempty"`
	MixedSplits  bool             `json:"mixedSplits,omitempty"`  // see Plan.Mixed
	OrderWarning *api.DaysWarning `json:"orderWarning,omitempty"` // see CheckOrder

	level      float64   // of one comparison
	counts     []Count   // of each variant
	buckets    []float64 // of each variant
	dispersion float64   // of the numbers of samples: the largest of the variants, and at least 1
}

// Evaluate returns the results; counts[i] is that of Variants[i].
func (p *Plan) Evaluate(counts []Count) Results {
	const champion = 1
	base := counts[champion]
	level := alpha / float64(max(len(p.Variants)-2, 1))
	results := Results{Variants: make([]VariantResult, 0, len(counts)), MixedSplits: p.Mixed, level: level, dispersion: 1}
	assigned, shares := make([]uint64, len(counts)), make([]float64, len(counts))
	valued := slices.ContainsFunc(counts, Count.valued) || base.uncounted != nil && base.uncounted.inTime
	for i, c := range counts {
		v := &p.Variants[i]
		assigned[i], shares[i] = c.Assigned, float64(v.stable)
		if v.Name == Holdout && v.First == v.End && c.Assigned == 0 && c.Samples == 0 {
			continue
		}
		r := c.against(base, level)
		r.Variant, r.ModelID = v.Name, v.ModelID
		if p.Mixed {
			r.ZScore, r.PValue, r.UpliftLower, r.UpliftUpper = 0, 1, -1, 1
			r.Anytime = Anytime{Lower: -1, Upper: 1, PValue: 1}
		}
		r.Significant = i != champion && r.PValue < level && min(c.Samples, base.Samples) >= MinSamples
		if i == champion { // is equal to itself
			r.UpliftLower, r.UpliftUpper, r.Anytime = 0, 0, Anytime{PValue: 1}
		}
		if valued {
			if r.Value = c.valueAgainst(base, level); p.Mixed || i == champion {
				r.Value.Anytime = nil
			}
		}
		results.Variants = append(results.Variants, r)
		c.customers = float64(c.Assigned) * float64(v.End-v.First) / float64(max(v.stable, 1))
		results.counts = append(results.counts, c)
		results.buckets, results.dispersion = append(results.buckets, float64(v.End-v.First)), max(results.dispersion, c.dispersion)
	}
	results.SRM.ChiSquare, results.SRM.PValue = ChiSquare(assigned, shares)
	results.SRM.Warning = results.SRM.PValue < srmAlpha
	results.Answers = p.answers(counts, results.dispersion)
	if results.Answers.PValue < alpha || results.fewNoes() { // sooner than the warning, as a difference may be found sooner
		complete := p.complete(counts)
		for i := range results.Variants {
			v := &results.Variants[i]
			if at := slices.IndexFunc(p.Variants, func(of Variant) bool { return of.Name == v.Variant }); at != champion {
				v.Anytime = either(v.Anytime, complete[at].anytime(complete[champion], level))
				if v.Value != nil && v.Value.Anytime != nil {
					*v.Value.Anytime = either(*v.Value.Anytime, *complete[at].valueAgainst(complete[champion], level).Anytime)
				}
			}
		}
	}
	if base.late != nil {
		p.doubt(&results, counts)
	}
	results.allowForDegraded()
	results.allowForExcess(base)
	if base.uncounted != nil {
		p.allowForUncounted(&results, counts)
	}
	return results
}

// answers checks whether the variants have their shares of the samples. Where the outcomes of one
// variant get lost, or only its negative ones, the rates cannot be compared. Customers who answer
// often count as many independent ones as they are worth. Counts of several splits have no shares to
// be compared with.
func (p *Plan) answers(counts []Count, dispersion float64) (check SRM) {
	if p.Mixed {
		return SRM{PValue: 1}
	}
	samples, shares := make([]uint64, len(counts)), make([]float64, len(counts))
	for i, c := range counts {
		samples[i], shares[i] = uint64(math.Ceil(float64(c.Samples)/dispersion)), float64(p.Variants[i].End-p.Variants[i].First)
	}
	check.ChiSquare, check.PValue = ChiSquare(samples, shares)
	check.Warning = check.PValue < srmAlpha
	return check
}

// fewNoes reports whether many answers are yeses while customers may be silent. Fewer noes then move a
// rate long before the check of the answers misses them.
func (r *Results) fewNoes() bool {
	var all Count
	for _, c := range r.counts {
		all.Samples, all.Positives, all.Open, all.customers = all.Samples+c.Samples, all.Positives+c.Positives, all.Open+c.Open, all.customers+c.customers
	}
	// Over the dispersion, the answers are about as many as the customers who gave them.
	answers := float64(all.Samples + all.Open)
	allAnswer := all.customers > 0 && answers >= 0.9*all.customers && answers/r.dispersion >= 0.6*all.customers
	return rate(all) > 1.0/3 && !allAnswer
}

// complete returns the counts as if each variant had its share of the samples: what one lacks,
// compared with the one that has most for its share, is a sample without success. The rates then
// differ as the numbers of positive samples do, and with their variance; the mean values as their sums do.
func (p *Plan) complete(counts []Count) []Count {
	most := 0.0 // samples of a bucket
	for i, c := range counts {
		if buckets := p.Variants[i].End - p.Variants[i].First; buckets > 0 {
			most = max(most, float64(c.Samples)/float64(buckets))
		}
	}
	counts = slices.Clone(counts)
	for i := range counts {
		c := &counts[i]
		c.Samples = max(c.Samples, uint64(math.Round(most*float64(p.Variants[i].End-p.Variants[i].First))))
		c.earned.variance = c.earned.totalVariance
		if r := rate(*c); r < 1 {
			c.designEffect = max(c.positiveDispersion, 1) / (1 - r)
		}
	}
	return counts
}

// either returns what holds by both of two comparisons.
func either(a, b Anytime) Anytime {
	return Anytime{
		Lower: min(a.Lower, b.Lower), Upper: max(a.Upper, b.Upper), PValue: max(a.PValue, b.PValue),
		Conclusive: a.Conclusive && b.Conclusive && (a.Lower > 0) == (b.Lower > 0),
	}
}

// against compares the counts with those of the champion.
func (c Count) against(base Count, level float64) VariantResult {
	r := VariantResult{
		Samples: c.Samples, Positives: c.Positives, Open: c.Open, Excess: c.Excess, Rate: rate(c), InsufficientData: c.Samples < MinSamples,
		Uplift: rate(c) - rate(base), DesignEffect: c.effect(), Anytime: c.anytime(base, level), Endpoint: c.Decisions.shown(), Replaced: c.Decisions.Replaced,
	}
	r.CILower, r.CIUpper = c.interval()
	r.UpliftLower, r.UpliftUpper = c.upliftInterval(base)
	if b := rate(base); b > 0 {
		relative := r.Uplift / b
		r.RelativeUplift = &relative
	}
	test := compare(c, base)
	r.ZScore, r.PValue = test.Z, test.P
	return r
}

// interval returns Wilson's interval of the rate, with as many independent outcomes
// as these are worth.
func (c Count) interval() (lower, upper float64) {
	return learn.Wilson(float64(c.Positives)/c.effect(), float64(c.Samples)/c.effect())
}

// upliftInterval returns the 95 % interval of the difference to the base's rate, made
// of both rates' intervals (R. G. Newcombe, Statistics in Medicine 17, 1998, method
// 10).
func (c Count) upliftInterval(base Count) (lower, upper float64) {
	p, q := rate(c), rate(base)
	l, u := c.interval()
	m, w := base.interval()
	return p - q - math.Hypot(p-l, w-q), p - q + math.Hypot(u-p, q-m)
}

func rate(c Count) float64 {
	if c.Samples == 0 {
		return 0
	}
	return float64(c.Positives) / float64(c.Samples)
}
