package commit

import (
	"sync/atomic"
	"time"
)

// durationBounds are the upper bounds of the buckets of Durations.
var durationBounds = [...]time.Duration{
	250 * time.Microsecond, time.Millisecond, 4 * time.Millisecond, 16 * time.Millisecond,
	64 * time.Millisecond, 256 * time.Millisecond, time.Second, 4 * time.Second,
}

// Histogram counts how long a step of a proposal took, as a histogram of Prometheus does.
type Histogram struct {
	buckets [len(durationBounds) + 1]atomic.Uint64
	sum     atomic.Int64 // nanoseconds
}

// Add counts one duration.
func (d *Histogram) Add(t time.Duration) {
	i := 0
	for i < len(durationBounds) && t > durationBounds[i] {
		i++
	}
	d.buckets[i].Add(1)
	d.sum.Add(int64(t))
}

// Durations is a histogram of how long something took since the node started.
type Durations struct {
	Count  uint64
	Sum    time.Duration
	Within map[time.Duration]uint64 // how many took at most so long
}

// Read returns the counts so far.
func (d *Histogram) Read() Durations {
	r := Durations{Sum: time.Duration(d.sum.Load()), Within: make(map[time.Duration]uint64, len(durationBounds))}
	for i := range d.buckets {
		r.Count += d.buckets[i].Load()
		if i < len(durationBounds) {
			r.Within[durationBounds[i]] = r.Count
		}
	}
	return r
}
