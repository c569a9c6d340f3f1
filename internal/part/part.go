// Package part lets a piece of the replicated state live in a folder of its own: it has what
// the state machine asks of a part, and what a part's commands may ask of the state machine.
//
// The state machine lists the parts (NewParts in package state). Snapshots, restores,
// digests, the audit log and the deletion of tenants loop over that list.
package part

import (
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/event"
)

// Part is a piece of the replicated state. All its methods are called by the goroutine that
// applies the log. They are deterministic: no clock, no random numbers, no order of a map.
type Part interface {
	// Name is the part's in snapshots and digests. It never changes.
	Name() string
	// Commands are the kinds of commands that change the part.
	Commands() []Command
	// Capture takes the state by reference. What it returns encodes that state later, on
	// any goroutine: equal states give equal bytes, and a state that nothing changed yet
	// gives none.
	Capture() func() ([]byte, error)
	// Restore reads into a new part what Capture gave.
	Restore(form string) error
	// Adopt takes a tenant of another cluster's part, which has the same type and is not used any
	// more. What numbers things for all tenants numbers them anew. level is that of this log.
	Adopt(from Part, tenantID string, level uint8)
	// DropTenant forgets a deleted tenant.
	DropTenant(id string)
	// Publish shows readers the present state. It is called when a log entry that may have
	// changed the part is on disk, and after Restore. Readers take no lock: give them
	// something immutable, by an atomic pointer.
	Publish()
}

// Follower is a part that has marks in the tenants' events.
type Follower interface {
	Part
	// Forget is called when a tenant's log of events has dropped some. It reports whether
	// that changed the part.
	Forget(tenantID string, dropped []event.Event) (changed bool)
}

// Copier is a part that answers for copies of the tenants' data outside of the engine: what is
// removed here is to go there too.
type Copier interface {
	Part
	// Remove is called for a customer or an import whose outcomes before this log entry are
	// removed, or with neither of a tenant. Its error refuses to erase a customer.
	Remove(e *Entry, tenantID, customerID, importID string) error
}

// Measured is a part with metrics.
type Measured interface {
	Part
	// Metrics are of what the part has published. Any goroutine may call it.
	Metrics(events func(tenantID string) event.View) []Metric
}

// Metric is a gauge of Prometheus. Its name there begins with praetor_.
type Metric struct {
	Name, Help string
	Value      int
}

// Command is a kind of command; On makes one.
type Command struct {
	Kind   command.Kind
	Decode func(payload string) (any, error)
	Apply  func(e *Entry, c any) (any, error)
	Audit
	Grows bool
}

// Growing marks a kind that makes the state larger by what a client sends: its commands are
// refused while memory runs short.
func (c Command) Growing() Command {
	c.Grows = true
	return c
}

// On declares a kind of command and the function that applies it. An error means that
// nothing was changed. The result is the answer to who proposed the command.
func On[T, R any](kind command.Kind, apply func(e *Entry, c T) (R, error), a Audit) Command {
	return Command{
		Kind: kind, Audit: a,
		Decode: func(payload string) (any, error) { return command.Decode[T](payload) },
		Apply:  func(e *Entry, c any) (any, error) { return apply(e, c.(T)) },
	}
}

// Audit says what a kind of command leaves in the audit log; Audited or Unaudited makes it.
type Audit struct {
	Action string
	Entity *Entity
	ID     func(c any) string
	Reason string // why there is no entry
}

// Audited declares that each command of a kind leaves an entry: the action, and how it
// changed the entity with the id.
func Audited[T any](action string, e *Entity, id func(c T) string) Audit {
	return Audit{Action: action, Entity: e, ID: func(c any) string { return id(c.(T)) }}
}

// Unaudited declares that the commands of a kind leave no entry, and why.
func Unaudited(reason string) Audit { return Audit{Reason: reason} }

// Entity is a kind of thing that the audit log is about.
type Entity struct {
	Type string
	// View returns what the entity is called and the entity, a struct or a pointer to one;
	// nil when it does not exist. It is looked at before and after a command.
	View func(tenantID, id string) (name string, shown any)
	// Without are members that are left out: what every entry would repeat, and secrets.
	Without []string
}

// Entry is the log entry that a command came with.
type Entry struct {
	TenantID string        // whose command it is; empty: the cluster's own
	At       decision.Time // the log's time
	Level    uint8         // the log's level
	Machine
}

// Machine is what a command may use besides its part.
type Machine interface {
	// Head is the id of the newest event; those to come are behind it.
	Head() event.ID
	// Events returns a tenant's events.
	Events(tenantID string) event.View
	// Emit makes an event of a tenant.
	Emit(tenantID string, d event.Draft)
	// Record writes an entry into the tenant's audit log if do reports that it changed the
	// entity, and reports the same. It is for changes that Audited cannot declare.
	Record(tenantID, action string, e *Entity, id string, do func() (changed bool)) bool
	// LoseSilence has experiments leave out the decisions that were open at a time, or made since.
	// With the id of a tenant or of an experiment it concerns that one alone.
	LoseSilence(through decision.Time, tenantID, experimentID string)
}

// Nothing is the answer of a command whose success says it all.
type Nothing struct{}
