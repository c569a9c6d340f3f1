package logentry

import (
	"errors"
	"fmt"

	"github.com/praetor-engine/praetor/internal/decision"
)

var (
	// ErrStopped ends whatever waits when the node stops.
	ErrStopped = errors.New("node is stopping")
	// ErrRetry is wrapped by refusals of what certainly never entered the log and
	// may succeed with another leader or in another term.
	ErrRetry = errors.New("try again")
)

// Reasons refine KindUnavailable for the API.
const (
	ReasonOverloaded = decision.ReasonOverloaded // too many proposals are pending
	ReasonNotLeader  = "not_leader"              // another node leads, or none is known
	ReasonDiskFull   = "disk_full"               // of this node
	ReasonLevel      = "level"                   // a node's build is too old for the command

	ReasonOtherCluster = "other_cluster" // this cluster is empty, and another one has this node as a member
	ReasonCannotLead   = "cannot_lead"   // the leader stays: the node that shall lead is not fit for it
)

// Unavailable is the error of an entry that certainly never entered the log.
func Unavailable(reason string, err error, format string, args ...any) error {
	return &decision.Error{Kind: decision.KindUnavailable, Op: "cluster.Propose", Reason: reason, Msg: fmt.Sprintf(format, args...), Err: err}
}

// Indeterminate is the error of an entry that may be in the log or not.
func Indeterminate(err error, format string, args ...any) error {
	return &decision.Error{Kind: decision.KindIndeterminate, Op: "cluster.Propose", Msg: fmt.Sprintf(format, args...), Err: err}
}

// Retry is Unavailable, and wraps ErrRetry.
func Retry(err error, format string, args ...any) error {
	if err == nil {
		err = ErrRetry
	} else {
		err = fmt.Errorf("%w: %w", ErrRetry, err)
	}
	return Unavailable(ReasonNotLeader, err, format, args...)
}
