package actors

import (
	"fmt"
	"reflect"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
)

// modelActor is the single writer of one model's learned state.
type modelActor struct {
	model   *Model
	system  *System
	spec    *learn.Spec
	typ     *types.Type
	learner learn.Learner // nil while faulted
	// evidence is empty while faulted: what a model missed then, on any node, is
	// missed for good.
	evidence *evidence.Set
	fault    *Fault
	// unloaded is the state that the model came with and that could not be loaded; nil
	// unless that is its fault.
	unloaded   *Captured
	outdated   bool // see Captured; until the next reset
	*workspace      // while a change is made

	learned, counted charge // for the learner and the evidence
}

// workspace is the memory in which a change makes examples of outcomes. Actors share it, as
// most of them are idle.
type workspace struct {
	example learn.Example
	request learn.Request
	result  learn.Result
	scratch decision.Row
}

var workspaces = sync.Pool{New: func() any { return new(workspace) }}

// begin makes the learner of a new actor, and publishes it.
func (a *modelActor) begin(b Initial) {
	if a.fault = b.Fault; a.fault == nil {
		a.learn(b)
	}
	a.publish()
	if a.fault != nil && b.State != nil {
		a.unloaded = &Captured{State: b.State, Evidence: b.EvidenceState}
	}
}

func (a *modelActor) learn(b Initial) {
	a.guard(b.Index, func() error {
		if b.EvidenceState != nil {
			counted, err := evidence.Load(b.Evidence, string(b.EvidenceState))
			if err != nil {
				return err
			}
			a.evidence = counted
		}
		a.beginEvidence(b.At)
		if b.State != nil {
			return a.load(b.State, b.Restored)
		}
		if err := a.make(b.JSON); err != nil || b.Since == nil {
			return err
		}
		return b.Since.Each(func(o *decision.Outcome) { // evidence alone: they came before the model
			if seen, ok := a.evidenceOf(o, b.At); ok {
				a.evidence.Observe(&seen)
			}
		})
	})
	if b.Since != nil {
		b.Since.Close()
	}
}

// Receive handles one message. Panics of the learner end in a fault, never in
// a restart.
func (a *modelActor) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *Observe:
		a.follow(msg.Rules)
		a.write(msg.Index, msg.Pending, func() error { a.observe(msg); return nil })
	case *Install:
		a.lift(msg.At)
		a.write(msg.Index, msg.Pending, func() error { return a.install(msg) })
	case *Configure:
		before, counted := a.spec, a.evidence.Config().Counts()
		a.spec = msg.Spec // also while faulted: a reset then starts from it
		a.evidence.Configure(msg.Evidence)
		if msg.JSON != nil {
			a.lift(msg.At)
		}
		a.write(msg.Index, msg.Pending, func() error {
			switchedOn := !before.Reward.Silence && a.countsSilence(msg.At)
			if !counted || switchedOn && a.evidence.Early() != 0 { // it may have the silence of open decisions
				a.beginEvidence(msg.At)
			} else if switchedOn {
				a.evidence.CountEarly(msg.At)
			} else if a.countsSilence(msg.At) && types.CountsProvisionally(a.spec) && !types.CountsProvisionally(before) {
				a.evidence.ForgetScores(msg.At) // the learner has missed the silence of open decisions
			}
			return a.configure(msg, before)
		})
	case *Reset:
		a.lift(msg.At)
		a.outdated = false
		a.evidence = evidence.New(a.evidence.Config())
		a.beginEvidence(msg.At)
		a.write(msg.Index, msg.Pending, func() error { return a.make(nil) })
	case *UndoImport:
		a.write(msg.Index, msg.Pending, func() error { a.undoImport(msg); return nil })
	case *Adapt:
		a.write(msg.Index, msg.Pending, func() error { return a.adapt(msg) })
		if a.fault != nil {
			a.refuse(msg)
		}
	case capture:
		msg.reply <- a.captured()
	case mark:
		msg.reply <- a.captured()
	case stateJSON:
		msg.reply <- a.stateJSON()
	case stop:
		a.learned.set(a.model.account, 0)
		a.counted.set(a.model.account, 0)
		ctx.Stop(ctx.Self())
		msg.pending.Done()
	}
}

// write runs one change, publishes its result and tells the entry.
func (a *modelActor) write(index uint64, p *Pending, change func() error) {
	if a.fault == nil {
		a.guard(index, change)
	} else if a.unloaded != nil {
		a.outdated = true
	}
	a.publish()
	p.Done()
}

// lift ends a fault: another state takes the place of the one that failed.
func (a *modelActor) lift(at int64) {
	if a.fault != nil {
		a.beginEvidence(at)
	}
	a.outdated = a.outdated || a.unloaded != nil // its evidence is gone
	a.fault, a.unloaded = nil, nil
}

// guard runs a change; a panic or an error marks the model faulted at index.
func (a *modelActor) guard(index uint64, change func() error) {
	a.workspace = workspaces.Get().(*workspace)
	defer func() {
		workspaces.Put(a.workspace)
		a.workspace = nil
		if r := recover(); r != nil {
			a.system.log.Error().Str("model", a.model.id).Uint64("index", index).Bytes("stack", debug.Stack()).Msgf("model panicked: %v", r)
			a.fail(index, fmt.Sprintf("panic: %v", r))
		}
	}()
	if err := change(); err != nil {
		a.system.log.Error().Err(err).Str("model", a.model.id).Uint64("index", index).Msg("model cannot apply an entry")
		a.fail(index, err.Error())
	}
}

func (a *modelActor) fail(index uint64, reason string) {
	a.fault, a.learner = &Fault{Index: index, Reason: reason}, nil
	a.evidence = evidence.New(a.evidence.Config())
	if a.system.onFault != nil {
		a.system.onFault(a.model.id, a.fault)
	}
}

func (a *modelActor) publish() {
	last := a.model.published.Load()
	next := Published{Spec: a.spec, Fault: a.fault}
	if a.fault == nil {
		a.guardPublish(&next)
	}
	if last == nil || *last != next {
		a.model.published.Store(&next)
	}
	a.counted.set(a.model.account, a.evidence.Bytes())
	if l, ok := a.learner.(learn.Sizer); !ok {
		a.learned.set(a.model.account, 0)
	} else if last == nil || last.View != next.View || a.typ.Learns(a.spec) {
		a.learned.set(a.model.account, l.Bytes())
	}
}

// guardPublish fills in the view; a learner that cannot publish is faulted at
// index 0, where no entry is, since the state itself is as the log left it.
func (a *modelActor) guardPublish(next *Published) {
	a.guard(0, func() error {
		next.View = a.learner.Publish()
		next.Evidence, next.blends = a.evidence.Publish(), a.evidence.Config().Blends()
		return nil
	})
	next.Fault = a.fault
	if a.fault != nil {
		next.View, next.Evidence = nil, nil
	}
}

func (a *modelActor) make(state []byte) error {
	if a.typ == nil {
		return fmt.Errorf("model type %q is not known to this build", a.spec.Type)
	}
	l, err := a.typ.New(*a.spec, state)
	if err != nil {
		return err
	}
	a.learner = l
	return nil
}

func (a *modelActor) load(state []byte, restored bool) error {
	if a.typ == nil {
		return fmt.Errorf("model type %q is not known to this build", a.spec.Type)
	}
	load := a.typ.Load
	if restored && a.typ.Restore != nil {
		load = a.typ.Restore
	}
	l, err := load(*a.spec, string(state))
	if err != nil {
		return err
	}
	a.learner = l
	return nil
}

// leveled is a learner that learns as older builds do until the log has a level.
type leveled interface {
	SetBounded(bool)
	SetOfferNumbers(bool)
	SetTerms(bool)
	SetLateNumbers(bool)
}

// follow sets which levels of the log the learner may use.
func (a *modelActor) follow(r Rules) {
	if l, ok := a.learner.(leveled); ok {
		l.SetBounded(r.Bounded)
		l.SetOfferNumbers(r.OfferNumbers)
		l.SetTerms(r.Terms)
		l.SetLateNumbers(r.LateNumbers)
	}
	if l, ok := a.learner.(interface{ SetCrossHash(bool) }); ok {
		l.SetCrossHash(r.CrossHash)
	}
	if l, ok := a.learner.(interface{ SetSmooth(bool) }); ok {
		l.SetSmooth(r.Smooth)
	}
}

// predict is what the model, as it is, says of an example. A bandit draws its
// scores and an endpoint is not asked here: they say nothing.
func (a *modelActor) predict(ex *learn.Example, asOlderBuilds bool) (score float64, ok bool) {
	view := a.learner.Publish()
	if _, bandit := view.(learn.ArmView); bandit {
		return 0, false
	}
	a.request = learn.Request{Row: ex.Row, CustomerID: ex.CustomerID, OfferID: ex.OfferID, AsOlderBuilds: asOlderBuilds}
	view.Score(&a.request, &a.result)
	return a.result.Score, !a.result.Degraded
}

// relearn learns from an outcome that is counted already.
func (a *modelActor) relearn(o *decision.Outcome) {
	if a.spec.Example(a.model.id, o, &a.example, &a.scratch) &&
		a.evidence.Admits(a.example.OfferID, a.example.CategoryID, a.example.ChannelID) {
		a.learner.Observe(&a.example)
	}
}

func (a *modelActor) install(msg *Install) error {
	if msg.Since != nil {
		defer msg.Since.Close()
	}
	old := a.learner
	if err := a.load(msg.State, false); err != nil {
		return err
	}
	if s, ok := a.learner.(learn.Successor); ok && msg.Since != nil {
		s.Succeed(old)
	}
	a.evidence.ForgetScores(msg.At) // they were another state's
	if msg.Since == nil || !a.typ.Learns(a.spec) {
		return nil
	}
	a.follow(msg.Rules)
	return msg.Since.Each(func(o *decision.Outcome) {
		if msg.TrainedAt == 0 || !a.spec.WasOpen(o, msg.TrainedAt, false) {
			a.relearn(o)
		}
	})
}

// configure moves the state under a new configuration; a new state in the
// API's shape replaces it.
func (a *modelActor) configure(msg *Configure, before *learn.Spec) error {
	if msg.JSON != nil {
		a.evidence.ForgetScores(msg.At)
		return a.make(msg.JSON)
	}
	if msg.Learner != nil {
		a.learner = msg.Learner
		return nil
	}
	if SameLearner(*before, *a.spec) {
		return nil
	}
	return a.load(a.learner.AppendState(nil), false)
}

// SameLearner reports whether a learner of one spec goes on under the other as it is: what
// differs is only what it is taught.
func SameLearner(a, b learn.Spec) bool {
	a.Filter, a.OutcomeWeights, a.Family = b.Filter, b.OutcomeWeights, b.Family
	return reflect.DeepEqual(a, b)
}

// adapt changes the evidence, and a bandit's arms too. Its caller waits for the
// reply, which is sent whatever happens.
func (a *modelActor) adapt(msg *Adapt) error {
	var arms []string
	if view, ok := a.learner.Publish().(learn.ArmLister); ok {
		arms = view.Arms()
	}
	r := msg.Request
	_, isArm := slices.BinarySearch(arms, r.ScopeID)
	result, err := a.evidence.Apply(r, msg.At, isArm && r.Scope == evidence.ScopeOffer)
	if err == nil && r.Action == evidence.ActionReset {
		a.resetArms(r.Scope, result, arms)
	}
	msg.Reply <- Adapted{result, err}
	return nil
}

func (a *modelActor) resetArms(scope evidence.Scope, result evidence.Result, arms []string) {
	resetter, ok := a.learner.(learn.ArmResetter)
	if !ok {
		return
	}
	offers := result.Offers
	if scope == evidence.ScopeGlobal {
		offers = arms
	}
	for _, id := range offers {
		if _, known := slices.BinarySearch(arms, id); known {
			resetter.ResetArm(id, result.NewPrior, result.Mass)
		}
	}
}

// refuse answers an Adapt that a fault kept from answering.
func (a *modelActor) refuse(msg *Adapt) {
	select {
	case msg.Reply <- Adapted{Err: a.fault.Err()}:
	default: // it had answered before the model failed
	}
}

func (a *modelActor) captured() (c Captured) {
	defer func() { c.Outdated = a.outdated }()
	if a.unloaded != nil {
		return *a.unloaded
	}
	if a.fault == nil {
		a.guard(0, func() error {
			c.State, c.Evidence = a.learner.AppendState([]byte{}), a.evidence.AppendState([]byte{})
			return nil
		})
	}
	if c.Fault = a.fault; c.Fault != nil {
		c.State, c.Evidence = nil, nil
	}
	return c
}

func (a *modelActor) stateJSON() (r jsonReply) {
	if a.fault != nil {
		return jsonReply{err: a.fault.Err()}
	}
	r.state, r.err = a.learner.StateJSON()
	return r
}

// Err is the fault as a client sees it.
func (f *Fault) Err() error {
	return &decision.Error{
		Kind: decision.KindInternal, Reason: "model_faulted",
		Msg: fmt.Sprintf("the model is out of service since log index %d; restore one of its versions or reset it", f.Index),
	}
}
