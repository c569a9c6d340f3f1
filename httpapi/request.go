package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"hash/fnv"
	"math/rand/v2"
	"net"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/scoring"
	"github.com/praetor-engine/praetor/internal/trace"
)

// request is what a handler sees of a request, and where it puts its answer.
// fasthttp recycles its own context, so everything a handler may touch was
// copied into the memory of the request; all of that is recycled in turn once
// the answer is written, so nothing of it may be retained.
type request struct {
	server         *Server
	route          *route
	ctx            context.Context
	span           *trace.Span // nil: not traced
	conn           net.Conn    // for the deadlines of streams only
	id             string
	principal      core.Principal
	about          string // the parameter of the path; of a model or an experiment, its id
	aboutAsSent    string // the same, before a model's key became its id
	query          fasthttp.Args
	body           []byte
	stream         bodyReader // the body, where the route streams it
	idempotencyKey string
	credential     string // the raw key, only with an idempotency key on a route that answers with a secret
	strict         bool   // unknown fields are refused
	ndjson         bool   // the body is NDJSON and unread
	keyless        bool   // nobody's key, on a route that is open to that
	origin         []byte // of the page that asks, without a key
	originOK       bool   // its browser may give it the answer
	lastEventID    string
	ifNoneMatch    string // of a bulk evaluation

	decoder
	mem    []byte // of id and about
	buffer []byte // of body

	results []byte // of a batch, until the head of its answer is known

	// The answer.
	status       int
	out          []byte
	reserved     *reservation // nil: the answer is small
	contentType  string
	appliedIndex uint64
	stale        bool // the answer is, also if the node is not any more
	replyStream  replyStream
	replySize    int    // bytes of the stream; 0: not known
	retryAfter   int    // seconds; 0 is none
	rateLimit    string // RateLimit header of a limit that the log counts; empty: none
	ratePolicy   string // and its policy
	extra        string // put after an error envelope's error
	etag         string // empty: none
	link         string // Link header; empty: none
	policy       string // content security policy of a page; empty: none

	// Working memory of the scoring and outcome handlers.
	rng      *rand.Rand
	score    scoreMemory
	outcomes outcomeMemory
	serve    serveMemory
}

// Memory beyond these bounds is not reused for the next request: one large body
// must not pin memory for ever.
const (
	keepBytes = 256 << 10
	keepRows  = 16 << 10
)

// begin makes an owned request of ctx. It is the only reader of a RequestCtx
// on behalf of handlers.
func (rq *request) begin(s *Server, rt *route, ctx *fasthttp.RequestCtx, param string) {
	rq.server, rq.route, rq.ctx, rq.conn = s, rt, s.base, ctx.Conn()
	rq.mem = rq.mem[:0]
	h := &ctx.Request.Header
	at := len(rq.mem)
	if id := h.PeekCanonical(headerRequestID); saneRequestID(id) {
		rq.mem = append(rq.mem, id...)
	} else {
		rq.mem = requestIDs.append(rq.mem)
	}
	rq.id = alias(rq.mem[at:])
	at = len(rq.mem)
	rq.mem = appendUnescaped(rq.mem, param)
	rq.about = alias(rq.mem[at:])
	rq.aboutAsSent = rq.about
	rq.query.Reset()
	if q := ctx.URI().QueryString(); len(q) > 0 {
		rq.query.ParseBytes(q)
	}
	rq.status, rq.out, rq.contentType = fasthttp.StatusOK, rq.out[:0], mediaJSON
	rq.body = nil
	if parent := h.PeekCanonical(headerTraceparent); len(parent) > 0 {
		rq.ctx = trace.Parent(rq.ctx, string(parent), string(h.Peek("Tracestate")))
	}
	if !rt.idle {
		rq.ctx, rq.span = s.cfg.Tracer.Request(rq.ctx, rt.method, rt.path)
	}
}

// release empties the request for the next one.
func (rq *request) release() {
	rq.stream.free()
	rq.unreserve()
	rq.principal, rq.credential = core.Principal{}, ""
	rq.span = nil
	rq.ctx, rq.conn, rq.stream, rq.replyStream = nil, nil, bodyReader{}, nil
	rq.idempotencyKey, rq.appliedIndex, rq.retryAfter, rq.extra, rq.replySize = "", 0, 0, "", 0
	rq.stale = false
	rq.ifNoneMatch, rq.etag, rq.link, rq.policy = "", "", "", ""
	rq.rateLimit, rq.ratePolicy, rq.lastEventID, rq.keyless, rq.originOK = "", "", "", false, false
	rq.body = nil
	if cap(rq.buffer) > keepBytes {
		rq.buffer = nil
	}
	if cap(rq.out) > keepBytes {
		rq.out = nil
	}
	if cap(rq.results) > keepBytes {
		rq.results = nil
	}
	if cap(rq.decoder.rows) > keepRows || cap(rq.decoder.names) > keepBytes || rq.TextBytes() > keepBytes {
		rq.decoder = decoder{}
	}
	rq.score.trim()
	rq.outcomes.trim()
	rq.serve.trim()
	rq.server.requests.Put(rq)
}

// modelID returns the id of a model that the request names by its id or its key.
func (rq *request) modelID(name string) string {
	return rq.server.engine.Registry.ModelID(rq.tenant(), name)
}

// beginBody starts decoding the body.
func (rq *request) beginBody() error { return rq.decoder.begin(rq.body, rq.strict) }

// readHeaders takes over the headers that mean the same on every route.
func (rq *request) readHeaders(h *fasthttp.RequestHeader) error {
	rq.strict = bytes.Contains(h.PeekCanonical(headerPrefer), preferStrict)
	strict, err := rq.flag("strict", rq.strict)
	if err != nil {
		return err
	}
	rq.strict = strict
	if rt := rq.route; rt.method != get && (rq.query.Has("dry_run") || rt.class != ClassScore && rq.query.Has("dryRun")) {
		return decision.Invalid("dryRun", `nothing was done: only scores and rankings have a dry run in the URL, as dryRun=true; serve has "dry_run" in its body`)
	}
	if rq.route.resumes {
		rq.lastEventID = string(h.PeekCanonical(headerLastEventID))
	}
	if rq.route.ofrep {
		rq.ifNoneMatch = string(h.Peek("If-None-Match"))
	}
	if rq.route.ranks { // any text will do: it is only hashed
		rq.idempotencyKey = string(h.PeekCanonical(headerIdempotencyKey))
	}
	if !rq.route.write {
		return nil
	}
	key := h.PeekCanonical(headerIdempotencyKey)
	if len(key) == 0 && len(h.PeekAll("Idempotency-Key")) == 0 {
		return nil
	}
	if !visibleASCII(key) { // an empty one protects nothing, whatever its sender thinks
		return decision.Invalid("Idempotency-Key", "must be 1 to 255 visible ASCII characters, got %q", clip(string(key)))
	}
	rq.idempotencyKey = string(key)
	if rq.route.secret {
		rq.credential = string(credential(h))
	}
	return nil
}

// visibleASCII reports whether b is 1 to 255 visible ASCII characters.
func visibleASCII(b []byte) bool {
	if len(b) == 0 || len(b) > 255 {
		return false
	}
	for _, ch := range b {
		if ch <= ' ' || ch >= 0x7f {
			return false
		}
	}
	return true
}

// param returns a parameter of the path in memory of its own, as a write needs
// it; a read may use about.
func (rq *request) param() string { return strings.Clone(rq.about) }

// tenant is the tenant whose objects the request is about.
func (rq *request) tenant() string { return rq.principal.TenantID }

// write is the context of a change. Its strings are copies: the log and the
// idempotency table may keep them.
func (rq *request) write() core.Write {
	w := core.Write{
		Principal: rq.principal, RequestID: strings.Clone(rq.id), IdempotencyKey: rq.idempotencyKey, Credential: rq.credential,
	}
	if w.IdempotencyKey != "" {
		sum := fnv.New64a()
		for _, part := range [...][]byte{
			[]byte(rq.route.method), []byte(rq.route.path), []byte(rq.about), rq.query.QueryString(), rq.body,
		} {
			_, _ = sum.Write(part)
			_, _ = sum.Write([]byte{0})
		}
		w.Fingerprint = sum.Sum64()
		if rq.route.secret { // another API key's request is another one, whatever it sends
			w.IdempotencyKey = rq.principal.ID() + "/" + w.IdempotencyKey
		}
	}
	return w
}

// flag reads a boolean query parameter.
func (rq *request) flag(name string, otherwise bool) (bool, error) {
	v := rq.query.Peek(name)
	switch string(v) {
	case "true":
		return true, nil
	case "false":
		return false, nil
	case "":
		if !rq.query.Has(name) {
			return otherwise, nil
		}
	}
	return otherwise, decision.Invalid(name, "must be true or false, got %q", clip(string(v)))
}

// queryText reads a text query parameter of at most 255 characters.
func (rq *request) queryText(name string) (string, error) {
	v := rq.query.Peek(name)
	if !utf8.Valid(v) {
		return "", decision.Invalid(name, "must be UTF-8")
	}
	if n := utf8.RuneCount(v); n > maxName {
		return "", decision.Invalid(name, "must be at most %d characters, got %d", maxName, n)
	}
	return string(v), nil
}

// queryWhole reads a whole number from the query.
func (rq *request) queryWhole(name string, otherwise, least, most int) (int, error) {
	if !rq.query.Has(name) {
		return otherwise, nil
	}
	v := string(rq.query.Peek(name))
	n, err := strconv.Atoi(v)
	if err != nil || n < least || n > most {
		return 0, decision.Invalid(name, "must be a whole number from %d to %d, got %q", least, most, clip(v))
	}
	return n, nil
}

// The bounds of a page.
const (
	defaultLimit = 50
	maxLimit     = 100
	maxCursor    = 1024
)

// page reads limit and cursor.
func (rq *request) page() (p core.Page, err error) {
	if p.Limit, err = rq.queryWhole("limit", defaultLimit, 1, maxLimit); err != nil {
		return p, err
	}
	cursor := rq.query.Peek("cursor")
	if len(cursor) > maxCursor {
		return p, decision.Invalid("cursor", "is not one that this API gave")
	}
	p.Cursor = string(cursor)
	return p, nil
}

// wrote notes where a write went, for X-Applied-Index.
func (rq *request) wrote(r core.Receipt) {
	if rq.appliedIndex = r.Index; r.Index > 0 {
		rq.appliedIndex += rq.server.gate.Lead()
	}
}

// reply answers with v as JSON.
func (rq *request) reply(status int, v any) error {
	if err := rq.reserve(jsonSize(reflect.ValueOf(v), int(rq.server.answers.most))); err != nil {
		return err
	}
	enc := json.NewEncoder(rq)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return &decision.Error{Kind: decision.KindInternal, Op: "httpapi.reply", Err: err}
	}
	rq.status = status
	return nil
}

// answer answers with what a read gave.
func (rq *request) answer(v any, err error) error {
	if err != nil {
		return err
	}
	return rq.reply(fasthttp.StatusOK, v)
}

// changed answers with what a write gave.
func (rq *request) changed(v any, r core.Receipt, err error) error {
	return rq.replyWrite(fasthttp.StatusOK, v, r, err)
}

// created answers with what a write made.
func (rq *request) created(v any, r core.Receipt, err error) error {
	return rq.replyWrite(fasthttp.StatusCreated, v, r, err)
}

func (rq *request) replyWrite(status int, v any, r core.Receipt, err error) error {
	if err != nil {
		return err
	}
	rq.wrote(r)
	return rq.reply(status, v)
}

// replyEmpty answers without a body.
func (rq *request) replyEmpty() error {
	rq.status, rq.contentType = fasthttp.StatusNoContent, ""
	return nil
}

// pagination is the tail of every list.
type pagination struct {
	Total   int64   `json:"total"`
	HasMore bool    `json:"hasMore"`
	Limit   int     `json:"limit"`
	Cursor  *string `json:"cursor"`
}

// list is the shape of every list.
type list[T any] struct {
	Data       []T        `json:"data"`
	Pagination pagination `json:"pagination"`
}

// answerList answers with the part of a tenant's list that the request asks for.
func answerList[T any](rq *request, read func(tenant string, p core.Page) (core.List[T], error)) error {
	p, err := rq.page()
	if err != nil {
		return err
	}
	l, err := read(rq.tenant(), p)
	if err != nil {
		return err
	}
	return replyList(rq, p, l)
}

// replyList answers with a part of a list.
func replyList[T any](rq *request, p core.Page, l core.List[T]) error {
	return rq.reply(fasthttp.StatusOK, listed(p, l))
}

// listed gives a part of a list the shape of every list.
func listed[T any](p core.Page, l core.List[T]) list[T] {
	out := list[T]{Data: l.Items, Pagination: pagination{Total: l.Total, HasMore: l.HasMore, Limit: p.Limit}}
	if out.Data == nil {
		out.Data = []T{}
	}
	if l.HasMore {
		out.Pagination.Cursor = &l.Cursor
	}
	return out
}

// scoreMemory is the working memory of the scoring handlers.
type scoreMemory struct {
	byID    bool // an offer may be its id alone
	request scoring.Request
	answer  scoring.Answer
	base    decision.Row
	ids     map[string]struct{}
}

func (m *scoreMemory) trim() {
	offers := m.request.Offers
	clear(offers)
	m.request, m.byID = scoring.Request{Offers: offers[:0]}, false
	clear(m.ids)
	if cap(offers) > 2*maxOffers {
		*m = scoreMemory{}
	}
}

// outcomeMemory is the working memory of the outcome handlers.
type outcomeMemory struct {
	inputs  []outcomes.Input
	results []outcomes.Result
	places  []int // where in the request each input was
	failed  []outcomeFailure

	malformed []outcomeFailure // lines of NDJSON that are not JSON, in order
}

func (m *outcomeMemory) trim() {
	clear(m.inputs)
	clear(m.results)
	clear(m.failed)
	clear(m.malformed)
	m.inputs, m.results, m.places, m.failed = m.inputs[:0], m.results[:0], m.places[:0], m.failed[:0]
	m.malformed = m.malformed[:0]
}
