package encode

import (
	"encoding/json"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Crosses say which pairs of inputs have weights of their own, so that a linear
// model can prefer one offer for one customer and another for the next. A pair of
// values has the weight of its bucket: their number is bounded, and rare pairs may
// share one (Weinberger et al., Feature hashing for large scale multitask learning,
// 2009).
type Crosses struct {
	Offer bool // the offer's id with every other input
	Pairs []Pair
}

// Pair is two fields that are crossed.
type Pair struct {
	First, Second string // ascending
	Name          string // in explanations
}

// CrossBuckets is how many weights the crosses of a model share.
const CrossBuckets = 1 << 13

// CrossScale is the x of a cross. Below 1 what all offers have in common goes to
// the weights of the inputs themselves, since a step moves w·x by x².
const CrossScale = 0.5

// maxPairs bounds config.crosses.
const maxPairs = 100

// ReadCrosses reads the key "crosses": "offer", the default, or a list of pairs.
func (o Object) ReadCrosses() Crosses {
	const key = "crosses"
	raw := o.get(key)
	if raw == nil || string(raw) == `"offer"` {
		return Crosses{Offer: true}
	}
	if json.Unmarshal(raw, &[]json.RawMessage{}) != nil {
		o.problems.Addf(o.Path(key), `must be "offer" or a list of pairs of fields, got %s`, excerpt(raw))
		return Crosses{}
	}
	return ReadPairs(o, key)
}

// ReadPairs reads a list of pairs of fields.
func ReadPairs(o Object, key string) (c Crosses) {
	for i, item := range o.List(key, maxPairs) {
		var pair []string
		if json.Unmarshal(item, &pair) != nil || len(pair) != 2 || pair[0] == pair[1] || pair[0] == "" || pair[1] == "" {
			o.problems.Addf(o.ItemPath(key, i), `must be two different fields, such as ["segment", "channel.id"], got %s`, excerpt(item))
			continue
		}
		c.Pairs = append(c.Pairs, PairOf(pair[0], pair[1]))
	}
	return c
}

// PairOf returns the pair of two fields in either order.
func PairOf(a, b string) Pair {
	a, b = min(a, b), max(a, b)
	return Pair{a, b, a + " × " + b}
}

// With reports whether the offer is crossed with a field: with all but itself, and
// its category, which goes with it.
func (c *Crosses) With(field string) bool {
	return c.Offer && field != learn.FieldOfferID && field != learn.FieldOfferCategory
}

// Level is the hash of a field's value, 0 for none. It is part of learned states.
type Level uint64

// FieldLevel returns the part of the levels of a field that its values share.
func FieldLevel(name string) Level { return Level(hash.Of(name)) }

// Category returns the level of a value as a category, 0 for an empty set.
func (l Level) Category(v *decision.Field) Level {
	h := uint64(l)
	switch v.Kind {
	case decision.EmptySet:
		return 0
	case decision.Text, decision.Member:
		h = hash.Add(h, v.Text)
	default:
		var text [32]byte // the longest float64 takes 24
		h = hash.Add(h, AppendCategory(text[:0], v))
	}
	return Level(h | 1)
}

// Bin returns the level of a standardised number: one of five bins, each with a
// fifth of normally distributed values.
func (l Level) Bin(x float64) Level {
	return Level((uint64(l)^uint64(BinOf(fifths[:], x)+1))*hash.Prime | 1)
}

var fifths = [...]float64{-0.8416, -0.2533, 0.2533, 0.8416}

// CrossHash is how two levels give a bucket. It is part of learned states.
type CrossHash string

const (
	// SumHash is that of states from before command.LevelCrossHash. Values that differ only in their last
	// byte have evenly spaced levels. So "offer1" with "region2" may share the weight of "offer2" with "region1".
	SumHash CrossHash = ""
	// ProductHash has only the collisions of chance.
	// In JSON it is a key among those of the buckets, so that older builds refuse the state.
	ProductHash CrossHash = "productHash"
)

// Bucket returns the bucket of a pair of levels in either order.
func (h CrossHash) Bucket(a, b Level) uint32 {
	pair := a * b // both are odd, so no bit is lost
	if h == SumHash {
		pair = a + b
	}
	return uint32(hash.Murmur(uint64(pair)) % CrossBuckets)
}

// fewValues bounds the categories that MeanCross looks at.
const fewValues = 16

// MeanCross returns learn.Explanation.OfOffer: the mean of an offer's crosses with all values of a field that have one.
// A fit spreads what is good about an offer over all its crosses. It is 0 for a set, and for a field with many categories.
// v is the row's value, and levelOf gives the level of another. A field of numbers has no categories.
func MeanCross[T any](v *decision.Field, field Level, categories map[string]T, levelOf func(decision.Field) Level, cross func(Level) float64) float32 {
	all := make([]float64, 0, fewValues)
	switch {
	case v.Kind == decision.Member || len(categories) > fewValues || levelOf(*v) == 0 || cross(levelOf(*v)) == 0:
	case v.Kind == decision.Bool:
		all = append(all, cross(levelOf(decision.Field{Kind: v.Kind})), cross(levelOf(decision.Field{Kind: v.Kind, Num: 1})))
	case categories == nil:
		for _, x := range [...]float64{-1, -0.5, 0, 0.5, 1} { // one of each bin
			all = append(all, cross(field.Bin(x)))
		}
	default:
		for text := range categories {
			all = append(all, cross(field.Category(&decision.Field{Kind: decision.Text, Text: text})))
		}
		slices.Sort(all) // so that the sum is always the same
	}
	var sum, n float64
	for _, c := range all {
		if c != 0 {
			sum, n = sum+c, n+1
		}
	}
	return float32(min(max(sum/max(n, 1), -math.MaxFloat32), math.MaxFloat32))
}
