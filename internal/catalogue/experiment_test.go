package catalogue

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/guard"
)

// experimental is a catalogue with a tenant t and models m0 to m3 of one family.
func experimental(t testing.TB) *Catalogue {
	t.Helper()
	c := New()
	if _, err := c.CreateTenant("t", "t", 1, 0); err != nil {
		t.Fatal(err)
	}
	for i := range 4 {
		key, kind, family := fmt.Sprint("m", i), decision.Scorecard, "f"
		if _, err := c.CreateModel("t", key, &ModelFields{Key: &key, Name: &key, ModelType: &kind, Family: &family}, 1); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// life is a random life of experiments: the same seed gives the same one.
func life(c *Catalogue, seed uint64, from, to int) {
	c.settings.Level = levelRecount - uint8(seed%2)
	for i := from; i < to; i++ {
		rng := rand.New(rand.NewPCG(seed, uint64(i)))
		at := decision.Time(1000 + int64(i)*int64(sticky)/40)
		id := fmt.Sprint("x", rng.IntN(3))
		switch rng.IntN(12) {
		case 0:
			d, err := experiment.Read(json.RawMessage(fmt.Sprintf(
				`{"key":%q,"name":"n","championModelId":"m%d","trafficSplit":{"championPct":40},"challengers":[{"modelId":"m%d","trafficPct":60}]}`, id, rng.IntN(2), 2+rng.IntN(2))))
			if err == nil {
				_, _ = c.CreateExperiment("t", id, &d, 0, at)
			}
		case 1:
			statuses := []string{"active", "active", "active", "paused", "completed", "archived"}
			_, _ = c.UpdateExperiment("t", id, json.RawMessage(fmt.Sprintf(`{"status":%q}`, statuses[rng.IntN(len(statuses))])), at)
		case 2:
			share := rng.IntN(101)
			_, _ = c.UpdateExperiment("t", id, json.RawMessage(fmt.Sprintf(
				`{"trafficSplit":{"championPct":%d},"holdoutPercent":%d,"challengers":[{"modelId":"m%d","trafficPct":%d}]}`, share, rng.IntN(30), 2+rng.IntN(2), 100-share)), at)
		case 3:
			if rng.IntN(8) == 0 {
				_ = c.DeleteExperiment("t", id)
			}
		case 4, 5, 6:
			hashes := make([]uint64, 50)
			for j := range hashes {
				hashes[j] = uint64(rng.IntN(5000)) + 1
			}
			slices.Sort(hashes)
			c.AssignCustomers("t", id, uint64(1+rng.IntN(4)), slices.Compact(hashes), at)
		case 7:
			tr := &Transition{To: statuses[rng.IntN(len(statuses))], Thresholds: guard.DefaultThresholds()}
			_, _ = c.Transition("t", fmt.Sprint("m", rng.IntN(4)), tr, at)
			c.EndExperiments("t", at)
		default:
			o := &decision.Outcome{CustomerID: fmt.Sprint(rng.IntN(500)), At: int64(at), Class: decision.Classification(rng.IntN(3))}
			if rng.IntN(2) == 0 {
				o.ModelID = fmt.Sprint("m", rng.IntN(5))
			}
			c.CountOutcome("t", o, decision.Time(rng.IntN(2)*60_000), at)
		}
	}
}

func experimentsOf(t testing.TB, c *Catalogue) (full, digest string) {
	t.Helper()
	a, err := c.CaptureExperiments().Append(nil)
	b, err2 := c.CaptureExperiments().AppendDigest(nil)
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	return string(a), string(b)
}

func reopened(t testing.TB, c *Catalogue) *Catalogue {
	t.Helper()
	captured := c.Capture()
	registry, err := captured.encoded()
	if err != nil {
		t.Fatal(err)
	}
	experiments, _ := experimentsOf(t, c)
	again, err := Restore(registry)
	if err == nil {
		err = again.RestoreExperiments(experiments)
	}
	if err != nil {
		t.Fatalf("restore: %v", err)
	}
	return again
}

// The same log gives the same state, also with a snapshot in between; and the
// results are those of the state.
func TestExperimentsAreDeterministic(t *testing.T) {
	const steps = 600
	ended, kept := 0, 0
	for seed := range uint64(20) {
		one, two := experimental(t), experimental(t)
		life(one, seed, 0, steps)
		cut := int(seed) * steps / 20
		life(two, seed, 0, cut)
		two = reopened(t, two)
		life(two, seed, cut, steps)
		a, digestA := experimentsOf(t, one)
		b, digestB := experimentsOf(t, two)
		if a != b || digestA != digestB {
			t.Fatalf("seed %d: with a snapshot at %d of %d steps the state is another", seed, cut, steps)
		}
		for i := range 3 {
			at := decision.Time(1000 + steps*int64(sticky)/40)
			x, ra, err := one.Results("t", fmt.Sprint("x", i), at)
			_, rb, err2 := two.Results("t", fmt.Sprint("x", i), at)
			if (err == nil) != (err2 == nil) || fmt.Sprintf("%+v", ra.SRM) != fmt.Sprintf("%+v", rb.SRM) {
				t.Fatalf("seed %d: results %+v, %v and %+v, %v", seed, ra, err, rb, err2)
			}
			if err == nil && x.EndReason == EndChampionChanged {
				ended++
			}
		}
		kept += one.ExperimentTotals().Sticky
	}
	if ended == 0 || kept == 0 {
		t.Errorf("%d experiments ended with their champion, %d customers were kept: the lives are too dull to tell", ended, kept)
	}
}

// The assignments of a plan that went through a snapshot are the same.
func TestRestoredPlansAssignAlike(t *testing.T) {
	c := experimental(t)
	d, err := experiment.Read(json.RawMessage(`{"key":"k","name":"n","status":"active","championModelId":"m0","trafficSplit":{"championPct":90},"challengers":[{"modelId":"m1","trafficPct":10}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateExperiment("t", "x", &d, 0, 1000); err != nil {
		t.Fatal(err)
	}
	plan := func(c *Catalogue) (p *experiment.Plan) {
		c.EachActive(func(x ActiveExperiment) { p = x.Plan })
		return p
	}
	var hashes []uint64
	for i := range 1000 {
		hashes = append(hashes, plan(c).Assign(fmt.Sprint(i), 2000).Hash)
	}
	slices.Sort(hashes)
	c.AssignCustomers("t", "x", 1, hashes, 2000)
	if _, err := c.UpdateExperiment("t", "x", json.RawMessage(`{"trafficSplit":{"championPct":10},"challengers":[{"modelId":"m1","trafficPct":90}]}`), 3000); err != nil {
		t.Fatal(err)
	}
	again, kept := reopened(t, c), 0
	for i := range 2000 {
		a, b := plan(c).Assign(fmt.Sprint(i), 4000), plan(again).Assign(fmt.Sprint(i), 4000)
		if a.Variant.Name != b.Variant.Name || a.Sticky != b.Sticky || i >= 1000 && a.Sticky {
			t.Fatalf("customer %d: %+v, restored %+v", i, a, b)
		}
		if a.Sticky {
			kept++
		}
	}
	if kept < 700 || kept > 900 {
		t.Errorf("%d customers keep their variant, want about 800", kept)
	}
}

func TestDamagedExperimentsAreRefused(t *testing.T) {
	c := experimental(t)
	life(c, 3, 0, 300)
	whole, _ := experimentsOf(t, c)
	if err := experimental(t).RestoreExperiments(whole); err != nil {
		t.Fatal(err)
	}
	for name, s := range map[string]string{
		"another version": "\x09" + whole[1:], "cut off": whole[:len(whole)/2], "more behind": whole + "x", "twice": "\x01\x02" + whole[2:] + whole[2:],
	} {
		if experimental(t).RestoreExperiments(s) == nil {
			t.Errorf("%s: was accepted", name)
		}
	}
	if New().RestoreExperiments(whole) == nil {
		t.Error("without their tenant: was accepted")
	}
}

func FuzzRestoreExperiments(f *testing.F) {
	c := experimental(f)
	life(c, 3, 0, 40)
	whole, _ := experimentsOf(f, c)
	f.Add(whole)
	f.Add("\x01\x00")
	f.Fuzz(func(t *testing.T, s string) {
		c := experimental(t)
		if c.RestoreExperiments(s) != nil {
			return
		}
		for _, id := range c.RunningExperiments("t") {
			_, _, _ = c.Results("t", id, 1<<40)
		}
	})
}

// A decision that nobody answered is a sample without success, an impression is none.
func TestSilenceIsASample(t *testing.T) {
	c := experimental(t)
	d, err := experiment.Read(json.RawMessage(`{"key":"x","name":"n","status":"active","championModelId":"m0","trafficSplit":{"championPct":50},"challengers":[{"modelId":"m1","trafficPct":50}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateExperiment("t", "x", &d, 0, 1); err != nil {
		t.Fatal(err)
	}
	for _, o := range []decision.Outcome{
		{Type: "click", Class: decision.Positive}, {Type: decision.NoResponse}, {Type: decision.NoResponse}, {Type: "impression"},
	} {
		o.ModelID, o.CustomerID, o.At = "m1", "c", 2
		c.CountOutcome("t", &o, 0, 2)
	}
	_, r, err := c.Results("t", "x", 3)
	if err != nil {
		t.Fatal(err)
	}
	if v := r.Variants[1]; v.ModelID != "m1" || v.Samples != 3 || v.Positives != 1 {
		t.Errorf("got %+v, want 3 samples, 1 positive", v)
	}
}

// All customers also get direct scores of the champion, and accept them.
func TestOutcomesThatNameAModelCountByAssignment(t *testing.T) {
	const customers, created = 400, 5000
	f := func(name string, level uint8, met bool, at int64, even bool) {
		t.Helper()
		c, d := experimental(t), experiment.Between("m0", "m1")
		c.settings.Level = level
		d.Key, d.Name, d.Status = "e", "e", experiment.StatusActive
		if _, err := c.CreateExperiment("t", "x", &d, 1000, created); err != nil {
			t.Fatal(err)
		}
		want := map[string]uint64{}
		for i := range customers {
			o := decision.Outcome{CustomerID: strconv.Itoa(i), ModelID: "m0", At: at, Class: decision.Positive}
			plan := c.tenants["t"].experiments["x"].plan
			a := plan.Assign(o.CustomerID, at)
			if met {
				c.AssignCustomers("t", "x", 1, []uint64{a.Hash}, created)
			}
			if c.CountOutcome("t", &o, 0, 2*created); even {
				o.ModelID = plan.Variants[a.Index].ModelID
			}
			want[o.ModelID]++
		}
		_, r := winnerOf(t, c)
		for _, v := range r.Variants {
			if v.Samples != want[v.ModelID] {
				t.Errorf("%s: %s has %d samples, want %d", name, v.Variant, v.Samples, want[v.ModelID])
			}
		}
	}
	f("its customers", 13, true, created, true)
	f("not met", 13, false, created, false)
	f("of the earlier system", 13, true, created-1, false)
	f("older log", 12, true, created, false)
}

// An experiment has its customers until it is deleted.
func TestTheCustomersOfAnEndedExperimentCountAsMemory(t *testing.T) {
	c := experimental(t)
	d := experiment.Between("m0", "m1")
	d.Status = experiment.StatusActive
	d.Key, d.Name = "x", "x"
	if _, err := c.CreateExperiment("t", "x", &d, 0, 1); err != nil {
		t.Fatal(err)
	}
	c.AssignCustomers("t", "x", 1, []uint64{1, 2, 3}, 2)
	if _, err := c.UpdateExperiment("t", "x", json.RawMessage(`{"status":"completed"}`), 3); err != nil {
		t.Fatal(err)
	}
	if got := c.ExperimentTotals(); got.ByTenant["t"] != 3 || got.Customers != 0 {
		t.Errorf("got %+v, want 3 customers of the tenant, and none in running experiments", got)
	}
}
