package httpapi

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine"
	"github.com/praetor-engine/praetor/internal/jsontext"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// maxOffers is how many offers one request may rank.
const maxOffers = 1000

// scoreModel scores with one model.
func (s *Server) scoreModel(rq *request) error {
	rq.score.request.ModelID = rq.about
	return s.score(rq)
}

// scoreFamily scores with the model that decides for the family: the champion, or
// the customer's variant of an active experiment. The answer names it.
func (s *Server) scoreFamily(rq *request) error {
	rq.score.request.Family = rq.about
	return s.score(rq)
}

func (s *Server) score(rq *request) (err error) {
	req := &rq.score.request
	if req.Explain, err = rq.flag("explain", true); err != nil {
		return err
	}
	if req.DryRun, err = rq.flag("dryRun", false); err != nil {
		return err
	}
	if err := rq.scoreBody(); err != nil {
		return err
	}
	return rq.inTurnIfLarge(s.answerScore)
}

func (s *Server) answerScore(rq *request) error {
	req, answer := &rq.score.request, &rq.score.answer
	s.ask(rq, s.decisionTime())
	if err := s.engine.Score(rq.ctx, req, answer); err != nil {
		return err
	}
	rq.out = appendScore(rq.out, req, answer)
	return nil
}

// inTurnIfLarge calls handle, which scores. If that takes more than keepBytes, or long, it starts again in a turn.
func (rq *request) inTurnIfLarge(handle handler) error {
	rq.score.request.MaxExplained = keepBytes
	if err := handle(rq); !errors.Is(err, scoring.ErrAnswerTooLarge) {
		return err
	}
	rq.score.request.MaxExplained = 0
	return rq.inLargeTurn(handle)
}

// inLargeTurn calls handle in a turn. Its arms and explanations are not held while the answer is sent.
func (rq *request) inLargeTurn(handle handler) error {
	defer rq.score.answer.DropLists()
	return rq.inTurn(rq.server.turns, handle)
}

// ask fills in what a request for scores does not have from its body.
func (s *Server) ask(rq *request, at engine.Moment) {
	req := &rq.score.request
	req.Tenant, req.RequestID, req.At, req.Steps, req.Rand = rq.tenant(), rq.id, at.At, at.Steps, rq.rng
	req.KeyID = rq.principal.ID()
}

// scoreBody reads the body of a score into the score memory.
func (rq *request) scoreBody() error {
	if err := rq.beginBody(); err != nil {
		return err
	}
	rq.scored()
	return rq.decoder.err()
}

// scored reads the object of a customer, and an offer if it has one, into the score
// memory.
func (rq *request) scored() {
	var attributes, context decision.Row
	req := &rq.score.request
	if !rq.enterObject() {
		return
	}
	for rq.nextField() {
		switch rq.key {
		case "attributes":
			attributes = rq.row()
		case "context":
			context = rq.row()
		case "offerId":
			req.Offer.ID = rq.optionalStr(maxName)
		case "offerAttributes":
			req.Offer.Attributes = rq.row()
		case "categoryId":
			req.Offer.CategoryID = rq.optionalStr(maxName)
		case "channelId":
			req.ChannelID = rq.optionalStr(maxName)
		case "customerId":
			req.CustomerID = rq.optionalStr(maxName)
		case "decisionId":
			req.DecisionID = rq.optionalStr(maxName)
		default:
			rq.unknown()
		}
	}
	req.Row = rq.merge(attributes, context)
}

// merge returns the row in which context wins over the attributes.
func (rq *request) merge(attributes, context decision.Row) decision.Row {
	if len(context) == 0 {
		return attributes
	}
	rq.score.base = decision.AppendMerged(rq.score.base[:0], attributes, context)
	return rq.score.base
}

// rankByModel ranks offers with one model.
func (s *Server) rankByModel(rq *request) error {
	rq.score.request.ModelID = rq.about
	return s.rank(rq)
}

// rankByFamily ranks offers with the model that decides for the family.
func (s *Server) rankByFamily(rq *request) error {
	rq.score.request.Family = rq.about
	return s.rank(rq)
}

func (s *Server) rank(rq *request) (err error) {
	if rq.score.request.Explain, err = rq.flag("explain", false); err != nil {
		return err
	}
	if rq.score.request.DryRun, err = rq.flag("dryRun", false); err != nil {
		return err
	}
	if err := rq.offerSetBody(); err != nil {
		return err
	}
	if req := &rq.score.request; !req.Explain || len(req.Offers) <= fewExplained {
		return rq.inTurnIfLarge(func(rq *request) error { return rq.server.answerRanking(rq) })
	}
	return rq.inLargeTurn(s.answerRanking)
}

// fewExplained is how many offers are explained without a turn. Each explanation is as large
// as the model, so these too start again in a turn when they exceed keepBytes.
const fewExplained = 20

func (s *Server) answerRanking(rq *request) error {
	s.ask(rq, s.decisionTime())
	rq.makeRepeatable()
	if err := s.engine.Rank(rq.ctx, &rq.score.request, &rq.score.answer); err != nil {
		return err
	}
	if rq.principal.Scope != nil { // a summary counts the outcomes of all families
		for i := range rq.score.answer.Ranked {
			rq.score.answer.Ranked[i].HasHistory = false
		}
	}
	if rq.out = appendRanking(rq.out, &rq.score.request, &rq.score.answer); len(rq.out) > scoring.MaxAnswer {
		return scoring.ErrAnswerTooLarge
	}
	return nil
}

// makeRepeatable gives all tries of a ranking with an idempotency key one decision id and the same random
// draws, on every node. Nothing is looked up, so the key with another request is another decision, not a conflict.
// What was decoded is compared: SDKs write one context in different JSON.
func (rq *request) makeRepeatable() {
	if rq.idempotencyKey == "" {
		return
	}
	h, req := sha256.New(), &rq.score.request
	b := fmt.Appendf(nil, "%q %q %q %q %q %q ", rq.tenant(), rq.about, rq.idempotencyKey, req.CustomerID, req.ChannelID, req.DecisionID)
	b = jsontext.AppendRow(b, req.Row)
	_, _ = h.Write(b)
	for i := range req.Offers {
		o := &req.Offers[i]
		b = jsontext.AppendString(jsontext.AppendString(b[:0], o.ID), o.CategoryID)
		b = jsontext.AppendRow(strconv.AppendFloat(b, o.Value, 'g', -1, 64), o.Attributes)
		_, _ = h.Write(b)
	}
	sum := [sha256.Size]byte(h.Sum(nil))
	req.Key, req.Rand = scoring.Key(sum[:]), rand.New(rand.NewChaCha8(sum))
}

// offerSetBody reads the body of a ranking into the score memory.
func (rq *request) offerSetBody() error {
	if err := rq.takeValues(); err != nil {
		return err
	}
	if err := rq.beginBody(); err != nil {
		return err
	}
	var attributes, context decision.Row
	req := &rq.score.request
	if rq.enterObject() {
		for rq.nextField() {
			switch rq.key {
			case "customerAttributes":
				attributes = rq.row()
			case "context":
				context = rq.row()
			case "customerId":
				req.CustomerID = rq.optionalStr(maxName)
			case "channelId":
				req.ChannelID = rq.optionalStr(maxName)
			case "decisionId":
				req.DecisionID = rq.optionalStr(maxName)
			case "offers":
				rq.offers()
			default:
				rq.unknown()
			}
		}
		rq.need("offers")
	}
	req.Row = rq.merge(attributes, context)
	return rq.decoder.err()
}

// offers reads the array of offers.
func (rq *request) offers() {
	mem := &rq.score
	offers := mem.request.Offers[:0]
	if !rq.enterArray() {
		return
	}
	if mem.ids == nil {
		mem.ids = make(map[string]struct{})
	}
	valued := 0
	for rq.nextItem(maxOffers) {
		o, hasValue := rq.offer()
		if hasValue {
			valued++
		}
		if o.ID == "" {
			continue
		}
		known := len(mem.ids)
		if mem.ids[o.ID] = struct{}{}; len(mem.ids) == known {
			rq.invalid("id", "%q is duplicated", clip(o.ID))
		}
		offers = append(offers, o)
	}
	if len(offers) == 0 && !rq.failed {
		rq.wrongf("must have 1 to %d items, got 0", maxOffers)
	}
	if valued > 0 && valued < len(offers) {
		rq.wrongf("must all have a value, or none; %d of %d have one", valued, len(offers))
	}
	mem.request.Offers, mem.request.Valued = offers, valued > 0
}

func (rq *request) offer() (o scoring.Offer, hasValue bool) {
	if rq.score.byID && rq.Kind() == '"' {
		o.ID = rq.str(1, maxName)
		return o, false
	}
	if rq.score.byID && !rq.expect('{', "a string or an object") || !rq.enterObject() {
		return o, false
	}
	for rq.nextField() {
		switch rq.key {
		case "id":
			o.ID = rq.str(1, maxName)
		case "name":
			o.Name = rq.optionalStr(maxName)
		case "categoryId":
			o.CategoryID = rq.optionalStr(maxName)
		case "attributes":
			o.Attributes = rq.row()
		case "value":
			if !rq.null() {
				o.Value, hasValue = rq.float(), true
			}
			if o.Value < 0 {
				rq.wrongf("must be a number from 0 on, got %v", o.Value)
			}
		default:
			rq.unknown()
		}
	}
	rq.need("id")
	return o, hasValue
}
