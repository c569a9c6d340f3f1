package httpapi

import (
	"encoding/hex"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

// The OpenFeature Remote Evaluation Protocol (OFREP): the official OpenFeature SDKs get
// the variant of an optimization, or the best offer of a family, as the value of a flag.
// https://github.com/open-feature/protocol

const (
	prefixOFREP = "/ofrep/v1/evaluate/flags"
	// maxFlags bounds one bulk evaluation, which records an exposure of each flag.
	maxFlags = 100
	// flagsFresh is how long the ETag of a bulk evaluation holds: the length of a visit
	// as web analytics have it. A page that asks again within it keeps its variants
	// without another exposure.
	flagsFresh = 30 * time.Minute
)

func (s *Server) ofrepRoutes() []*route {
	return []*route{
		{method: post, path: prefixOFREP, access: scorer, open: true, scoped: true, ofrep: true, class: ClassServe, maxBody: maxServeBody, decides: true, handle: s.evaluateFlags},
		{method: post, path: prefixOFREP + "/{key}", access: scorer, open: true, scoped: true, ofrep: true, class: ClassServe, decides: true, handle: s.evaluateFlag},
	}
}

// errorCodeOFREP is the code that an SDK gives its caller.
func errorCodeOFREP(e *decision.Error) string {
	switch {
	case e.Kind == decision.KindNotFound:
		return "FLAG_NOT_FOUND"
	case e.Kind != decision.KindBadRequest:
		return "GENERAL"
	case len(e.Details) == 0:
		return "PARSE_ERROR"
	case e.Details[0].Path == "context.targetingKey":
		return "TARGETING_KEY_MISSING"
	}
	return "INVALID_CONTEXT"
}

// appendErrorOFREP appends a failed evaluation; a bulk one has no key.
func appendErrorOFREP(dst []byte, e *decision.Error, key string) []byte {
	dst = append(append(append(dst, `{"errorCode":"`...), errorCodeOFREP(e)...), '"')
	if key != "" {
		dst = jsontext.AppendText(dst, "key", key)
	}
	return append(jsontext.AppendText(dst, "errorDetails", messageV2(e)), '}')
}

// evaluateFlag answers what one flag is for one visitor: the variant of an optimization,
// named by its id or its name, or the offer that a family's model ranks first.
func (s *Server) evaluateFlag(rq *request) error {
	key := rq.about
	if rq.keyless { // was let in for the optimization with this id
		return s.evaluateOptimization(rq, key)
	}
	// An optimization wins over a family of its name: every model makes a family, also a
	// draft that nobody meant to be a flag.
	id, permitted := s.optimizationOf(rq, key)
	if !permitted {
		if _, err := s.engine.Registry.Family(rq.tenant(), key); err == nil {
			return s.evaluateFamily(rq, key)
		}
	}
	if id == "" {
		id = s.archivedNamed(rq, key)
	}
	if id == "" {
		return decision.Errorf(decision.KindNotFound, "no optimization has the id or the name %q, and no family has it", clip(key))
	}
	return s.evaluateOptimization(rq, id)
}

// evaluateOptimization answers with an optimization's variant. An archived one is a
// disabled flag: the application's own default holds.
func (s *Server) evaluateOptimization(rq *request, id string) error {
	if err := rq.evaluationBody(false); err != nil {
		return err
	}
	if !rq.principal.Scope.HasOptimization(id) {
		return core.ErrScope
	}
	f := s.serveFlag(rq, id)
	if f.err == nil && !f.disabled {
		if f.receipt, f.err = f.expose(rq); f.err == nil {
			rq.wrote(f.receipt)
		}
	}
	if f.err != nil {
		return f.err
	}
	rq.out = append(rq.appendFlag(rq.out, rq.about, &f), '\n')
	return nil
}

// flag is an optimization's variant for a visitor.
type flag struct {
	optimizer optimizations.Optimizer
	cell      uint64
	served    posterior.Served
	receipt   core.Receipt // of its exposure
	disabled  bool
	err       error
}

func (s *Server) serveFlag(rq *request, id string) (f flag) {
	f.optimizer, f.err = s.engine.Optimizations.Optimizer(rq.tenant(), id)
	if decision.KindOf(f.err) == decision.KindConflict {
		return flag{disabled: true} // archived
	}
	if f.err == nil {
		f.cell = rq.serve.cell(f.optimizer.Plan.Space)
		f.served = f.optimizer.Serve(rq.serve.visitor, f.cell, s.clusterTime())
	}
	return f
}

// expose records that the visitor got the variant, except in a dry run. It returns when that is durable.
func (f *flag) expose(rq *request) (core.Receipt, error) {
	if rq.score.request.DryRun {
		return core.Receipt{}, nil
	}
	return rq.server.engine.Optimizations.Expose(&f.optimizer, f.served, rq.serve.visitor, f.cell)
}

// appendFlag appends a flag's value: the level of an optimization with one design factor,
// else the levels by factor.
func (rq *request) appendFlag(dst []byte, key string, f *flag) []byte {
	dst = jsontext.AppendString(append(dst, `{"key":`...), key)
	if f.disabled {
		return append(dst, `,"reason":"DISABLED"}`...)
	}
	o, v := &f.optimizer, f.served
	dst = append(dst, `,"value":`...)
	if space := o.Plan.Space; len(space.Design) == 1 {
		level, _ := space.Level(v.Variant, 0).MarshalJSON() // never fails
		dst = append(dst, level...)
	} else {
		dst = o.Plan.AppendVariant(dst, v.Variant)
	}
	dst = append(dst, `,"reason":"SPLIT","variant":"`...)
	dst = append(strconv.AppendInt(dst, int64(v.Variant+1), 10), `","metadata":{"optimization_id":"`...)
	dst = append(append(dst, o.ID...), `","model_id":"`...)
	dst = append(append(dst, o.Model.ID...), `","is_holdout":`...)
	dst = appendFlagPropensity(strconv.AppendBool(dst, v.Holdout), v.Propensity)
	if o.PublicServe && !rq.score.request.DryRun {
		dst = append(dst, `,"reward_token":"`...)
		dst = append(rq.server.engine.Optimizations.AppendRewardToken(dst, o, rq.serve.visitor, rq.server.clusterTime()), '"')
	}
	return append(dst, '}', '}')
}

// appendFlagPropensity never writes an integer: getDouble of the Java SDK gives null for one.
func appendFlagPropensity(dst []byte, p float64) []byte {
	dst = jsontext.AppendNumber(dst, "propensity", p)
	if p == 0 || p == 1 {
		dst = append(dst, ".0"...)
	}
	return dst
}

// evaluateFamily answers with the offer that the family's model ranks first of those in
// the context; without any, a bandit chooses among its own.
func (s *Server) evaluateFamily(rq *request, family string) error {
	if !rq.principal.Scope.HasFamily(family) {
		return core.ErrScope
	}
	if err := rq.evaluationBody(true); err != nil {
		return err
	}
	req, a := &rq.score.request, &rq.score.answer
	req.Family = family
	s.ask(rq, s.decisionTime())
	rq.makeRepeatable()
	var offer string
	var propensity float64
	if len(req.Offers) > 0 {
		if err := rq.inTurnIfLarge(func(rq *request) error {
			return rq.server.engine.Rank(rq.ctx, &rq.score.request, &rq.score.answer)
		}); err != nil {
			return err
		}
		best := &a.Ranked[0]
		offer, propensity = req.Offers[best.Index].ID, best.Propensity
	} else {
		req.MustChoose = true
		err := rq.inTurnIfLarge(func(rq *request) error {
			if err := s.engine.Score(rq.ctx, req, a); err != nil {
				return err
			}
			if a.Chosen < 0 {
				return decision.Invalid("context.offers", "is required: the family's model ranks offers that it is given")
			}
			offer, propensity = a.Arms[a.Chosen].OfferID, a.Arms[a.Chosen].Propensity
			return nil
		})
		if err != nil {
			return err
		}
	}
	dst := jsontext.AppendString(append(rq.out, `{"key":`...), family)
	dst = jsontext.AppendText(dst, "value", offer)
	dst = jsontext.AppendText(dst, "variant", offer)
	dst = jsontext.AppendString(append(dst, `,"reason":"TARGETING_MATCH","metadata":{"modelId":`...), a.Model.ID)
	if a.DecisionID != "" {
		dst = jsontext.AppendText(dst, "decisionId", a.DecisionID)
	}
	if propensity > 0 {
		dst = appendFlagPropensity(dst, propensity)
	}
	if len(req.Offers) > 0 && a.Ranked[0].Degraded {
		dst = append(dst, `,"degraded":true`...)
	}
	if a.ExperimentID != "" {
		dst = jsontext.AppendText(jsontext.AppendText(dst, "experimentId", a.ExperimentID), "experimentVariant", a.Variant)
	}
	rq.out = append(dst, '}', '}', '\n')
	return nil
}

// evaluateFlags answers what the optimizations are for one visitor: those that the
// context names in "flags", by default all live ones. A page without a key names its own.
func (s *Server) evaluateFlags(rq *request) error {
	err := rq.evaluationBody(false)
	if rq.keyless {
		if err := rq.admitFlags(); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	keys := rq.serve.flags
	if keys == nil && !rq.keyless {
		for _, id := range s.engine.Optimizations.Live(rq.tenant(), "") {
			if rq.principal.Scope.HasOptimization(id) {
				keys = append(keys, id)
			}
		}
		if len(keys) > maxFlags {
			return decision.Invalid("context.flags", "is required with more than %d live optimizations, there are %d: name those that are shown", maxFlags, len(keys))
		}
	}
	flags := make([]flag, len(keys))
	sum := fnv.New128a()
	_, _ = sum.Write([]byte(rq.tenant()))
	_, _ = sum.Write(rq.body)
	for i, key := range keys {
		if id, ok := s.optimizationOf(rq, key); ok {
			flags[i] = s.serveFlag(rq, id)
		} else if id == "" && s.archivedNamed(rq, key) != "" {
			flags[i].disabled = true
		} else {
			flags[i].err = decision.Errorf(decision.KindNotFound, "no optimization that this request may use has the id or the name %q, and a bulk evaluation has no families", clip(key))
		}
		if !flags[i].disabled && flags[i].err == nil {
			o := &flags[i].optimizer
			sum.Write([]byte(o.ID + o.Model.ID + string(o.Status)))
		}
		_, _ = sum.Write([]byte{0})
	}
	now := s.now()
	version := hex.EncodeToString(sum.Sum(nil))
	if freshETag(rq.ifNoneMatch, version, now) {
		rq.etag = rq.ifNoneMatch
		rq.status, rq.contentType = fasthttp.StatusNotModified, ""
		return nil
	}
	const freeFlags, flagBytes = 4, 4 << 10 // each waits for the log in a goroutine
	if err := rq.expand((len(flags) - freeFlags) * flagBytes); err != nil {
		return err
	}
	if rq.exposeFlags(flags) { // or a 304 would make the page keep the error
		rq.etag = `"` + version + "-" + strconv.FormatInt(now.Unix(), 36) + `"`
	}
	rq.out = append(rq.out, `{"flags":[`...)
	for i := range flags {
		if i > 0 {
			rq.out = append(rq.out, ',')
		}
		if err := flags[i].err; err != nil {
			rq.out = appendErrorOFREP(rq.out, asError(err), keys[i])
		} else {
			rq.out = rq.appendFlag(rq.out, keys[i], &flags[i])
		}
	}
	rq.out = append(rq.out, ']', '}', '\n')
	return nil
}

// exposeFlags records one exposure of each optimization, however many flags name it. It reports
// whether all were recorded.
func (rq *request) exposeFlags(flags []flag) bool {
	first := map[string]*flag{}
	var working sync.WaitGroup // they share an entry of the log
	for i := range flags {
		if f := &flags[i]; f.err == nil && !f.disabled && first[f.optimizer.ID] == nil {
			first[f.optimizer.ID] = f
			working.Go(func() { f.receipt, f.err = f.expose(rq) })
		}
	}
	working.Wait()
	for i := range flags {
		if f := &flags[i]; f.err == nil && !f.disabled {
			*f = *first[f.optimizer.ID]
		}
	}
	all, last := true, core.Receipt{}
	for _, f := range first {
		if f.err != nil {
			all = false
		} else if f.receipt.Index > last.Index {
			last = f.receipt
		}
	}
	rq.wrote(last)
	return all
}

// freshETag reports whether a client's ETag is of this version and still holds.
func freshETag(etag, version string, now time.Time) bool {
	rest, ok := strings.CutPrefix(strings.Trim(strings.TrimPrefix(etag, "W/"), `"`), version+"-")
	at, err := strconv.ParseInt(rest, 36, 64)
	return ok && err == nil && now.Sub(time.Unix(at, 0)) < flagsFresh
}

// optimizationOf finds the optimization that a flag of a bulk evaluation names: by its id
// or its name, without a key by its id alone.
func (s *Server) optimizationOf(rq *request, key string) (id string, ok bool) {
	if rq.keyless {
		tenant, ok := s.publicTenant(key)
		return key, ok && tenant == rq.tenant() && (len(rq.origin) == 0 || s.engine.Optimizations.PublicOrigin(key, string(rq.origin)))
	}
	if _, err := s.engine.Optimizations.Get(rq.tenant(), key); err != nil {
		named := s.engine.Optimizations.Live(rq.tenant(), key)
		if len(named) == 0 {
			return "", false
		}
		key = named[0]
	}
	return key, rq.principal.Scope.HasOptimization(key)
}

// archivedNamed returns the id of an archived optimization that has the name and that the
// request's key may see, "" for none.
func (s *Server) archivedNamed(rq *request, name string) string {
	if rq.keyless || name == "" {
		return ""
	}
	for _, id := range s.engine.Optimizations.Archived(rq.tenant(), name) {
		if rq.principal.Scope.HasOptimization(id) {
			return id
		}
	}
	return ""
}

// admitFlags lets a page without a key in for the public optimizations that its context
// names, all of the first one's tenant. The request counts once against the rate limit of each.
func (rq *request) admitFlags() error {
	s := rq.server
	for i, id := range rq.serve.flags {
		tenant, ok := s.publicTenant(id)
		if !ok || rq.tenant() != "" && tenant != rq.tenant() || slices.Contains(rq.serve.flags[:i], id) {
			continue
		}
		rq.principal = publicPrincipal(tenant)
		if !rq.originOK {
			rq.permitOrigin(id)
		}
		if err := rq.limitPublic(id); err != nil {
			return err
		}
	}
	if rq.tenant() == "" {
		return errNoKey
	}
	return nil
}

// evaluationBody reads the context of an evaluation: for an optimization into the serve
// memory, for a family into the score memory.
func (rq *request) evaluationBody(family bool) error {
	m := &rq.serve
	*m = serveMemory{context: m.context[:0]}
	if err := rq.beginBody(); err != nil {
		return err
	}
	if rq.enterObject() {
		for rq.nextField() {
			if rq.key == "context" {
				rq.evaluationContext(family)
			} else {
				rq.unknown()
			}
		}
		rq.need("context")
	}
	return rq.decoder.err()
}

func (rq *request) evaluationContext(family bool) {
	begin := rq.Offset()
	if !rq.enterObject() {
		return
	}
	for rq.nextField() {
		switch {
		case rq.key == "targetingKey":
			rq.serve.visitor = rq.str(1, maxName)
		case rq.key == "offers" && family: // also null, which is Go's empty list: the customer may get none
			rq.score.byID = true
			rq.offers()
		case (rq.key == "flags" || ofRanking(rq.key)) && rq.null():
			// as if it were not there
		case rq.key == "flags" && !family:
			rq.serve.flags = []string{}
			if rq.enterArray() {
				for rq.nextItem(maxFlags) {
					rq.serve.flags = append(rq.serve.flags, rq.str(1, maxName))
				}
			}
		case rq.key == "idempotencyKey" && family: // an SDK cannot send a header with one evaluation
			rq.idempotencyKey = rq.str(1, maxName)
		case rq.key == "dryRun", rq.key == "dry_run":
			rq.score.request.DryRun = rq.boolean()
		case family:
			rq.Skip() // contextRow reads it
		default:
			rq.serve.context = append(rq.serve.context, contextField{rq.key, rq.level()})
		}
	}
	rq.need("targetingKey")
	if family && !rq.failed {
		rq.score.request.Row, rq.score.request.CustomerID = rq.contextRow(begin), rq.serve.visitor
	}
}

// ofRanking reports whether a field of a family's context belongs to the request, and not to the customer.
func ofRanking(field string) bool {
	return field == "offers" || field == "idempotencyKey" || field == "dryRun" || field == "dry_run"
}

// contextRow reads a context, which begins there, as a row of features, without the
// fields that have a meaning of their own.
func (rq *request) contextRow(begin int) decision.Row {
	rq.Seek(begin)
	rq.Open()
	start, fields := len(rq.rows), 0
	rq.frames = append(rq.frames, frame{object: true})
	for rq.More() {
		key := rq.Text()
		rq.frames[len(rq.frames)-1].key = key
		switch name, ok := rq.rowName("", key); {
		case !ok || name == "targetingKey" || ofRanking(name):
			rq.Skip()
		case rq.Kind() == '{':
			fields += rq.rowObject(name, start, 1)
		default:
			before := len(rq.rows)
			rq.rowValue(name, start)
			fields += bit(len(rq.rows) > before)
		}
	}
	rq.frames = rq.frames[:len(rq.frames)-1]
	row := rq.rows[start:len(rq.rows):len(rq.rows)].Sort()
	if len(row) > 0 {
		rq.checkRepeats(row, fields)
	}
	return row
}
