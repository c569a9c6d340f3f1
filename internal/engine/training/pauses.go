package training

import (
	"fmt"
	"slices"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
)

// pauses are the times whose outcomes a training leaves out, as the live model did.
type pauses struct {
	list     []catalogue.Pause
	unknown  int // scopes that are paused since a time that is not stored
	evidence *evidence.View
	silence  bool // the model learns from it
}

func pausesOf(rec *catalogue.ModelRecord, view *evidence.View, silence bool) *pauses {
	if view == nil { // the model has a fault
		view = evidence.New(evidence.Config{}).Publish()
	}
	ps := &pauses{evidence: view, silence: silence}
	paused := map[evidence.Scope][]string{}
	for _, scope := range []evidence.Scope{evidence.ScopeOffer, evidence.ScopeCategory, evidence.ScopeChannel, evidence.ScopeGlobal} {
		paused[scope] = view.Paused(scope)
		ps.unknown += len(paused[scope])
	}
	for _, p := range rec.Pauses {
		if p.Open() {
			if !slices.Contains(paused[evidence.Scope(p.Scope)], p.ScopeID) {
				continue
			}
			ps.unknown--
		}
		ps.list = append(ps.list, p)
	}
	return ps
}

// has reports whether an outcome is of a pause.
func (ps *pauses) has(o *decision.Outcome) bool {
	for i := range ps.list {
		if p := &ps.list[i]; ps.scopeID(evidence.Scope(p.Scope), o) == p.ScopeID && ps.during(p, o) {
			return true
		}
	}
	return false
}

func (ps *pauses) scopeID(scope evidence.Scope, o *decision.Outcome) string {
	switch scope {
	case evidence.ScopeOffer:
		return o.OfferID
	case evidence.ScopeChannel:
		return o.ChannelID
	case evidence.ScopeCategory:
		if o.CategoryID == "" {
			return ps.evidence.Category(o.OfferID)
		}
		return o.CategoryID
	}
	return ""
}

// during goes by the second of the decision where silence counts: that is recorded much later than a success.
func (ps *pauses) during(p *catalogue.Pause, o *decision.Outcome) bool {
	if second, ok := o.DecidedAt(); ok && ps.silence {
		return second+1000 > p.From.At && (p.Open() || second <= p.To.At)
	}
	return o.ID.Index >= p.From.Index && (p.Open() || o.ID.Index <= p.To.Index)
}

// warnings name the pauses that the training could not follow, and a pause of everything.
func (ps *pauses) warnings() []string {
	if ps.unknown > 0 {
		return []string{fmt.Sprintf("the training could not leave out the outcomes of %d pauses of learning; if they mislead the model, restore its previous version", ps.unknown)}
	}
	if slices.ContainsFunc(ps.list, func(p catalogue.Pause) bool { return p.Open() && p.ScopeID == "" }) {
		return []string{"all learning of this model is paused, so the training left out every outcome since then"}
	}
	return nil
}
