package machine

import (
	"context"
	"fmt"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/modelconfig"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/history"
)

// A version's state is stored on disk from the moment the version begins; a reset
// replaces it by the state just before the reset. All of this runs on the apply
// goroutine.

func (m *Machine) runtime(tenant, id string) (*tenantRuntime, *Model, error) {
	if _, err := m.Catalogue.Model(tenant, id); err != nil {
		return nil, nil, err
	}
	t := m.tenants[tenant]
	return t, t.models[id], nil
}

// keep stores the present state under the version. It waits for the actor: what
// it stores belongs to this entry. A faulted model has no state to keep.
func (m *Machine) keep(ctx *entryContext, t *tenantRuntime, mr *Model, version uint64) {
	if c := <-mr.Actor.Capture(); c.Fault == nil {
		ctx.batch.PutState(t.Ordinal, mr.ID, version, c.State)
	}
}

// keepUnkept stores the present state when its version, the first of a model's
// life, has no entry yet.
func (m *Machine) keepUnkept(ctx *entryContext, t *tenantRuntime, mr *Model, old *catalogue.ModelRecord) {
	if !old.HasVersion(old.Version) {
		m.keep(ctx, t, mr, old.Version)
	}
}

// kept reads a version's state. A version without one (its model was faulted
// when it began) is an error, the same on every node; a storage error halts.
func (m *Machine) kept(t *tenantRuntime, id string, version uint64) ([]byte, error) {
	state, err := m.History.State(t.Ordinal, id, version)
	if decision.KindOf(err) == decision.KindNotFound {
		return nil, decision.Errorf(decision.KindNotFound, "algorithm model %q has no state of a version %d to restore", id, version)
	}
	if err != nil {
		m.halt(err, "cannot read version %d of model %s", version, id)
	}
	return state, nil
}

// dropOldVersions drops the states of versions that left the model's history.
func (m *Machine) dropOldVersions(ctx *entryContext, t *tenantRuntime, old, rec *catalogue.ModelRecord) {
	for _, v := range old.Versions {
		if rec.HasVersion(v.Version) {
			return // oldest first
		}
		ctx.batch.DeleteState(t.Ordinal, rec.ID, v.Version)
	}
}

// since replays what a model must still observe after a training that read the
// history up to the log index through: what later entries recorded, and what
// this one recorded before this place. The latter comes from memory: the actor
// must not wait for this entry's commit while this entry may wait for the actor
// (see keep). What the entry records after this place reaches the actor as usual.
func (m *Machine) since(ctx *entryContext, t *tenantRuntime, through uint64) actors.Replay {
	view, err := m.History.OpenScan(t.Ordinal, through, ctx.index-1)
	if err != nil {
		m.halt(err, "cannot open the history of tenant %d after log index %d", t.Ordinal, through)
	}
	return &replay{machine: m, view: view, own: t.batch}
}

// replay is what since returns. Its view is of the moment of the entry, so that
// every node replays the same whatever is dropped before the actor gets there.
type replay struct {
	machine *Machine
	view    *history.ScanView
	own     []decision.Outcome
}

// Each implements actors.Replay.
func (r *replay) Each(f func(*decision.Outcome)) error {
	err := r.view.Each(context.Background(), func(o *decision.Outcome) error {
		f(o)
		return nil
	})
	if err != nil {
		r.machine.halt(err, "cannot replay the history")
	}
	for i := range r.own {
		f(&r.own[i])
	}
	return nil
}

// Close implements actors.Replay.
func (r *replay) Close() {
	if err := r.view.Close(); err != nil {
		r.machine.halt(err, "cannot read the history")
	}
}

// halt ends the process. A replica that cannot store or read what the log says
// must not go on as if it had: a restart reads everything again from the last
// good snapshot and the log. It never returns, also on a goroutine that
// recovers from panics.
func (m *Machine) halt(err error, format string, args ...any) {
	m.log.Error().Err(err).Msgf("storage failed, stopping: "+format, args...)
	go panic(fmt.Sprintf("praetor: storage failed: "+format+": %v", append(args, err)...))
	select {}
}

func applyResetInput(m *Machine, ctx *entryContext, tenant string, c command.ResetInput) (*catalogue.Model, error) {
	t, mr, err := m.runtime(tenant, c.ID)
	if err != nil {
		return nil, err
	}
	old := mr.Record()
	state, err := withoutInput(&old.Model, <-mr.Actor.Capture(), c.Input)
	if err != nil {
		return nil, err
	}
	rec, err := m.Catalogue.ResetInput(tenant, c.ID, ctx.at)
	if err != nil {
		return nil, err
	}
	m.keep(ctx, t, mr, old.Version)
	mr.replace(rec)
	m.Monitor.Renew(tenant, c.ID, ctx.at)
	ctx.batch.PutState(t.Ordinal, c.ID, rec.Version, state)
	mr.Actor.Send(&actors.Install{Index: ctx.index, State: state, Pending: ctx.pending})
	m.dropOldVersions(ctx, t, old, rec)
	return &rec.Model, nil
}

// withoutInput returns a model's state without what was learned of an input.
func withoutInput(m *catalogue.Model, c actors.Captured, input string) (state []byte, err error) {
	defer modelconfig.Recovered(&err)
	if c.Fault != nil {
		return nil, c.Fault.Err()
	}
	spec, err := modelconfig.SpecOf(m)
	if err != nil {
		return nil, err
	}
	t, ok := types.Of(m.ModelType)
	if !ok {
		return nil, decision.Invalid("modelType", "this build does not run models of type %q", string(m.ModelType))
	}
	learner, err := t.Load(spec, string(c.State))
	if err != nil {
		return nil, err
	}
	r, ok := learner.(learn.InputResetter)
	if !ok {
		return nil, decision.Errorf(decision.KindBadRequest, "a model of type %s does not learn its inputs one by one; reset-learning forgets all", m.ModelType)
	}
	if !r.ResetInput(input) {
		return nil, decision.Errorf(decision.KindNotFound, "the model has learned nothing of an input %.80q", input)
	}
	return learner.AppendState(nil), nil
}

// InputDetails say which input a model forgot.
type InputDetails struct {
	Input string `json:"input"`
}

func inputDetails(c, _ any) any { return InputDetails{c.(command.ResetInput).Input} }
