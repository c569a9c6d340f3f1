package cluster

import (
	"strings"
	"testing"
)

// A build that does not know what the state was made with does not restore it: it
// would lose what it does not know.
func TestAnOlderBuildDoesNotRestoreANewerState(t *testing.T) {
	cfg := testConfig(t)
	cfg.Level, cfg.LevelOf = 3, func(b []byte) uint8 { return b[0] - '0' }
	n := open(t, cfg, &counter{})
	ready(t, n)
	propose(t, n, "1", "2")
	must(t, n.Snapshot(t.Context()))
	shut(t, n)
	cfg.Level = 2
	n = open(t, cfg, &counter{})
	ready(t, n)
	shut(t, n)

	cfg.Level = 3
	n = open(t, cfg, &counter{})
	ready(t, n)
	propose(t, n, "3")
	must(t, n.Snapshot(t.Context()))
	propose(t, n, "1")
	must(t, n.Snapshot(t.Context()))
	shut(t, n)
	cfg.Level = 2
	if _, err := Open(cfg, &counter{}, testLog(t)); err == nil || !strings.Contains(err.Error(), "the state needs level 3, this build has level 2") {
		t.Errorf("Open() = %v, want both levels", err)
	}
	cfg.Level = 3
	n = open(t, cfg, &counter{})
	ready(t, n)
	if got := n.Level(); got != 3 {
		t.Errorf("the state has level %d after a restart, want 3", got)
	}
	shut(t, n)
}
