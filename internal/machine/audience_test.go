package machine

import (
	"fmt"
	"maps"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/pending"
)

func outcomeOfFamily(family string) OutcomeInput {
	o := outcome("click", "anna", "loan")
	o.Family = family
	return o
}

func TestAnOutcomeReachesWhoLearnsFromItsFamily(t *testing.T) {
	l := newLogless(t)
	l.apply(encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}))
	for _, id := range []string{"a", "b", "c"} {
		l.create(id, decision.ThompsonBandit, "family", `"`+id+`"`)
	}
	l.create("guest", decision.ThompsonBandit, "family", `"b"`, "learningConfig", `{"filter":{"families":["a"]}}`)
	check := func(want map[string]float64, families ...string) {
		t.Helper()
		var all []OutcomeInput
		for _, family := range families {
			all = append(all, outcomeOfFamily(family))
		}
		l.apply(recordCommand(all...))
		got := map[string]float64{}
		for id, mr := range l.m.Directory.Models().All() {
			got[id] = mr.Actor.Published().View.(learn.BeliefView).Belief("loan").Alpha - 1
		}
		if !maps.Equal(got, want) {
			t.Fatalf("after outcomes of %q: got the successes %v, want %v", families, got, want)
		}
	}
	check(map[string]float64{"a": 1, "b": 0, "c": 0, "guest": 1}, "a")
	check(map[string]float64{"a": 3, "b": 1, "c": 0, "guest": 4}, "a", "b", "a", "unknown")
	check(map[string]float64{"a": 4, "b": 2, "c": 2, "guest": 5}, "c", "")
	l.apply(encode(t, command.KindUpdateModel, "t1", command.UpdateModel{ID: "c", Fields: catalogue.ModelFields{Family: text("a")}}))
	check(map[string]float64{"a": 5, "b": 2, "c": 3, "guest": 6}, "a")
	l.apply(encode(t, command.KindDeleteModel, "t1", command.DeleteModel{ID: "guest"}))
	check(map[string]float64{"a": 6, "b": 2, "c": 4}, "a")
}

// A message to an actor allocates, so allocations count who was asked.
func TestOtherFamiliesCostAnOutcomeNothing(t *testing.T) {
	const families = 300
	l := newLogless(t)
	l.apply(encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}))
	for i := range families {
		l.create(strconv.Itoa(i), decision.ThompsonBandit, "family", fmt.Sprintf(`"%d"`, i))
	}
	for family, all := range map[string]bool{"7": false, "": true} {
		record := recordCommand(outcomeOfFamily(family))
		if got := testing.AllocsPerRun(20, func() { l.apply(record) }); got > families != all {
			t.Errorf("family %q: got %v allocations with %d families; want more than one each: %v", family, got, families, all)
		}
	}
}

func TestAnsweredDoesNotAllocate(t *testing.T) {
	l := newLogless(t)
	l.apply(encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}))
	l.create("a", decision.ContextualBandit)
	tenant, ctx, o := l.m.tenants["t1"], &entryContext{}, &decision.Outcome{DecisionID: "d", Type: "click", Class: decision.Positive, Family: "a"}
	l.m.local.Pending = pending.New(pending.Options{Bytes: 1 << 20, TenantBytes: 1 << 20})
	l.m.local.Pending.Remember(&pending.Decision{ID: "d", TenantID: "t1", Tenant: tenant.Ordinal, Family: "a", Window: 1, Offers: []pending.Offer{{ID: "o"}}})
	if got := testing.AllocsPerRun(20, func() { l.m.answered(ctx, tenant, o) }); got != 0 {
		t.Errorf("got %v allocations, want 0", got)
	}
}
