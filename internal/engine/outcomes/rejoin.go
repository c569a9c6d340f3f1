package outcomes

import (
	"cmp"
	"context"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/pending"
)

// An outcome is recorded without its decision while the node that decided is away. That node comes back
// with its decisions and records their silence, so models would learn the noes alone. It therefore finds
// such outcomes in the history and sends them again, joined. See internal/pending/DESIGN.md.

// maxRejoins is how many outcomes are rejoined by one request to the log.
const maxRejoins = 500

// maxEarly is how long before its decision the timestamp of an outcome may be, in milliseconds. A client's
// clock may be slow, or have only seconds.
const maxEarly = 60_000

// rejoin joins the outcomes that came while this node was away. It leaves those of the waiting tenants for
// later, and adds the tenants for which it fails. It reports false if it has failed for one.
func (s *Outcomes) rejoin(ctx context.Context, waiting map[uint32]bool) (ok bool) {
	was := s.progress.Rejoined()
	through := s.Machine.History.Applied()
	unjoined := s.Machine.Unjoined.Load() > was.Index && s.pending.Stats().Decisions > 0
	if !unjoined && len(was.Tenants) == 0 {
		s.progress.SetRejoined(was, through, nil)
		return true
	}
	if s.Level() < command.LevelRejoin {
		return true // those whose windows are still open at the end of the upgrade are joined then
	}
	ok, left := true, map[uint32]uint64{}
	for _, t := range s.Machine.Directory.Tenants() {
		if _, late := was.Tenants[t.Ordinal]; !late && !unjoined {
			continue
		}
		after := was.Of(t.Ordinal)
		if !waiting[t.Ordinal] {
			if err := s.rejoinTenant(ctx, &t, after, through); err != nil && ctx.Err() == nil && decision.KindOf(err) == decision.KindInternal {
				s.Log.Warn().Err(err).Str("tenant", t.ID).Msg("outcomes that came while this node was away stay without their decisions")
			} else if err != nil {
				s.Log.Debug().Err(err).Str("tenant", t.ID).Msg("outcomes wait to be joined to their decisions")
				waiting[t.Ordinal], ok = true, false
				if ctx.Err() != nil || s.TakesWrites() != nil {
					waiting[pending.AllTenants] = true
					return false
				}
			}
		}
		if waiting[t.Ordinal] {
			left[t.Ordinal] = after
		}
	}
	s.progress.SetRejoined(was, through, left)
	return ok
}

// rejoinTenant rejoins the outcomes between two log indexes. It may be repeated: the log takes each once.
func (s *Outcomes) rejoinTenant(ctx context.Context, t *catalogue.Tenant, after, through uint64) error {
	var decisions []pending.Match
	var outcomes []*decision.Outcome
	propose := func() error {
		errs := s.proposeJoined(ctx, nil, decisions, func(i int) decision.Outcome { return rejoinOf(outcomes[i], s.Level()) })
		decisions, outcomes = decisions[:0], outcomes[:0]
		return cmp.Or(errs...)
	}
	err := s.Machine.History.ScanFrom(ctx, t.Ordinal, after, through, func(o *decision.Outcome) error {
		if m, ok := s.decisionOf(t, o); ok {
			decisions, outcomes = append(decisions, m), append(outcomes, o.Clone())
		}
		if len(outcomes) < maxRejoins {
			return nil
		}
		return propose()
	})
	if err != nil {
		return err
	}
	return propose()
}

// decisionOf returns the decision that an outcome is to be rejoined to.
func (s *Outcomes) decisionOf(t *catalogue.Tenant, o *decision.Outcome) (m pending.Match, ok bool) {
	d := &s.Machine.Directory
	// A limited key must name a model of its families, so the family stands for the key's scope.
	if !o.MayRejoin(s.Level()) || o.Family != "" && !d.SilentFamilies().Has(t.ID, o.Family) {
		return m, false
	}
	m = s.pending.Seek(t.Ordinal, t.ID, &pending.Question{ID: o.DecisionID, OfferID: o.OfferID, CustomerID: o.CustomerID, ModelID: o.ModelID, Family: o.Family})
	if m.ID == "" || m.Ambiguous || o.Family != "" && o.Family != m.Family || !d.SilentFamilies().Has(t.ID, m.Family) {
		return m, false
	}
	age := decision.Time(o.At) - m.At
	if mr := d.Models().Get(m.ModelID); mr != nil && age > d.SilentFamilies().Window(mr.ID, mr.Actor.Published().Spec) {
		return m, false
	}
	return m, age >= -maxEarly || o.Lost() // a client may have used its id before
}

// rejoinOf returns a recorded outcome as it is sent again, before its decision completes it.
func rejoinOf(recorded *decision.Outcome, level uint8) decision.Outcome {
	o := *recorded
	o.IdempotencyKey = ""
	o.Original = &decision.Original{
		ID: o.ID, ModelID: o.ModelID, OfferID: o.OfferID, CategoryID: o.CategoryID, ChannelID: o.ChannelID,
		Class: o.Class, ByContact: o.ByContact, Shown: o.Shown, Before: o.Before, Earlier: o.Earlier,
	}
	if r := o.Original; level >= decision.LevelWhole {
		r.Whole, r.Family, r.Attributes, r.OfferAttributes = true, o.Family, o.Attributes, o.OfferAttributes
	}
	return o
}
