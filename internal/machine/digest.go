package machine

import (
	"context"
	"fmt"
	"os"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/state"
)

// Digest is a fingerprint of everything replicated as of one log index.
type Digest = state.Digest

// PendingDigest is a digest whose models are still answering.
type PendingDigest = state.PendingDigest

// applyDigest marks the cut; the states come from the actors afterwards, so the
// log does not wait.
func applyDigest(m *Machine, ctx *entryContext, _ string, _ Nothing) (*PendingDigest, error) {
	d := &PendingDigest{
		Digest: Digest{
			Index: ctx.index, Models: map[string]string{}, Interactions: map[string]int64{}, Summaries: map[string]string{}, Parts: map[string]string{},
		},
		CapturedModels: append(m.captureModels(), m.captureOptimizations((*actors.Optimization).Digest)...), CapturedParts: m.Digests(),
	}
	for id, t := range m.tenants {
		d.Interactions[id] = m.History.Count(t.Ordinal)
		d.Summaries[id] = fmt.Sprintf("%016x", m.History.SummarySum(t.Ordinal))
	}
	return d, nil
}

// Replay applies the whole log of a stopped node, from its first entry and
// without any snapshot, and returns the digest of what comes out. Nothing of
// the node's is written. A log whose beginning a snapshot has replaced cannot
// be replayed.
func Replay(ctx context.Context, dataDir string, log zerolog.Logger) (d Digest, err error) {
	scratch, err := os.MkdirTemp("", "praetor-replay-")
	if err != nil {
		return d, fmt.Errorf("engine: replay: %w", err)
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	options := history.DefaultOptions()
	options.Logger = log
	store, err := history.Open(scratch, options)
	if err != nil {
		return d, fmt.Errorf("engine: replay: %w", err)
	}
	m := New(store, actors.NewSystem(log, nil), log, Options{})
	defer func() { _ = m.Close() }()
	index, err := cluster.Replay(dataDir, m)
	if err != nil {
		return d, fmt.Errorf("engine: replay: %w", err)
	}
	p, err := applyDigest(m, &entryContext{index: index + m.Catalogue.Lead}, "", Nothing{})
	if err != nil {
		return d, err
	}
	return p.Wait(ctx)
}
