package actors

import (
	"context"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Every message that changes state carries the log index it came with, so that
// a fault is marked at the same place on every node, and its Pending, which the
// actor reports when the view that contains the change is published.

// Observe brings outcomes in log order. The slice is shared with other actors
// and read only.
type Observe struct {
	Index     uint64
	Outcomes  []decision.Outcome
	Since     int64 // when the model's state began anew, Unix milliseconds
	Trained   bool  // it began with a training
	AnyWindow bool  // the log has catalogue.LevelOneWindow
	ByOffer   bool  // the log has pending.LevelShown
	NewOffers bool  // the log has command.LevelNewOffers
	Returns   bool  // the log has evidence.LevelClock
	At        int64 // of the entry, Unix milliseconds; 0 below command.LevelEvidence
	Rules     Rules
	Pending   *Pending
}

// Rules say which newer ways of learning the log's level allows. Without them a learner does as older builds do.
type Rules struct {
	Bounded      bool // command.LevelBounded
	OfferNumbers bool // command.LevelOfferNumbers
	Terms        bool // command.LevelTerms
	LateNumbers  bool // command.LevelLateNumbers
	CrossHash    bool // command.LevelCrossHash
	Smooth       bool // command.LevelSmooth
}

// Replay is outcomes to be observed again, in log order.
type Replay interface {
	// Each calls f for each of them.
	Each(f func(*decision.Outcome)) error
	// Close frees what holds them. The actor that got the Replay calls it once,
	// whatever became of the message.
	Close()
}

// Install puts a state in the place of the present one: a training's result or
// an earlier version. It lifts a fault.
type Install struct {
	Index   uint64
	State   []byte // binary
	Since   Replay // what a learning model must still observe; may be nil
	Pending *Pending
	// TrainedAt is when a training gave the state, Unix milliseconds; 0: none did.
	TrainedAt int64
	Rules     Rules // for Since
	At        int64 // as in Observe
}

// Configure changes the configuration, and the state too when JSON is not nil;
// a new state lifts a fault.
type Configure struct {
	Index    uint64
	Spec     *learn.Spec // not changed any more
	Evidence evidence.Config
	JSON     []byte // a new state in the API's shape
	// Learner is the model's, loaded under Spec as it was after the entry before; nil: the actor
	// loads it where it must.
	Learner learn.Learner
	At      int64 // as in Observe
	Pending *Pending
}

// Reset forgets everything learned, the evidence too. It lifts a fault.
type Reset struct {
	Index   uint64
	At      int64 // as in Observe
	Pending *Pending
}

// UndoImport takes an import out of the evidence. What the learner learned from it stays.
type UndoImport struct {
	Index    uint64
	ImportID string
	At       int64          // as in Observe
	Answers  []UndoneAnswer // shared with other actors and read only
	Pending  *Pending
}

// UndoneAnswer is an outcome of the import that came after its decision's silence had counted.
type UndoneAnswer struct {
	*decision.Outcome
	Open bool // the decision can end in silence again
}

// Adapt resets, pauses or resumes what a model learned of an offer, a category, a
// channel or of all: its evidence, and a bandit's arms too. A scope that is not
// known changes nothing.
type Adapt struct {
	Index   uint64
	At      int64 // Unix milliseconds
	Request evidence.Request
	Reply   chan<- Adapted // with room for one
	Pending *Pending
}

// Adapted is what an Adapt did.
type Adapted struct {
	evidence.Result
	Err error
}

// capture asks for the state as of all messages before it.
type capture struct{ reply chan<- Captured }

// mark is a capture that waits in an idle mailbox for the next message, or for a wake.
type (
	mark capture
	wake struct{}
)

// stateJSON asks for the state in the API's shape.
type stateJSON struct{ reply chan<- jsonReply }

type jsonReply struct {
	state []byte
	err   error
}

// stop ends the actor after the messages before it.
type stop struct{ pending *Pending }

// Captured is a model's state at one place in the log. One that could not be loaded is
// as it was stored, without a fault: so it stays in snapshots, and is the same as on nodes
// that did not need to load it.
type Captured struct {
	State    []byte // nil when faulted
	Evidence []byte // nil when faulted
	Fault    *Fault
	Outdated bool // the state could not be loaded, so that other nodes may know more
}

// StateJSON returns the state in the API's shape after every write sent before.
func (m *Model) StateJSON(ctx context.Context) ([]byte, error) {
	reply := make(chan jsonReply, 1)
	if !m.ask(stateJSON{reply}) {
		return nil, errGone(m.id)
	}
	select {
	case r := <-reply:
		return r.state, r.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Capture asks for the state as of every write sent before and returns without
// waiting; the channel delivers it once.
func (m *Model) Capture() <-chan Captured {
	reply := make(chan Captured, 1)
	m.send(capture{reply})
	return reply
}

// Mark is Capture for very many models. An idle actor stays idle until its next write, or until
// state is called. So the log does not wait for 100 000 goroutines, and the states are not all in
// memory at once.
func (m *Model) Mark() (state func() <-chan Captured) {
	reply := make(chan Captured, 1)
	m.send(mark{reply})
	return func() <-chan Captured {
		m.ask(wake{}) // an actor that was stopped answers before it ends
		return reply
	}
}
