// Package lake is what the cluster agrees on about its lake, the files that have the history
// for other tools: up to where they have it, and what is to be removed from them.
//
// The leader writes the files (package lakes of the engine) and then moves these marks.
package lake

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/part"
	"github.com/praetor-engine/praetor/internal/stored"
)

// The kinds of commands.
const (
	KindOpen  command.Kind = 80
	KindClose command.Kind = 81
	KindMove  command.Kind = 82
)

// Lake is the part.
type Lake struct {
	state     State
	published atomic.Pointer[State]
}

// State is what the part holds. It is immutable once published.
type State struct {
	// ID is the lake's, which a file in it has too; empty: the cluster has no lake.
	ID string `json:"id"`
	// Written: the lake has all that was recorded before this time.
	Written decision.Time `json:"written"`
	// Positions are those of the tenants, in the order of their numbers; one without any is
	// at 0.
	Positions []Position `json:"positions"`
	// Removals are in the order of Sequence.
	Removals []Removal `json:"removals"`
	Sequence uint64    `json:"sequence"` // of the newest removal
	// Revision rises when files are complete or removals are done. The lake's own file has it first,
	// so an older copy of the lake has a lower one.
	Revision uint64 `json:"revision,omitempty"`
}

// Position says which of a tenant's files are complete.
type Position struct {
	Tenant   uint32        `json:"tenant"` // its number
	TenantID string        `json:"tenantId"`
	Through  uint64        `json:"through"` // the log index up to which they have the history
	At       decision.Time `json:"at"`      // when the last one was completed
}

// Removal is what is to go from the lake: the rows of a customer or an import that were
// recorded before a log entry, or with neither all files of a tenant.
type Removal struct {
	Sequence   uint64        `json:"sequence"`
	TenantID   string        `json:"tenantId"`
	CustomerID string        `json:"customerId,omitempty"`
	ImportID   string        `json:"importId,omitempty"`
	Before     uint64        `json:"before"` // log index
	At         decision.Time `json:"at"`
}

// MaxRemovals bounds the customers that wait to be erased from the lake.
const MaxRemovals = 100_000

// From levelShares of the log on, the last places are reserved for tenants with few removals.
const (
	levelShares = 24
	reserved    = MaxRemovals / 10
	fewRemovals = 100
)

func (s *State) hasMany(tenantID string) bool {
	n := 0
	for i := 0; i < len(s.Removals) && n < fewRemovals; i++ {
		if s.Removals[i].TenantID == tenantID {
			n++
		}
	}
	return n == fewRemovals
}

// Open begins a lake.
type Open struct {
	ID string `json:"id"`
}

// Close ends it: nothing waits for the lake any more.
type Close struct {
	ID string `json:"id"`
}

// Move says what was written and removed.
type Move struct {
	ID        string        `json:"id"`
	Written   decision.Time `json:"written"`
	Completed []Completed   `json:"completed,omitempty"`
	Removed   []Removed     `json:"removed,omitempty"`
	Revision  uint64        `json:"revision,omitempty" since:"18"`
}

// Completed moves a tenant's position. One that is elsewhere by now stays.
type Completed struct {
	Tenant   uint32 `json:"tenant"`
	TenantID string `json:"tenantId"`
	From     uint64 `json:"from"`
	Through  uint64 `json:"through"`
}

// Removed ends a tenant's removals up to one.
type Removed struct {
	TenantID string `json:"tenantId"`
	Through  uint64 `json:"through"` // sequence
}

// New returns the state without a lake.
func New() *Lake {
	l := &Lake{}
	l.Publish()
	return l
}

// Name implements part.Part.
func (l *Lake) Name() string { return "lake" }

// Commands implements part.Part.
func (l *Lake) Commands() []part.Command {
	about := &part.Entity{Type: "lake", View: func(string, string) (string, any) {
		if l.state.ID == "" {
			return "", nil
		}
		return "", &struct {
			ID string `json:"id"`
		}{l.state.ID}
	}}
	return []part.Command{
		part.On(KindOpen, l.open, part.Audited("create", about, func(c Open) string { return c.ID })),
		part.On(KindClose, l.close, part.Audited("delete", about, func(c Close) string { return c.ID })),
		part.On(KindMove, l.move, part.Unaudited("says what was written")),
	}
}

func (l *Lake) open(e *part.Entry, c Open) (part.Nothing, error) {
	if l.state.ID != "" && l.state.ID != c.ID {
		return part.Nothing{}, decision.Errorf(decision.KindConflict, "the cluster has the lake %s", l.state.ID)
	}
	if l.state.ID == "" {
		l.state.ID, l.state.Written = c.ID, e.At // the lag begins now
	}
	return part.Nothing{}, nil
}

func (l *Lake) close(_ *part.Entry, c Close) (part.Nothing, error) {
	if l.state.ID == c.ID {
		l.state = State{Sequence: l.state.Sequence}
	}
	return part.Nothing{}, nil
}

// LevelWritten is the level of the log from which Written may go back. Before, a clock that was
// ahead hid all lag until its date.
const LevelWritten = 18

// LevelRevision is the level of the log from which the lake has revisions.
const LevelRevision = 18

func (l *Lake) move(e *part.Entry, c Move) (part.Nothing, error) {
	if l.state.ID != c.ID {
		return part.Nothing{}, decision.Errorf(decision.KindConflict, "the cluster has another lake by now")
	}
	if c.Written > l.state.Written || c.Written != 0 && e.Level >= LevelWritten {
		l.state.Written = c.Written
	}
	l.state.Revision = max(l.state.Revision, c.Revision)
	for _, m := range c.Completed {
		i, found := l.state.find(m.Tenant)
		if l.state.Position(m.Tenant).Through != m.From {
			continue
		}
		p := Position{Tenant: m.Tenant, TenantID: m.TenantID, Through: m.Through, At: e.At}
		l.state.Positions = slices.Clone(l.state.Positions) // readers have the old ones
		if found {
			l.state.Positions[i] = p
		} else {
			l.state.Positions = slices.Insert(l.state.Positions, i, p)
		}
	}
	for _, done := range c.Removed {
		l.state.Removals = slices.DeleteFunc(slices.Clone(l.state.Removals), func(r Removal) bool {
			return r.TenantID == done.TenantID && r.Sequence <= done.Through
		})
	}
	return part.Nothing{}, nil
}

// Remove implements part.Copier.
func (l *Lake) Remove(e *part.Entry, tenantID, customerID, importID string) error {
	if l.state.ID == "" {
		return nil
	}
	if customerID != "" && len(l.state.Removals) >= MaxRemovals {
		return decision.Errorf(decision.KindUnavailable, "%d customers wait to be erased from the lake (--lake), which cannot be written: see praetor_lake_lag_seconds", MaxRemovals)
	}
	if customerID != "" && e.Level >= levelShares && len(l.state.Removals) >= MaxRemovals-reserved && l.state.hasMany(tenantID) {
		return decision.Errorf(decision.KindUnavailable, "too many customers of this tenant wait to be erased from the lake; try again later")
	}
	l.state.Sequence++
	// Readers have a shorter slice of the same memory.
	l.state.Removals = append(l.state.Removals, Removal{
		Sequence: l.state.Sequence, TenantID: tenantID, CustomerID: customerID, ImportID: importID, Before: e.Head().Index, At: e.At,
	})
	return nil
}

// Adopt implements part.Part. The other cluster has a lake of its own, so none of the tenant's
// history is in this one.
func (l *Lake) Adopt(part.Part, string, uint8) {}

// DropTenant implements part.Part.
func (l *Lake) DropTenant(id string) {
	l.state.Positions = slices.DeleteFunc(slices.Clone(l.state.Positions), func(p Position) bool { return p.TenantID == id })
}

func (s *State) find(tenant uint32) (i int, found bool) {
	return slices.BinarySearchFunc(s.Positions, tenant, func(p Position, tenant uint32) int { return cmp.Compare(p.Tenant, tenant) })
}

// Position returns a tenant's.
func (s *State) Position(tenant uint32) Position {
	if i, found := s.find(tenant); found {
		return s.Positions[i]
	}
	return Position{}
}

// Has returns the log index up to which complete files have a tenant's history, or without
// a lake the greatest there is. It is for the goroutine that applies the log.
func (l *Lake) Has(tenant uint32) uint64 {
	if l.state.ID == "" {
		return math.MaxUint64
	}
	return l.state.Position(tenant).Through
}

// Capture implements part.Part.
func (l *Lake) Capture() func() ([]byte, error) {
	s := l.state
	return func() ([]byte, error) {
		if s.Sequence == 0 && s.ID == "" {
			return nil, nil
		}
		return stored.Marshal(&s)
	}
}

// Restore implements part.Part.
func (l *Lake) Restore(form string) error {
	if form == "" {
		return nil
	}
	if err := json.Unmarshal([]byte(form), &l.state); err != nil {
		return fmt.Errorf("lake: read the state: %w", err)
	}
	return nil
}

// Publish implements part.Part.
func (l *Lake) Publish() {
	s := l.state
	l.published.Store(&s)
}

// Metrics implements part.Measured.
func (l *Lake) Metrics(func(string) event.View) []part.Metric {
	s, now := l.State(), decision.TimeOf(time.Now())
	lag, oldest := decision.Time(0), now
	if s.ID != "" {
		lag = now - s.Written
	}
	if len(s.Removals) > 0 {
		oldest = s.Removals[0].At
	}
	return []part.Metric{
		{Name: "lake_lag_seconds", Help: "Age of what the lake has last: how long ago everything recorded was in it; 0: there is no lake.", Value: int(max(lag, 0) / 1000)},
		{Name: "lake_removals", Help: "Customers, imports and tenants that are still to be removed from the lake.", Value: len(s.Removals)},
		{Name: "lake_removal_age_seconds", Help: "How long ago the oldest of them was asked for.", Value: int(max(now-oldest, 0) / 1000)},
	}
}

// State returns the published state, for any goroutine.
func (l *Lake) State() *State { return l.published.Load() }

// Leaving reports whether files of a tenant that was deleted are still to be removed: one of
// the same name waits for that.
func (s *State) Leaving(tenantID string) bool {
	return slices.ContainsFunc(s.Removals, func(r Removal) bool { return r.TenantID == tenantID && r.CustomerID == "" && r.ImportID == "" })
}
