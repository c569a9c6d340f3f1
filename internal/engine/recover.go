package engine

import (
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/command"
)

// recoveryLeap is how many positions a recovery leaves out. Ids of events and interactions are
// made of positions, and other systems know those that only the lost disks had. At 10,000 entries
// a second a node is so far behind after 79 days. A restore leaves out 16 times as many, so it
// still goes on after the recoveries since its backup.
const recoveryLeap = 1 << 36

// Recover makes a stopped node the only member of a new cluster, whose ids follow those of the
// old one. See cluster.Recover.
func Recover(dataDir string, dry bool, log zerolog.Logger) (cluster.Recovered, error) {
	leap, err := command.Encode(&command.Header{Kind: command.KindLeap}, command.Leap{By: recoveryLeap})
	if err != nil {
		return cluster.Recovered{}, err
	}
	return cluster.Recover(dataDir, dry, leap, command.LevelOf(leap), log)
}
