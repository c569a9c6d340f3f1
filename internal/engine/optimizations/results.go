package optimizations

import (
	"context"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// State is what an optimization's model learned.
type State struct {
	*machine.OptimizationDetail
	Plan    *optimization.Plan
	Trained *posterior.Trained // nil: never, or the model is archived
}

// State returns what a model learned.
func (s *Optimizations) State(tenant, modelID string) (State, error) {
	d, err := s.Model(tenant, modelID)
	if err != nil {
		return State{}, err
	}
	rt, err := s.Machine.Directory.Optimization(tenant, d.ID)
	if err != nil {
		return State{}, err
	}
	state := State{OptimizationDetail: d, Plan: rt.Plan}
	if d.Model.Status == optimization.ModelArchived {
		return state, nil
	}
	p := rt.Actor.Published()
	if p.Fault != nil {
		return state, p.Fault.Err()
	}
	state.Trained = p.View.Trained
	return state, nil
}

// VariantCount is what was seen of a variant.
type VariantCount struct {
	Exposures uint64
	Trials    float64 // exposures that have brought the rewards; the others' are still to come
	Rewards   float64
}

// Results are the results of an optimization so far.
type Results struct {
	State
	Counts   []VariantCount // by variant
	Immature uint64         // exposures to which further rewards may be credited
	Late     attribution.Late
	Early    attribution.Early
	Reading  *attribution.Reading // of the last training; nil where the observations are the engine's own
	Lift     factorial.Lift
	NoLift   string // why there is none
	// Days are what the exposures of each day brought, ascending; nil where the observations
	// come from elsewhere.
	Days []OfDay
	// Doubt is nil unless some days contradict a winner of the last training.
	Doubt *optimization.Doubt
	// Slower is nil unless a variant may only be behind a winner because its rewards take longer.
	Slower *int
	// Confounder names a context factor that explains the lead of a mab's winner, if there is one.
	Confounder string
	// Visits is nil unless a variant may only be behind a winner because its visitors return more often.
	Visits *optimization.Visits
	// Provisional is true while the winners rest on exposures whose rewards may still come.
	Provisional bool
	// UnknownFactors are the context factors that next to no visitor has. Of a warehouse, Reading warns of them.
	UnknownFactors []string
	// RefundsDue is by variant, 0 or less. It is not known of a warehouse.
	RefundsDue map[int]float64
}

// OfDay is what the exposures of a variant on one day brought.
type OfDay = attribution.OfDay

// Results returns the results of an optimization: what was counted up to
// its latest event, or, where the observations are elsewhere, by the last training.
func (s *Optimizations) Results(ctx context.Context, tenant, id string) (Results, error) {
	rt, err := s.Machine.Directory.Optimization(tenant, id)
	if err != nil {
		return Results{}, err
	}
	d := rt.Record()
	p := rt.Actor.Published()
	if p.Fault != nil {
		return Results{}, p.Fault.Err()
	}
	r := Results{State: State{OptimizationDetail: d, Plan: rt.Plan, Trained: p.View.Trained}}
	r.Counts = make([]VariantCount, rt.Plan.Space.Variants())
	if summary := d.Model.Summary; summary != nil && summary.Source != "" && r.Trained != nil {
		for i, v := range r.Trained.Variants() {
			r.Counts[i] = VariantCount{v.Exposures, v.Trials, v.Rewards}
		}
		r.Lift = factorial.MeasureLift(p.View.Arms.Treated, p.View.Arms.Holdout, rt.Plan.Rules.Numeric)
		if summary.Stratified != nil {
			r.Lift = *summary.Stratified
		} else if summary.Lift == nil { // the training found nothing to compare
			r.Lift = factorial.Lift{HoldoutUsers: r.Lift.HoldoutUsers, TreatedUsers: r.Lift.TreatedUsers}
		}
		r.NoLift, r.Reading, r.Provisional = r.Lift.Reason(p.View.Arms.Holdout), summary.Reading, summary.Provisional
		if summary.Early != nil {
			r.Early = *summary.Early
		}
	} else {
		seen, err := rt.Actor.Observations(ctx)
		if err != nil {
			return Results{}, err
		}
		observed := seen.Table.Observed()
		r.UnknownFactors, r.RefundsDue = rt.Plan.UnknownFactors(observed), seen.Table.RefundsDue()
		for _, o := range observed {
			r.Counts[o.Variant].Exposures += o.N
			r.Counts[o.Variant].Trials += o.Trials()
			r.Counts[o.Variant].Rewards += o.Sum
		}
		r.Lift, r.Immature, r.Days = seen.Table.Lift(d.HoldoutPercentage), seen.Table.Immature(), seen.Table.Days()
		r.NoLift, r.Late, r.Early = r.Lift.Reason(seen.Table.Visitors(true)), seen.Table.Late(), seen.Table.Early()
		if r.Trained != nil {
			r.Doubt, r.Provisional = rt.Plan.CheckDays(r.Trained, seen.Table), rt.Plan.Provisional(r.Trained, seen.Table)
			r.Confounder, r.Visits = rt.Plan.Confounder(r.Trained, observed), rt.Plan.CheckVisits(r.Trained, seen.Table)
			if rival, found := rt.Plan.CheckDelays(r.Trained, seen.Table); found {
				r.Slower = &rival
			}
		}
	}
	return r, nil
}

// Optimizer serves the variants of one optimization.
type Optimizer struct {
	*machine.OptimizationDetail
	Plan *optimization.Plan
	view *optimization.View
}

// Optimizer finds an optimization to serve from. It takes no lock and does not
// allocate.
func (s *Optimizations) Optimizer(tenant, id string) (Optimizer, error) {
	rt, err := s.Machine.Directory.Optimization(tenant, id)
	if err != nil {
		return Optimizer{}, err
	}
	d := rt.Record()
	switch {
	case d.Status == optimization.Archived:
		return Optimizer{}, errArchivedOptimization
	case d.Model.Status == optimization.ModelArchived:
		return Optimizer{}, errArchivedModel
	}
	p := rt.Actor.Published()
	if p.Fault != nil {
		return Optimizer{}, p.Fault.Err()
	}
	return Optimizer{OptimizationDetail: d, Plan: rt.Plan, view: p.View}, nil
}

var (
	errArchivedOptimization = decision.Errorf(decision.KindConflict, "the optimization is archived")
	errArchivedModel        = decision.Errorf(decision.KindConflict, "the optimization's model is archived; make a new one with POST /api/v2/optimizations/{id}/models")
)

// PublicTenant returns the tenant of an optimization that serves without a key.
func (s *Optimizations) PublicTenant(id string) (tenant string, ok bool) {
	if rt := s.Machine.Directory.Optimizations()[id]; rt != nil && rt.Record().PublicServe {
		return rt.TenantID, true
	}
	return "", false
}

// Serve decides what a visitor in a context cell gets now. It does not allocate.
func (o *Optimizer) Serve(visitor string, cell uint64, now decision.Time) posterior.Served {
	return o.OptimizationDetail.Serve(o.Plan, o.view, visitor, cell, int64(now))
}

// Expose records that a visitor was served. It returns when that is durable.
func (s *Optimizations) Expose(o *Optimizer, served posterior.Served, visitor string, cell uint64) (core.Receipt, error) {
	if err := s.Memory.Admit(o.TenantID, 0); err != nil {
		return core.Receipt{}, err
	}
	event := o.Exposed(served, visitor, cell)
	index, err := s.Served.record(s.Owner(o.TenantID), &event)
	return core.Receipt{Index: index}, err
}
