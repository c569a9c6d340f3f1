package machine

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/erasure"
	"github.com/praetor-engine/praetor/internal/pending"
)

// Below its level an erasure is applied as the builds before apply it.
func TestErasureUncountsFromItsLevelOn(t *testing.T) {
	for level, want := range map[uint8]int64{command.LevelUncount - 1: 2, command.LevelUncount: 1} {
		l := newLogless(t)
		settings := catalogue.Settings{Pepper: "00", MaxHistoryRows: 1000, MaxHistoryDays: 400, MaxSummaryCustomers: 1000, MaxAnswerBytes: 1 << 20, Level: level}
		replies := l.apply(
			encode(t, command.KindSetSettings, "", command.SetSettings{Settings: settings}),
			encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}),
			recordOf(command.Header{Tenant: "t1"}, outcome("click", "c1", "o1"), outcome("click", "c2", "o1")),
		)
		l.apply(encode(t, command.KindEraseCustomer, "t1", command.EraseCustomer{CustomerID: "c1"}))
		if got := l.m.History.Count(l.m.tenants["t1"].Ordinal); got != want {
			t.Errorf("level %d: got %d interactions after %v, want %d", level, got, replies, want)
		}
	}
}

// atLevel returns a machine with the tenants t1 and t2.
func atLevel(t *testing.T, level uint8) *logless {
	l := newLogless(t)
	settings := catalogue.Settings{Pepper: "00", MaxHistoryRows: 1000, MaxHistoryDays: 400, MaxSummaryCustomers: 1000, MaxAnswerBytes: 1 << 20, Level: level}
	l.apply(
		encode(t, command.KindSetSettings, "", command.SetSettings{Settings: settings}),
		encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}),
		encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t2", Name: "t2"}),
	)
	return l
}

func TestSilenceDoesNotBringAnErasedCustomerBack(t *testing.T) {
	for level, want := range map[uint8]int64{erasure.Level - 1: 1, erasure.Level: 0} {
		l := atLevel(t, level)
		l.apply(encode(t, command.KindEraseCustomer, "t1", command.EraseCustomer{CustomerID: "c1"}))
		o := outcome(decision.NoResponse, "c1", "o1")
		o.DecisionID, o.Joined = "d", true
		l.apply(recordCommand(o))
		_, listed := l.digest().Parts["erasures"]
		if got := l.m.History.Count(l.m.tenants["t1"].Ordinal); got != want || listed != (level == erasure.Level) {
			t.Errorf("level %d: got %d interactions, want %d; the digest has erasures: %v", level, got, want, listed)
		}
	}
}

func TestRestoreCarriesOutMissedErasures(t *testing.T) {
	const before, later = 1_770_000_000_000, 1_770_000_100_000
	l := atLevel(t, erasure.Level)
	imported := outcome("click", "other", "o")
	imported.ImportID = "july"
	l.apply(recordOf(command.Header{Tenant: "t1", Level: command.Level}, imported))
	l.apply(
		encode(t, command.KindEraseCustomer, "t1", command.EraseCustomer{CustomerID: "victim"}),
		encode(t, command.KindUndoImport, "t1", command.UndoImport{ImportID: "july"}),
		encode(t, command.KindDeleteTenant, "", command.DeleteTenant{ID: "t2"}),
	)

	options := decisionlog.DefaultOptions(t.TempDir(), "n3")
	log, err := decisionlog.Open(options)
	if err != nil {
		t.Fatal(err)
	}
	away, waiting := newLogless(t), pending.New(pending.Options{Bytes: 64 << 20, TenantBytes: 64 << 20})
	away.m.local.Decisions, away.m.local.Pending = log, waiting
	decide := func(tenant, id, customer, importID string, at decision.Time, index uint64) {
		if importID == "" {
			waiting.Remember(&pending.Decision{ID: id, TenantID: tenant, Tenant: 1, CustomerID: customer, At: at, Window: 1, Offers: []pending.Offer{{ID: "o"}}})
			log.Append(tenant, decisionlog.NDJSON, decisionlog.AppendDecision(nil, &decisionlog.Decision{ID: id, CustomerID: customer, At: at, Choice: -1}))
		}
		log.Append(tenant, decisionlog.NDJSON, decisionlog.AppendOutcome(nil, "n3", &decision.Outcome{
			ID: decision.InteractionID{Index: index}, DecisionID: id, CustomerID: customer, ImportID: importID, Type: "click", Class: decision.Positive,
		}))
	}
	decide("t1", "goes", "victim", "", before, 2)
	decide("t1", "goes-import", "other", "july", before, 2)
	decide("t2", "goes-tenant", "other", "", before, 2)
	decide("t1", "stays", "other", "", before, 2)
	decide("t1", "stays-later", "victim", "", later, 4)
	decide("t1", "stays-import", "other", "july", later, 4)
	log.Applied(decision.TimeOf(time.Now()), 0) // its clock agrees with the log
	if err := away.m.Restore(l.snapshotOf()); err != nil {
		t.Fatal(err)
	}
	log.Close()

	for id, want := range map[string]bool{"goes": false, "stays": true, "stays-later": true} {
		if got := waiting.Seek(1, "t1", &pending.Question{ID: id}).ID != ""; got != want {
			t.Errorf("decision %q is pending: %v, want %v", id, got, want)
		}
	}
	var logged []byte
	paths, _ := filepath.Glob(filepath.Join(options.Dir, "*", "*"))
	for _, path := range paths {
		content, _ := os.ReadFile(path)
		logged = append(logged, content...)
	}
	if bytes.Contains(logged, []byte("goes")) || bytes.Count(logged, []byte("stays")) != 5 {
		t.Errorf("the log has\n%s\nwant the 5 records that stay", logged)
	}
	log.Erase(away.m.Erasures.After(0)...) // as the next start does
	if again, _ := filepath.Glob(filepath.Join(options.Dir, "*", "*")); len(again) != len(paths) {
		t.Errorf("the erasures are taken again: %q", again)
	}
}
