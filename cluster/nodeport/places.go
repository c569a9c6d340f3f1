package nodeport

import (
	"slices"
	"sync"

	"github.com/praetor-engine/praetor/cluster/members"
)

// places has other addresses of nodes than those in the log. When all addresses of a cluster
// change at once, no leader can be elected with the old ones to write the new ones.
type places struct {
	mu         sync.Mutex
	found      map[string]string // by node id, where it answered last
	configured map[string]string // where it is configured
}

func newPlaces(peers []members.Peer) *places {
	p := &places{found: make(map[string]string), configured: make(map[string]string)}
	for _, peer := range peers {
		p.configured[peer.ID] = peer.Address
	}
	return p
}

// order returns the addresses to try for a node that the log has at address.
func (p *places) order(id, address string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var list []string
	for _, a := range []string{p.found[id], address, p.configured[id]} {
		if a != "" && !slices.Contains(list, a) {
			list = append(list, a)
		}
	}
	return list
}

// note remembers where a node answered.
func (p *places) note(id, address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.found[id] = address
}

// isConfigured says whether a node is one of the configured peers.
func (p *places) isConfigured(id string) bool { return p.configured[id] != "" }
