package pending

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Tenants share queues, and a queue ends in order. So a decision whose tenant cannot record silence
// now is set aside: it is copied to a queue of that tenant, and the others go on.

// asideChunk is the size of the first chunk of such a queue. It has few decisions as a rule.
const asideChunk = 8 << 10

// maxAside is how long after its window a decision with the mark of an outage waits, in milliseconds. It
// is in no rate, and clients do not retry for so long. Without a bound a long outage would fill the memory.
const maxAside = 10 * 60_000

// setAside moves a decision to the queue of its tenant. The old place is done with, like a replaced decision.
func (sh *shard) setAside(c *chunk, at int, window decision.Time) {
	v := viewOf(c, at)
	read := v
	all, err := ReadMoved(string(read.appendAll(nil, window, sh.store.node)), v.tenant, v.tenantID)
	if sh.drop(&v, c, at); err != nil { // a damaged file
		return
	}
	d := &all[0].Decision
	d.KeyID, d.Steps = v.keyID(), v.at-v.steady()
	var r record
	r.encode(d, sh.store.node)
	r.body[0] |= v.flags &^ flagOwnID
	key := queueKey{window: window, aside: v.tenant, marked: v.flags&flagOutage != 0}
	sh.append(keyOf(v.tenant, d.ID), key, &r, sh.store.account(v.tenant))
}

// Aside returns the tenants that have decisions set aside, each with the date until which its silence
// is recorded. Decisions with the mark of an outage do not count.
func (s *Store) Aside() map[uint32]decision.Time {
	all := map[uint32]decision.Time{}
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		for _, q := range sh.queues {
			if q.aside == 0 || q.marked {
				continue
			}
			if at, ok := q.chunks[0].decision(); ok {
				through := viewOf(q.chunks[0], at).at + q.window - 1
				if known, ok := all[q.aside]; !ok || through < known {
					all[q.aside] = through
				}
			}
		}
		sh.mu.Unlock()
	}
	return all
}

// removeIfEmpty removes a queue of decisions that were set aside or moved, once it has none.
func (sh *shard) removeIfEmpty(q *queue) {
	if q.small() && len(q.chunks) == 0 {
		sh.queues = slices.DeleteFunc(sh.queues, func(other *queue) bool { return other == q })
	}
}
