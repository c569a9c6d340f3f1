package outcomes

import (
	"context"
	"sync"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/pending"
)

// AskDecisions begins the question for decisions, in the form of package pending; all
// other questions of nodes are JSON.
const AskDecisions = 1

// join completes outcomes by their decisions: what an outcome brings itself wins. It returns
// those whose decision is of a family that the key is not limited to; they are left as they are.
func (s *Outcomes) join(ctx context.Context, t catalogue.Tenant, scope *catalogue.KeyScope, outcomes []machine.OutcomeInput) (foreign []*decision.Outcome) {
	var elsewhere []*decision.Outcome
	for i := range outcomes {
		o := &outcomes[i].Outcome
		if o.ModelID != "" {
			o.ModelID = s.registry.ModelID(t.ID, o.ModelID)
		}
		if o.DecisionID == "" {
			continue
		}
		if m, ok := s.pending.Find(t.Ordinal, t.ID, o.DecisionID, o.OfferID); !ok {
			elsewhere = append(elsewhere, o)
		} else if scope.HasFamily(m.Family) {
			complete(o, &m)
		} else {
			foreign = append(foreign, o)
		}
	}
	if len(elsewhere) > 0 {
		for o, m := range s.askElsewhere(ctx, t, elsewhere) {
			if scope.HasFamily(m.Family) {
				complete(o, m)
			} else {
				foreign = append(foreign, o)
			}
		}
	}
	for i := range outcomes {
		o := &outcomes[i].Outcome
		if o.Lost() {
			s.Lost.Add(1)
			if o.ModelID == "" && scope == nil {
				o.Family = s.recordedFamily(t, o)
			}
		}
		if o.Family == "" && o.ModelID != "" {
			if mr, err := s.Machine.Directory.Find(t.ID, o.ModelID); err == nil {
				o.Family = mr.Record().Family
			}
		}
	}
	return foreign
}

// recordedFamily returns the family of a decision that is not remembered any more, from its silence
// or another outcome among the customer's newest. Without it a late outcome teaches every family.
func (s *Outcomes) recordedFamily(t catalogue.Tenant, o *decision.Outcome) string {
	const newest = 100
	if o.CustomerID == "" {
		return ""
	}
	page, err := s.Machine.History.List(t.Ordinal, history.Filter{CustomerID: o.CustomerID}, decision.InteractionID{}, newest)
	if err != nil {
		return ""
	}
	for i := range page.Rows {
		if r := &page.Rows[i]; r.DecisionID == o.DecisionID && r.Family != "" {
			return r.Family
		}
	}
	return ""
}

// complete fills in what the outcome does not say itself.
func complete(o *decision.Outcome, m *pending.Match) {
	o.Joined, o.Counted = true, m.Counted
	setMissing(&o.CustomerID, m.CustomerID)
	setMissing(&o.OfferID, m.OfferID)
	setMissing(&o.CategoryID, m.CategoryID)
	setMissing(&o.ChannelID, m.ChannelID)
	if setMissing(&o.ModelID, m.ModelID); o.ModelID == m.ModelID {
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

// askElsewhere asks the nodes that decided, each once for all outcomes. A decision whose
// id the engine did not make may be any node's; its outcome is worth asking for when it
// lacks something. So may one that was made in the cluster that the tenant came from.
func (s *Outcomes) askElsewhere(ctx context.Context, t catalogue.Tenant, outcomes []*decision.Outcome) map[*decision.Outcome]*pending.Match {
	var asking sync.WaitGroup
	answers := make(map[*decision.Outcome]*pending.Match)
	var mu sync.Mutex
	members := s.Node.Status().Members
	numbers := map[uint32]bool{}
	for _, member := range members {
		numbers[decision.NodeNumber(member.ID)] = true
	}
	for _, member := range members {
		number := decision.NodeNumber(member.ID)
		var asked []*decision.Outcome
		for _, o := range outcomes {
			id, own := decision.ParseDecisionID(o.DecisionID)
			if own && (id.Node == number || !numbers[id.Node] && t.Origin.Number != 0) || !own && (o.CustomerID == "" || len(o.Attributes) == 0) {
				asked = append(asked, o)
			}
		}
		if len(asked) == 0 || member.ID == s.NodeID {
			continue
		}
		asking.Go(func() {
			matches := s.askDecisions(ctx, t, member.ID, asked)
			mu.Lock()
			defer mu.Unlock()
			for i := range matches {
				if matches[i].ID != "" {
					answers[asked[i]] = &matches[i]
				}
			}
		})
	}
	asking.Wait()
	return answers
}

// askDecisions asks one node for the decisions of outcomes. One that does not answer
// remembers none: it is down, and with it what it knew.
func (s *Outcomes) askDecisions(ctx context.Context, t catalogue.Tenant, member string, outcomes []*decision.Outcome) []pending.Match {
	questions := make([]pending.Question, len(outcomes))
	for i, o := range outcomes {
		questions[i] = pending.Question{ID: o.DecisionID, OfferID: o.OfferID}
	}
	reply, err := s.Node.AskMember(ctx, member, pending.AppendQuestions([]byte{AskDecisions}, t.Ordinal, t.ID, questions))
	if err == nil {
		var matches []pending.Match
		if matches, err = pending.ReadAnswer(string(reply), len(questions)); err == nil {
			return matches
		}
	}
	s.Log.Debug().Err(err).Str("node", member).Int("decisions", len(questions)).Msg("the node that decided does not answer; outcomes are recorded with what they bring")
	return nil
}

// answerAgain fills in what the answer to a repeated outcome names and the outcome does not,
// from the recorded one.
func (s *Outcomes) answerAgain(t catalogue.Tenant, o *decision.Outcome, id decision.InteractionID) {
	next := decision.InteractionID{Index: id.Index, Seq: id.Seq + 1}
	page, err := s.Machine.History.List(t.Ordinal, history.Filter{}, next, 1)
	if err != nil || len(page.Rows) == 0 || page.Rows[0].ID != id {
		return // it is no longer in the history
	}
	first := &page.Rows[0]
	setMissing(&o.CustomerID, first.CustomerID)
	setMissing(&o.OfferID, first.OfferID)
	setMissing(&o.ModelID, first.ModelID)
	o.Joined = first.Joined
}
