package machine

import (
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/pending"
)

// The node that decided gets the undo from the log, or from a snapshot. The same decisions end in silence.
func TestRestoreOpensTheDecisionsOfAnUndoneImport(t *testing.T) {
	const at, hour = 1_770_000_000_000, 3_600_000
	open := []string{"clicked", "shown", "undone", "undone twice"}
	for _, c := range []struct {
		level    uint8
		snapshot bool
		want     []string
	}{{16, false, open}, {16, true, open}, {15, false, open}, {15, true, nil}} {
		l := atLevel(t, c.level)
		l.create("m", decision.ContextualBandit, "family", `"f"`, "outcomeWeights", `{"click":0}`)
		waiting := pending.New(pending.Options{Bytes: 64 << 20, TenantBytes: 64 << 20})
		l.m.local.Pending = waiting
		record := func(tenant, importID, kind, id string, decided decision.Time) {
			o := outcome(kind, "c", "o")
			o.DecisionID, o.ModelID, o.Family, o.Joined, o.Decided, o.ImportID = id, "m", "f", true, decided, importID
			l.apply(recordOf(command.Header{Tenant: tenant}, o))
		}
		undo := func(tenant, importID string) {
			l.apply(encode(t, command.KindUndoImport, tenant, command.UndoImport{ImportID: importID}))
		}
		for id, importID := range map[string]string{
			"undone": "wrong", "shown": "wrong", "clicked": "wrong", "corrected": "wrong", "undone twice": "wrong", "lost": "wrong", "live": "",
		} {
			waiting.Remember(&pending.Decision{ID: id, TenantID: "t1", Tenant: l.m.tenants["t1"].Ordinal, Family: "f", CustomerID: "c", At: at, Window: hour, Offers: []pending.Offer{{ID: "o"}}})
			record("t1", importID, "accept", id, at)
		}
		if c.snapshot {
			l.m.local.Pending = nil
		}
		undo("t1", "wrong")
		record("t1", "", "impression", "shown", at)
		record("t1", "", "click", "clicked", at) // it has no weight
		record("t1", "right", "accept", "corrected", at)
		record("t1", "again", "accept", "undone twice", at)
		record("t1", "again", "accept", "lost", at-1000*hour) // the undo comes after its window
		record("t2", "wrong", "accept", "live", at)
		undo("t1", "again")
		undo("t2", "wrong")
		if c.snapshot {
			l.m.local.Pending = waiting
			if err := l.m.Restore(l.snapshotOf()); err != nil {
				t.Fatal(err)
			}
		}
		var got []string
		for {
			due, ok := waiting.Due(at+2*hour, l.m.Directory.SilentFamilies().Has)
			if !ok {
				break
			}
			for _, m := range due.Silent {
				got = append(got, m.ID)
			}
			waiting.Done(due)
		}
		if slices.Sort(got); !slices.Equal(got, c.want) {
			t.Errorf("level %d, by snapshot %t: %q are silent, want %q", c.level, c.snapshot, got, c.want)
		}
	}
}
