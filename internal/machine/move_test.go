package machine

import (
	"context"
	"encoding/binary"
	"errors"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/idempotency"
	"github.com/praetor-engine/praetor/internal/part/lake"
	"github.com/praetor-engine/praetor/internal/state"
	"github.com/praetor-engine/praetor/internal/wire"
	"github.com/praetor-engine/praetor/snapshot"
)

// snapshotOf takes a snapshot of the machine.
func (l *logless) snapshotOf(change ...func(*machineCapture)) *snapshot.Source {
	l.t.Helper()
	store, err := snapshot.Open(filepath.Join(l.t.TempDir(), "snapshots"), snapshot.Options{})
	if err != nil {
		l.t.Fatal(err)
	}
	to, err := store.Create(snapshot.Meta{Index: l.index, Term: 1})
	if err != nil {
		l.t.Fatal(err)
	}
	c, err := l.m.Capture(l.index)
	if err != nil {
		l.t.Fatal(err)
	}
	defer c.Release()
	for _, f := range change {
		f(c.(*machineCapture))
	}
	if err := errors.Join(c.Persist(to), to.Commit()); err != nil {
		l.t.Fatal(err)
	}
	from, err := store.Open(to.ID())
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(func() { _ = from.Close() })
	return from
}

func (l *logless) moveTenant(id string, to catalogue.Place, lease decision.Time) any {
	return l.apply(encode(l.t, command.KindMoveTenant, "", command.MoveTenant{ID: id, To: to, Lease: lease}))[0]
}

// importTenant brings a tenant from another machine, and returns the position of that.
func (l *logless) importTenant(from *logless, id string, after uint64, onlyRows bool) uint64 {
	l.t.Helper()
	var position uint64
	err := state.ExportTenant(context.Background(), from.snapshotOf(), l.t.TempDir(), id, after, onlyRows, func(pieces []byte) error {
		position, _ = binary.Uvarint(pieces)
		h := command.Header{Kind: command.KindImportTenant, Level: command.LevelMoves}
		if err, failed := l.apply(string(wire.AppendString(command.AppendHeader(nil, &h), id)) + string(pieces))[0].(error); failed {
			return err
		}
		return nil
	})
	if err != nil {
		l.t.Fatal(err)
	}
	return position
}

// played plays the script of TestReplay up to where a tenant is deleted.
func played(t *testing.T) *logless {
	l := newLogless(t)
	lines := 0
	for _, entry := range readScript(t, "testdata/replay.txt") {
		commands := make([]string, len(entry))
		for i, line := range entry {
			if strings.HasPrefix(line, `10 t2 {"id":"m11"`) {
				return l
			}
			lines++
			commands[i] = l.scripted(line, lines)
		}
		l.apply(commands...)
	}
	return l
}

// A tenant is in another cluster what it was here, and goes on in the same way: what it learned,
// counted and remembers.
func TestMoveTenant(t *testing.T) {
	here, there := played(t), newLogless(t)
	for _, id := range []string{"other", "t2"} { // its number there is another one
		there.apply(encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: id, Name: id}))
	}
	here.moveTenant("t1", catalogue.Copying, 0)
	after := there.importTenant(here, "t1", 0, true)
	again := recordOf(command.Header{Tenant: "t1", Level: command.Level}, keyed(mixed(40))...)
	first := here.apply(again)[0].([]OutcomeResult)
	here.moveTenant("t1", catalogue.Leaving, 0)
	if err, _ := here.apply(again)[0].(error); decision.KindOf(err) != decision.KindUnavailable {
		t.Errorf("a write while the tenant leaves = %v, want unavailable", err)
	}
	there.importTenant(here, "t1", after, false)
	if err, failed := there.moveTenant("t1", catalogue.Entering, 0).(error); failed {
		t.Fatal(err)
	}
	if err, _ := there.apply(again)[0].(error); decision.KindOf(err) != decision.KindUnavailable {
		t.Errorf("a write while the tenant enters = %v, want unavailable", err)
	}
	compare(t, here, there)

	here.moveTenant("t1", catalogue.Home, 0)
	there.moveTenant("t1", catalogue.Home, 0)
	for i, r := range there.apply(again)[0].([]OutcomeResult) {
		if !r.Duplicate || r.ID != first[i].ID {
			t.Fatalf("outcome %d sent again = %+v, want the first answer, %+v", i, r, first[i])
		}
	}
	next := recordOf(command.Header{Tenant: "t1", Level: command.Level}, mixed(60)...)
	here.index = max(here.index, there.index) // the times are those of the index
	there.index = here.index
	here.apply(next)
	there.apply(next)
	compare(t, here, there)

	// What the target has restores like everything else.
	restored := newLogless(t)
	if err := restored.m.Restore(there.snapshotOf()); err != nil {
		t.Fatal(err)
	}
	restored.index = there.index
	if got, want := restored.digest().Sum(), there.digest().Sum(); got != want {
		t.Errorf("the digest after a restore = %s, want %s", got, want)
	}
}

func keyed(all []OutcomeInput) []OutcomeInput {
	for i := range all {
		all[i].IdempotencyKey, all[i].Fingerprint = string(rune('a'+i)), uint64(i)
	}
	return all
}

// compare holds what two machines have of the tenant t1 against each other.
func compare(t *testing.T, here, there *logless) {
	t.Helper()
	want, got := here.digest(), there.digest()
	if got.Interactions["t1"] != want.Interactions["t1"] || got.Summaries["t1"] != want.Summaries["t1"] {
		t.Errorf("interactions and summaries = %d, %s, want %d, %s", got.Interactions["t1"], got.Summaries["t1"], want.Interactions["t1"], want.Summaries["t1"])
	}
	if want.Interactions["t1"] < 100 || len(want.Models) < 5 || len(here.m.Directory.Optimizations()) == 0 {
		t.Fatalf("the tenant has too little to compare: %+v", want)
	}
	for id, mr := range here.m.Directory.Models().All() {
		if mr.TenantID == "t1" && got.Models[id] != want.Models[id] {
			t.Errorf("model %s = %s, want %s", id, got.Models[id], want.Models[id])
		}
	}
	for id, o := range here.m.Directory.Optimizations() {
		if o.TenantID == "t1" && got.Models[id] != want.Models[id] {
			t.Errorf("optimization %s = %s, want %s", id, got.Models[id], want.Models[id])
		}
	}
	if g, w := there.m.Directory.Events("t1"), here.m.Directory.Events("t1"); len(g.Events) != len(w.Events) || g.Last() != w.Last() {
		t.Errorf("%d events up to %v, want %d up to %v", len(g.Events), g.Last(), len(w.Events), w.Last())
	}
	if g, w := there.m.Directory.AuditChain("t1").Chain, here.m.Directory.AuditChain("t1").Chain; g != w {
		t.Errorf("the audit log = %+v, want %+v", g, w)
	}
}

// cell returns a machine with small limits.
func cell(t *testing.T, lag decision.Time, change func(*catalogue.Settings)) *logless {
	l := newLogless(t)
	l.lag = lag
	s := catalogue.Settings{MaxHistoryRows: 1000, MaxHistoryDays: 7, MaxSummaryCustomers: 1000, MaxAuditDays: 7, MaxAuditEntries: 64}
	change(&s)
	l.succeed(command.KindSetSettings, "", command.SetSettings{Settings: s})
	return l
}

func sameLimits(*catalogue.Settings) {}

func (l *logless) succeed(kind command.Kind, tenant string, c any) {
	l.t.Helper()
	if err, failed := l.apply(encode(l.t, kind, tenant, c))[0].(error); failed {
		l.t.Fatal(err)
	}
}

// addKey makes an audit entry of the tenant mv.
func (l *logless) addKey(n byte) {
	l.succeed(command.KindCreateKey, "mv", command.CreateKey{Key: catalogue.Key{ID: string('a' + rune(n)), Name: "k", Role: "viewer"}, Hash: catalogue.KeyHash{n}})
}

// withMover gives the machine a tenant mv, and returns the command of its 40 outcomes.
func (l *logless) withMover() string {
	l.succeed(command.KindCreateTenant, "", command.CreateTenant{ID: "mv", Name: "mv"})
	for n := range byte(5) {
		l.addKey(n)
	}
	outcomes := recordOf(command.Header{Tenant: "mv", Level: command.Level}, keyed(mixed(40))...)
	l.apply(outcomes)
	return outcomes
}

func (l *logless) enter(from *logless, maxDrop float64) error {
	l.importTenant(from, "mv", 0, false)
	err, _ := l.apply(encode(l.t, command.KindMoveTenant, "", command.MoveTenant{ID: "mv", To: catalogue.Entering, MaxDrop: maxDrop}))[0].(error)
	return err
}

// Nothing is older or younger after a move, whichever cell stood still.
func TestMoveRetainsAges(t *testing.T) {
	const day = idempotency.Lifetime
	for _, lags := range [][2]decision.Time{{10 * day, 0}, {0, 10 * day}} {
		here, there := cell(t, lags[0], sameLimits), cell(t, lags[1], sameLimits)
		again := here.withMover()
		quota := func(l *logless) int {
			q, _ := l.m.Catalogue.CountRegistryRequest("mv", 1_770_000_000_000-l.lag)
			return q.Remaining
		}
		before := quota(here)
		if err := there.enter(here, 0.1); err != nil {
			t.Fatal(err)
		}
		there.moveTenant("mv", catalogue.Home, 0)
		if got := quota(there); got != before-1 {
			t.Errorf("lags %v: %d requests to the registry remain, want %d", lags, got, before-1)
		}
		for i, expired := range []bool{false, true} {
			there.lag -= day/2 + decision.Time(i)*8*day
			there.addKey(byte(10 + i))
			rows, dropped := there.digest().Interactions["mv"], there.m.Catalogue.AuditChain("mv").Dropped
			known := there.apply(again)[0].([]OutcomeResult)[0].Duplicate
			if (rows == 0) != expired || (dropped >= 5) != expired || known == expired {
				t.Errorf("lags %v: %d rows, %d audit entries dropped, key known: %v; want expired: %v", lags, rows, dropped, known, expired)
			}
		}
	}
}

func TestMoveToLowerLimits(t *testing.T) {
	here := cell(t, 0, sameLimits)
	here.withMover()
	more := mixed(100)
	for i := range more {
		more[i].CustomerID = strconv.Itoa(i)
	}
	here.apply(recordOf(command.Header{Tenant: "mv", Level: command.Level}, more...))
	for name, lower := range map[string]func(*catalogue.Settings){
		"rows":      func(s *catalogue.Settings) { s.MaxHistoryRows = 100 },
		"customers": func(s *catalogue.Settings) { s.MaxSummaryCustomers = 64 },
		"audit":     func(s *catalogue.Settings) { s.MaxAuditEntries = 2 },
	} {
		there := cell(t, 0, lower)
		there.succeed(lake.KindOpen, "", lake.Open{ID: "lake"})
		var refused *decision.Error
		if err := there.enter(here, 0.1); !errors.As(err, &refused) || refused.Reason != ReasonDropsTooMuch {
			t.Errorf("%s: entering = %v, want %s", name, err, ReasonDropsTooMuch)
		}
		there.succeed(command.KindDeleteTenant, "", command.DeleteTenant{ID: "mv", IfCopy: true})
		if err := there.enter(here, 1); err != nil {
			t.Errorf("%s: entering with any loss = %v", name, err)
		}
	}
}

func TestUndoneMoveDoesNotStopTheLake(t *testing.T) {
	here, there := cell(t, 0, sameLimits), cell(t, 0, sameLimits)
	here.withMover()
	there.succeed(lake.KindOpen, "", lake.Open{ID: "lake"})
	if err := there.enter(here, 0.1); err != nil {
		t.Fatal(err)
	}
	there.succeed(command.KindDeleteTenant, "", command.DeleteTenant{ID: "mv", IfCopy: true})
	if Part[*lake.Lake](&there.m.Directory).State().Leaving("mv") {
		t.Error("the lake waits for a removal of the tenant")
	}
}

// A cell in its rollback window has the level of the move before the tenant enters: with the level
// before, it would count again the silence that the tenant has counted provisionally.
func TestMoveRaisesTheLevel(t *testing.T) {
	here := cell(t, 0, func(s *catalogue.Settings) { s.Level = command.LevelMoves })
	here.withMover()
	there := cell(t, 0, func(s *catalogue.Settings) { s.Level = command.LevelMoves - 1 })
	before := there.m.Catalogue.Settings()
	want := before
	want.Level = command.LevelMoves

	// The log of an older build gives the state that it gave there.
	old := command.Header{Kind: command.KindImportTenant, Level: 12}
	there.apply(string(binary.AppendUvarint(wire.AppendString(command.AppendHeader(nil, &old), "old"), 1)))
	if _, arrived := there.m.Catalogue.Tenant("old"); !arrived || there.m.Catalogue.Settings() != before {
		t.Errorf("after a move of level 12: arrived %v, settings %+v, want %+v", arrived, there.m.Catalogue.Settings(), before)
	}

	there.importTenant(here, "mv", 0, false)
	if got := there.m.Catalogue.Settings(); got != want {
		t.Errorf("the settings before the tenant enters = %+v, want %+v", got, want)
	}
}
