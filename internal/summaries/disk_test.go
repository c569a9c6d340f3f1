package summaries

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// onDisk returns a table with one customer of a shard in memory.
func onDisk(t testing.TB) *Table {
	fs := vfs.NewMem()
	d := NewDisk(DiskOptions{
		Customers: Shards,
		Open:      func() (*pebble.DB, error) { return pebble.Open("customers", &pebble.Options{FS: fs, DisableWAL: true}) },
		Fail:      func(err error) error { t.Error(err); return err },
	})
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return New(&Counters{}, d, 7)
}

// neighbours are customers of one shard.
func neighbours(n int) (all []string) {
	for i := 0; len(all) < n; i++ {
		if id := fmt.Sprint("c", i); shardOf(Hash(id)) == 0 {
			all = append(all, id)
		}
	}
	return all
}

var unlimited = Limits{Customers: 1 << 30, Summaries: 1 << 30, OffersPerCustomer: 1000}

// TestFewAreInMemory: the latest customer of a shard is in memory, the others are on disk, and
// are read there without an allocation of this package.
func TestFewAreInMemory(t *testing.T) {
	tn, ids := onDisk(t), neighbours(20)
	for i, id := range ids {
		tn.Record(contact(id, "loan", int64(i+1)), false, &unlimited)
		tn.Record(contact(id, "card", int64(i+1)), false, &unlimited)
	}
	if customers, summaries, onDisk := tn.Counts(); customers != 20 || summaries != 40 || onDisk != 19 {
		t.Fatalf("Counts() = %d, %d, %d, want 20, 40, 19", customers, summaries, onDisk)
	}
	var r Reader
	for i, id := range ids {
		if r.Open(tn, id); r.onDisk != (i < 19) {
			t.Errorf("%s on disk: %t", id, r.onDisk)
		}
		if s, ok := r.Summary("loan"); !ok || s.Positives != 1 || s.LastContactAt != int64(i+1) {
			t.Errorf("Summary() of %s = %+v, %t", id, s, ok)
		}
		if _, ok := r.Summary("fund"); ok || len(r.Summaries()) != 2 {
			t.Errorf("%s has other summaries: %+v", id, r.Summaries())
		}
	}
	if got := testing.AllocsPerRun(100, func() { r.Open(tn, ids[0]); r.Summary("loan") }); got != 0 {
		t.Errorf("a customer on disk costs %v allocations, want 0", got)
	}
	if !r.Open(tn, "nobody") || r.onDisk {
		t.Error("nobody is on disk")
	}
	if r.Open(tn, ids[3]); tn.disk.Close() != nil || r.Open(tn, ids[3]) {
		t.Error("Open() of a closed disk succeeded")
	}
}

// TestCopyIsOfOneMoment: what happens while a copy is made is not in it.
func TestCopyIsOfOneMoment(t *testing.T) {
	tn, ids := onDisk(t), neighbours(30)
	for _, id := range ids[:10] {
		tn.Record(contact(id, "loan", 1), false, &unlimited)
	}
	made := make(chan struct{})
	tn.disk.copying = made
	for _, id := range ids[5:] {
		tn.Record(contact(id, "loan", 2), false, &unlimited)
	}
	tn.Forget(ids[0])
	records := 0
	if err := tn.disk.each(keyOf(7, 0, 0), keyOf(7, 1, 0), false, func(diskKey, []byte) (bool, error) { records++; return true, nil }); err != nil || records != 9 {
		t.Errorf("%d records, %v, want the 9 there were", records, err)
	}
	if _, _, onDisk := tn.Counts(); onDisk != 4 || len(tn.disk.removed) != 5 {
		t.Errorf("%d customers on disk and %d removed, want 4 and 5", onDisk, len(tn.disk.removed))
	}
	close(made)
	tn.Record(contact(ids[7], "loan", 3), false, &unlimited)
	if customers, _, onDisk := tn.Counts(); customers != 29 || onDisk != 28 || tn.disk.removed != nil {
		t.Errorf("%d customers, %d on disk, want 29 and 28", customers, onDisk)
	}
}

// A score reads a customer's record without a panic, whatever it holds.
func FuzzRecordOnDisk(f *testing.F) {
	tn, ids := onDisk(f), neighbours(2)
	tn.disk.opts.Fail = func(err error) error { return err }
	for _, id := range ids {
		tn.Record(contact(id, "loan", 1), false, &unlimited)
		tn.Record(contact(id, "card", 2), false, &unlimited)
	}
	var r Reader
	if r.Open(tn, ids[0]); !r.onDisk {
		f.Fatal("the first customer is in memory")
	}
	key := r.key
	f.Add(bytes.Clone(r.record))
	f.Fuzz(func(t *testing.T, record []byte) {
		if !tn.disk.put(key, record) {
			t.Fatal("the record was not written")
		}
		if _, err := r.read(); err != nil {
			return
		}
		for _, o := range r.offers {
			if o.OfferID != "loan" && o.OfferID != "card" {
				t.Errorf("got the offer %q, which nobody had", o.OfferID)
			}
		}
	})
}
