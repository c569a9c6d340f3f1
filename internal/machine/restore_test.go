package machine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/history"
)

// rows counts the interactions that a tenant's history shows: all, and those of the customer c1.
func (l *logless) rows(id string) (all, ofCustomer int) {
	l.t.Helper()
	tenant, _ := l.m.Catalogue.Tenant(id)
	count := func(f history.Filter) int {
		page, err := l.m.History.List(tenant.Ordinal, f, decision.InteractionID{}, 1000)
		if err != nil {
			l.t.Fatal(err)
		}
		return len(page.Rows)
	}
	return count(history.Filter{}), count(history.Filter{CustomerID: "c1"})
}

// Entries go on while a snapshot is written. After the restore of a backup they do not come again.
func TestRestoreHasNothingOfLaterEntries(t *testing.T) {
	here := cell(t, 0, sameLimits)
	here.withMover()
	all, ofCustomer := here.rows("mv")
	backup := here.snapshotOf(func(*machineCapture) {
		here.succeed(command.KindCreateTenant, "", command.CreateTenant{ID: "later", Name: "later"})
		for _, id := range []string{"mv", "later"} {
			here.apply(recordOf(command.Header{Tenant: id}, mixed(30)...))
		}
	})
	there := newLogless(t)
	if err := there.m.Restore(backup); err != nil {
		t.Fatal(err)
	}
	there.index = here.index + 100
	there.succeed(command.KindCreateTenant, "", command.CreateTenant{ID: "stranger", Name: "stranger"})
	there.apply(recordOf(command.Header{Tenant: "stranger"}, outcome("click", "own", "o1")))
	if a, c := there.rows("mv"); a != all || c != ofCustomer || c == 0 {
		t.Errorf("the tenant has %d interactions, %d of one customer; the backup had %d and %d", a, c, all, ofCustomer)
	}
	if a, c := there.rows("stranger"); a != 1 || c != 0 {
		t.Errorf("a new tenant has %d interactions, %d of a customer of another tenant; want 1 and 0", a, c)
	}
}

// The rows of a tenant that arrives have the ids of another log, which may be ahead.
func TestRestoreKeepsTheRowsOfATenantThatArrives(t *testing.T) {
	here, there := cell(t, 0, sameLimits), cell(t, 0, sameLimits)
	here.index += 1000
	here.withMover()
	there.importTenant(here, "mv", 0, false)
	if err := there.m.Restore(there.snapshotOf()); err != nil {
		t.Fatal(err)
	}
	there.succeed(command.KindMoveTenant, "", command.MoveTenant{ID: "mv", To: catalogue.Entering})
	if all, _ := there.rows("mv"); all != 40 {
		t.Errorf("%d interactions arrived, want 40", all)
	}
}
