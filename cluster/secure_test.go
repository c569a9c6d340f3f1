package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/cluster/nodeport"
	"github.com/praetor-engine/praetor/cluster/nodeport/certtest"
)

// Without certificates the secret alone decides who may join.
func TestStrangerCannotJoin(t *testing.T) {
	t.Parallel()
	secret := strings.Repeat("secret ", 5)
	c := newTrio(t, func(_ int, cfg *Config) { cfg.JoinSecrets = []string{secret} })
	c.start(t, 0, 1, 2)
	lead := c.leader(t)
	stranger := c.joinerConfig(t, "n4")
	s := open(t, stranger, &counter{})
	eventually(t, "the refusal in a member's log", func() bool {
		return c.logs[0].contains("do not have the same join secret") || c.logs[1].contains("do not have the same join secret") || c.logs[2].contains("do not have the same join secret")
	})
	friend := c.joinerConfig(t, "n5")
	friend.JoinSecrets = []string{secret}
	ready(t, open(t, friend, &counter{}))
	eventually(t, "a vote for n5", func() bool { return votes(c.nodes[lead], "n5") })
	if _, in := c.nodes[lead].server("n4"); in || s.Ready() == nil {
		t.Error("got a member that proved nothing")
	}
}

// The whole cluster over TLS: elections, writes on followers, a snapshot on its
// way to a node that joins late.
func TestTrioOverTLS(t *testing.T) {
	t.Parallel()
	ca, err := nodeport.NewCA("test", time.Hour)
	must(t, err)
	c := newTrio(t, func(_ int, cfg *Config) {
		cfg.TLS = new(TLSConfig(certtest.Issue(t, ca, t.TempDir(), cfg.NodeID, time.Hour)))
		cfg.SnapshotEntries, cfg.TrailingEntries, cfg.SnapshotInterval = 1, 2, time.Hour
	})
	c.start(t, 0, 1, 2)
	c.leader(t)
	c.stop(t, 2)
	lead := c.leader(t)
	for range 2 {
		propose(t, c.nodes[1-lead], strings.Split("abcdefghijklmnop", "")...)
		must(t, c.nodes[lead].Snapshot(t.Context()))
	}
	c.start(t, 2)
	ready(t, c.nodes[2])
	propose(t, c.nodes[2], "x")
	must(t, c.nodes[2].Barrier(t.Context()))
	c.quiesce(t)
}

func TestANodeWithoutALeaderNamesItsExpiredCertificate(t *testing.T) {
	t.Parallel()
	ca, err := nodeport.NewCA("test", time.Hour)
	must(t, err)
	for validFor, want := range map[time.Duration]bool{-time.Minute: true, time.Hour: false} {
		c := newTrio(t, func(_ int, cfg *Config) {
			cfg.TLS = new(TLSConfig(certtest.Issue(t, ca, t.TempDir(), cfg.NodeID, validFor)))
		})
		c.start(t, 0)
		for _, err := range []error{c.nodes[0].Ready(), c.nodes[0].Serving()} {
			if err == nil || strings.Contains(err.Error(), "expired at") != want {
				t.Errorf("valid for %v: got %v, want not ready, and the expiry named: %t", validFor, err, want)
			}
		}
		c.stop(t, 0)
	}
}
