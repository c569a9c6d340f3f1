package training

import (
	"context"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// A model whose evolutionConfig says autoEvolve, and that meets after a training
// what the next rung of the ladder requires, is upgraded by the leader, once. The
// model that this makes is trained and registered as a challenger; to promote it
// is for people or experiments. Each step is derived from the replicated state, so
// a new leader goes on where the one before it ended.

// TriggerEvolution is what a job was started by when a model evolved.
const TriggerEvolution = "evolution"

// evolveRetry is the time after which a step that failed is tried again: a
// worker that is away, a training without enough outcomes.
const evolveRetry = 10 * time.Minute

// unregistered reports whether evolution made a model that nobody has given a
// standing yet.
func unregistered(rec *catalogue.ModelRecord) bool {
	return rec.Lineage.Auto && rec.RegistryStatus == decision.RegistryDraft && rec.Promotion.At == 0 &&
		(rec.Status == decision.StatusDraft || rec.Status == decision.StatusActive)
}

// Evolver takes the steps that are due.
type Evolver struct {
	training *Training
	changes  uint64                            // of models, before the last look
	seen     map[string]*catalogue.ModelRecord // as they were looked at last
	Again    map[string]time.Time              // when to look once more, changed or not
}

// NewEvolver returns an evolver that has seen nothing yet.
func NewEvolver(s *Training) *Evolver {
	return &Evolver{training: s, seen: map[string]*catalogue.ModelRecord{}, Again: map[string]time.Time{}}
}

// Look takes one step with every model that was changed since the last look.
func (v *Evolver) Look(ctx context.Context, now time.Time) {
	s := v.training
	changes := s.Machine.Directory.ModelChanges()
	if changes == v.changes && len(v.Again) == 0 {
		return
	}
	v.changes = changes
	models := s.Machine.Directory.Models()
	for id := range v.seen {
		if models.Get(id) == nil {
			delete(v.seen, id)
			delete(v.Again, id)
		}
	}
	for id, mr := range models.All() {
		rec := mr.Record()
		if rec.LastTrainedAt == 0 && !unregistered(rec) { // it has no step to take
			delete(v.Again, id)
			continue
		}
		if again, ok := v.Again[id]; v.seen[id] == rec && (!ok || now.Before(again)) {
			continue
		}
		v.seen[id] = rec
		delete(v.Again, id)
		if err := v.step(ctx, rec, now); err != nil && ctx.Err() == nil {
			v.Again[id] = now.Add(evolveRetry)
			s.Log.Info().Err(err).Str("tenant", rec.TenantID).Str("model", id).Msg("a model cannot evolve yet; it is tried again later")
		}
	}
}

// step does what is next for a model: the upgrade, the training of what it made,
// the registration of that.
func (v *Evolver) step(ctx context.Context, rec *catalogue.ModelRecord, now time.Time) error {
	s := v.training
	w := core.Write{Principal: core.Principal{TenantID: rec.TenantID, KeyName: TriggerEvolution, Role: decision.RoleAdmin}, RequestID: core.NewID("evolution")}
	if unregistered(rec) {
		if rec.LastTrainedAt != 0 {
			_, _, err := s.registry.Transition(ctx, w, rec.ID, registry.Transition{To: decision.RegistryChallenger})
			return err
		}
		v.Again[rec.ID] = now.Add(evolveRetry) // should the training fail
		_, err := s.submitDue(ctx, w, rec.ID, TriggerEvolution)
		return err
	}
	to, ok := modelconfig.EvolvesTo(rec)
	if !ok {
		return nil
	}
	m, _, err := s.UpgradeTo(ctx, w, command.UpgradeModel{ID: rec.ID, To: to, Auto: true})
	if err != nil {
		return err
	}
	s.Log.Info().Str("tenant", rec.TenantID).Str("model", rec.ID).Str("upgraded", m.Upgraded.ID).Str("type", string(to)).Msg("a model evolved")
	return nil
}
