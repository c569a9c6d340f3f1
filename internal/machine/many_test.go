package machine

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/testenv"
)

func allocationsOf(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.Mallocs - before.Mallocs)
}

// restoredBytes returns what the heap profile has of restored models. It leaves out what does not
// grow in step with them: buffers, goroutines, and the actor library's table.
func restoredBytes() (bytes int) {
	for range 3 { // pools are emptied, and the profile follows
		runtime.GC()
	}
	n, _ := runtime.MemProfile(nil, false)
	records := make([]runtime.MemProfileRecord, n+1000)
	n, _ = runtime.MemProfile(records, false)
	for _, r := range records[:n] {
		in := func(name string) bool {
			return slices.ContainsFunc(r.Stack(), func(pc uintptr) bool { return strings.Contains(runtime.FuncForPC(pc-1).Name(), name) })
		}
		if (in("catalogue.Restore") || in("restoreModel")) && !in("concurrent-map") && !in("runtime.newproc") {
			bytes += int(r.InUseBytes())
		}
	}
	return bytes
}

// The models are those of praetor-bench models. Allocations stand for the time of a start.
func TestWhatAnIdleBanditCosts(t *testing.T) {
	if testenv.Race {
		t.Skip("the race detector changes allocations")
	}
	const models = 390 // maps are as full as with 100 000
	var arms []string
	for i := range 10 {
		arms = append(arms, fmt.Sprintf(`"offer-%d":{"rate":0.1,"weight":%d}`, i, 10+i))
	}
	var creations []string
	for i := range models {
		f := fields(t, fmt.Sprint("bandit-", i), decision.ThompsonBandit, "config", `{"bootstrap":{`+strings.Join(arms, ",")+`}}`)
		creations = append(creations, encode(t, command.KindCreateModel, "t1", command.CreateModel{ID: fmt.Sprintf("model_%016d", i), Fields: f}))
	}
	l, restored := newLogless(t), newLogless(t)
	l.apply(encode(t, command.KindCreateTenant, "", command.CreateTenant{ID: "t1", Name: "t1"}))
	applying := allocationsOf(func() { l.apply(creations...) })
	// The first restore of a process fills caches, which would count as about 50 bytes of each model.
	if err := newLogless(t).m.Restore(l.snapshotOf()); err != nil {
		t.Fatal(err)
	}
	from := l.snapshotOf()
	restored.m.local.Recorder = monitor.NewRecorder(1024, monitor.DefaultWindow)
	before := restoredBytes()
	restoring := allocationsOf(func() {
		defer func(rate int) { runtime.MemProfileRate = rate }(runtime.MemProfileRate)
		runtime.MemProfileRate = 1
		if err := restored.m.Restore(from); err != nil {
			t.Fatal(err)
		}
	})
	if got := len(restored.m.Catalogue.AllModels()); got != models {
		t.Fatalf("got %d models, want %d", got, models)
	}
	check := func(what string, all, most int) {
		t.Logf("%s: %d", what, all/models)
		if all/models > most {
			t.Errorf("got %d %s for each model, want at most %d", all/models, what, most)
		}
	}
	check("bytes", restoredBytes()-before, 3980) // with room for the rest below the target of 4096
	check("allocations from the log", applying, 290)
	check("allocations from a snapshot", restoring, 135)
}
