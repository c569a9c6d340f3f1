package pending

import (
	"slices"
	"sync"

	"github.com/praetor-engine/praetor/internal/decision"
)

// shard has the decisions whose ids have some hashes. Those of one window are in the
// order in which they were made, and so is the end of their windows.
type shard struct {
	mu     sync.Mutex
	store  *Store
	index  map[uint64]place // the newest decision with an id, by keyOf
	older  map[place]place  // the next one with the same id, which is of another family
	chunks []*chunk         // by slot; nil: free
	queues []*queue
	added  uint64 // chunks so far
	spare  *chunk // the last one that was given back
	_      [64]byte
}

type place struct{ slot, at uint32 }

// queueKey says which decisions a queue has.
type queueKey struct {
	window decision.Time
	moved  decision.Time // of decisions from another cluster, see movedSpans; else 0
	aside  uint32        // the tenant whose decisions were set aside (aside.go); 0: those of all tenants
	marked bool          // they had the mark of an outage when they were set aside
}

// small reports whether the queue begins with a chunk of asideChunk.
func (k *queueKey) small() bool { return k.aside != 0 || k.moved != 0 }

// queue is the decisions of one window.
type queue struct {
	queueKey
	chunks []*chunk // oldest first; decisions are added to the last

	removed uint64       // chunks that were removed from the front
	passed  [ages]cursor // how far the decisions have passed each age, see provisional.go
}

// indexCost is about what the place of a decision costs in the index.
const indexCost = 32

// chunkSize is that of all chunks but those of decisions that need more.
func (s *Store) chunkSize() int {
	return int(min(max(min(s.options.Bytes, 2*s.options.TenantBytes)/(shardCount*16), 4<<10), 256<<10))
}

func (sh *shard) put(hash uint64, window, moved decision.Time, r *record, u *usage) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	sh.append(hash, queueKey{window: window, moved: moved}, r, u)
}

func (sh *shard) append(hash uint64, key queueKey, r *record, u *usage) {
	need := r.room()
	if need > maxChunk {
		return
	}
	q := sh.queue(key)
	c := q.last()
	if c == nil || c.parts == nil || cap(c.data)-len(c.data) < need {
		if c != nil && c.opener != nil {
			c.close()
			c.charge(u, cap(c.data)-len(c.data)+partSlots*4) // the rest stays empty
		}
		c = sh.newChunk(q, need)
		q.chunks = append(q.chunks, c)
		if !q.small() {
			c.opener = u
			u.open.Add(1)
		}
	}
	before := len(c.data)
	sh.enter(hash, place{c.slot, uint32(c.put(r))})
	c.charge(u, len(c.data)-before+indexCost)
}

// enter makes a decision known that lies in a chunk.
func (sh *shard) enter(hash uint64, at place) {
	if _, again := sh.index[hash]; again {
		sh.displace(hash, at)
	}
	sh.index[hash] = at
	sh.store.used.Add(indexCost)
	sh.store.count.Add(1)
}

func (sh *shard) queue(key queueKey) *queue {
	for _, q := range sh.queues {
		if q.queueKey == key {
			return q
		}
	}
	q, at := &queue{queueKey: key}, len(sh.queues)
	if key.aside != 0 {
		at = 0 // Load joins the queues of a window in this order, and these are the oldest
	}
	for key.moved != 0 && at > 0 && (!sh.queues[at-1].small() || sh.queues[at-1].moved > key.moved) {
		at--
	}
	sh.queues = slices.Insert(sh.queues, at, q)
	return q
}

func (q *queue) last() *chunk {
	if len(q.chunks) == 0 {
		return nil
	}
	return q.chunks[len(q.chunks)-1]
}

// newChunk returns an empty chunk with room for a record.
func (sh *shard) newChunk(q *queue, need int) (c *chunk) {
	size := sh.store.chunkSize()
	if q.small() { // its chunks double: each has the shared parts again, which can fill a small one
		size = max(min(max(asideChunk, need)<<min(len(q.chunks), 5), size), asideChunk)
	} else {
		c, sh.spare = sh.spare, nil
	}
	if c == nil || cap(c.data) < need {
		c = &chunk{data: make([]byte, 0, max(size, need)), parts: make([]uint32, partSlots)}
	}
	sh.add(c)
	return c
}

// add gives a chunk a slot.
func (sh *shard) add(c *chunk) {
	sh.added++
	c.serial = sh.added
	sh.store.used.Add(int64(cap(c.data)) + partSlots*4)
	for slot := range sh.chunks {
		if sh.chunks[slot] == nil {
			c.slot, sh.chunks[slot] = uint32(slot), c
			return
		}
	}
	c.slot = uint32(len(sh.chunks))
	sh.chunks = append(sh.chunks, c)
}

// remove gives a chunk back whose decisions are all done with.
func (sh *shard) remove(c *chunk) {
	sh.store.used.Add(-int64(cap(c.data)) - partSlots*4)
	sh.chunks[c.slot] = nil
	for _, charge := range c.charges {
		charge.to.bytes.Add(-charge.bytes)
	}
	c.charges = c.charges[:0]
	c.close()
	if c.parts != nil && cap(c.data) == sh.store.chunkSize() {
		clear(c.parts)
		c.data, c.runs, c.next, c.known = c.data[:0], c.runs[:0], 0, 0
		sh.spare = c
	}
}

// maxNamesakes bounds the families that have a decision with one id; the oldest makes room.
const maxNamesakes = 64

// displace puts a decision before the others with its id. It replaces that of its own family.
func (sh *shard) displace(hash uint64, by place) {
	newest, n := sh.view(by), 0
	for at, ok := sh.index[hash]; ok; at, ok = sh.older[at] {
		n++
		if v := sh.view(at); v.family() == newest.family() || n == maxNamesakes {
			newest.inherit(v)
			sh.unlink(hash, at)
			break
		}
	}
	if next, ok := sh.index[hash]; ok {
		sh.older[by] = next
	}
}

// indexed reports whether a decision is neither replaced nor erased, and which one leads to it. No
// decision has the zero place: a chunk begins with a part.
func (sh *shard) indexed(hash uint64, wanted place) (newer place, ok bool) {
	at, ok := sh.index[hash]
	for ; ok && at != wanted; at, ok = sh.older[at] {
		newer = at
	}
	return newer, ok
}

// unlink takes a decision from the index, if it is there.
func (sh *shard) unlink(hash uint64, at place) {
	newer, ok := sh.indexed(hash, at)
	if !ok {
		return
	}
	switch next, more := sh.older[at]; {
	case newer == place{} && more:
		sh.index[hash] = next
	case newer == place{}:
		delete(sh.index, hash)
	case more:
		sh.older[newer] = next
	default:
		delete(sh.older, newer)
	}
	delete(sh.older, at)
	sh.store.used.Add(-indexCost)
}

func (sh *shard) view(at place) view { return viewOf(sh.chunks[at.slot], int(at.at)) }

// each calls f with the decisions that have an id, the newest first.
func (sh *shard) each(hash uint64, tenantID, id string, f func(v view, flags *byte)) {
	var text [64]byte
	for at, ok := sh.index[hash]; ok; at, ok = sh.older[at] {
		if v := sh.view(at); v.tenantID == tenantID && string(v.appendID(text[:0], sh.store.node)) == id {
			_, flags, _ := v.chunk.head(int(at.at))
			f(v, &v.chunk.data[flags])
		}
	}
}
