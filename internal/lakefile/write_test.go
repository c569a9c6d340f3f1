package lakefile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/objectstore/s3test"
)

// generated is a history of n outcomes, some thousand a day.
func generated(n int) History {
	return func(_ context.Context, after, upTo uint64, f func(*decision.Outcome) error) error {
		for i := after + 1; i <= min(upTo, uint64(n)); i++ {
			o := decision.Outcome{
				ID: decision.InteractionID{Index: i}, CustomerID: fmt.Sprintf("customer-%d", i*7919%100_000), OfferID: fmt.Sprintf("offer-%d", i%20), Type: "click",
				Class: decision.Classification(i % 3), At: 1_790_000_000_000 + int64(i)*500, DecisionID: fmt.Sprintf("dec_%020d", i*7919),
				Attributes: decision.Row{{Name: "age", Kind: decision.Number, Num: float64(i * 31 % 70)}, {Name: "income", Kind: decision.Number, Num: float64(i * 7919 % 90_000)}, {Name: "segment", Kind: decision.Text, Text: "students"}},
			}
			if err := f(&o); err != nil {
				return err
			}
		}
		return nil
	}
}

// The history uses the memory of an outcome again for the next one.
func TestRowsHaveTheirOwnMemory(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	const text = "0123456789"
	memory := []byte(text)
	at := func(i int) string { return unsafe.String(&memory[i], 1) }
	history := func(_ context.Context, _, _ uint64, f func(*decision.Outcome) error) error {
		copy(memory, text)
		defer clear(memory)
		return f(&decision.Outcome{
			ID: decision.InteractionID{Index: 1}, CustomerID: at(0), OfferID: at(1), CategoryID: at(2), ChannelID: at(3), PlacementID: at(4), ModelID: at(5), DecisionID: at(6),
			Family: at(7), ImportID: at(8), Type: at(9), Earlier: []decision.OutcomeKind{{Type: at(0)}}, Attributes: decision.Row{{Name: at(1), Kind: decision.Text, Text: at(2)}},
		})
	}
	r, err := Measure(t.Context(), history, "t", 0, 1, DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	files, err := r.Write(t.Context(), store, history, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := Scan(t.Context(), store, files, func(o *decision.Outcome) error {
		got := o.CustomerID + o.OfferID + o.CategoryID + o.ChannelID + o.PlacementID + o.ModelID + o.DecisionID + o.Family + o.ImportID + o.Type
		if got != text || o.Earlier[0].Type != "0" || o.Attributes[0].Name != "1" || o.Attributes[0].Text != "2" {
			t.Errorf("the file has %q, %+v, %+v", got, o.Earlier, o.Attributes)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

// A range ends where it reaches the limits, and the next one begins there.
func TestRanges(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	history := generated(1000)
	var seen []uint64
	for after, full := uint64(0), true; full; {
		r, err := Measure(t.Context(), history, "t", after, 1000, Limits{Rows: 300, Bytes: 1 << 30})
		if err != nil {
			t.Fatal(err)
		}
		files, err := r.Write(t.Context(), store, history, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := Scan(t.Context(), store, files, func(o *decision.Outcome) error { seen = append(seen, o.ID.Index); return nil }); err != nil {
			t.Fatal(err)
		}
		if got, err := Count(t.Context(), store, files, &Removal{}); err != nil || got != (Counted{Rows: r.Rows, Through: r.Through}) {
			t.Errorf("Count() = %+v, %v, want %d rows through %d", got, err, r.Rows, r.Through)
		}
		after, full = r.Through, r.Full
	}
	for i, index := range seen {
		if index != uint64(i+1) {
			t.Fatalf("outcome %d is that of entry %d", i, index)
		}
	}
	if len(seen) != 1000 {
		t.Errorf("the files have %d outcomes, want 1000", len(seen))
	}
}

// Of files without the customer only the ends are read, and they stay as they are.
func TestRemovalLeavesOtherFiles(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	history := generated(1000)
	r, err := Measure(t.Context(), history, "t", 0, 1000, DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	files, err := r.Write(t.Context(), store, history, nil)
	if err != nil {
		t.Fatal(err)
	}
	for customer, want := range map[string]int{"customer-7919": 1, "nobody": 0} {
		what := Removal{Customers: map[string]Before{customer: {Index: 500}}}
		if may, err := what.mayConcern(t.Context(), store, &files[0]); err != nil || may != (want > 0) {
			t.Errorf("mayConcern(%s) = %v, %v", customer, may, err)
		}
		if got, err := what.Apply(t.Context(), store, &files[0]); err != nil || got != want {
			t.Errorf("Apply(%s) removed %d rows, %v, want %d", customer, got, err, want)
		}
	}
}

func BenchmarkWrite(b *testing.B) {
	store, err := objectstore.Open(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	history := generated(250_000)
	for b.Loop() {
		r, err := Measure(b.Context(), history, "t", 0, 250_000, DefaultLimits())
		if err != nil {
			b.Fatal(err)
		}
		files, err := r.Write(b.Context(), store, history, nil)
		if err != nil {
			b.Fatal(err)
		}
		b.ReportMetric(float64(files[0].Size)/float64(r.Rows)*float64(len(files)), "bytes/row")
	}
	b.ReportMetric(250_000*float64(b.N)/b.Elapsed().Seconds(), "rows/s")
}

func BenchmarkScan(b *testing.B) {
	store, err := objectstore.Open(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	history := generated(100_000)
	r, err := Measure(b.Context(), history, "t", 0, 250_000, DefaultLimits())
	if err != nil {
		b.Fatal(err)
	}
	files, err := r.Write(b.Context(), store, history, nil)
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if err := Scan(b.Context(), store, files, func(*decision.Outcome) error { return nil }); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(100_000*float64(b.N)/b.Elapsed().Seconds(), "rows/s")
}

// Others can write into a lake. A file of theirs must not end the process.
func FuzzScan(f *testing.F) {
	dir := f.TempDir()
	store, err := objectstore.Open(dir)
	if err != nil {
		f.Fatal(err)
	}
	r, err := Measure(f.Context(), generated(3), "t", 0, 3, DefaultLimits())
	if err != nil {
		f.Fatal(err)
	}
	files, err := r.Write(f.Context(), store, generated(3), nil)
	if err != nil {
		f.Fatal(err)
	}
	path := filepath.Join(dir, files[0].Name)
	whole, err := os.ReadFile(path)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(uint16(4), []byte{0xff})
	f.Add(uint16(len(whole)-8), []byte{0xff, 0xff, 0xff, 0x7f})
	f.Fuzz(func(t *testing.T, at uint16, damage []byte) {
		b := bytes.Clone(whole)
		copy(b[int(at)%len(b):], damage)
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_ = Scan(t.Context(), store, files, func(*decision.Outcome) error { return nil })
		runtime.ReadMemStats(&after)
		if got := (after.TotalAlloc - before.TotalAlloc) >> 20; got > 512 {
			t.Errorf("a file of %d bytes took %d MiB", len(b), got)
		}
	})
}

// replacing is a store in which something happens right after the first Get.
type replacing struct {
	objectstore.Store
	after func()
}

func (s replacing) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	defer s.after()
	return s.Store.Get(ctx, name)
}

func TestAFileIsReplacedWhileItIsRead(t *testing.T) {
	s3test.Serve(t, "lake")
	store, err := objectstore.Open("s3://lake")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Measure(t.Context(), generated(3), "t", 0, 3, DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	write := func(rows int) []File {
		files, err := r.Write(t.Context(), store, generated(rows), nil)
		if err != nil {
			t.Fatal(err)
		}
		return files
	}
	rows := 0
	err = Scan(t.Context(), replacing{store, sync.OnceFunc(func() { write(2) })}, write(3), func(*decision.Outcome) error { rows++; return nil })
	if rows != 2 || err != nil {
		t.Errorf("Scan() gave %d rows, %v, want the 2 of the new file", rows, err)
	}
}

// An erasure reads and rewrites the files of older builds, which lack some columns.
func TestDecisionsWithoutChannelAndCategory(t *testing.T) {
	without := func(of any, name string) []reflect.StructField {
		return slices.DeleteFunc(reflect.VisibleFields(reflect.TypeOf(of)), func(f reflect.StructField) bool { return f.Name == name })
	}
	fields := without(Decision{}, "ChannelID")
	for i := range fields {
		if fields[i].Name == "Candidates" {
			fields[i].Type = reflect.SliceOf(reflect.StructOf(without(Candidate{}, "CategoryID")))
		}
	}
	want := []Decision{
		{DecisionID: "a", Candidates: []Candidate{{OfferID: "x", Score: 1}, {OfferID: "y", Score: 2, Value: new(3.0)}}},
		{DecisionID: "b", Candidates: []Candidate{}},
		{DecisionID: "c", Candidates: []Candidate{{OfferID: "z", PastContact: new(int64(4))}}},
	}
	var b bytes.Buffer
	w := parquet.NewWriter(&b)
	for _, d := range want {
		old := reflect.New(reflect.StructOf(fields)).Interface()
		text, err := json.Marshal(d)
		if err := errors.Join(err, json.Unmarshal(text, old), w.Write(old)); err != nil {
			t.Fatal(err)
		}
	}
	store, err := objectstore.Open(t.TempDir())
	if err := errors.Join(err, w.Close(), put(t.Context(), store, "old", b.Bytes())); err != nil {
		t.Fatal(err)
	}
	var got []Decision
	err = read(t.Context(), store, &File{Object: objectstore.Object{Name: "old"}}, func(rows []Decision) error { got = append(got, rows...); return nil })
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestLargeRowsAreWrittenAndReadInSmallParts(t *testing.T) {
	store, err := objectstore.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	large := decision.Row{{Name: "a", Kind: decision.Text, Text: strings.Repeat("x", 1<<20)}}
	history := func(ctx context.Context, after, upTo uint64, f func(*decision.Outcome) error) error {
		return generated(40)(ctx, after, upTo, func(o *decision.Outcome) error { o.Attributes = large; return f(o) })
	}
	r, err := Measure(t.Context(), history, "t", 0, 40, DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	files, err := r.Write(t.Context(), store, history, nil)
	if err != nil || files[0].Size > 1<<20 {
		t.Fatalf("got %+v, %v; want a small file", files, err)
	}
	all, most := 0, 0
	err = read(t.Context(), store, &files[0], func(rows []Interaction) error { all, most = all+len(rows), max(most, len(rows)); return nil })
	if err != nil || all != 40 || most > 16 {
		t.Errorf("got %d rows, up to %d at a time, %v; want 40 and 16", all, most, err)
	}
	file, _, err := open(t.Context(), store, &files[0], true)
	if err != nil {
		t.Fatal(err)
	}
	// With an index that has no bounds, a reader would skip pages that match its filter.
	if c, _ := file.Schema().Lookup("attributes"); file.Metadata().RowGroups[0].Columns[c.ColumnIndex].ColumnIndexLength != 0 {
		t.Error("the attributes have a column index")
	}
}
