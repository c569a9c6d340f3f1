package engine

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/pending"
)

// recoveryLeap is how many positions a recovery leaves out at least. Ids of events and interactions are
// made of positions, and other systems know those that only the lost disks had. At 10,000 entries
// a second a node is so far behind after 79 days. A restore leaves out 16 times as many, so it
// still goes on after the recoveries since its backup.
const recoveryLeap = 1 << 36

// Recover makes a stopped node the only member of a new cluster, whose ids follow those of the
// old one. See cluster.Recover.
func Recover(dataDir string, dry bool, log zerolog.Logger) (cluster.Recovered, error) {
	r, err := cluster.Recover(dataDir, dry, func(last int64) ([]byte, uint8, error) {
		leap, err := command.Encode(&command.Header{Kind: command.KindLeap}, command.Leap{By: leapAfter(time.Since(time.UnixMilli(last)))})
		return leap, command.LevelOf(leap), err
	}, log)
	if err != nil || dry {
		return r, err
	}
	// The saved decisions would all end in silence, as their answers were lost with the newer data.
	// So the node starts as after a crash.
	saved := filepath.Join(dataDir, pendingName)
	return r, errors.Join(pending.MarkLost(saved+progressEnding), os.RemoveAll(saved))
}

// leapAfter grows with the age of a copy, for 79 days, as fast as a busy log. So a second recovery
// of the same copy goes on after the ids of the first.
func leapAfter(age time.Duration) uint64 {
	const entry = time.Second / 10_000
	return recoveryLeap + uint64(min(max(age/entry, 0), recoveryLeap))
}
