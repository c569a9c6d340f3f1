package state

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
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
