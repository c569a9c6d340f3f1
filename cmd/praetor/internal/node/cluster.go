package node

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/app"
)

// Recover makes a new cluster of one stopped node.
type Recover struct {
	Data string `env:"PRAETOR_DATA" default:"./data" type:"path" help:"Data directory of the stopped node (${env}; ${default})."`
	Yes  bool   `help:"Do it; without this flag, only say what would be done."`
}

func (c *Recover) Run(env *Environment) error {
	r, err := app.Recover(c.Data, !c.Yes, zerolog.New(os.Stderr))
	if err != nil {
		return err
	}
	if len(r.Removed) == 0 {
		next := "If this is an older copy of its data, run this with --yes: new events then get no id that was used before."
		if c.Yes {
			next = "New events get new ids now: start it."
		}
		fmt.Fprintf(env.Out, "node %s has everything up to log index %d, and is the only member of its cluster\n%s\n", r.NodeID, r.Index, next)
		return nil
	}
	lost := strings.Join(r.Removed, ", ")
	fmt.Fprintf(env.Out, "node %s has everything up to log index %d of term %d; its cluster has %s too\n", r.NodeID, r.Index, r.Term, lost)
	if !c.Yes {
		fmt.Fprintf(env.Out, "With --yes it becomes the only member. Do it on one node alone, and only if most of the disks are lost for good.\n"+
			"Take a node whose volume was not put back from an older copy; of several, the one with the highest term, then index.\n")
		return nil
	}
	fmt.Fprintf(env.Out, "It is the only member now: start it. Then start %s with empty data directories, and they join.\n", lost)
	return nil
}

// Certs makes the certificates of nodes.
type Certs struct {
	Dir   string        `arg:"" type:"path" help:"Directory of the files; ca.pem and ca-key.pem there are used when they exist."`
	Nodes []string      `arg:"" help:"The nodes' ids."`
	For   time.Duration `default:"8760h" help:"How long the certificates are valid (${default})."`
}

// Run writes ca.pem, ca-key.pem, and for each node ID.pem and ID-key.pem. What
// is there already is not replaced.
func (c *Certs) Run(env *Environment) error {
	if err := cluster.WriteCertificates(c.Dir, c.Nodes, c.For); err != nil {
		return err
	}
	fmt.Fprintf(env.Out, "%s: ca.pem for every node, and for each its certificate and key; ca-key.pem is the key to the cluster, keep it away from the nodes\n\n", c.Dir)
	for _, id := range c.Nodes {
		fmt.Fprintf(env.Out, "  praetor serve --node-id %[2]s --node-tls-ca %[1]s/ca.pem --node-tls-cert %[1]s/%[2]s.pem --node-tls-key %[1]s/%[2]s-key.pem …\n", c.Dir, id)
	}
	return nil
}
