package monitoring

import (
	"fmt"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/training"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/monitor"
)

// withUntrained adds the alert of a model that learns from every outcome, and has errors that a training would
// mend or warn of. calibration_off misses them, as they are a small part of all scores.
func (s *Monitoring) withUntrained(all []monitor.Alert, mr *machine.Model, now decision.Time) []monitor.Alert {
	p := mr.Actor.Published()
	if all == nil || p.Fault != nil || mr.Record().LastTrainedAt != 0 || !p.Evidence.Learns() || p.Evidence.Mode() == evidence.Ladder ||
		s.Node.Level() < monitor.LevelUntrained {
		return all
	}
	if v, ok := p.View.(interface{ Plain() bool }); ok && v.Plain() { // it has no weights of new values or offers
		return all
	}
	learned := &p.Evidence.Rows(evidence.ScopeGlobal, int64(now))[0]
	why := training.RareSuccesses(p.Spec, learned.Rate)
	if why != "" {
		why += " and train it"
	} else if p.Spec.Type == decision.OnlineLearner {
		why = weakOffer(learned, p.Evidence.Rows(evidence.ScopeOffer, int64(now)))
	}
	return monitor.WithUntrained(all, mr.ID, learned.Evidence, why, now)
}

const (
	weakFactor = 2 // between the rate of all offers and that of a weak one
	// With this many successes of a weak offer, an online learner scores it 1.2 to 1.5 times too high.
	learnedSuccesses = 150
)

// weakOffer describes the offer that an online learner scores too high until it is trained: the weakest
// of those that are surely weak and have few successes. It is empty if there is none.
func weakOffer(all *evidence.Row, offers []evidence.Row) string {
	var weakest *evidence.Row
	for i := range offers {
		o := &offers[i]
		if o.Evidence > 0 && o.CIUpper*weakFactor < all.Rate && o.Positives < learnedSuccesses && (weakest == nil || o.CIUpper < weakest.CIUpper) {
			weakest = o
		}
	}
	if weakest == nil {
		return ""
	}
	return fmt.Sprintf("it probably scores the weak offer %q too high, whose rate is %.1f %% (all offers: %.1f %%); train it",
		weakest.ScopeID, 100*weakest.Rate, 100*all.Rate)
}
