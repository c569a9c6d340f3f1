package posterior

import (
	"cmp"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// pooledRewards is the weight of the pooled rate in the choice of a winner, in rewards. Before its own
// exposures, a variant has that rate, give or take half. In simulations 1 to 16 did equally well.
const pooledRewards = 4

// winner returns the allowed variant with the highest rate of boolean rewards, after each rate is shrunk
// to the pooled rate p of the allowed variants:
//
//	(Σy + k) / (n + k/p),   k = pooledRewards
//
// The variant that is best most often will not do: Beta(1, 1) starts at 50 %, so where rewards are rare
// it is the one of which least is known. A variant without a reward does not win, except the baseline
// if none has one.
//
// Of numbers it is the variant with the highest mean of those that were shown. Their prior shrinks it.
func (m *arms) winner(allowed []uint16) uint16 {
	var trials, rewards float64
	for _, v := range allowed {
		trials, rewards = trials+m.arms[v].trials, rewards+m.arms[v].rewards
	}
	winner, best := uint16(factorial.Baseline), math.Inf(-1)
	for _, v := range allowed {
		if a := &m.arms[v]; m.numeric && a.seen && a.mean > best {
			winner, best = v, a.mean
		} else if a.rewards > 0 {
			if rate := (a.rewards + pooledRewards) / (a.trials + pooledRewards*trials/rewards); rate > best {
				winner, best = v, rate
			}
		}
	}
	return winner
}

// shownBest is the chance from which a winner is shown to be best. People look every day: with 0.99,
// one of two equal variants is shown to be best at some of 14 looks in a tenth of the optimizations.
const shownBest = 0.999

// Verdict says what a completed optimization serves, and how sure that is.
type Verdict struct {
	Variant  int     // the winner in all contexts that were seen; −1 if they have several
	ProbBest float64 // the chance that a visitor's winner is the best variant, over the contexts as they were seen
	Shown    bool    // it is shown to be best
}

// Verdict judges the winners.
func (t *Trained) Verdict() Verdict {
	v, first := Verdict{}, true
	for r, winner := range t.winners {
		row := &t.rows[r]
		if row.share == 0 {
			continue
		}
		v.ProbBest += row.share * row.chance(int(winner))
		if first {
			v.Variant, first = int(winner), false
		} else if v.Variant != int(winner) {
			v.Variant = -1
		}
	}
	v.ProbBest = min(v.ProbBest, 1)
	onlyByPrior := t.model == MAB && t.reward == Bool && t.variants[t.winners[0]].Rewards == 0
	v.Shown = v.ProbBest > shownBest && !onlyByPrior
	return v
}

// ContextWinner is the winner in one context.
type ContextWinner struct {
	Cell     uint64
	Share    float64 // of the exposures
	Variant  int
	ProbBest float64
}

// LevelChance returns the chance that the best variant in a context cell has the variant's level of a design factor.
func (t *Trained) LevelChance(s *factorial.Space, cell uint64, variant, factor int) float64 {
	row, level, draws := &t.rows[t.rowOf(cell)], s.Levels(variant)[factor], uint32(0)
	for i, r := range row.runs {
		if s.Levels(int(r.variant))[factor] == level {
			draws += row.count(i)
		}
	}
	return float64(draws) / float64(t.draws)
}

// ContextWinners returns the winners of at most so many contexts, those seen most first.
func (t *Trained) ContextWinners(most int) (all []ContextWinner) {
	for r, winner := range t.winners {
		cell := uint64(r)
		if t.cells != nil {
			if r == len(t.cells) { // the row of all other cells
				break
			}
			cell = t.cells[r]
		}
		if row := &t.rows[r]; row.share > 0 {
			all = append(all, ContextWinner{cell, row.share, int(winner), row.chance(int(winner))})
		}
	}
	slices.SortStableFunc(all, func(a, b ContextWinner) int { return cmp.Compare(b.Share, a.Share) })
	return all[:min(len(all), most)]
}
