package erasure

import (
	"reflect"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestListIsBounded(t *testing.T) {
	l := &List{}
	for i := range Max + 2 {
		l.Add(Erasure{Of(Customer, "t", strconv.Itoa(i%(Max+1))), uint64(i + 1), 5})
	}
	if len(l.After(0)) != Max || !l.HasDecision("t", "0", 5, 5) || l.HasDecision("t", "1", 5, 5) {
		t.Errorf("got %d erasures, want the newest %d", len(l.After(0)), Max)
	}
	form := string(l.Capture()(nil))
	if got, err := Read(form); err != nil || !reflect.DeepEqual(got, l) {
		t.Errorf("Read() gives another list, %v", err)
	}
	if _, err := Read(form[:5]); err == nil {
		t.Error("a list that is cut off was read")
	}
}

func TestHasJoined(t *testing.T) {
	l := &List{}
	l.Add(Erasure{Of(Customer, "t", "c"), 1, 10_500})
	id := func(second uint32) string { return decision.DecisionID{Seconds: second}.String() }
	for want, all := range map[bool][]decision.Outcome{
		true: {
			{DecisionID: id(9)},
			{DecisionID: "of a client", Decided: 10_400},
			{Provisional: true, At: 10_400},
			{Counted: &decision.Counted{At: 10_400}},
			{Type: decision.NoResponse, At: 15_400},
			{Type: decision.NoResponse, At: 15_400, DecisionID: id(10)},
		},
		false: {
			{DecisionID: id(10)},
			{DecisionID: "of a client"},
			{DecisionID: "of a client", Decided: 10_600},
			{Provisional: true, At: 10_600},
			{Counted: &decision.Counted{At: 10_600}},
			{Type: decision.NoResponse, At: 15_600},
			{Type: decision.NoResponse, At: 12_000, DecisionID: id(11)},
		},
	} {
		for _, o := range all {
			o.CustomerID, o.Joined = "c", true
			var got bool
			allocs := testing.AllocsPerRun(1, func() { got = l.HasJoined("t", &o, func() decision.Time { return 5000 }) })
			if got != want || allocs > 0 {
				t.Errorf("%+v: got %v with %v allocations, want %v with none", o, got, allocs, want)
			}
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(string(Append(nil, Erasure{Of(Customer, "t", "c"), 1, 5}, Erasure{Of(Tenant, "u", ""), 2, 6})))
	f.Fuzz(func(t *testing.T, form string) {
		l, err := Read(form)
		if err != nil {
			return
		}
		if again, err := Read(string(l.Capture()(nil))); err != nil || !reflect.DeepEqual(again, l) {
			t.Errorf("got %+v, %v after writing %+v", again, err, l)
		}
	})
}

// An undo may come while a rejoin is on its way to the log.
func TestARejoinDoesNotBringAnImportBack(t *testing.T) {
	l := &List{}
	l.Add(Erasure{Of(Import, "t", "night"), 10, 5})
	for index, want := range map[uint64]bool{9: true, 11: false} {
		o := decision.Outcome{Joined: true, ImportID: "night", Original: &decision.Original{ID: decision.InteractionID{Index: index}}}
		if got := l.HasJoined("t", &o, nil); got != want {
			t.Errorf("of an outcome in the entry %d: got %t, want %t", index, got, want)
		}
	}
}
