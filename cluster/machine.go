package cluster

import (
	"github.com/praetor-engine/praetor/cluster/commit"
	"github.com/praetor-engine/praetor/cluster/fsm"
	"github.com/praetor-engine/praetor/cluster/logentry"
)

// Machine is the replicated state machine; fsm.Machine has its contract.
type Machine = fsm.Machine

// Entry is one entry of the log: commands that were proposed together.
type Entry = logentry.Entry

// Result is the outcome of a proposal.
type Result = commit.Result

// Applied is the outcome of an entry.
type Applied = fsm.Applied

// Capture is a marked state on its way to a snapshot.
type Capture = fsm.Capture

// Replay applies the whole log of a stopped node to a machine; see fsm.Replay.
func Replay(dataDir string, m Machine) (lastIndex uint64, err error) { return fsm.Replay(dataDir, m) }
