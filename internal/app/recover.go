package app

import (
	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/engine"
)

// Recover makes a stopped node the only member of a new cluster. See engine.Recover.
func Recover(dataDir string, dry bool, log zerolog.Logger) (cluster.Recovered, error) {
	return engine.Recover(dataDir, dry, log)
}
