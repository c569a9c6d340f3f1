package httpapi

import (
	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// modelAnswer is a model in a list.
type modelAnswer struct {
	ID        string                          `json:"id"`
	ModelType string                          `json:"model_type"`
	Status    optimization.ModelStatus        `json:"status"`
	Config    optimization.TrainingDataConfig `json:"training_data_config"`
	CreatedAt timeV2                          `json:"created_at"`
	UpdatedAt timeV2                          `json:"updated_at"`
}

func listedModel(d *optimizations.Detail) modelAnswer {
	return modelAnswer{d.Model.ID, d.ModelType, d.Model.Status, d.TrainingDataConfig, timeV2(d.Model.CreatedAt), timeV2(d.Model.UpdatedAt)}
}

// optimizationModelAnswer is a model by itself.
type optimizationModelAnswer struct {
	modelAnswer
	OptimizationID string               `json:"optimization_id"`
	TrainedAt      timeV2               `json:"trained_at"`
	Metrics        *api.InSampleMetrics `json:"in_sample_metrics"`
	Bias           map[string]float64   `json:"bias"`
	Error          *string              `json:"error"`
}

// inSample is what a training says of itself.
func inSample(s *optimization.Summary) api.InSampleMetrics {
	return api.InSampleMetrics{HistoricReward: s.Historic, ExpectedReward: intervalOf(s.Expected)}
}

func intervalOf(e posterior.Estimate) api.Interval {
	return api.Interval{Mean: e.Mean, Lower: e.Lower, Upper: e.Upper}
}

func answerOfModel(d *optimizations.Detail) *optimizationModelAnswer {
	a := &optimizationModelAnswer{modelAnswer: listedModel(d), OptimizationID: d.ID}
	if s := d.Model.Summary; s != nil {
		a.TrainedAt, a.Bias = timeV2(s.At), s.Bias
		metrics := inSample(s)
		a.Metrics = &metrics
	}
	if d.Model.Problem != "" {
		a.Error = &d.Model.Problem
	}
	return a
}

func (s *Server) listOptimizationModels(rq *request) error {
	answer := struct {
		Models []modelAnswer `json:"models"`
	}{[]modelAnswer{}}
	for _, d := range s.engine.Optimizations.Models(rq.tenant()) {
		answer.Models = append(answer.Models, listedModel(d))
	}
	return rq.replyV2(fasthttp.StatusOK, answer)
}

func (s *Server) getOptimizationModel(rq *request) error {
	d, err := s.engine.Optimizations.Model(rq.tenant(), rq.about)
	if err != nil {
		return err
	}
	return rq.replyV2(fasthttp.StatusOK, answerOfModel(d))
}

func (s *Server) optimizationModelState(rq *request) error {
	st, err := s.engine.Optimizations.State(rq.tenant(), rq.about)
	if err != nil {
		return err
	}
	answer := api.OptimizationModelState{ModelID: st.Model.ID, Status: string(st.Model.Status), Variants: []api.VariantState{}}
	if st.Model.Status != optimization.ModelArchived {
		if err := rq.reserve(st.Plan.VariantBytes()); err != nil {
			return err
		}
		answer.Variants = variantStates(&st)
	}
	return rq.replyV2(fasthttp.StatusOK, answer)
}

func variantStates(st *optimizations.State) []api.VariantState {
	allowed, weights := st.Plan.Space.Allowed(), st.Weights(st.Plan, st.Trained)
	out := make([]api.VariantState, 0, len(allowed))
	for _, variant := range allowed {
		v := int(variant)
		x := api.VariantState{Number: v + 1, Variant: st.Plan.AppendVariant(nil, v), ProbBest: 1 / float64(len(allowed))}
		if st.Trained != nil {
			t := &st.Trained.Variants()[v]
			expected := intervalOf(t.Expected)
			x.Exposures, x.Rewards, x.ProbBest, x.ExpectedReward = t.Exposures, t.Rewards, t.ProbBest, &expected
		}
		x.Weight = weights[v]
		out = append(out, x)
	}
	return out
}

func (s *Server) trainOptimizationModel(rq *request) error {
	bias, err := rq.biasBody()
	if err != nil {
		return err
	}
	m, receipt, err := s.engine.Optimizations.Train(rq.ctx, rq.write(), rq.param(), bias)
	if err != nil {
		return err
	}
	rq.wrote(receipt)
	return rq.replyV2(fasthttp.StatusOK, api.TrainedModel{
		ModelID: m.ID, Status: string(m.Status), InSampleMetrics: inSample(m.Summary), Reading: (*api.WarehouseReading)(m.Summary.Reading),
	})
}

func (s *Server) deleteOptimizationModel(rq *request) error {
	m, receipt, err := s.engine.Optimizations.DeleteModel(rq.ctx, rq.write(), rq.param())
	if err != nil {
		return err
	}
	rq.wrote(receipt)
	return rq.replyV2(fasthttp.StatusOK, struct {
		ID     string                   `json:"id"`
		Status optimization.ModelStatus `json:"status"`
	}{m.ID, m.Status})
}
