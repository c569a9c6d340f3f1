package contextual

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// market is a small world: what a customer takes depends on segment and age, and
// on the offer's category.
type market struct {
	rng *rand.Rand
}

func (m *market) customer() decision.Row {
	row := decision.Row{{Name: "age", Kind: decision.Number, Num: float64(18 + m.rng.IntN(70))}}
	if m.rng.IntN(10) > 0 {
		row = append(row, decision.Field{Name: "segment", Kind: decision.Text, Text: []string{"gold", "silver", "new"}[m.rng.IntN(3)]})
	}
	for _, tag := range []string{"a", "b"} {
		if m.rng.IntN(2) == 0 {
			row = append(row, decision.Field{Name: "tags", Kind: decision.Member, Text: tag})
		}
	}
	return row
}

func (m *market) offer(i int) learn.Candidate {
	return learn.Candidate{ID: fmt.Sprintf("offer%02d", i), Value: 1, Attributes: decision.Row{
		{Name: "category", Kind: decision.Text, Text: []string{"card", "loan", "fund"}[i%3]},
		{Name: "fee", Kind: decision.Number, Num: float64(10 * i)},
	}}
}

func (m *market) rate(row decision.Row, i int) float64 {
	z := -1.0
	if s := row.Get("segment"); s != nil && (s.Text == "gold") == (i%3 == 0) {
		z += 1.5
	}
	return learn.Sigmoid(z + (row[0].Num-50)/40*float64(i%2))
}

// teach has the learner observe n outcomes of random offers.
func (m *market) teach(l learn.Learner, n, offers int) {
	for range n {
		row, i := m.customer(), m.rng.IntN(offers)
		o := m.offer(i)
		l.Observe(&learn.Example{Row: row, Offer: o.Attributes, OfferID: o.ID, Positive: m.rng.Float64() < m.rate(row, i), Weight: 1})
	}
}

func newMarket() *market { return &market{rand.New(rand.NewPCG(1, 2))} }

func must(t testing.TB, l learn.Learner, err error) *Learner {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	return l.(*Learner)
}

func TestStateRoundTrips(t *testing.T) {
	l, err := New(learn.Spec{}, nil)
	a := must(t, l, err)
	for round := range 5 {
		newMarket().teach(a, 70, 4+2*round)
		binary := a.AppendState(nil)
		text, err := a.StateJSON()
		if err != nil {
			t.Fatal(err)
		}
		l, err = Load(learn.Spec{}, string(binary))
		b := must(t, l, err)
		l, err = New(learn.Spec{}, text)
		c := must(t, l, err)
		if !bytes.Equal(b.AppendState(nil), binary) || !bytes.Equal(c.AppendState(nil), binary) {
			t.Fatal("a state that was read again has other bytes")
		}
		for _, l := range []*Learner{a, b, c} {
			newMarket().teach(l, 200, 12)
		}
		if want := a.AppendState(nil); !bytes.Equal(b.AppendState(nil), want) || !bytes.Equal(c.AppendState(nil), want) {
			t.Fatal("a learner that was read again learns otherwise")
		}
	}
}

func TestLearnsRates(t *testing.T) {
	l, err := New(learn.Spec{}, nil)
	a, m := must(t, l, err), newMarket()
	m.teach(a, 20000, 6)
	v := a.Publish().(learn.RankView)
	sum := 0.0
	for range 500 {
		row, i := m.customer(), m.rng.IntN(6)
		o := m.offer(i)
		var res learn.Result
		v.Score(&learn.Request{Row: row, Offer: o.Attributes, OfferID: o.ID}, &res)
		sum += math.Abs(res.Score - m.rate(row, i))
	}
	if got := sum / 500; got > 0.05 {
		t.Errorf("mean distance from the true rates = %.3f, want at most 0.05", got)
	}
}

// TestPropensitiesAreTrue counts over many decisions how often each offer is
// first, with equal values and with different ones (Pearson's chi-square test).
func TestPropensitiesAreTrue(t *testing.T) {
	l, err := New(learn.Spec{}, nil)
	a, m := must(t, l, err), newMarket()
	m.teach(a, 300, 8)
	v := a.Publish().(learn.RankView)
	for i, values := range [][]float64{{1}, {1, 2, 0.5, 3}, {100, 1, 99}} {
		req := learn.RankRequest{Row: m.customer(), Rand: m.rng}
		for i := range 10 { // two of them are new
			o := m.offer(i)
			o.Value = values[i%len(values)]
			req.Offers = append(req.Offers, o)
		}
		n := []int{100_000, 20_000, 20_000}[i]
		var out []learn.RankScore
		wins := make([]float64, len(req.Offers))
		for range n {
			out = v.Rank(&req, out)
			best := 0
			for i := range out {
				if out[i].Score*req.Offers[i].Value > out[best].Score*req.Offers[best].Value {
					best = i
				}
			}
			wins[best]++
		}
		chi, freedom, rest, restWins := 0.0, -1.0, 0.0, 0.0
		add := func(want, got float64) {
			chi += (got - want) * (got - want) / want
			freedom++
		}
		for i := range out {
			if want := float64(n) * out[i].Propensity; want >= 10 {
				add(want, wins[i])
			} else {
				rest, restWins = rest+want, restWins+wins[i]
			}
		}
		if rest > 5 {
			add(rest, restWins)
		}
		t.Logf("values %v: chi-square %.1f of %v degrees of freedom", values, chi, freedom)
		if limit := freedom + 4*math.Sqrt(2*freedom) + 4; chi > limit {
			t.Errorf("values %v: chi-square = %.1f, want at most %.1f; propensities %+v, first %v", values, chi, limit, out, wins)
		}
	}
}

func FuzzState(f *testing.F) {
	l, err := New(learn.Spec{}, nil)
	a := must(f, l, err)
	newMarket().teach(a, 150, 3)
	f.Add(string(a.AppendState(nil)))
	f.Fuzz(func(t *testing.T, state string) {
		l, err := Load(learn.Spec{}, state)
		if err != nil {
			return
		}
		newMarket().teach(l, 3, 5) // what is accepted can be used
		l.Publish().Score(&learn.Request{OfferID: "offer00"}, new(learn.Result))
	})
}

// An attribute that was text is a number later, and the other way round, of customers and of
// offers; and a set has members that nobody had before.
func TestAttributesChangeTheirKind(t *testing.T) {
	l, err := New(learn.Spec{}, nil)
	c := must(t, l, err)
	text := decision.Field{Name: "price", Kind: decision.Text, Text: "free"}
	number := decision.Field{Name: "price", Kind: decision.Number, Num: 9.99}
	set := func(members ...string) (row decision.Row) {
		for _, m := range members {
			row = append(row, decision.Field{Name: "price", Kind: decision.Member, Text: m})
		}
		return row
	}
	rows := []decision.Row{{text}, {number}, {text}, set("golf", "wine"), {number}, set("chess", "opera")}
	for _, offer := range rows {
		for i, customer := range rows {
			got := c.Publish().(learn.RankView).Rank(&learn.RankRequest{Row: customer, Offers: []learn.Candidate{{ID: "x", Attributes: offer, Value: 1}}}, nil)
			if len(got) != 1 || !(got[0].Score > 0 && got[0].Score < 1) {
				t.Errorf("Rank(%v, %v) = %v, want a rate", customer, offer, got)
			}
			c.Observe(&learn.Example{Row: customer, Offer: offer, OfferID: fmt.Sprint(i), Weight: 1})
		}
	}
}

func TestWeightsAreBounded(t *testing.T) {
	sets := func(names, members int) (row decision.Row) {
		for i := range names * members {
			row = append(row, decision.Field{Name: fmt.Sprint(i / members), Kind: decision.Member, Text: fmt.Sprint(i)})
		}
		return row.Sort()
	}
	for _, bounded := range []bool{true, false} {
		l := newLearner(&learn.Spec{}, new(decision.Problems))
		l.SetBounded(bounded)
		for i := range 2000 {
			l.Observe(&learn.Example{OfferID: fmt.Sprint(i), Weight: 1})
		}
		l.Observe(&learn.Example{Offer: sets(4, 250), Weight: 1})
		l.Observe(&learn.Example{Row: sets(250, 24), Weight: 1})
		l.Observe(&learn.Example{Offer: sets(8, 1), Weight: 1})
		for name, rows := range map[string]int{"traits": len(l.rows), "offers": l.offers.Len()} {
			if got := rows * len(l.customer.groups); (got <= maxWeights) != bounded {
				t.Errorf("bounded %t: got %d weights of %s, and the bound is %d", bounded, got, name, maxWeights)
			}
		}
		if text, _ := l.StateJSON(); (CheckSize(text) == nil) != bounded {
			t.Errorf("bounded %t: CheckSize() = %v", bounded, CheckSize(text))
		}
		state := l.AppendState(nil)
		if again, err := Load(learn.Spec{}, string(state)); !bytes.Equal(must(t, again, err).AppendState(nil), state) {
			t.Errorf("bounded %t: got another state after loading", bounded)
		}
	}
}
