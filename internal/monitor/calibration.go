package monitor

import (
	"fmt"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// LevelCalibration is the level of the log from which calibration_off opens. An older build
// would store the alert without its severity and texts.
const LevelCalibration = 13

// The bounds of calibration_off. The store knows no customers, so it cannot estimate a design
// effect. The bounds leave room for one: 50 yeses for 100 expected are 5 standard errors of
// independent outcomes, and the gap must be there in two periods.
const (
	offFactor       = 2   // between yeses and the sum of their scores, to open
	stillOffFactor  = 1.5 // to stay open
	leastYeses      = 100 // of a period, expected or real
	calibrationDays = 28  // that both periods lie in
)

// GivesProbabilities reports whether a model's scores are meant as the probability of a yes. Those of
// bandits are draws, and those of scorecards and endpoints can be anything. Weights of outcomes
// shift scores on purpose.
func GivesProbabilities(spec *learn.Spec) bool {
	switch spec.Type {
	case decision.Bayesian, decision.LogisticRegression, decision.GradientBoosted, decision.OnlineLearner, decision.NeuralCF:
		return !Weighted(spec)
	}
	return false
}

// WithCalibration adds calibration_off to the alerts of a model that gives probabilities, if its
// yeses are far from the sum of their scores.
func (l *Life) WithCalibration(all []Alert, model string, now decision.Time) []Alert {
	if l == nil {
		return all
	}
	today := DateOf(now)
	open := slices.ContainsFunc(l.Open, func(a AlertRecord) bool { return a.Name == RuleCalibration })
	p, broken := l.calibrationOff(today, open)
	if !broken {
		return all
	}
	return append(all, Alert{
		ModelID: model, Rule: rule(RuleCalibration), Since: p.from.Start(),
		Value: max(p.yeses, p.expected) / max(min(p.yeses, p.expected), 1),
		Message: fmt.Sprintf("it expected %.3g %% yeses since %s, and %.3g %% came; check that all outcomes arrive, then train it on recent ones",
			100*p.expected/p.joined, p.from, 100*p.yeses/p.joined),
	})
}

// calibrationOff judges the newest period, which has yesterday and today at least. To open the
// alert, the period before must be off in the same direction: a late batch, or a campaign before
// midnight, moves yeses from one day to the next.
//
// Too many yeses count only if the days before both periods were right. Pages with several offers,
// and refusals that nobody reports, give too many from the first day on.
func (l *Life) calibrationOff(today Date, open bool) (recent period, broken bool) {
	days := l.upTo(today)
	if len(days) == 0 || days[len(days)-1].Date <= today-weekDays {
		return recent, false // not in use
	}
	recent, days = newestPeriod(days, today-1, today-calibrationDays)
	if open {
		return recent, recent.off(stillOffFactor) != 0
	}
	direction := recent.off(offFactor)
	if direction == 0 {
		return recent, false
	}
	before, days := newestPeriod(days, recent.from-1, today-calibrationDays)
	if before.off(offFactor) != direction {
		return recent, false
	}
	if direction < 0 {
		return recent, true
	}
	earlier, _ := newestPeriod(days, 0, 0)
	return recent, earlier.enough() && earlier.yeses < stillOffFactor*earlier.expected
}

// period has the sums of some days.
type period struct {
	from                    Date
	joined, yeses, expected float64 // of the scores that an outcome followed; expected is their sum
	responses, positives    float64 // all, also the late yeses
}

// newestPeriod sums the days from a date on, and earlier ones until it has enough; none up to the
// limit. It returns the days that are left.
func newestPeriod(days []*Day, from, limit Date) (p period, left []*Day) {
	for ; len(days) > 0; days = days[:len(days)-1] {
		d := days[len(days)-1]
		if d.Date <= limit || d.Date < from && p.enough() {
			break
		}
		p.from = d.Date
		p.joined += float64(d.Joined[0].Total() + d.Joined[1].Total())
		p.yeses += float64(d.Joined[1].Total())
		p.expected += d.Joined[0].sum() + d.Joined[1].sum()
		p.responses += float64(d.Responses)
		p.positives += float64(d.Positives + d.Late)
	}
	return p, days
}

func (p *period) enough() bool { return max(p.yeses, p.expected) >= leastYeses }

// off returns −1 for too few yeses by the factor, 1 for too many, else 0. The rate of all responses
// must agree: the joined ones lack what came after the monitor's window.
func (p *period) off(factor float64) int {
	if !p.enough() || p.responses == 0 {
		return 0
	}
	score, joined, all := p.expected/p.joined, p.yeses/p.joined, p.positives/p.responses
	switch {
	case max(joined, all)*factor <= score:
		return -1
	case min(joined, all) >= score*factor:
		return 1
	}
	return 0
}

// Weighted reports whether some outcomes count more than others for a model.
func Weighted(spec *learn.Spec) bool {
	for _, w := range spec.OutcomeWeights {
		if w != 0 && w != 1 && w != -1 {
			return true
		}
	}
	return false
}
