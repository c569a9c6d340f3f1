package scoring

import (
	"context"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
)

// score scores the row of the request.
func (s *Service) score(ctx context.Context, req *Request, a *Answer) {
	t := &a.target
	a.Result.Clear()
	a.Arms, a.Chosen, a.Expected, a.HasExpected = a.Arms[:0], -1, 0, false
	a.Explained = req.Explain && explains(t.ModelType)
	a.request = learn.Request{Row: req.Row, CustomerID: req.CustomerID, OfferID: req.Offer.ID, Rand: req.Rand, Explain: a.Explained}
	a.findInputs()
	switch view := t.View.(type) {
	case learn.ArmView:
		a.scoreArms(view)
	case learn.RankView:
		a.have(req.Row)
		a.drawOffer(view, req)
	default:
		var history decision.Summary
		if len(t.Spec.InteractionInputs) > 0 && req.CustomerID != "" {
			s.config.History.Customer(t.Ordinal, req.CustomerID, &a.past)
			history, _ = a.past.Summary(req.Offer.ID)
		}
		a.request.Row = a.inputs(req, req.Row, &req.Offer, &history)
		a.have(a.row)
		if t.external() {
			s.ask(ctx, req, a)
		} else {
			view.Score(&a.request, &a.Result)
		}
	}
	if req.Offer.ID != "" && t.adapts() {
		a.Result.Own = a.Result.Score
		if a.Result.Score, a.Result.Source = t.adapt(&req.Offer, a.Result.Own, req.At); a.Result.Source != "" {
			a.HasExpected = false
		}
	}
}

// inputs returns the row of an offer: the customer's, over it the offer's attributes, and
// what no client sends, where it is an input of the model: the customer's history with
// the offer, and what the offer and the channel are called.
func (a *Answer) inputs(req *Request, customer decision.Row, offer *Offer, history *decision.Summary) decision.Row {
	spec := a.target.Spec
	a.row = decision.AppendMerged(a.row[:0], customer, offer.Attributes)
	if len(spec.InteractionInputs) > 0 {
		a.row = spec.AppendHistory(a.row, history, int64(req.At))
	}
	if spec.TakesOffer() {
		a.row = spec.AppendOffer(a.row, offer.ID, a.category(offer), req.ChannelID)
	}
	return a.row
}

// category returns the category that the request gives an offer, or else its outcomes had last.
func (a *Answer) category(offer *Offer) string {
	if offer.CategoryID != "" {
		return offer.CategoryID
	}
	return a.target.Evidence.Category(offer.ID)
}

// drawOffer scores one offer by a model that explores. The expected rate is what is
// explained.
func (a *Answer) drawOffer(view learn.RankView, req *Request) {
	a.request.Offer, a.request.Rand = req.Offer.Attributes, nil
	view.Score(&a.request, &a.Result)
	a.Expected, a.HasExpected = a.Result.Score, true
	a.request.Rand, a.request.Explain = req.Rand, false
	a.result.Clear()
	view.Score(&a.request, &a.result)
	a.Result.Score = a.result.Score
}

// scoreArms scores an offer as a bandit's arm, or chooses the best of the arms. A
// bandit is explained by its arms.
func (a *Answer) scoreArms(bandit learn.ArmView) {
	a.request.Explain = false
	if a.request.OfferID != "" {
		bandit.Score(&a.request, &a.Result)
		if a.Explained {
			a.Arms = bandit.ExplainArms(nil, a.request.Rand, a.Arms)
		}
		return
	}
	if a.Explained {
		a.Arms = bandit.ExplainArms(nil, a.request.Rand, a.Arms)
	} else {
		a.Arms = bandit.ScoreArms(nil, a.request.Rand, a.Arms)
	}
	if len(a.Arms) == 0 { // a draw from the prior
		bandit.Score(&a.request, &a.Result)
		return
	}
	a.Chosen = 0
	for i := range a.Arms {
		if a.Arms[i].Score > a.Arms[a.Chosen].Score {
			a.Chosen = i
		}
	}
	a.Result.Score = a.Arms[a.Chosen].Score
}

func (m *Model) hasArms() bool {
	bandit, ok := m.View.(learn.ArmView)
	return ok && len(bandit.Arms()) > 0
}

// armBytes returns about how much memory a score takes for the arms of a bandit. All are computed
// for an explanation, and to choose one.
func (m *Model) armBytes(req *Request) int {
	const each = 256
	if bandit, ok := m.View.(learn.ArmView); ok && (req.Explain || req.Offer.ID == "") {
		return each * len(bandit.Arms())
	}
	return 0
}

// Bounds of the explanations of one request, in the steps of learn.CostView.
const (
	manySteps    = 1 << 24
	maxSteps     = 1 << 32
	maxPairSteps = 1 << 28 // of pairCost
)

// explanationCost returns what an explanation takes, if the request asks for one.
func (m *Model) explanationCost(req *Request) (steps int64, bytes int) {
	if view, ok := m.View.(learn.ExplanationCostView); ok && req.Explain {
		return view.ExplanationCost()
	}
	return 0, 0
}

// explainedBytes returns about how large one explanation and the missing inputs are, if the request asks for them.
func (m *Model) explainedBytes(req *Request) int {
	if view, ok := m.View.(learn.InputView); ok && req.Explain {
		return view.ExplainedBytes()
	}
	return 0
}

// costly reports whether the explanations of n offers take many steps, or more memory than most.
func (m *Model) costly(req *Request, n, most int) bool {
	steps, bytes := m.explanationCost(req)
	return steps*int64(n) > manySteps || bytes > most || m.explainedBytes(req) > most
}

// rankingCost returns the most steps that the scores of a request's offers take.
func (m *Model) rankingCost(req *Request) int64 {
	view, ok := m.View.(learn.CostView)
	if !ok {
		return m.pairCost(req)
	}
	values, text := 0, longestText(req.Row)
	for i := range req.Offers {
		row := req.Offers[i].Attributes
		values, text = max(values, len(row)), max(text, longestText(row))
	}
	return view.Cost(len(req.Row)+values, text) * int64(len(req.Offers))
}

// scoreCost returns the most steps that one score takes, with its explanation.
func (m *Model) scoreCost(req *Request) int64 {
	steps, _ := m.explanationCost(req)
	steps += m.pairCost(req) + int64(m.armBytes(req)) // drawing for an arm takes about a step for each of its bytes
	if view, ok := m.View.(learn.CostView); ok {
		own := req.Offer.Attributes
		steps += view.Cost(len(req.Row)+len(own), max(longestText(req.Row), longestText(own)))
	}
	return steps
}

// pairCost returns the most steps that the crossed pairs of an online learner take for a request. Each member
// of a set is crossed with each of the other.
func (m *Model) pairCost(req *Request) int64 {
	view, ok := m.View.(learn.CrossView)
	if !ok {
		return 0
	}
	_, _, pairs := view.Crosses()
	if pairs == 0 {
		return 0
	}
	members, bytes := membersOf(req.Row)
	of := func(offer decision.Row) int64 {
		n, more := membersOf(offer)
		n += members + 2
		return int64(pairs) * (n*n/4 + bytes + more)
	}
	steps := of(req.Offer.Attributes)
	for i := range req.Offers {
		steps += of(req.Offers[i].Attributes)
	}
	return steps
}

// membersOf returns how many members a row's sets have, and the bytes of all its texts.
func membersOf(row decision.Row) (n, bytes int64) {
	for i := range row {
		if bytes += int64(len(row[i].Text)); row[i].Kind == decision.Member {
			n++
		}
	}
	return n, bytes
}

func longestText(row decision.Row) (n int) {
	for i := range row {
		n = max(n, len(row[i].Text))
	}
	return n
}

// large reports whether one score is costly, or its arms take more memory than most.
func (m *Model) large(req *Request, most int) bool {
	return m.armBytes(req) > most || m.costly(req, 1, most)
}

// bandit reports whether the model chooses among arms.
func (m *Model) bandit() bool {
	_, ok := m.View.(learn.ArmView)
	return ok
}

// chooses reports whether the model explores among offers.
func (m *Model) chooses() bool {
	_, ok := m.View.(learn.RankView)
	return ok || m.bandit()
}

// external reports whether another system gives the model's scores.
func (m *Model) external() bool { return m.ModelType == decision.ExternalEndpoint }

// adapts reports whether evidence changes the model's scores.
func (m *Model) adapts() bool { return m.Evidence.Mode() != evidence.Off }

// adapt returns the score of an offer as its outcomes have it, and what it is made
// of; empty: it is the model's own.
func (m *Model) adapt(offer *Offer, score float64, at decision.Time) (float64, string) {
	a := m.Evidence.Score(&evidence.Query{OfferID: offer.ID, CategoryID: offer.CategoryID, Score: score, Scored: true, At: int64(at)})
	if a.Source == evidence.SourceModel {
		return score, ""
	}
	return a.Score, string(a.Source)
}
