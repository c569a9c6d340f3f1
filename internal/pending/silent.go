package pending

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// A training asks every node for the decisions that have no label yet, part by part. A question is
// the tenant's number and id, the part, the level of the sample, and the families. The answer is the
// level of its own sample, then each decision as a Match with its history.

// maxSilent bounds the bytes of one answer. With more decisions the sample gets smaller.
const maxSilent = 1 << 20

// Silent is a sample of a tenant's decisions that have no label yet.
type Silent struct {
	Tenant   uint32
	TenantID string
	Families []string // none: all

	level   int // the sample is the share ½^level of the ids
	answers []string
}

// AppendQuestion appends the question for one of the Parts parts of a node.
func (s *Silent) AppendQuestion(b []byte, part int) []byte {
	b = append(wire.AppendString(wire.AppendUvarint(b, uint64(s.Tenant)), s.TenantID), byte(part), byte(s.level))
	for _, family := range s.Families {
		b = wire.AppendString(b, family)
	}
	return b
}

// Add takes an answer.
func (s *Silent) Add(answer []byte) error {
	r := wire.NewReader(string(answer))
	s.level = max(s.level, int(r.Byte()))
	s.answers = append(s.answers, r.Rest())
	return r.Err()
}

// Samples reports whether the decision with an id is in the sample, be it silent or not.
func (s *Silent) Samples(id string) bool { return sampled(hashOf(s.Tenant, id), s.level) }

// Each calls f for each decision, with the offer that its silence is a no to. The order is always the same.
func (s *Silent) Each(f func(*Match) error) error {
	for _, answer := range s.answers {
		for r := wire.NewReader(answer); r.Len() > 0; {
			m := readMatch(&r)
			if r.Bool() {
				m.Seen = command.ReadSeen(&r)
			}
			if r.Err() != nil {
				return r.Err()
			}
			if !s.Samples(m.ID) {
				continue
			}
			if err := f(&m); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *Match) appendSilent(b []byte) []byte {
	if b = wire.AppendBool(m.append(b), m.Seen.Known); m.Seen.Known {
		b = command.AppendSeen(b, &m.Seen)
	}
	return b
}

// AnswerSilent answers a question of Silent.
func (s *Store) AnswerSilent(question string) ([]byte, error) {
	r := wire.NewReader(question)
	q := Silent{Tenant: uint32(r.Uvarint()), TenantID: r.String()}
	sh := &s.shards[r.Byte()%Parts]
	q.level = int(r.Byte())
	for r.Err() == nil && r.Len() > 0 {
		q.Families = append(q.Families, r.String())
	}
	if r.Err() != nil {
		return nil, r.Err()
	}
	sh.mu.Lock()
	queues := slices.Clone(sh.queues)
	sh.mu.Unlock()
	var b []byte
	for _, queue := range queues {
		for next, more := uint64(0), true; more; {
			b, next, more = sh.appendSilent(b, &q, queue, next)
			for len(b) > maxSilent {
				q.level++
				q.answers, b = []string{string(b)}, b[:0]
				if err := q.Each(func(m *Match) error { b = m.appendSilent(b); return nil }); err != nil {
					return nil, decision.Errorf(decision.KindInternal, "a pending decision cannot be read: %v", err)
				}
			}
		}
	}
	return append([]byte{byte(q.level)}, b...), nil
}

// appendSilent appends the silent decisions of a queue's first chunk from a number on. Rankings
// wait for the lock, so it is held for one chunk only.
func (sh *shard) appendSilent(b []byte, of *Silent, q *queue, number uint64) (_ []byte, next uint64, more bool) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	number = max(number, q.removed)
	if number-q.removed >= uint64(len(q.chunks)) {
		return b, number, false
	}
	c := q.chunks[number-q.removed]
	asks := func(_, family string) bool { return len(of.Families) == 0 || slices.Contains(of.Families, family) }
	var text [64]byte
	for at := c.next; at < len(c.data); {
		shared, _, to := c.head(at)
		if !shared {
			if v := viewOf(c, at); v.tenant == of.Tenant && v.tenantID == of.TenantID && sampled(hashOf(v.tenant, v.appendID(text[:0], sh.store.node)), of.level) {
				if m, ok := sh.silent(&v, c, at, asks); ok && !m.InOutage {
					b = m.appendSilent(b)
				}
			}
		}
		at = to
	}
	return b, number + 1, true
}
