package core

import (
	"context"
	"testing"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/machine"
)

// An older node would wait in vain for an index with the lead, which a tenant brought before the upgrade.
func TestIndexesHaveNoLeadWhileOlderBuildsMayRun(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := history.Open(t.TempDir(), history.DefaultOptions())
	must(err)
	c := &Core{Machine: machine.New(store, actors.NewSystem(zerolog.Nop(), nil), zerolog.Nop(), machine.Options{})}
	defer func() { must(c.Machine.Close()) }()
	cfg := cluster.DefaultConfig()
	cfg.NodeID, cfg.DataDir, cfg.Level, cfg.LevelOf = "n", t.TempDir(), command.Level, command.LevelOf
	c.Node, err = cluster.Open(cfg, c.Machine, zerolog.Nop())
	must(err)
	defer func() { must(c.Node.Close(context.Background())) }()

	leap, err := command.Encode(&command.Header{Kind: command.KindLeap}, command.Leap{By: 100})
	must(err)
	for _, step := range []struct {
		level uint8
		want  uint64
	}{{levelLead - 1, 0}, {levelLead, 200}} {
		leap[1] = step.level
		_, err := c.Node.Propose(t.Context(), leap)
		if must(err); c.Machine.Lead() == 0 || c.Lead() != step.want {
			t.Errorf("level %d: got a lead of %d, and %d in the log, want %d", step.level, c.Lead(), c.Machine.Lead(), step.want)
		}
	}
}
