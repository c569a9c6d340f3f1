package pending

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Match is what an outcome takes from its decision: the decision with one of its offers.
type Match struct {
	ID       string // of the decision
	TenantID string
	Tenant   uint32        // the tenant's number; 0 from another node
	At       decision.Time // when it was made

	ModelID, Family, Variant, ExperimentID string
	Version                                uint64

	CustomerID string
	ChannelID  string
	Row        decision.Row // customer and context
	OfferID    string
	CategoryID string       // of the offer
	Offer      decision.Row // the offer's own attributes
	Propensity float64      // of the offer; 0: not known

	// Counted is set when the decision's silence counted provisionally.
	Counted *decision.Counted
	// Seen has the customer's history with the offer, and with that of Counted.
	Seen decision.Seen
	// Ambiguous: a decision of another family fits the outcome as well.
	Ambiguous bool
	// Own: the key that sends the outcome chose the decision's id.
	Own bool
	// InOutage: the decision was made while its node refused its outcomes.
	InOutage bool
}

// Seek returns a decision with one of its offers, for an outcome that is to be recorded: the
// first offer without an OfferID. It has no ID when the decision is not remembered, or has no such
// offer. Until Label is called, the decision's silence does not begin to count.
func (s *Store) Seek(tenant uint32, tenantID string, q *Question) (best Match) {
	s.mark(tenant, tenantID, q.ID, func(v view, flags *byte) {
		own := v.madeBy(q.KeyID)
		m, ok := v.match(q.OfferID, s.node)
		if m.Own = own; ok && q.Choose(&best, &m) {
			*flags = withComing(*flags)
		}
	})
	return best
}

// withComing counts one more outcome that is on its way.
func withComing(flags byte) byte {
	if flags&allComing == allComing {
		return flags
	}
	return flags + oneComing
}

// Label says that a decision had an outcome at a time, and whether it was a success. When all,
// which is called with each family that has the id, says that it labelled the decision for all who
// learn from silence, the end of the window means nothing any more.
func (s *Store) Label(tenant uint32, tenantID, id string, at decision.Time, success bool, all func(family string) bool) {
	s.mark(tenant, tenantID, id, func(v view, flags *byte) {
		if *flags&allComing != 0 {
			*flags -= oneComing
		}
		if !all(v.family()) {
			return
		}
		if success && *flags&flagLabeled == 0 {
			s.delaysOf(tenant, v.family()).add(at - v.at)
		}
		*flags |= flagLabeled
	})
}

// Unlabel says that the answer to a decision was undone: it can end in silence again.
func (s *Store) Unlabel(tenant uint32, tenantID string, o *decision.Outcome) {
	s.mark(tenant, tenantID, o.DecisionID, func(v view, flags *byte) {
		if o.Means(v.family()) {
			*flags &^= flagLabeled
		}
	})
}

// UnlabelFunc is Unlabel for the labelled decisions that open names. It looks at every decision. The
// texts are valid during the call only.
func (s *Store) UnlabelFunc(open func(tenant uint32, tenantID, family, id string) bool) {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		for _, q := range sh.queues {
			for _, c := range q.chunks {
				sh.unlabel(c, open)
			}
		}
		sh.mu.Unlock()
	}
}

func (sh *shard) unlabel(c *chunk, open func(tenant uint32, tenantID, family, id string) bool) {
	var text [64]byte
	for at := c.next; at < len(c.data); {
		part, flags, to := c.head(at)
		if !part && c.data[flags]&flagLabeled != 0 {
			if v := viewOf(c, at); open(v.tenant, v.tenantID, v.family(), string(v.appendID(text[:0], sh.store.node))) {
				c.data[flags] &^= flagLabeled
			}
		}
		at = to
	}
}

// mark has f change the flags of the decisions with an id.
func (s *Store) mark(tenant uint32, tenantID, id string, f func(v view, flags *byte)) {
	hash := hashOf(tenant, id)
	sh := &s.shards[hash%shardCount]
	sh.mu.Lock()
	defer sh.mu.Unlock()
	sh.each(keyOf(tenant, id), tenantID, id, f)
}

// EraseFunc forgets the decisions that erased names: nothing of the customer stays in memory, and
// no silence is reported. To look at every decision takes some tenths of a second. If all of them are of
// one customer, only that one is searched for, which is much faster.
func (s *Store) EraseFunc(only string, erased func(tenantID, customerID string, at decision.Time) bool) {
	stored := wire.AppendString(nil, only)
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		for _, q := range sh.queues {
			for _, c := range q.chunks {
				if only == "" || bytes.Contains(c.data, stored) {
					sh.erase(c, erased)
				}
			}
		}
		sh.mu.Unlock()
	}
}

func (sh *shard) erase(c *chunk, erased func(tenantID, customerID string, at decision.Time) bool) {
	for at := 0; at < len(c.data); {
		part, from, to := c.head(at)
		if !part {
			v := viewOf(c, at)
			personal := from + v.body.Offset()
			if erased(v.tenantID, v.body.String(), v.at) {
				sh.drop(&v, c, at)
				clear(c.data[personal:to])
			}
		}
		at = to
	}
}

// erased reports whether erase has cleared the decision: any other has a count of offers. The view must
// not have been read further than its head.
func (v view) erased() bool { return strings.TrimLeft(v.body.Rest(), "\x00") == "" }

// Due are decisions whose windows have ended, and of these the silent ones: without an
// outcome that labels them.
type Due struct {
	Silent []Match // each with the offer that its silence is a no to
	Window decision.Time

	shard *shard
	queue *queue
	count int
}

// maxDue bounds how many decisions are looked at while their shard is locked.
const maxDue = 500

// Due returns the next decisions whose windows have ended at a steady time, of which asks names
// the families whose models learn from silence. They are remembered until Done. It must
// not be called again before that, and ok is false when there is none. Of these families, the decisions
// of the waiting tenants are set aside, until a call that does not name the tenant.
func (s *Store) Due(now decision.Time, asks func(tenantID, family string) bool, waiting ...uint32) (d Due, ok bool) {
	for i := range s.shards {
		sh := &s.shards[i]
		sh.mu.Lock()
		for _, q := range sh.queues { // they change only in a turn that returns
			if d := sh.due(q, now, asks, waiting); d.count > 0 {
				sh.mu.Unlock()
				return d, true
			}
		}
		sh.mu.Unlock()
	}
	return d, false
}

func (sh *shard) due(q *queue, now decision.Time, asks func(tenantID, family string) bool, waiting []uint32) Due {
	d := Due{Window: q.window, shard: sh, queue: q}
	if q.aside != 0 && slices.Contains(waiting, q.aside) {
		if !q.marked {
			return d
		}
		now, asks = now-maxAside, func(_, _ string) bool { return false }
	}
	for _, c := range q.chunks {
		next := c.next
		for at, ok := c.decision(); ok && d.count < maxDue; at, ok = c.decision() {
			v := viewOf(c, at)
			if v.steady()+q.window > now {
				c.next = next
				return d
			}
			if slices.Contains(waiting, v.tenant) && asks(v.tenantID, v.family()) && sh.knows(&v, c, at) {
				sh.setAside(c, at, q.window) // also with a label: its outcome may wait for a rejoin
			} else if m, silent := sh.silent(&v, c, at, asks); silent {
				_, flags, _ := c.head(at)
				c.data[flags] = withComing(c.data[flags])
				d.Silent = append(d.Silent, m)
			}
			d.count++
			c.skip()
		}
		c.next = next
		if d.count == maxDue {
			break
		}
	}
	return d
}

// silent returns a decision that nobody answered, for families that ask for it.
func (sh *shard) silent(v *view, c *chunk, at int, asks func(tenantID, family string) bool) (m Match, ok bool) {
	if v.flags&flagLabeled != 0 {
		return m, false
	}
	if !sh.knows(v, c, at) {
		return m, false // a later decision has the id
	}
	if !asks(v.tenantID, v.family()) {
		return m, false
	}
	_, offerID := v.silentOffer(sh.store.node)
	return v.match(offerID, sh.store.node)
}

// Done forgets the decisions that Due returned.
func (s *Store) Done(d Due) {
	sh := d.shard
	sh.mu.Lock()
	defer sh.mu.Unlock()
	for len(d.queue.chunks) > 0 {
		c := d.queue.chunks[0]
		at, ok := c.decision()
		if ok && d.count == 0 {
			return
		}
		if !ok {
			sh.removeFirst(d.queue)
			continue
		}
		sh.forget(c, at)
		c.skip()
		d.count--
	}
	sh.removeIfEmpty(d.queue)
}

func (sh *shard) removeFirst(q *queue) {
	sh.remove(q.chunks[0])
	q.chunks = slices.Delete(q.chunks, 0, 1)
	q.removed++
}

func (sh *shard) forget(c *chunk, at int) {
	v := viewOf(c, at)
	sh.drop(&v, c, at)
	sh.store.count.Add(-1)
}

// drop takes a decision from the index, unless a later one has its id.
func (sh *shard) drop(v *view, c *chunk, at int) {
	sh.unlink(sh.keyOf(v), place{c.slot, uint32(at)})
}

// ReasonDecisionUnknown refines the error of an outcome that needs a decision that no node
// remembers.
const ReasonDecisionUnknown = "decision_unknown"

// ErrNoDecision refuses an outcome that cannot do without its decision.
func ErrNoDecision(o *decision.Outcome) error {
	return &decision.Error{Kind: decision.KindNotFound, Reason: ReasonDecisionUnknown, Msg: fmt.Sprintf(
		"decision %.60q is not remembered (its reward window is over, its node has crashed, it was not in the sample, or its attributes were too large), or it did not have the offer; send modelId, customerId, offerId and attributes with the outcome", o.DecisionID)}
}
