package machine

import (
	"context"
	"fmt"
	"hash/fnv"
	"os"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/state"
)

// Digest is a fingerprint of everything replicated as of one log index.
type Digest = state.Digest

// PendingDigest is a digest whose models are still answering.
type PendingDigest struct {
	Digest
	models []state.CapturedModel
	parts  []state.Captured
}

// applyDigest marks the cut; the states come from the actors afterwards, so the
// log does not wait.
func applyDigest(m *Machine, ctx *entryContext, _ string, _ Nothing) (*PendingDigest, error) {
	d := &PendingDigest{
		Digest: Digest{
			Index: ctx.index, Models: map[string]string{}, Interactions: map[string]int64{}, Summaries: map[string]string{}, Parts: map[string]string{},
		},
		models: append(m.captureModels(), m.captureOptimizations((*actors.Optimization).Digest)...), parts: m.Digests(),
	}
	for id, t := range m.tenants {
		d.Interactions[id] = m.History.Count(t.Ordinal)
		d.Summaries[id] = fmt.Sprintf("%016x", m.History.SummarySum(t.Ordinal))
	}
	return d, nil
}

func (p *PendingDigest) Wait(ctx context.Context) (Digest, error) {
	d := p.Digest
	registry := fnv.New64a()
	for _, part := range p.parts {
		form, err := part.Encode(nil)
		if err != nil {
			return d, err
		}
		if part.Later && len(form) == 0 {
			continue
		}
		d.Parts[part.Name] = fingerprint(form)
		if part.Name != state.Monitoring {
			_, _ = registry.Write(form)
		}
	}
	d.Registry, d.Monitoring = fmt.Sprintf("%016x", registry.Sum64()), d.Parts[state.Monitoring]
	for _, c := range p.models {
		select {
		case captured := <-c.State():
			d.Models[c.ID] = digestOf(captured)
			if captured.Outdated {
				d.Outdated = append(d.Outdated, c.ID)
			}
		case <-ctx.Done():
			return d, decision.Errorf(decision.KindUnavailable, "model %s did not answer in time", c.ID)
		}
	}
	return d, nil
}

func digestOf(c actors.Captured) string {
	if c.Fault != nil {
		return fmt.Sprintf("fault@%d", c.Fault.Index)
	}
	return fingerprint(c.State, c.Evidence)
}

func fingerprint(parts ...[]byte) string {
	h := fnv.New64a()
	for _, b := range parts {
		_, _ = h.Write(b)
	}
	return fmt.Sprintf("%016x", h.Sum64())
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
