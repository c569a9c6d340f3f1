package demo

import (
	"context"
	"fmt"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/simulator"
)

// policy decides for every n-th visitor: by chance, or by the offer that
// its model ranks first.
type policy struct {
	title  string
	model  *entrant // nil: by chance
	ready  bool     // its model has something to go by; until then by chance
	loop   bool     // outcomes name their decision and nothing else
	regret float64  // what its choices lost so far, in acceptances
}

// choice is what a policy shows a visitor.
type choice struct {
	offer      *simulator.Offer
	decisionID string
}

// newPolicies makes the policies whose regret is compared: chance, the bandits that look at
// nobody, and two models that look at the customer: the logistic one, which has features
// made by hand, and the newcomer.
func newPolicies(entrants []*entrant, newcomer *entrant) []*policy {
	policies := []*policy{{title: "uniform"}}
	for _, want := range []decision.ModelType{decision.EpsilonGreedy, decision.ThompsonBandit, decision.LogisticRegression} {
		for _, e := range entrants {
			if e.kind == want {
				policies = append(policies, &policy{title: e.title, model: e, ready: want.HasArms()})
			}
		}
	}
	return append(policies, &policy{title: newcomer.title, model: newcomer, ready: true, loop: true})
}

func (m *market) policy(visitor int) *policy { return m.policies[visitor%len(m.policies)] }

// choose returns the offer that the policy shows the visitor.
func (m *market) choose(ctx context.Context, d *policy, v *simulator.Visitor) (choice, error) {
	if d.model == nil || !d.ready {
		return choice{offer: m.truth.RandomOffer(v)}, nil
	}
	// Ties are broken by the order of the request, so the order is drawn.
	candidates := m.truth.Shuffled(v)
	ranking, err := m.rank(ctx, d.model, v, candidates, !d.loop)
	if err != nil {
		return choice{}, fmt.Errorf("ranking with the %s model: %w", d.title, err)
	}
	o, err := m.offer(ranking.Scores[0].OfferID)
	return choice{o, ranking.DecisionID}, err
}

// rank ranks offers for a visitor, with the features that were made by hand for them or
// without.
func (m *market) rank(ctx context.Context, e *entrant, v *simulator.Visitor, candidates []*simulator.Offer, features bool) (api.Ranking, error) {
	set := api.OfferSet{CustomerID: v.Customer.ID(), CustomerAttributes: v.Customer.Attributes(), Context: v.Context()}
	for _, o := range candidates {
		offer := api.Offer{ID: m.offerID(o), Name: o.Name}
		if features {
			offer.Attributes = o.Attributes(&v.Customer)
		}
		set.Offers = append(set.Offers, offer)
	}
	ranking, err := m.client.ScoreOfferSet(ctx, e.id, set)
	if err == nil && len(ranking.Scores) != len(candidates) {
		err = fmt.Errorf("got %d scores for %d offers", len(ranking.Scores), len(candidates))
	}
	return ranking, err
}

func (m *market) offer(id string) (*simulator.Offer, error) {
	for i := range simulator.Offers() {
		if o := &simulator.Offers()[i]; m.offerID(o) == id {
			return o, nil
		}
	}
	return nil, fmt.Errorf("the engine ranked an offer %q that it was not asked about", id)
}

// noteRegret keeps a line of the regret table.
func (m *market) noteRegret(done int) {
	line := []string{count(done / len(m.policies))}
	for _, d := range m.policies {
		line = append(line, fmt.Sprintf("%.1f", d.regret))
	}
	m.lines = append(m.lines, append(line, fmt.Sprintf("%.1f", m.fixedRegret/float64(len(m.policies)))))
}

func (m *market) printRegret() {
	m.out.title("What the choices cost")
	m.out.note("Visitors are dealt to %d policies in turn. Cumulative regret is the acceptances a policy lost by not showing each visitor "+
		"the truly best offer. The eps-greedy and thompson bandits do not look at the visitor: the best they can become is the last column, "+
		"the best single offer for everybody. The logistic model has features made by hand and is trained %d times; the contextual bandit has "+
		"neither: it is asked, and gets the outcomes.", len(m.policies), checkpoints)
	m.out.line("")
	columns := []column{{title: "each"}}
	for _, d := range m.policies {
		columns = append(columns, column{title: d.title, width: 9})
	}
	columns = append(columns, column{title: "single"})
	m.out.table(columns, m.lines)
}
