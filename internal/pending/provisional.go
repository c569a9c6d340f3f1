package pending

import (
	"sync"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A model that learns from silence would hear of successes at once and of failures only when
// the reward window ends: for an hour a new offer would seem to succeed nearly always. So
// silence counts before that, provisionally, and an outcome that comes later takes its place.
//
// How soon it counts follows the delays with which successes came so far. When the share F of
// them comes within an age, so does the share F of the silence, by the hash of the decision's
// id. At every age successes and failures are then known in about the same proportion.

// ages is how many ages there are at which silence may count: firstAge, and each twice the
// one before. The last is above the longest reward window.
const (
	ages     = 24
	firstAge = decision.Time(100) // milliseconds
)

// delays are the delays of the successes of one family's decisions, by age, in the order of
// the ages: each counts those up to that age and above the one before.
type delays struct {
	mu     sync.Mutex
	counts [ages]float64
	total  float64
}

// maxDelays is from how many successes on older ones lose weight.
const maxDelays = 1000

func (d *delays) add(delay decision.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	i, age := 0, firstAge
	for i < ages-1 && delay > age {
		i, age = i+1, 2*age
	}
	d.counts[i]++
	if d.total++; d.total >= maxDelays {
		for i := range d.counts {
			d.counts[i] /= 2
		}
		d.total /= 2
	}
}

// shares returns, for every age, the share of successes that come within it. One more than are
// known is taken to come later than all: until there are some, little silence counts.
func (d *delays) shares() (all [ages]float64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	sum := 0.0
	for i, n := range d.counts {
		sum += n
		all[i] = sum / (d.total + 1)
	}
	return all
}

type familyKey struct {
	tenant uint32
	family string
}

// delaysOf returns the delays of a family, whose name is copied where it is new.
func (s *Store) delaysOf(tenant uint32, family string) *delays {
	s.delaysMu.Lock()
	defer s.delaysMu.Unlock()
	d := s.delays[familyKey{tenant, family}]
	if d == nil {
		d = &delays{}
		s.delays[familyKey{tenant, string([]byte(family))}] = d
	}
	return d
}

// cursor is how far the decisions of a queue have passed an age.
type cursor struct {
	chunk uint64 // the number of the chunk
	at    int    // the first item in it that has not
}

// Provisional returns decisions whose silence counts from now on, at most limit of them; the
// outcomes that follow say so (Match.Counted). asks names the families whose models can take
// a silence back. now is a steady time.
func (s *Store) Provisional(now decision.Time, asks func(tenantID, family string) bool, limit int) []Match {
	p := pass{asks: asks, limit: limit, shares: map[*delays][ages]float64{}}
	first := s.turn.Add(1) // each shard is the first at times, for when there is more than limit
	for i := range uint32(shardCount) {
		sh := &s.shards[(first+i)%shardCount]
		sh.mu.Lock()
		for _, q := range sh.queues {
			for stage, age := 0, firstAge; stage < ages && age < q.window; stage, age = stage+1, 2*age {
				p.over(sh, q, stage, now-age)
			}
		}
		sh.mu.Unlock()
	}
	return p.counted
}

// pass is one look at all decisions.
type pass struct {
	asks    func(tenantID, family string) bool
	limit   int
	shares  map[*delays][ages]float64
	counted []Match
}

// over looks at the decisions made until then that have not passed the age.
func (p *pass) over(sh *shard, q *queue, stage int, until decision.Time) {
	cur := &q.passed[stage]
	for len(p.counted) < p.limit {
		if cur.chunk < q.removed {
			*cur = cursor{chunk: q.removed}
		}
		i := int(cur.chunk - q.removed)
		if i >= len(q.chunks) {
			return
		}
		c := q.chunks[i]
		if cur.at = max(cur.at, c.next); cur.at == len(c.data) {
			if i == len(q.chunks)-1 {
				return // more may be added to it
			}
			*cur = cursor{chunk: cur.chunk + 1}
			continue
		}
		part, from, to := c.head(cur.at)
		if !part {
			v := viewOf(c, cur.at)
			if v.steady() > until {
				return
			}
			if p.counts(sh, &v, place{c.slot, uint32(cur.at)}, stage) {
				c.data[from] |= flagCounted
				rank, offerID := v.silentOffer(sh.store.node)
				v.ranking().setCounted(rank)
				if m, ok := v.match(offerID, sh.store.node); ok {
					p.counted = append(p.counted, m)
				}
			}
		}
		cur.at = to
	}
}

// counts says whether the silence of a decision counts from an age on.
func (p *pass) counts(sh *shard, v *view, at place, stage int) bool {
	if v.flags&(flagLabeled|flagCounted|allComing|flagOutage) != 0 || !p.asks(v.tenantID, v.family()) {
		return false
	}
	var text [64]byte
	hash := hashOf(v.tenant, v.appendID(text[:0], sh.store.node))
	d := sh.store.delaysOf(v.tenant, v.family())
	shares, known := p.shares[d]
	if !known {
		shares = d.shares()
		p.shares[d] = shares
	}
	// The highest bits say whether the decision is in the sample, the lowest in which shard.
	return float64(uint32(hash>>8))/(1<<32) < shares[stage] && sh.knows(v, v.chunk, int(at.at))
}

// inherit notes in a repeated ranking what became of the one that it replaces. One that was answered
// is not silent. A silence that counts does not count again, and an answer takes it back.
func (v view) inherit(old view) {
	if old.family() != v.family() || old.customer() != v.customer() {
		return
	}
	_, from, _ := v.chunk.head(v.place)
	v.chunk.data[from] |= old.flags & (flagLabeled | allComing)
	was, is := old.ranking(), v.ranking()
	if old.flags&flagCounted == 0 || was.len() == 0 { // no offer: a damaged file
		return
	}
	if rank := v.rankOf(is, old.offerID(was, was.counted())); rank >= 0 {
		v.chunk.data[from] |= flagCounted
		is.setCounted(rank)
	}
}

// Uncount takes back that the silence of decisions counts: it could not be recorded.
func (s *Store) Uncount(all []Match) {
	for i := range all {
		m := &all[i]
		s.mark(m.Tenant, m.TenantID, m.ID, func(v view, flags *byte) {
			if v.family() == m.Family {
				*flags &^= flagCounted
			}
		})
	}
}
