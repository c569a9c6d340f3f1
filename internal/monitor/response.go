package monitor

import (
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// LevelSilence is the level of the log from which silence is a response of a model that does not learn from it.
const LevelSilence = 10

// CountsSilence reports whether recorded silence is in a model's figures, at a level of the log. It does not
// matter whether the model learns from it: the rates of a family's models must be comparable.
func CountsSilence(spec *learn.Spec, level uint8) bool {
	return spec.Reward.Silence || level >= LevelSilence
}

// Response returns what an outcome is in a model's figures; ok is false when it is no response.
func Response(spec *learn.Spec, o *decision.Outcome, level uint8) (positive, ok bool) {
	counted := learn.Spec{OutcomeWeights: spec.OutcomeWeights, Reward: learn.Reward{Silence: CountsSilence(spec, level)}}
	positive, _, ok = counted.Label(o)
	return positive, ok
}
