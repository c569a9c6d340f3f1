package experiment

// minLift is the relative uplift that a promotion needs.
const minLift = 0.05

// rounding is the room that differences of decimals such as 0.82 − 0.80 need.
const rounding = 1e-9

// PromotionInput is what a promotion depends on besides the results.
type PromotionInput struct {
	StartedAt, Now int64 // Unix milliseconds; StartedAt 0 is never
	// AUC returns a model's AUC where it is known.
	AUC func(modelID string) (auc float64, known bool)
}

// Promote returns the challenger that is to be promoted by itself, nil when there
// is none: the experiment is active and asks for it, its split is as planned and has run for
// promoteAfterDays, and the challenger is better than the champion by a test that
// allows for looking all the time,
// by 5 % of the champion's rate or more, with an AUC that is promoteThreshold
// higher where both are known. Where the experiment has conversion values, the same test
// must show that the challenger earns more. Late answers must not put that in doubt. Of several
// the one that earns most or, without values, has the highest rate; of equal ones the first.
func (d *Definition) Promote(r *Results, s PromotionInput) *VariantResult {
	if !d.AutoPromote || r.SRM.Warning || d.Status != StatusActive || s.StartedAt == 0 ||
		s.Now-max(s.StartedAt, r.CountedSince) < int64(d.PromoteAfterDays)*dayMillis {
		return nil
	}
	var best *VariantResult
	for i := range r.Variants {
		v := &r.Variants[i]
		if v.Variant == Champion || v.Variant == Holdout || v.InDoubt() || !wins(v) || !earnsMore(v) || !d.gains(v.ModelID, s) {
			continue
		}
		if best == nil || merit(v) > merit(best) {
			best = v
		}
	}
	return best
}

// merit orders winners. All variants of an experiment have a value, or none has.
func merit(v *VariantResult) float64 {
	if v.Value != nil {
		return v.Value.Mean
	}
	return v.Rate
}

// wins reports whether the variant is better by enough. A lift over nothing is
// enough.
func wins(v *VariantResult) bool {
	return v.Anytime.Conclusive && v.Uplift > 0 && (v.RelativeUplift == nil || *v.RelativeUplift >= minLift-rounding)
}

// earnsMore reports whether the variant is shown to earn more, or the experiment has no values. A mean
// that is only not lower would not do: with a look every few seconds, chance lifts it there at some time.
func earnsMore(v *VariantResult) bool {
	return v.Value == nil || v.Value.Anytime != nil && v.Value.Anytime.Conclusive && v.Value.Anytime.Lower > 0
}

func (d *Definition) gains(modelID string, s PromotionInput) bool {
	challenger, known := s.AUC(modelID)
	champion, also := s.AUC(d.ChampionModelID)
	return !known || !also || challenger-champion >= d.PromoteThreshold-rounding
}
