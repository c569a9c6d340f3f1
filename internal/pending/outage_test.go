package pending

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// The mark is on the decisions of the outage alone, also for another node and after a move.
func TestAnOutageMarksItsDecisions(t *testing.T) {
	options := Options{Node: "n1", Bytes: 1 << 20, TenantBytes: 1 << 20}
	s, moved, rng := New(options), New(options), rand.New(rand.NewPCG(1, 2))
	var asked []Question
	var d *Decision
	for i := range 300 {
		switch i {
		case 200:
			s.BeginOutage(AllTenants, 50)
		case 250:
			s.EndOutage(AllTenants)
		}
		d = newDecision(s, decision.Time(i), rng)
		d.CustomerID = strings.Repeat("c", 500) // so that a queue has several chunks
		s.Remember(d)
		asked = append(asked, Question{ID: d.ID})
	}
	want := func(what string, s *Store) {
		t.Helper()
		answer, _ := s.Answer(string(AppendQuestions(nil, d.Tenant, d.TenantID, asked)))
		all, err := ReadAnswer(string(answer), len(asked))
		for i, m := range all {
			if err != nil || m.ID == "" || m.InOutage != (i >= 50 && i < 250) {
				t.Fatalf("%s: decision %d is %+v, %v", what, i, m, err)
			}
		}
	}
	for range 20 { // outcomes that are refused again and again
		s.Seek(d.Tenant, d.TenantID, &asked[0])
		s.Seek(d.Tenant, d.TenantID, &asked[50])
	}
	want("after the outage", s)
	for part := range Parts {
		all, err := ReadMoved(string(s.AppendTenant(nil, d.TenantID, part, nil)), d.Tenant, d.TenantID)
		if err != nil {
			t.Fatal(err)
		}
		moved.Take(all)
	}
	want("after a move", moved)
}
