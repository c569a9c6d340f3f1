package main

import (
	"github.com/praetor-engine/praetor/client"
)

type customersCommands struct {
	Erase customersErase `cmd:"" help:"Remove a customer from history, summaries and logs, on every node."`
}

type customersErase struct {
	connection `embed:""`
	ID         string `arg:"" help:"The customer's id, as outcomes and scores name it."`
}

func (c *customersErase) Run(ctx limited, env *environment, engine *client.Client) error {
	if err := engine.EraseCustomer(ctx, c.ID); err != nil {
		return err
	}
	return printDone(env, c.JSON, "erased", "customer", c.ID)
}
