package pending

import (
	"bytes"
	"errors"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Decisions of a tenant that moves are known at another node, with what happened to them, and
// their silence is due when it was.
func TestMovedDecisions(t *testing.T) {
	options := Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20}
	from := New(options)
	options.Node = "n2"
	to := New(options)
	rng := rand.New(rand.NewPCG(1, 2))
	const begin = decision.Time(1_700_000_000_000)
	var all []*Decision
	for i := range 1000 {
		d := newDecision(from, begin+decision.Time(i), rng)
		if i%2 == 1 {
			d.TenantID, d.Tenant = "t2", 2
		}
		from.Remember(d)
		all = append(all, d)
	}
	from.Label(1, "t1", all[0].ID, begin, true, func(string) bool { return true })
	to.Remember(newDecision(to, begin+hour, rng)) // newer than those that come
	for range 2 {                                 // twice is once
		for part := range Parts {
			moved, err := ReadMoved(string(from.AppendTenant(nil, "t1", part, nil)), 7, "t1")
			if err != nil {
				t.Fatal(err)
			}
			var b []byte
			for i := range moved {
				b = moved[i].Append(b)
			}
			if again, err := ReadMoved(string(b), 7, "t1"); err != nil || len(again) != len(moved) {
				t.Fatalf("ReadMoved() of what was appended = %d decisions, %v, want %d", len(again), err, len(moved))
			}
			to.Take(moved)
		}
	}
	if n := to.Stats().Decisions; n != 501 {
		t.Errorf("%d decisions are remembered, want 501", n)
	}
	for i, d := range all {
		got, ok := seek(to, 7, "t1", d.ID, "offer-2")
		if ok != (i%2 == 0) {
			t.Fatalf("decision %d is found: %v", i, ok)
		}
		if ok {
			want := *d
			want.Tenant = 7
			wantMatch(t, got, &want, 2)
		}
	}
	silent := 0
	for {
		due, ok := to.Due(begin+hour+1000, everybody)
		if !ok {
			break
		}
		silent += len(due.Silent)
		if slices.ContainsFunc(due.Silent, func(m Match) bool { return m.ID == all[0].ID }) {
			t.Error("a decision with a label is silent")
		}
		to.Done(due)
	}
	if silent != 499 {
		t.Errorf("%d decisions were silent, want 499", silent)
	}
}

// What was shown, and for which offer the silence counted, is known after a move.
func TestImpressionsMove(t *testing.T) {
	options := Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20}
	from, to := New(options), New(options)
	const begin = decision.Time(1_700_000_000_000)
	d := newDecision(from, begin, rand.New(rand.NewPCG(1, 2)))
	d.ID = "a-clients-id"
	from.Remember(d)
	for range 999 {
		from.delaysOf(1, d.Family).add(0)
	}
	from.Show(1, "t1", &decision.Outcome{DecisionID: d.ID, OfferID: "offer-1", Family: "another"})
	from.Show(1, "t1", &decision.Outcome{DecisionID: d.ID, OfferID: "offer-2", Family: d.Family})
	if got := from.Provisional(begin+1000, everybody, 10); len(got) != 1 || got[0].OfferID != "offer-2" {
		t.Fatalf("Provisional() = %+v, want the silence of offer-2", got)
	}
	for part := range Parts {
		moved, err := ReadMoved(string(from.AppendTenant(nil, "t1", part, nil)), 7, "t1")
		if err != nil {
			t.Fatal(err)
		}
		to.Take(moved)
	}
	if m, _ := seek(to, 7, "t1", d.ID, ""); m.OfferID != d.Offers[0].ID || m.Counted == nil || m.Counted.OfferID != "offer-2" {
		t.Errorf("an outcome without an offer has %+v, want the first offer, and that offer-2 counted", m)
	}
	due, _ := to.Due(begin+2*hour, everybody)
	if len(due.Silent) != 1 || due.Silent[0].OfferID != "offer-2" || math.Abs(due.Silent[0].Propensity-d.Offers[2].Propensity) > 1e-6 {
		t.Errorf("Due() = %+v, want offer-2 with its propensity", due.Silent)
	}
}

func TestMovedDecisionsEndInTime(t *testing.T) {
	from, to, again, rng := emptyStore(), emptyStore(), emptyStore(), rand.New(rand.NewPCG(1, 2))
	now := to.Now().At
	for i := range 3600 {
		from.Remember(newDecision(from, now-hour+decision.Time(i*1000), rng))
	}
	to.Remember(newDecision(to, now, rng))
	for part := range Parts {
		moved, _ := ReadMoved(string(from.AppendTenant(nil, "t1", part, nil)), 7, "t1")
		to.Take(moved)
	}
	path := filepath.Join(t.TempDir(), "pending")
	if err := errors.Join(to.Save(path), again.Load(path)); err != nil {
		t.Fatal(err)
	}
	for _, s := range []*Store{to, again} {
		ended := 0
		for d, ok := s.Due(now+hour/2, everybody); ok; d, ok = s.Due(now+hour/2, everybody) {
			ended += len(d.Silent)
			s.Done(d)
		}
		if ended < 1800-3600/movedSpans || ended > 1801 {
			t.Errorf("after half a window %d decisions have ended, want nearly 1801", ended)
		}
	}
}

// Each move makes queues of its own, and every ranking searches the queues of its shard.
func TestTheQueuesOfAMoveEndWithTheirDecisions(t *testing.T) {
	s, rng := emptyStore(), rand.New(rand.NewPCG(1, 2))
	now := s.Now().At
	for i := range 3600 {
		s.Take([]Moved{{Decision: *newDecision(s, now-decision.Time(i*1000), rng)}})
	}
	wantEnded(t, s, now+2*hour, 3600)
	if got := len(s.shards[0].queues); got != 0 {
		t.Errorf("got %d queues in a shard, want none", got)
	}
}

func TestPagesHaveEachDecisionOnce(t *testing.T) {
	options := Options{Node: "n1", Bytes: 1 << 30, TenantBytes: 1 << 30}
	s, rng := New(options), rand.New(rand.NewPCG(1, 2))
	for i := range 1500 {
		d := newDecision(s, decision.Time(1_700_000_000_000+i), rng)
		d.Window, d.Row = hour*decision.Time(1+i%3), decision.Row{{Name: "a", Kind: decision.Text, Text: strings.Repeat("x", 40_000)}}
		s.Remember(d)
	}
	var pages [][]byte
	for next := (Cursor{started: 1, chunk: 5}); next != (Cursor{}); { // at first that of an earlier process
		pages = append(pages, s.AppendTenant(nil, "t1", 0, &next))
		r := wire.NewReader(string(next.Append(nil)))
		next = ReadCursor(&r)
	}
	if got, want := slices.Concat(pages...), s.AppendTenant(nil, "t1", 0, nil); len(pages) < 3 || !bytes.Equal(got, want) {
		t.Errorf("got %d pages with %d bytes, want at least 3 with the %d of the whole part", len(pages), len(got), len(want))
	}
}

// Decisions share the attributes of their offers only within a chunk.
func TestMovedDecisionsShareTheirOffers(t *testing.T) {
	from, to, rng := emptyStore(), emptyStore(), rand.New(rand.NewPCG(1, 2))
	var offers []Offer
	for i := range 20 {
		offers = append(offers, Offer{ID: string(rune('a' + i)), Attributes: decision.Row{{Name: "text", Kind: decision.Text, Text: strings.Repeat("x", 250)}}})
	}
	now := to.Now().At
	for range 10_000 {
		d := newDecision(from, now, rng)
		d.Offers = offers
		from.Remember(d)
		to.Take([]Moved{{Decision: *d}})
	}
	if got, was := to.Stats(), from.Stats(); got.Decisions != was.Decisions || got.Bytes > 3*was.Bytes {
		t.Errorf("got %+v after a move, want about %+v", got, was)
	}
}
