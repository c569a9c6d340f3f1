package httpapi

import (
	"strconv"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/factorial"
)

// ingestExposures takes a turn for many: each may move all rewards of its visitor, while the log waits.
func (s *Server) ingestExposures(rq *request) error {
	if largeBody(rq) {
		return rq.inTurn(s.ingestTurns, func(rq *request) error { return s.ingest(rq, false) })
	}
	return s.ingest(rq, false)
}

func (s *Server) ingestRewards(rq *request) error { return s.ingest(rq, true) }

// ingest records events, each by itself: what is wrong with one does not concern the
// others.
func (s *Server) ingest(rq *request, rewards bool) error {
	events, err := rq.ingestBody(rewards)
	if err != nil {
		return err
	}
	w := rq.write()
	w.Budget = rq.expansion()
	keyEvents(events, &w)
	r, receipt, err := s.engine.Optimizations.Ingest(rq.ctx, w, rewards, events, s.clusterTime())
	if err != nil {
		return err
	}
	rq.wrote(receipt)
	if len(r.Rejected) == len(events) {
		// Nothing was taken: a refusal like any other, when all say the same.
		if err := commonRefusal(r.Rejected); err != nil {
			return err
		}
	}
	answer := api.Ingested{Accepted: r.Accepted, Duplicates: r.Duplicates, Rejected: []api.RejectedEvent{}}
	for _, x := range r.Rejected {
		e := asError(x.Err)
		answer.Rejected = append(answer.Rejected, api.RejectedEvent{Index: x.Index, Code: codeV2(e.Kind), Message: messageV2(e)})
	}
	status := fasthttp.StatusOK
	if len(r.Rejected) > 0 {
		status = fasthttp.StatusMultiStatus
	}
	return rq.replyV2(status, answer)
}

// keyEvents moves the request's idempotency key to the events that have none. It includes the
// request's fingerprint: nothing compares an event with the first one of its key, so another
// request with the same key would lose events.
func keyEvents(events []optimizations.IngestEvent, w *core.Write) {
	if w.IdempotencyKey == "" {
		return
	}
	prefix := keyPrefix(w.IdempotencyKey + " " + strconv.FormatUint(w.Fingerprint, 16))
	for i := range events {
		if events[i].IdempotencyKey == "" {
			events[i].IdempotencyKey = prefix + strconv.Itoa(i)
		}
	}
	w.IdempotencyKey, w.Fingerprint = "", 0
}

// commonRefusal returns the first refusal when all are of its kind.
func commonRefusal(all []optimizations.IngestRejection) error {
	first := asError(all[0].Err)
	for _, r := range all[1:] {
		if asError(r.Err).Kind != first.Kind {
			return nil
		}
	}
	return first
}

// ingestBody reads the events.
func (rq *request) ingestBody(rewards bool) (events []optimizations.IngestEvent, err error) {
	if err := rq.beginBody(); err != nil {
		return nil, err
	}
	if rq.enterObject() {
		for rq.nextField() {
			if rq.key == "events" {
				events = rq.ingestEvents(rewards)
			} else {
				rq.unknown()
			}
		}
		rq.need("events")
	}
	return events, rq.decoder.err()
}

func (rq *request) ingestEvents(rewards bool) []optimizations.IngestEvent {
	var events []optimizations.IngestEvent
	if !rq.enterArray() {
		return nil
	}
	problems, failed := rq.problems, rq.failed
	for rq.nextItem(optimizations.MaxEvents) {
		rq.problems, rq.failed = decision.Problems{}, false
		e := rq.ingestEvent(rewards)
		e.Err = rq.decoder.err()
		events = append(events, e)
		rq.problems, rq.failed = problems, failed
	}
	if len(events) == 0 && !rq.failed {
		rq.wrongf("must have 1 to %d items, got 0", optimizations.MaxEvents)
	}
	return events
}

// ingestEvent reads one event. Its strings are the event's own, except for the ids,
// which the log copies.
func (rq *request) ingestEvent(reward bool) optimizations.IngestEvent {
	e, valued := optimizations.IngestEvent{Value: 1}, false
	if !rq.enterObject() {
		return e
	}
	for rq.nextField() {
		switch rq.key {
		case "anonymous_id":
			e.AnonymousID = rq.str(1, maxName)
		case "optimization_id":
			if !reward || !rq.null() {
				e.OptimizationID = rq.str(1, maxName)
			}
		case "idempotency_key":
			if !rq.null() {
				e.IdempotencyKey = rq.str(1, maxName)
			}
		case "timestamp":
			if rq.null() {
				break
			}
			if at, ok := rq.time(); ok && at <= 0 {
				rq.wrongf("must be after 1970-01-01T00:00:00Z")
			} else {
				e.At = at
			}
		default:
			if reward {
				valued = rq.rewardField(&e) || valued
			} else {
				rq.exposureField(&e)
			}
		}
	}
	if reward {
		e.ValueLost = e.ValueLost && !valued
		rq.need("anonymous_id", "name")
	} else {
		rq.need("anonymous_id", "optimization_id", "variant")
	}
	return e
}

// rewardField reports whether it has read the value. A null may have been a NaN, and an unknown
// field may be the value under another name.
func (rq *request) rewardField(e *optimizations.IngestEvent) bool {
	switch rq.key {
	case "name":
		e.RewardName = rq.str(1, maxName)
	case "value":
		if !rq.null() {
			e.Value = rq.float()
			return true
		}
		e.ValueLost = true
	default:
		rq.unknown()
		e.ValueLost = true
	}
	return false
}

func (rq *request) exposureField(e *optimizations.IngestEvent) {
	switch rq.key {
	case "variant":
		e.Variant = rq.combination()
	case "context":
		if rq.null() || !rq.enterObject() {
			break
		}
		e.Context = map[string]factorial.Value{}
		for rq.nextField() {
			name := strings.Clone(rq.key)
			e.Context[name] = rq.level()
		}
	default:
		rq.unknown()
	}
}
