package online

import (
	"math"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// usual is what a field adds to the log-odds of the average outcome: explanations
// start there, and an offer that is not known counts as the average one.
type usual struct {
	mean  float64 // of the last outcomes that had the field, about usualRows
	rows  uint64  // outcomes that had it
	since uint64  // outcomes before the first of them

	dirty                  bool
	publicMean, publicRows atomic.Uint64
}

// usualRows is how many outcomes the mean follows: weights move.
const usualRows = 1024

// follow moves the mean toward the contribution of a row that is counted in rows.
func (u *usual) follow(contribution float64) {
	u.mean = encode.Finite(u.mean + float64((contribution-u.mean)/float64(min(max(u.rows, 1), usualRows))))
}

func (u *usual) publish() {
	u.dirty = false
	u.publicMean.Store(math.Float64bits(u.mean))
	u.publicRows.Store(u.rows)
}

// load returns the published mean, times the share of the outcomes that had the field.
// total counts all outcomes of the model.
func (u *usual) load(total uint64) float64 {
	mean, rows := math.Float64frombits(u.publicMean.Load()), u.publicRows.Load()
	if total > u.since && rows < total-u.since {
		return float64(mean * (float64(rows) / float64(total-u.since)))
	}
	return mean
}
