package attribution

import (
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"
)

// The delay is replicated state: the search must find what a look at every reward finds.
func TestFirstDelayAgainstReference(t *testing.T) {
	const hour = 3_600_000
	rng := rand.New(rand.NewPCG(1, 2))
	for run := range 5000 {
		rules := Rules{First: run%2 == 0, Window: hour * (1 + rng.Int64N(6))}
		var j Journey
		var shown, rewarded int64
		for range rng.IntN(12) {
			shown, rewarded = shown+hour*rng.Int64N(4), rewarded+hour*rng.Int64N(4)
			j.touches, j.gains = append(j.touches, touch{Exposure: Exposure{At: shown}}), append(j.gains, Reward{At: rewarded})
		}
		for i, x := range j.touches {
			var want uint8
			if g := slices.IndexFunc(j.gains, func(r Reward) bool { return j.credited(&rules, r.At) == i }); g >= 0 {
				want = uint8(1 + binOf(j.gains[g].At-x.At))
			}
			if got := j.firstDelay(&rules, i); got != want {
				t.Fatalf("run %d, exposure %d: got %d, want %d", run, i, got, want)
			}
		}
	}
}

// The digest is that of builds that moved rewards one at a time. Nodes of both kinds share a log.
func TestMovedRewardsGiveTheSameState(t *testing.T) {
	rng, digest := rand.New(rand.NewPCG(3, 4)), crc32.NewIEEE()
	for run := range 8000 {
		table := NewTable(Rules{First: run%2 == 0, Numeric: run%4 < 2, Window: 1 + rng.Int64N(12)})
		table.days = &days{counts: map[dayPlace]*counts{}}
		var j Journey
		var closed int64
		for range 40 {
			switch at := closed + rng.Int64N(30); rng.IntN(12) {
			case 0:
				closed += rng.Int64N(8)
				j.Forget(table, closed)
			case 1, 2:
				if j.events() > 3 {
					j.dropOldest(table)
				}
			case 3, 4, 5, 6:
				j.Expose(table, Exposure{At: at, Variant: uint16(rng.IntN(3)), Holdout: rng.IntN(5) == 0})
			default:
				j.Reward(table, Reward{At: at, Value: Amount(rng.IntN(9) - 2)})
			}
		}
		digest.Write(table.days.append(table.Append(j.Append(nil))))
	}
	if got, want := digest.Sum32(), uint32(0x8a2764b0); got != want {
		t.Errorf("digest %#x, want %#x", got, want)
	}
}
