package online

import (
	"context"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// kind says whether a field is a number or has categories.
type kind uint8

const (
	byFirstValue kind = iota
	ofNumbers
	ofCategories
)

// findKinds returns the kinds of the fields that have both numbers and texts: that of most rows.
// A single text does not outvote numbers. It may be a mark for "missing", so the first value decides.
func findKinds(ctx context.Context, src learn.Source, inputs *encode.Inputs) (map[string]kind, error) {
	type count struct {
		numbers, texts int // rows
		first          string
		varies         bool // there is a text other than the first
	}
	counts := make(map[string]*count)
	err := src.Scan(ctx, func(ex *learn.Example) error {
		var values decision.Row
		for rest := ex.Row; len(rest) > 0; {
			values, rest = encode.Cut(rest)
			v := &values[0]
			c := counts[v.Name]
			if c == nil {
				if len(counts) >= maxFeatures || !inputs.Uses(v.Name) || slices.Contains(learn.OfferFields, v.Name) {
					continue
				}
				c = new(count)
				counts[strings.Clone(v.Name)] = c
			}
			if _, isNumber := v.Numeric(); isNumber {
				c.numbers++
			} else if v.Kind != decision.EmptySet {
				if c.texts++; c.texts == 1 {
					c.first = strings.Clone(v.Text)
				}
				c.varies = c.varies || v.Text != c.first || len(values) > 1
			}
		}
		return nil
	})
	kinds := make(map[string]kind)
	for name, c := range counts {
		switch {
		case c.numbers == 0 || c.texts == 0:
		case c.numbers > c.texts:
			kinds[name] = ofNumbers
		case c.varies:
			kinds[name] = ofCategories
		}
	}
	return kinds, err
}
