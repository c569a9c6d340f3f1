package attribution

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/praetor-engine/praetor/internal/hash"
)

const (
	// maxWaits bounds the sample of waits: 256 KiB.
	maxWaits = 1 << 14
	// bunch is above 3, the ratio of a flow of rewards that grows evenly from nothing.
	bunch = 5
)

// wait is the time from an exposure to its first reward.
type wait struct{ from, to int64 }

// waits is a sample of recent waits. It is drawn by a hash, so their order does not matter.
type waits struct {
	sample   []wait
	halvings int
	latest   int64 // the time of the latest reward
}

func (w *waits) add(x wait) {
	w.latest = max(w.latest, x.to)
	if !w.skips(x) {
		w.sample = append(w.sample, x)
	}
	for len(w.sample) > maxWaits {
		w.halvings++
		w.sample = slices.DeleteFunc(w.sample, w.skips)
	}
}

func (w *waits) skips(x wait) bool {
	return bits.TrailingZeros64(hash.Mix(hash.Mix(uint64(x.from))+uint64(x.to))) < w.halvings
}

// uploaded reports whether rewards have the time of their upload, so that their delays say nothing
// about visitors. Rewards with their own times come all through a wait. Uploaded ones come in a
// bunch at its end: its second half has several times as many as its first. Waits vote by their
// length, since the long ones make the correction.
func (w *waits) uploaded() bool {
	sorted := slices.SortedFunc(slices.Values(w.sample), func(a, b wait) int { return cmp.Compare(a.to, b.to) })
	until := func(at int64) int {
		n, _ := slices.BinarySearchFunc(sorted, at+1, func(x wait, at int64) int { return compareTime(x.to, at) })
		return n
	}
	var bunched, all int64
	for _, x := range sorted {
		length := x.to - x.from
		middle := until(x.from + length/2)
		if first, second := middle-until(x.from), until(x.to)-middle; second >= bunch*(first+1) {
			bunched += length
		}
		all += length
	}
	return 2*bunched > all
}
