package overload

import (
	"fmt"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/bench/results"
)

// The targets.
const (
	leastOffered = 0.9 // of what the plan asks for
	leastGoodput = 0.8 // of the capacity
	mostRecovery = 5 * time.Second
	mostGrowth   = 1.2 // of the memory, from the second third of the overload to the last
	// steadyAfter is how long a run must be to judge the growth: caches fill, and the log
	// grows until snapshots cut it.
	steadyAfter = 3 * time.Minute
)

func (m *measurement) report(plan Plan) *results.Report {
	r := &results.Report{
		Name: "overload: more outcomes than a node can record",
		Method: fmt.Sprintf("bulk requests of %d outcomes, three models learn, a full history of %d; capacity: %d connections in a closed loop; then %g times that is due for %v over %d connections; recovered: at the end of the first second with %g of the capacity and no refusal",
			bulkSize, plan.Rows, capacityConns, plan.Times, plan.For, plan.Clients, leastGoodput),
	}
	figure := func(name, unit string, v float64, met bool, target string) {
		r.Figures = append(r.Figures, results.Figure{Name: name, Unit: unit, Value: results.Summarize([]float64{v})})
		if !met {
			r.Faults = append(r.Faults, fmt.Sprintf("%s: got %.2f %s, want %s", name, v, unit, target))
		}
	}
	show := func(name, unit string, v float64) { figure(name, unit, v, true, "") }
	atLeast := func(name, unit string, v, least float64) {
		figure(name, unit, v, v >= least, fmt.Sprint("at least ", least))
	}
	atMost := func(name, unit string, v, most float64) {
		figure(name, unit, v, v <= most, fmt.Sprint("at most ", most))
	}
	show("capacity", "outcomes/s", m.before)
	show("capacity afterwards", "outcomes/s", m.after)
	atLeast("really offered", "× capacity", m.offered/m.before, leastOffered*plan.Times)
	atLeast("goodput", "× capacity", m.goodput/m.before, leastGoodput)
	show("goodput, by the later capacity", "×", m.goodput/m.after)
	atMost("neither recorded nor refused", "requests", float64(m.failed), 0)
	if m.failure != "" {
		r.Notes = append(r.Notes, "neither recorded nor refused: "+m.failure)
	}
	show("slowest answer", "s", m.slowest.Seconds())
	atMost("recovery", "s", m.recovery.Seconds(), mostRecovery.Seconds())
	third := len(m.memory) / 3
	if third == 0 {
		r.Notes = append(r.Notes, "the memory was not measured: that needs Linux")
		return r
	}
	show("own memory before", "MiB", m.memory[0])
	show("most own memory", "MiB", slices.Max(m.memory))
	show("mapped files, most in the second third", "MiB", slices.Max(m.mapped[third:2*third]))
	show("mapped files, most in the last third", "MiB", slices.Max(m.mapped[2*third:]))
	for i, part := range []string{"first", "second", "last"} { // the peaks alone do not say whether it rises
		show("own memory, median of the "+part+" third", "MiB", slices.Sorted(slices.Values(m.memory[i*third:][:third]))[third/2])
	}
	const name = "memory, last third to second"
	if growth := slices.Max(m.memory[2*third:]) / slices.Max(m.memory[third:2*third]); plan.For >= steadyAfter {
		atMost(name, "×", growth, mostGrowth)
	} else {
		show(name, "×", growth)
		r.Notes = append(r.Notes, fmt.Sprintf("a run of less than %v does not show whether the memory is bounded", steadyAfter))
	}
	return r
}
