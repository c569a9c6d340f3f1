package optimizations

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/engine/warehouses"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// A training of an optimization's model is two commands with the work between them.
// The first marks the model as in training on every node, so that no other begins
// next to it, and takes what was observed as of its place in the log. The second
// brings the result, and counts only while the mark is the first one's: a model that
// was deleted meanwhile discards it. Serving goes on with the old table until then.

// Train trains an optimization's model and waits for it.
func (s *Optimizations) Train(ctx context.Context, w core.Write, id string, bias map[string]float64) (*optimization.Model, core.Receipt, error) {
	// What was recorded through other nodes counts too.
	if err := s.Barrier(ctx); err != nil {
		return nil, core.Receipt{}, err
	}
	return s.train(ctx, w, id, jobs.TriggerRequest, bias)
}

func (s *Optimizations) train(ctx context.Context, w core.Write, id, trigger string, bias map[string]float64) (*optimization.Model, core.Receipt, error) {
	d, err := s.Model(w.Principal.TenantID, id)
	if err != nil {
		return nil, core.Receipt{}, err
	}
	if d.Model.Status == optimization.ModelArchived {
		return nil, core.Receipt{}, decision.Errorf(decision.KindConflict, "the model is archived")
	}
	rt, err := s.Machine.Directory.Optimization(w.Principal.TenantID, d.ID)
	if err != nil {
		return nil, core.Receipt{}, err
	}
	t := &training{optimizations: s, rt: rt, write: w, modelID: id, bias: bias}
	t.write.IdempotencyKey = "" // the job has it: the commands of a training are several
	if t.options.Bias, err = posterior.ParseBias(rt.Plan.Space, bias); err != nil {
		return nil, core.Receipt{}, err
	}
	j, err := s.jobs.StartFor(&w, rt.TenantID, id, trigger, t.run)
	if err != nil {
		return nil, core.Receipt{}, err
	}
	select {
	case <-j.Done:
		trained, _ := j.Result.Optimization.(*optimization.Model) // nil after a failure
		return trained, j.Receipt, j.Err
	case <-ctx.Done():
		return nil, core.Receipt{}, &decision.Error{
			Kind: decision.KindUnavailable, Msg: "the training did not end in time; it goes on as job " + j.ID, Err: ctx.Err(),
		}
	}
}

// training is one training.
type training struct {
	optimizations *Optimizations
	rt            *machine.Optimization
	write         core.Write
	modelID       string
	bias          map[string]float64
	options       posterior.Options
}

func (t *training) run(ctx context.Context, j *jobs.Job) error {
	begun, _, err := core.Do[*machine.BegunTraining](ctx, t.optimizations.Core, t.write.Header(command.KindBeginOptimizationTraining), command.BeginOptimizationTraining{
		ModelID: t.modelID, Node: t.optimizations.NodeID,
	})
	if err != nil {
		return err
	}
	j.Report(0.1)
	result, err := t.learn(ctx, j, begun)
	if err != nil {
		t.abandon(begun.Model.Run, jobs.Cause(ctx, err))
		return err
	}
	result.ModelID, result.Run = t.modelID, begun.Model.Run
	// From here on a cancel comes too late: the job says what the log says.
	j.Result.Optimization, j.Receipt, err = core.Do[*optimization.Model](context.WithoutCancel(ctx), t.optimizations.Core, t.write.Header(command.KindInstallOptimizationTraining), result)
	return err
}

// learn does the work: nothing of it is known to anyone until it is done.
func (t *training) learn(ctx context.Context, j *jobs.Job, begun *machine.BegunTraining) (*command.InstallOptimizationTraining, error) {
	table, seen, source, err := t.observations(ctx, j, begun)
	if err != nil {
		return nil, err
	}
	if table.Exposures() == 0 {
		return nil, errNoObservations(&table.Reading)
	}
	plan := t.rt.Plan
	t.options.Seed, t.options.Weighted = begun.Model.Run, table.Weighted()
	t.options.WinnerByChance = t.optimizations.Node.Level() < command.LevelWinner
	trained, err := posterior.Train(ctx, plan.Space, plan.Model, plan.Reward, table.Observed(), t.options)
	if err != nil {
		return nil, err
	}
	arms, lift := optimization.ArmsOf(table), table.Lift(t.rt.Record().HoldoutPercentage)
	summary := optimization.Summary{
		VariantsCount: len(plan.Space.Allowed()), Exposures: trained.Exposures(), Seen: seen,
		Historic: trained.HistoricReward(), Expected: trained.ExpectedReward(), Bias: t.bias, Confidence: optimization.Confidence(&lift), Source: source,
	}
	corrected := lift.Known && lift != factorial.MeasureLift(arms.Treated, arms.Holdout, plan.Rules.Numeric)
	if source != "" && (len(t.rt.Record().Periods) > 0 || corrected && t.optimizations.Node.Level() >= command.LevelReading) {
		summary.Stratified = &lift
	}
	if source != "" && t.optimizations.Node.Level() >= command.LevelReading {
		reading, early := table.Reading, table.Early()
		summary.Reading, summary.Early = &reading, &early
	}
	summary.Provisional = source != "" && t.optimizations.Node.Level() >= command.LevelProvisional && plan.Provisional(trained, table)
	for _, warning := range table.Reading.Warnings {
		t.optimizations.Log.Warn().Str("tenant", t.rt.TenantID).Str("model", t.modelID).Str("warning", warning).Msg("a training may have misread its warehouse")
	}
	if lift.Known {
		summary.Lift = &lift.Percent
	}
	return &command.InstallOptimizationTraining{State: trained.Append(nil), Arms: arms, Summary: summary}, nil
}

// observations returns what there is to learn from: what the engine observed as of
// the mark, or what the tenant's warehouse has, which is the source then. seen is of
// the engine in any case.
func (t *training) observations(ctx context.Context, j *jobs.Job, begun *machine.BegunTraining) (table *attribution.Table, seen uint64, from string, err error) {
	select {
	case o := <-begun.Observed:
		table, seen, err = o.Table, o.Seen, o.Err
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return nil, 0, "", err
	}
	source, ok, err := t.optimizations.warehouses.Source(t.rt.TenantID)
	if err != nil || !ok {
		return table, seen, "", err
	}
	if t.optimizations.warehouses.IsServer(t.rt.TenantID) {
		t.optimizations.jobs.StepAside(j)
	}
	table, err = source.Observations(ctx, warehouses.Request(t.rt, time.Now().UnixMilli()))
	return table, seen, sourceWarehouse, errors.Join(err, source.Close())
}

func errNoObservations(r *attribution.Reading) error {
	msg := "there are no observations to learn from"
	if r.ExposureRows > 0 {
		msg += fmt.Sprintf(": all %d rows of exposures are of another optimization, too old or in the future", r.ExposureRows)
	}
	msg = strings.Join(append([]string{msg}, r.Warnings...), ". ")
	return &decision.Error{Kind: decision.KindConflict, Reason: jobs.ReasonNoObservations, Msg: msg}
}

// sourceWarehouse names the source of observations that are not the engine's own.
const sourceWarehouse = "warehouse"

// endTimeout bounds the report of a failed training. Nobody waits for it.
const endTimeout = 10 * time.Second

// abandon takes the mark off the model. A failure that is nobody's fault is stored with
// it; a training that could not be, or was cancelled, is as if it had not been.
func (t *training) abandon(run uint64, cause error) {
	problem := ""
	switch decision.KindOf(cause) {
	case decision.KindConflict, decision.KindBadRequest:
	default:
		if !errors.Is(cause, context.Canceled) && !t.optimizations.jobs.Stopping() {
			problem = jobs.Failure(cause).Message
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), endTimeout)
	defer cancel()
	if err := t.optimizations.EndTraining(ctx, t.write, t.modelID, run, problem); err != nil {
		t.optimizations.Log.Warn().Err(err).Str("model", t.modelID).Msg("cannot take back that a model is in training; trying again")
	}
}

// EndTraining takes the mark of a failed training off its model.
func (s *Optimizations) EndTraining(ctx context.Context, w core.Write, modelID string, run uint64, problem string) error {
	_, _, err := core.Do[*optimization.Model](ctx, s.Core, w.Header(command.KindEndOptimizationTraining), command.EndOptimizationTraining{
		ModelID: modelID, Run: run, Problem: problem,
	})
	return err
}

// Trainer starts the trainings that are due while this node leads, and
// takes back the marks of its own trainings that ended without telling, as with a
// process that was killed.
type Trainer struct {
	optimizations *Optimizations
	Tried         map[string]time.Time // model → when a training was last started here
}

// autoTrainPause is how long after a failed training the next one starts.
const autoTrainPause = time.Minute

// NewTrainer returns a trainer that has tried nothing yet.
func NewTrainer(s *Optimizations) *Trainer {
	return &Trainer{optimizations: s, Tried: map[string]time.Time{}}
}

// Look starts what is due, and takes back the marks.
func (r *Trainer) Look(ctx context.Context, now time.Time) {
	s := r.optimizations
	if s.Ready() != nil {
		return
	}
	if !s.Leads() {
		clear(r.Tried)
	}
	for _, rt := range s.Machine.Directory.Optimizations() {
		d := rt.Record()
		switch {
		case d.Model.Run != 0 && d.Model.Node == s.NodeID && s.jobs.TrainingOf(d.Model.ID) == nil:
			if err := s.EndTraining(ctx, r.writeOf(rt), d.Model.ID, d.Model.Run, ""); err != nil && decision.KindOf(err) != decision.KindConflict {
				s.Log.Warn().Err(err).Str("model", d.Model.ID).Msg("cannot take back that a model is in training")
			}
		case s.Leads() && r.due(rt, d, now):
			r.Tried[d.Model.ID] = now
			s.Background.Go(func() { r.train(ctx, rt, d.Model.ID) })
		}
	}
}

func (r *Trainer) writeOf(rt *machine.Optimization) core.Write {
	return core.Write{Principal: core.Principal{TenantID: rt.TenantID, KeyName: "auto_train", Role: decision.RoleEditor}, RequestID: core.NewID("auto")}
}

// due reports whether an optimization's model is to be trained now.
func (r *Trainer) due(rt *machine.Optimization, d *machine.OptimizationDetail, now time.Time) bool {
	auto, p := d.AutoTrain, rt.Actor.Published()
	underWay := d.Model.Run != 0 && (d.Model.Node == r.optimizations.NodeID || decision.TimeOf(now)-d.Model.RunAt < optimization.TrainingLease)
	if auto == nil || d.Status != optimization.Live || d.Model.Status == optimization.ModelArchived || underWay || p.Fault != nil {
		return false
	}
	if t, ok := r.Tried[d.Model.ID]; ok && now.Sub(t) < autoTrainPause {
		return false
	}
	since, at := p.View.Seen, d.Model.CreatedAt
	if s := d.Model.Summary; s != nil {
		since, at = since-min(since, s.Seen), s.At
	}
	age := time.Duration(decision.TimeOf(now)-at) * time.Millisecond
	// What is new in a warehouse only a training finds out.
	news := since > 0 || auto.EveryMinutes > 0 && r.optimizations.warehouses.Observes(rt.TenantID)
	return auto.EveryObservations > 0 && since >= auto.EveryObservations ||
		auto.EveryMinutes > 0 && news && age >= time.Duration(auto.EveryMinutes)*time.Minute
}

func (r *Trainer) train(ctx context.Context, rt *machine.Optimization, modelID string) {
	s := r.optimizations
	log := s.Log.With().Str("tenant", rt.TenantID).Str("optimization", rt.ID).Str("model", modelID).Logger()
	if _, _, err := s.train(ctx, r.writeOf(rt), modelID, jobs.TriggerSchedule, nil); err != nil {
		log.Info().Err(err).Msg("an automatic training failed")
		return
	}
	log.Info().Msg("trained automatically")
}
