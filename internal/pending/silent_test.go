package pending

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// A training takes the answers that Samples names. So it must get every silent decision of that sample, and no other.
func TestSilentDecisionsAreABoundedSample(t *testing.T) {
	for _, c := range []struct {
		name    string
		padding int
		all     bool
	}{{"small", 0, true}, {"large", 20 << 10, false}} {
		s := New(Options{Node: "n1", Bytes: 256 << 20, TenantBytes: 256 << 20})
		rng := rand.New(rand.NewPCG(1, 2))
		silent := map[string]*Decision{}
		for i := range 1500 {
			d := newDecision(s, 1_700_000_000_000, rng)
			d.Row[2].Text += strings.Repeat("x", c.padding)
			switch i % 10 {
			case 0:
				d.Family = "other"
			case 1:
				d.Tenant, d.TenantID = 2, "t2"
			}
			if s.Remember(d); i%10 == 2 {
				s.Label(1, "t1", d.ID, d.At, true, func(string) bool { return true })
			} else if i%10 > 2 {
				silent[d.ID] = d
			}
		}
		got := Silent{Tenant: 1, TenantID: "t1", Families: []string{"next-best-offer"}}
		for part := range Parts {
			answer, err := s.AnswerSilent(string(got.AppendQuestion(nil, part)))
			if err != nil || len(answer) > 1+maxSilent || got.Add(answer) != nil {
				t.Fatalf("%s: got an answer of %d bytes, %v", c.name, len(answer), err)
			}
		}
		total, sent := len(silent), 0
		if err := got.Each(func(m *Match) error {
			if d := silent[m.ID]; d == nil || !got.Samples(m.ID) {
				t.Fatalf("%s: %s is not a silent decision of the sample", c.name, m.ID)
			} else {
				m.Tenant = 1
				wantMatch(t, *m, d, 0)
			}
			delete(silent, m.ID)
			sent++
			return nil
		}); err != nil || (sent == total) != c.all || sent < total/3 {
			t.Errorf("%s: got %d of %d decisions, %v, want all: %v", c.name, sent, total, err, c.all)
		}
		for id := range silent {
			if got.Samples(id) {
				t.Fatalf("%s: %s is in the sample and was not sent", c.name, id)
			}
		}
	}
}
