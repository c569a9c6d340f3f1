package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/internal/doctor"
)

type doctorCommand struct {
	connection `embed:""`
	MetricsURL string `name:"metrics-url" placeholder:"URL" help:"Where the node has its metrics when it was started with --metrics-listen, such as http://127.0.0.1:9090."`
}

// Run looks at a node, and at its cluster where the key permits it.
func (c *doctorCommand) Run(ctx context.Context, env *environment) error {
	connect := func() (*client.Client, error) { return c.connect(c.Key, "") } // metrics need no key
	if _, err := c.operatorKey(); err == nil {
		connect = c.operator
	}
	engine, ctx, done, err := c.open(ctx, connect)
	if err != nil {
		return err
	}
	defer done()
	figures := engine
	if c.MetricsURL != "" {
		if figures, err = client.New(client.DefaultConfig(strings.TrimSuffix(c.MetricsURL, "/metrics"), "")); err != nil {
			return err
		}
		defer figures.Close()
	}
	m, err := figures.Cluster.NodeMetrics(ctx)
	if err != nil {
		return fmt.Errorf("read the metrics (a node with --metrics-listen needs --metrics-url): %w", err)
	}
	found, members := doctor.OfNode(m), 0
	if s, err := engine.Cluster.Status(ctx); err == nil {
		found, members = doctor.Of(m, &s), len(s.Nodes)
	} else {
		fmt.Fprintln(env.err, "note: the cluster was not checked:", err)
	}
	if c.JSON {
		err = printJSON(env.out, found)
	} else {
		for _, a := range found {
			fmt.Fprintf(env.out, "%s\n  %s (docs/runbook.md#%s)\n", a.What, a.Do, a.Runbook)
		}
		if len(found) == 0 {
			fmt.Fprintf(env.out, "nothing is wrong with this node%s\n", map[bool]string{true: fmt.Sprintf(" and its cluster of %d", members)}[members > 0])
			if members > 1 && m["praetor_backup_interval_seconds"] > 0 {
				fmt.Fprintln(env.out, "Only the leader knows at once whether the last backup failed. Ask it too, if this is another node.")
			}
		}
	}
	if err == nil && len(found) > 0 {
		err = fmt.Errorf("%d found", len(found))
	}
	return err
}
