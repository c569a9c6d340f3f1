package engine

import (
	"context"
	"fmt"
	"os"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/machine"
)

// Replay applies the whole log of a stopped node, from its first entry and
// without any snapshot, and returns the digest of what comes out. Nothing of
// the node's is written. A log whose beginning a snapshot has replaced cannot
// be replayed.
func Replay(ctx context.Context, dataDir string, log zerolog.Logger) (d machine.Digest, err error) {
	scratch, err := os.MkdirTemp("", "praetor-replay-")
	if err != nil {
		return d, fmt.Errorf("engine: replay: %w; set TMPDIR to a writable directory with room for the history", err)
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	options := history.DefaultOptions()
	options.Logger = log
	store, err := history.Open(scratch, options)
	if err != nil {
		return d, fmt.Errorf("engine: replay: %w", err)
	}
	m := machine.New(store, actors.NewSystem(log, nil), log, machine.Options{})
	defer func() { _ = m.Close() }()
	index, err := cluster.Replay(dataDir, m)
	if err != nil {
		return d, fmt.Errorf("engine: replay: %w", err)
	}
	p, err := m.DigestAt(index)
	if err != nil {
		return d, err
	}
	return p.Wait(ctx)
}
