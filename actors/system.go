package actors

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
)

// System is where the model actors live.
type System struct {
	actors  *actor.ActorSystem
	log     zerolog.Logger
	onFault func(modelID string, f *Fault)

	// The props of all models' actors are the same, as they have 240 bytes. They make an actor of
	// what Spawn puts in born.
	props *actor.Props
	born  actor.Actor
	mu    sync.Mutex // of born
}

// NewSystem starts an actor system. onFault is called on the actor's goroutine
// for each model that faults; it may be nil.
func NewSystem(log zerolog.Logger, onFault func(modelID string, f *Fault)) *System {
	config := actor.Configure(
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
			return slog.New(zerolog.NewSlogHandler(log.Level(zerolog.WarnLevel)))
		}),
		// A message to an actor that has stopped starts a goroutine that only
		// waits for this long; nothing of it is logged here.
		actor.WithDeadLetterThrottleInterval(time.Millisecond),
	)
	s := &System{actors: actor.NewActorSystemWithConfig(config), log: log, onFault: onFault}
	s.props = actor.PropsFromProducer(func() actor.Actor { return s.born }, actor.WithMailbox(func() actor.Mailbox { return &mailbox{log: &s.log} }))
	return s
}

// spawn gives an actor its goroutine when there are messages for it.
func (s *System) spawn(a actor.Actor) *actor.PID {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.born = a
	defer func() { s.born = nil }()
	return s.actors.Root.Spawn(s.props)
}

// Close stops the actor system. Models must have been stopped before.
func (s *System) Close() { s.actors.Shutdown() }

// Fault is why a model is out of service: applying the entry at Index panicked
// or failed. Its Index is the same on every node.
type Fault struct {
	Index  uint64
	Reason string
}

// Published is what scoring reads: a view, or the fault in its place.
type Published struct {
	View  learn.View
	Spec  *learn.Spec // what the view was made with
	Fault *Fault
	// Evidence is what the outcomes say of the model's offers; nil while faulted.
	Evidence *evidence.View
	blends   bool
}

// Model is the handle of a model's actor. Its methods may be called from any
// goroutine; those that send writes keep the order of their calls only when
// they come from one goroutine.
type Model struct {
	id        string
	root      *actor.RootContext
	pid       *actor.PID
	published atomic.Pointer[Published]
	account   Account
	held      charge // see Hold

	mu      sync.Mutex
	stopped bool
}

// Initial is what a model starts from: a binary state (from a snapshot), a fault
// (from a snapshot), or a state in the API's shape, or nothing. A binary state with a
// fault is one that cannot be loaded.
type Initial struct {
	ID    string
	Spec  *learn.Spec // not changed any more
	JSON  []byte
	State []byte
	Fault *Fault
	Index uint64 // log index of the entry that makes the model
	At    int64  // of that entry, as in Observe; 0 for a model that existed before
	// Restored says that State is of a snapshot. It must load unchanged: other nodes go on with it.
	Restored bool
	// Account is charged for the state before the write that changes it has passed; nil: none is.
	Account Account

	Evidence      evidence.Config
	EvidenceState []byte // besides State; nil: none
	// Since has the outcomes that came after those of EvidenceState, to be counted as
	// evidence; nil: none.
	Since Replay
}

// Spawn starts a model's actor. A model whose learner cannot be made starts
// faulted: the entry is in the log and the other nodes see the same.
func (s *System) Spawn(b Initial) *Model {
	m := &Model{id: b.ID, root: s.actors.Root, account: b.Account}
	a := &modelActor{model: m, system: s, spec: b.Spec, evidence: evidence.New(b.Evidence)}
	a.typ, _ = types.Of(b.Spec.Type)
	a.begin(b)
	m.pid = s.spawn(a)
	return m
}

// Published returns what the actor last published: one atomic load.
func (m *Model) Published() *Published { return m.published.Load() }

// Crosses returns how many attributes of offers, columns and pairs of fields the model crosses.
func (m *Model) Crosses() (traits, columns, pairs int) {
	if p := m.Published(); p != nil {
		if v, ok := p.View.(learn.CrossView); ok {
			return v.Crosses()
		}
	}
	return 0, 0, 0
}

// ScoreCost reports whether the model scores each outcome, and then its learn.CostView's Cost.
func (m *Model) ScoreCost(values, text int) (steps int64, scores bool) {
	p := m.Published()
	if p == nil || !p.blends {
		return 0, false
	}
	if v, ok := p.View.(learn.CostView); ok {
		steps = v.Cost(values, text)
	}
	return steps, true
}

// Send sends a write: an Observe, Install, Configure, Reset, UndoImport or Adapt.
// It counts the mailbox in the message's Pending.
func (m *Model) Send(message any) {
	switch msg := message.(type) {
	case *Observe:
		msg.Pending.add()
	case *Install:
		msg.Pending.add()
	case *Configure:
		msg.Pending.add()
	case *Reset:
		msg.Pending.add()
	case *UndoImport:
		msg.Pending.add()
	case *Adapt:
		msg.Pending.add()
	default:
		panic("actors: not a write") // a defect of the caller, never of its data
	}
	m.send(message)
}

// Stop ends the actor after the writes sent before; nothing may be sent after.
func (m *Model) Stop(p *Pending) {
	p.add()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stopped = true
	m.Hold(0)
	m.send(stop{p})
}

// ask sends a message that is sure to be delivered, or reports that the actor was stopped.
func (m *Model) ask(message any) (sent bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.stopped {
		m.send(message)
	}
	return !m.stopped
}

func (m *Model) send(message any) { m.root.Send(m.pid, message) }

func errGone(id string) error {
	return decision.Errorf(decision.KindNotFound, "model %q was deleted", id)
}
