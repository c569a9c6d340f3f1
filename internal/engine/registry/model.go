package registry

import (
	"context"
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// Fault is why a model is out of service.
type Fault = api.Fault

// ModelDetail is a model with its versions, newest first, and, when asked for,
// its learned state.
type ModelDetail struct {
	*catalogue.Model
	Versions   []catalogue.Version
	ModelState json.RawMessage // nil unless asked for
}

// Models lists a tenant's models.
func (s *Registry) Models(tenant string, page core.Page) (core.List[*catalogue.Model], error) {
	return core.ListOf(s.Core, page, func(c *catalogue.Catalogue, after uint64, limit int) ([]*catalogue.Model, []uint64, int, error) {
		return c.Models(tenant, after, limit)
	})
}

// ModelID returns the id of a tenant's model that is named by its id or its key, and
// any other name as it is. It takes no lock and does not allocate.
func (s *Registry) ModelID(tenantID, name string) string {
	return s.Machine.Directory.ModelID(tenantID, name)
}

// Model returns a model.
func (s *Registry) Model(tenant, id string) (*catalogue.Model, error) {
	mr, err := s.Machine.Directory.Find(tenant, id)
	if err != nil {
		return nil, err
	}
	return &mr.Record().Model, nil
}

// Fault returns why a model is out of service, nil when it is not.
func (s *Registry) Fault(tenant, id string) *api.Fault {
	mr, err := s.Machine.Directory.Find(tenant, id)
	if err != nil {
		return nil
	}
	f := mr.Actor.Published().Fault
	if f == nil {
		return nil
	}
	return &api.Fault{Index: f.Index, Reason: f.Reason}
}

// ModelDetail returns a model with its versions and, when asked for, its state.
func (s *Registry) ModelDetail(ctx context.Context, tenant, id string, withState bool) (ModelDetail, error) {
	mr, err := s.Machine.Directory.Find(tenant, id)
	if err != nil {
		return ModelDetail{}, err
	}
	rec := mr.Record()
	d := ModelDetail{Model: &rec.Model, Versions: slices.Clone(rec.Versions)}
	slices.Reverse(d.Versions)
	if withState {
		d.ModelState, err = mr.Actor.StateJSON(ctx)
	}
	return d, err
}

// CreateModel makes a model.
func (s *Registry) CreateModel(ctx context.Context, w core.Write, f catalogue.ModelFields) (*catalogue.Model, core.Receipt, error) {
	if f.ModelType != nil {
		if err := s.checkCost(*f.ModelType, f.ModelState); err != nil {
			return nil, core.Receipt{}, err
		}
	}
	if err := modelconfig.CheckScheduleLength(f.LearningConfig); err != nil {
		return nil, core.Receipt{}, err
	}
	if err := modelconfig.CheckCreate(&f); err != nil {
		return nil, core.Receipt{}, err
	}
	if err := s.checkEndpoint(modelconfig.ModelOf(&f)); err != nil {
		return nil, core.Receipt{}, err
	}
	if err := modelconfig.CheckKeys(*f.ModelType, f.Config); err != nil {
		return nil, core.Receipt{}, err
	}
	if err := modelconfig.CheckLearning(f.LearningConfig); err != nil {
		return nil, core.Receipt{}, err
	}
	if err := modelconfig.CheckOutcomeWeights(f.OutcomeWeights); err != nil {
		return nil, core.Receipt{}, err
	}
	modelconfig.ChooseFirstContact(&catalogue.Model{ModelType: *f.ModelType}, nil, &f, s.Level())
	c := command.CreateModel{ID: core.NewID("model"), Fields: f}
	h := configuring(&w, command.KindCreateModel, &f)
	if err := s.recall(ctx, h, &c); err != nil {
		return nil, core.Receipt{}, err
	}
	return core.Do[*catalogue.Model](ctx, s.Core, h, c)
}

// configuring returns the header of a command that brings a model's config or state. An older build
// ignores the keys that it does not know, so they need their level.
func configuring(w *core.Write, kind command.Kind, f *catalogue.ModelFields) *command.Header {
	h := w.Header(kind)
	var keys map[string]json.RawMessage
	_ = json.Unmarshal(f.Config, &keys) // what is no object has none
	if keys["smoothing"] != nil || keys["biasLearningRate"] != nil {
		h.Level = command.LevelRareValues
	}
	if modelconfig.FirstContact(f.LearningConfig) != nil {
		h.Level = modelconfig.LevelFirstContact
	}
	h.Level = max(h.Level, levelOf(f.ModelState))
	return h
}

// weightsLevel is the level that the keys of crosses.weights need. It only rises: encoding/json also
// gives it a later "Weights", which the learner ignores.
type weightsLevel uint8

func (l *weightsLevel) UnmarshalJSON(raw []byte) error {
	var weights map[string]json.RawMessage
	_ = json.Unmarshal(raw, &weights) // what is no object has none
	for key := range weights {
		if strings.Contains(key, "=") {
			*l = max(*l, command.LevelSlopes)
		} else if key == "productHash" {
			*l = max(*l, command.LevelCrossHash)
		}
	}
	return nil
}

// levelOf returns the level of the builds that read all of a state.
func levelOf(state json.RawMessage) uint8 {
	type offer struct{ FirstTerms *struct{} }
	var s struct {
		Crosses struct {
			Sets        json.RawMessage // of a logistic regression
			Weights     weightsLevel    // the same
			ProductHash json.RawMessage // of an online learner
		}
		Offers []offer // of a contextual bandit
	}
	_ = json.Unmarshal(state, &s) // what is no object has none
	switch {
	case s.Crosses.Weights != 0:
		return uint8(s.Crosses.Weights)
	case s.Crosses.ProductHash != nil:
		return command.LevelCrossHash
	case slices.ContainsFunc(s.Offers, func(o offer) bool { return o.FirstTerms != nil }):
		return command.LevelTerms
	case s.Crosses.Sets != nil:
		return command.LevelSets
	}
	return 0
}

// UpdateModel changes the given fields of a model.
func (s *Registry) UpdateModel(ctx context.Context, w core.Write, id string, f catalogue.ModelFields) (*catalogue.Model, core.Receipt, error) {
	f.Key, f.ModelType, f.MetricsHistory = nil, nil, nil                // of a create alone
	if !reflect.DeepEqual(f, catalogue.ModelFields{Status: f.Status}) { // a model can always be paused
		if err := s.Memory.Fits(w.Principal.TenantID, 0); err != nil {
			return nil, core.Receipt{}, err
		}
	}
	switch mr, err := s.modelToChange(ctx, w.Principal.TenantID, id); {
	case err == nil:
		old := &mr.Record().Model
		if !withinScope(w.Principal.Scope, old, catalogue.With(old, &f)) {
			return nil, core.Receipt{}, core.ErrScope
		}
		if err := s.prepareUpdate(old, &f); err != nil {
			return nil, core.Receipt{}, err
		}
		modelconfig.ChooseFirstContact(old, mr.Actor.Published().View, &f, s.Level())
	case w.IdempotencyKey == "" || decision.KindOf(err) != decision.KindNotFound:
		return nil, core.Receipt{}, err
	default: // the log refuses it, and remembers
	}
	return core.Do[*catalogue.Model](ctx, s.Core, configuring(&w, command.KindUpdateModel, &f), command.UpdateModel{
		ID: id, Fields: f, By: w.Principal.Actor(), Demote: w.Principal.Role < decision.RoleAdmin,
	})
}

// withinScope reports whether a key may change a model so. What a model learns from can be read
// from it, so a limited key adds no other family to that, and no input from the customers'
// summaries, which count the outcomes of all families.
func withinScope(scope *catalogue.KeyScope, old, next *catalogue.Model) bool {
	if scope == nil {
		return true
	}
	was, _ := modelconfig.SpecOf(old)
	is, _ := modelconfig.SpecOf(next) // what is not valid is refused later
	if slices.ContainsFunc(is.InteractionInputs, func(name string) bool { return !slices.Contains(was.InteractionInputs, name) }) {
		return false
	}
	return scope.HasFamily(old.Family) && scope.HasFamily(next.Family) && !slices.ContainsFunc(is.Filter.Families, func(family string) bool {
		return !scope.HasFamily(family) && !was.Filter.Families.Has(family)
	})
}

// modelToChange finds the model that a request changes. A node that lags behind
// does not know every model: before it says that there is none, it catches up.
func (s *Registry) modelToChange(ctx context.Context, tenant, id string) (*machine.Model, error) {
	mr, err := s.Machine.Directory.Find(tenant, id)
	if err == nil {
		return mr, nil
	}
	if err := s.Barrier(ctx); err != nil {
		return nil, err
	}
	return s.Machine.Directory.Find(tenant, id)
}

// prepareUpdate checks a change of a model and puts the stored secrets into it.
func (s *Registry) prepareUpdate(old *catalogue.Model, f *catalogue.ModelFields) error {
	if err := modelconfig.KeepSecrets(old, f); err != nil {
		return err
	}
	if err := s.checkCost(old.ModelType, f.ModelState); err != nil {
		return err
	}
	if err := modelconfig.CheckScheduleLength(f.LearningConfig); err != nil {
		return err
	}
	if err := modelconfig.CheckUpdate(old, f); err != nil {
		return err
	}
	if err := modelconfig.CheckLearning(f.LearningConfig); err != nil {
		return err
	}
	if err := modelconfig.CheckOutcomeWeights(f.OutcomeWeights); err != nil {
		return err
	}
	if f.Config == nil {
		return nil
	}
	if err := modelconfig.CheckKeys(old.ModelType, f.Config); err != nil {
		return err
	}
	return s.checkEndpoint(catalogue.With(old, f))
}

// checkCost refuses a state that is too large for this node to read.
func (s *Registry) checkCost(of decision.ModelType, state json.RawMessage) error {
	t, ok := types.Of(of)
	if !ok || s.StateMemory == 0 {
		return nil
	}
	if n := t.ReadingBytes(state); n > s.StateMemory {
		return decision.Errorf(decision.KindTooLarge, "reading the modelState would take about %d MiB of memory, and this node has %d MiB for that; "+
			"send fewer named weights, offers, customers or trees, or raise --max-memory", n>>20, s.StateMemory>>20)
	}
	return nil
}

// DeleteModel removes a model for good.
func (s *Registry) DeleteModel(ctx context.Context, w core.Write, id string, force bool) (core.Receipt, error) {
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(command.KindDeleteModel), command.DeleteModel{ID: id, Force: force, By: w.Principal.Actor()})
	if err == nil {
		s.endpointScorer.Forget(w.Principal.TenantID, id)
	}
	return receipt, err
}

// ResetLearning puts a model's learned state back to fresh defaults.
func (s *Registry) ResetLearning(ctx context.Context, w core.Write, id string) (*catalogue.Model, core.Receipt, error) {
	return core.Do[*catalogue.Model](ctx, s.Core, w.Header(command.KindResetLearning), command.ModelRef{ID: id})
}

// ResetInput forgets what a model learned of one input: of a number whose scale a
// wrong value spoilt, say. The state before it stays as a version.
func (s *Registry) ResetInput(ctx context.Context, w core.Write, id, input string) (*catalogue.Model, core.Receipt, error) {
	return core.Do[*catalogue.Model](ctx, s.Core, w.Header(command.KindResetInput), command.ResetInput{ID: id, Input: input})
}

// RestoreVersion brings a version's state back as a new version.
func (s *Registry) RestoreVersion(ctx context.Context, w core.Write, id string, version uint64) (*catalogue.Model, core.Receipt, error) {
	if version == 0 {
		return nil, core.Receipt{}, decision.Invalid("version", "must be a version of the model, from 1 on")
	}
	if err := s.Memory.Fits(w.Principal.TenantID, 0); err != nil {
		return nil, core.Receipt{}, err
	}
	return core.Do[*catalogue.Model](ctx, s.Core, w.Header(command.KindRestoreVersion), command.RestoreVersion{ID: id, Version: version})
}
