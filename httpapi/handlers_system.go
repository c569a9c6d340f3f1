package httpapi

import (
	"bytes"
	"io"
	"net/http"

	"github.com/prometheus/common/expfmt"
	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/decision"
)

// statusAnswer is the answer of the probes.
type statusAnswer struct {
	Status string `json:"status"`
}

// startingAnswer is what a node that restores its state says of itself.
type startingAnswer struct {
	Status     string `json:"status"`
	Step       string `json:"step,omitempty"`
	DoneBytes  int64  `json:"doneBytes"`
	TotalBytes int64  `json:"totalBytes"`
}

func (s *Server) starting() Starting {
	if s.cfg.Starting != nil {
		if r := s.cfg.Starting(); r.Step != "" {
			return r
		}
	}
	return Starting{Step: "opening the engine"}
}

// healthz says that the process answers, from the first moment on.
func (s *Server) healthz(rq *request) error {
	if s.opened.Load() {
		return rq.reply(fasthttp.StatusOK, statusAnswer{"ok"})
	}
	r := s.starting()
	return rq.reply(fasthttp.StatusOK, startingAnswer{Status: "starting", Step: r.Step, DoneBytes: r.Done, TotalBytes: r.Total})
}

// readyz says that the node should be sent requests: scores, or with ?for=writes
// also what needs a leader.
func (s *Server) readyz(rq *request) error {
	what := string(rq.query.Peek("for"))
	if what != "" && what != "scores" && what != "writes" {
		return decision.Invalid("for", "must be scores or writes, got %q", clip(what))
	}
	if !s.opened.Load() {
		return decision.Errorf(decision.KindUnavailable, "the node is starting: %s", s.starting().Step)
	}
	if s.draining.Load() {
		return decision.Errorf(decision.KindUnavailable, "the node is shutting down")
	}
	ready := s.gate.Serving
	if what == "writes" {
		ready = s.gate.TakesWrites
	}
	err := ready()
	if err == nil && s.cfg.Preparing != nil {
		err = s.cfg.Preparing()
	}
	if err != nil {
		return unavailable(err, "the node is not ready: "+asError(err).Msg)
	}
	return rq.reply(fasthttp.StatusOK, statusAnswer{"ready"})
}

// exposition answers with all series, unless they have a port of their own.
func (s *Server) exposition(rq *request) error {
	if s.cfg.MetricsAddr != "" {
		return decision.Errorf(decision.KindNotFound, "this node has its metrics at another address, see --metrics-listen")
	}
	return rq.inTurn(s.turns, s.answerMetrics)
}

func (s *Server) answerMetrics(rq *request) error {
	if err := s.writeMetrics(rq); err != nil {
		return &decision.Error{Kind: decision.KindInternal, Op: "httpapi.metrics", Err: err}
	}
	rq.contentType = string(metricsFormat)
	return nil
}

var metricsFormat = expfmt.NewFormat(expfmt.TypeTextPlain)

// writeMetrics writes all series in Prometheus' text format.
func (s *Server) writeMetrics(w io.Writer) error {
	families, err := s.gatherer.Gather()
	if err != nil {
		return err
	}
	enc := expfmt.NewEncoder(w, metricsFormat)
	for _, f := range families {
		if err := enc.Encode(f); err != nil {
			return err
		}
	}
	return nil
}

// serveMetrics answers at the metrics' own address.
func (s *Server) serveMetrics(w http.ResponseWriter, _ *http.Request) {
	var b bytes.Buffer
	if err := s.writeMetrics(&b); err != nil {
		s.log.Error().Err(err).Msg("the metrics could not be gathered")
		http.Error(w, "the metrics could not be gathered; the log has the reason", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", string(metricsFormat))
	_, _ = w.Write(b.Bytes()) // a scraper that went away asks again
}

// Write appends to the answer.
func (rq *request) Write(p []byte) (int, error) {
	rq.out = append(rq.out, p...)
	return len(p), nil
}
