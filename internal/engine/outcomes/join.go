package outcomes

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/pending"
)

// search is that of an outcome for its decision.
type search struct {
	pending.Question
	outcome *decision.Outcome
	best    pending.Match
	away    bool // a node did not answer: it may join the outcome when it is back
}

// certain reports whether the decision is found, and no other node needs to be asked for one of
// another family. The customer alone is not enough: the key of another family may know it.
// Without an offer the first one is meant, and another node may have a newer try of the ranking.
func (q *search) certain() bool {
	_, unique := decision.ParseDecisionID(q.ID)
	ofFamily := q.Family != "" || len(q.Families) == 1 || q.best.Own && q.CustomerID != "" && q.CustomerID == q.best.CustomerID
	return q.best.ID != "" && (unique || ofFamily && q.OfferID != "")
}

var errAmbiguous = &decision.Error{Kind: decision.KindConflict, Reason: "decision_ambiguous", Msg: "several families have a decision with this decisionId; send modelId with the outcome"}

// ErrAway refuses an outcome that cannot do without its decision, while the node that may have it does not answer.
var ErrAway = &decision.Error{Kind: decision.KindUnavailable, Reason: "decision_away",
	Msg: "a node that may have this decision does not answer; try again, also at another node, or send customerId with the outcome"}

// join completes outcomes by their decisions: what an outcome brings itself wins. It returns
// the errors of those that may not have the decision; they are left as they are. One with ErrAway
// may still be a repetition.
func (s *Outcomes) join(ctx context.Context, t catalogue.Tenant, w *core.Write, outcomes []machine.OutcomeInput) (refused map[*decision.Outcome]error, _ error) {
	by := &w.Principal
	scope, running := by.Scope, s.experimentsOf(t.ID, by.Scope)
	take := func(q *search) {
		err := s.take(q, by, &running)
		if err == nil && q.away && !q.outcome.Joined && q.outcome.CustomerID == "" {
			err = ErrAway
		}
		if err != nil {
			if refused == nil {
				refused = map[*decision.Outcome]error{}
			}
			refused[q.outcome] = err
		}
	}
	var elsewhere []search
	for i := range outcomes {
		o := &outcomes[i].Outcome
		if o.ModelID != "" {
			o.ModelID = s.registry.ModelID(t.ID, o.ModelID)
			if mr, err := s.Machine.Directory.Find(t.ID, o.ModelID); err == nil {
				setMissing(&o.Family, mr.Record().Family)
			}
		}
		if o.DecisionID == "" {
			continue
		}
		q := search{Question: questionOf(o, by, &running), outcome: o}
		q.best = s.pending.Seek(t.Ordinal, t.ID, &q.Question)
		if err := w.Take(joinedBytes(&q.best)); err != nil {
			return nil, err
		}
		if q.certain() {
			take(&q)
		} else {
			elsewhere = append(elsewhere, q)
		}
	}
	if len(elsewhere) > 0 {
		if err := s.askElsewhere(ctx, t, w.Budget, elsewhere); err != nil {
			return nil, err
		}
	}
	for i := range elsewhere {
		take(&elsewhere[i])
		o := elsewhere[i].outcome
		if o.Lost() && !elsewhere[i].away {
			s.Lost.Add(1)
		}
		if mark, ok := pending.MarkOf(o.DecisionID); ok && !o.Joined && (o.ModelID == "" || o.Family == "") && scope == nil {
			if err := s.Machine.Shares.Of(t.Owner()).LookUp(ctx, func() { o.Family = s.recordedFamily(t, o, mark) }); err != nil {
				return nil, err
			}
			o.Family = cmp.Or(o.Family, s.marks.family(&s.Machine.Directory, t.ID, mark))
		}
	}
	for i := range outcomes {
		s.placeUnknown(t.ID, &outcomes[i].Outcome)
	}
	return refused, nil
}

// joinedBytes estimates the memory that a decision adds to an outcome until it is recorded.
func joinedBytes(m *pending.Match) (n int) {
	const copies, fieldBytes = 4, 48 // joined, encoded, in the log, applied
	for _, row := range [...]decision.Row{m.Row, m.Offer} {
		for i := range row {
			n += fieldBytes + len(row[i].Name) + len(row[i].Text)
		}
	}
	return copies * n
}

// UnknownFamily is the family of outcomes whose model does not exist.
const UnknownFamily = "(unknown model)"

// placeUnknown gives a family to an outcome whose model does not exist, or it would teach all.
// An import may name the models of another system, and is for all.
func (s *Outcomes) placeUnknown(tenantID string, o *decision.Outcome) {
	switch {
	case o.ModelID == "" || o.Family != "":
	case s.marks.family(&s.Machine.Directory, tenantID, pending.Mark(o.ModelID)) == o.ModelID:
		o.Family = o.ModelID
	case o.ImportID == "":
		o.Family = UnknownFamily
		s.UnknownModels.Add(1)
	}
}

// keyExperiments are the running experiments of a limited key's families. Their challengers may be of
// other families. The key gets rankings from them, so it may send their outcomes.
type keyExperiments struct {
	ids      []string
	families []string // of the key, and of the challengers
}

func (s *Outcomes) experimentsOf(tenantID string, scope *catalogue.KeyScope) (running keyExperiments) {
	if scope == nil {
		return running
	}
	running.families = slices.Clip(scope.Families)
	for _, own := range scope.Families {
		x := s.Machine.Directory.Running(tenantID, own)
		if x == nil {
			continue
		}
		for _, v := range x.Plan.Variants {
			if family, ok := s.registry.FamilyOf(tenantID, v.ModelID); ok && !slices.Contains(running.families, family) {
				running.families = append(running.families, family)
			}
		}
		running.ids = append(running.ids, x.ID)
	}
	return running
}

func questionOf(o *decision.Outcome, by *core.Principal, running *keyExperiments) pending.Question {
	q := pending.Question{ID: o.DecisionID, OfferID: o.OfferID, CustomerID: o.CustomerID, ModelID: o.ModelID, Family: o.Family, KeyID: by.ID()}
	if by.Scope != nil && o.Family == "" {
		q.Families = running.families
	}
	return q
}

// take completes the outcome by the decision that was found, if any.
func (s *Outcomes) take(q *search, by *core.Principal, running *keyExperiments) error {
	modelID := cmp.Or(q.outcome.ModelID, q.best.ModelID)
	inExperiment := modelID == q.best.ModelID && slices.Contains(running.ids, q.best.ExperimentID)
	switch {
	case q.best.ID == "":
		if s.foreign(by, q.ID) {
			return core.ErrScope
		}
	case !inExperiment && !(by.Scope.HasFamily(q.best.Family) && s.mayTeach(by, modelID)):
		return core.ErrScope
	case q.best.Ambiguous:
		return errAmbiguous
	default:
		s.complete(by.TenantID, q.outcome, &q.best)
	}
	return nil
}

// foreign reports whether the engine made an id for a family that a key does not have. That is known
// without the decision.
func (s *Outcomes) foreign(by *core.Principal, decisionID string) bool {
	if _, unique := decision.ParseDecisionID(decisionID); !unique || by.Scope == nil {
		return false
	}
	mark, _ := pending.MarkOf(decisionID)
	family := s.marks.family(&s.Machine.Directory, by.TenantID, mark)
	return family != "" && !by.Scope.HasFamily(family)
}

// recordedFamily returns the family of a decision that is not remembered any more, from its silence
// or another outcome among the customer's newest. One that was not joined may name any family.
func (s *Outcomes) recordedFamily(t catalogue.Tenant, o *decision.Outcome, mark uint16) string {
	const newest = 100
	if o.CustomerID == "" {
		return ""
	}
	page, err := s.Machine.History.List(t.Ordinal, history.Filter{CustomerID: o.CustomerID}, decision.InteractionID{}, newest)
	if err != nil {
		return ""
	}
	for i := range page.Rows {
		if r := &page.Rows[i]; r.DecisionID == o.DecisionID && r.Family != "" && (r.Joined || pending.Mark(r.Family) == mark) {
			return strings.Clone(r.Family) // not the whole row
		}
	}
	return ""
}

// complete fills in what the outcome does not say itself.
func (s *Outcomes) complete(tenantID string, o *decision.Outcome, m *pending.Match) {
	o.Joined, o.Counted, o.Seen, o.Unassigned = true, m.Counted, m.Seen, m.ExperimentID == ""
	silence := s.Machine.Directory.SilentFamilies().Has(tenantID, m.Family)
	o.InOutage, o.SilenceOff = m.InOutage && silence, !silence
	o.Amendment = amendmentOf(o, m, silence)
	if _, known := o.DecidedAt(); !known {
		o.Decided = m.At
	}
	setMissing(&o.CustomerID, m.CustomerID)
	setMissing(&o.OfferID, m.OfferID)
	setMissing(&o.CategoryID, m.CategoryID)
	setMissing(&o.ChannelID, m.ChannelID)
	if o.ChannelID != m.ChannelID && (m.ChannelID != "" || m.Counted != nil || silence) {
		o.OtherChannel, o.DecidedChannel = true, m.ChannelID
	}
	if setMissing(&o.ModelID, m.ModelID); o.ModelID == m.ModelID || o.Family == "" {
		o.Family = m.Family
	}
	o.Attributes = decision.AppendMerged(nil, m.Row, o.Attributes)
	o.OfferAttributes = decision.AppendMerged(nil, m.Offer, o.OfferAttributes)
}

func setMissing(field *string, value string) {
	if *field == "" {
		*field = value
	}
}

// askElsewhere asks the nodes that decided, page by page. A decision whose
// id the engine did not make may be any node's. So may one that
// was made in the cluster that the tenant came from.
func (s *Outcomes) askElsewhere(ctx context.Context, t catalogue.Tenant, budget func(int) error, all []search) (failed error) {
	var asking sync.WaitGroup
	var mu sync.Mutex
	// choose takes a page, and reports whether to ask for the next one.
	choose := func(asked []*search, page []pending.Match, err error) bool {
		mu.Lock()
		defer mu.Unlock()
		failed = cmp.Or(failed, err)
		for i := range page {
			if asked[i].Choose(&asked[i].best, &page[i]); failed == nil && budget != nil {
				failed = budget(joinedBytes(&page[i]))
			}
		}
		if len(page) == 0 {
			for _, q := range asked {
				q.away = true
			}
		}
		return failed == nil && len(page) > 0
	}
	members := s.Node.Status().Members
	numbers := map[uint32]bool{}
	for _, member := range members {
		numbers[decision.NodeNumber(member.ID)] = true
	}
	for _, member := range members {
		number := decision.NodeNumber(member.ID)
		var asked []*search
		for i := range all {
			o := all[i].outcome
			id, own := decision.ParseDecisionID(o.DecisionID)
			if own && (id.Node == number || !numbers[id.Node] && t.Origin.Number != 0) || !own && s.needsDecision(t.ID, o) {
				asked = append(asked, &all[i])
			}
		}
		if len(asked) == 0 || member.ID == s.NodeID {
			continue
		}
		asking.Go(func() {
			for len(asked) > 0 {
				page, err := s.askDecisions(ctx, t, member.ID, firstPage(asked))
				if !choose(asked, page, err) {
					return
				}
				asked = asked[len(page):]
			}
		})
	}
	asking.Wait()
	return failed
}

// firstPage returns those that one question names. Each repeats the families of a limited key.
func firstPage(asked []*search) []*search {
	room := 32 << 10
	for i, q := range asked {
		room -= len(q.ID) + len(q.OfferID) + len(q.CustomerID) + len(q.ModelID) + len(q.Family) + len(q.KeyID)
		for _, family := range q.Families {
			room -= 1 + len(family)
		}
		if room <= 0 {
			return asked[:i+1]
		}
	}
	return asked
}

// needsDecision reports whether an outcome with a client's id is worth a request to every node. An
// experiment needs the decision's time, and a model that learns from silence whether that counted.
func (s *Outcomes) needsDecision(tenantID string, o *decision.Outcome) bool {
	if o.CustomerID == "" || o.OfferID == "" && o.ImportID == "" || len(o.Attributes) == 0 {
		return true
	}
	d := &s.Machine.Directory
	running, silence := d.Running(tenantID, o.Family) != nil, d.SilentFamilies().Has(tenantID, o.Family)
	if o.ImportID != "" { // it is rejoined, but an experiment cannot take back an answer to a decision in an outage
		return running && silence
	}
	return o.Family == "" || running || silence
}

// askDecisions asks one node for the decisions of outcomes. One that does not answer
// remembers none: it is down, and with it what it knew. One that is only busy is an error.
func (s *Outcomes) askDecisions(ctx context.Context, t catalogue.Tenant, member string, asked []*search) ([]pending.Match, error) {
	questions := make([]pending.Question, len(asked))
	for i, q := range asked {
		questions[i] = q.Question
	}
	question := pending.AppendQuestions([]byte{core.AskDecisions}, t.Ordinal, t.ID, questions)
	if s.Level() >= pending.LevelHints {
		question = pending.AppendHints(question, questions)
	}
	if s.Level() >= pending.LevelKeys {
		question = pending.AppendKeys(question, questions)
	}
	if s.Level() >= command.LevelSeen {
		question = pending.AskSeen(question)
	}
	reply, err := s.Node.AskMember(ctx, member, question)
	if err == nil {
		var matches []pending.Match
		if matches, err = pending.ReadAnswer(string(reply), len(questions)); err == nil {
			return matches, nil
		}
	} else if decision.Overloaded(err) {
		return nil, err
	}
	s.Log.Debug().Err(err).Str("node", member).Int("decisions", len(questions)).Msg("the node that decided does not answer; outcomes are recorded with what they bring")
	return nil, nil
}

// answerAgain fills in what the answer to a repeated outcome names and the outcome does not,
// from the recorded one. It reports whether the history still has that.
func (s *Outcomes) answerAgain(t catalogue.Tenant, o *decision.Outcome, id decision.InteractionID) bool {
	next := decision.InteractionID{Index: id.Index, Seq: id.Seq + 1}
	page, err := s.Machine.History.List(t.Ordinal, history.Filter{}, next, 1)
	if err != nil || len(page.Rows) == 0 || page.Rows[0].ID != id {
		return false
	}
	first := &page.Rows[0]
	setMissing(&o.CustomerID, first.CustomerID)
	setMissing(&o.OfferID, first.OfferID)
	setMissing(&o.ModelID, first.ModelID)
	o.Joined = first.Joined
	return true
}
