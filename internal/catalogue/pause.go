package catalogue

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// LevelPauses is the level of the log from which a model stores its pauses, for its trainings.
const LevelPauses = 20

// maxPauses is how many pauses a model stores: those that began last.
const maxPauses = 100

// Pause is a time in which a model learned nothing of an offer, a category, a channel, or all.
type Pause struct {
	Scope   string `json:"scope"` // an evidence.Scope
	ScopeID string `json:"scopeId,omitempty"`
	From    Moment `json:"from"`
	To      Moment `json:"to,omitzero"` // zero: it was not resumed
}

// Moment is the index and the time of a log entry.
type Moment struct {
	Index uint64        `json:"index"`
	At    decision.Time `json:"at"`
}

// Open reports whether the pause was not resumed. It may have ended with the model's evidence.
func (p *Pause) Open() bool { return p.To == Moment{} }

// SetPaused stores the begin or the end of a pause.
func (c *Catalogue) SetPaused(tenantID, id, scope, scopeID string, paused bool, now Moment) (*ModelRecord, error) {
	t, old, err := c.find(tenantID, id)
	if err != nil || c.settings.Level < LevelPauses {
		return old, err
	}
	m := old.copy(old.UpdatedAt)
	open := func(p Pause) bool { return p.Open() && p.Scope == scope && p.ScopeID == scopeID }
	if paused {
		m.Pauses = append(slices.DeleteFunc(m.Pauses, open), Pause{Scope: scope, ScopeID: scopeID, From: now})
		m.Pauses = m.Pauses[max(len(m.Pauses)-maxPauses, 0):]
	} else if i := slices.IndexFunc(m.Pauses, open); i >= 0 {
		m.Pauses[i].To = now
	}
	t.models[id] = m
	return m, nil
}
