package decisionlog

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/erasure"
)

// A customer's decisions and outcomes go from all files of the tenant, also when the node
// ends before it is done, and nothing else does.
func TestEraseCustomer(t *testing.T) {
	for _, format := range []Format{NDJSON, Parquet} {
		for _, restart := range []bool{false, true} {
			o := testOptions(t)
			l := mustOpen(t, o)
			log := func(tenant, id, customer string) {
				d := some(id)
				d.CustomerID = customer
				l.Append(tenant, format, AppendDecision(nil, d))
				l.Append(tenant, format, AppendOutcome(nil, "n1", &decision.Outcome{DecisionID: id, CustomerID: customer, OfferID: "o", Type: "click", Class: decision.Positive}))
			}
			log("acme", "a", `o'neill "x"`)
			log("acme", "b", "other")
			log("rival", "c", `o'neill "x"`)
			eventually(t, "written", func() bool { return l.Stats().Records == 6 })
			if restart {
				l.Close()
				l = mustOpen(t, o)
			}
			l.Erase(erasureOf(`o'neill "x"`, 5))
			if restart {
				l.Close()
				l = mustOpen(t, o)
			}
			eventually(t, "erased", func() bool {
				left, err := filepath.Glob(filepath.Join(o.Dir, "*", "*"+endMissed))
				return err == nil && len(left) == 0
			})
			log("acme", "d", `o'neill "x"`) // is another life
			l.Close()
			got, read := readIDs(t, o.Dir)
			if want := []string{"b", "b", "c", "c", "d", "d"}; !slices.Equal(got, want) || read.Bad+read.Torn != 0 {
				t.Errorf("%s, restart %v: %q are left, %+v, want %q", format, restart, got, read, want)
			}
			if stats := l.Stats(); stats.Bytes != sizeOf(t, o.Dir) {
				t.Errorf("%s: %d bytes are counted, want %d", format, stats.Bytes, sizeOf(t, o.Dir))
			}
		}
	}
}

// A customer may be erased again before the first time is done, and while it goes on.
func TestEraseCustomerAgain(t *testing.T) {
	o := testOptions(t)
	o.Flush = time.Hour // Close writes and erases
	l := mustOpen(t, o)
	l.Append("acme", NDJSON, AppendDecision(nil, some("a")))
	customer := some("a").CustomerID
	l.erase("acme", customer, endErase)
	l.erase("acme", customer, endErase)
	if err := l.files.eraseIn(filepath.Join(o.Dir, "acme"), l.files.erasing[:1]); err != nil { // one that began earlier ends now
		t.Fatal(err)
	}
	l.Close()
	if got, _ := readIDs(t, o.Dir); len(got) > 0 {
		t.Errorf("%q are left", got)
	}
	if len(l.files.erasing) > 0 || !l.files.warned.IsZero() {
		t.Errorf("%q are tried again", l.files.erasing)
	}
}

func sizeOf(t *testing.T, dir string) (size int64) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*", "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range files {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}
	return size
}

// The outcomes of an import go that were recorded before it was undone; decisions and those
// that came later under the same name stay.
func TestUndoImport(t *testing.T) {
	for _, format := range []Format{NDJSON, Parquet} {
		o := testOptions(t)
		l := mustOpen(t, o)
		log := func(tenant, id, importID string, index uint64) {
			l.Append(tenant, format, AppendOutcome(nil, "n1", &decision.Outcome{
				ID: decision.InteractionID{Index: index}, DecisionID: id, CustomerID: "c", Type: "click", Class: decision.Positive, ImportID: importID,
			}))
		}
		l.Append("acme", format, AppendDecision(nil, some("a")))
		log("acme", "a", "july", 7)
		log("acme", "b", "july", 8)
		log("acme", "c", "july 2", 8)
		log("acme", "d", "july", 9) // again, after the import was undone
		log("rival", "e", "july", 7)
		eventually(t, "written", func() bool { return l.Stats().Records == 6 })
		l.UndoImport("acme", "july", decision.InteractionID{Index: 9})
		l.Close()
		l = mustOpen(t, o)
		eventually(t, "undone", func() bool {
			left, err := filepath.Glob(filepath.Join(o.Dir, "*", "*"+endUndo))
			return err == nil && len(left) == 0
		})
		l.Close()
		got, read := readIDs(t, o.Dir)
		if want := []string{"a", "c", "d", "e"}; !slices.Equal(got, want) || read.Bad+read.Torn != 0 {
			t.Errorf("%s: %q are left, %+v, want %q", format, got, read, want)
		}
	}
}

// Files of a release whose records had fewer columns are read.
func TestParquetWithoutNewerColumns(t *testing.T) {
	type older struct {
		Type       string `parquet:"type,dict"`
		DecisionID string `parquet:"decisionId"`
		CustomerID string `parquet:"customerId,optional"`
	}
	var file bytes.Buffer
	if err := parquet.Write(&file, []older{{TypeOutcome, "a", "c"}}); err != nil {
		t.Fatal(err)
	}
	n := 0
	if _, err := readParquet(bytes.NewReader(file.Bytes()), int64(file.Len()), func(r *Record) error {
		if n++; r.DecisionID != "a" || r.CustomerID != "c" || r.ImportID != "" {
			t.Errorf("the record is %+v", r)
		}
		return nil
	}); err != nil || n != 1 {
		t.Errorf("%d records, %v", n, err)
	}
}

func erasureOf(customer string, index uint64) erasure.Erasure {
	return erasure.Erasure{Subject: erasure.Of(erasure.Customer, "acme", customer), Index: index, At: 1}
}

func TestErasuresAreTakenOnce(t *testing.T) {
	o := testOptions(t)
	l := mustOpen(t, o)
	l.Erase(erasureOf("a", 4), erasureOf("b", 5))
	l.Close()
	l = mustOpen(t, o)
	defer l.Close()
	if l.Erase(erasureOf("a", 4), erasureOf("b", 5)) != nil {
		t.Error("a restart takes the erasures again")
	}
	if l.Erase(erasureOf("c", 5)) == nil {
		t.Error("the rest of an entry is not taken after a crash")
	}
	now := decision.TimeOf(time.Now())
	if erased := l.Erase(erasureOf("a", 6)); !erased("acme", "a", now) || !erased("acme", "a", now+3_600_000) {
		t.Error("a decision survives because its clock was ahead of the log")
	}
}

// An erasure can take minutes. The log goes on writing, whatever is asked for meanwhile.
func TestASlowErasureHoldsUpNoRecords(t *testing.T) {
	o := testOptions(t)
	end := make(chan struct{})
	l := mustOpen(t, o)
	release := sync.OnceFunc(func() { close(end) })
	defer release()
	l.files.later("acme", func() { <-end })
	l.Append("acme", NDJSON, AppendDecision(nil, some("a")))
	l.Append("gone", NDJSON, AppendDecision(nil, some("b")))
	for i, ask := range []func(){
		func() { l.erase("acme", "first", endErase) },
		func() { l.erase("acme", some("a").CustomerID, endErase) },
		func() { l.files.drop("gone", 0) },
		func() { go l.Complete() },
		func() {},
	} {
		ask()
		l.Append("rival", NDJSON, AppendDecision(nil, some("c")))
		eventually(t, "written", func() bool { return l.Stats().Records == uint64(3+i) })
	}
	release()
	l.Close()
	if got, _ := readIDs(t, o.Dir); !slices.Equal(got, slices.Repeat([]string{"c"}, 5)) {
		t.Errorf("%q are left, want the five of the other tenant", got)
	}
}

func TestErasuresThatWaitShareOnePass(t *testing.T) {
	o := testOptions(t)
	o.Flush = time.Hour // Close writes and erases
	l := mustOpen(t, o)
	for _, id := range []string{"a", "b", "c"} {
		d := some(id)
		d.CustomerID = id
		l.Append("acme", NDJSON, AppendDecision(nil, d))
	}
	l.Erase(erasureOf("a", 5))
	l.Erase(erasureOf("c", 6))
	if passes, err := readRemovals("acme", l.files.erasing, o.now); len(passes) != 1 {
		t.Errorf("got %d passes, %v; want one", len(passes), err)
	}
	l.Close()
	if got, _ := readIDs(t, o.Dir); !slices.Equal(got, []string{"b"}) {
		t.Errorf("%q are left, want b", got)
	}
}
