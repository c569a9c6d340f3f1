package cluster

import (
	"context"

	"github.com/praetor-engine/praetor/cluster/logentry"
)

// Every build has a level: it can apply the commands up to that. The state has the highest level
// of the entries that made it. The first command of a new level enters the log only when every
// member's build can apply it. From then on no older build can apply the log or restore the
// state, so the members need not be asked again.

// Level returns the level of the state. No member has an older build.
func (n *Node) Level() uint8 { return n.fsm.Level() }

// checkLevel refuses a command that some member's build does not know.
func (n *Node) checkLevel(ctx context.Context, command []byte) error {
	if n.cfg.LevelOf == nil {
		return nil
	}
	level := n.cfg.LevelOf(command)
	if level <= logentry.FirstLevel || level <= n.Level() {
		return nil
	}
	least, err := n.MinLevel(ctx)
	if err != nil {
		return err
	}
	if least < level {
		return logentry.Unavailable(ReasonLevel, nil, "the write needs level %d, and a member's build has level %d; upgrade all nodes first", level, least)
	}
	return nil
}
