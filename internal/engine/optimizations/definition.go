package optimizations

import (
	"cmp"
	"context"
	"slices"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// Detail is an optimization with its model.
type Detail = machine.OptimizationDetail

// findOrCatchUp finds a tenant's optimization. A node that lags behind does
// not know every one: before it says that there is none, it catches up.
func (s *Optimizations) findOrCatchUp(ctx context.Context, tenant, id string) (*machine.Optimization, error) {
	rt, err := s.Machine.Directory.Optimization(tenant, id)
	if err == nil {
		return rt, nil
	}
	if err := s.Barrier(ctx); err != nil {
		return nil, err
	}
	return s.Machine.Directory.Optimization(tenant, id)
}

// Create makes an optimization with its model.
func (s *Optimizations) Create(ctx context.Context, w core.Write, d *optimization.Definition) (*machine.OptimizationDetail, core.Receipt, error) {
	plan, err := d.Plan()
	if err == nil {
		err = plan.CheckText()
	}
	if err != nil {
		return nil, core.Receipt{}, err
	}
	return core.Do[*machine.OptimizationDetail](ctx, s.Core, w.Header(command.KindCreateOptimization), command.CreateOptimization{
		ID: core.NewUUID(), ModelID: core.NewUUID(), Definition: *d,
	})
}

// Update changes the given fields of an optimization.
func (s *Optimizations) Update(ctx context.Context, w core.Write, id string, c *optimization.Patch) (*machine.OptimizationDetail, core.Receipt, error) {
	if err := c.Check(); err != nil {
		return nil, core.Receipt{}, err
	}
	if c.Name != nil && w.Principal.Scope != nil {
		if err := s.checkRename(ctx, &w.Principal, id, *c.Name); err != nil {
			return nil, core.Receipt{}, err
		}
	}
	if c.Status != nil && *c.Status == optimization.Completed {
		if err := s.checkWinner(ctx, w.Principal.TenantID, id); err != nil {
			return nil, core.Receipt{}, err
		}
	}
	return core.Do[*machine.OptimizationDetail](ctx, s.Core, w.Header(command.KindUpdateOptimization), command.UpdateOptimization{ID: id, Patch: *c})
}

// latest finds an optimization with what was written through other nodes.
func (s *Optimizations) latest(ctx context.Context, tenant, id string) (*machine.Optimization, error) {
	if err := s.Barrier(ctx); err != nil {
		return nil, err
	}
	return s.Machine.Directory.Optimization(tenant, id)
}

// checkRename refuses a limited key the name of a family or an optimization that it may not use.
// Flags are found by name: its optimization would answer the applications of others.
func (s *Optimizations) checkRename(ctx context.Context, by *core.Principal, id, name string) error {
	rt, err := s.latest(ctx, by.TenantID, id)
	if err != nil || rt.Record().Name == name {
		return err
	}
	s.Machine.RLock()
	_, noFamily := s.Machine.Catalogue.Family(by.TenantID, name)
	s.Machine.RUnlock()
	taken := noFamily == nil && !by.Scope.HasFamily(name)
	for _, other := range append(s.Live(by.TenantID, name), s.Archived(by.TenantID, name)...) {
		taken = taken || !by.Scope.HasOptimization(other)
	}
	if taken {
		return decision.Errorf(decision.KindForbidden, "the name %q is that of a family or an optimization that the key may not use; choose another", name)
	}
	return nil
}

// checkWinner refuses to complete an optimization that has observations and was never trained:
// everyone would get the baseline, whatever they say.
func (s *Optimizations) checkWinner(ctx context.Context, tenant, id string) error {
	rt, err := s.latest(ctx, tenant, id)
	if err != nil {
		return err
	}
	d, p := rt.Record(), rt.Actor.Published()
	observed := p.Fault == nil && p.View.Seen > 0 || s.warehouses.Observes(tenant)
	if observed && d.Model.Summary == nil && d.Status != optimization.Completed {
		return decision.Errorf(decision.KindConflict, "there is no winner: the model was never trained; train it with POST /api/v2/models/%s/train, or archive the optimization", d.Model.ID)
	}
	return nil
}

// CreateModel makes a new model of an optimization whose model was
// deleted.
func (s *Optimizations) CreateModel(ctx context.Context, w core.Write, id string) (*machine.OptimizationDetail, core.Receipt, error) {
	rt, err := s.latest(ctx, w.Principal.TenantID, id)
	if err != nil {
		return nil, core.Receipt{}, err
	}
	if d := rt.Record(); d.Status == optimization.Completed && d.Model.Status == optimization.ModelArchived {
		return nil, core.Receipt{}, decision.Errorf(decision.KindConflict, "the optimization is completed, and a new model has no winner; set it to live or archived, make and train the model, then complete it again")
	}
	return core.Do[*machine.OptimizationDetail](ctx, s.Core, w.Header(command.KindCreateOptimizationModel), command.CreateOptimizationModel{ID: id, ModelID: core.NewUUID()})
}

// ForgetVisitors frees what an optimization remembers of its visitors; what was counted stays.
func (s *Optimizations) ForgetVisitors(ctx context.Context, w core.Write, id string) (core.Receipt, error) {
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(command.KindForgetVisitors), command.ForgetVisitors{ID: id})
	return receipt, err
}

// DeleteModel archives a model for good.
func (s *Optimizations) DeleteModel(ctx context.Context, w core.Write, id string) (*optimization.Model, core.Receipt, error) {
	return core.Do[*optimization.Model](ctx, s.Core, w.Header(command.KindDeleteOptimizationModel), command.ModelRef{ID: id})
}

// Get returns an optimization with its model.
func (s *Optimizations) Get(tenant, id string) (*machine.OptimizationDetail, error) {
	rt, err := s.Machine.Directory.Optimization(tenant, id)
	if err != nil {
		return nil, err
	}
	return rt.Record(), nil
}

const (
	OrderCreated   = "created_at"
	OrderUpdated   = "updated_at"
	OrderName      = "name"
	OrderExposures = "exposures"
	OrderLift      = "lift"
)

// Orders has the orders of a list of optimizations.
var Orders = []string{OrderCreated, OrderUpdated, OrderName, OrderExposures, OrderLift}

// List returns a tenant's optimizations in an order; archived ones only
// where they are asked for.
func (s *Optimizations) List(tenant, order string, archived bool) []*machine.OptimizationDetail {
	s.Machine.RLock()
	var all []*machine.OptimizationDetail
	for _, o := range s.Machine.Optimizations.Optimizations(tenant) {
		if archived || o.Status != optimization.Archived {
			all = append(all, &machine.OptimizationDetail{Optimization: o, Model: s.Machine.Optimizations.Current(o)})
		}
	}
	s.Machine.RUnlock()
	slices.SortStableFunc(all, func(a, b *machine.OptimizationDetail) int { return compareBy(order, b, a) })
	return all
}

func compareBy(order string, a, b *machine.OptimizationDetail) int {
	switch order {
	case OrderUpdated:
		return cmp.Compare(a.UpdatedAt, b.UpdatedAt)
	case OrderName:
		return cmp.Compare(a.Name, b.Name)
	case OrderExposures:
		x, y := a.Model.Summary, b.Model.Summary
		if x == nil || y == nil {
			return cmp.Compare(bit(x != nil), bit(y != nil))
		}
		return cmp.Compare(x.Exposures, y.Exposures)
	case OrderLift:
		x, y := liftOf(a), liftOf(b)
		if x == nil || y == nil {
			return cmp.Compare(bit(x != nil), bit(y != nil))
		}
		return cmp.Compare(*x, *y)
	}
	return cmp.Compare(a.CreatedAt, b.CreatedAt)
}

func liftOf(d *machine.OptimizationDetail) *float64 {
	if d.Model.Summary == nil {
		return nil
	}
	return d.Model.Summary.Lift
}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// Models returns a tenant's models, newest first, with their optimizations.
func (s *Optimizations) Models(tenant string) []*machine.OptimizationDetail {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	var all []*machine.OptimizationDetail
	for _, m := range s.Machine.Optimizations.Models(tenant) {
		if o, err := s.Machine.Optimizations.Optimization(tenant, m.OptimizationID); err == nil {
			all = append(all, &machine.OptimizationDetail{Optimization: o, Model: m})
		}
	}
	return all
}

// Model returns a model with its optimization.
func (s *Optimizations) Model(tenant, id string) (*machine.OptimizationDetail, error) {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	m, err := s.Machine.Optimizations.Model(tenant, id)
	if err != nil {
		return nil, err
	}
	o, err := s.Machine.Optimizations.Optimization(tenant, m.OptimizationID)
	return &machine.OptimizationDetail{Optimization: o, Model: m}, err
}
