package pending

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func filled(t *testing.T, count int) (*Store, []*Decision) {
	t.Helper()
	s := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	rng := rand.New(rand.NewPCG(11, 12))
	var all []*Decision
	for i := range count {
		d := newDecision(s, decision.Time(1_700_000_000_000+i), rng)
		s.Remember(d)
		all = append(all, d)
	}
	return s, all
}

func TestDecisionsOutliveAPlannedRestart(t *testing.T) {
	s, all := filled(t, 20_000)
	s.Label(1, "t1", all[19_999].ID, 0, false, func(string) bool { return true })
	now := all[0].At + hour + 4999
	for d, ok := s.Due(now, everybody); ok; d, ok = s.Due(now, everybody) {
		s.Done(d)
	}
	path := filepath.Join(t.TempDir(), "pending")
	if err := s.Save(path); err != nil {
		t.Fatal(err)
	}
	again := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
	if err := again.Load(path); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Errorf("the file is still there: a crash would bring its decisions back (%v)", err)
	}
	if got := again.Stats().Decisions; got != 15_000 {
		t.Errorf("%d decisions were taken up, want 15000", got)
	}
	for i, d := range all {
		m, ok := seek(again, 1, "t1", d.ID, "")
		if ok != (i >= 5000) {
			t.Fatalf("decision %d is found: %v", i, ok)
		}
		if ok && i%997 == 0 {
			wantMatch(t, m, d, 0)
		}
	}
	silent := 0
	rng := rand.New(rand.NewPCG(13, 14))
	again.Remember(newDecision(again, all[19_999].At+1, rng)) // it does not disturb what was loaded
	end := all[19_999].At + hour + 1
	for d, ok := again.Due(end, everybody); ok; d, ok = again.Due(end, everybody) {
		silent += len(d.Silent)
		again.Done(d)
	}
	if silent != 15_000 { // all but the labelled one, and the new one
		t.Errorf("%d decisions were silent, want 15000", silent)
	}
	if got := again.Stats(); got.Decisions != 0 || got.Bytes != 0 {
		t.Errorf("stats at the end are %+v, want none", got)
	}
}

func TestErasedCustomersAreForgotten(t *testing.T) {
	s, all := filled(t, 500)
	d := all[17]
	d.ID, d.CustomerID = "another", "nobody-else"
	s.Remember(d)
	s.EraseFunc(d.CustomerID, func(tenant, customer string, _ decision.Time) bool { return tenant == "t2" && customer == d.CustomerID })
	if _, ok := seek(s, 1, "t1", d.ID, ""); !ok {
		t.Error("another tenant's customer was erased")
	}
	s.EraseFunc(d.CustomerID, func(tenant, customer string, _ decision.Time) bool { return tenant == "t1" && customer == d.CustomerID })
	if m, ok := seek(s, 1, "t1", d.ID, ""); ok {
		t.Errorf("the customer's decision is still there: %+v", m)
	}
	for i := range s.shards {
		for _, c := range s.shards[i].chunks {
			if c != nil && bytes.Contains(c.data, []byte(d.CustomerID)) {
				t.Error("the customer's id is still in memory")
			}
		}
	}
	silent := 0
	for due, ok := s.Due(d.At+2*hour, everybody); ok; due, ok = s.Due(d.At+2*hour, everybody) {
		silent += len(due.Silent)
		s.Done(due)
	}
	if got := s.Stats(); silent != 500 || got.Decisions != 0 || got.Bytes != 0 {
		t.Errorf("%d decisions were silent and %+v is left, want 500 and nothing", silent, got)
	}
}

func TestDamagedFilesAreRefused(t *testing.T) {
	s, _ := filled(t, 5000)
	path := filepath.Join(t.TempDir(), "pending")
	if err := s.Save(path); err != nil {
		t.Fatal(err)
	}
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rng := rand.New(rand.NewPCG(15, 16))
	for i := range 50 {
		bad := append([]byte(nil), good...)
		if i%2 == 0 {
			bad[rng.IntN(len(bad))] ^= 1 << rng.IntN(8)
		} else {
			bad = bad[:1+rng.IntN(len(bad)-1)]
		}
		if err := os.WriteFile(path, bad, 0o600); err != nil {
			t.Fatal(err)
		}
		again := New(Options{Node: "n1", Bytes: 64 << 20, TenantBytes: 64 << 20})
		if err := again.Load(path); err == nil {
			if i%2 == 0 || again.Stats().Decisions == 5000 {
				t.Errorf("%d: a damaged file was loaded without a word", i)
			}
		}
		if _, err := os.Stat(path); !os.IsNotExist(err) {
			t.Errorf("the damaged file is still there: %v", err)
		}
	}
	if err := os.WriteFile(path, good, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := New(Options{Node: "n2", Bytes: 64 << 20, TenantBytes: 64 << 20}).Load(path); err == nil {
		t.Error("a node took up the decisions of another one")
	}
}

func TestAnotherNodeIsAskedOnce(t *testing.T) {
	s, all := filled(t, 100)
	asked := []Question{{ID: all[3].ID}, {ID: "nobody's"}, {ID: all[7].ID, OfferID: "offer-3"}}
	question := AskSeen(AppendKeys(AppendHints(AppendQuestions(nil, 1, "t1", asked), asked), asked))
	answer, err := s.Answer(string(question))
	if err != nil {
		t.Fatal(err)
	}
	got, err := ReadAnswer(string(answer), 3)
	if err != nil {
		t.Fatal(err)
	}
	got[0].Tenant, got[2].Tenant = 1, 1 // who asked knows it
	wantMatch(t, got[0], all[3], 0)
	wantMatch(t, got[2], all[7], 3)
	if got[1].ID != "" {
		t.Errorf("a decision that nobody made was found: %+v", got[1])
	}
	if _, err := s.Answer("\x01\xff"); err == nil {
		t.Error("a broken question was answered")
	}
	if _, err := ReadAnswer(string(answer[:len(answer)-1]), 3); err == nil {
		t.Error("a broken answer was taken")
	}
}

func TestAnErasedDecisionStaysAwayAfterARestart(t *testing.T) {
	s, all := filled(t, 2)
	s.EraseFunc("", func(_, customer string, _ decision.Time) bool { return customer == all[0].CustomerID })
	again, path := emptyStore(), filepath.Join(t.TempDir(), "pending")
	if err := errors.Join(s.Save(path), again.Load(path)); err != nil {
		t.Fatal(err)
	}
	if moved, err := ReadMoved(string(allOf(again)), 1, "t1"); err != nil || len(moved) != 1 {
		t.Errorf("%d decisions move with the tenant, %v, want 1", len(moved), err)
	}
	wantEnded(t, again, all[1].At+hour, 1)
	if got := again.Stats(); got.Decisions != 0 || got.Bytes != 0 {
		t.Errorf("stats at the end are %+v, want none", got)
	}
}
