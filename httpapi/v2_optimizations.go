package httpapi

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// optimizationAnswer is an optimization as clients see it.
type optimizationAnswer struct {
	ID     string `json:"id"`
	Status string `json:"status"`
	optimization.Definition
	ModelID     string                   `json:"model_id"`
	ModelStatus optimization.ModelStatus `json:"model_status"`
	Summary     *api.OptimizationSummary `json:"summary"`
	CreatedAt   timeV2                   `json:"created_at"`
	UpdatedAt   timeV2                   `json:"updated_at"`
	Winner      *api.Winner              `json:"winner,omitempty"`
}

func answerOfOptimization(d *optimizations.Detail) *optimizationAnswer {
	a := &optimizationAnswer{
		ID: d.ID, Status: string(d.Status), Definition: d.Definition, ModelID: d.Model.ID, ModelStatus: d.Model.Status,
		CreatedAt: timeV2(d.CreatedAt), UpdatedAt: timeV2(d.UpdatedAt),
	}
	if s := d.Model.Summary; s != nil {
		a.Summary = &api.OptimizationSummary{VariantsCount: s.VariantsCount, Lift: s.Lift, Confidence: s.Confidence, Exposures: s.Exposures}
	}
	return a
}

// The bounds of a list of optimizations.
const defaultOptimizations = 10

func (s *Server) listOptimizations(rq *request) error {
	limit, err := rq.queryWhole("limit", defaultOptimizations, 1, maxLimit)
	if err != nil {
		return err
	}
	offset, err := rq.queryWhole("offset", 0, 0, optimization.MaxOptimizations)
	if err != nil {
		return err
	}
	archived, err := rq.flag("include_archived", false)
	if err != nil {
		return err
	}
	order := optimizations.OrderCreated
	if rq.query.Has("order_by") {
		order = string(rq.query.Peek("order_by"))
		if !slices.Contains(optimizations.Orders, order) {
			return decision.Invalid("order_by", "must be one of %q, got %q", optimizations.Orders, clip(order))
		}
	}
	all := s.engine.Optimizations.List(rq.tenant(), order, archived)
	answer := struct {
		Optimizations []*optimizationAnswer `json:"optimizations"`
		Total         int                   `json:"total"`
	}{[]*optimizationAnswer{}, len(all)}
	for _, d := range all[min(offset, len(all)):min(offset+limit, len(all))] {
		answer.Optimizations = append(answer.Optimizations, answerOfOptimization(d))
	}
	return rq.replyV2(fasthttp.StatusOK, answer)
}

func (s *Server) createOptimization(rq *request) error {
	definition, err := rq.definition()
	if err != nil {
		return err
	}
	d, receipt, err := s.engine.Optimizations.Create(rq.ctx, rq.write(), definition)
	return s.replyOptimization(rq, fasthttp.StatusCreated, d, receipt, err)
}

func (s *Server) getOptimization(rq *request) error {
	d, err := s.engine.Optimizations.Get(rq.tenant(), rq.about)
	return s.replyOptimization(rq, fasthttp.StatusOK, d, core.Receipt{}, err)
}

func (s *Server) updateOptimization(rq *request) error {
	changes, fixed, err := rq.optimizationPatch()
	if err == nil && len(fixed) > 0 {
		err = s.checkUnchanged(rq, fixed)
	}
	if err != nil {
		return err
	}
	d, receipt, err := s.engine.Optimizations.Update(rq.ctx, rq.write(), rq.param(), changes)
	return s.replyOptimization(rq, fasthttp.StatusOK, d, receipt, err)
}

// checkUnchanged refuses other values of fields that cannot be changed. A client may send back what it got.
func (s *Server) checkUnchanged(rq *request, fixed map[string]any) error {
	d, err := s.engine.Optimizations.Get(rq.tenant(), rq.param())
	if err != nil {
		return err
	}
	stored := map[string]any{"model_type": d.ModelType, "training_data_config": d.TrainingDataConfig, "excluded_combinations": d.Excluded}
	for _, name := range slices.Sorted(maps.Keys(fixed)) {
		got, _ := json.Marshal(fixed[name]) // what cannot be written differs
		if want, _ := json.Marshal(stored[name]); !bytes.Equal(got, want) {
			return decision.Invalid(name, "cannot be changed; make a new optimization")
		}
	}
	return nil
}

func (s *Server) createOptimizationModel(rq *request) error {
	if err := rq.noFields(); err != nil {
		return err
	}
	d, receipt, err := s.engine.Optimizations.CreateModel(rq.ctx, rq.write(), rq.param())
	if err != nil {
		return err
	}
	rq.wrote(receipt)
	return rq.replyV2(fasthttp.StatusCreated, answerOfModel(d))
}

func (s *Server) forgetVisitors(rq *request) error {
	return rq.replyDeleted(s.engine.Optimizations.ForgetVisitors(rq.ctx, rq.write(), rq.param()))
}

func (s *Server) replyOptimization(rq *request, status int, d *optimizations.Detail, receipt core.Receipt, err error) error {
	if err != nil {
		return err
	}
	rq.wrote(receipt)
	answer := answerOfOptimization(d)
	if d.Status == optimization.Completed && d.Model.Status != optimization.ModelArchived {
		// The change is made, so a fault of the model must not fail the answer.
		if r, err := rq.resultsOf(d.ID); err == nil && r.Trained != nil {
			answer.Winner = answerOfWinner(&r)
		}
	}
	return rq.replyV2(status, answer)
}

// addDay adds what was counted on a day.
func addDay(c *api.OfExposures, d *optimizations.OfDay) {
	c.Exposures += d.Exposures
	c.Conversions += d.Rewards
	rate := c.Conversions / float64(c.Exposures)
	c.Rate = &rate
}

// dayResults groups what was counted by day, the newest day first.
func dayResults(r *optimizations.Results, now decision.Time) []api.OptimizationDay {
	out := []api.OptimizationDay{}
	for i := range r.Days {
		d := &r.Days[i]
		if len(out) == 0 || out[len(out)-1].Date != d.Date {
			end := int64((d.Date + 1).Start())
			out = append(out, api.OptimizationDay{Date: d.Date, Immature: int64(now) < end+r.Plan.Rules.Window, Variants: []api.VariantOfDay{}})
		}
		day := &out[len(out)-1]
		switch {
		case d.Uncompared:
		case d.Holdout:
			addDay(&day.Holdout, d)
		default:
			addDay(&day.Treated, d)
		}
		if n := len(day.Variants); n == 0 || day.Variants[n-1].Number != d.Variant+1 {
			day.Variants = append(day.Variants, api.VariantOfDay{Number: d.Variant + 1})
		}
		addDay(&day.Variants[len(day.Variants)-1].OfExposures, d)
	}
	slices.Reverse(out)
	return out
}

func (s *Server) optimizationResults(rq *request) error {
	by, err := rq.queryChoice("by", []string{"day"})
	if err != nil {
		return err
	}
	r, err := rq.resultsOf(rq.about)
	if err != nil {
		return err
	}
	if err := rq.reserve(r.Plan.VariantBytes()); err != nil {
		return err
	}
	answer := api.OptimizationResults{
		OptimizationID: r.ID, ModelID: r.Model.ID, ModelStatus: string(r.Model.Status), Variants: variantResults(&r), Immature: r.Immature,
		Reading: (*api.WarehouseReading)(r.Reading), UnknownFactors: r.UnknownFactors,
	}
	if l := r.Late; l.Treated+l.Holdout > 0 {
		answer.Late = &api.LateRewards{Treated: l.Treated, Holdout: l.Holdout, Warning: l.Many()}
	}
	if r.Early.Count > 0 {
		answer.Early = &api.EarlyRewards{Count: r.Early.Count, Warning: r.Early.Many}
	}
	if by != "" {
		answer.Days = dayResults(&r, s.clusterTime())
	}
	if r.Trained != nil {
		answer.Winner, answer.Importance = answerOfWinner(&r), map[string]float64{}
		for f, share := range r.Trained.FactorImportance() {
			answer.Importance[r.Plan.Space.Design[f].Name] = share
		}
	}
	answer.Lift = api.MeasuredLift{HoldoutUsers: r.Lift.HoldoutUsers, TreatedUsers: r.Lift.TreatedUsers, Reason: r.NoLift}
	if l := &r.Lift; l.Known {
		answer.Lift.Percent, answer.Lift.SE = &l.Percent, &l.SE
		if l.Tested {
			answer.Lift.Lower, answer.Lift.Upper, answer.Lift.P = &l.Lower, &l.Upper, &l.P
		}
	}
	return rq.replyV2(fasthttp.StatusOK, answer)
}

// resultsOf computes the results of an optimization in the tenant's turn.
func (rq *request) resultsOf(id string) (r optimizations.Results, err error) {
	err = rq.inTurn(rq.server.resultTurns, func(rq *request) (err error) {
		r, err = rq.server.engine.Optimizations.Results(rq.ctx, rq.tenant(), id)
		return err
	})
	return r, err
}

func variantResults(r *optimizations.Results) []api.VariantFigures {
	allowed, weights := r.Plan.Space.Allowed(), r.Weights(r.Plan, r.Trained)
	out := make([]api.VariantFigures, 0, len(allowed))
	for _, variant := range allowed {
		v, c := int(variant), r.Counts[variant]
		x := api.VariantFigures{Number: v + 1, Variant: r.Plan.AppendVariant(nil, v), Exposures: c.Exposures, Conversions: c.Rewards}
		if c.Trials > 0 { // an exposure of this moment is none yet
			rate := (c.Rewards + r.RefundsDue[v]) / c.Trials
			x.Rate = &rate
		}
		x.ProbBest = 1 / float64(len(allowed))
		if r.Trained != nil {
			t := &r.Trained.Variants()[v]
			x.ProbBest, x.Mean, x.Lower, x.Upper = t.ProbBest, &t.Expected.Mean, &t.Expected.Lower, &t.Expected.Upper
		}
		x.Weight = weights[v]
		out = append(out, x)
	}
	return out
}
