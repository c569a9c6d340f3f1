package monitor

import (
	"fmt"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// LevelFallbacks is the level of the log from which fallbacks are counted, and endpoint_failing opens.
const LevelFallbacks = 19

const (
	leastFallbacks = 10
	fallbackShare  = 0.05
	// The counts are halved once in fallbackHalfLife while they have more than recentDecisions. So they
	// are those of the last minutes for a busy model, and of the last 100 to 200 decisions for a quiet one.
	fallbackHalfLife = decision.Time(5 * time.Minute / time.Millisecond)
	recentDecisions  = 200
	// After fallbacksGoodFor without a degraded decision the alert ends, also if nobody asks the model.
	fallbacksGoodFor = decision.Time(time.Hour / time.Millisecond)
)

// Fallbacks counts the recent decisions of a model with an endpoint. It is zero while none was degraded.
type Fallbacks struct {
	Decisions, Degraded uint64
	Last                decision.Time // of the newest degraded decision
	Halved              decision.Time
}

func (f *Fallbacks) add(decisions, degraded uint32, now decision.Time) {
	if f.Degraded == 0 {
		f.Halved = now
	}
	f.Last, f.Halved = min(f.Last, now), min(f.Halved, now) // a clock may have been ahead
	for ; now-f.Halved >= fallbackHalfLife; f.Halved += fallbackHalfLife {
		if f.Decisions <= recentDecisions {
			f.Halved = now
			break
		}
		f.Decisions, f.Degraded = f.Decisions/2, f.Degraded/2
	}
	f.Decisions += uint64(decisions)
	f.Degraded += uint64(degraded)
	if degraded > 0 {
		f.Last = now
	}
	if f.Degraded == 0 || now-f.Last >= fallbacksGoodFor {
		*f = Fallbacks{}
	}
}

// withFallbacks adds endpoint_failing to a model's alerts, as the first one.
func (l *Life) withFallbacks(all []Alert, model string, now decision.Time) []Alert {
	f := &l.Fallbacks
	share := float64(f.Degraded) / float64(max(f.Decisions, 1))
	if f.Degraded < leastFallbacks || share < fallbackShare || now-f.Last >= fallbacksGoodFor {
		return all
	}
	return slices.Insert(all, 0, Alert{
		ModelID: model, Rule: rule(RuleEndpoint), Since: DateOf(now).Start(), Value: share,
		Message: fmt.Sprintf("its endpoint gave no usable score for %.0f %% of the recent decisions, so these customers may not get the best offer; "+
			"repair the endpoint (the log has the cause), or promote another model", 100*share),
	})
}

// Asked counts a decision of a model with an endpoint. It takes no lock and does not allocate.
func (t *Track) Asked(degraded bool) {
	if t == nil {
		return
	}
	n := uint64(1)
	if degraded {
		n |= 1 << 32
	}
	t.asked.Add(n)
}

// takeAsked empties the counts of Asked.
func (t *Track) takeAsked() (decisions, degraded uint32) {
	n := t.asked.Swap(0)
	return uint32(n), uint32(n >> 32)
}
