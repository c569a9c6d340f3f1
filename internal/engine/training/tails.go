package training

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// All offers of an online learner, and of a logistic regression without slopes, share a number's slope, and all its large values are in one bin of the crosses. So if
// large values speak for one offer alone, that offer scores too low there, and the others too high.

const (
	tailFrom     = 2    // standard deviations from the mean
	tailErrors   = 4    // standard errors by which both offers must be off
	tailMiss     = 0.05 // and the least difference of rate and mean score
	maxTailCells = 1 << 14
)

// tailSums are of an offer's rows in which a number is far from its mean, on one side.
type tailSums struct{ rows, positives, scores, variance float64 }

// errors returns by how many standard errors the successes are above the scores; 0 if the difference is small.
func (t *tailSums) errors() float64 {
	if miss := t.positives - t.scores; math.Abs(miss) >= tailMiss*t.rows {
		return miss / math.Sqrt(t.variance+1)
	}
	return 0
}

// number has the running moments of an input, and its low and high tail by offer.
type number struct {
	n, mean, m2 float64
	tails       [2]map[string]*tailSums
}

// tailOf takes a value in, and returns its tail, or nil.
func (f *number) tailOf(x float64) map[string]*tailSums {
	d := x - f.mean
	f.n++
	f.mean += d / f.n
	f.m2 += d * (x - f.mean)
	switch {
	case f.n < 100 || !(d*d > tailFrom*tailFrom*f.m2/f.n):
		return nil
	case d < 0:
		return f.tails[0]
	}
	return f.tails[1]
}

var errEnoughRows = errors.New("enough rows")

// tailWarnings names a number for which a view confuses the offers in this way.
func tailWarnings(ctx context.Context, view learn.View, src learn.Source) ([]string, error) {
	inputs, numbers := inputsOf(view), map[string]*number{}
	if !slices.Contains(inputs, learn.FieldOfferID) {
		return nil, nil
	}
	for _, name := range inputs[:min(len(inputs), maxTailCells)] {
		numbers[name] = &number{tails: [2]map[string]*tailSums{{}, {}}}
	}
	var res learn.Result
	rows, cells := 0, 0
	err := src.Scan(ctx, func(ex *learn.Example) error {
		if rows++; rows > mostCompared {
			return errEnoughRows
		}
		view.Score(&learn.Request{Row: ex.Row}, &res)
		for _, v := range ex.Row {
			if v.Kind != decision.Number || numbers[v.Name] == nil {
				continue
			}
			tail := numbers[v.Name].tailOf(v.Num)
			if tail != nil && tail[ex.OfferID] == nil && cells < maxTailCells {
				tail[strings.Clone(ex.OfferID)] = new(tailSums)
				cells++
			}
			if t, w := tail[ex.OfferID], ex.Weight; t != nil {
				*t = tailSums{t.rows + w, t.positives + w*ex.Label(), t.scores + w*res.Score, t.variance + w*w*res.Score*(1-res.Score)}
			}
		}
		return nil
	})
	if err != nil && !errors.Is(err, errEnoughRows) {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(numbers)) {
		for side, tail := range numbers[name].tails {
			offers := slices.Sorted(maps.Keys(tail))
			slices.SortStableFunc(offers, func(a, b string) int { return cmp.Compare(tail[a].errors(), tail[b].errors()) })
			if n := len(offers); n > 1 && min(-tail[offers[0]].errors(), tail[offers[n-1]].errors()) > tailErrors {
				of := func(id string) string {
					return fmt.Sprintf("offer %.64q scores %.2f for a rate of %.2f", id, tail[id].scores/tail[id].rows, tail[id].positives/tail[id].rows)
				}
				return []string{fmt.Sprintf("where %.64q is very %s, %s, and %s: this model does not follow the number that far; use a contextual_bandit or gradient_boosted, or send the number as a category too",
					name, [...]string{"low", "high"}[side], of(offers[n-1]), of(offers[0]))}, nil
			}
		}
	}
	return nil, nil
}
