package pending

import (
	"encoding/binary"
	"os"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A node that takes no writes still decides. Many answers to those decisions are refused and never
// come again, so the decisions get a mark. See "An outage of writes" in DESIGN.md.

// BeginOutage marks the decisions that were made since a steady time, and all new ones until EndOutage.
func (s *Store) BeginOutage(since decision.Time) {
	s.flags.Store(flagOutage)
	s.eachSince(since, func(flags *byte) {
		if *flags&(flagLabeled|flagCounted) == 0 {
			*flags |= flagOutage
		}
	})
}

// EndOutage ends the marking of new decisions.
func (s *Store) EndOutage() { s.flags.Store(0) }

// eachSince has f change the flags of the decisions that were made since a steady time. It reads the
// newest chunks only: rankings wait for the lock.
func (s *Store) eachSince(since decision.Time, f func(flags *byte)) {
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
func (c *chunk) eachSince(since decision.Time, f func(flags *byte)) (older bool) {
	for at := c.next; at < len(c.data); {
		part, from, to := c.head(at)
		if !part {
			if v := viewOf(c, at); v.steady() < since {
				older = true
			} else {
				f(&c.data[from])
			}
		}
		at = to
	}
	return older
}

// Outage has the dates between which a node took no writes. Until is 0 while it lasts.
type Outage struct{ Since, Until decision.Time }

// Outage returns the outage that the log does not know yet, else the zero one.
func (p *Progress) Outage() Outage {
	p.outageMu.Lock()
	defer p.outageMu.Unlock()
	return p.outage
}

// NoteOutage notes an outage. It becomes one with an earlier one that is not reported.
func (p *Progress) NoteOutage(o Outage) {
	p.outageMu.Lock()
	defer p.outageMu.Unlock()
	if p.outage.Since != 0 {
		o.Since = p.outage.Since
	}
	p.outage = o
}

// ForgetOutage forgets an outage that is dealt with, unless another has begun since.
func (p *Progress) ForgetOutage(o Outage) {
	p.outageMu.Lock()
	defer p.outageMu.Unlock()
	if p.outage == o {
		p.outage = Outage{}
	}
}

func (p *Progress) saveOutage() error {
	o := p.Outage()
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
		p.outage = Outage{decision.Time(binary.LittleEndian.Uint64(b)), decision.Time(binary.LittleEndian.Uint64(b[8:]))}
	}
	return os.Remove(p.path + outageEnding)
}
