// Package thompson is the learner thompson_bandit: a Beta–Bernoulli bandit that
// chooses by Thompson sampling.
//
// Every offer is an arm with a belief Beta(α, β) about its reward rate. A
// positive outcome of weight w adds w to α, a negative one to β. The score is a
// draw from the belief, so offers are shown with the probability that they are
// the best (W. R. Thompson, "On the likelihood that one unknown probability
// exceeds another", Biometrika 25, 1933; O. Chapelle and L. Li, "An empirical
// evaluation of Thompson sampling", NIPS 2011). An offer without an arm draws
// from the prior.
//
// With a discount γ per day below 1 old evidence fades: before an outcome of
// time t is added to an arm whose last one was at s, α becomes
// prior + (α − prior)·γ^(days from s to t), and β the same way. An outcome that comes
// late, t < s, is itself faded by γ^(days from t to s). Either way an arm is its
// prior plus every outcome faded by its age, whatever their order. Evidence that
// has no time (bootstrap, reset, a state by hand) counts as of the arm's first
// outcome.
//
// An outcome costs O(1) and does not depend on the number of arms; learning is
// deterministic.
package thompson

import (
	"context"
	"encoding/json"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/arms"
)

// arm is the learned state of one arm.
type arm struct {
	alpha, beta float64
	at          int64 // Unix milliseconds of the newest outcome; 0: no time
	// given is the weight of the arm's bootstrap; 0: it started from the prior, or all that it
	// started from fades.
	given float64
}

// storedArm is an arm in the table. Its numbers are in memory once: in the posterior that is
// published, or that will be next.
type storedArm struct {
	belief *posterior
	at     int64
}

func (s *storedArm) arm() arm { return arm{s.belief.alpha, s.belief.beta, s.at, s.belief.given} }

type (
	table = arms.Table[storedArm, posterior]
	cell  = arms.Cell[storedArm, posterior]
)

// Learner is the learned state of a model.
type Learner struct {
	config  config
	table   *table
	ignored uint64 // outcomes of offers beyond config.maxArms that earlier builds ignored
	view    *view
	jumps   bool // see SetSmooth
}

var (
	_ learn.Learner     = (*Learner)(nil)
	_ learn.ArmResetter = (*Learner)(nil)
	_ learn.Unlearner   = (*Learner)(nil)
	_ learn.BeliefView  = (*view)(nil)
)

// New makes a learner from its configuration and, when not nil, a state in the
// API's shape (see StateJSON). Offers of config.bootstrap start with α = rate·weight
// and β = (1−rate)·weight unless the state has an arm for them. Its error lists
// every field that is not valid.
func New(spec learn.Spec, state json.RawMessage) (learn.Learner, error) {
	var problems decision.Problems
	l := newLearner(parseConfig(&spec, &problems))
	l.parseState(state, &problems)
	if err := problems.Err(); err != nil {
		return nil, err
	}
	l.start()
	return l, nil
}

// Load makes a learner from its configuration and a state that AppendState
// wrote. Bootstrap offers without an arm get one while there is room.
func Load(spec learn.Spec, state string) (learn.Learner, error) { return load(spec, state, true) }

// Restore is Load without new arms: a bootstrap offer that has made room must stay away.
func Restore(spec learn.Spec, state string) (learn.Learner, error) { return load(spec, state, false) }

func load(spec learn.Spec, state string, seeds bool) (learn.Learner, error) {
	var problems decision.Problems
	l := newLearner(parseConfig(&spec, &problems))
	if err := problems.Err(); err != nil {
		return nil, err
	}
	if err := l.readState(state); err != nil {
		return nil, err
	}
	if !seeds {
		l.config.bootstrap = slices.DeleteFunc(l.config.bootstrap, func(s seed) bool { return l.table.Find(s.offerID) == nil })
	}
	l.start()
	return l, nil
}

// Train learns the arms again from the history and measures how well the offers' rates
// predict their outcomes. A rate is the mean of the belief that the training rows make.
func Train(ctx context.Context, spec learn.Spec, src learn.Source, opts learn.TrainOptions) (learn.Trained, error) {
	var problems decision.Problems
	c := parseConfig(&spec, &problems)
	if err := problems.Err(); err != nil {
		return learn.Trained{}, err
	}
	fresh := newLearner(c)
	fresh.start()
	return arms.Train(ctx, fresh, src, opts, func(reward, pulls float64) float64 {
		return (c.priorAlpha + reward) / (c.priorAlpha + c.priorBeta + pulls)
	})
}

// newLearner makes a learner without arms.
func newLearner(c config) *Learner {
	t, prior := new(table), uniformPrior
	if c.priorAlpha != prior.alpha || c.priorBeta != prior.beta {
		prior = newPosterior(c.priorAlpha, c.priorBeta, 0)
	}
	return &Learner{config: c, table: t, view: &view{table: t, prior: prior}}
}

// uniformPrior is the default, which models share.
var uniformPrior = newPosterior(1, 1, 0)

// start seeds the bootstrap offers that have no arm and shows all arms.
func (l *Learner) start() {
	for _, s := range l.config.bootstrap {
		c := l.table.Find(s.offerID)
		if c == nil && l.table.Len() < l.config.maxArms {
			alpha, beta := l.config.shapes(s.rate, s.weight)
			c = l.add(s.offerID, arm{alpha: alpha, beta: beta})
		}
		if c != nil && l.config.log2Discount == 0 {
			c.State.belief.given = s.weight // nothing is published yet
		}
	}
	l.config.bootstrap = nil // the arms have it
	l.Publish()
}

func (l *Learner) add(offerID string, a arm) *cell {
	c := l.table.Add(offerID)
	l.set(c, a)
	return c
}

// set changes an arm, and never a posterior that is published.
func (l *Learner) set(c *cell, a arm) {
	if c.State.belief == c.Load() {
		c.State.belief = new(posterior)
	}
	*c.State.belief = posterior{alpha: a.alpha, beta: a.beta, given: a.given}
	c.State.at = a.at
	l.table.Touch(c)
}

// Observe learns from an outcome that names its offer. Beyond config.maxArms the arms
// that were idle longest make room for a new one.
func (l *Learner) Observe(ex *learn.Example) {
	if ex.OfferID == "" {
		return
	}
	c := l.table.Find(ex.OfferID)
	if c == nil {
		if l.table.Len() >= l.config.maxArms {
			l.table = l.table.WithRoom(func(a *storedArm) int64 { return a.at })
			next := *l.view
			next.table = l.table
			l.view = &next
			l.Publish() // so that set knows the posteriors that readers of the old table have
		}
		c = l.add(ex.OfferID, arm{alpha: l.config.priorAlpha, beta: l.config.priorBeta})
	}
	a := c.State.arm()
	weight := l.fade(&a, ex.At, ex.Weight)
	if ex.Positive {
		a.alpha = bounded(a.alpha + weight)
	} else {
		a.beta = bounded(a.beta + weight)
	}
	l.set(c, a)
}

// Unlearn implements learn.Unlearner.
func (l *Learner) Unlearn(ex *learn.Example) {
	c := l.table.Find(ex.OfferID)
	if c == nil {
		return
	}
	a := c.State.arm()
	weight := l.fade(&a, ex.At, ex.Weight)
	if ex.Positive {
		a.alpha = l.less(a.alpha, weight, l.config.priorAlpha)
	} else {
		a.beta = l.less(a.beta, weight, l.config.priorBeta)
	}
	l.set(c, a)
}

// less takes a weight from a shape, down to the prior. A bootstrap or a reset may have put it below that.
func (l *Learner) less(shape, weight, prior float64) float64 {
	if shape < prior && !l.jumps {
		return max(shape-weight, min(shape, seedShape))
	}
	return max(shape-weight, prior)
}

// SetSmooth with false has Unlearn raise an arm to the prior, as older builds do. It is not part of the state.
func (l *Learner) SetSmooth(smooth bool) { l.jumps = !smooth }

// fade brings the arm and the weight of an outcome of the time at to the later
// of their two times. math.Exp2 and not math.Exp or math.Pow: on amd64 those use
// fused instructions where the processor has them, and replicas may differ in
// that.
func (l *Learner) fade(a *arm, at int64, weight float64) float64 {
	if l.config.log2Discount == 0 {
		a.at = max(a.at, at)
		return weight
	}
	const dayMillis = 24 * 60 * 60 * 1000
	if a.at == 0 {
		a.at = at
	}
	days := math.Abs(float64(at)-float64(a.at)) / dayMillis
	factor := math.Exp2(days * l.config.log2Discount)
	if at < a.at {
		return float64(weight * factor)
	}
	// Another prior may be far from what the arm has: their difference rounds.
	a.alpha = bounded(l.config.priorAlpha + float64((a.alpha-l.config.priorAlpha)*factor))
	a.beta = bounded(l.config.priorBeta + float64((a.beta-l.config.priorBeta)*factor))
	a.at = at
	return weight
}

// ResetArm replaces the arm's evidence by α = rate·mass and β = (1−rate)·mass,
// each at least 0.01, or by the prior when mass is 0.
func (l *Learner) ResetArm(offerID string, rate, mass float64) {
	c := l.table.Find(offerID)
	if c == nil {
		if offerID == "" || !(mass > 0) || l.table.Len() >= l.config.maxArms {
			return
		}
		c = l.add(offerID, arm{})
	}
	alpha, beta := l.config.shapes(rate, mass)
	l.set(c, arm{alpha: alpha, beta: beta, given: c.State.belief.given})
}

// Publish makes everything observed visible in the view it returns, which is the
// same one until arms make room. Cost: O(arms that changed).
func (l *Learner) Publish() learn.View {
	l.table.Publish(func(a *storedArm) *posterior { return a.belief })
	return l.view
}

// Bytes implements learn.Sizer.
func (l *Learner) Bytes() int { return l.table.Bytes(64) }
