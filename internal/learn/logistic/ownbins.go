package logistic

import (
	"fmt"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// ownBins says whether the values below and above a number's bounds have a bin of their own in crosses.
// They count as the bound, but may be a real segment, as firms among households are.
type ownBins [2]bool

// ownBinKeys come before the field's name among the keys of the buckets; see slopeInfix.
var ownBinKeys = [...]string{"ownBin=low:", "ownBin=high:"}

// level returns the bin of a number, which is x once it is bounded and standardised.
func (o ownBins) level(field encode.Level, b *encode.Bounds, given, x float64) encode.Level {
	switch {
	case o[0] && given < b.Low:
		return field.Category(&decision.Field{Kind: decision.Text, Text: "low"})
	case o[1] && given > b.High:
		return field.Category(&decision.Field{Kind: decision.Text, Text: "high"})
	}
	return field.Bin(x)
}

// findOwnBins gives a bin to each side with enough values, or warns where nothing is crossed with the offer.
func (t *training) findOwnBins(p *profile) {
	crossed := t.d.hasCrosses() && t.cfg.crosses.Offer && !t.opts.NoSlopes && !t.opts.OldCrosses
	for i := range t.d.columns {
		c := &t.d.columns[i]
		if !c.numeric {
			continue
		}
		var below, above int
		sample := p.fields[c.name].sample.Values
		for _, x := range sample {
			if v, ok := c.bounds.Take(x); ok && x < v {
				below++
			} else if ok && x > v {
				above++
			}
		}
		if crossed {
			c.ownBins = ownBins{below >= minCategoryRows, above >= minCategoryRows}
		} else if below+above >= max(len(sample)/100, minCategoryRows) && len(t.warnings) < encode.MaxCodeWarnings {
			t.warnings = append(t.warnings, fmt.Sprintf("%.64s is often far outside %.4g to %.4g, and then counts as that bound; if these customers are a segment, send it as a category",
				c.name, c.bounds.Low, c.bounds.High))
		}
	}
}

// addOwnBin reports whether a key gives a known number a bin.
func (b *builder) addOwnBin(key string) bool {
	for side, prefix := range ownBinKeys {
		if name, ok := strings.CutPrefix(key, prefix); ok && b.fields[name] != nil && b.fields[name].numeric {
			b.fields[name].ownBins[side] = true
			return true
		}
	}
	return false
}
