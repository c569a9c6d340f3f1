package nodeport

import (
	"crypto/tls"
	"time"

	"github.com/praetor-engine/praetor/cluster/members"
)

// Claim is a call from a node that takes this one for a member of another cluster. Either this
// node lost its disk and began anew, or the caller is left over from before a restore.
type Claim struct {
	From    string
	Cluster members.ClusterID
	At      time.Time
}

// claimMemory is how long a claim is Recent. Members call each other several times a second.
const claimMemory = time.Minute

// Recent says whether there is a claim, and the caller probably still runs.
func (c *Claim) Recent() bool { return c != nil && time.Since(c.At) < claimMemory }

// Claim returns the last claim since the start; nil: there was none.
func (p *Port) Claim() *Claim {
	if c, mine := p.claim.Load(), p.self.Cluster(); c != nil && mine.Known() && c.Cluster != mine {
		return c
	}
	return nil
}

// noteClaim looks at the hello of a caller that has proven the join secret, if there is one.
// A node without a cluster notes every caller: it may found another cluster a moment later.
// Configured peers count only once this node has data. Founders ask them anyway, and a founding that
// is repeated gives them different cluster ids for a moment.
func (p *Port) noteClaim(h Hello, secured *tls.Conn) {
	if h.to != p.self.ID || !h.Cluster.Known() || h.Cluster == p.self.Cluster() || p.places.isConfigured(h.From) && !p.hasData() ||
		secured != nil && !namesNode(secured.ConnectionState(), h.From) {
		return
	}
	before := p.Claim()
	p.claim.Store(&Claim{From: h.From, Cluster: h.Cluster, At: time.Now()})
	if !before.Recent() && p.Claim() != nil {
		p.log.Error().Str("member", h.From).Stringer("cluster", h.Cluster).
			Msg("a node calls this one as a member of another cluster; see docs/runbook.md#two-clusters")
	}
}
