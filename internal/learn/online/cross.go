package online

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// crosses are the weights of pairs of values, by bucket.
type crosses struct {
	learned [encode.CrossBuckets]sums
	moved   [encode.CrossBuckets]bool // since they were published
	dirty   []uint32
	public  [encode.CrossBuckets]atomic.Uint64
}

func (c *crosses) touch(bucket uint32) {
	if !c.moved[bucket] {
		c.moved[bucket] = true
		c.dirty = append(c.dirty, bucket)
	}
}

func (c *crosses) publish() {
	for _, b := range c.dirty {
		c.moved[b] = false
		c.public[b].Store(math.Float64bits(c.learned[b].weight))
	}
	c.dirty = c.dirty[:0]
}

// of returns w·x of a bucket as published.
func (c *crosses) of(bucket uint32) float64 {
	return math.Float64frombits(c.public[bucket].Load()) * encode.CrossScale
}

// SetCrossHash with false has a fresh learner hash its crosses as older builds do. It is not part of the state.
func (l *learner) SetCrossHash(product bool) { l.oldCrosses = !product }

// chooseHash gives a learner without outcomes the better hash, unless crosses were imported.
func (l *learner) chooseHash() {
	if l.progressive.count > 0 || l.oldCrosses || !l.normalize {
		return
	}
	if l.crosses == nil || !slices.ContainsFunc(l.crosses.learned[:], func(s sums) bool { return s != sums{} }) {
		l.hash, l.grown = encode.ProductHash, true
	}
}

var offerLevel = encode.FieldLevel(learn.FieldOfferID)

// offerIn returns the level of the row's offer, 0 when it has none.
func offerIn(row decision.Row) encode.Level {
	i, j := row.Find(learn.FieldOfferID)
	if i == j {
		return 0
	}
	return offerLevel.Category(&row[i])
}

// levelIn returns the level of a value that any field may have, 0 for none. live
// is for the learner, which reads its own numbers; views read what is published.
func levelIn(fields []field, v *decision.Field, live bool) encode.Level {
	at, found := seek(fields, 0, v.Name)
	if !found || !fields[at].learns {
		return 0
	}
	f := &fields[at]
	if f.number == nil {
		return f.level.Category(v)
	}
	x, ok := v.Numeric()
	if !ok {
		return 0
	}
	var p published
	if live {
		p = f.number.now()
	} else {
		p = f.number.cell.load()
	}
	if x, ok = p.standardised(x); !ok {
		return 0
	}
	return f.level.Bin(x)
}

var levelBuffers = sync.Pool{New: func() any { return new([]encode.Level) }}

// eachPair calls f for the levels of a row's values of two fields.
func eachPair(fields []field, row decision.Row, pair *encode.Pair, live bool, f func(a, b encode.Level)) {
	buffer := levelBuffers.Get().(*[]encode.Level)
	defer levelBuffers.Put(buffer)
	seconds := (*buffer)[:0] // each is hashed once: it may be long
	for k, to := row.Find(pair.Second); k < to; k++ {
		if b := levelIn(fields, &row[k], live); b != 0 {
			seconds = append(seconds, b)
		}
	}
	*buffer = seconds
	for i, j := row.Find(pair.First); i < j; i++ {
		if a := levelIn(fields, &row[i], live); a != 0 {
			for _, b := range seconds {
				f(a, b)
			}
		}
	}
}
