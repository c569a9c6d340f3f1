package overload

import (
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/bench/generator"
)

func TestEachMissedTargetIsAFault(t *testing.T) {
	for want, spoil := range map[string]func(*measurement){
		"":               func(*measurement) {},
		"really offered": func(m *measurement) { m.offered = 200 },
		"goodput":        func(m *measurement) { m.goodput = 79 },
		"neither":        func(m *measurement) { m.failed = 1 },
		"recovery":       func(m *measurement) { m.recovery = 6 * time.Second },
		"memory":         func(m *measurement) { m.memory[2] = 300 },
	} {
		m := measurement{before: 100, offered: 1000, goodput: 80, recovery: time.Second, memory: []float64{100, 200, 210}, mapped: []float64{0, 40, 1300}}
		spoil(&m)
		got := m.report(Plan{For: 5 * time.Minute, Times: 10}).Faults
		if len(got) != min(len(want), 1) || !strings.HasPrefix(strings.Join(got, ""), want) {
			t.Errorf("got the faults %q, want %q", got, want)
		}
	}
}

func TestRecoveryCountsFromAnEarlyEnd(t *testing.T) {
	m := measurement{before: -1} // any rate is enough
	m.awaitRecovery(t.Context(), &generator.Load{}, time.Now().Add(time.Hour))
	if m.recovery < 0 {
		t.Errorf("got a recovery of %v, want at least 0", m.recovery)
	}
}
