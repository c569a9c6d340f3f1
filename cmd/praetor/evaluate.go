package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/evaluate"
	"github.com/praetor-engine/praetor/internal/evaluate/logged"
	"github.com/praetor-engine/praetor/internal/evaluate/offline"
)

type evaluateCommand struct {
	connection `embed:""`
	Log        []string `required:"" type:"path" placeholder:"DIR|FILE,…" help:"Files of logged decisions, or directories with them: those of all nodes."`

	Model         string `xor:"policy" required:"" placeholder:"ID|KEY[@VERSION]" help:"The model to evaluate, from a running engine; as it is now, or a version of it."`
	Export        string `xor:"policy" required:"" type:"existingfile" placeholder:"FILE" help:"The model to evaluate, from a file that models export wrote."`
	ExportVersion uint64 `placeholder:"N" help:"The version in that file; what the model had learned when it was exported unless given."`

	Estimator []string          `enum:"all,replay,ips,snips,dr" default:"all" help:"replay, ips, snips, dr or all (${default})."`
	Reward    map[string]string `mapsep:"," placeholder:"OUTCOME=N|value,…" help:"What outcomes are worth: a number, or value for the conversionValue; 1 for positive ones unless given."`

	LoggedModel string        `placeholder:"ID|KEY" help:"Only decisions of this model."`
	Family      string        `help:"Only decisions of this family's models."`
	Since       time.Time     `format:"2006-01-02T15:04:05Z07:00" placeholder:"TIME" help:"Only decisions from then on, such as 2026-03-14T00:00:00Z."`
	Until       time.Time     `format:"2006-01-02T15:04:05Z07:00" placeholder:"TIME" help:"Only decisions before then."`
	Window      time.Duration `placeholder:"D" help:"How long after its decision an outcome counts; always unless given."`
	Mature      time.Duration `placeholder:"D" help:"Only decisions at least this much older than the newest record."`
	Answered    bool          `help:"Leave out decisions without an outcome, instead of counting them as worth 0."`
	Max         int           `default:"1000000" placeholder:"N" help:"Decisions at most (${default})."`
}

func (c *evaluateCommand) Run(ctx context.Context, env *environment) error {
	rewards, err := logged.ParseRewards(c.Reward)
	if err != nil {
		return fmt.Errorf("--reward: %w", err)
	}
	model, err := c.policy(ctx)
	if err != nil {
		return err
	}
	out, err := offline.Evaluate(ctx, &model, c.Log, logged.Options{
		Model: c.LoggedModel, Family: c.Family, Since: timeOf(c.Since), Until: timeOf(c.Until),
		Window: c.Window, Mature: c.Mature, Answered: c.Answered, Rewards: rewards, Max: c.Max,
	}, c.estimators())
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, out)
	}
	return out.Print(env.out, printTable)
}

func timeOf(t time.Time) decision.Time {
	if t.IsZero() {
		return 0
	}
	return decision.TimeOf(t)
}

func (c *evaluateCommand) estimators() []string {
	for _, name := range c.Estimator {
		if name == "all" {
			return evaluate.Estimators
		}
	}
	return append([]string{evaluate.Logged}, c.Estimator...)
}

// policy reads the model from the file or the engine.
func (c *evaluateCommand) policy(ctx context.Context) (registry.Offline, error) {
	if c.Export != "" {
		export, err := os.ReadFile(c.Export)
		if err != nil {
			return registry.Offline{}, err
		}
		model, err := registry.ReadOffline(export, c.ExportVersion)
		if err != nil {
			err = fmt.Errorf("%s: %w", c.Export, err)
		}
		return model, err
	}
	name, version := c.Model, uint64(0)
	if before, after, ok := strings.Cut(c.Model, "@"); ok {
		v, err := strconv.ParseUint(after, 10, 64)
		if err != nil || v == 0 {
			return registry.Offline{}, fmt.Errorf("--model: must have a version from 1 on behind the @, got %q", after)
		}
		name, version = before, v
	}
	node, ctx, done, err := c.open(ctx, c.ProvideClient)
	if err != nil {
		return registry.Offline{}, err
	}
	defer done()
	m, err := findModel(ctx, node, name, false)
	if err != nil {
		return registry.Offline{}, err
	}
	export, err := node.Models.Export(ctx, m.ID, api.FormatPraetor, client.OnlyVersion(version))
	if err != nil {
		return registry.Offline{}, err
	}
	return registry.ReadOffline(export, version)
}
