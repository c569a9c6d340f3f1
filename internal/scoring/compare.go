package scoring

import (
	"math"
	"slices"
	"sync"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// The types of the API that this package fills.
type (
	ShadowResults = api.ShadowResults
	ShadowModel   = api.ShadowModel
)

// ShadowBins is how many equal parts of [0, 1] a histogram of scores has.
const ShadowBins = 20

// lowBins is into how many parts the PSI divides the first bin, each half as wide as the one above. Scores of clicks are all there.
const lowBins = 10

// ShadowStats are the scores of one experiment's models on this node.
type ShadowStats struct {
	mu     sync.Mutex
	models map[string]*scoreDistribution
}

// scoreDistribution is what was seen of one model's scores.
type scoreDistribution struct {
	n                 uint64
	mean, m2          float64 // B. P. Welford's running moments
	bins              [ShadowBins]uint64
	low               [lowBins]uint64
	paired            uint64 // with a score of the champion
	diffSum, diffAbsS float64
}

// NewShadowStats goes on from those of another split, nil for none: models that
// take part in both keep what they have.
func NewShadowStats(old *ShadowStats, plan *experiment.Plan) *ShadowStats {
	s := &ShadowStats{models: map[string]*scoreDistribution{}}
	if old != nil {
		old.mu.Lock()
		defer old.mu.Unlock()
	}
	for _, v := range plan.Variants {
		s.models[v.ModelID] = &scoreDistribution{}
		if old != nil && old.models[v.ModelID] != nil {
			*s.models[v.ModelID] = *old.models[v.ModelID]
		}
	}
	return s
}

// add adds the scores of one request, in the order of the plan's variants; NaN is
// none.
func (s *ShadowStats) add(plan *experiment.Plan, scores []float64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := champion; i < len(scores); i++ {
		if math.IsNaN(scores[i]) {
			continue
		}
		d := s.models[plan.Variants[i].ModelID]
		d.add(scores[i])
		if diff := scores[i] - scores[champion]; !math.IsNaN(diff) {
			d.paired++
			d.diffSum += diff
			d.diffAbsS += math.Abs(diff)
		}
	}
}

func (d *scoreDistribution) add(score float64) {
	d.n++
	delta := score - d.mean
	d.mean += delta / float64(d.n)
	d.m2 += delta * (score - d.mean)
	bin := min(max(int(score*ShadowBins), 0), ShadowBins-1)
	if d.bins[bin]++; bin == 0 {
		_, exponent := math.Frexp(max(score*ShadowBins, 1.0/(1<<lowBins)))
		d.low[-exponent]++
	}
}

// psi is Σ (p − q)·ln(p/q) over the bins of two histograms, each count with a half
// added so that an empty bin has a logarithm.
func (d *scoreDistribution) psi(base *scoreDistribution) (sum float64) {
	if d.n == 0 || base.n == 0 {
		return 0
	}
	own, other := slices.Concat(d.low[:], d.bins[1:]), slices.Concat(base.low[:], base.bins[1:])
	halves := 0.5 * float64(len(own))
	for i := range own {
		p, q := (float64(own[i])+0.5)/(float64(d.n)+halves), (float64(other[i])+0.5)/(float64(base.n)+halves)
		sum += (p - q) * math.Log(p/q)
	}
	return sum
}

// Shadow compares what this node saw of the variants of an experiment; x is nil
// when it is not active.
func (s *Service) Shadow(x *Experiment, variants []experiment.VariantResult) ShadowResults {
	out := ShadowResults{Share: s.shadow.share, Dropped: s.shadow.dropped.Load(), Models: []ShadowModel{}}
	if x == nil {
		return out
	}
	x.Shadow.mu.Lock()
	defer x.Shadow.mu.Unlock()
	base := x.Shadow.models[x.ChampionModelID]
	for i := range variants {
		v := &variants[i]
		if d := x.Shadow.models[v.ModelID]; d != nil && base != nil && v.Variant != experiment.Holdout {
			out.Models = append(out.Models, d.view(v, base))
		}
	}
	return out
}

func (d *scoreDistribution) view(v *experiment.VariantResult, base *scoreDistribution) ShadowModel {
	m := ShadowModel{
		Variant: v.Variant, ModelID: v.ModelID, Samples: d.n, Mean: d.mean, Histogram: append([]uint64{}, d.bins[:]...), PSI: d.psi(base),
	}
	if d.n > 1 {
		m.StdDev = math.Sqrt(d.m2 / float64(d.n-1))
	}
	if d.paired > 0 {
		m.MeanDifference, m.MeanAbsDifference = d.diffSum/float64(d.paired), d.diffAbsS/float64(d.paired)
	}
	return m
}
