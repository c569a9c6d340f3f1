package catalogue

import (
	"cmp"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Place says where a tenant is that moves from one cluster to another. Writes wait while it is
// between them; scores go on.
type Place string

// The places of a tenant. Most are Home.
const (
	Home     Place = ""
	Copying  Place = "copying"  // here, and being copied: what was recorded must not change
	Leaving  Place = "leaving"  // here; writes wait
	Left     Place = "left"     // in the other cluster as soon as that takes writes
	Arriving Place = "arriving" // incomplete
	Entering Place = "entering" // complete; writes wait until the other cluster has let go
)

// Move is what only a tenant has that moves.
type Move struct {
	Place Place `json:"place,omitempty" since:"6"`
	// Until is when a tenant is Home again that is Copying or Leaving, by the clock that measures
	// lifetimes: who moves it may be gone.
	Until decision.Time `json:"until,omitempty" since:"6"`
	// Attempt names the last attempt to move the tenant. Steps of any other are refused. It stays
	// when the tenant is Home: it proves to the old cluster that its copy is not the last one.
	Attempt string `json:"attempt,omitempty" since:"8"`
	// WaitsSince is when the writes began to wait of a tenant that is Leaving or has Left.
	WaitsSince decision.Time `json:"waitsSince,omitempty" since:"14"`
}

// levelWaitsSince is the level of the log from which a move has that time.
const levelWaitsSince = 14

// Step returns the move after a step at a time, without a lease.
func (m *Move) Step(to Place, attempt string, at decision.Time, level uint8) Move {
	next := Move{Place: to, Attempt: attempt}
	if level >= levelWaitsSince && (to == Leaving || to == Left) {
		next.WaitsSince = cmp.Or(m.WaitsSince, at)
	}
	return next
}

// At returns the place at a time.
func (m *Move) At(steady decision.Time) Place {
	if m.Until != 0 && steady >= m.Until {
		return Home
	}
	return m.Place
}

// from lists from where a tenant may come to a place.
var from = map[Place][]Place{
	Copying:  {Home, Copying},
	Leaving:  {Copying, Leaving},
	Left:     {Leaving, Left},
	Entering: {Arriving},
	Home:     {Home, Copying, Leaving, Left, Entering},
}

// CheckStep returns why an attempt cannot take the tenant to a place. Copying begins an attempt,
// and ends the one before unless the tenant has left.
func (m *Move) CheckStep(to Place, attempt string, steady decision.Time) error {
	if to != Copying {
		if err := m.checkAttempt(attempt); err != nil {
			return err
		}
	}
	at := m.At(steady)
	if slices.Contains(from[to], at) || to == Copying && at == Leaving && attempt != "" {
		return nil
	}
	return decision.Errorf(decision.KindConflict, "the tenant is %q and cannot become %q", at, to)
}

// checkAttempt refuses every attempt but the tenant's last one.
func (m *Move) checkAttempt(attempt string) error {
	if attempt != m.Attempt {
		return decision.Errorf(decision.KindConflict, "another move has taken over: the tenant's attempt is %q, got %q", m.Attempt, attempt)
	}
	return nil
}

// CheckDiscard returns why an attempt cannot delete this copy of the tenant.
func (m *Move) CheckDiscard(attempt string, steady decision.Time) error {
	if at := m.At(steady); at != Arriving && at != Entering && at != Left {
		return decision.Errorf(decision.KindConflict, "the tenant is %q in this cluster, so a move cannot delete it", cmp.Or(at, "home"))
	}
	return m.checkAttempt(attempt)
}

// Origin is what a tenant has from the cluster that it came from.
type Origin struct {
	// Pepper is the secret under which the hashes of its keys are made; empty: the cluster's.
	Pepper string `json:"pepper,omitempty" since:"6"`
	// Number takes the place of the tenant's in the hashes of idempotency keys; 0: its own.
	Number uint32 `json:"number,omitempty" since:"6"`
}

// KeyNumber is the tenant's number in the hashes of idempotency keys.
func (t *Tenant) KeyNumber() uint32 {
	if t.Origin.Number != 0 {
		return t.Origin.Number
	}
	return t.Ordinal
}

// SetMove says where a tenant is.
func (c *Catalogue) SetMove(id string, m Move) (Tenant, error) {
	t, err := c.tenant(id)
	if err != nil {
		return Tenant{}, err
	}
	t.Move = m
	return t.Tenant, nil
}

// Arrival is the catalogue that a tenant brings from another cluster, before it is adopted.
type Arrival struct{ From *Catalogue }

// AuditLoss returns the share of the tenant's audit log that the settings would drop.
func (a Arrival) AuditLoss(s *Settings, steady decision.Time) (most float64) {
	for _, t := range a.From.tenants {
		most = max(most, t.audit.Loss(steady, s.auditBounds()))
	}
	return most
}

// Shift adds to the tenant's steady times.
func (a Arrival) Shift(by decision.Time) {
	for _, t := range a.From.tenants {
		t.audit.Shift(by)
		for i := range t.requests {
			t.requests[i] += by
		}
	}
}

// levelAdoptedSilence is the level from which noResponse takes the new place of its tenant, as it does in a restore.
const levelAdoptedSilence = 26

// Adopt takes a tenant of another catalogue, which is not used any more. Here it has the number
// of the one that it takes the place of.
func (c *Catalogue) Adopt(from *Catalogue, id string, m Move) Tenant {
	place, t := c.tenants[id], from.tenants[id]
	t.Origin.Number = t.KeyNumber()
	if t.Origin.Pepper == "" {
		t.Origin.Pepper = from.settings.Pepper
	}
	if t.Origin.Pepper == c.settings.Pepper {
		t.Origin.Pepper = ""
	}
	t.Ordinal, t.sequence, t.Move = place.Ordinal, place.sequence, m
	if c.settings.Level >= levelAdoptedSilence {
		t.putOutcomeType(t.outcomeTypes[decision.NoResponse].OutcomeType, t.sequence)
	}
	c.sequence = max(c.sequence, from.sequence) // what is made next is newer than all of it
	c.tenants[id] = t
	return t.Tenant
}
