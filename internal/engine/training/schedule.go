package training

import (
	"cmp"
	"context"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// Retrainer starts the trainings that are due.
type Retrainer struct {
	training  *Training
	Tried     map[string]time.Time      // model → when its training was last started here
	scheduled []*machine.Model          // those with a schedule
	batches   map[*machine.Model]*batch // of those that are trained after one
	changes   uint64                    // of models, before they were looked for
}

// NewRetrainer returns a retrainer that has tried nothing yet.
func NewRetrainer(s *Training) *Retrainer {
	return &Retrainer{training: s, Tried: map[string]time.Time{}}
}

// Look starts every training that is due.
func (r *Retrainer) Look(ctx context.Context, now time.Time) {
	if changes := r.training.Machine.Directory.ModelChanges(); changes != r.changes {
		r.changes = changes
		r.find()
	}
	for _, mr := range r.scheduled {
		if r.Due(mr.Record(), now) {
			r.start(ctx, mr.ID, mr, now)
		}
	}
	for mr, b := range r.batches {
		r.afterBatch(ctx, mr, b, now)
	}
}

// find looks for the models that have a schedule, or are trained after batches.
func (r *Retrainer) find() {
	models := r.training.Machine.Directory.Models()
	for id := range r.Tried {
		if models.Get(id) == nil {
			delete(r.Tried, id)
		}
	}
	known := r.batches
	r.scheduled, r.batches = nil, map[*machine.Model]*batch{}
	for _, mr := range models.All() {
		if modelconfig.ScheduleOf(&mr.Record().Model) != nil {
			r.scheduled = append(r.scheduled, mr)
		}
		if modelconfig.TrainsAfterBatches(&mr.Record().Model) {
			r.batches[mr] = cmp.Or(known[mr], &batch{read: r.training.Machine.History.Applied()})
		}
	}
}

// clockWasAhead is how far in the future a time must be to come from a wrong clock. It delays no training.
const clockWasAhead = 2 * time.Minute

// Due reports whether a model's schedule came round since it was last trained,
// changed, or tried.
func (r *Retrainer) Due(rec *catalogue.ModelRecord, now time.Time) bool {
	if rests(rec) {
		return false
	}
	s := modelconfig.ScheduleOf(&rec.Model)
	if s == nil {
		return false
	}
	from := time.Unix(0, 0)
	for _, t := range [...]time.Time{time.UnixMilli(int64(rec.LastTrainedAt)), time.UnixMilli(int64(rec.UpdatedAt)), r.Tried[rec.ID]} {
		if t.After(from) && t.Sub(now) < clockWasAhead {
			from = t
		}
	}
	return !s.Next(from.UTC()).After(now)
}

// rests reports whether a model is paused or archived.
func rests(rec *catalogue.ModelRecord) bool {
	return rec.Status != decision.StatusActive && rec.Status != decision.StatusDraft
}

func (r *Retrainer) start(ctx context.Context, id string, mr *machine.Model, now time.Time) {
	s := r.training
	w := core.Write{
		Principal: core.Principal{TenantID: mr.TenantID, KeyName: "schedule", Role: decision.RoleEditor},
		RequestID: core.NewID("schedule"),
	}
	j, err := s.submitDue(ctx, w, id, jobs.TriggerSchedule)
	if decision.KindOf(err) == decision.KindUnavailable {
		return // the queue is full: at the next look
	}
	r.Tried[id] = now.UTC()
	if err != nil {
		s.Log.Info().Err(err).Str("tenant", mr.TenantID).Str("model", id).Msg("a scheduled training could not start")
		return
	}
	s.Log.Info().Str("tenant", mr.TenantID).Str("model", id).Str("job", j.ID).Msg("a scheduled training started")
}
