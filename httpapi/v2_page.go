package httpapi

import (
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
)

// Web pages call the routes of optimizations with public_serve without a key. Their
// browsers ask first whether the page's origin may (CORS).

// permitOrigin lets the page that asks read the answer, where the optimization has its
// origin.
func (rq *request) permitOrigin(optimization string) {
	rq.originOK = len(rq.origin) > 0 && rq.server.engine.Optimizations.PublicOrigin(optimization, string(rq.origin))
}

// preflight answers the question that a browser asks before a page's request, and
// reports whether it was one.
func (s *Server) preflight(ctx *fasthttp.RequestCtx) bool {
	h := &ctx.Request.Header
	origin := string(h.Peek("Origin"))
	if !ctx.IsOptions() || origin == "" || len(h.Peek("Access-Control-Request-Method")) == 0 || !s.opened.Load() || s.engine == nil {
		return false
	}
	path, ok := strings.CutPrefix(string(ctx.Path()), prefixV2+"/optimizations/")
	id, action, _ := strings.Cut(path, "/")
	flag, evaluates := strings.CutPrefix(string(ctx.Path()), prefixOFREP)
	switch {
	case evaluates:
		id = strings.TrimPrefix(flag, "/") // of many the body will name them
	case !ok:
		return false
	case path == "best-variant":
		id = "" // the body will name it
	case action != "serve" && action != "reward":
		return false
	}
	if !s.engine.Optimizations.PublicOrigin(id, origin) {
		return false
	}
	a := &ctx.Response.Header
	a.Set("Access-Control-Allow-Origin", origin)
	a.Set("Access-Control-Allow-Methods", fasthttp.MethodPost)
	a.Set("Access-Control-Allow-Headers", "Baggage, Content-Type, Idempotency-Key, If-None-Match, Sentry-Trace, Traceparent, Tracestate, X-Min-Index, X-Request-Id")
	a.Set("Access-Control-Max-Age", "600")
	a.Set("Vary", "Origin")
	ctx.SetStatusCode(fasthttp.StatusNoContent)
	return true
}

// pageReward records the reward of a visitor by the token that came with the variant.
func (s *Server) pageReward(rq *request) error {
	token, value, given := "", 1.0, false
	if err := rq.form(fields{
		"token": set(&token, ownText[string](&rq.decoder, 1, optimizations.MaxTokenLength)),
		"value": rq.unlessNull(func() { value, given = rq.float(), true }),
	}, "token"); err != nil {
		return err
	}
	now := s.clusterTime()
	event, err := s.engine.Optimizations.PageReward(rq.tenant(), rq.about, token, value, now)
	if err != nil {
		return err
	}
	event.ValueLost = !given
	r, receipt, err := s.engine.Optimizations.Ingest(rq.ctx, core.Write{Principal: rq.principal, RequestID: rq.id}, true, []optimizations.IngestEvent{event}, now)
	if err != nil {
		return err
	}
	if len(r.Rejected) > 0 {
		return r.Rejected[0].Err
	}
	rq.wrote(receipt)
	return rq.replyV2(fasthttp.StatusOK, struct {
		Accepted  bool `json:"accepted"`
		Duplicate bool `json:"duplicate"`
	}{true, r.Duplicates > 0})
}
