package training

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/modelconfig"
	"github.com/praetor-engine/praetor/internal/trace"
)

// MinTrainingInteractions is how many interactions a tenant needs before any of
// its models can be trained.
const MinTrainingInteractions = 50

// memoryPart is the part of the node's memory that is learn.TrainOptions.Memory.
const memoryPart = 8

// ReasonInsufficientData refines the error of a training without enough rows.
const ReasonInsufficientData = jobs.ReasonInsufficientData

// Train trains a model on the tenant's history and waits for it.
func (s *Training) Train(ctx context.Context, w core.Write, id string) (jobs.Result, core.Receipt, error) {
	return s.TrainOn(ctx, w, id, nil)
}

// TrainOn is Train on a period of the lake; nil: on the history.
func (s *Training) TrainOn(ctx context.Context, w core.Write, id string, on *lakes.Period) (jobs.Result, core.Receipt, error) {
	j, err := s.submit(ctx, w, id, jobs.TriggerRequest, on)
	if err != nil {
		return jobs.Result{}, core.Receipt{}, err
	}
	select {
	case <-j.Done:
		return j.Result, j.Receipt, j.Err
	case <-ctx.Done():
		return jobs.Result{}, core.Receipt{}, &decision.Error{
			Kind: decision.KindUnavailable, Msg: "the training did not end in time; it goes on as job " + j.ID, Err: ctx.Err(),
		}
	}
}

// Start starts a training in the background, on a period of the lake or, with nil, on the
// history.
func (s *Training) Start(ctx context.Context, w core.Write, id string, on *lakes.Period) (api.Job, error) {
	j, err := s.submit(ctx, w, id, jobs.TriggerRequest, on)
	if err != nil {
		return api.Job{}, err
	}
	return j.Snapshot(), nil
}

// submitDue is submit for a training that no client asked for. It counts as failed if it cannot
// start, unless the queue is full or the model is being trained already.
func (s *Training) submitDue(ctx context.Context, w core.Write, id, trigger string) (*jobs.Job, error) {
	j, err := s.submit(ctx, w, id, trigger, nil)
	if kind := decision.KindOf(err); kind != decision.KindUnavailable && kind != decision.KindConflict {
		s.jobs.CountFailure(trigger, err)
	}
	return j, err
}

// submit checks that a model can be trained and queues its training.
func (s *Training) submit(ctx context.Context, w core.Write, id, trigger string, on *lakes.Period) (*jobs.Job, error) {
	// What was recorded through other nodes counts too, also by when it is enough.
	if err := s.Barrier(ctx); err != nil {
		return nil, err
	}
	mr, err := s.Machine.Directory.Find(w.Principal.TenantID, id)
	if err != nil {
		return nil, err
	}
	m := &mr.Record().Model
	if s.trainer(m.ModelType) == nil {
		return nil, decision.Errorf(decision.KindBadRequest, "a model of type %s cannot be trained", m.ModelType)
	}
	if on == nil {
		if err := enough(s.Machine.History.Count(mr.Ordinal)); err != nil {
			return nil, err
		}
	}
	if err := s.Memory.Fits(mr.TenantID, 0); err != nil {
		return nil, err
	}
	if err := s.jobs.TrainedElsewhere(ctx, mr.TenantID, id); err != nil {
		return nil, err
	}
	return s.jobs.StartFor(&w, mr.TenantID, id, trigger, func(job context.Context, j *jobs.Job) error {
		err := jobs.Cause(job, s.train(trace.Carry(job, ctx), w, mr, j, trigger, on))
		if err != nil && trigger != jobs.TriggerRequest && !errors.Is(job.Err(), context.Canceled) { // no client waits for it, and it was not cancelled
			s.Log.Warn().Err(err).Str("tenant", mr.TenantID).Str("model", id).Str("job", j.ID).Str("trigger", trigger).
				Msg("a training failed; the model stays as it was")
		}
		return err
	})
}

// enough refuses a training without enough interactions.
func enough(n int64) error {
	if n >= MinTrainingInteractions {
		return nil
	}
	return &decision.Error{
		Kind: decision.KindUnprocessable, Reason: ReasonInsufficientData,
		Msg: fmt.Sprintf("training needs at least %d interactions, the tenant has %d", MinTrainingInteractions, n),
	}
}

// train fits the model outside of its actor and proposes the result.
func (s *Training) train(ctx context.Context, w core.Write, mr *machine.Model, j *jobs.Job, trigger string, on *lakes.Period) error {
	rec := mr.Record()
	spec, err := modelconfig.SpecOf(&rec.Model)
	if err != nil {
		return err
	}
	began := s.Machine.History.Applied()
	through := began
	src := &core.Source{Machine: s.Machine, TenantID: mr.TenantID, Ordinal: mr.Ordinal, ModelID: mr.ID, Spec: &spec, Through: through, At: decision.TimeOf(s.Clock()), Absent: s.Absent()}
	src.Memory = int(s.Memory.Limit / memoryPart)
	paused := pausesOf(rec, mr.Actor.Published().Evidence, spec.Reward.Silence)
	if len(paused.list) > 0 {
		src.Paused = paused.has
	}
	var data learn.Source = src
	if on != nil {
		from, err := s.lakes.Outcomes(ctx, mr.TenantID, *on)
		if err == nil {
			err = enough(int64(from.Rows))
		}
		if err != nil {
			return err
		}
		src.Outcomes, through = from.Each, from.Through
		data = lakeSource{src, from}
	} else if types.CountsProvisionally(&spec) {
		if err := src.TakeOpen(ctx, s.silence); err != nil {
			return err
		}
	}
	if src.ByCustomer, err = learn.HoldsOutCustomers(ctx, &spec, src); err != nil {
		return err
	}
	before := mr.Actor.Published().View
	t, known := types.Of(spec.Type)
	imported := known && rec.Untrained() && before != nil && !t.Stateless && !t.Learns(&spec)
	var lost []string
	if imported {
		if lost, err = checkConstraints(ctx, mr, trigger); err != nil {
			return err
		}
	}
	options := learn.TrainOptions{
		Seed: through, Progress: j.Report, PlainSets: s.Level() < command.LevelSets, Memory: src.Memory,
		Before: before, NoTerms: s.Level() < command.LevelTerms, OldCrosses: s.Level() < command.LevelCrossHash,
		NoSlopes: s.Level() < command.LevelSlopes,
	}
	trained, err := s.trainer(spec.Type)(ctx, spec, data, options)
	if err == nil && src.MixSortedTable() {
		trained, err = s.trainer(spec.Type)(ctx, spec, data, options)
	}
	if err != nil {
		return err
	}
	trained.Metrics.Warnings = slices.Concat(warnings(&spec, &trained.Metrics), trained.Metrics.Warnings, firstContactWarnings(&spec), paused.warnings(), lost)
	if s.Level() < command.LevelEvidence {
		trained.Metrics.Warnings = append(trained.Metrics.Warnings, silenceWarnings(&spec, modelconfig.EvidenceOf(&rec.Model, &spec).Blends())...)
	}
	after := sync.OnceValue(func() learn.View { return viewOf(&spec, trained.State) })
	if imported {
		if err := s.checkImported(ctx, before, after(), src, &trained.Metrics, trigger); err != nil {
			return err
		}
	}
	src.Describe(&trained.Metrics) // before a scan that may end early
	if spec.Type == decision.LogisticRegression || spec.Type == decision.OnlineLearner {
		more, err := tailWarnings(ctx, after(), src)
		if err != nil {
			return err
		}
		trained.Metrics.Warnings = append(trained.Metrics.Warnings, more...)
	}
	metrics, err := json.Marshal(trained.Metrics)
	if err != nil {
		return fmt.Errorf("engine: encode the metrics: %w", err)
	}
	install := command.InstallTraining{
		ID: mr.ID, Revision: rec.Revision, Through: through,
		State: trained.State, Metrics: metrics, SampleCount: trained.SampleCount,
	}
	if s.Level() >= command.LevelBegan {
		install.Began = began
	}
	if err := cmp.Or(s.catchUp(ctx, mr, &spec, &install), ctx.Err()); err != nil {
		return err
	}
	if err := s.Memory.Fits(mr.TenantID, 0); err != nil {
		return err
	}
	// From here on a cancel comes too late: the job says what the log says.
	m, receipt, err := core.Do[*catalogue.Model](context.WithoutCancel(ctx), s.Core, w.Header(command.KindInstallTraining), install)
	if err != nil {
		return err
	}
	j.Result = jobs.Result{Model: m, SampleCount: trained.SampleCount, Metrics: trained.Metrics}
	if receipt.Replayed { // this training's result was not installed, the first one's was
		j.Result.SampleCount = m.TrainingSamples
		if err := json.Unmarshal(m.Metrics, &j.Result.Metrics); err != nil {
			return fmt.Errorf("engine: read the first training's metrics: %w", err)
		}
	}
	j.Receipt = receipt
	return nil
}
