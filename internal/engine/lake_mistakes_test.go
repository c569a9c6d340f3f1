package engine

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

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
	n.logRankings("ann")
	until(t, n.ctx, func() bool { return n.Stats().Lake.Failures > 1 })
	if !n.Stats().Lake.Failing {
		t.Error("got no sign of the failure")
	}
	if err := os.Remove(obstacle); err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { return !n.Stats().Lake.Failing })
}

// A file that cannot be read holds up nothing but its own rows, and the node says so.
func TestLakeForgetsNextToADamagedFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	other, _, err := n.Access.CreateSandbox(n.ctx, n.w())
	if err != nil {
		t.Fatal(err)
	}
	tenants := []string{n.tenant, other.TenantID}
	for _, n.tenant = range tenants {
		n.record(mixed(70)...)
		n.wantLake(dir)
	}
	n.twoWritings()
	damaged := filepath.Join(dir, "interactions", "tenant="+tenants[0], "day=2001-01-01", "0000000000000000.parquet")
	if err := errors.Join(os.Mkdir(filepath.Dir(damaged), 0o700), os.WriteFile(damaged, []byte("PAR1"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, n.tenant = range tenants {
		must1(n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"))
	}
	n.wantLake(dir)
	until(t, n.ctx, func() bool { return len(n.lake().Removals) == 1 })
	n.twoWritings()
	if !n.Stats().Lake.Failing {
		t.Error("got no sign of the failure")
	}

	n.stop()
	if err := os.Remove(damaged); err != nil {
		t.Fatal(err)
	}
	if _, all := inLake(t, dir, tenants[0]); slices.ContainsFunc(all, func(o decision.Outcome) bool { return o.CustomerID == "c3" }) {
		t.Error("the tenant's other files still have the customer")
	}
	if err := os.WriteFile(damaged, []byte("PAR1"), 0o600); err != nil {
		t.Fatal(err)
	}
	n = start(t, n.dir, n.options...)
	until(t, n.ctx, func() bool { return n.Stats().Lake.Failing })
	if err := os.Remove(damaged); err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { return len(n.lake().Removals) == 0 && !n.Stats().Lake.Failing })
}

// logRankings logs a ranking for each customer.
func (n *node) logRankings(customers ...string) {
	m := n.model("line", decision.LogisticRegression, "modelState", `{"bias":0,"weights":{"x":1}}`)
	n.log(catalogue.DecisionLogOf{ModelID: m.ID}, true, 100)
	for _, customer := range customers {
		n.rankLogged(m.ID, "dec_"+customer, customer, number("x", 1), []scoring.Offer{{ID: "a"}, {ID: "b"}})
	}
}

// rankedInLake returns the customers of the lake's decisions.
func rankedInLake(t testing.TB, dir string) (customers []string) {
	t.Helper()
	names, _ := filepath.Glob(filepath.Join(dir, "decisions", "*", "*", "*.parquet")) // the pattern is valid
	for _, name := range names {
		rows, err := parquet.ReadFile[lakefile.Decision](name)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range rows {
			customers = append(customers, d.CustomerID)
		}
	}
	return customers
}

// The node may never start again.
func TestANodeWritesItsDecisionsIntoTheLakeWhenItStops(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	n.twoWritings()
	n.logRankings("ann")
	n.stop()
	if got := rankedInLake(t, dir); len(got) != 1 {
		t.Errorf("the lake has the decisions of %v, want ann's", got)
	}
}

// An older copy of the lake gets the rows that it lacks, and loses those that were removed since.
func TestAnOlderCopyOfTheLake(t *testing.T) {
	t.Parallel()
	dir, older := t.TempDir(), t.TempDir()
	n := fresh(t, into(dir))
	n.logRankings("c3", "c4")
	imported := outcome("click", "bob", "o1")
	imported.ImportID = "wrong"
	n.record(append(mixed(70), imported)...)
	n.twoWritings()
	n.stop()
	if err := os.CopyFS(older, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}

	n = start(t, n.dir, into(dir))
	must1(n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"))
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "wrong"); err != nil {
		t.Fatal(err)
	}
	n.record(mixed(100)...) // the customer comes back
	n.twoWritings()
	until(t, n.ctx, func() bool { return len(n.lake().Removals) == 0 })
	n.stop()

	n = start(t, n.dir)
	l, w := n.writer(older)
	all := lakes.Period{To: decision.DateOf(now()) + 1}
	_, err := l.Outcomes(n.ctx, n.tenant, all)
	w.Look(n.ctx, time.Now())
	if got, _ := inLake(t, older, n.tenant); !slices.Equal(got, n.history()) {
		t.Errorf("the lake has %d interactions, want the history's %d", len(got), len(n.history()))
	}
	if got := rankedInLake(t, older); !slices.Equal(got, []string{"c4"}) {
		t.Errorf("the lake has the decisions of %v, want that of c4", got)
	}
	wantError(t, "Outcomes() before a writing", err, decision.KindUnprocessable, "")
	must1(l.Outcomes(n.ctx, n.tenant, all))
}

// Files of a copy came after the repair. The docs' repair by hand removes what is there twice, or erased.
func TestARepairOfTheLakeByHand(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	n.record(mixed(70)...)
	n.record(mixed(70)...)
	n.twoWritings()
	first, _ := filepath.Glob(filepath.Join(dir, "interactions", "*", "*", "0000000000000000.parquet"))
	copied, err := os.ReadFile(first[0])
	if err != nil {
		t.Fatal(err)
	}
	must1(n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"))
	until(t, n.ctx, func() bool { return len(n.lake().Removals) == 0 })
	n.stop()
	marker, err := os.ReadFile(filepath.Join(dir, "lake.json"))
	if err := errors.Join(err,
		os.WriteFile(filepath.Join(filepath.Dir(first[0]), "0000000000000000-copy.parquet"), copied, 0o600),
		os.WriteFile(filepath.Join(dir, "lake.json"), bytes.Replace(marker, []byte(`"cluster"`), []byte(`"was"`), 1), 0o600),
	); err != nil {
		t.Fatal(err)
	}

	n = start(t, n.dir)
	_, w := n.writer(dir)
	w.Look(n.ctx, time.Now())
	if got, _ := inLake(t, dir, n.tenant); !slices.Equal(got, n.history()) {
		t.Errorf("the lake has %d interactions, want the history's %d", len(got), len(n.history()))
	}
}

// Old days were copied from another cell's lake. A late outcome in them does not show that all before it are there.
func TestOldDaysInANewLakeLeaveNoHole(t *testing.T) {
	t.Parallel()
	n := fresh(t, func(c *Config) { c.Limits.MaxHistoryRows, c.MaxDrop = 100, 1 })
	ordinal := n.Machine.Directory.Tenants()[n.tenant].Ordinal
	for n.Machine.History.Floor(ordinal) == 0 {
		n.record(mixed(20)...)
	}
	before, late := n.Machine.History.Applied(), outcome("click", "ann", "o1")
	late.At = int64(now()) - 30*int64(24*oneHour)
	n.record(late)

	dir := t.TempDir()
	store, _ := objectstore.Open(dir)
	history := func(ctx context.Context, after, upTo uint64, f func(*decision.Outcome) error) error {
		return n.Machine.History.ScanFrom(ctx, ordinal, after, upTo, f)
	}
	r, err := lakefile.Measure(n.ctx, history, n.tenant, before, n.Machine.History.Applied(), lakefile.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	must1(r.Write(n.ctx, store, history, nil))
	_, w := n.writer(dir)
	w.Look(n.ctx, time.Now())
	if got, _ := inLake(t, dir, n.tenant); !slices.Equal(got, n.history()) {
		t.Errorf("the lake has %d interactions, want the history's %d", len(got), len(n.history()))
	}
}

// unmounting is a lake that loses its marker right after some reads of it.
type unmounting struct {
	objectstore.Store
	reads int
}

func (s *unmounting) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	body, err := s.Store.Get(ctx, name)
	if err == nil && name == "lake.json" {
		if s.reads--; s.reads == 0 {
			err = s.Delete(ctx, name)
		}
	}
	return body, err
}

func TestAnEmptyMountPointNeverBecomesTheLake(t *testing.T) {
	t.Parallel()
	for reads := 1; reads <= 3; reads++ {
		n, config := fresh(t), lakes.DefaultConfig()
		config.Location, config.Limits.Rows = t.TempDir(), 40
		store, _ := lakes.Open(&config)
		n.record(mixed(50)...)
		lakes.NewWriter(lakes.New(n.Core, config, &unmounting{store, reads}, nil, DefaultMaxDrop)).Look(n.ctx, time.Now())
		if _, err := os.Stat(filepath.Join(config.Location, "lake.json")); err == nil {
			t.Errorf("unmounted after %d reads: the marker was written again", reads)
		}
		n.stop()
	}
}

// Nobody has to say that files were deleted, doubled or damaged: the leader finds it within a day.
func TestTheLakeIsComparedWithTheHistory(t *testing.T) {
	t.Parallel()
	for name, harm := range map[string]func(file string, older []byte) error{
		"deleted": func(file string, _ []byte) error { return os.Remove(file) },
		"an older copy next to it": func(file string, older []byte) error {
			return os.WriteFile(filepath.Join(filepath.Dir(file), "copy.parquet"), older, 0o600)
		},
		"renamed": func(file string, _ []byte) error {
			return os.Rename(file, filepath.Join(filepath.Dir(file), "part-0.parquet"))
		},
		"damaged": func(file string, _ []byte) error { return os.WriteFile(file, []byte("PAR1"), 0o600) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, at := t.TempDir(), time.Now()
			n := fresh(t)
			n.record(mixed(70)...)
			n.record(mixed(70)...)
			l, w := n.writer(dir)
			hours := func(hours int) {
				for range hours {
					at = at.Add(time.Hour)
					w.Look(n.ctx, at)
				}
			}
			hours(1)
			first, _ := filepath.Glob(filepath.Join(dir, "interactions", "*", "*", "0000000000000000.parquet"))
			older, err := os.ReadFile(first[0])
			if err != nil {
				t.Fatal(err)
			}
			must1(n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"))
			hours(25)
			if got := l.Stats(); got.Repaired != 0 || got.Failing || len(n.lake().Removals) != 0 {
				t.Fatalf("before any harm: got %+v and the removals %v", got, n.lake().Removals)
			}

			if err := harm(first[0], older); err != nil {
				t.Fatal(err)
			}
			hours(25)
			if got := l.Stats().Failing; got != (name == "damaged") {
				t.Fatalf("got failing %v", got)
			}
			if name == "damaged" {
				if err := os.Remove(first[0]); err != nil {
					t.Fatal(err)
				}
				hours(3)
			}
			if got, _ := inLake(t, dir, n.tenant); !slices.Equal(got, n.history()) {
				t.Errorf("the lake has %d interactions, want the history's %d", len(got), len(n.history()))
			}
			if got := l.Stats(); got.Failing || (got.Repaired == 0) != (name == "renamed") {
				t.Errorf("got %+v", got)
			}
		})
	}
}

// Each day is a file. A tenant with very many days does not make the others wait for all of them.
func TestLakeWritesManyDaysInTurns(t *testing.T) {
	t.Parallel()
	dir, n := t.TempDir(), fresh(t)
	first, spread := n.tenant, mixed(150)
	for i := range spread {
		spread[i].At = int64(now()) - int64(i)*24*3_600_000
	}
	n.record(spread...)
	n.newTenant("other")
	n.tenant = "other"
	n.record(mixed(3)...)
	_, w := n.writer(dir)
	at := time.Now()
	w.Look(n.ctx, at)
	many, _ := inLake(t, dir, first)
	if few, _ := inLake(t, dir, "other"); len(few) != 3 || len(many) == len(spread) {
		t.Errorf("after one turn: got %d and %d rows, want 3 and fewer than %d", len(few), len(many), len(spread))
	}
	n.tenant = first
	must(n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"))
	for i := range 5 {
		w.Look(n.ctx, at.Add(time.Duration(i)*2*time.Hour))
	}
	if got, _ := inLake(t, dir, first); !slices.Equal(got, n.history()) {
		t.Errorf("the lake has %d rows, and the history %d", len(got), len(n.history()))
	}
}

// Its steady time is ahead for ever. When the same wrong clock comes back, that is no step.
func TestLakeOfAClusterThatBeganAhead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ahead := func() time.Time { return time.Now().AddDate(0, 0, 60) }
	n := fresh(t, func(c *Config) { c.Cluster.Clock = ahead })
	config := lakes.DefaultConfig()
	config.Location, config.Limits.Rows, config.Days = dir, 40, 30
	store, err := lakes.Open(&config)
	if err != nil {
		t.Fatal(err)
	}
	lead := func(clock time.Time) {
		lakes.NewWriter(lakes.New(n.Core, config, store, nil, 1)).Look(n.ctx, clock)
	}
	all := mixed(80)
	for i := range all {
		all[i].At = int64(now())
	}
	n.record(all...)
	lead(time.Now())
	lead(ahead())
	if ids, _ := inLake(t, dir, n.tenant); len(ids) != 80 {
		t.Errorf("the lake has %d interactions, want all 80", len(ids))
	}
}
