package catalogue

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/praetor-engine/praetor/internal/decision"
)

func text(s string) *string { return &s }

func newTenant(t testing.TB, c *Catalogue, id string) Tenant {
	t.Helper()
	made, err := c.CreateTenant(id, "name of "+id, 1, 0)
	if err != nil {
		t.Fatalf("CreateTenant() = %v", err)
	}
	return made
}

func newModel(t testing.TB, c *Catalogue, tenant, id string) *ModelRecord {
	t.Helper()
	kind := decision.EpsilonGreedy
	m, err := c.CreateModel(tenant, id, &ModelFields{Key: text("key of " + id), Name: text(id), ModelType: &kind}, 1)
	if err != nil {
		t.Fatalf("CreateModel() = %v", err)
	}
	return m
}

// A client that follows cursors sees every entity that is there from its first
// to its last page once, whatever is inserted and deleted meanwhile.
func TestCursorsStayValid(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := New()
		_, _ = c.CreateTenant("t", "t", 1, 0)
		n := 0
		insert := func() {
			n++
			_, _ = c.CreateKey("t", Key{ID: fmt.Sprintf("k%d", n)}, KeyHash{byte(n)}, 1)
		}
		for range rapid.IntRange(0, 20).Draw(t, "keys") {
			insert()
		}
		present := map[string]bool{} // from the beginning to the end
		for id := range c.tenants["t"].keys {
			present[id] = true
		}
		limit := rapid.IntRange(1, 7).Draw(t, "limit")
		var after uint64
		seen := map[string]bool{}
		for {
			items, sequences, total, err := c.Keys("t", after, limit)
			if err != nil || total != len(c.tenants["t"].keys) {
				t.Fatalf("Keys() = total %d, %v, want %d", total, err, len(c.tenants["t"].keys))
			}
			for i, k := range items {
				if seen[k.ID] {
					t.Fatalf("key %s on two pages", k.ID)
				}
				if after != 0 && sequences[i] >= after {
					t.Fatalf("key %s has sequence %d, want one under %d", k.ID, sequences[i], after)
				}
				seen[k.ID] = true
				after = sequences[i]
			}
			if len(items) < limit {
				break
			}
			for range rapid.IntRange(0, 3).Draw(t, "inserts") {
				insert()
			}
			if id := fmt.Sprintf("k%d", rapid.IntRange(1, 30).Draw(t, "delete")); c.RevokeKey("t", id) == nil {
				delete(present, id)
			}
		}
		for id := range present {
			if !seen[id] {
				t.Fatalf("key %s was there all the time and on no page", id)
			}
		}
	})
}

func TestHistoriesAreBounded(t *testing.T) {
	c := New()
	newTenant(t, c, "t")
	newModel(t, c, "t", "m")
	const trainings = MaxVersions + 20
	for i := range trainings {
		metrics := json.RawMessage(`{"auc":0.` + strconv.Itoa(i) + `}`)
		m, err := c.InstallTraining("t", "m", uint64(i+1), metrics, 50, 1)
		if err != nil {
			t.Fatalf("InstallTraining() = %v", err)
		}
		if !m.HasVersion(m.Version) {
			t.Fatalf("version %d has no entry", m.Version)
		}
	}
	m, _ := c.Model("t", "m")
	if got, want := m.Version, uint64(trainings+1); got != want {
		t.Errorf("version = %d, want %d", got, want)
	}
	if got := len(m.Versions); got != MaxVersions {
		t.Errorf("%d versions, want %d", got, MaxVersions)
	}
	if got := len(m.MetricsHistory); got != MaxMetricsHistory {
		t.Errorf("%d entries of metricsHistory, want %d", got, MaxMetricsHistory)
	}
	if first, last := m.Versions[0].Version, m.Versions[MaxVersions-1].Version; last != m.Version || first != m.Version-MaxVersions+1 {
		t.Errorf("versions %d to %d, want the newest, up to %d", first, last, m.Version)
	}
	if _, err := c.RestoreVersion("t", "m", 1, 2); decision.KindOf(err) != decision.KindNotFound {
		t.Errorf("restoring a version that is gone = %v, want not found", err)
	}
	if !strings.Contains(string(m.MetricsHistory[MaxMetricsHistory-1]), `"version":521`) {
		t.Errorf("last entry of metricsHistory = %s, want version 521", m.MetricsHistory[MaxMetricsHistory-1])
	}
}

// What a reader was given never changes.
func TestEntitiesAreImmutable(t *testing.T) {
	c := New()
	newTenant(t, c, "t")
	m := newModel(t, c, "t", "m")
	_, _ = c.InstallTraining("t", "m", 1, json.RawMessage(`{}`), 50, 2)
	held, _ := c.Model("t", "m")
	before := fmt.Sprintf("%+v", *held)
	_, _ = c.UpdateModel("t", "m", &ModelFields{Name: text("other"), Family: text("other")}, "me", false, 3)
	_, _ = c.InstallTraining("t", "m", held.Revision, json.RawMessage(`{}`), 60, 4)
	_, _ = c.ResetLearning("t", "m", 5)
	if got := fmt.Sprintf("%+v", *held); got != before {
		t.Errorf("the model held = %s, want %s", got, before)
	}
	if m.Version != 1 || len(m.Versions) != 0 {
		t.Errorf("the model as created has version %d and %d entries, want 1 and 0", m.Version, len(m.Versions))
	}
}

func TestSystemOutcomeTypes(t *testing.T) {
	c := New()
	newTenant(t, c, "t")
	for class, keys := range map[decision.Classification]string{
		decision.Positive: "click accept convert conversion requested_info share save",
		decision.Negative: "dismiss not_interested opt_out complaint",
		decision.Neutral:  "impression not_presented expired deferred defer no_response",
	} {
		for _, key := range strings.Fields(keys) {
			got, impression, ok := c.ResolveOutcome("t", key)
			if !ok || got != class || impression != (key == "impression") {
				t.Errorf("ResolveOutcome(%s) = %v, %v, %v, want %v", key, got, impression, ok, class)
			}
			if err := c.DeleteOutcomeType("t", key); decision.KindOf(err) != decision.KindConflict {
				t.Errorf("DeleteOutcomeType(%s) = %v, want a conflict", key, err)
			}
		}
	}
	if _, _, total, _ := c.OutcomeTypes("t", 0, 100); total != 17 {
		t.Errorf("%d outcome types, want 17", total)
	}
	if _, _, ok := c.ResolveOutcome("other", "click"); ok {
		t.Error("an outcome type of a tenant that does not exist resolves")
	}
}

// A registry that contradicts itself is refused: with two champions in a family
// no later rule would hold.
func TestRestoreRefusesContradictions(t *testing.T) {
	c := New()
	newTenant(t, c, "t")
	newModel(t, c, "t", "m1")
	newModel(t, c, "t", "m2")
	newModel(t, c, "t", "m3")
	for _, id := range []string{"m1", "m2"} {
		_, _ = c.UpdateModel("t", id, &ModelFields{Family: text("f")}, "me", false, 2)
		stand(t, c, id, decision.RegistryChallenger)
		stand(t, c, id, decision.RegistryChampion)
	}
	good, err := c.Capture().encoded()
	if err != nil {
		t.Fatal(err)
	}
	if back, err := Restore(good); err != nil || back.tenants["t"].champion("f") != "m2" {
		t.Fatalf("Restore() with one champion = %v", err)
	}
	before := regexp.MustCompile(`,"families":\[.*$`).ReplaceAll(good, []byte("}]}")) // as written before families were
	if back, err := Restore(before); err != nil || back.tenants["t"].champion("f") != "m2" || len(before) == len(good) {
		t.Fatalf("Restore() without families = %v", err)
	}
	for name, registry := range map[string][]byte{
		"two champions":             bytes.ReplaceAll(bytes.ReplaceAll(good, []byte(`"registryStatus":"challenger"`), []byte(`"registryStatus":"champion"`)), []byte("challenger"), []byte("champion")),
		"one family twice":          bytes.ReplaceAll(good, []byte(`"name":"m3","sequence"`), []byte(`"name":"f","sequence"`)),
		"a family without a member": bytes.ReplaceAll(good, []byte(`"name":"m3","sequence"`), []byte(`"name":"m4","sequence"`)),
		"one model key":             bytes.ReplaceAll(good, []byte("key of m2"), []byte("key of m1")),
		"one model id":              bytes.ReplaceAll(good, []byte(`"id":"m2"`), []byte(`"id":"m1"`)),
		"not JSON":                  good[:len(good)/2],
		"another's JSON":            []byte(`{"tenants":{}}`),
	} {
		if bytes.Equal(registry, good) {
			t.Fatalf("%s: nothing is damaged", name)
		}
		if _, err := Restore(registry); err == nil {
			t.Errorf("%s: Restore() succeeded", name)
		}
	}
}

func FuzzRestore(f *testing.F) {
	c := New()
	newTenant(f, c, "t")
	newModel(f, c, "t", "m")
	_, _ = c.CreateKey("t", Key{ID: "k", Role: "admin"}, KeyHash{1}, 1)
	_, _ = c.InstallTraining("t", "m", 1, json.RawMessage(`{"auc":0.5}`), 50, 2)
	_, _ = c.CountRegistryRequest("t", 3)
	stand(f, c, "m", decision.RegistryChallenger)
	stand(f, c, "m", decision.RegistryChampion)
	registry, err := c.Capture().encoded()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(registry)
	f.Add([]byte("{}"))
	f.Add([]byte(`{"tenants":[{"id":"a"},{"id":"a"}]}`))
	f.Fuzz(func(t *testing.T, registry []byte) {
		c, err := Restore(registry)
		if err != nil {
			return
		}
		// What can be read can be written, and then reads the same.
		want := encoded(t, c)
		if got := encoded(t, restored(t, c)); got != want {
			t.Errorf("after a round trip:\n got %q\nwant %q", got, want)
		}
	})
}

func TestModelsAreBounded(t *testing.T) {
	c := New()
	newTenant(t, c, "t")
	newTenant(t, c, "other")
	if got := c.settings.maxModels(); got != DefaultMaxModels {
		t.Errorf("%d models are allowed by default, want %d", got, DefaultMaxModels)
	}
	c.settings.MaxModels = 3
	for i := range 3 {
		newModel(t, c, "t", fmt.Sprint("m", i))
	}
	kind := decision.EpsilonGreedy
	more := ModelFields{Key: text("more"), Name: text("more"), ModelType: &kind}
	var e *decision.Error
	if _, err := c.CreateModel("t", "more", &more, 1); !errors.As(err, &e) || e.Kind != decision.KindUnprocessable || e.Reason != "too_many_models" {
		t.Errorf("got %v, want unprocessable, too_many_models", err)
	}
	newModel(t, c, "other", "m")
	if _, err := c.DeleteModel("t", "m0", "tests", 1); err != nil {
		t.Fatal(err)
	}
	newModel(t, c, "t", "more")
}

// The time goes with the tenant into a snapshot and into another cell. A tenant that comes back to a
// cell was deleted there itself, and keeps its files.
func TestFormerDeletedAt(t *testing.T) {
	with := func(level uint8, former decision.Time) *Catalogue {
		c := New()
		c.SetSettings(Settings{Level: level})
		if _, err := c.CreateTenant("t", "t", 9, former); err != nil {
			t.Fatal(err)
		}
		return c
	}
	for level, want := range map[uint8]decision.Time{LevelFormer - 1: 0, LevelFormer: 5} {
		form, err := with(level, 5).Capture().encoded()
		if err != nil {
			t.Fatal(err)
		}
		restored, err := Restore(form)
		if err != nil {
			t.Fatal(err)
		}
		if got := with(LevelFormer, 7).Adopt(restored, "t", Move{}).FormerDeletedAt; got != want {
			t.Errorf("made at level %d: got %d, want %d", level, got, want)
		}
	}
}

func TestKeysAreBounded(t *testing.T) {
	c := New()
	newTenant(t, c, "t")
	if _, err := c.CreateSandbox("s", "s", Sandbox{SandboxOf: "t"}, 1); err != nil {
		t.Fatal(err)
	}
	for tenant, most := range map[string]int{"t": maxKeys, "s": maxSandboxKeys} {
		create := func(i int) error {
			_, err := c.CreateKey(tenant, Key{ID: strconv.Itoa(i)}, KeyHash{}, 1)
			return err
		}
		c.SetSettings(Settings{Level: levelMaxKeys})
		for i := range most {
			if err := create(i); err != nil {
				t.Fatal(err)
			}
		}
		if err := create(most); decision.KindOf(err) != decision.KindConflict {
			t.Errorf("%s: one key too many: %v, want a conflict", tenant, err)
		}
		if err := errors.Join(c.RevokeKey(tenant, "0"), create(most)); err != nil {
			t.Errorf("%s: in place of a revoked key: %v", tenant, err)
		}
		c.SetSettings(Settings{Level: levelMaxKeys - 1})
		if err := create(most + 1); err != nil {
			t.Errorf("%s: an older log has no bound, got %v", tenant, err)
		}
	}
}

func (c *Capture) encoded() ([]byte, error) {
	var b bytes.Buffer
	err := c.Encode(&b)
	return b.Bytes(), err
}
