package history

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// A tenant is the same in another store: its rows without those of an erased customer, its
// summaries also where most are on disk, and its models' states.
func TestMoveToAnotherStore(t *testing.T) {
	opts := testOptions()
	opts.Limits.MaxRows, opts.CustomersInMemory = 2000, summaries.Shards
	from := openStore(t, opts)
	const entries, customers = 100, 700
	for i := range uint64(entries) {
		var e entry
		e.at = int64(i)
		for n := range 30 {
			k := int(i)*30 + n
			e.ops = append(e.ops, record(2, fmt.Sprint("c", k%customers), fmt.Sprint("o", k%7), decision.Classification(k%3), int64(k)))
		}
		apply(t, from, i+1, e)
	}
	b := from.Begin(entries+1, entries)
	b.Erase(2, "c5", false)
	b.PutState(2, "m", 1, []byte("state"))
	if err := b.Commit(); err != nil {
		t.Fatal(err)
	}

	c, err := from.Capture()
	if err != nil {
		t.Fatal(err)
	}
	var captured bytes.Buffer
	checkpoint := filepath.Join(t.TempDir(), "checkpoint")
	if err := c.Encode(&captured); err != nil {
		t.Fatal(err)
	}
	if err := c.Checkpoint(checkpoint); err != nil {
		t.Fatal(err)
	}
	c.Release()
	alone := opts
	alone.Only, alone.CustomersInMemory = 2, 1<<30
	export := openStore(t, alone)
	if err := export.Restore(checkpoint, &captured); err != nil {
		t.Fatal(err)
	}

	to := openStore(t, opts)
	apply(t, to, entries+1, entry{ops: []op{record(2, "other", "o1", decision.Positive, 1)}}) // the tenant has number 5 here
	b = to.Begin(entries+2, entries)
	if err := export.Entries(context.Background(), 2, 0, false, func(key, value []byte) error { return b.Import(5, string(key), string(value)) }); err != nil {
		t.Fatal(err)
	}
	if err := b.Commit(); err != nil {
		t.Fatal(err)
	}
	if c, err = export.Capture(); err != nil {
		t.Fatal(err)
	}
	captured.Reset()
	if err := c.Encode(&captured); err != nil {
		t.Fatal(err)
	}
	c.Release()
	b = to.Begin(entries+3, entries)
	if b.Adopt(5, bytes.NewReader(captured.Bytes()), func(decision.Time, float64) error { return errors.New("refused") }) == nil {
		t.Fatal("a tenant that was refused is adopted") // and it must leave nothing for the next try
	}
	if err := b.Adopt(5, &captured, nil); err != nil {
		t.Fatal(err)
	}
	if err := b.Commit(); err != nil {
		t.Fatal(err)
	}

	want, got := scanAll(t, from, 2, 0, entries+3), scanAll(t, to, 5, 0, entries+3)
	same := func(a, b decision.Outcome) bool {
		return a.ID == b.ID && a.CustomerID == b.CustomerID && a.Before == b.Before
	}
	if len(want) < 1000 || !slices.EqualFunc(want, got, same) {
		t.Errorf("%d interactions came, want %d", len(got), len(want))
	}
	if to.Count(5) != from.Count(2) || to.SummarySum(5) != from.SummarySum(2) {
		t.Errorf("%d interactions count, want %d; the summaries are equal: %v", to.Count(5), from.Count(2), to.SummarySum(5) == from.SummarySum(2))
	}
	for i := range customers {
		for o := range 7 {
			customer, offer := fmt.Sprint("c", i), fmt.Sprint("o", o)
			w, wantOK := summary(from, 2, customer, offer)
			if g, ok := summary(to, 5, customer, offer); ok != wantOK || g != w {
				t.Fatalf("summary of %s with %s = %+v, %v, want %+v, %v", customer, offer, g, ok, w, wantOK)
			}
		}
	}
	if state, err := to.State(5, "m", 1); err != nil || string(state) != "state" {
		t.Errorf("State() = %q, %v", state, err)
	}
}

// An entry from another cluster is taken or refused. It never stops the store.
func FuzzImport(f *testing.F) {
	s := openStore(f, testOptions())
	index := uint64(1)
	b := s.Begin(index, 1)
	o := benchOutcome(rand.New(rand.NewPCG(1, 2)), 1)
	b.Record(1, &o, command.AppendOutcome(nil, &o), false)
	b.PutState(1, "model", 1, []byte("state"))
	if err := errors.Join(b.Commit(), s.Entries(f.Context(), 1, 0, false, func(key, value []byte) error {
		f.Add(string(key), string(value))
		return nil
	})); err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, key, value string) {
		index++
		b := s.Begin(index, 1)
		_ = b.Import(2, key, value)
		if err := b.Commit(); err != nil {
			t.Fatal(err)
		}
	})
}
