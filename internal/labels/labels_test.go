package labels

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

var (
	impression = decision.OutcomeKind{Type: "impression"}
	click      = decision.OutcomeKind{Type: "click", Class: decision.Positive}
	dismiss    = decision.OutcomeKind{Type: "dismiss", Class: decision.Negative}
)

func TestAddReturnsWhatCameBefore(t *testing.T) {
	m := New()
	for i, c := range []struct {
		tenant uint32
		id     string
		kind   decision.OutcomeKind
		want   []decision.OutcomeKind
	}{
		{1, "d1", impression, nil},
		{1, "d1", click, []decision.OutcomeKind{impression}},
		{1, "d2", click, nil},
		{2, "d1", click, nil},
		{1, "d1", click, []decision.OutcomeKind{impression, click}},
		{1, "d1", dismiss, []decision.OutcomeKind{impression, click}},
		{1, "d2", dismiss, []decision.OutcomeKind{click}},
	} {
		if got := m.add(c.tenant, c.id, c.kind, 1000); !slices.Equal(got, c.want) {
			t.Errorf("%d: Add(%d, %s, %s) = %v, want %v", i, c.tenant, c.id, c.kind.Type, got, c.want)
		}
	}
	m.DropTenant(1)
	if got := m.add(1, "d1", click, 1000); got != nil {
		t.Errorf("a new tenant of the same number has %v", got)
	}
}

func TestDecisionsAreForgotten(t *testing.T) {
	m := New()
	m.add(1, "old", click, 1)
	if got := m.add(1, "old", click, Lifetime); len(got) != 1 {
		t.Errorf("within the lifetime: %v, want the click", got)
	}
	if got := m.add(1, "old", click, Lifetime+1); got != nil {
		t.Errorf("after the lifetime: %v, want nothing", got)
	}
	m.max = 100
	for i := range 250 {
		m.add(2, fmt.Sprint(i), click, 1)
	}
	if got := m.add(2, "149", click, 1); got != nil { // it is forgotten, and takes the place of 150
		t.Errorf("the oldest decisions are remembered beyond the bound: %v", got)
	}
	if got := m.add(2, "151", click, 1); len(got) != 1 {
		t.Errorf("a decision within the bound is forgotten")
	}
	if got, want := m.Stats(), (Stats{Decisions: 101, Evicted: 151}); got != want {
		t.Errorf("stats are %+v, want %+v", got, want)
	}
}

// A memory that was captured and restored anywhere goes on like the one that was not.
func TestRestoreGoesOn(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	kinds := make([]decision.OutcomeKind, 70) // more than can be told apart
	for i := range kinds {
		kinds[i] = decision.OutcomeKind{Type: fmt.Sprint("type-", i), Class: decision.Classification(i % 3)}
	}
	m, at := New(), decision.Time(1_700_000_000_000)
	m.max = 500
	restored := m
	for i := range 20_000 {
		at += decision.Time(rng.IntN(100_000))
		tenant, id, kind := uint32(rng.IntN(3)), fmt.Sprint(rng.IntN(2000)), kinds[rng.IntN(len(kinds))]
		if a, b := m.add(tenant, id, kind, at), restored.add(tenant, id, kind, at); i > 0 && restored != m && !slices.Equal(a, b) {
			t.Fatalf("outcome %d: the restored memory says %v, the other %v", i, b, a)
		}
		if !slices.Equal(m.Digest(nil), restored.Digest(nil)) {
			t.Fatalf("outcome %d: the restored memory has another digest", i)
		}
		if i%1999 == 0 {
			form := string(m.Capture().Append(nil))
			var err error
			if restored, err = Restore(form); err != nil {
				t.Fatal(err)
			}
			restored.max = 500
			if again := string(restored.Capture().Append(nil)); again != form {
				t.Fatalf("outcome %d: the restored memory has another form", i)
			}
		}
	}
	if m.Stats().Decisions != restored.Stats().Decisions || m.Stats().Evicted == 0 {
		t.Errorf("stats are %+v and %+v", m.Stats(), restored.Stats())
	}
}

func FuzzRestore(f *testing.F) {
	m := New()
	m.add(1, "a", click, 5)
	m.add(1, "b", dismiss, 6)
	f.Add(string(m.Capture().Append(nil)))
	f.Fuzz(func(t *testing.T, s string) {
		if m, err := Restore(s); err == nil {
			m.add(1, "a", click, 7)
		}
	})
}

func (m *Memory) add(tenant uint32, id string, kind decision.OutcomeKind, at decision.Time) []decision.OutcomeKind {
	return m.Add(tenant, &decision.Outcome{DecisionID: id, Family: "f", Type: kind.Type, Class: kind.Class}, at, Level)
}

func TestFamiliesHaveTheirOwnLabelsFromLevelOn(t *testing.T) {
	for _, c := range []struct {
		level, version uint8
		earlier        []int
	}{{Level - 1, plainVersion, []int{0, 1, 2, 3, 4, 5}}, {Level, extraVersion, []int{0, 1, 0, 2, 1, 3}}} {
		m := New()
		var got []int
		for i, family := range []string{"", "a", "b", "a", "b", ""} {
			o := decision.Outcome{DecisionID: "d", Family: family, Type: fmt.Sprint(i), Class: decision.Positive}
			got = append(got, len(m.Add(1, &o, 1, c.level)))
		}
		if version := m.Capture().Append(nil)[0]; !slices.Equal(got, c.earlier) || version != c.version {
			t.Errorf("got %v earlier outcomes and version %d, want %+v", got, version, c)
		}
	}
}
