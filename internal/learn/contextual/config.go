package contextual

import (
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/arms"
	"github.com/praetor-engine/praetor/internal/learn/encode"
)

// config is the model's configuration: {exploration 1, maxOffers 10000}.
type config struct {
	exploration float64 // factor on the standard deviation that is drawn; 0: the best expected offer is first
	maxOffers   int     // rows of offers; beyond it those idle longest make room
}

func parseConfig(spec *learn.Spec, problems *decision.Problems) config {
	o := encode.ReadObject(spec.Config, "config", problems)
	return config{
		exploration: o.Float("exploration", 1, 0, 10),
		maxOffers:   int(o.Int("maxOffers", arms.DefaultMax, 1, arms.LimitMax)),
	}
}

// constants are the numbers of the algorithm. They were chosen on simulated
// worlds: docs/contextual-bandit.md.
type constants struct {
	// The share of the posterior's standard deviation that is drawn, for 12 offers
	// and 8 attributes of customers; it falls with the powers offers and attributes
	// of their numbers, and is at most most times alpha.
	alpha, offers, attributes, most float64

	kappa  float64 // how much more an outcome counts for that deviation than for the weights
	shared float64 // of the variance of traits that several offers have, the part that is drawn
	total  float64 // prior variance of a row's constant; its features share it (see attributeScale)
	common float64 // the prior variance of what customers feel about all offers alike, as total
	hat    float64 // the prior variance of a hat, relative to other features
	// The strengths of the prior variances against what the weights say about them: of the
	// rule of thumb for all attributes, and of all attributes for one of them. That for hats
	// is less, as it is soon seen whether effects are linear.
	whole, strength, hatStrength float64

	discount float64 // forgetting per unit of information: no row ever holds more than 1/discount
	gapShare float64 // an offer has a gap where a category has less than this part of its usual share

	neglectShare float64 // an offer is neglected where it has less than this part of an equal share
}

var tuned = constants{
	alpha: 1.2, offers: 0.25, attributes: 0.5, most: 1.25,
	kappa: 40, shared: 0.5, total: 0.7, common: 0.2, hat: 0.08, whole: 3, strength: 3, hatStrength: 1, discount: 0.002,
	gapShare: 0.25, neglectShare: 0.5,
}
