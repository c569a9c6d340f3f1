package httpapi

import (
	"encoding/json"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

var (
	jsonObject = json.RawMessage("{}")
	jsonArray  = json.RawMessage("[]")
)

// modelView is a model as the API shows it: without secrets, and what was never
// set is empty and not null, except where null means something.
func modelView(m *catalogue.Model) catalogue.Model {
	v := modelconfig.Shown(m)
	for _, f := range []*json.RawMessage{&v.Config, &v.Metrics, &v.LearningConfig, &v.InteractionFeatures, &v.EvolutionConfig} {
		if len(*f) == 0 || string(*f) == "null" {
			*f = jsonObject
		}
	}
	for _, f := range []**string{&v.TargetField, &v.TargetSchemaKey} {
		if *f != nil && **f == "" { // a command has no other way to clear it
			*f = nil
		}
	}
	if len(v.Predictors) == 0 {
		v.Predictors = jsonArray
	}
	if v.MetricsHistory == nil {
		v.MetricsHistory = []json.RawMessage{}
	}
	return v
}

func (s *Server) listModels(rq *request) error {
	p, err := rq.page()
	if err != nil {
		return err
	}
	l, err := s.engine.Registry.Models(rq.tenant(), p)
	if err != nil {
		return err
	}
	views := core.List[api.Model]{Total: l.Total, HasMore: l.HasMore, Cursor: l.Cursor}
	for _, m := range l.Items {
		views.Items = append(views.Items, api.Model{ModelData: modelView(m), Fault: s.engine.Registry.Fault(rq.tenant(), m.ID)})
	}
	return replyList(rq, p, views)
}

func (s *Server) getModel(rq *request) error {
	include := string(rq.query.Peek("include"))
	if include != "" && include != "modelState" {
		return decision.Invalid("include", "must be modelState, got %q", clip(include))
	}
	withState := include != ""
	d, err := s.engine.Registry.ModelDetail(rq.ctx, rq.tenant(), rq.about, withState)
	if err != nil {
		return err
	}
	out := api.Model{ModelData: modelView(d.Model), Fault: s.engine.Registry.Fault(rq.tenant(), d.ID), ModelState: d.ModelState, Versions: d.Versions}
	if out.Versions == nil {
		out.Versions = []api.Version{}
	}
	if withState && d.ModelState == nil {
		out.ModelState = json.RawMessage("null")
	}
	return rq.reply(fasthttp.StatusOK, out)
}

func (s *Server) createModel(rq *request) error {
	f, err := rq.modelFields(true)
	if err != nil {
		return err
	}
	m, receipt, err := s.engine.Registry.CreateModel(rq.ctx, rq.write(), f)
	return rq.replyModel(fasthttp.StatusCreated, m, receipt, err)
}

func (s *Server) updateModel(rq *request) error {
	f, err := rq.modelFields(false)
	if err != nil {
		return err
	}
	m, receipt, err := s.engine.Registry.UpdateModel(rq.ctx, rq.write(), rq.param(), f)
	return rq.replyModel(fasthttp.StatusOK, m, receipt, err)
}

// replyModel answers with a model that was just written.
func (rq *request) replyModel(status int, m *catalogue.Model, receipt core.Receipt, err error) error {
	if err != nil {
		return err
	}
	rq.wrote(receipt)
	return rq.reply(status, modelView(m))
}

func (s *Server) deleteModelByQuery(rq *request) error {
	id, err := rq.queryText("id")
	if err != nil {
		return err
	}
	if id == "" {
		return decision.Invalid("id", "is required: the id of the model to delete")
	}
	return s.removeModel(rq, rq.modelID(id))
}

func (s *Server) deleteModel(rq *request) error {
	id := rq.param()
	rq.about = rq.aboutAsSent // for the fingerprint: in a repeated request, the key has no id any more
	return s.removeModel(rq, id)
}

func (s *Server) removeModel(rq *request, id string) error {
	force, err := rq.flag("force", false)
	if err != nil {
		return err
	}
	return rq.replyDeleted(s.engine.Registry.DeleteModel(rq.ctx, rq.write(), id, force))
}

// replyDeleted answers a deletion.
func (rq *request) replyDeleted(receipt core.Receipt, err error) error {
	if err != nil {
		return err
	}
	rq.wrote(receipt)
	return rq.replyEmpty()
}

// resetLearning resets the whole model, or one of its inputs.
func (s *Server) resetLearning(rq *request) error {
	input := ""
	if err := rq.form(fields{"input": set(&input, rq.name)}); err != nil {
		return err
	}
	if input != "" {
		m, receipt, err := s.engine.Registry.ResetInput(rq.ctx, rq.write(), rq.param(), input)
		return rq.replyModel(fasthttp.StatusOK, m, receipt, err)
	}
	m, receipt, err := s.engine.Registry.ResetLearning(rq.ctx, rq.write(), rq.param())
	return rq.replyModel(fasthttp.StatusOK, m, receipt, err)
}

func (s *Server) restoreVersion(rq *request) error {
	var version uint64
	if err := rq.form(fields{"version": set(&version, integer[uint64](&rq.decoder, 1, 1<<53))}, "version"); err != nil {
		return err
	}
	m, receipt, err := s.engine.Registry.RestoreVersion(rq.ctx, rq.write(), rq.param(), version)
	return rq.replyModel(fasthttp.StatusOK, m, receipt, err)
}
