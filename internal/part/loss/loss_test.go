package loss

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A loss has the decisions that were open at its node, also after their tenant has moved.
func TestWhatALossHas(t *testing.T) {
	const window = 60_000
	from, to := New(), New()
	from.add(Loss{Node: 1, Through: 100_000, Started: 120_000}, LevelMembers)
	to.Adopt(from, "t", LevelMembers)
	to.Publish()
	id := func(node, second uint32) string {
		return string(decision.DecisionID{Node: node, Seconds: second}.Append(nil))
	}
	for _, c := range []struct {
		id, kind string
		at       int64
		want     bool
	}{
		{id(1, 39), "accept", 90_000, false}, {id(1, 40), "accept", 90_000, true}, {id(2, 40), "accept", 90_000, false},
		{id(1, 120), decision.NoResponse, 180_000, true}, {id(1, 121), "accept", 121_000, false},
		{"own", "accept", 90_000, true}, {"own", decision.NoResponse, 150_000, true}, {"own", decision.NoResponse, 90_000, false},
	} {
		if got := Has(to.Of("t"), &decision.Outcome{DecisionID: c.id, Type: c.kind, At: c.at}, window); got != c.want {
			t.Errorf("got %v for %+v", got, c)
		}
	}
	for decided, want := range map[decision.Time]bool{39_000: false, 90_000: true} {
		late := decision.Outcome{DecisionID: "own", Type: "accept", Decided: decided, At: int64(decided) + 50_000}
		if got := Has(to.Of("t"), &late, window); got != want {
			t.Errorf("got %v for a late answer to a decision at %d", got, decided)
		}
	}
	if got := to.Of("other"); len(got) > 0 {
		t.Errorf("another tenant has %v, want no loss", got)
	}
}

// A node may have had the decisions of another cluster's nodes, but not those of another member.
func TestALossHasDecisionsThatMoved(t *testing.T) {
	all := []Loss{{Node: 1, Through: 100_000, Started: 120_000, Members: []uint32{1, 2}}}
	for id, want := range map[decision.DecisionID]bool{
		{Node: 1, Seconds: 90}: true, {Node: 2, Seconds: 90}: false, {Node: 3, Seconds: 90}: true, {Node: 3, Seconds: 30}: false,
	} {
		if got := Has(all, &decision.Outcome{DecisionID: string(id.Append(nil))}, 60_000); got != want {
			t.Errorf("got %v for %+v", got, id)
		}
	}
}

// A short outage does not cost a long reward window.
func TestHowFarAnOutageReachesBack(t *testing.T) {
	all := []Loss{{Through: 998_000, Started: 1_000_000, Outage: 10_000}}
	for _, c := range []struct {
		decided, window decision.Time
		want            bool
	}{{830_000, 900_000, false}, {840_000, 900_000, true}, {930_000, 60_000, false}, {940_000, 60_000, true}, {1_001_000, 60_000, false}} {
		for _, id := range []string{"own", string(decision.DecisionID{Seconds: uint32(c.decided / 1000)}.Append(nil))} {
			if got := Has(all, &decision.Outcome{DecisionID: id, Decided: c.decided}, c.window); got != c.want {
				t.Errorf("got %v for %s, %+v", got, id, c)
			}
		}
	}
}

// Answers follow a loss until a window and the time to retry after its report. A second report of it changes nothing.
func TestWhatFollowsALoss(t *testing.T) {
	const window = 10_000
	for reported, last := range map[decision.Time]decision.Time{0: 112_000, 150_000: 190_000} {
		s := New()
		s.add(Loss{Through: 100_000, Started: 120_000, Reported: reported}, LevelMembers)
		s.add(Loss{Through: 100_000, Started: 120_000, Reported: 200_000}, LevelMembers)
		for at, want := range map[decision.Time]bool{100_000: false, 100_001: true, last: true, last + 1: false} {
			if got := Follows(s.all, at, window); got != want {
				t.Errorf("got %v at %d for %+v", got, at, s.all)
			}
		}
	}
}

// What was restored can be used, and captured again.
func FuzzRestore(f *testing.F) {
	seed, err := json.Marshal([]Loss{{TenantID: "a"}, {TenantID: "b"}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(string(seed))
	f.Fuzz(func(t *testing.T, form string) {
		p := New()
		if p.Restore(form) != nil {
			return
		}
		p.Publish()
		New().Adopt(p, "b", LevelMembers)
		p.DropTenant("a")
		again, err := p.Capture()()
		if err := errors.Join(err, New().Restore(string(again))); err != nil {
			t.Error(err)
		}
	})
}

// A node crashed, and started with a clock that was a year ahead.
func TestALossOfAWrongClockHasNoLaterDecisions(t *testing.T) {
	const window, year = 60_000, 366 * 24 * 3600_000
	all := AsOf([]Loss{{Node: 1, Through: 100_000, Started: year, Reported: year}}, 1000_000)
	for second, want := range map[uint32]bool{90: true, 500: false} {
		o := decision.Outcome{DecisionID: string(decision.DecisionID{Node: 1, Seconds: second}.Append(nil))}
		if has, follows := Has(all, &o, window), Follows(all, decision.Time(second)*1000+20_000, window); has != want || follows != want {
			t.Errorf("second %d: got %v and %v, want %v", second, has, follows, want)
		}
	}
}

// Each tenant that moves in brings the losses of its old cluster.
func TestMovesPushOutNoLossOfTheCluster(t *testing.T) {
	old := New()
	for i := range 50 {
		old.add(Loss{Node: 1, Started: decision.Time(i)}, LevelMembers)
	}
	for level, want := range map[uint8]int{LevelMembers - 1: 1, LevelMembers: 2} {
		s := New()
		s.add(Loss{Node: 2}, level)
		for i := range 25 {
			s.Adopt(old, strconv.Itoa(i), level)
		}
		s.add(Loss{Node: 3}, level)
		if got := of(s.all, "resident"); len(got) != want || len(s.all) != maxLosses {
			t.Errorf("level %d: got %v of %d losses, want %d of %d", level, got, len(s.all), want, maxLosses)
		}
		if first := of(s.all, "0"); level == LevelMembers && !slices.ContainsFunc(first, func(l Loss) bool { return l.Started == 49 }) {
			t.Errorf("the first tenant has %v, want its latest loss", first)
		}
	}
}

func madeAt(second uint32) *decision.Outcome {
	return &decision.Outcome{DecisionID: string(decision.DecisionID{Node: 1, Seconds: second}.Append(nil))}
}

func TestALossOfAClockThatWasBehindHasItsDecisions(t *testing.T) {
	all := AsOf([]Loss{{Node: 1, Through: 1000_000, Started: 700_000}}, 2000_000)
	for second, want := range map[uint32]bool{900: false, 990: true, 1001: true, 1010: false} {
		if got := Has(all, madeAt(second), 60_000); got != want {
			t.Errorf("second %d: got %v", second, got)
		}
	}
}

func TestAWrongStartStaysCorrectedWhenItHasPassed(t *testing.T) {
	s := New()
	s.add(Loss{Node: 1, Through: 1000_000, Started: 5000_000}, LevelMembers)
	s.Publish()
	if len(s.Corrections(2, 1100_000))+len(s.Corrections(1, 900_000))+len(s.Corrections(1, 5000_000)) > 0 {
		t.Error("corrected by another node, by a clock from before the crash, or without a reason")
	}
	for _, l := range s.Corrections(1, 1100_000) {
		s.add(l, LevelMembers)
	}
	s.Publish()
	if again := s.Corrections(1, 1101_000); len(again) > 0 {
		t.Errorf("corrected again: %v", again)
	}
	if all := AsOf(s.Of(""), 6000_000); !Has(all, madeAt(990), 60_000) || Has(all, madeAt(3000), 60_000) {
		t.Errorf("got %+v", all)
	}
}
