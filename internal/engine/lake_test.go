package engine

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/lakefile"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/objectstore/s3test"
	"github.com/praetor-engine/praetor/internal/part/lake"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// into has a node write its lake often, in small files.
func into(dir string) func(*Config) {
	return func(c *Config) {
		c.Lake = lakes.Config{
			Location: dir, Every: 10 * time.Millisecond, RemoveAfter: 10 * time.Millisecond, Limits: lakefile.Limits{Rows: 40, Bytes: 1 << 20},
		}
	}
}

// inLake returns the interactions in a tenant's files, in the order of the log. Files may be
// replaced meanwhile.
func inLake(t testing.TB, dir, tenant string) (ids []string, all []decision.Outcome) {
	t.Helper()
	store, err := objectstore.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	for {
		ids, all = nil, nil
		files, err := lakefile.Days(t.Context(), store, tenant, -1<<31, 1<<31-1)
		if err == nil {
			err = lakefile.Scan(t.Context(), store, files, func(o *decision.Outcome) error {
				ids, all = append(ids, o.ID.String()), append(all, *o)
				return nil
			})
		}
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		slices.Sort(ids)
		return ids, all
	}
}

// history returns the ids of the tenant's interactions.
func (n *node) history() (ids []string) {
	n.t.Helper()
	if err := n.Machine.History.Scan(n.ctx, n.Machine.Directory.Tenants()[n.tenant].Ordinal, n.AppliedIndex(), func(o *decision.Outcome) error {
		ids = append(ids, o.ID.String())
		return nil
	}); err != nil {
		n.t.Fatal(err)
	}
	return ids
}

// wantLake waits until the lake has what the history has, each once.
func (n *node) wantLake(dir string) {
	n.t.Helper()
	want := n.history()
	until(n.t, n.ctx, func() bool {
		got, _ := inLake(n.t, dir, n.tenant)
		if i := slices.IndexFunc(got, func(id string) bool { return !slices.Contains(want, id) }); i >= 0 && len(got) >= len(want) {
			n.t.Logf("the lake still has %s", got[i])
		}
		written := core.Part[*lake.Lake](n.Core).State().Written > n.Machine.Directory.Tenants()[n.tenant].CreatedAt
		return slices.Equal(got, want) && written
	})
}

// The lake has each interaction once, as it was, over restarts, at any time.
func TestLakeHasEachInteractionOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	full := machine.OutcomeInput{Outcome: decision.Outcome{
		CustomerID: "ann", OfferID: "gold", CategoryID: "cards", ChannelID: "web", PlacementID: "top", Direction: decision.Inbound, Type: "click",
		At: int64(now()) - 3*24*3_600_000, ConversionValue: 7.5, HasValue: true, ImportID: "old",
		Attributes:      decision.Row{{Name: "age", Kind: decision.Number, Num: 38}, {Name: "likes", Kind: decision.Member, Text: "a"}, {Name: "likes", Kind: decision.Member, Text: "b"}, {Name: "vip", Kind: decision.Bool, Num: 1}},
		OfferAttributes: decision.Row{{Name: "fee", Kind: decision.Text, Text: "żółty \"x\""}},
	}}
	n.record(full, full)
	for round := range 4 {
		n.record(mixed(35)...)
		if round == 2 {
			n.wantLake(dir)
		}
		n = n.restart(t)
	}
	n.wantLake(dir)
	// What a log had after the backup that was restored is not in the history.
	n.stop()
	files, err := filepath.Glob(filepath.Join(dir, "interactions", "*", "*", "*.parquet"))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	if err := os.Link(files[0], filepath.Join(filepath.Dir(files[0]), "00000000ffffffff.parquet")); err != nil {
		t.Fatal(err)
	}
	n = start(t, n.dir, n.options...)
	n.record(mixed(1)...)
	n.wantLake(dir)
	_, all := inLake(t, dir, n.tenant)
	i := slices.IndexFunc(all, func(o decision.Outcome) bool { return o.Before.Positives == 1 && o.CustomerID == "ann" })
	if i < 0 {
		t.Fatalf("the second outcome does not know of the first one: %+v", all[:2])
	}
	want := full.Outcome
	want.ID, want.Class, want.Before = all[i].ID, decision.Positive, all[i].Before
	if got := all[i]; fmt.Sprintf("%+v", got) != fmt.Sprintf("%+v", want) {
		t.Errorf("the lake has\n%+v, want\n%+v", got, want)
	}
	days, err := filepath.Glob(filepath.Join(dir, "interactions", "tenant="+n.tenant, "day=*"))
	if err != nil || len(days) < 2 {
		t.Errorf("the lake has the days %v, %v, want one for the late outcomes", days, err)
	}
}

// What is erased, undone or deleted goes from the lake, and nothing else.
func TestLakeForgets(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	imported := outcome("click", "bob", "o1")
	imported.ImportID = "wrong"
	n.record(append(mixed(70), imported)...)
	n.wantLake(dir)
	if _, err := n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"); err != nil {
		t.Fatal(err)
	}
	n.record(outcome("click", "c3", "o1")) // the customer comes back
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "wrong"); err != nil {
		t.Fatal(err)
	}
	n.wantLake(dir)
	state := func() *lake.State { return core.Part[*lake.Lake](n.Core).State() }
	until(t, n.ctx, func() bool { return len(state().Removals) == 0 })
	if ids, _ := inLake(t, dir, n.tenant); len(ids) != 61 {
		t.Errorf("the lake has %d interactions, want 61", len(ids))
	}
	if _, err := n.Access.DeleteTenant(n.ctx, core.Write{Principal: core.Principal{Role: decision.RoleOperator}}, n.tenant); err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { ids, _ := inLake(t, dir, n.tenant); return len(ids) == 0 && len(state().Removals) == 0 })
}

// The history waits for the lake with what is too old, and the lake takes it later.
func TestHistoryWaitsForTheLake(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	dir := filepath.Join(parent, "lake")
	few := func(c *Config) { into(dir)(c); c.Limits.MaxHistoryRows = 100; c.MaxDrop = 1 }
	n := fresh(t, few)
	n.record(mixed(30)...)
	n.wantLake(dir)
	want := n.history()
	// The place is gone.
	if err := os.Rename(dir, dir+"-away"); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	n.record(mixed(150)...)
	if got := n.count(); got < 150 {
		t.Errorf("the history has %d interactions, want the 150 that the lake does not have", got)
	}
	want = append(want, n.history()[n.count()-150:]...)
	if err := errors.Join(os.Remove(dir), os.Rename(dir+"-away", dir)); err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { got, _ := inLake(t, dir, n.tenant); return slices.Equal(got, want) })
	until(t, n.ctx, func() bool { n.record(outcome("click", "c", "o")); return n.count() <= 110 })
	if got, _ := inLake(t, dir, n.tenant); len(got) < 180 || !slices.Equal(got[:180], want) {
		t.Errorf("the lake has %d interactions, want those that the history dropped too", len(got))
	}
}

// A training on the lake learns what one on the history does. They have other seeds.
func TestTrainOnTheLake(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	n.record(mixed(400)...)
	n.wantLake(dir)
	m := n.model("line", decision.LogisticRegression, "predictors", `["x"]`)
	all := lakes.Period{From: decision.DateOf(now()) - 1, To: decision.DateOf(now()) + 1}
	lake, _, err := n.Training.TrainOn(n.ctx, n.w(), m.ID, &all)
	if err != nil {
		t.Fatalf("TrainOn() = %v", err)
	}
	if history := n.train(m.ID); math.Abs(lake.Metrics.AUC-history.Metrics.AUC) > 0.02 || lake.SampleCount != history.SampleCount || lake.Metrics.PositiveRate != history.Metrics.PositiveRate {
		t.Errorf("the lake gives %+v of %d samples, the history %+v", lake.Metrics, lake.SampleCount, history.Metrics)
	}
	_, _, err = n.Training.TrainOn(n.ctx, n.w(), m.ID, &lakes.Period{From: all.From - 9, To: all.From - 8})
	wantError(t, "TrainOn() of days without outcomes", err, decision.KindUnprocessable, "")
}

// The files lose erased customers and undone imports later. A training leaves them out at once.
func TestTrainOnALakeThatIsYetToForget(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	url, headers := worker(t, stump, "lake")
	n := fresh(t, into(dir), withWorker(url), func(c *Config) { c.Lake.RemoveAfter = time.Hour })
	imported := func() []machine.OutcomeInput {
		all := mixed(140)
		for i := range all {
			all[i].ImportID = "july"
		}
		return all
	}
	n.record(append(mixed(140), imported()...)...)
	n.wantLake(dir)
	if _, _, err := n.Outcomes.UndoImport(n.ctx, n.w(), "july"); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"); err != nil {
		t.Fatal(err)
	}
	n.record(imported()...) // corrected, and c3 is back
	until(t, n.ctx, func() bool { ids, _ := inLake(t, dir, n.tenant); return len(ids) == 3*140 })
	all := lakes.Period{From: decision.DateOf(now()) - 1, To: decision.DateOf(now()) + 1}
	for _, kind := range []decision.ModelType{decision.LogisticRegression, decision.GradientBoosted} {
		m := n.model(string(kind), kind, "predictors", `[{"field":"x"},{"field":"offer.id","selected":false}]`)
		got, _, err := n.Training.TrainOn(n.ctx, n.w(), m.ID, &all)
		if want := n.train(m.ID).SampleCount; err != nil || got.SampleCount != want {
			t.Errorf("%v: TrainOn() = %d samples, %v; want the history's %d", kind, got.SampleCount, err, want)
		}
	}
	if got := strings.Join(*headers, "\n"); got == "" || strings.Contains(got, `"parts"`) {
		t.Errorf("the worker got %s, want rows and no files", got)
	}
}

// A worker that can read the lake is told where the rows are, and gets none.
func TestTheWorkerReadsTheLake(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	url, headers := worker(t, stump, "lake")
	n := fresh(t, into(dir), withWorker(url))
	n.record(mixed(300)...)
	n.wantLake(dir)
	all := lakes.Period{From: decision.DateOf(now()) - 1, To: decision.DateOf(now()) + 1}
	train := func(key, learns string) []string {
		t.Helper()
		*headers = nil
		m := n.model(key, decision.GradientBoosted, "predictors", `[{"field":"x"},{"field":"offer.id","selected":false}]`, "learningConfig", learns)
		if _, _, err := n.Training.TrainOn(n.ctx, n.w(), m.ID, &all); err != nil {
			t.Fatal(err)
		}
		return *headers
	}
	const files, heldOut = `"lake":{"parts":[["interactions/tenant=t1/day=`, `"withoutHeldOut":true`
	got := train("read", `{}`)
	if len(got) != 2 || !strings.Contains(got[0], files) || !strings.Contains(got[0], heldOut) || !strings.Contains(got[1], files) || strings.Contains(got[1], heldOut) {
		t.Errorf("the worker got the headers %v, want two with the lake's files, the first without the rows held out", got)
	}
	// Silence is learned from impressions without an answer in any file.
	if got := train("sent", `{"reward":{"silence":"negative"}}`); len(got) == 0 || strings.Contains(got[0], files) {
		t.Errorf("for a model that learns from silence the worker got %v, want the rows", got)
	}
}

// A bucket does what a directory does.
func TestLakeInABucket(t *testing.T) {
	s3test.Serve(t, "warehouse")
	const place = "s3://warehouse/praetor"
	n := fresh(t, into(place))
	n.record(mixed(70)...)
	n.wantLake(place)
	if _, err := n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"); err != nil {
		t.Fatal(err)
	}
	n.wantLake(place)
}

// Another cluster's lake is not touched.
func TestLakeOfAnotherCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	n.record(mixed(5)...)
	n.wantLake(dir)
	other := fresh(t, into(dir))
	other.record(mixed(5)...)
	until(t, other.ctx, func() bool { return other.Stats().Lake.Failures > 0 })
	n.wantLake(dir)
}

// Old days go, but not by a clock that is ahead.
func TestLakeExpires(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	dir := t.TempDir()
	n := fresh(t, into(dir), func(c *Config) {
		c.Lake.Days, c.Cluster.Clock = 30, func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
	})
	n.twoWritings()
	all := mixed(80) // two complete files
	for i := range 10 {
		all[i].At = int64(now() - 40*24*oneHour)
	}
	n.record(all...)
	n.twoWritings()
	ahead.Store(int64(400 * 24 * time.Hour))
	n = n.restart(t)
	until(t, n.ctx, func() bool { at, steady := n.Node.LogTime(); return at-steady > int64(24*oneHour) })
	n.twoWritings()
	if ids, _ := inLake(t, dir, n.tenant); len(ids) != 70 {
		t.Errorf("the lake has %d interactions, want the 70 of today", len(ids))
	}
}

// An empty mount point takes any file, and has nothing to remove.
func TestLakeThatIsUnmounted(t *testing.T) {
	t.Parallel()
	for _, before := range []int{5, 50} { // without a complete file, and with one
		dir, volume := filepath.Join(t.TempDir(), "lake"), t.TempDir()
		mount := func(target string) {
			t.Helper()
			if err := errors.Join(os.Symlink(target, dir+".new"), os.Rename(dir+".new", dir)); err != nil {
				t.Fatal(err)
			}
		}
		mount(volume)
		n := fresh(t, into(dir))
		n.record(mixed(before)...)
		n.wantLake(volume)
		mount(t.TempDir())
		n.record(mixed(90)...)
		if _, err := n.Outcomes.EraseCustomer(n.ctx, n.w(), "c3"); err != nil {
			t.Fatal(err)
		}
		until(t, n.ctx, func() bool { return n.Stats().Lake.Failing })
		mount(volume)
		n.wantLake(volume)
		n.stop()
	}
}

// Leaders come and go while outcomes come in.
func TestLakeOverLeaders(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	nodes := trio(t, into(dir), func(c *Config) { c.Lake.Succession = time.Second })
	for range 3 {
		l, others := leader(t, nodes)
		if err := others[0].Barrier(l.ctx); err != nil {
			t.Fatal(err)
		}
		for range 5 {
			others[0].record(mixed(11)...)
		}
		if err := l.TransferLeadership(l.ctx, others[0].NodeID); err != nil {
			t.Fatal(err)
		}
	}
	nodes[0].record(mixed(1)...)
	nodes[0].wantLake(dir)
}

// The decisions that are logged are in the lake, without those of erased customers.
func TestLakeHasDecisions(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir), func(c *Config) { c.Decisions.FileAge, c.Decisions.Flush = 20*time.Millisecond, time.Millisecond })
	m := n.model("line", decision.LogisticRegression, "modelState", `{"bias":0,"weights":{"x":1}}`)
	n.log(catalogue.DecisionLogOf{ModelID: m.ID}, true, 100)
	for i := range 30 {
		n.rankLogged(m.ID, fmt.Sprintf("dec_%02d", i), fmt.Sprintf("c%d", i%3), number("x", 1), []scoring.Offer{{ID: "a"}, {ID: "b"}})
	}
	inFiles := func() (rows []lakefile.Decision) {
		files, err := filepath.Glob(filepath.Join(dir, "decisions", "tenant=t1", "day=*", "*.parquet"))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			some, err := parquet.ReadFile[lakefile.Decision](file)
			if err != nil {
				t.Fatal(err)
			}
			rows = append(rows, some...)
		}
		return rows
	}
	until(t, n.ctx, func() bool { return len(inFiles()) == 30 })
	if d := inFiles()[0]; len(d.Candidates) != 2 || d.Choice == nil || d.Features != `{"x":1}` || d.ModelKey != "line" {
		t.Errorf("a decision is %+v", d)
	}
	if _, err := n.Outcomes.EraseCustomer(n.ctx, n.w(), "c1"); err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { return len(inFiles()) == 20 })
}

// A tenant does not read the files of a deleted one with its id.
func TestLakeOfADeletedTenantIsNotRead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir), func(c *Config) { c.Lake.RemoveAfter = time.Hour })
	n.record(mixed(30)...)
	n.wantLake(dir)
	must1(n.Access.DeleteTenant(n.ctx, core.Write{}, n.tenant))
	if _, _, err := n.Access.CreateTenant(n.ctx, core.Write{}, n.tenant, "Another"); err != nil {
		t.Fatal(err)
	}
	_, err := n.Lakes.Outcomes(n.ctx, n.tenant, lakes.Period{To: decision.DateOf(now()) + 1})
	wantError(t, "Outcomes()", err, decision.KindUnprocessable, "")
}

// After a restore the lake loses what the backup does not have, also if nothing is recorded.
func TestLakeAfterARestore(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	n.record(mixed(10)...)
	until(t, n.ctx, func() bool { return len(core.Part[*lake.Lake](n.Core).State().Positions) > 0 })
	backup := n.backup()
	n.record(mixed(20)...)
	n.wantLake(dir)
	n.stop()
	fromBackup(t, backup, 0, into(dir)).wantLake(dir)
}

// A tenant does not read the files of one with its id that was made after the restored backup.
func TestLakeOfATenantThatARestoreLostIsNotRead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := fresh(t, into(dir))
	n.record(mixed(10)...)
	n.wantLake(dir)
	backup := n.backup()
	n.newTenant("late")
	n.tenant = "late"
	n.record(mixed(20)...)
	n.wantLake(dir)
	n.stop()

	n = fromBackup(t, backup, 0) // it writes no lake by itself
	n.newTenant("late")
	config := lakes.DefaultConfig()
	config.Location = dir
	store, err := lakes.Open(&config)
	if err != nil {
		t.Fatal(err)
	}
	l, all := lakes.New(n.Core, config, store, nil, DefaultMaxDrop), lakes.Period{To: decision.DateOf(now()) + 1}
	_, err = l.Outcomes(n.ctx, "late", all)
	wantError(t, "Outcomes() before a writing", err, decision.KindUnprocessable, "")
	lakes.NewWriter(l).Look(n.ctx, time.Now().Add(time.Second))
	if got, err := l.Outcomes(n.ctx, "late", all); err != nil || got.Rows != 0 {
		t.Errorf("Outcomes() after a writing = %+v, %v, want none", got, err)
	}
}

// The history waits for a lake from the start, and the lag counts, also if nothing was ever written.
func TestLakeThatWasNeverWritten(t *testing.T) {
	t.Parallel()
	for name, obstacle := range map[string]string{"no directory": "lake", "of another cluster": "lake/lake.json"} {
		t.Run(name, func(t *testing.T) {
			parent := t.TempDir()
			dir, file := filepath.Join(parent, "lake"), filepath.Join(parent, obstacle)
			if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(`{"id":"lake_other","format":1}`), 0o600)); err != nil {
				t.Fatal(err)
			}
			n := fresh(t, into(dir), func(c *Config) { c.Limits.MaxHistoryRows, c.MaxDrop = 100, 1 })
			until(t, n.ctx, func() bool { return n.Stats().Lake.Failing })
			n.record(mixed(150)...)
			if got, since := n.count(), core.Part[*lake.Lake](n.Core).State().Written; got != 150 || since == 0 {
				t.Fatalf("got %d interactions and a lag since %d, want 150 and a time", got, since)
			}
			want := n.history()
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
			until(t, n.ctx, func() bool { got, _ := inLake(t, dir, n.tenant); return slices.Equal(got, want) })
			until(t, n.ctx, func() bool { return !n.Stats().Lake.Failing })
		})
	}
}

// The history waits for the lake while the first leader may not write yet.
func TestLakeBeginsBeforeTheLeaderWrites(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := trio(t, into(dir), func(c *Config) { c.Lake.Succession = time.Hour })[0]
	until(t, n.ctx, func() bool { return core.Part[*lake.Lake](n.Core).State().ID != "" })
	if got, _ := os.ReadDir(dir); len(got) > 0 {
		t.Errorf("got %v, want no file yet", got)
	}
}
