// Package erasure is the replicated list of the latest erasures. Pending and logged decisions
// are each node's own, so a snapshot does not replace them. A node that catches up by a snapshot
// finds in this list what it has to remove from them.
package erasure

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Level is the level of the log from which erasures are listed.
const Level = 9

// Max is how many erasures the list has, of all tenants. The oldest go.
const Max = 100_000

// Kind says what was erased. The numbers are in snapshots.
type Kind uint8

// The kinds.
const (
	Customer Kind = 1
	Import   Kind = 2
	Tenant   Kind = 3
)

// Subject is what was erased, without its id.
type Subject struct {
	Kind     Kind
	TenantID string
	Hash     uint64
}

// Of returns the subject with an id, which is empty for a tenant.
func Of(kind Kind, tenantID, id string) Subject { return Subject{kind, tenantID, hash.Of(id)} }

// LevelStrong is the level from which a customer has a strong hash. With that of Of, a person can choose
// an id whose erasure removes another customer's decisions.
const LevelStrong = 26

// AtLevel is Of for a new erasure at a level of the log.
func AtLevel(level uint8, kind Kind, tenantID, id string) Subject {
	if kind != Customer || level < LevelStrong {
		return Of(kind, tenantID, id)
	}
	sum := hash.Strong(id)
	return Subject{kind, tenantID, binary.BigEndian.Uint64(sum[:])}
}

// Erasure removes what there was of a subject before a log entry.
type Erasure struct {
	Subject
	Index uint64
	At    decision.Time
}

// List has erasures in the order of the log. The zero value is empty. One goroutine uses it.
type List struct {
	all    []Erasure // only appended to and cut: captures share it
	latest map[Subject]Erasure
}

// Add adds the newest erasure.
func (l *List) Add(e Erasure) {
	if l.latest == nil {
		l.latest = map[Subject]Erasure{}
	}
	if l.latest[e.Subject] == e {
		return // twice in one entry
	}
	if len(l.all) == Max {
		if oldest := l.all[0]; l.latest[oldest.Subject] == oldest {
			delete(l.latest, oldest.Subject)
		}
		l.all = l.all[1:]
	}
	e.TenantID = strings.Clone(e.TenantID)
	l.all, l.latest[e.Subject] = append(l.all, e), e
}

// After returns the erasures after a log entry. The caller must not change them.
func (l *List) After(index uint64) []Erasure {
	if i := slices.IndexFunc(l.all, func(e Erasure) bool { return e.Index > index }); i >= 0 {
		return l.all[i:]
	}
	return nil
}

// Latest returns the last erasure of an id.
func (l *List) Latest(kind Kind, tenantID, id string) (Erasure, bool) {
	e, ok := l.latest[AtLevel(LevelStrong, kind, tenantID, id)]
	if !ok {
		e, ok = l.latest[Of(kind, tenantID, id)]
	}
	return e, ok
}

// CheckTraining refuses a training that began at a log index, and may have read an import that is undone. 0 is not checked.
func (l *List) CheckTraining(tenantID string, began uint64) error {
	if began > 0 && slices.ContainsFunc(l.After(began), func(e Erasure) bool { return e.Kind == Import && e.TenantID == tenantID }) {
		return decision.Errorf(decision.KindConflict, "an import was undone while the model was trained; the result was discarded: train it again")
	}
	return nil
}

// HasDecision reports whether a decision made at a time was erased with its customer. The list
// has the times of Clock.Bound. A decision from after now is older than a setting of the clock.
func (l *List) HasDecision(tenantID, customerID string, at, now decision.Time) bool {
	e, ok := l.Latest(Customer, tenantID, customerID)
	return ok && (at <= e.At || at > now)
}

// HasJoined reports whether an outcome has taken data from a decision that is erased, or repeats an
// outcome that is undone. window returns the decision's reward window, or 0.
func (l *List) HasJoined(tenantID string, o *decision.Outcome, window func() decision.Time) bool {
	if len(l.all) == 0 || !o.Joined {
		return false
	}
	if o.Original != nil && o.ImportID != "" && o.Original.ID.Index < l.latest[Of(Import, tenantID, o.ImportID)].Index {
		return true
	}
	e, ok := l.Latest(Customer, tenantID, o.CustomerID)
	if !ok {
		return false
	}
	id, dated := decision.ParseDecisionID(o.DecisionID)
	second := decision.Time(id.Seconds) * 1000
	switch {
	case o.Counted != nil:
		return decision.Time(o.Counted.At) <= e.At
	case o.Decided != 0:
		return o.Decided <= e.At
	case o.Provisional:
		return decision.Time(o.At) <= e.At
	case dated && second/1000 != e.At/1000:
		return second < e.At
	}
	return o.Type == decision.NoResponse && decision.Time(o.At)-window() <= e.At
}

// Capture takes the list by reference. What it returns appends it later, on any goroutine.
func (l *List) Capture() func(b []byte) []byte {
	all := l.all
	return func(b []byte) []byte { return Append(b, all...) }
}

// Append encodes erasures: of each the kind, tenant, hash, index and time.
func Append(b []byte, all ...Erasure) []byte {
	for _, e := range all {
		b = wire.AppendString(wire.AppendUvarint(b, uint64(e.Kind)), e.TenantID)
		b = wire.AppendVarint(wire.AppendUvarint(wire.AppendUvarint(b, e.Hash), e.Index), int64(e.At))
	}
	return b
}

// Read reads what Append wrote.
func Read(form string) (*List, error) {
	l, r := &List{}, wire.NewReader(form)
	for r.Err() == nil && r.Offset() < len(form) {
		kind := r.Uvarint()
		if kind < uint64(Customer) || kind > uint64(Tenant) {
			r.Fail("erasure of kind %d", kind)
		}
		l.Add(Erasure{Subject{Kind(kind), r.String(), r.Uvarint()}, r.Uvarint(), decision.Time(r.Varint())})
	}
	return l, r.Close()
}
