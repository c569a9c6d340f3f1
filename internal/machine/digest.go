package machine

import (
	"fmt"

	"github.com/praetor-engine/praetor/actors"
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

// DigestAt returns the digest of a machine that no log drives any more, whose last entry had an index.
func (m *Machine) DigestAt(index uint64) (*PendingDigest, error) {
	return applyDigest(m, &entryContext{index: index + m.Catalogue.Lead}, "", Nothing{})
}
