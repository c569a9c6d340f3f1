package main

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/cmd/praetor/internal/node"
	"github.com/praetor-engine/praetor/internal/app"
	"github.com/praetor-engine/praetor/internal/doctor"
)

type clusterCommands struct {
	Status   clusterStatus   `cmd:"" help:"Show the members: who leads, how far each is, what is wrong with it."`
	Join     clusterJoin     `cmd:"" help:"Make a running node a member."`
	Remove   clusterRemove   `cmd:"" help:"Take a node out of the cluster; its data cannot come back, its id can."`
	Transfer clusterTransfer `cmd:"" help:"Hand the leadership to another voter."`
	Recover  node.Recover    `cmd:"" help:"Make a new cluster of the one node whose disk is left, when those of a majority are lost."`
	Certs    node.Certs      `cmd:"" help:"Make a private CA and certificates of nodes, for tests and small set-ups."`
}

// showCluster shows what a call returned.
func (t *target) showCluster(env *environment, s api.ClusterStatus, err error) error {
	if err != nil {
		return err
	}
	if t.JSON {
		return printJSON(env.out, s)
	}
	return printCluster(env, &s)
}

func printCluster(env *environment, s *api.ClusterStatus) error {
	rows := make([][]string, len(s.Nodes))
	for i, n := range s.Nodes {
		state, applied, contact := "healthy", "–", "–"
		if !n.Healthy {
			state = n.Problem
		}
		for _, c := range n.Certificates {
			if left := time.Until(c.Expires); left <= 0 {
				state += fmt.Sprintf("; certificate for %s EXPIRED %s", c.Of, c.Expires.Format(time.DateOnly))
			} else if left < app.ExpiryNotice {
				state += fmt.Sprintf("; certificate for %s expires %s", c.Of, c.Expires.Format(time.DateOnly))
			}
		}
		for _, a := range doctor.OfMember(&n) {
			state += "; " + a.What
		}
		build := n.Version
		if n.Level > 0 {
			build += fmt.Sprintf(" (level %d)", n.Level)
		}
		if n.AppliedIndex != nil {
			applied = strconv.FormatUint(*n.AppliedIndex, 10)
		}
		if n.LastContactMs != nil && *n.LastContactMs >= 0 {
			contact = (time.Duration(*n.LastContactMs) * time.Millisecond).String()
		}
		rows[i] = []string{n.ID, n.Address, n.Role, applied, contact, build, state}
	}
	leader := s.Leader
	if leader == "" {
		leader = "nobody"
	}
	fmt.Fprintf(env.out, "term %d, led by %s\n%s\n", s.Term, leader, rollbackLine(s))
	return printTable(env.out, []string{"NODE", "ADDRESS", "ROLE", "APPLIED", "HEARD THE LEADER", "BUILD", "STATE"}, rows)
}

// rollbackLine says which builds can take over, and for how long.
func rollbackLine(s *api.ClusterStatus) string {
	if s.LogLevel == 0 { // an older build answered, or a node without data
		return ""
	}
	text := "a build of a lower level cannot start with this data"
	for _, n := range s.Nodes {
		if !n.RollbackUntil.IsZero() {
			text = "a rollback to a build of this level is possible until " + n.RollbackUntil.UTC().Format(time.RFC3339)
			break
		}
		if n.Level > s.LogLevel {
			text = "a rollback to a build of this level is possible; the rollback window begins when the leader sees the new build on all members"
		}
	}
	return fmt.Sprintf("log level %d: %s\n", s.LogLevel, text)
}

type clusterStatus struct {
	connection `embed:""`
}

// ProvideClient takes the operator's key where there is one: an administrator of a tenant may
// see the members, too.
func (c *clusterStatus) ProvideClient() (*client.Client, error) {
	if c.OperatorKeyFile == "" && os.Getenv(operatorKeyVariable) == "" {
		return c.connection.ProvideClient()
	}
	return c.operator()
}

func (c *clusterStatus) Run(ctx limited, env *environment, engine *client.Client) error {
	s, err := engine.Cluster.Status(ctx)
	return c.showCluster(env, s, err)
}

type clusterJoin struct {
	target   `embed:""`
	ID       string `arg:"" help:"The node's id."`
	Address  string `arg:"" help:"HOST:PORT of its node port."`
	Nonvoter bool   `help:"Without a vote: it serves scores and does not count for a quorum."`
}

func (c *clusterJoin) Run(ctx limited, env *environment, engine *client.Client) error {
	s, err := engine.Cluster.Join(ctx, c.ID, c.Address, !c.Nonvoter)
	return c.showCluster(env, s, err)
}

type clusterRemove struct {
	target `embed:""`
	ID     string `arg:"" help:"The node's id. It is free then for a node with an empty data directory."`
}

func (c *clusterRemove) Run(ctx limited, env *environment, engine *client.Client) error {
	s, err := engine.Cluster.Remove(ctx, c.ID)
	if refused := (*client.Error)(nil); errors.As(err, &refused) && refused.Reason == cluster.ReasonNotLeader {
		err = fmt.Errorf("%w\n  Only a leader can remove a node. Are the disks of most voters lost for good: praetor cluster recover, on the node that has its data (docs/operations.md#a-lost-disk)", err)
	}
	return c.showCluster(env, s, err)
}

type clusterTransfer struct {
	target `embed:""`
	ID     string `arg:"" optional:"" help:"The voter that shall lead; none: the most current one."`
}

func (c *clusterTransfer) Run(ctx limited, env *environment, engine *client.Client) error {
	s, err := engine.Cluster.TransferLeadership(ctx, c.ID)
	return c.showCluster(env, s, err)
}
