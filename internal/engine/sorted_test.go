package engine

import (
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/machine"
)

func TestATrainingMixesATableThatIsSortedByAnAttribute(t *testing.T) {
	t.Parallel()
	n, at, table := fresh(t), int64(now()), make([]machine.OutcomeInput, 1<<15)
	for i := range table {
		table[i] = outcome([]string{"click", "dismiss"}[i%2], "c", "a")
		table[i].Attributes, table[i].At = number("age", float64(i/1000)), at
	}
	for some := range slices.Chunk(table, 1000) {
		n.record(some...)
	}
	m := n.model("m", decision.OnlineLearner)
	if rows, metrics := n.train(m.ID).SampleCount, must(n.Registry.Model(n.tenant, m.ID)).Metrics; rows != len(table) || !strings.Contains(string(metrics), "up to its end were learned in a random order") {
		t.Errorf("got %d rows and %s", rows, metrics)
	}
}
