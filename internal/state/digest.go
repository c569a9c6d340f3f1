package state

import (
	"context"
	"fmt"
	"hash"
	"hash/fnv"
	"io"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/decision"
)

// Digest is a fingerprint of everything replicated as of one log index, to compare
// replicas with each other and a restored node with a replay of its log. Fingerprints
// are FNV-1a 64.
type Digest struct {
	Index        uint64            `json:"index"`
	Models       map[string]string `json:"models"`       // id → of the state, or fault@index
	Interactions map[string]int64  `json:"interactions"` // tenant → recorded and still there
	Summaries    map[string]string `json:"summaries"`    // tenant → of the summaries of its customers
	Parts        map[string]string `json:"parts"`        // name → of a part of the rest
	Registry     string            `json:"registry"`     // of all parts but monitoring
	Monitoring   string            `json:"monitoring"`   // of what is known of the models' service
	// Outdated are the models that missed changes, as this node could not load their states.
	// Other nodes may have them.
	Outdated []string `json:"-"`
}

// Sum is one fingerprint of the whole digest.
func (d Digest) Sum() string {
	h := fnv.New64a()
	for _, id := range slices.Sorted(maps.Keys(d.Models)) {
		fmt.Fprintf(h, "model %s %s\n", id, d.Models[id])
	}
	for _, tenant := range slices.Sorted(maps.Keys(d.Interactions)) {
		fmt.Fprintf(h, "interactions %s %d\n", tenant, d.Interactions[tenant])
	}
	for _, tenant := range slices.Sorted(maps.Keys(d.Summaries)) {
		fmt.Fprintf(h, "summaries %s %s\n", tenant, d.Summaries[tenant])
	}
	for _, part := range slices.Sorted(maps.Keys(d.Parts)) {
		fmt.Fprintf(h, "part %s %s\n", part, d.Parts[part])
	}
	return fmt.Sprintf("%016x", h.Sum64())
}

// PendingDigest is a digest whose models are still answering.
type PendingDigest struct {
	Digest
	CapturedModels []CapturedModel
	CapturedParts  []Captured
}

// Wait completes the digest.
func (p *PendingDigest) Wait(ctx context.Context) (Digest, error) {
	d := p.Digest
	registry := fnv.New64a()
	for _, part := range p.CapturedParts {
		var sum hash.Hash64
		err := part.encodeTo(func() io.Writer {
			if sum = fnv.New64a(); part.Name == Monitoring {
				return sum
			}
			return io.MultiWriter(sum, registry)
		})
		if err != nil {
			return d, err
		}
		if sum != nil {
			d.Parts[part.Name] = fmt.Sprintf("%016x", sum.Sum64())
		}
	}
	d.Registry, d.Monitoring = fmt.Sprintf("%016x", registry.Sum64()), d.Parts[Monitoring]
	for _, c := range p.CapturedModels {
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
	return Fingerprint(c.State, c.Evidence)
}

// Fingerprint is the form in which a digest has a state.
func Fingerprint(parts ...[]byte) string {
	h := fnv.New64a()
	for _, b := range parts {
		_, _ = h.Write(b)
	}
	return fmt.Sprintf("%016x", h.Sum64())
}
