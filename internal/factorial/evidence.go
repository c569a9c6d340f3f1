package factorial

import (
	"cmp"
	"slices"
)

// ridge is the share of a slot's trials that ties its effect to the average. It keeps the variance
// finite where slots have no Observed in common, and is too small to count as evidence.
const ridge = 1e-6

// evidence returns how many trials of a single slot each Observed is worth. A training takes them as
// independent, but all contexts of a variant share the error of the season. So the worth is that of
// the variant, and its contexts share it by their trials. It is then lowered until the comparisons
// of variants are not too sure, over all contexts and within each.
func (s Series) evidence(observed []Observed, effects, exposed []float64) []float64 {
	variants := 0
	for _, o := range observed {
		variants = max(variants, o.Variant+1)
	}
	byVariant := make(Series, len(s))
	for t, slot := range s {
		parts := slices.Clone(slot)
		for i := range parts {
			parts[i].Of = observed[parts[i].Of].Variant
		}
		byVariant[t] = summed(parts)
	}
	ofVariants, ofCells := byVariant.profiles(effects, variants), s.profiles(effects, len(observed))
	season := newSeasonError(ofCells, len(s))

	var all []*profile
	variantExposed := byVariant.exposed(effects, make([]float64, variants))
	for v, worth := range byVariant.worth(effects, variantExposed) {
		if ofVariants[v].worth = worth; variantExposed[v] > 0 {
			all = append(all, &ofVariants[v])
		}
	}
	season.limit(all)

	contexts := map[uint64][]*profile{}
	for i, o := range observed {
		if exposed[i] > 0 {
			ofCells[i].worth = ofVariants[o.Variant].worth * (exposed[i] / variantExposed[o.Variant])
			contexts[o.Cell] = append(contexts[o.Cell], &ofCells[i])
		}
	}
	for _, rivals := range contexts {
		season.limit(rivals)
	}
	worth := make([]float64, len(observed))
	for i := range worth {
		worth[i] = ofCells[i].worth
	}
	return worth
}

// worth returns how many trials w of a single slot would compare each variant with the others as
// well as its trials n in all slots do. A slot that it has alone adds nothing. s is by variant.
//
//	w_i·(1 − w_i/Σw) = Σ_t s_t·n_it·(1 − n_it/n_t)
func (s Series) worth(effects, exposed []float64) []float64 {
	information := make([]float64, len(exposed))
	for t, slot := range s {
		all := 0.0
		for _, p := range slot {
			all += p.Trials
		}
		for _, p := range slot {
			information[p.Of] += effects[t] * p.Trials * (1 - p.Trials/all)
		}
	}
	worth := slices.Clone(exposed)
	for range worthRounds {
		all := 0.0
		for _, w := range worth {
			all += w
		}
		for i, w := range worth {
			if w < all {
				worth[i] = min(max(information[i]*all/(all-w), leastWorth*exposed[i]), exposed[i])
			}
		}
	}
	return worth
}

// profile says when a variant or an Observed was shown.
type profile struct {
	slots          []int
	trials         []float64 // in each of the slots, as trials of an average slot
	exposed, worth float64   // their sum, and what they are worth
}

func (s Series) profiles(effects []float64, n int) []profile {
	profiles := make([]profile, n)
	for t, slot := range s {
		for _, part := range slot {
			p, trials := &profiles[part.Of], part.Trials*effects[t]
			p.slots, p.trials, p.exposed = append(p.slots, t), append(p.trials, trials), p.exposed+trials
		}
	}
	return profiles
}

// seasonError is the covariance C of the fitted ln s_t, in units of one trial's relative variance.
type seasonError [][]float64

// newSeasonError inverts the information on the slots, Σ_i diag(n_i) − n_i·n_iᵀ/Σ_t n_it.
func newSeasonError(observed []profile, slots int) seasonError {
	c := make(seasonError, slots)
	for t := range c {
		c[t] = make([]float64, slots)
	}
	for _, p := range observed {
		for j, t := range p.slots {
			c[t][t] += p.trials[j] * (1 + ridge)
			share := p.trials[j] / p.exposed
			for k, u := range p.slots {
				c[t][u] -= share * p.trials[k]
			}
		}
	}
	// Gauss-Jordan in place. The diagonal dominates, so no rows need to be exchanged.
	for t, pivot := range c {
		scale := 1 / pivot[t]
		pivot[t] = 1
		for u := range pivot {
			pivot[u] *= scale
		}
		for r, row := range c {
			if factor := row[t]; r != t {
				row[t] = 0
				for u, x := range pivot {
					row[u] -= factor * x
				}
			}
		}
	}
	return c
}

// limit lowers the worth w of the rivals until none is compared too surely with r, the one that is
// worth most. With n trials, of which the slots have the shares p,
//
//	1/w_i + 1/w_r ≥ 1/n_i + 1/n_r + (p_i − p_r)ᵀ·C·(p_i − p_r)
//
// So variants that shared slots only with each other say nothing about the rest.
func (c seasonError) limit(rivals []*profile) {
	if len(rivals) < 2 {
		return
	}
	r := slices.MaxFunc(rivals, func(a, b *profile) int { return cmp.Compare(a.worth, b.worth) })
	withR := make([]float64, len(c)) // C·p_r
	for t := range c {
		withR[t] = r.mean(c[t])
	}
	common := 1/r.exposed - 1/r.worth + r.mean(withR)
	for _, p := range rivals {
		if p == r {
			continue
		}
		variance := common + 1/p.exposed - 2*p.mean(withR)
		for j, t := range p.slots {
			variance += p.trials[j] / p.exposed * p.mean(c[t])
		}
		if variance*p.worth > 1 {
			p.worth = max(1/variance, leastWorth*p.exposed)
		}
	}
}

// mean returns the mean of values by slot over the trials.
func (p *profile) mean(values []float64) float64 {
	sum := 0.0
	for j, t := range p.slots {
		sum += p.trials[j] * values[t]
	}
	return sum / p.exposed
}
