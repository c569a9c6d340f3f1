package pending

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
	"github.com/praetor-engine/praetor/internal/testenv"
)

const hour = decision.Time(3_600_000)

func everybody(string, string) bool { return true }

// newDecision makes a decision of four offers with two attributes, as a client would.
func newDecision(s *Store, at decision.Time, rng *rand.Rand) *Decision {
	d := &Decision{
		ID: string(s.NewID(nil, 1, "next-best-offer", at, rng)), TenantID: "t1", Tenant: 1, At: at, Window: hour,
		ModelID: "m1", ChannelID: "web", Family: "next-best-offer", Version: 3, CustomerID: fmt.Sprintf("C%d", rng.IntN(1e6)),
		Row: decision.Row{
			{Name: "age", Kind: decision.Number, Num: float64(rng.IntN(80))}, {Name: "balance", Kind: decision.Number, Num: rng.NormFloat64()},
			{Name: "device", Kind: decision.Text, Text: "phone"}, {Name: "member", Kind: decision.Bool, Num: 1}, {Name: "tags", Kind: decision.Member, Text: "a"},
			{Name: "tags", Kind: decision.Member, Text: "b"}, {Name: "void", Kind: decision.EmptySet},
		},
	}
	for i := range 4 {
		d.Offers = append(d.Offers, Offer{ID: fmt.Sprintf("offer-%d", i), CategoryID: "cards", Propensity: 0.25, Attributes: decision.Row{
			{Name: "category", Kind: decision.Text, Text: "cards"}, {Name: "fee", Kind: decision.Number, Num: float64(i) * 9.5},
		}})
	}
	d.Offers[2].History = decision.Summary{Impressions: 3, Positives: 2, Negatives: 1, LastContactAt: int64(at - hour)}
	return d
}

func seek(s *Store, tenant uint32, tenantID, id, offerID string) (m Match, ok bool) {
	m = s.Seek(tenant, tenantID, &Question{ID: id, OfferID: offerID})
	return m, m.ID != ""
}

func wantMatch(t *testing.T, got Match, d *Decision, offer int) {
	t.Helper()
	want := Match{
		ID: d.ID, TenantID: d.TenantID, Tenant: d.Tenant, At: d.At, ModelID: d.ModelID, Family: d.Family, Variant: d.Variant, ExperimentID: d.ExperimentID,
		Version: d.Version, CustomerID: d.CustomerID, ChannelID: d.ChannelID, CategoryID: d.Offers[offer].CategoryID, Row: d.Row, OfferID: d.Offers[offer].ID, Offer: d.Offers[offer].Attributes,
		Propensity: float64(float32(d.Offers[offer].Propensity)), Seen: decision.Seen{Known: true, Offer: d.Offers[offer].History},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the decision is remembered as\n%+v, want\n%+v", got, want)
	}
}

func TestSeekReturnsWhatWasRemembered(t *testing.T) {
	s := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	rng := rand.New(rand.NewPCG(1, 2))
	var all []*Decision
	for i := range 5000 {
		d := newDecision(s, decision.Time(1_700_000_000_000+i), rng)
		if i%3 == 0 {
			d.ID = fmt.Sprintf("client-%d", i)
		}
		s.Remember(d)
		all = append(all, d)
	}
	for i, d := range all {
		got, ok := seek(s, 1, "t1", d.ID, "")
		if !ok {
			t.Fatalf("decision %d (%s) is not found", i, d.ID)
		}
		wantMatch(t, got, d, 0)
		if got, ok = seek(s, 1, "t1", d.ID, "offer-2"); !ok {
			t.Fatalf("decision %d is not found with its third offer", i)
		}
		wantMatch(t, got, d, 2)
	}
	for _, c := range []struct {
		tenant          uint32
		tenantID, id, o string
	}{{1, "t1", "client-1", ""}, {1, "t1", all[0].ID, "offer-9"}, {2, "t2", all[0].ID, ""}, {1, "t2", all[0].ID, ""}} {
		if m, ok := seek(s, c.tenant, c.tenantID, c.id, c.o); ok {
			t.Errorf("Seek(%+v) = %+v, want nothing", c, m)
		}
	}
	if got := s.Stats(); got.Decisions != 5000 || got.Passed != 0 {
		t.Errorf("stats are %+v, want 5000 decisions", got)
	}
}

func TestNumbersAreExact(t *testing.T) {
	for _, v := range []float64{0, math.Copysign(0, -1), 1, -1, 0.1, maxWhole, -maxWhole, maxWhole - 1, 1 - maxWhole, 1e300, -1e300, math.MaxInt64, 5e-324} {
		s := New(Options{Bytes: 1 << 20, TenantBytes: 1 << 20})
		s.Remember(&Decision{ID: "d", At: 1, Window: 1, Offers: []Offer{{ID: "o"}}, Row: decision.Row{{Name: "x", Kind: decision.Number, Num: v}}})
		m, ok := seek(s, 0, "", "d", "")
		if !ok || math.Float64bits(m.Row[0].Num) != math.Float64bits(v) {
			t.Errorf("%v is remembered as %+v, %v", v, m.Row, ok)
		}
	}
}

// Decisions end in the order in which they were made, the labelled ones without a word.
func TestDueReturnsTheSilent(t *testing.T) {
	s := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	rng := rand.New(rand.NewPCG(3, 4))
	const start, count = decision.Time(1_700_000_000_000), 20000
	silent := map[string]*Decision{}
	for i := range count {
		d := newDecision(s, start+decision.Time(i), rng)
		d.Window = hour * decision.Time(1+i%2)
		s.Remember(d)
		if i%5 == 0 {
			s.Label(1, "t1", d.ID, 0, false, func(family string) bool { return family == d.Family })
		} else {
			silent[d.ID] = d
		}
	}
	drain := func(now decision.Time) (ended int) {
		for {
			d, ok := s.Due(now, everybody)
			if !ok {
				return ended
			}
			for _, m := range d.Silent {
				want := silent[m.ID]
				if want == nil {
					t.Fatalf("decision %s is silent, but has a label or ended before", m.ID)
				}
				if m.At+want.Window > now {
					t.Fatalf("decision of %d with a window of %d ended at %d", m.At, want.Window, now)
				}
				wantMatch(t, m, want, 0)
				delete(silent, m.ID)
			}
			ended += d.count
			s.Done(d)
		}
	}
	if got := drain(start + hour - 1); got != 0 {
		t.Errorf("%d decisions ended before their window", got)
	}
	if got := drain(start + hour + count/2 - 1); got != count/4 {
		t.Errorf("%d decisions ended, want %d", got, count/4)
	}
	if got := drain(start + 3*hour); got != count*3/4 {
		t.Errorf("%d decisions ended, want %d", got, count*3/4)
	}
	if got := s.Stats(); len(silent) != 0 || got.Decisions != 0 || got.Bytes != 0 || s.usage(1).bytes.Load() != 0 {
		t.Errorf("after all windows %d decisions were not reported; stats %+v, the tenant has %d bytes", len(silent), got, s.usage(1).bytes.Load())
	}
}

// What no family asks for is forgotten in silence, and so is a decision whose id a later
// one has.
func TestDueLeavesOut(t *testing.T) {
	s := New(Options{Bytes: 1 << 20, TenantBytes: 1 << 20})
	for i, family := range []string{"a", "b", "a"} {
		s.Remember(&Decision{ID: fmt.Sprintf("d%d", i/2), At: decision.Time(i + 1), Window: 1, Family: family, Offers: []Offer{{ID: "o"}}})
	}
	s.Remember(&Decision{ID: "d0", At: 9, Window: 1, Family: "a", Offers: []Offer{{ID: "again"}}})
	var got []string
	for {
		d, ok := s.Due(100, func(_, family string) bool { return family == "a" })
		if !ok {
			break
		}
		for _, m := range d.Silent {
			got = append(got, m.ID+m.OfferID)
		}
		s.Done(d)
	}
	if len(got) != 2 || got[0]+got[1] != "d1od0again" && got[0]+got[1] != "d0againd1o" {
		t.Errorf("silent are %v, want d1 and the later d0", got)
	}
}

// Beyond the bound decisions are a uniform sample, and memory stays within it.
func TestMemoryIsBoundedByASample(t *testing.T) {
	const bound = 2 << 20
	s := New(Options{Node: "n1", Bytes: bound, TenantBytes: bound})
	rng := rand.New(rand.NewPCG(5, 6))
	const start = decision.Time(1_700_000_000_000)
	now := start
	rounds, window := 0, 25_000
	kept := 0
	for range 5 * window {
		now++
		d := newDecision(s, now, rng)
		d.Window = decision.Time(window)
		s.Remember(d)
		if rounds++; rounds%1000 == 0 {
			for d, ok := s.Due(now, everybody); ok; d, ok = s.Due(now, everybody) {
				kept += len(d.Silent)
				s.Done(d)
			}
		}
		if used := s.Stats().Bytes; used > bound {
			t.Fatalf("%d bytes are used after %d decisions, want at most %d", used, rounds, bound)
		}
	}
	st := s.Stats()
	if share := float64(st.Remembered) / float64(st.Remembered+st.Passed); share < 0.05 || share > 0.9 {
		t.Errorf("%.2f of the decisions were remembered; the test wants the bound to bite", share)
	}
	if int64(kept)+st.Decisions != int64(st.Remembered) {
		t.Errorf("%d decisions ended and %d wait, but %d were remembered: one was dropped before its window ended", kept, st.Decisions, st.Remembered)
	}
}

// A tenant that decides a lot leaves room for the others.
func TestATenantHasItsOwnBound(t *testing.T) {
	s := New(Options{Node: "n1", Bytes: 32 << 20, TenantBytes: 4 << 20})
	rng := rand.New(rand.NewPCG(7, 8))
	for i := range 200_000 {
		s.Remember(newDecision(s, decision.Time(1+i), rng))
	}
	before := s.Stats()
	if before.Passed == 0 {
		t.Fatal("the loud tenant never met its bound")
	}
	for i := range 1000 {
		d := newDecision(s, decision.Time(200_000+i), rng)
		d.Tenant, d.TenantID = 2, "t2"
		s.Remember(d)
	}
	if after := s.Stats(); after.Passed != before.Passed {
		t.Errorf("%d decisions of a quiet tenant were left out", after.Passed-before.Passed)
	}
}

func TestRememberDoesNotAllocate(t *testing.T) {
	if testenv.Race {
		t.Skip("pools forget at random under the race detector")
	}
	s := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	rng := rand.New(rand.NewPCG(9, 10))
	d := newDecision(s, 1_700_000_000_000, rng)
	id := make([]byte, 0, 64)
	n := testing.AllocsPerRun(20_000, func() {
		d.At++
		id = s.NewID(id[:0], 1, d.Family, d.At, rng)
		d.ID = string(id) // the one allocation
		s.Remember(d)
	})
	if n > 1 {
		t.Errorf("a decision costs %v allocations, want 0 besides its id", n-1)
	}
}

func BenchmarkRemember(b *testing.B) {
	s := New(Options{Node: "n1", Bytes: 1 << 30, TenantBytes: 1 << 30})
	rng := rand.New(rand.NewPCG(1, 2))
	d := newDecision(s, 1_700_000_000_000, rng)
	id := make([]byte, 0, 64)
	nobody := func(string, string) bool { return false }
	b.ReportAllocs()
	for b.Loop() {
		d.At++
		id = s.NewID(id[:0], 1, d.Family, d.At, rng)
		d.ID = string(id)
		s.Remember(d)
		if d.At%4096 == 0 {
			for due, ok := s.Due(d.At-1_000_000+hour, nobody); ok; due, ok = s.Due(d.At-1_000_000+hour, nobody) {
				s.Done(due)
			}
		}
	}
	st := s.Stats()
	b.ReportMetric(float64(st.Bytes)/float64(max(st.Decisions, 1)), "B/decision")
}

// Decisions with few ids come, are replaced and end in any order. A map is the reference.
func TestFamiliesShareIDs(t *testing.T) {
	s, rng := New(Options{Bytes: 64 << 20, TenantBytes: 64 << 20}), rand.New(rand.NewPCG(1, 2))
	open := map[[2]string]*Decision{}
	for at := range decision.Time(3000) {
		if d := newDecision(s, at, rng); at < 2900 {
			d.ID, d.Family, d.Window = fmt.Sprint(rng.IntN(3)), fmt.Sprint(rng.IntN(5)), decision.Time(5<<rng.IntN(3))
			s.Remember(d)
			open[[2]string{d.ID, d.Family}] = d
		}
		for due, ok := s.Due(at, everybody); ok; due, ok = s.Due(at, everybody) {
			for _, m := range due.Silent {
				wantMatch(t, m, open[[2]string{m.ID, m.Family}], 0)
				delete(open, [2]string{m.ID, m.Family})
			}
			s.Done(due)
		}
		for _, d := range open {
			wantMatch(t, s.Seek(1, "t1", &Question{ID: d.ID, Families: []string{d.Family}}), d, 0)
		}
	}
	if got := s.Stats().Bytes; got != 0 || len(open) != 0 {
		t.Errorf("got %d bytes and %d decisions without silence, want none", got, len(open))
	}
}

func TestAnIDInUseIsDrawnAgain(t *testing.T) {
	s := New(Options{Bytes: 1 << 20, TenantBytes: 1 << 20})
	d := newDecision(s, 1, rand.New(rand.NewPCG(1, 2)))
	s.Remember(d)
	if got := newDecision(s, 1, rand.New(rand.NewPCG(1, 2))).ID; got == d.ID {
		t.Errorf("got %s twice", got)
	}
}

// A tenant cannot take more than its bound by what is not in its decisions' own bytes.
func TestAHostileTenantLeavesRoom(t *testing.T) {
	for name, change := range map[string]func(d *Decision, i int){
		"large offers": func(d *Decision, i int) {
			d.Offers[0].Attributes = decision.Row{{Name: "text", Kind: decision.Text, Text: fmt.Sprintf("%20000d", i)}}
		},
		"many windows": func(d *Decision, i int) { d.Window += decision.Time(i / 20) },
		"sandboxes": func(d *Decision, i int) {
			d.Tenant, d.Owner, d.CustomerID = 3+uint32(i%20), 1, fmt.Sprintf("%20000d", i)
		},
	} {
		s, rng := New(Options{Node: "n1", Bytes: 32 << 20, TenantBytes: 16 << 20}), rand.New(rand.NewPCG(7, 8))
		for i := range 10_000 {
			d := newDecision(s, decision.Time(1+i), rng)
			change(d, i)
			s.Remember(d)
		}
		before := s.Stats()
		if before.Passed == 0 || before.Bytes > 21<<20 {
			t.Errorf("%s: %d MiB are used and %d decisions were left out, want the bound of 16 MiB and two windows' chunks", name, before.Bytes>>20, before.Passed)
		}
		for i := range 1000 {
			d := newDecision(s, decision.Time(10_000+i), rng)
			d.Tenant, d.TenantID = 2, "t2"
			s.Remember(d)
		}
		if after := s.Stats(); after.Passed != before.Passed {
			t.Errorf("%s: %d decisions of a quiet tenant were left out", name, after.Passed-before.Passed)
		}
		for d, ok := s.Due(2*hour, everybody); ok; d, ok = s.Due(2*hour, everybody) {
			s.Done(d)
		}
		if u := s.usage(1); u.bytes.Load() != 0 || u.open.Load() != 0 {
			t.Errorf("%s: after all windows the tenant has %d bytes and %d open chunks", name, u.bytes.Load(), u.open.Load())
		}
	}
}

func TestAnIDWithTheSameHashReplacesNoDecision(t *testing.T) {
	s, rng := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20}), rand.New(rand.NewPCG(1, 2))
	own, other := newDecision(s, 1_700_000_000_000, rng), newDecision(s, 1_700_000_000_000, rng)
	start := func(tenant uint64) uint64 { return (hash.Start ^ tenant) * hash.Prime }
	own.ID, other.Tenant, other.TenantID = "order-17", 2, "t2"
	other.ID = string(binary.LittleEndian.AppendUint64(nil, binary.LittleEndian.Uint64([]byte(own.ID))^start(1)^start(2)))
	s.Remember(own)
	s.Remember(other)
	if _, ok := seek(s, 1, "t1", own.ID, ""); !ok || hashOf(1, own.ID) != hashOf(2, other.ID) {
		t.Errorf("found: %v; want that, and equal hashes", ok)
	}
}
