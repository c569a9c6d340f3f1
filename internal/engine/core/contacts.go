package core

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// contacts counts how a training's outcomes report that an offer was shown. A customer's history has
// impressions, yeses and noes. It has neither rankings nor silence.
type contacts struct{ impressions, silent int }

func (c *contacts) count(o *decision.Outcome, impression bool) {
	if impression {
		c.impressions++
	} else if o.Type == decision.NoResponse && o.CustomerID != "" {
		c.silent++
	}
}

// warnings says where a model's interactionFeatures miss how often a customer has met an offer.
func (c *contacts) warnings(spec *learn.Spec) []string {
	if c == nil || len(spec.InteractionInputs) == 0 {
		return nil
	}
	takesImpressions := slices.Contains(spec.InteractionInputs, decision.FeatureImpressions)
	takesNegatives := slices.Contains(spec.InteractionInputs, decision.FeatureNegatives)
	switch {
	case (spec.Reward.Silence || c.silent > 0) && (2*c.impressions <= c.silent || takesNegatives && !takesImpressions):
		return []string{"interactionFeatures do not count silence, so a customer who ignores an offer seems not to have met it, and scores too high if customers tire; " +
			`unless you report every refusal, send an impression for each offer that you show, and give the model the input "impressions"`}
	case takesImpressions && !takesNegatives && c.impressions == 0:
		return []string{`the training has no impressions, so the input "impressions" says nothing: rankings, yeses and noes do not count in it; ` +
			`send an impression for each offer that you show, or give the model the inputs "positives" and "negatives"`}
	}
	return nil
}
