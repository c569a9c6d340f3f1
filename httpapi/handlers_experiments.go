package httpapi

import (
	"encoding/json"
	"math"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

func (s *Server) listExperiments(rq *request) error {
	return answerList(rq, s.engine.Experiments.List)
}

func (s *Server) getExperiment(rq *request) error {
	return rq.answer(s.engine.Experiments.Get(rq.tenant(), rq.about))
}

func (s *Server) createExperiment(rq *request) error {
	definition, err := rq.experiment(true)
	if err != nil {
		return err
	}
	return rq.created(s.engine.Experiments.Create(rq.ctx, rq.write(), definition))
}

func (s *Server) updateExperiment(rq *request) error {
	fields, err := rq.experiment(false)
	if err != nil {
		return err
	}
	return rq.changed(s.engine.Experiments.Update(rq.ctx, rq.write(), rq.param(), fields))
}

func (s *Server) deleteExperiment(rq *request) error {
	id := rq.param()
	rq.about = rq.aboutAsSent // for the fingerprint: in a repeated request, the key has no id any more
	return rq.replyDeleted(s.engine.Experiments.Delete(rq.ctx, rq.write(), id))
}

// maxPromoteDays bounds promoteAfterDays.
const maxPromoteDays = 3650

// experiment reads the body of POST (create) and PUT on experiments, and returns
// the fields it gives. What depends on other fields is the engine's to judge.
func (rq *request) experiment(create bool) (json.RawMessage, error) {
	var f api.ExperimentFields
	d := &rq.decoder
	all := fields{
		"key":             given(&f.Key, d.name),
		"name":            given(&f.Name, d.name),
		"description":     given(&f.Description, ownText[string](d, 0, maxDescription)),
		"status":          given(&f.Status, oneOf(d, "draft", "active", "paused", "completed", "archived")),
		"championModelId": given(&f.ChampionModelID, rq.ownModelID),
		"trafficSplit": func() {
			d.object(fields{"championPct": func() { f.TrafficSplit = &api.TrafficSplit{ChampionPct: d.percent()} }})
		},
		"challengers":      d.unlessNull(func() { f.Challengers = items(d, experiment.MaxChallengers, rq.challenger) }),
		"holdoutPercent":   given(&f.HoldoutPercent, d.percent),
		"autoPromote":      given(&f.AutoPromote, d.boolean),
		"promoteThreshold": given(&f.PromoteThreshold, d.between("a number", 0, 1)),
		"promoteAfterDays": given(&f.PromoteAfterDays, integer(d, 0, maxPromoteDays)),
	}
	var need []string
	if create {
		all["startedAt"] = d.unlessNull(set(&f.StartedAt, d.moment))
		need = []string{"key", "name", "championModelId"}
	}
	if err := rq.form(all, need...); err != nil {
		return nil, err
	}
	if create && f.TrafficSplit == nil {
		f.TrafficSplit = &api.TrafficSplit{ChampionPct: rest(f.Challengers)}
	}
	return json.Marshal(&f)
}

// rest is the percentage that the challengers leave, with two decimals as theirs.
func rest(challengers []api.Challenger) float64 {
	left := 100.0
	for _, c := range challengers {
		left -= c.TrafficPct
	}
	return max(0, math.Round(left*100)/100)
}

// ownModelID reads the id or the key of a model as its id.
func (rq *request) ownModelID() string { return rq.modelID(rq.name()) }

func (rq *request) challenger() (c api.Challenger) {
	rq.object(fields{"modelId": set(&c.ModelID, rq.ownModelID), "trafficPct": set(&c.TrafficPct, rq.percent)}, "modelId", "trafficPct")
	return c
}

// percent reads a percentage.
func (d *decoder) percent() float64 { return d.between("a percentage", 0, 100)() }

// assignment says which variant a customer gets, and counts the customer as
// assigned.
func (s *Server) assignment(rq *request) error {
	a, err := s.engine.Experiments.Assignment(rq.tenant(), rq.about, alias(rq.query.Peek("customerId")), s.clusterTime())
	if err != nil {
		return err
	}
	dst := jsontext.AppendString(append(rq.out, `{"experimentId":`...), a.ExperimentID)
	dst = jsontext.AppendText(dst, "customerId", a.CustomerID)
	dst = jsontext.AppendText(dst, "variant", a.Variant)
	dst = jsontext.AppendText(dst, "modelId", a.ModelID)
	dst = jsontext.AppendCount(dst, "bucket", a.Bucket)
	rq.out = append(dst, '}', '\n')
	return nil
}

func (s *Server) experimentResults(rq *request) error {
	by, err := rq.queryChoice("by", []string{"day"})
	if err != nil {
		return err
	}
	r, err := s.engine.Experiments.Results(rq.tenant(), rq.about, s.clusterTime())
	if err != nil {
		return err
	}
	out := api.ExperimentResults{ExperimentID: r.ID, Status: string(r.Status), StartedAt: r.StartedAt, Variants: r.Variants, SRM: r.SRM, Answers: r.Answers, Shadow: r.Shadow}
	out.CountedSince, out.MixedSplits, out.OrderWarning = api.Time(r.CountedSince), r.MixedSplits, r.OrderWarning
	if by != "" {
		out.Days = s.engine.Experiments.ResultsByDay(rq.tenant(), r.ID)
	}
	return rq.reply(fasthttp.StatusOK, out)
}
