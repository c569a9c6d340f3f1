package pending

import (
	"encoding/binary"
	"maps"
	"os"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A node that refuses outcomes still decides. Many answers to those decisions never come again, so the
// decisions get a mark. See "An outage of writes" in DESIGN.md.

// AllTenants stands for the number of a tenant where the whole node has the outage.
const AllTenants = 0

// BeginOutage marks a tenant's decisions that were made since a steady time, and all new ones until EndOutage.
func (s *Store) BeginOutage(tenant uint32, since decision.Time) {
	s.marking(tenant).Store(true)
	s.eachSince(since, func(of uint32, flags *byte) {
		if (tenant == AllTenants || tenant == of) && *flags&(flagLabeled|flagCounted) == 0 {
			*flags |= flagOutage
		}
	})
}

// EndOutage ends the marking of new decisions.
func (s *Store) EndOutage(tenant uint32) { s.marking(tenant).Store(false) }

func (s *Store) marking(tenant uint32) *atomic.Bool {
	if tenant == AllTenants {
		return &s.outage
	}
	return &s.usage(tenant).outage
}

// eachSince has f change the flags of the decisions that were made since a steady time. It reads the
// newest chunks only: rankings wait for the lock.
func (s *Store) eachSince(since decision.Time, f func(tenant uint32, flags *byte)) {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		for _, q := range sh.queues {
			for k, older := len(q.chunks)-1, false; k >= 0 && !older; k-- {
				older = q.chunks[k].eachSince(since, f)
			}
		}
		sh.mu.Unlock()
	}
}

// eachSince reports whether the chunk has older decisions too.
func (c *chunk) eachSince(since decision.Time, f func(tenant uint32, flags *byte)) (older bool) {
	for at := c.next; at < len(c.data); {
		part, from, to := c.head(at)
		if !part {
			if v := viewOf(c, at); v.steady() < since {
				older = true
			} else {
				f(v.tenant, &c.data[from])
			}
		}
		at = to
	}
	return older
}

// Outage has the dates between which a node refused outcomes. Until is 0 while it lasts.
type Outage struct{ Since, Until decision.Time }

// Outages returns the outages that the log does not know yet, by tenant.
func (p *Progress) Outages() map[uint32]Outage {
	p.outageMu.Lock()
	defer p.outageMu.Unlock()
	return maps.Clone(p.outages)
}

// NoteOutage notes an outage. It becomes one with an earlier one that is not reported.
func (p *Progress) NoteOutage(tenant uint32, o Outage) {
	p.outageMu.Lock()
	defer p.outageMu.Unlock()
	if earlier, ok := p.outages[tenant]; ok {
		o.Since = earlier.Since
	}
	p.outages[tenant] = o
}

// ForgetOutage forgets an outage that is dealt with, unless another has begun since.
func (p *Progress) ForgetOutage(tenant uint32, o Outage) {
	p.outageMu.Lock()
	defer p.outageMu.Unlock()
	if p.outages[tenant] == o {
		delete(p.outages, tenant)
	}
}

func (p *Progress) saveOutage() error {
	o := p.Outages()[AllTenants]
	if o.Since == 0 {
		return nil
	}
	b := binary.LittleEndian.AppendUint64(nil, uint64(o.Since))
	return os.WriteFile(p.path+outageEnding, binary.LittleEndian.AppendUint64(b, uint64(o.Until)), 0o600)
}

func (p *Progress) loadOutage() error {
	b, err := os.ReadFile(p.path + outageEnding)
	if err != nil {
		return nil // there was none
	}
	if len(b) == 16 && p.resumed {
		p.outages[AllTenants] = Outage{decision.Time(binary.LittleEndian.Uint64(b)), decision.Time(binary.LittleEndian.Uint64(b[8:]))}
	}
	return os.Remove(p.path + outageEnding)
}
