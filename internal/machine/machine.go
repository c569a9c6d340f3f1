// Package machine is the replicated state machine: what the log drives on every node.
//
// Apply changes it, entry by entry; Capture and Restore are its snapshots. Readers use the
// Directory, whose views are published without locks, or read the parts between RLock and
// RUnlock. DESIGN.md says how to add a command or a part.
package machine

import (
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/admission"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/idempotency"
	"github.com/praetor-engine/praetor/internal/labels"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/part/lake"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/state"
	"github.com/praetor-engine/praetor/internal/stored"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Machine is what the log drives: the catalogue, the history and the model
// actors. Everything but what its comment says otherwise belongs to the apply
// goroutine.
type Machine struct {
	// mu lets lists read the catalogue while the log goes on. The apply
	// goroutine, its only writer, takes it to write and not to read.
	mu sync.RWMutex
	state.State
	History   *history.Store // reads are safe from any goroutine
	actors    *actors.System
	Monitor   *monitor.Store // state.monitoring; reads are safe from any goroutine
	Directory Directory      // reads are safe from any goroutine
	tenants   map[string]*tenantRuntime
	Shares    admission.Shares // safe from any goroutine
	local     Options
	log       zerolog.Logger
	serving   map[uint64]*Optimization
	commands  map[command.Kind]declared
	lead      atomic.Uint64 // the catalogue's, for Lead
	// Unjoined is the last log index that may have an outcome for this node to rejoin.
	Unjoined atomic.Uint64
}

// Lead returns by how much positions run ahead of the log's index, after a recovery or since a
// tenant came from a longer log. It is safe from any goroutine.
func (m *Machine) Lead() uint64 { return m.lead.Load() }

// Options is what one node has and the others need not have: what applying a
// command reports. Every field may be nil, as in a replay.
type Options struct {
	Checker   Checker
	Decisions *decisionlog.Log  // forgets tenants, customers and imports
	Recorder  *monitor.Recorder // joins outcomes to the scores that this node served
	Pending   *pending.Store    // forgets customers (needs Decisions), and decisions that have their label
	// Changed is called when a tenant has new events, and with "" when a part with a folder
	// of its own, such as the webhooks, may have changed. It must not wait.
	Changed func(tenant string)
}

// Checker compares the states of the nodes. Its methods are called by the apply
// goroutine and must not wait.
type Checker interface {
	// Wants reports whether this node takes part in the comparison at a mark.
	Wants() bool
	// Mark brings the digest of this node at a mark, for a cluster of so many members.
	Mark(d *PendingDigest, members int)
	// Report brings the digest that a node reports for the mark at a log index.
	Report(index uint64, node, digest string)
}

// tenantRuntime is what applying outcomes needs of a tenant.
type tenantRuntime struct {
	catalogue.Tenant
	models map[string]*Model
	// guests also learn from other families than their own; see survey.
	guests   []*Model
	families labels.Families // see survey
	audience []*Model        // the memory of Machine.audience
	surveyed uint64          // Directory.ModelChanges at that time
	// batch has what this entry recorded so far; the first sent of it went to
	// the actors, which share it and read only.
	batch []decision.Outcome
	sent  int
}

// RLock lets the caller read the parts until RUnlock. The log is not applied meanwhile.
func (m *Machine) RLock() { m.mu.RLock() }

// TryRLock is RLock for who must not wait; it reports whether it succeeded.
func (m *Machine) TryRLock() bool { return m.mu.TryRLock() }

// RUnlock ends RLock.
func (m *Machine) RUnlock() { m.mu.RUnlock() }

// reply is what applying one command gives its proposer.
type reply struct {
	value    any    // nil when body is set; with an error, what the applier adds to it
	body     []byte // the value of the first answer to the idempotency key, JSON
	replayed bool
	err      error
}

// Answer reads what Apply gave the proposer of a command whose applier gives a T: its
// value, or that of the first answer to its idempotency key, replayed. With an error of
// the applier comes the value that it gave with it.
func Answer[T any](result any) (v T, replayed bool, err error) {
	r, ok := result.(*reply)
	if !ok {
		return v, false, fmt.Errorf("engine: a command was answered with a %T", result)
	}
	switch {
	case r.err != nil:
		v, _ = r.value.(T)
		return v, r.replayed, r.err
	case r.body != nil:
		body := r.body
		value, refused := idempotency.ReadRefusal(body)
		if refused != nil {
			body = value
		}
		if body != nil {
			if err := json.Unmarshal(body, &v); err != nil {
				return v, r.replayed, fmt.Errorf("engine: read the first answer: %w", err)
			}
		}
		return v, r.replayed, refused
	}
	if v, ok = r.value.(T); !ok {
		return v, r.replayed, fmt.Errorf("engine: a command gave a %T", r.value)
	}
	return v, r.replayed, nil
}

// New returns a machine without any state; Restore comes before the first Apply.
func New(store *history.Store, system *actors.System, log zerolog.Logger, local Options) *Machine {
	monitoring := monitor.NewStore()
	if local.Changed == nil {
		local.Changed = func(string) {}
	}
	m := &Machine{
		local:   local,
		Monitor: monitoring, History: store, actors: system, log: log,
		tenants: map[string]*tenantRuntime{}, serving: map[uint64]*Optimization{},
	}
	m.replaceState(state.New(monitoring))
	store.Keep(func(tenant uint32) uint64 { return Part[*lake.Lake](&m.Directory).Has(tenant) })
	return m
}

// entryContext is what the commands of one log entry share.
type entryContext struct {
	index   uint64 // position of the entry: the log's index, or ahead of it (see Lead)
	at      decision.Time
	steady  decision.Time // what lifetimes are measured by, see cluster.Entry
	batch   *history.Batch
	pending *actors.Pending
	tenants []*tenantRuntime // those with outcomes in this entry
	header  *command.Header  // of the command under way
	// promoting is the experiment that promotes its winner: the audit log has its end
	// in the entry of that.
	promoting string
	alerts    []alertChange // that the command under way made
	// changes are what the command changed, for the events that it makes; emitted
	// counts those of the entry.
	changes []event.Change
	emitted uint32
}

// Apply applies one log entry; a storage error ends the process (see halt).
func (m *Machine) Apply(e *cluster.Entry) cluster.Applied {
	index := e.Index + m.Catalogue.Lead
	ctx := &entryContext{
		index: index, at: decision.Time(e.At), steady: decision.Time(e.Steady),
		batch: m.History.Begin(index, e.Steady), pending: actors.NewPending(),
	}
	m.BeginEntry(ctx.at - ctx.steady)
	if m.local.Decisions != nil {
		m.local.Decisions.Applied(ctx.at, ctx.at-ctx.steady)
	}
	results := make([]any, len(e.Commands))
	for i, c := range e.Commands {
		results[i] = m.applyCommand(ctx, c)
	}
	m.flush(ctx)
	for _, t := range ctx.tenants {
		t.batch, t.sent = nil, 0
	}
	if err := ctx.batch.Commit(); err != nil {
		m.halt(err, "cannot store log entry %d", e.Index)
	}
	m.lead.Store(m.Catalogue.Lead)
	ctx.pending.Done()
	return cluster.Applied{Results: results, Done: ctx.pending.Passed()}
}

func (m *Machine) applyCommand(ctx *entryContext, c string) any {
	r := wire.NewReader(c)
	h := command.ReadHeader(&r)
	if err := r.Err(); err != nil {
		return &reply{err: unreadable(err)}
	}
	if h.Tenant != "" && h.KeyID != "" {
		m.Shares.Wrote(h.Tenant)
	}
	if m.keyEnded(ctx, &h) {
		return &reply{err: decision.Errorf(decision.KindUnauthorized, "the key has expired or was revoked; nothing was written")}
	}
	if h.Kind == command.KindRecord {
		return m.applyRecord(ctx, &h, &r)
	}
	m.flush(ctx) // what was recorded before comes before
	return m.applyOnce(ctx, &h, r.Rest())
}

// applyOnce applies a command other than Record, unless its idempotency key has
// an answer already.
func (m *Machine) applyOnce(ctx *entryContext, h *command.Header, payload string) *reply {
	var key idempotency.Key
	t, _ := m.Catalogue.Tenant(h.Tenant)
	ordinal := t.Ordinal // 0: the operator's own command
	if h.Tenant != "" && ordinal == 0 {
		return &reply{err: decision.Errorf(decision.KindNotFound, "tenant %q does not exist", h.Tenant)}
	}
	h.Tenant = t.ID // the same text, but not a part of the log entry, all of which would stay in memory with it
	if h.IdempotencyKey != "" {
		key = idempotency.KeyOf(t.KeyNumber(), idempotency.Request, h.IdempotencyKey)
		first, err := m.Answers.Find(ordinal, key, h.Fingerprint, ctx.steady)
		if err != nil {
			return &reply{err: err}
		}
		if first != nil {
			return &reply{body: first.Body, replayed: true}
		}
	}
	if err := waits(&t.Move, h.Kind, ctx.steady); err != nil {
		return &reply{err: err}
	}
	declared, ok := m.commands[h.Kind]
	if !ok {
		return &reply{err: decision.Errorf(decision.KindInternal, "command kind %d is not known to this build", h.Kind)}
	}
	ctx.header = h
	m.mu.Lock()
	value, err := declared.apply(m, ctx, h, payload)
	m.mu.Unlock()
	if h.IdempotencyKey != "" {
		body, encoding := stored.Marshal(value)
		if err != nil {
			body, encoding = idempotency.Refusal(err, value)
		}
		if encoding != nil {
			return &reply{err: fmt.Errorf("engine: encode the answer of command kind %d: %w", h.Kind, encoding)}
		}
		if body != nil {
			m.Answers.Add(&idempotency.Answer{Key: key, Tenant: ordinal, Fingerprint: h.Fingerprint, At: ctx.steady, Body: body})
		}
	}
	return &reply{value: value, err: err}
}

// Close ends the actors and closes the history; the log must be closed before.
func (m *Machine) Close() error {
	m.stopActors()
	m.actors.Close()
	return m.History.Close()
}
