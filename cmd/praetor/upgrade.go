package main

import (
	"fmt"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type modelsUpgrade struct {
	modelArgument `embed:""`
	Experiment    bool `help:"Also make an experiment of the two models, a draft with half of the customers for each."`
}

func (c *modelsUpgrade) Run(ctx limited, env *environment, engine *client.Client, m *api.Model) error {
	made, err := engine.Models.Upgrade(ctx, m.ID, c.Experiment)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, made)
	}
	if err := printModel(env.out, &made.Model); err != nil || made.Experiment == nil {
		return err
	}
	_, err = fmt.Fprintf(env.out, "experiment   %s, a draft: praetor experiments show %s\n", made.Experiment.Key, made.Experiment.Key)
	return err
}

type modelsReset struct {
	modelArgument `embed:""`
	Input         string `help:"The input to forget, such as one whose scale wrong values spoilt; all of the model without it."`
}

func (c *modelsReset) Run(ctx limited, env *environment, engine *client.Client, m *api.Model) error {
	reset, err := engine.Models.ResetLearning(ctx, m.ID, c.Input)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, reset)
	}
	return printModel(env.out, &reset)
}
