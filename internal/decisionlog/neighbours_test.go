package decisionlog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestEqualRowsTakeLessThanAByte(t *testing.T) {
	o := testOptions(t)
	o.QueueBytes = 64 << 20
	l := mustOpen(t, o)
	record := AppendDecision(nil, &Decision{ID: "d", At: some("d").At, ModelID: "m", SamplePct: 100, Candidates: some("d").Candidates[:1]})
	for range 40_000 {
		l.Append("acme", Parquet, record)
	}
	l.Close()
	if got, _ := readIDs(t, o.Dir); len(got) != 40_000 || l.Stats().Bytes >= 40_000 {
		t.Errorf("got %d records of %d bytes, want 40000 of fewer bytes", len(got), l.Stats().Bytes)
	}
}

// withDamagedFile returns a log with a file that cannot be read, and a later one of each tenant.
func withDamagedFile(t *testing.T) (l *Log, damaged string) {
	l = mustOpen(t, testOptions(t))
	for _, tenant := range []string{"acme", "acme", "rival"} {
		l.Append(tenant, Parquet, AppendDecision(nil, some(tenant)))
		l.Complete()
	}
	damaged = filepath.Join(l.options.Dir, l.files.completeFiles()[0])
	if err := os.Truncate(damaged, 10); err != nil {
		t.Fatal(err)
	}
	return l, damaged
}

func TestADamagedFileHoldsUpNoShipping(t *testing.T) {
	l, _ := withDamagedFile(t)
	var got []string
	err := l.Ship(t.Context(), func(_, _ string, read func(func(*Record) error) error) error {
		return read(func(r *Record) error { got = append(got, r.DecisionID); return nil })
	})
	if err == nil || !slices.Equal(got, []string{"acme", "rival"}) {
		t.Errorf("shipped %q, %v; want the two good files and an error", got, err)
	}
}

func TestADamagedFileHoldsUpNoErasure(t *testing.T) {
	l, damaged := withDamagedFile(t)
	l.Erase(erasureOf(some("").CustomerID, 5))
	l.Close()
	if err := os.Remove(damaged); err != nil {
		t.Fatal(err)
	}
	if got, _ := readIDs(t, l.options.Dir); !slices.Equal(got, []string{"rival"}) || !l.erasingIn("acme/") {
		t.Errorf("%q are left; want that of rival, and the request for the damaged file", got)
	}
}

func TestAFileThatMustWaitIsShippedLater(t *testing.T) {
	l := mustOpen(t, testOptions(t))
	for _, tenant := range []string{"acme", "rival"} {
		l.Append(tenant, NDJSON, AppendDecision(nil, some("a")))
		l.Complete()
	}
	var got []string
	ship := func(waits string) error {
		return l.Ship(t.Context(), func(tenant, _ string, _ func(func(*Record) error) error) error {
			if tenant == waits {
				return ErrLater
			}
			got = append(got, tenant)
			return nil
		})
	}
	if err := errors.Join(ship("acme"), ship("")); err != nil || !slices.Equal(got, []string{"rival", "acme"}) {
		t.Errorf("shipped %q, %v; want rival, then acme", got, err)
	}
}

func TestUndosThatWaitShareOnePass(t *testing.T) {
	o := testOptions(t)
	o.Flush = time.Hour
	l := mustOpen(t, o)
	for i := range 5 {
		l.UndoImport("acme", fmt.Sprint(i), decision.InteractionID{Index: 9})
	}
	if passes, err := readRemovals("acme", l.files.erasing, o.now); len(passes) != 1 {
		t.Errorf("got %d passes, %v; want one", len(passes), err)
	}
}

// While a tenant's files wait behind its erasure, it alone pays for their room.
func TestASlowErasureCostsNeighboursNothing(t *testing.T) {
	o := testOptions(t)
	o.FileBytes, o.TotalBytes = 1, 32<<10
	l := mustOpen(t, o)
	for _, id := range []string{"a", "b"} {
		d := some(id)
		d.CustomerID = id
		l.Append("acme", NDJSON, AppendDecision(nil, d))
	}
	l.Complete()
	end := make(chan struct{})
	release := sync.OnceFunc(func() { close(end) })
	defer release()
	l.files.later("busy", func() { <-end })
	l.erase("busy", "c", endErase)
	record := AppendDecision(nil, some("c"))
	for i := range uint64(200) {
		l.Append("busy", NDJSON, record)
		eventually(t, "taken", func() bool { s := l.Stats(); return s.Records+s.Dropped == 3+i })
	}
	if s := l.Stats(); s.Dropped == 0 || s.Bytes > o.TotalBytes+int64(len(record)) {
		t.Errorf("got %+v, want dropped records, and about %d bytes", s, o.TotalBytes)
	}
	l.Erase(erasureOf("a", 5))
	eventually(t, "erased", func() bool { return !l.erasingIn("acme/") })
	release()
	l.Close()
	if got, _ := readIDs(t, filepath.Join(o.Dir, "acme")); !slices.Equal(got, []string{"b"}) {
		t.Errorf("%q are left, want b", got)
	}
}

func TestTheLogStopsGrowingOnANearlyFullDisk(t *testing.T) {
	o := testOptions(t)
	const least = 4000
	for _, stop := range []bool{true, false} {
		for _, id := range ids(30) {
			l := mustOpen(t, o)
			l.StopGrowing(true, least)
			l.StopGrowing(stop, least)
			l.Append("acme", NDJSON, AppendDecision(nil, some(id)))
			l.Close()
		}
		if size := sizeOf(t, o.Dir); size == 0 || (size <= least) != stop {
			t.Errorf("stop %v: got %d bytes, with a bound of %d", stop, size, least)
		}
	}
}
