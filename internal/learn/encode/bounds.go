package encode

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/wire"
)

// Bounds say which values of a number belong together. An outlier beyond them
// counts as the bound (PMML's asExtremeValues); a code for "unknown" as missing
// (asMissingValues): one 999999 among ages must not become their scale.
type Bounds struct {
	Low, High float64
	// LowMissing and HighMissing tell that what is beyond the bound is a code.
	LowMissing, HighMissing bool
}

// Unbounded admits every value.
func Unbounded() Bounds { return Bounds{Low: -math.MaxFloat64, High: math.MaxFloat64} }

// Open reports whether every value is admitted.
func (b *Bounds) Open() bool { return *b == Unbounded() }

// Take returns the value as it counts; ok is false for a missing one.
func (b *Bounds) Take(x float64) (v float64, ok bool) {
	switch {
	case x < b.Low:
		return b.Low, !b.LowMissing
	case x > b.High:
		return b.High, !b.HighMissing
	}
	return x, true
}

const (
	leastBounded = 8   // values that bounds are found from, at least
	widestGap    = 10  // in widths of the values so far: what is farther does not belong to them
	codeShare    = 0.2 // of the values are codes, at most
	outlierShare = 0.05
	codes        = 2 // different codes on one side, at most
)

// FindBounds finds the bounds in a sample, which it sorts. It starts from the
// shortest interval that holds half of the values (the shorth: Rousseeuw, Leroy,
// Robust regression and outlier detection, 1987, section 4.3), which outliers
// cannot move, and grows it value by value up to a gap that is wider than
// widestGap times what it has. Few values beyond a gap are outliers or codes;
// many belong to the field. The bounds leave margin widths on both sides for what the
// sample does not have.
func FindBounds(sample []float64, margin float64) Bounds { return findBounds(sample, margin, false) }

// FindBoundsWithUsualCodes is FindBounds where a code must also look like one: 199 among small prices
// is a price. A learner that runs on every node cannot change to it without a new level of the log.
func FindBoundsWithUsualCodes(sample []float64, margin float64) Bounds {
	return findBounds(sample, margin, true)
}

// usualCode reports whether people write x for "unknown": 0, -1, 998, 8888, 100000, 65535, and the like.
func usualCode(x float64) bool {
	if x <= 0 || x >= 1e9 {
		return true
	}
	n := uint64(x)
	digits := strconv.FormatUint(n, 10)
	return strings.HasPrefix(digits, "99") || n > 100 && (strings.Trim(digits, digits[:1]) == "" || n&(n+1) == 0) || n > 1000 && strings.TrimRight(digits, "0") == "1"
}

// CodeWarnings names the values of a field that count as missing, if they are 1 % of its sample or more.
func (b *Bounds) CodeWarnings(field string, sample []float64) []string {
	missing := slices.DeleteFunc(slices.Clone(sample), func(x float64) bool { _, ok := b.Take(x); return ok })
	if len(missing) == 0 || 100*len(missing) < len(sample) {
		return nil
	}
	slices.Sort(missing)
	return []string{fmt.Sprintf("%.64s often has the value %v, far from its others; it counts as missing, like a code for \"unknown\"; "+
		"if it is a real value, the scores for it are wrong: send the field as a text; if not, send null", field, missing[len(missing)/2])}
}

// FarWarnings names a value that repeats far from the others and is within the bounds: it becomes the field's scale.
func (b *Bounds) FarWarnings(field string, sample []float64) []string {
	near := FindBounds(slices.Clone(sample), 0)
	for _, x := range sample {
		if _, ok := near.Take(x); !ok && x >= b.Low && x <= b.High {
			return []string{fmt.Sprintf("%.64s often has the value %v, far from its others; the model hardly tells these apart: send the field as a text", field, x)}
		}
	}
	return nil
}

// MaxCodeWarnings is how many of them a training returns.
const MaxCodeWarnings = 5

func findBounds(sample []float64, margin float64, usual bool) Bounds {
	n := len(sample)
	if n < leastBounded {
		return Unbounded()
	}
	slices.Sort(sample)
	low, high := core(sample)
	if sample[low] == sample[high] {
		return Unbounded() // hardly ever another value: no scale to be had
	}
	var b Bounds
	for {
		width := sample[high] - sample[low]
		above, below := sample[high+1:], sample[:low]
		switch {
		case len(above) > 0 && (above[0]-sample[high] <= widestGap*width || belong(above, n, usual)):
			high++
		case len(below) > 0 && (sample[low]-below[len(below)-1] <= widestGap*width || belong(below, n, usual)):
			low--
		default:
			b.LowMissing, b.HighMissing = areCodes(below, usual), areCodes(above, usual)
			b.Low, b.High = Finite(sample[low]-float64(margin*width)), Finite(sample[high]+float64(margin*width))
			return b
		}
	}
}

// core returns the first and last index of the values to start from. Where most
// values are one, the middle of the others belongs to them.
func core(sorted []float64) (low, high int) {
	n := len(sorted)
	half := n / 2
	for i := range n - half {
		if sorted[i+half]-sorted[i] < sorted[low+half]-sorted[low] {
			low = i
		}
	}
	high = low + half
	if sorted[low] != sorted[high] {
		return low, high
	}
	for low > 0 && sorted[low-1] == sorted[high] {
		low--
	}
	for high < n-1 && sorted[high+1] == sorted[low] {
		high++
	}
	same := high - low + 1
	others := n - same
	if others < 3 {
		return low, high
	}
	at := func(i int) int { // the i-th of the others
		if i < low {
			return i
		}
		return i + same
	}
	first, last := at((others+9)/10), at(others-1-(others+9)/10)
	return min(low, first), max(high, last)
}

// belong reports whether the values beyond a gap are too many to be outliers or
// codes among n.
func belong(values []float64, n int, usual bool) bool {
	share := float64(len(values)) / float64(n)
	return share > codeShare || share > outlierShare && !areCodes(values, usual)
}

// areCodes reports whether the sorted values are one or two values that repeat, and a usualCode if that is asked for.
func areCodes(values []float64, usual bool) bool {
	different := 0
	for i := range values {
		if i == 0 || values[i] != values[i-1] {
			different++
		}
	}
	return different > 0 && different <= codes && len(values) > different &&
		(!usual || usualCode(values[0]) || usualCode(values[len(values)-1]))
}

// The bits of Missing.
const (
	lowMissing  = 1
	highMissing = 2
)

// Missing returns the sides whose values are missing as bits, for binary forms.
func (b *Bounds) Missing() (bits byte) {
	if b.LowMissing {
		bits |= lowMissing
	}
	if b.HighMissing {
		bits |= highMissing
	}
	return bits
}

// SetMissing undoes Missing.
func (b *Bounds) SetMissing(bits byte) {
	b.LowMissing, b.HighMissing = bits&lowMissing != 0, bits&highMissing != 0
}

// ReadBounds reads low, high and the bits of Missing.
func ReadBounds(r *wire.Reader) Bounds {
	b := Bounds{Low: r.Float(), High: r.Float()}
	bits := r.Byte()
	if b.Low > b.High || bits > lowMissing|highMissing {
		r.Fail("got bounds %g to %g, %d, want ascending ones", b.Low, b.High, bits)
	}
	b.SetMissing(bits)
	return b
}
