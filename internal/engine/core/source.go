package core

import (
	"context"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/loss"
)

// Source gives a training the tenant's history between two log indexes, as the
// model's labelled examples.
type Source struct {
	Machine  *machine.Machine
	TenantID string
	Ordinal  uint32
	ModelID  string
	Spec     *learn.Spec
	After    uint64
	Through  uint64
	// At is when the training began. Where silence is a negative it learns the decisions
	// whose reward window is over: of the others the successes alone are known. 0: of all.
	At decision.Time
	// Outcomes gives others than the history; nil: the history's.
	Outcomes func(ctx context.Context, f func(*decision.Outcome) error) error
}

// Scan implements learn.Source.
func (s *Source) Scan(ctx context.Context, f func(*learn.Example) error) error {
	var ex learn.Example
	var scratch decision.Row
	lost := s.lost()
	scan := func(f func(*decision.Outcome) error) error {
		admitted := func(o *decision.Outcome) error {
			if !s.Spec.Admits(s.ModelID, o) || lost(o) {
				return nil
			}
			return f(o)
		}
		if s.Outcomes != nil {
			return s.Outcomes(ctx, admitted)
		}
		return s.Machine.History.ScanFrom(ctx, s.Ordinal, s.After, s.Through, admitted)
	}
	mixes := s.At != 0 && s.Spec.Type == decision.ContextualBandit
	if t, ok := types.Of(s.Spec.Type); s.At != 0 && !mixes && ok && t.Learns(s.Spec) && s.Spec.Reward.Silence {
		scan = learn.InOrderOfDecisions(scan, s.Spec.Reward.Window)
	}
	example := func(o *decision.Outcome) error {
		if s.Spec.Example(s.ModelID, o, &ex, &scratch) {
			return f(&ex)
		}
		return nil
	}
	if !mixes {
		return s.Spec.JoinImpressions(scan, s.impressionTypes(), s.until(), example)
	}
	mix := learn.Mix{Next: example}
	if err := s.Spec.JoinImpressions(scan, s.impressionTypes(), s.until(), mix.Add); err != nil {
		return err
	}
	return mix.Flush()
}

// lost returns whether an outcome's decision was open when its node crashed. Of such decisions the
// history has the answers and not the silence.
func (s *Source) lost() func(*decision.Outcome) bool {
	losses, models := machine.Part[*loss.List](&s.Machine.Directory).Of(s.TenantID), s.Machine.Directory.Models()
	return func(o *decision.Outcome) bool {
		if len(losses) == 0 || !s.Spec.Reward.Silence || !o.Joined {
			return false
		}
		window := s.Spec.Reward.Window
		if decided := models.Get(o.ModelID); decided != nil {
			window = decided.Actor.Published().Spec.Reward.Window
		}
		return loss.Has(losses, o, window)
	}
}

// until is the time of the last decisions that a training takes, 0 for all.
func (s *Source) until() decision.Time {
	if s.At == 0 {
		return 0
	}
	return s.At - s.Spec.Reward.Window
}

// impressionTypes returns which outcome types of the tenant are impressions.
func (s *Source) impressionTypes() func(outcomeType string) bool {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	types := s.Machine.Catalogue.ImpressionTypes(s.TenantID)
	return func(t string) bool { return slices.Contains(types, t) }
}
