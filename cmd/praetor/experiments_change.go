package main

import (
	"maps"
	"math"
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type experimentsCreate struct {
	connection  `embed:""`
	Experiment  string             `arg:"" name:"key" help:"The experiment's key: unique in the tenant, assignments come from it."`
	Name        string             `help:"Its name; the key if not given."`
	Champion    string             `required:"" placeholder:"MODEL" help:"The id or key of the model that the others are compared with."`
	Challenger  map[string]float64 `required:"" placeholder:"MODEL=PCT" help:"A challenger's id or key and its share of the customers in percent; the rest is the champion's. May be repeated; buckets are dealt in the order of the names."`
	Holdout     float64            `placeholder:"PCT" help:"Of all customers, how many percent get the champion as a group of their own."`
	AutoPromote bool               `help:"Promote the winner, through the registry's guard."`
	Start       bool               `help:"Begin at once; otherwise it is a draft."`
}

func (c *experimentsCreate) Run(ctx limited, env *environment, engine *client.Client) error {
	champion, err := findModel(ctx, engine, c.Champion, false)
	if err != nil {
		return err
	}
	if c.Name == "" {
		c.Name = c.Experiment
	}
	f := api.ExperimentFields{Key: &c.Experiment, Name: &c.Name, ChampionModelID: &champion.ID, HoldoutPercent: &c.Holdout, AutoPromote: &c.AutoPromote}
	if c.Start {
		f.Status = new("active")
	}
	rest := 100.0
	for _, name := range slices.Sorted(maps.Keys(c.Challenger)) {
		m, err := findModel(ctx, engine, name, false)
		if err != nil {
			return err
		}
		f.Challengers = append(f.Challengers, api.Challenger{ModelID: m.ID, TrafficPct: c.Challenger[name]})
		rest -= c.Challenger[name]
	}
	f.TrafficSplit = &api.TrafficSplit{ChampionPct: math.Round(rest*100) / 100}
	x, err := engine.Experiments.Create(ctx, f)
	if err != nil {
		return err
	}
	return c.show(env, &x)
}

// to brings the experiment to a status and shows it.
func (c *experimentArgument) to(ctx limited, env *environment, engine *client.Client, x *api.Experiment, status string) error {
	changed, err := engine.Experiments.Update(ctx, x.ID, api.ExperimentFields{Status: &status})
	if err != nil {
		return err
	}
	return c.show(env, &changed)
}

func (c *connection) show(env *environment, x *api.Experiment) error {
	if c.JSON {
		return printJSON(env.out, x)
	}
	return printExperiment(env.out, x)
}

type experimentsStart struct {
	experimentArgument `embed:""`
}

func (c *experimentsStart) Run(ctx limited, env *environment, engine *client.Client, x *api.Experiment) error {
	return c.to(ctx, env, engine, x, "active")
}

type experimentsPause struct {
	experimentArgument `embed:""`
}

func (c *experimentsPause) Run(ctx limited, env *environment, engine *client.Client, x *api.Experiment) error {
	return c.to(ctx, env, engine, x, "paused")
}

type experimentsEnd struct {
	experimentArgument `embed:""`
}

func (c *experimentsEnd) Run(ctx limited, env *environment, engine *client.Client, x *api.Experiment) error {
	return c.to(ctx, env, engine, x, "completed")
}
