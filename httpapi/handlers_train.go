package httpapi

import (
	"errors"
	"math"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/learn"
)

// reasonInsufficient is the reason of a training with too few interactions or
// without both labels.
const reasonInsufficient = "insufficient_data"

func (s *Server) trainModel(rq *request) error {
	async, err := rq.flag("async", false)
	if err != nil {
		return err
	}
	on, err := rq.trainingData()
	if err != nil {
		return err
	}
	if async {
		return s.startTraining(rq, rq.param(), on)
	}
	r, receipt, err := s.engine.Training.TrainOn(rq.ctx, rq.write(), rq.param(), on)
	if err != nil {
		return err
	}
	return rq.replyModel(fasthttp.StatusOK, r.Model, receipt, nil)
}

// trainingData reads what a model is to be trained on: a period of the lake, or with nil the
// history.
func (rq *request) trainingData() (*lakes.Period, error) {
	d := &rq.decoder
	source, p := "", lakes.Period{From: math.MinInt32, To: math.MaxInt32}
	whole := p
	if err := rq.form(fields{"source": set(&source, oneOf(d, "history", "lake")), "from": set(&p.From, d.day), "to": set(&p.To, d.day)}); err != nil {
		return nil, err
	}
	switch {
	case source != "lake" && p != whole:
		return nil, decision.Invalid("source", "must be lake where from or to is given")
	case source != "lake":
		return nil, nil
	case p.To < p.From:
		return nil, decision.Invalid("to", "must not be before from")
	}
	return &p, nil
}

// day reads a day such as 2026-03-14.
func (d *decoder) day() (day decision.Date) {
	if text := d.str(1, maxName); text != "" {
		if err := day.UnmarshalText([]byte(text)); err != nil {
			d.wrongf("%v", err)
		}
	}
	return day
}

func (s *Server) startTraining(rq *request, id string, on *lakes.Period) error {
	job, err := s.engine.Training.Start(rq.ctx, rq.write(), id, on)
	if err != nil {
		return err
	}
	return rq.reply(fasthttp.StatusAccepted, job)
}

// trained is the answer of the bulk training route.
type trained struct {
	ModelID     string             `json:"modelId"`
	ModelType   decision.ModelType `json:"modelType"`
	SampleCount int                `json:"sampleCount"`
	Metrics     learn.Metrics      `json:"metrics"`
	Status      string             `json:"status"`
}

// bulkTrain trains the model that the body names. Unlike the model's own route
// it answers 400, not 404 and 422, for a model that is not there and for too
// few interactions; the latter with status "insufficient_data".
func (s *Server) bulkTrain(rq *request) error {
	id, async, err := rq.trainBody()
	if err != nil {
		return err
	}
	id = strings.Clone(rq.modelID(id))
	if async {
		return rq.asBadRequest(s.startTraining(rq, id, nil))
	}
	r, receipt, err := s.engine.Training.Train(rq.ctx, rq.write(), id)
	if err != nil {
		return rq.asBadRequest(err)
	}
	rq.wrote(receipt)
	return rq.reply(fasthttp.StatusOK, trained{
		ModelID: r.Model.ID, ModelType: r.Model.ModelType, SampleCount: r.SampleCount, Metrics: r.Metrics, Status: "success",
	})
}

func (rq *request) trainBody() (id string, async bool, err error) {
	if async, err = rq.flag("async", false); err != nil {
		return "", false, err
	}
	err = rq.form(fields{"modelId": set(&id, rq.name)}, "modelId")
	return id, async, err
}

// asBadRequest turns what the bulk training route's documentation lists under
// 400 into that.
func (rq *request) asBadRequest(err error) error {
	var e *decision.Error
	if !errors.As(err, &e) || (e.Kind != decision.KindNotFound && e.Kind != decision.KindUnprocessable) {
		return err
	}
	bad := *e
	if e.Kind == decision.KindNotFound {
		bad.Details = []decision.Detail{{Path: "modelId", Message: e.Msg}}
	}
	if e.Reason == reasonInsufficient {
		rq.extra = `,"status":"` + reasonInsufficient + `"`
	}
	bad.Kind = decision.KindBadRequest
	return &bad
}

func (s *Server) listJobs(rq *request) error {
	p, err := rq.page()
	if err != nil {
		return err
	}
	l, err := s.engine.Jobs.List(rq.ctx, rq.tenant(), p)
	if err != nil {
		return err
	}
	return replyList(rq, p, l)
}

func (s *Server) getJob(rq *request) error {
	job, err := s.engine.Jobs.Get(rq.ctx, rq.tenant(), rq.about)
	if err == nil {
		rq.wrote(s.engine.Jobs.Receipt(rq.ctx, &job))
	}
	return rq.answer(job, err)
}

func (s *Server) cancelJob(rq *request) error {
	return rq.answer(s.engine.Jobs.Cancel(rq.ctx, rq.tenant(), rq.about))
}
