package outcomes

import (
	"context"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/internal/admission"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/wire"
)

// An outcome as it is recorded, and its result.
type (
	Input  = machine.OutcomeInput
	Result = machine.OutcomeResult
)

// MaxOutcomes is how many outcomes one request may bring.
const MaxOutcomes = 1000

// outcomeSizeHint is about what an outcome with eight attributes needs encoded.
const outcomeSizeHint = 256

// Respond records outcomes in order, each by itself: an invalid one is an error
// in its result and the others are recorded. A non-nil error means that nothing
// was recorded, or, when it is indeterminate, that all may have been. now is
// when the request was received; an outcome without a time happened then.
func (s *Outcomes) Respond(ctx context.Context, w core.Write, now decision.Time, outcomes []machine.OutcomeInput, dst []machine.OutcomeResult) ([]machine.OutcomeResult, core.Receipt, error) {
	if n := len(outcomes); n < 1 || n > MaxOutcomes {
		return dst, core.Receipt{}, decision.Invalid("outcomes", "want 1 to %d outcomes, got %d", MaxOutcomes, n)
	}
	t, err := s.Machine.Directory.Tenant(w.Principal.TenantID)
	if err != nil {
		return dst, core.Receipt{}, err
	}
	if err := s.awaitModels(ctx, t.ID, outcomes); err != nil {
		return dst, core.Receipt{}, err
	}
	refused, err := s.join(ctx, t, &w, outcomes)
	if err != nil {
		return dst, core.Receipt{}, err
	}
	from := len(dst)
	valid := 0
	for i := range outcomes {
		o := &outcomes[i]
		if o.At == 0 {
			o.At = int64(now)
		}
		err := checkOutcome(&o.Outcome, now)
		refusal := refused[&o.Outcome]
		if refusal == ErrAway && o.IdempotencyKey != "" && s.mayTeach(&w.Principal, o.ModelID) {
			refusal = nil // the log knows whether it is a repetition
		}
		if refusal != nil {
			err = refusal
		} else if err == nil && !o.Joined && !s.mayTeach(&w.Principal, o.ModelID) { // join has checked the others
			err = core.ErrScope
		}
		if err == nil {
			valid++
		}
		dst = append(dst, machine.OutcomeResult{Err: err})
	}
	if valid == 0 {
		return dst, core.Receipt{}, nil
	}
	s.experiments.Reporter.FlushFor(ctx, w.Principal.TenantID, outcomes)
	s.markLost(ctx, t.ID, outcomes, now)
	results, receipt, err := s.record(ctx, &w, outcomes, dst[from:], valid, time.Time{})
	if err != nil {
		return dst[:from], receipt, err
	}
	next := 0
	var gone []int
	for i := from; i < len(dst); i++ {
		if dst[i].Err == nil {
			dst[i] = results[next]
			next++
			if o := &outcomes[i-from].Outcome; refused[o] == ErrAway && decision.KindOf(dst[i].Err) == decision.KindNotFound {
				dst[i].Err = ErrAway
			} else if dst[i].Duplicate && o.DecisionID != "" && !s.answerAgain(t, o, dst[i].ID) {
				gone = append(gone, i-from)
			}
		}
	}
	s.logOutcomes(w.Principal.TenantID, outcomes, dst[from:], gone)
	return dst, receipt, nil
}

// awaitModels catches up if an outcome names a model that this node does not know. The model may
// be new, and without its family the outcome would teach all families.
func (s *Outcomes) awaitModels(ctx context.Context, tenantID string, outcomes []machine.OutcomeInput) error {
	for i := range outcomes {
		if name := outcomes[i].ModelID; name != "" {
			if _, known := s.registry.FamilyOf(tenantID, s.registry.ModelID(tenantID, name)); !known {
				return s.Barrier(ctx)
			}
		}
	}
	return nil
}

// Backlog returns the count of a tenant's outcomes in bulk requests on this node. Its sandboxes
// count with it.
func (s *Outcomes) Backlog(tenant string) *admission.Backlog {
	return &s.Machine.Shares.Of(s.Owner(tenant)).Backlog
}

// proposeOutcomes proposes the outcomes that have no error as one command.
func (s *Outcomes) proposeOutcomes(ctx context.Context, w *core.Write, outcomes []machine.OutcomeInput, checked []machine.OutcomeResult, valid int) ([]machine.OutcomeResult, core.Receipt, error) {
	h := w.Header(command.KindRecord)
	h.IdempotencyKey = "" // the outcomes have their own
	h.Level = s.fitLevel(outcomes)
	b := command.AppendHeader(make([]byte, 0, (valid+1)*outcomeSizeHint), h)
	b = wire.AppendUvarint(b, uint64(valid))
	for i := range outcomes {
		if checked[i].Err == nil {
			b = command.AppendRecorded(b, &outcomes[i].Outcome, outcomes[i].Fingerprint)
		}
	}
	result, err := s.Propose(ctx, h.Kind, h.Tenant, b)
	if err != nil {
		return nil, core.Receipt{}, err
	}
	receipt := core.Receipt{Index: result.Index}
	results, _, err := machine.Answer[[]machine.OutcomeResult](result.Value)
	if err == nil && len(results) != valid {
		err = fmt.Errorf("engine: %d outcomes have %d results", valid, len(results))
	}
	return results, receipt, err
}

// fitLevel returns the level that the outcomes need. Until the log has it, it removes what an
// older node cannot read.
func (s *Outcomes) fitLevel(outcomes []machine.OutcomeInput) (level uint8) {
	ofLog, experiments := s.Level(), len(s.Machine.Directory.Experiments()) > 0
	// stays reports whether a mark is set and the log has its level.
	stays := func(set bool, since uint8) bool {
		if set = set && ofLog >= since; set {
			level = max(level, since)
		}
		return set
	}
	for i := range outcomes {
		o := &outcomes[i]
		o.Unassigned = stays(o.Unassigned && experiments, command.LevelUnassigned)
		o.OtherChannel = stays(o.OtherChannel, command.LevelChannel)
		o.InOutage = stays(o.InOutage, command.LevelOutage)
		o.SilenceOff = stays(o.SilenceOff, command.LevelSilenceOff)
		o.SilenceLost = stays(o.SilenceLost, command.LevelSilenceLost)
		if !stays(o.Decided != 0, command.LevelDecided) {
			o.Decided = 0
		}
		if !stays(o.Seen.Known, command.LevelSeen) {
			o.Seen = decision.Seen{}
		}
		if !stays(o.Amendment != nil, command.LevelAmendment) {
			o.Amendment = nil
		}
		if o.Original != nil {
			if level = max(level, command.LevelRejoin); o.Original.Whole {
				level = max(level, decision.LevelWhole)
			}
		}
	}
	return level
}

// checkOutcome names everything wrong with one outcome. Whether its type exists
// is for the log to decide, and so is whether one with an idempotency key was recorded
// when its decision was still known.
func checkOutcome(o *decision.Outcome, now decision.Time) error {
	if o.CustomerID == "" && o.DecisionID != "" && !o.Joined && o.IdempotencyKey == "" {
		return pending.ErrNoDecision(o)
	}
	var p decision.Problems
	for _, f := range [...]struct {
		path, value string
		required    bool
	}{
		{"customerId", o.CustomerID, o.DecisionID == ""},
		{"outcome", o.Type, true},
		{"offerId", o.OfferID, false},
		{"categoryId", o.CategoryID, false},
		{"channelId", o.ChannelID, false},
		{"placementId", o.PlacementID, false},
		{"modelId", o.ModelID, false},
		{"decisionId", o.DecisionID, false},
		{"idempotencyKey", o.IdempotencyKey, false},
		{"importId", o.ImportID, false},
	} {
		if f.required && f.value == "" {
			p.Addf(f.path, "is required")
		} else if len(f.value) > core.MaxIDLength && utf8.RuneCountInString(f.value) > core.MaxIDLength {
			p.Addf(f.path, "must be at most %d characters", core.MaxIDLength)
		}
	}
	if at := decision.Time(o.At); at < 0 {
		p.Addf("timestamp", "want a time after 1970, got %s", at)
	} else if at > now+core.MaxClockAhead {
		p.Addf("timestamp", "want a time at most 24 hours in the future, got %s", at)
	}
	return p.Err()
}

// mayTeach reports whether a key may record an outcome of a model's decision. One
// without a model concerns all of the tenant's.
func (s *Outcomes) mayTeach(p *core.Principal, modelID string) bool {
	if p.Scope == nil {
		return true
	}
	family, ok := s.registry.FamilyOf(p.TenantID, modelID)
	return ok && p.Scope.HasFamily(family)
}
