package pending

import (
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Tenant 2 waits. Its decisions come out later as they were, also after a restart; those of an outage not for ever.
func TestTheSilenceOfATenantIsSetAside(t *testing.T) {
	options := Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20}
	s, rng := New(options), rand.New(rand.NewPCG(1, 2))
	want := map[string]Match{}
	for i := range 2000 {
		d := newDecision(s, decision.Time(1+i), rng)
		if i%2 == 1 {
			d.Tenant, d.TenantID = 2, "t2"
		}
		if i%4 == 1 {
			d.ID, d.KeyID = "own-"+d.ID, "key"
		}
		s.Remember(d)
		want[d.ID] = Match{}
	}
	s.BeginOutage(2, 1001)
	s.delaysOf(2, "next-best-offer").add(1)
	s.Provisional(hour/2, everybody, 2000)
	ask := func(id string) Match { return s.Seek(2, "t2", &Question{ID: id, KeyID: "key"}) }
	for id := range want {
		want[id] = ask(id)
	}
	f := func(what string, now decision.Time, silent [3]int, left int64, waiting ...uint32) {
		t.Helper()
		var got [3]int
		for d, ok := s.Due(now, everybody, waiting...); ok; d, ok = s.Due(now, everybody, waiting...) {
			for _, m := range d.Silent {
				if got[m.Tenant]++; m.InOutage {
					t.Fatalf("%s: %+v has the mark of an outage", what, m)
				}
			}
			s.Done(d)
		}
		if got != silent || s.Stats().Decisions != left {
			t.Fatalf("%s: got %v silent by tenant and %d left, want %v and %d", what, got, s.Stats().Decisions, silent, left)
		}
	}
	f("while it waits", hour+2000, [3]int{1: 1000}, 1000, 2)
	for id, m := range want {
		if got := ask(id); !reflect.DeepEqual(got, m) {
			t.Fatalf("got %+v, want %+v", got, m)
		}
	}
	if got := s.Aside(); len(got) != 1 || got[2] != hour+1 {
		t.Errorf("silence is recorded until %v, want %d for tenant 2", got, hour+1)
	}
	f("much later", hour+2000+maxAside, [3]int{}, 500, 2)
	s.Remember(newDecision(s, hour, rng))
	path, stopped := filepath.Join(t.TempDir(), "pending"), s
	if s = New(options); stopped.Save(path) != nil || s.Load(path) != nil {
		t.Fatal("the decisions are not saved")
	}
	f("after a restart", hour+2000, [3]int{2: 500}, 1)
	s = stopped
	f("without a restart", 2*hour, [3]int{1: 1, 2: 500}, 0)
	if s.Stats().Bytes != 0 || s.usage(2).bytes.Load() != 0 || len(s.Aside()) != 0 {
		t.Errorf("got %+v at the end, want no memory", s.Stats())
	}
}
