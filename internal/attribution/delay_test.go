package attribution

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

func TestBins(t *testing.T) {
	last := -1
	for length := int64(0); length < 100_000; length++ {
		b := binOf(length)
		if b < last || b > last+1 || float64(length) < binStart(b) || float64(length) >= binStart(b+1) {
			t.Fatalf("%d ms is in bin %d, which begins at %v, after bin %d", length, b, binStart(b), last)
		}
		last = b
	}
	if b := binOf(MaxWindowHours * hourMillis); b >= delayBins-1 {
		t.Errorf("the longest window is in bin %d, the last one", b)
	}
}

// The true rates are learned while most conversion windows are still open, whatever
// the delays, and whether exposures came within an hour or over days.
func TestYoungExposuresAreLearnedAtTheirRates(t *testing.T) {
	const minute, hour = 60_000, 60 * 60_000
	rates := []float64{0.3, 0.1}
	for _, c := range []struct {
		name      string
		exposures int
		over      int64   // the time in which they were shown
		delay     float64 // mean of the exponential delay
		within    float64 // of the truth
	}{
		{"minutes of delay, within an hour", 2000, hour, 5 * minute, 0.03},
		{"half an hour of delay, over a day", 4000, 24 * hour, 30 * minute, 0.02},
		{"hours of delay, over three days", 20_000, 72 * hour, 4 * hour, 0.015},
	} {
		rng := rand.New(rand.NewPCG(3, 1))
		var worst, bias [2]float64
		const runs = 20
		for range runs {
			tracker := NewTracker(Rules{Window: 24 * hour})
			var rewards []event
			for i := range c.exposures {
				e := Exposure{At: 1 + rng.Int64N(c.over), Variant: uint16(i % 2)}
				visitor := fmt.Sprint(i)
				tracker.Expose(visitor, e, e.At)
				if rng.Float64() < rates[i%2] {
					rewards = append(rewards, event{visitor: visitor, reward: &Reward{At: e.At + int64(rng.ExpFloat64()*c.delay), Value: 1}})
				}
			}
			for _, r := range rewards {
				if r.reward.At <= c.over { // the others are still to come
					tracker.Reward(r.visitor, *r.reward, c.over)
				}
			}
			for _, o := range tracker.Table(c.over).Observed() {
				off := o.Sum/o.Trials() - rates[o.Variant]
				bias[o.Variant] += off / runs
				worst[o.Variant] = max(worst[o.Variant], math.Abs(off))
			}
		}
		t.Logf("%s: mean error %+.4f and %+.4f, worst %.4f and %.4f", c.name, bias[0], bias[1], worst[0], worst[1])
		for v := range bias {
			// A single run also has the error of its sample.
			noise := 3.5 * math.Sqrt(rates[v]*(1-rates[v])/float64(c.exposures/2))
			if math.Abs(bias[v]) > c.within/2 || worst[v] > c.within/2+noise {
				t.Errorf("%s: variant %d is off by %+.4f in the mean and by %.4f at worst", c.name, v, bias[v], worst[v])
			}
		}
	}
}

// A sender writes its local time as UTC. Equal variants have a rate of 0.1. One of them is ahead by
// 1.645 standard errors, which is a prob_best of 0.95, in a tenth of the runs.
func TestTimestampsAheadMakeNoWinner(t *testing.T) {
	const runs, exposures, minute, hour = 100, 1000, 60_000, hourMillis
	rng := rand.New(rand.NewPCG(3, 2))
	for _, c := range []struct {
		name        string
		ahead       [2]int64 // by variant
		over, delay int64
	}{
		{"two hours ahead", [2]int64{2 * hour, 2 * hour}, 4 * hour, minute},
		{"all in the future", [2]int64{8 * hour, 8 * hour}, 4 * hour, minute},
		{"one variant is ahead", [2]int64{0, 2 * hour}, 4 * hour, minute},
		{"slow rewards", [2]int64{2 * hour, 2 * hour}, 24 * hour, 2 * hour},
	} {
		rate, sure := 0.0, 0
		for range runs {
			tracker := NewTracker(Rules{Window: 24 * hour})
			for i := range exposures {
				visitor, at, ahead := fmt.Sprint(i), 1+rng.Int64N(c.over), c.ahead[i%2]
				tracker.Expose(visitor, Exposure{At: at + ahead, Variant: uint16(i % 2)}, 0)
				if at += int64(rng.ExpFloat64() * float64(c.delay)); rng.Float64() < 0.1 && at <= c.over {
					tracker.Reward(visitor, Reward{At: at + ahead}, 0)
				}
			}
			table := tracker.Table(c.over)
			if got := table.Immature(); got != exposures {
				t.Fatalf("%s: %d exposures are immature, want all", c.name, got)
			}
			mean, apart := compareTwo(table)
			rate += mean / runs
			if apart {
				sure++
			}
		}
		t.Logf("%s: rate %.3f, %d of %d are sure", c.name, rate, sure, runs)
		if math.Abs(rate-0.1) > 0.007 || sure > 18 {
			t.Errorf("%s: rate %.3f and %d are sure, want 0.1 and about 10", c.name, rate, sure)
		}
	}
}
