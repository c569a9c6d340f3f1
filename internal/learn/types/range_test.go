package types

import (
	"fmt"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/learntest"
)

// A state that overflows at the next outcome cannot be loaded from a snapshot. So a client's
// state is refused, or it stays finite while it learns.
func TestAStateOfAClientDoesNotOverflow(t *testing.T) {
	const state = `{"outcomes":%s,"attributes":[{"name":"segment","missing":1,"values":[{"value":"0","feature":2}]}],"factors":[[%[2]s,%[2]s,%[2]s,%[2]s,%[2]s],[%[2]s,%[2]s,%[2]s,%[2]s,%[2]s]],
		"traits":[%[3]s}],"offers":[%[3]s,"offerId":"a"}]}`
	const row = `{"information":%s,"weights":[%[2]s,%[2]s,%[2]s],"sums":[%[3]s,%[3]s,%[3]s],"squares":[%[4]s,%[4]s,%[4]s]`
	e, spec := table[decision.ContextualBandit], learn.Spec{Type: decision.ContextualBandit}
	examples := learntest.NewTastes(1, 1).Examples(300, 1)
	for _, c := range []struct {
		outcomes, factor, information, weight, sum, square string
		accepted                                           bool
	}{
		{"9", "1", "1", "1", "1", "1", true},
		{"9007199254740992", "100", "0", "1e15", "-1e15", "0", true},
		{"9", "0.01", "1e15", "-1e15", "1e15", "1e15", true},
		{"9", "1", "1", "1.7e308", "1", "1", false},
		{"9", "1", "1", "1", "-1e200", "1", false},
		{"9", "5e-324", "1", "1", "1", "1", false},
		{"18446744073709551000", "1", "1", "1", "1", "1", false},
	} {
		l, err := e.NewOfRequest(spec, fmt.Appendf(nil, state, c.outcomes, c.factor, fmt.Sprintf(row, c.information, c.weight, c.sum, c.square)))
		if (err == nil) != c.accepted {
			t.Errorf("%v: got the error %v", c, err)
		}
		if err != nil {
			continue
		}
		for _, ex := range examples {
			ex.OfferID = "a"
			l.Observe(&ex)
		}
		if _, err := e.Load(spec, string(l.AppendState(nil))); err != nil {
			t.Errorf("%v: after learning: %v", c, err)
		}
	}
}

// The binary forms of these states cannot be loaded, or give another model.
func TestAStateOfAClientOutlastsASnapshot(t *testing.T) {
	const values = `{"attributes":[{"name":"a","missing":1,"values":[{"value":"x","feature":%d},{"value":%q,"feature":%d}]}],"traits":[{}]}`
	for state, typ := range map[string]decision.ModelType{
		`{"weights":{"a=b":1},"averages":{"a=b":1}}`: decision.LogisticRegression,
		`{"ranges":{"a=b":{"low":0}}}`:               decision.LogisticRegression,
		fmt.Sprintf(values, 2, "x", 3):               decision.ContextualBandit,
		fmt.Sprintf(values, 3, "y", 2):               decision.ContextualBandit,
	} {
		if _, err := table[typ].New(learn.Spec{Type: typ}, []byte(state)); err != nil {
			t.Errorf("%s in the log: %v", state, err)
		}
		if _, err := table[typ].NewOfRequest(learn.Spec{Type: typ}, []byte(state)); err == nil {
			t.Errorf("%s in a request: got no error", state)
		}
	}
}
