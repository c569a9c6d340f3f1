package engine

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/lakefile"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/part/lake"
	"github.com/praetor-engine/praetor/internal/scoring"
)

func (n *node) lake() *lake.State { return core.Part[*lake.Lake](n.Core).State() }

// twoWritings waits for them. Days expire between two.
func (n *node) twoWritings() {
	n.t.Helper()
	for range 2 {
		written := n.lake().Written
		until(n.t, n.ctx, func() bool { return n.lake().Written != written })
	}
}

// Fewer days that would drop much of the lake wait for MaxDrop. The days before stay in force.
func TestALargeDropFromTheLakeWaits(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir), func(c *Config) { c.Lake.Days = 365 })
	n.twoWritings()
	all := mixed(120) // the old ones are in complete files, wherever these end
	for i := range 60 {
		all[i].At = int64(now()) - int64(100+i/20*150)*int64(24*oneHour) // 100, 250 and 400 days old
	}
	n.record(all...)
	n.twoWritings()
	for _, step := range []struct {
		days    int
		maxDrop float64
		rows    int
		waits   bool
	}{
		{36, DefaultMaxDrop, 100, true},
		{300, DefaultMaxDrop, 100, false},
		{200, 0.6, 80, false},
		{36, 1, 60, false},
	} {
		n.stop()
		n = start(t, n.dir, into(dir), func(c *Config) { c.Lake.Days, c.MaxDrop = step.days, step.maxDrop })
		n.twoWritings()
		if ids, _ := inLake(t, dir, n.tenant); len(ids) != step.rows || n.Stats().DropWaits != step.waits {
			t.Fatalf("got %d interactions and waits %v, want %+v", len(ids), n.Stats().DropWaits, step)
		}
	}
}

// writer returns one for a node that writes no lake by itself.
func (n *node) writer(dir string) (*lakes.Lakes, *lakes.Writer) {
	config := lakes.DefaultConfig()
	config.Location, config.Limits.Rows = dir, 40
	store, err := lakes.Open(&config)
	if err != nil {
		n.t.Fatal(err)
	}
	l := lakes.New(n.Core, config, store, nil, DefaultMaxDrop)
	return l, lakes.NewWriter(l)
}

// A removal that was asked for while the clock was ahead does not wait for that date.
func TestLakeForgetsAfterAClockWasAhead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t)
	n.record(mixed(70)...)
	_, w := n.writer(dir)
	right := time.Now().AddDate(-1, 0, 0) // the log is a year ahead
	w.Look(n.ctx, right)
	must1(n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"))
	w.Look(n.ctx, right.Add(time.Minute))
	if len(n.lake().Removals) != 1 {
		t.Fatal("the removal was done at once, while a node may be writing decisions from before")
	}
	for i := range 6 {
		w.Look(n.ctx, right.Add(time.Duration(i+1)*10*time.Minute))
	}
	if ids, _ := inLake(t, dir, n.tenant); len(ids) != 60 || len(n.lake().Removals) != 0 {
		t.Errorf("an hour later: got %d interactions and the removals %v, want 60 and none", len(ids), n.lake().Removals)
	}
}

// A decision with a date in the future was made before its customer's erasure.
func TestLakeForgetsDecisionsOfAClockThatWasAhead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	n.twoWritings()
	store, err := objectstore.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, customer := range []string{"ann", "bob"} {
		must1(lakefile.WriteDecisions(n.ctx, store, n.tenant, customer, func(f func(*decisionlog.Record) error) error {
			return f(&decisionlog.Record{Type: decisionlog.TypeDecision, CustomerID: customer, At: now() + 365*24*oneHour})
		}))
	}
	must1(n.Outcomes.EraseCustomer(n.ctx, n.w(), "ann"))
	until(t, n.ctx, func() bool { return len(n.lake().Removals) == 0 })
	if got, err := store.List(n.ctx, "decisions/"); err != nil || len(got) != 1 || path.Base(got[0].Name) != "bob.parquet" {
		t.Errorf("got %v, %v, want the file of bob alone", got, err)
	}
}

// What was removed from the lake after a backup is written again when the backup is restored.
func TestLakeGetsBackWhatARestoreBringsBack(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	record := func(rows int) []byte {
		all := mixed(rows)
		for i := 0; i < rows; i += 2 {
			all[i].ImportID, all[i].At = "july", int64(now())-int64(i%3)*int64(24*oneHour)
		}
		n.record(all...)
		n.twoWritings()
		return n.backup()
	}
	older, newer := record(10), record(100)
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "july"); err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { return len(n.lake().Removals) == 0 })
	for earlier, backup := range [][]byte{newer, older} {
		n.stop()
		n = fromBackup(t, backup, uint8(earlier))
		l, w := n.writer(dir)
		all := lakes.Period{To: decision.DateOf(now()) + 1}
		_, err := l.Outcomes(n.ctx, n.tenant, all)
		w.Look(n.ctx, time.Now())
		if got, _ := inLake(t, dir, n.tenant); !slices.Equal(got, n.history()) {
			t.Fatalf("restore %d: the lake has %d interactions, want the history's %d", earlier, len(got), n.count())
		}
		wantError(t, "Outcomes() before a writing", err, decision.KindUnprocessable, "")
		must1(l.Outcomes(n.ctx, n.tenant, all))
	}
}

// A node that cannot write its decisions says so, although the history is written.
func TestLakeFailsWhileDecisionsCannotBeWritten(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	obstacle := filepath.Join(dir, "decisions")
	if err := os.WriteFile(obstacle, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	n := fresh(t, into(dir), func(c *Config) { c.Decisions.FileAge, c.Decisions.Flush = 20*time.Millisecond, time.Millisecond })
	m := n.model("line", decision.LogisticRegression, "modelState", `{"bias":0,"weights":{"x":1}}`)
	n.log(catalogue.DecisionLogOf{ModelID: m.ID}, true, 100)
	n.rankLogged(m.ID, "dec_1", "ann", number("x", 1), []scoring.Offer{{ID: "a"}, {ID: "b"}})
	until(t, n.ctx, func() bool { return n.Stats().Lake.Failures > 1 })
	if !n.Stats().Lake.Failing {
		t.Error("got no sign of the failure")
	}
	if err := os.Remove(obstacle); err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { return !n.Stats().Lake.Failing })
}
