package monitoring

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/training"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/monitor"
)

// DefaultInterval is how often a node replicates what it learned
// of the scores that it served.
const DefaultInterval = time.Minute

// Report is what a model did since it serves.
type Report struct {
	ModelKey  string             `json:"modelKey"`
	ModelType decision.ModelType `json:"modelType"`
	monitor.Report
	Bandit *monitor.Bandit `json:"bandit"` // null: not a bandit
}

// MaxDays is how many days a report may have.
const MaxDays = monitor.KeptDays

// Report reports on a model's last days, up to now.
func (s *Monitoring) Report(tenant, id string, days int, now decision.Time) (Report, error) {
	mr, err := s.Machine.Directory.Find(tenant, id)
	if err != nil {
		return Report{}, err
	}
	if days < 1 || days > MaxDays {
		return Report{}, decision.Invalid("days", "must be 1 to %d, got %d", MaxDays, days)
	}
	m := &mr.Record().Model
	life := s.Machine.Monitor.Life(tenant, id)
	r := Report{ModelKey: m.Key, ModelType: m.ModelType, Report: life.Report(id, days, s.broken(mr, life, now), now)}
	if p := policyOf(mr, now); p != nil {
		r.Bandit = life.Bandit(p, now)
	}
	if m.ModelType == decision.EpsilonGreedy { // its scores are random numbers when it explores
		r.Total.LogLoss = nil
		for i := range r.Days {
			r.Days[i].LogLoss = nil
		}
	}
	return r, nil
}

// ReportAll reports on the last days of all models of a tenant, by family and key.
func (s *Monitoring) ReportAll(tenant string, days int, now decision.Time) ([]api.ModelFigures, error) {
	if _, err := s.Machine.Directory.Tenant(tenant); err != nil {
		return nil, err
	}
	if days < 1 || days > MaxDays {
		return nil, decision.Invalid("days", "must be 1 to %d, got %d", MaxDays, days)
	}
	all := []api.ModelFigures{}
	lives := s.Machine.Monitor.Tenant(tenant)
	for id, mr := range s.Machine.Directory.Models().All() {
		if mr.TenantID != tenant {
			continue
		}
		m := &mr.Record().Model
		all = append(all, api.ModelFigures{
			ModelID: id, ModelKey: m.Key, Name: m.Name, ModelType: m.ModelType, Family: m.Family, Status: m.Status, RegistryStatus: m.RegistryStatus,
			Fault: s.registry.Fault(tenant, id), LastTrainedAt: m.LastTrainedAt, ModelLine: lives[id].Line(days, now),
		})
	}
	slices.SortFunc(all, func(a, b api.ModelFigures) int {
		return cmp.Or(strings.Compare(a.Family, b.Family), strings.Compare(a.ModelKey, b.ModelKey))
	})
	return all, nil
}

// ServedScores replicates what this node learned of the scores that it served. What was
// sent is sent again until it is known to be in the log, which takes it once, by its key.
type ServedScores struct {
	*core.Core
	recorder *monitor.Recorder // nil: scores are not monitored
	boot     string            // differs from those of earlier processes
	sent     int
	unsent   []parcel
	Lost     atomic.Uint64
}

// parcel is what one command brings.
type parcel struct {
	key    string
	deltas []monitor.Delta
}

// The bounds of what is replicated: deltas in a command, and parcels that wait for a
// quorum, hours of them.
const (
	deltasInParcel = 100
	maxParcels     = 1000
)

func newServedScores(on *core.Core, r *monitor.Recorder) *ServedScores {
	return &ServedScores{Core: on, recorder: r, boot: core.NewID("boot")}
}

// Replicate replicates what was learned up to now.
func (t *ServedScores) Replicate(ctx context.Context, now decision.Time) {
	if t.recorder == nil {
		return
	}
	deltas := t.recorder.Take(now)
	for i := range deltas {
		if t.Level() < monitor.LevelFallbacks {
			deltas[i].Decisions, deltas[i].Degraded = 0, 0
		}
		if t.Level() < monitor.LevelReturns {
			deltas[i].Returns = 0
		}
	}
	for part := range slices.Chunk(deltas, deltasInParcel) {
		t.sent++
		t.unsent = append(t.unsent, parcel{fmt.Sprintf("%s/%d", t.boot, t.sent), part})
	}
	if over := len(t.unsent) - maxParcels; over > 0 {
		t.Lost.Add(uint64(over))
		t.unsent = slices.Delete(t.unsent, 0, over)
	}
	for len(t.unsent) > 0 {
		p := &t.unsent[0]
		h := &command.Header{Kind: command.KindObserve, IdempotencyKey: p.key}
		if _, _, err := core.Do[machine.Nothing](ctx, t.Core, h, command.ServedScores{Deltas: p.deltas}); err != nil {
			t.Log.Debug().Err(err).Int("waiting", len(t.unsent)).Msg("what this node learned of served scores waits to be replicated")
			return
		}
		t.unsent = slices.Delete(t.unsent, 0, 1)
	}
}

// driftsEvery is how old the drifts of a model's inputs may be.
const driftsEvery = decision.Time(24 * time.Hour / time.Millisecond)

// MeasureDrifts measures every trained model that got a response since it was last
// measured, a day ago or more.
func (s *Monitoring) MeasureDrifts(ctx context.Context, now decision.Time) {
	for id, mr := range s.Machine.Directory.Models().All() {
		if ctx.Err() != nil || !s.Leads() || s.Ready() != nil {
			return
		}
		rec := mr.Record()
		life := s.Machine.Monitor.Life(mr.TenantID, id)
		if rec.StateTrainedAt() == 0 || !rec.Status.Scores() || life == nil || now-life.DriftsAt < driftsEvery || life.LastResponse <= life.DriftsAt {
			continue
		}
		if err := s.measureDrift(ctx, mr); err != nil && ctx.Err() == nil {
			s.Log.Warn().Err(err).Str("tenant", mr.TenantID).Str("model", id).Msg("the drift of a model's inputs could not be measured")
		}
	}
}

func (s *Monitoring) measureDrift(ctx context.Context, mr *machine.Model) error {
	report, err := s.training.Predictors(ctx, mr.TenantID, mr.ID, training.PredictorOptions{})
	if err != nil {
		return err
	}
	drifts := []monitor.Drift{}
	for i := range report.Predictors {
		// The model chooses the offers: that they shift is its work, not a drift.
		if p := &report.Predictors[i]; p.PSI != nil && !p.OfOffer {
			drifts = append(drifts, monitor.Drift{Field: p.Field, Member: p.Member, PSI: *p.PSI})
		}
	}
	slices.SortFunc(drifts, func(a, b monitor.Drift) int {
		return cmp.Or(cmp.Compare(b.PSI, a.PSI), strings.Compare(a.Field, b.Field), strings.Compare(a.Member, b.Member))
	})
	_, _, err = core.Do[machine.Nothing](ctx, s.Core, &command.Header{Kind: command.KindDrifted, Tenant: mr.TenantID},
		command.Drifted{ID: mr.ID, Drifts: drifts[:min(len(drifts), monitor.MaxDrifts)]})
	return err
}
