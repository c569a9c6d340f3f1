package posterior

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/factorial"
)

// Trained is what a training gave: the table to serve from, and what it says of
// each variant. It is immutable; any number of goroutines may read it.
type Trained struct {
	model      Model
	reward     Reward
	draws      uint32
	bias       []float64 // by design factor; nil for none
	cells      []uint64  // see plan
	rows       []row
	variants   []Variant
	expected   Estimate
	importance []float64
	chosen     []uint16 // the winners by row; nil: those that are best most often

	winners   []uint16 // by row
	exposures uint64
	trials    float64
	rewards   float64
	bytes     int
}

// Variant is what was learned of a variant.
type Variant struct {
	Exposures uint64
	Trials    float64 // factorial.Observed.Trials
	Rewards   float64 // Σ of what was attributed to them
	// ProbBest is the chance of being best, over the contexts as they were seen:
	// the share of the visitors who get it, holdout aside.
	ProbBest float64
	// Expected is the reward of an exposure, over the contexts as they were seen.
	// It is zero for excluded variants.
	Expected Estimate
}

// Bytes estimates its memory.
func (t *Trained) Bytes() int { return t.bytes }

// derive computes what follows from the rest.
func (t *Trained) derive(s *factorial.Space) {
	t.winners = make([]uint16, len(t.rows))
	t.bytes = 64 * len(t.variants)
	for r := range t.rows {
		row := &t.rows[r]
		t.bytes += 48 + 8*len(row.runs)
		t.winners[r] = uint16(row.winner())
		for i := range row.runs {
			t.variants[row.runs[i].variant].ProbBest += row.share * float64(row.count(i)) / float64(t.draws)
		}
	}
	copy(t.winners, t.chosen)
	t.exposures, t.trials, t.rewards = 0, 0, 0
	for v := range s.Variants() {
		t.exposures += t.variants[v].Exposures
		t.trials += t.variants[v].Trials
		t.rewards += t.variants[v].Rewards
	}
}

// rowOf returns the row of a cell. Cost: a division's worth when all cells have a
// row, else at most twelve comparisons.
func (t *Trained) rowOf(cell uint64) int {
	if t.cells == nil {
		return int(cell)
	}
	if r, ok := slices.BinarySearch(t.cells, cell); ok {
		return r
	}
	return len(t.cells)
}

// Choose returns the variant of a visitor in a context cell, with the chance that a
// visitor there gets it. The key's high bits pick the draw; see factorial.DrawKey.
// Cost: tens of nanoseconds, no allocation.
func (t *Trained) Choose(cell, key uint64) (variant int, chance float64) {
	row := &t.rows[t.rowOf(cell)]
	variant = row.at(uint32((key >> 32) * uint64(t.draws) >> 32))
	return variant, row.chance(variant)
}

// Chance returns the chance that the variant is best in a context cell.
func (t *Trained) Chance(cell uint64, variant int) float64 {
	return t.rows[t.rowOf(cell)].chance(variant)
}

// Winner returns the variant that a completed optimization serves in a context cell. Of a MAB
// see arms.winner; otherwise it is the one that is most probably the best.
func (t *Trained) Winner(cell uint64) int { return int(t.winners[t.rowOf(cell)]) }

// WinnerShares returns by variant the share of the visitors in whose context it is the winner, over
// the contexts as they were seen.
func (t *Trained) WinnerShares() []float64 {
	shares := make([]float64, len(t.variants))
	for r, winner := range t.winners {
		shares[winner] += t.rows[r].share
	}
	return shares
}

// Model returns what was learned.
func (t *Trained) Model() Model { return t.model }

// Reward returns what the rewards were.
func (t *Trained) Reward() Reward { return t.reward }

// Bias returns the exploration bias by design factor, nil for none. It is not to be
// changed.
func (t *Trained) Bias() []float64 { return t.bias }

// Variants returns what was learned of the variants, excluded ones included. They
// are not to be changed.
func (t *Trained) Variants() []Variant { return t.variants }

// Exposures returns how many exposures were learned from.
func (t *Trained) Exposures() uint64 { return t.exposures }

// HistoricReward returns the mean reward of the exposures that were learned from.
func (t *Trained) HistoricReward() float64 { return t.rewards / t.trials }

// ExpectedReward returns what an exposure under the allocation is expected to bring
// to those who are not held out, over the contexts as they were seen.
func (t *Trained) ExpectedReward() Estimate { return t.expected }

// FactorImportance returns by design factor its part in what differs between
// variants; the parts add up to 1, or are all 0. It is not to be changed.
func (t *Trained) FactorImportance() []float64 { return t.importance }
