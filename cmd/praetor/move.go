package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/moving"
)

type tenantsMove struct {
	target    `embed:""`
	ID        string `arg:"" help:"The tenant's id."`
	To        string `required:"" placeholder:"URL" help:"Where the other cluster is."`
	ToKeyFile string `type:"path" placeholder:"FILE" help:"File with the operator's key of the other cluster; the same key otherwise."`
	Switch    string `placeholder:"COMMAND" help:"What has the proxy send the tenant's requests there. It reads what the tenant's keys begin with, one a line. Required, except with --undo, which does not run it."`
	Undo      bool   `help:"Cancel a move: the tenant stays here. If the proxy was switched, switch it back first."`
}

// Validate is called by the parser of the command line.
func (c *tenantsMove) Validate() error {
	if c.Switch == "" && !c.Undo {
		return errors.New("missing flags: --switch=COMMAND")
	}
	return nil
}

func (c *tenantsMove) Run(ctx context.Context, env *environment) error {
	from, err := c.operator()
	if err != nil {
		return err
	}
	defer from.Close()
	there := c.target
	there.URL = c.To
	if c.ToKeyFile != "" {
		there.OperatorKeyFile = c.ToKeyFile
	}
	to, err := there.operator()
	if err != nil {
		return err
	}
	defer to.Close()
	m := moving.Move{TenantID: c.ID, From: from, To: to, Switch: c.switched}
	if c.Undo {
		if err := m.Undo(); err != nil {
			return err
		}
		return printDone(env, c.JSON, "stays", "tenant", c.ID)
	}
	waited, err := m.Run(ctx)
	warnOfLosses(env, m.Lost)
	if err != nil {
		return fmt.Errorf("%w\nrun the command again, or with --undo; if the proxy was switched, switch it back before --undo", err)
	}
	if !c.JSON && waited > 0 {
		fmt.Fprintf(env.out, "its writes waited %.1f s\n", waited.Seconds())
	}
	return printDone(env, c.JSON, "moved", "tenant", c.ID)
}

// warnOfLosses says which decisions did not move.
func warnOfLosses(env *environment, lost []api.LostDecisions) {
	for _, l := range lost {
		if l.NoRoom {
			fmt.Fprintf(env.err, "warning: node %s of the new cluster had no room (--decision-tenant-bytes, --decision-bytes): some decisions that waited for outcomes at %s or later did not move\n", l.NodeID, l.OpenAt)
			continue
		}
		fmt.Fprintf(env.err, "warning: node %s of the old cluster crashed or did not answer: its decisions that waited for outcomes at %s or later did not move\n", cmp.Or(l.NodeID, "(removed)"), l.OpenAt)
	}
	if len(lost) > 0 {
		fmt.Fprintln(env.err, "their outcomes are not joined; where models learn from silence, trainings leave them out, and the tenant's experiments leave out all decisions that were open")
	}
}

// switched runs the command that switches the proxy.
func (c *tenantsMove) switched(ctx context.Context) error {
	all, err := c.keysBegin(ctx, c.ID)
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "sh", "-c", c.Switch)
	cmd.Stdin = strings.NewReader(strings.Join(all, "\n") + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("--switch: %w: %s", err, out)
	}
	return nil
}
