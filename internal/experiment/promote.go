package experiment

import (
	"fmt"
	"iter"
	"time"

	"github.com/praetor-engine/praetor/api"
)

// minLift is the relative uplift that a promotion needs.
const minLift = 0.05

// rounding is the room that differences of decimals such as 0.82 − 0.80 need.
const rounding = 1e-9

// PromotionInput is what a promotion depends on besides the results.
type PromotionInput struct {
	StartedAt, Now int64 // Unix milliseconds; StartedAt 0 is never
	// TrainedAUC has the AUC of each model's last training, ServedAUC that of the scores that it served
	// on the days of the experiment. Both have only the models of which it is known.
	TrainedAUC, ServedAUC map[string]float64
	// Refusal is why the registry refused the experiment's promotion; empty: it did not.
	Refusal string
}

// Promote returns the challenger that is to be promoted by itself, nil when there is none: the
// experiment asks for it, and nothing holds the challenger back. Of several it is the one that earns
// most or, without values, has the highest rate; of equal ones the first.
func (d *Definition) Promote(r *Results, s PromotionInput) (best *VariantResult) {
	for v := range d.candidates(r) {
		if len(d.holds(r, v, &s)) == 0 && (best == nil || merit(v) > merit(best)) {
			best = v
		}
	}
	return best
}

// Explain says of each challenger what holds its promotion back. best is what Promote returned.
func (d *Definition) Explain(r *Results, best *VariantResult, s PromotionInput) {
	for v := range d.candidates(r) {
		if v.HeldBack = d.holds(r, v, &s); len(v.HeldBack) == 0 && best != nil && v != best {
			v.HeldBack = holds{}.and("other_challenger", "%s is better still, and only the best challenger is promoted", best.Variant)
		}
	}
}

// candidates yields the challengers of an experiment that promotes by itself and has not ended.
func (d *Definition) candidates(r *Results) iter.Seq[*VariantResult] {
	return func(yield func(*VariantResult) bool) {
		if !d.AutoPromote || d.Status == StatusCompleted || d.Status == StatusArchived {
			return
		}
		for i := range r.Variants {
			if v := &r.Variants[i]; v.Variant != Champion && v.Variant != Holdout && !yield(v) {
				return
			}
		}
	}
}

type holds []api.PromotionHold

func (h holds) and(reason, format string, args ...any) holds {
	return append(h, api.PromotionHold{Reason: reason, Message: fmt.Sprintf(format, args...)})
}

// holds returns all reasons against the promotion of a challenger. They decide and they explain, so
// the results cannot leave one out.
func (d *Definition) holds(r *Results, v *VariantResult, s *PromotionInput) (h holds) {
	if s.Refusal != "" {
		h = h.and("refused", "the registry refused the promotion (%s); it is tried again after the next change of the experiment", s.Refusal)
	}
	if due := max(s.StartedAt, r.CountedSince) + int64(d.PromoteAfterDays)*dayMillis; d.Status != StatusActive || s.StartedAt == 0 {
		h = h.and("not_active", "the experiment is not active")
	} else if s.Now < due {
		h = h.and("too_early", "the earliest time is %s UTC (promoteAfterDays)", time.UnixMilli(due).UTC().Format("2006-01-02 15:04"))
	}
	if r.SRM.Warning {
		h = h.and("split", "the customers are not divided as planned; find the cause, then start a new experiment")
	}
	for other := range d.candidates(r) {
		if other != v && other.ReplacedWarning {
			h = h.and("other_challenger", "the champion often answered for %s, which may be better than it seems; start a new experiment, or promote one yourself", other.Variant)
		} else if v.ReplacedWarning && merit(other) > merit(v) {
			h = h.and("other_challenger", "%s is ahead, but the champion often answered for this one; start a new experiment, or promote one yourself", other.Variant)
		}
	}
	h = learningHolds(h, r, v)
	if h = d.aucHolds(verdictHolds(h, r, v), v, s); len(h) > 0 || v.Value == nil {
		return h
	}
	for other := range d.candidates(r) { // a promotion would end the experiment for it, too
		if earnsMore(other) && merit(other) > merit(v) {
			return h.and("other_challenger", "%s earns %.4g for each sample, and this one %.4g; if that one is held back, promote one of them yourself", other.Variant, merit(other), merit(v))
		}
		if mayEarnMore(other, v) {
			return h.and("other_challenger", "%s earns more than this one with the uncounted values; if that stays, promote one of them yourself", other.Variant)
		}
	}
	return h
}

// verdictHolds adds the first reason why the results do not show a winner. That needs a test that
// allows for looking all the time, and 5 % more than the champion's rate; a lift over nothing is enough.
func verdictHolds(h holds, r *Results, v *VariantResult) holds {
	switch {
	case r.MixedSplits:
		return h.and("split", "the counts are of several splits; change the split to count again")
	case v.ResetAt != 0:
		return h.and("reset", "it or the champion was reset, restored or replaced after most of its samples; start a new experiment")
	case v.DegradedWarning:
		return h.and("degraded", "degraded decisions of an endpoint could explain or hide a difference; repair the endpoint, then let the experiment run on or start a new one")
	case v.RepeatWarning:
		return h.and("undecided", "the difference rests on customers who said yes to one offer several times; send the decisionId with each outcome, and start a new experiment")
	case v.ExcessWarning:
		return h.and("heavy_customers", "the variant that leads is behind if the most frequent customers count in full; if they are no robots, decide by the results by day, which have them")
	case v.InDoubt():
		return h.and("late_answers", "late answers could change the verdict; make the reward window longer, or report closed offers of a page as neutral, and start a new experiment")
	case v.DaysWarning != nil:
		return h.and("days", "some days put the verdict in doubt; check that the answers of all variants arrive")
	case v.EarlyUntil != 0:
		return h.and("too_early", "the variant that is behind may still get yeses for its newest decisions; let the experiment run")
	case !v.Anytime.Conclusive && r.Answers.Warning:
		return h.and("undecided", "lost or extra answers could explain the difference; check that the answers of all variants arrive, and none from outside the experiment")
	case !v.Anytime.Conclusive:
		return h.and("undecided", "the difference to the champion's rate may still be chance")
	case v.Uplift <= 0:
		return h.and("lower_rate", "its rate is lower than the champion's")
	case v.RelativeUplift != nil && *v.RelativeUplift < minLift-rounding:
		return h.and("small_uplift", "its rate is %.2f %% above the champion's, and 5 %% are needed", 100**v.RelativeUplift)
	case r.liftRestsOnDegraded(v):
		return h.and("degraded", "without the degraded decisions of an endpoint, its rate may be less than 5 %% above the champion's")
	case v.Value != nil && v.Value.Missing:
		return h.and("value", "one variant has no conversion values; send them with all successes or with none")
	case v.ValueInDoubt():
		return h.and("value", "uncounted values, such as further purchases or refunds, could change what it earns against the champion; if that stays, compare the means with them and decide yourself")
	case !earnsMore(v):
		return h.and("value", "its rate is higher, but it is not shown to earn more")
	case r.OrderWarning != nil:
		return h.and("days", "some days put in doubt which challenger is best; check that the answers of all arrive, then promote one of them yourself")
	}
	return h
}

// aucHolds adds the reason that the AUC is not promoteThreshold higher. The trainings may have had
// different data, so a gain in the served scores is enough too. A served AUC alone holds nobody back:
// a model that finds a good offer for everybody has a high rate and a low AUC.
func (d *Definition) aucHolds(h holds, v *VariantResult, s *PromotionInput) holds {
	gains := func(aucs map[string]float64) bool {
		return aucs[v.ModelID]-aucs[d.ChampionModelID] >= d.PromoteThreshold-rounding
	}
	served := d.KnownOfBoth(s.ServedAUC, v)
	if !d.KnownOfBoth(s.TrainedAUC, v) || gains(s.TrainedAUC) || served && gains(s.ServedAUC) {
		return h
	}
	live := "not known yet for the scores served in this experiment"
	if served {
		live = fmt.Sprintf("%.3f against %.3f in this experiment", s.ServedAUC[v.ModelID], s.ServedAUC[d.ChampionModelID])
	}
	return h.and("auc", "its AUC must be %v higher (promoteThreshold): it is %.3f against the champion's %.3f in their last trainings, and %s; train both again, or promote it yourself if it wins",
		d.PromoteThreshold, s.TrainedAUC[v.ModelID], s.TrainedAUC[d.ChampionModelID], live)
}

// KnownOfBoth reports whether the figures have a challenger's model and the champion's.
func (d *Definition) KnownOfBoth(figures map[string]float64, v *VariantResult) bool {
	_, challenger := figures[v.ModelID]
	_, champion := figures[d.ChampionModelID]
	return challenger && champion
}

// merit orders winners. All variants of an experiment have a value, or none has.
func merit(v *VariantResult) float64 {
	if v.Value != nil {
		return v.Value.Mean
	}
	return v.Rate
}

// earnsMore reports whether the variant is shown to earn more, or the experiment has no values. A mean
// that is only not lower would not do: with a look every few seconds, chance lifts it there at some time.
func earnsMore(v *VariantResult) bool {
	return v.Value == nil || v.Value.Anytime != nil && v.Value.Anytime.Conclusive && v.Value.Anytime.Lower > 0
}
