package httpapi

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strconv"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/outcomes"
	"github.com/praetor-engine/praetor/internal/jsontext"
)

func (s *Server) respond(rq *request) error {
	if err := rq.beginBody(); err != nil {
		return err
	}
	mem := &rq.outcomes
	mem.inputs = append(mem.inputs[:0], outcomes.Input{})
	in := &mem.inputs[0]
	rq.outcome(in)
	if err := rq.decoder.err(); err != nil {
		return err
	}
	w := rq.write()
	if w.IdempotencyKey != "" {
		if in.IdempotencyKey != "" && in.IdempotencyKey != w.IdempotencyKey {
			return decision.Invalid("idempotencyKey", "is %q, but the header Idempotency-Key is %q", clip(in.IdempotencyKey), clip(w.IdempotencyKey))
		}
		// One outcome has one key; it is the outcome's, wherever it was sent.
		in.IdempotencyKey, w.IdempotencyKey, w.Fingerprint = w.IdempotencyKey, "", 0
	}
	identify(mem.inputs)
	results, receipt, err := s.engine.Outcomes.Respond(rq.ctx, w, s.clusterTime(), mem.inputs, mem.results[:0])
	mem.results = results
	if err != nil {
		return err
	}
	if results[0].Err != nil {
		return results[0].Err
	}
	rq.wrote(receipt)
	rq.status = fasthttp.StatusCreated
	if results[0].Duplicate {
		rq.status = fasthttp.StatusOK
	}
	rq.out = appendRecorded(rq.out, in, &results[0], s.engine.Registry.NumbersAsText(rq.tenant(), &in.Outcome))
	return nil
}

// outcomeFailure is an outcome of a bulk request that was not recorded.
type outcomeFailure struct {
	index int
	err   error
}

// valueBytes is about the memory of one value of an outcome, from its decoding to the answer.
const valueBytes = 128

// takeValues counts what a large body is decoded to in the memory for bodies.
func (rq *request) takeValues() error {
	if rq.stream.taken == 0 {
		return nil
	}
	return rq.stream.takeMore(valueBytes * bytes.Count(rq.body, []byte{','}))
}

// leastOutcome is the size of a small outcome in JSON.
const leastOutcome = len(`{"customerId":"c","outcome":"click"}`)

// respondBulk records outcomes in order, each by itself: what is wrong with one
// is an entry of the answer and does not concern the others.
func (s *Server) respondBulk(rq *request) error {
	partial, err := rq.flag("partial", true)
	if err != nil {
		return err
	}
	backlog := s.engine.Outcomes.Backlog(rq.tenant())
	if err := backlog.Check(); err != nil { // it may have filled while the body arrived
		return err
	}
	if err := rq.takeValues(); err != nil {
		return err
	}
	counted := min(len(rq.body)/leastOutcome, maxOutcomes) // until the number is known
	backlog.Add(counted)
	defer func() { backlog.Add(-counted) }()
	total, err := rq.bulkBody()
	backlog.Add(total - counted)
	counted = total
	if err != nil {
		return err
	}
	mem := &rq.outcomes
	duplicates := 0
	if len(mem.inputs) > 0 {
		rq.shareKey()
		identify(mem.inputs)
		w := rq.write()
		w.Budget = rq.expansion()
		results, receipt, err := s.engine.Outcomes.Respond(rq.ctx, w, s.clusterTime(), mem.inputs, mem.results[:0])
		mem.results = results
		if err == nil && !partial {
			err = incomplete(results)
		}
		if err != nil {
			return err
		}
		rq.wrote(receipt)
		for i := range results {
			if results[i].Err != nil {
				mem.failed = append(mem.failed, outcomeFailure{mem.places[i], ofOutcome(mem.places[i], results[i].Err)})
			} else if results[i].Duplicate {
				duplicates++
			}
		}
	}
	if len(mem.failed) == total {
		rq.status = fasthttp.StatusUnprocessableEntity
	}
	rq.out = appendBulk(rq.out, total, duplicates, mem.failed)
	return nil
}

// incomplete returns an error if an outcome failed that another try may record. It is for connectors,
// which read only the status of an answer. A node that is away for hours must not stop all their outcomes.
func incomplete(results []outcomes.Result) error {
	for i := range results {
		if err := results[i].Err; err != nil && err != outcomes.ErrAway {
			switch decision.KindOf(err) {
			case decision.KindUnavailable, decision.KindIndeterminate, decision.KindRateLimited:
				return &decision.Error{Kind: decision.KindIndeterminate, Reason: "incomplete",
					Msg: "not all outcomes were recorded; send the request again with the same idempotency keys. The cause: " + decision.Message(err)}
			}
		}
	}
	return nil
}

// ofOutcome puts the place of an outcome before the path of the field at fault, as
// the decoder does.
func ofOutcome(place int, err error) error {
	var e *decision.Error
	if !errors.As(err, &e) || len(e.Details) != 1 {
		return err
	}
	at := *e
	d := e.Details[0]
	d.Path = "outcomes[" + strconv.Itoa(place) + "]." + d.Path
	at.Msg, at.Details = d.Path+": "+d.Message, []decision.Detail{d}
	return &at
}

// shareKey gives each outcome without a key of its own one from the request's
// Idempotency-Key and its place, so that a request that is repeated whole or in
// part counts nothing twice. The prefix keeps them apart from clients' keys.
func (rq *request) shareKey() {
	if rq.idempotencyKey == "" {
		return
	}
	mem := &rq.outcomes
	prefix := keyPrefix(rq.idempotencyKey)
	for i := range mem.inputs {
		if mem.inputs[i].IdempotencyKey == "" {
			mem.inputs[i].IdempotencyKey = prefix + strconv.Itoa(mem.places[i])
		}
	}
}

// keyPrefix begins the keys that are made from a request's.
func keyPrefix(key string) string {
	sum := sha256.Sum256([]byte(key)) // a bound on the length
	return "bulk:" + hex.EncodeToString(sum[:16]) + ":"
}

// bulkBody reads the outcomes that can be read into the outcome memory, the
// others' faults next to them, and returns how many there were.
func (rq *request) bulkBody() (total int, err error) {
	if err := rq.wrapOutcomes(); err != nil {
		return 0, err
	}
	if err := rq.beginBody(); err != nil {
		return 0, err
	}
	if rq.enterObject() {
		for rq.nextField() {
			if rq.key == "outcomes" {
				total = rq.bulkOutcomes()
			} else {
				rq.unknown()
			}
		}
		rq.need("outcomes")
	}
	return total, rq.decoder.err()
}

// wrapOutcomes brings the other forms of a body, an array of outcomes and one outcome a
// line, into the documented one: that is what collectors of events send. A line that is not
// JSON concerns no other line: collectors send what they were given, again and again.
func (rq *request) wrapOutcomes() error {
	body := bytes.TrimSpace(rq.body)
	if !rq.ndjson && (len(body) == 0 || body[0] != '[') {
		return nil
	}
	wrapped := make([]byte, 0, len(body)+len(`{"outcomes":[]}`))
	wrapped = append(wrapped, `{"outcomes":`...)
	if rq.ndjson {
		wrapped = append(wrapped, '[')
		total := 0
		for line := range bytes.Lines(body) {
			if line = bytes.TrimSpace(line); len(line) == 0 {
				continue
			}
			if total == maxOutcomes { // an error for each further line would take much memory
				return decision.Invalid("outcomes", "must have at most %d items, got more lines", maxOutcomes)
			}
			if wrapped[len(wrapped)-1] != '[' {
				wrapped = append(wrapped, ',')
			}
			if err := jsontext.Check(line); err != nil {
				rq.outcomes.malformed = append(rq.outcomes.malformed, outcomeFailure{total, decision.Errorf(decision.KindBadRequest, "outcomes[%d] is not valid JSON: %s", total, err.Error())})
				line = []byte("null")
			}
			wrapped = append(wrapped, line...)
			total++
		}
		wrapped = append(wrapped, ']')
	} else {
		wrapped = append(wrapped, body...)
	}
	rq.body = append(wrapped, '}')
	return nil
}

func (rq *request) bulkOutcomes() (total int) {
	mem := &rq.outcomes
	if !rq.enterArray() {
		return 0
	}
	problems, failed := rq.problems, rq.failed
	for rq.nextItem(maxOutcomes) {
		rq.problems, rq.failed = decision.Problems{}, false
		mem.inputs = append(mem.inputs, outcomes.Input{})
		rq.outcome(&mem.inputs[len(mem.inputs)-1])
		if err := rq.decoder.err(); err != nil {
			if len(mem.malformed) > 0 && mem.malformed[0].index == total {
				err, mem.malformed = mem.malformed[0].err, mem.malformed[1:]
			}
			mem.inputs = mem.inputs[:len(mem.inputs)-1]
			mem.failed = append(mem.failed, outcomeFailure{total, err})
		} else {
			mem.places = append(mem.places, total)
		}
		total++
		rq.problems, rq.failed = problems, failed
	}
	if total == 0 && !rq.failed {
		rq.wrongf("must have 1 to %d items, got 0", maxOutcomes)
	}
	return total
}
