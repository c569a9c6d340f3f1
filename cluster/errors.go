package cluster

import (
	"errors"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/logentry"
)

// Reasons refine KindUnavailable for the API.
const (
	ReasonOverloaded   = logentry.ReasonOverloaded
	ReasonNotLeader    = logentry.ReasonNotLeader
	ReasonDiskFull     = logentry.ReasonDiskFull
	ReasonLevel        = logentry.ReasonLevel
	ReasonOtherCluster = logentry.ReasonOtherCluster
)

// MaxCommandBytes is the size of the largest command that can be proposed.
const MaxCommandBytes = logentry.MaxCommandBytes

// classify says whether an entry that Raft gave back can have entered the log.
// Only the errors known to come before the append say no.
func (n *Node) classify(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader):
		if id, address := n.Leader(); id != "" && id != n.cfg.NodeID {
			return logentry.Retry(err, "this node does not lead; node %s at %s does", id, address)
		}
		return logentry.Retry(err, "no leader is known; nothing was written, try again")
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return logentry.Retry(err, "the leadership is being transferred; nothing was written, try again")
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return logentry.Unavailable(ReasonOverloaded, err, "the log did not take the write within %v; nothing was written, try again", n.cfg.WriteTimeout)
	}
	return logentry.Indeterminate(err, "the write may or may not have been accepted; a retry with the same idempotency key says which")
}
