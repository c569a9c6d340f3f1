package httpapi

import (
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// bodyShare is the part of the node's memory that the bodies of requests may take, one of so many.
const bodyShare = 8

// BodyMemory returns how many bytes the bodies of all requests may take on a node that has
// memory bytes (0: not known). On any node the largest body has room, and leaves a third to others.
func BodyMemory(memory int64) int64 {
	if memory == 0 {
		return 256 << 20
	}
	return max(memory/bodyShare, maxImport*3/2)
}

// bodyBudget bounds the memory of all bodies that arrive or are worked on: whoever may send one
// may send many at once, and leave them unfinished. A body of firstRead bytes is free, as the
// number of connections bounds those.
//
// One key gets half of the memory and one tenant three quarters, so that others find room. All
// without a key get an eighth together: they may be that tenant too. A single body may be larger
// than these shares.
type bodyBudget struct {
	most    int64
	used    atomic.Int64
	refused prometheus.Counter

	mu   sync.Mutex
	held map[uint64]int64 // by sender.key and by sender.tenant
}

// sender is who sends a body, as hashes: a request's strings end with the request.
type sender struct{ tenant, key uint64 }

const noKey = 0

var senderSeed = maphash.MakeSeed()

func senderOf(p *core.Principal) sender {
	tenant := maphash.String(senderSeed, p.TenantID)
	if p.KeyID == "" && p.Role != decision.RoleOperator {
		return sender{tenant, noKey}
	}
	return sender{tenant, 31*tenant + maphash.String(senderSeed, p.KeyID) + 1}
}

var errBodyMemory = &decision.Error{
	Kind: decision.KindUnavailable, Reason: rejectMem,
	Msg: "the bodies of other requests take the memory that this node has for them, or this key's share of it; send the request again",
}

// take takes n more bytes for a body that has some, and reports whether there was room.
func (b *bodyBudget) take(from sender, has, n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	key, tenant := b.held[from.key], b.held[from.tenant]
	ofKey := b.most / 2
	if from.key == noKey {
		ofKey = b.most / 8
	}
	if b.used.Load()+n > b.most || key > has && key+n > ofKey || tenant > has && tenant+n > b.most/4*3 {
		b.refused.Inc()
		return false
	}
	b.add(from, n)
	return true
}

// free gives n bytes back.
func (b *bodyBudget) free(from sender, n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(from, -n)
}

func (b *bodyBudget) add(from sender, n int64) {
	if b.held == nil {
		b.held = map[uint64]int64{}
	}
	b.used.Add(n)
	for _, who := range [...]uint64{from.key, from.tenant} {
		if b.held[who] += n; b.held[who] == 0 {
			delete(b.held, who)
		}
	}
}
