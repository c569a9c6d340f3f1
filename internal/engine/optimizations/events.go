package optimizations

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// MaxEvents is how many events one request may bring.
const MaxEvents = 500

// IngestEvent is an exposure or a reward as a client sent it.
type IngestEvent struct {
	AnonymousID    string
	OptimizationID string // of a reward: empty for every optimization that has its name
	Variant        factorial.Combination
	Context        map[string]factorial.Value
	RewardName     string // of a reward
	Value          float64
	ValueLost      bool          // Value is the default, and that looks like a mistake of the client
	At             decision.Time // 0: when it enters the log
	IdempotencyKey string
	Err            error // what was wrong with it already
}

// IngestResult is the result of recording a request's events.
type IngestResult struct {
	Accepted, Duplicates int
	Rejected             []IngestRejection
}

// IngestRejection is an event that was not taken.
type IngestRejection struct {
	Index int
	Err   error
}

// Ingest records events of one kind, each by itself. A non-nil error means that
// nothing was recorded, or, when it is indeterminate, that all may have been.
func (s *Optimizations) Ingest(ctx context.Context, w core.Write, rewards bool, events []IngestEvent, now decision.Time) (IngestResult, core.Receipt, error) {
	if n := len(events); n < 1 || n > MaxEvents {
		return IngestResult{}, core.Receipt{}, decision.Invalid("events", "must have 1 to %d items, got %d", MaxEvents, n)
	}
	if _, err := s.Machine.Directory.Tenant(w.Principal.TenantID); err != nil {
		return IngestResult{}, core.Receipt{}, err
	}
	var result IngestResult
	b := command.AppendHeader(nil, w.Header(command.KindRecordEvents))
	var places []int
	byName := map[string]int{} // rewards without an optimization
	for i := range events {
		in := &events[i]
		event, err := optimization.Event{}, in.Err
		if err == nil && !w.Principal.Scope.HasOptimization(in.OptimizationID) {
			err = core.ErrScope // a reward without an optimization concerns several
		}
		if err == nil {
			event, err = s.eventOf(ctx, w.Principal.TenantID, rewards, in, now)
		}
		if err != nil {
			result.Rejected = append(result.Rejected, IngestRejection{i, err})
			continue
		}
		b = event.Append(b)
		places = append(places, i)
		if event.Name != "" {
			byName[event.Name]++
		}
	}
	if len(places) == 0 {
		return result, core.Receipt{}, nil
	}
	if err := s.admitCopies(&w, byName); err != nil {
		return IngestResult{}, core.Receipt{}, err
	}
	receipt, outcomes, err := s.proposeEvents(ctx, w.Principal.TenantID, b)
	if err != nil {
		return IngestResult{}, receipt, err
	}
	for i, o := range outcomes {
		switch o {
		case optimization.Accepted:
			result.Accepted++
		case optimization.Duplicate:
			result.Duplicates++
		default:
			result.Rejected = append(result.Rejected, IngestRejection{places[i], notRecorded(o, &events[places[i]])})
		}
	}
	slices.SortFunc(result.Rejected, func(a, b IngestRejection) int { return cmp.Compare(a.Index, b.Index) })
	return result, receipt, nil
}

// rewardBytes is about what a reward of a new visitor takes in one optimization.
const rewardBytes = 350

// admitCopies makes sure that there is memory for rewards that go to every optimization with their name.
func (s *Optimizations) admitCopies(w *core.Write, byName map[string]int) error {
	if len(byName) == 0 {
		return nil
	}
	tenant, bytes := w.Principal.TenantID, 0
	for _, rt := range s.Machine.Directory.Optimizations() {
		if o := rt.Record(); rt.TenantID == tenant && o.Status != optimization.Archived {
			bytes += rewardBytes * byName[o.TrainingDataConfig.Reward.Name]
		}
	}
	if err := s.Memory.Admit(tenant, int64(bytes)); err != nil {
		return err
	}
	return w.Take(bytes)
}

func (s *Optimizations) proposeEvents(ctx context.Context, tenant string, b []byte) (core.Receipt, []optimization.Outcome, error) {
	result, err := s.Propose(ctx, command.KindRecordEvents, tenant, b)
	if err != nil {
		return core.Receipt{}, nil, err
	}
	receipt := core.Receipt{Index: result.Index}
	recorded, _, err := machine.Answer[*machine.RecordedEvents](result.Value)
	if err != nil {
		return receipt, nil, err
	}
	return receipt, recorded.ByEvent(), nil
}

// notRecorded says why an event was not recorded.
func notRecorded(o optimization.Outcome, in *IngestEvent) error {
	switch o {
	case optimization.TooLate:
		return &decision.Error{Kind: decision.KindConflict, Reason: "too_late",
			Msg: "timestamp: the event is older than what is remembered; nothing can be credited any more"}
	case optimization.NoRoom:
		return &decision.Error{Kind: decision.KindUnavailable, Reason: "no_room", Msg: fmt.Sprintf(
			"too many events are remembered: %d of one anonymous_id, %d of the optimization at most", optimization.MaxEventsOfVisitor, optimization.MaxEvents)}
	}
	if in.OptimizationID == "" {
		return decision.Errorf(decision.KindNotFound, "name: no optimization has a reward %.60q", in.RewardName)
	}
	return errForeign(in.OptimizationID)
}

func errForeign(id string) error {
	return decision.Errorf(decision.KindForbidden, "optimization_id: the organization has no optimization %.60q", id)
}

// eventOf checks an event and brings it into the log's form.
func (s *Optimizations) eventOf(ctx context.Context, tenant string, reward bool, in *IngestEvent, now decision.Time) (optimization.Event, error) {
	var p decision.Problems
	p.Length("anonymous_id", in.AnonymousID, 1, core.MaxIDLength)
	// An event without a time gets that of the log, as a serve does. By this node's clock a
	// reward could be before the exposure that it follows, and would count for nothing.
	if at := in.At; at < 0 {
		p.Addf("timestamp", "must be after 1970, got %s", at)
	} else if at > now+core.MaxClockAhead {
		p.Addf("timestamp", "must be at most 24 hours in the future, got %s", at)
	}
	p.Length("idempotency_key", in.IdempotencyKey, 0, core.MaxIDLength)
	if err := p.Err(); err != nil {
		return optimization.Event{}, err
	}
	event := optimization.Event{Visitor: in.AnonymousID, IsReward: reward}
	var rt *machine.Optimization
	if in.OptimizationID != "" || !reward {
		var err error
		rt, err = s.findOrCatchUp(ctx, tenant, in.OptimizationID)
		switch decision.KindOf(err) {
		case decision.KindNotFound:
			return event, errForeign(in.OptimizationID)
		default:
			if err != nil {
				return event, err
			}
		}
		event.Sequence = rt.Record().Sequence
	}
	if !reward {
		return event, exposureOf(&event, rt, in, now)
	}
	if err := rewardOf(&event, rt, in); err != nil {
		return event, err
	}
	if in.Value <= 0 && s.hasReward(tenant, in.RewardName, rt, false) {
		return event, decision.Invalid("value", `must be above 0, got %v: the reward %.60q has the type "bool", so it would count as a conversion; send no reward for a visitor who did not convert`,
			in.Value, in.RewardName)
	}
	if in.ValueLost && s.hasReward(tenant, in.RewardName, rt, true) {
		return event, decision.Invalid("value", `must be a number: the reward %.60q has the type "numeric"; send its amount as "value", or 1 to count it`, in.RewardName)
	}
	return event, nil
}

// hasReward reports whether a reward is numeric, or boolean, in an optimization; nil stands for any that has the reward.
func (s *Optimizations) hasReward(tenant, reward string, rt *machine.Optimization, numeric bool) bool {
	if rt != nil {
		return rt.Plan.Rules.Numeric == numeric
	}
	for _, rt := range s.Machine.Directory.Optimizations() {
		if o := rt.Record(); rt.TenantID == tenant && o.Status != optimization.Archived && o.TrainingDataConfig.Reward.Name == reward && rt.Plan.Rules.Numeric == numeric {
			return true
		}
	}
	return false
}

func rewardOf(event *optimization.Event, rt *machine.Optimization, in *IngestEvent) error {
	amount, err := attribution.AmountOf(in.Value)
	if err != nil {
		return decision.Invalid("value", "must be a number of at most %g in magnitude, got %v", float64(attribution.MaxValue), in.Value)
	}
	event.Reward = attribution.Reward{At: int64(in.At), Key: attribution.KeyOf(in.IdempotencyKey), Value: amount}
	if rt == nil {
		event.Name = in.RewardName
		return nil
	}
	if want := rt.Record().TrainingDataConfig.Reward.Name; in.RewardName != want {
		return decision.Invalid("name", "must be the optimization's reward %q, got %.60q", want, in.RewardName)
	}
	return nil
}

// exposureOf is an exposure that binds its visitor as one that was served here does.
func exposureOf(event *optimization.Event, rt *machine.Optimization, in *IngestEvent, now decision.Time) error {
	space := rt.Plan.Space
	variant, err := space.VariantOf(in.Variant, "variant")
	if err != nil {
		return err
	}
	d := rt.Record()
	x := attribution.Exposure{At: int64(in.At), Key: attribution.KeyOf(in.IdempotencyKey), Cell: space.CellOf(in.Context), Variant: uint16(variant)}
	held := d.Periods.Percent(int64(cmp.Or(in.At, now)), d.HoldoutPercentage)
	x.Holdout = variant == factorial.Baseline && factorial.HeldOut(d.ID, in.AnonymousID, held)
	event.Exposure = x
	p := rt.Actor.Published()
	event.Binds = !x.Holdout && p.Fault == nil && d.Status == optimization.Live && !space.Excluded(variant)
	if event.Binds {
		event.Propensity = d.Propensity(rt.Plan, p.View, variant, x.Cell)
	}
	return nil
}
