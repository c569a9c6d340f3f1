package core

import (
	"errors"
	"fmt"
	"math"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/labels"
	"github.com/praetor-engine/praetor/internal/machine"
)

// A tenant with its sandboxes may have four times the memory that is still free. So the largest
// tenant stops at four fifths of what the others leave, and they go on in the last fifth. Idle
// tenants reserve nothing, and nobody has to choose a figure. These are the dynamic thresholds of
// Choudhury and Hahne (IEEE/ACM Transactions on Networking 6(2), 1998).
const (
	quotaFactor = 4
	// leastQuota: a tenant may have this part of the limit until the whole node is full.
	leastQuota = 100
	// noQuota is the room of a node with one tenant, or without a limit.
	noQuota = math.MaxInt64 / 16
)

// Quota refuses the writes of a tenant that would take the memory of the others. It is decided on
// the node that takes the write; applying the log does not depend on it.
type Quota struct {
	// NodeRoom is how many bytes may be charged to all accounts before the node is full.
	NodeRoom atomic.Int64
	// Room is the same where several tenants share it, else noQuota.
	Room     atomic.Int64
	Refusals atomic.Uint64

	machine *machine.Machine
	least   int64                  // bytes, see leastQuota
	refused atomic.Pointer[string] // the latest tenant, until Watch has seen it
	// unmeasured is what was reserved since the last measurement, by all tenants.
	unmeasured atomic.Int64

	// Of share alone: the live memory that is in no account, and its last call's figures.
	other, lastLive, lastOwned int64
}

// measure brings up to date what the accounts have besides models and optimizations. It returns
// the sum of that, and how many accounts there are. Its cost does not depend on what models learned.
func (q *Quota) measure() (sum int64, accounts int) {
	m, bytes, scratch := q.machine, map[string]int64{}, map[string]int{}
	m.RLock()
	inExperiments, offers, trials := m.Catalogue.ExperimentTotals().ByTenant, m.Offers, m.Trials
	tenants := m.Directory.Tenants()
	for id, t := range tenants {
		bytes[t.Owner()] += int64(catalogue.Bytes(m.Catalogue, id) + m.Events.Bytes(id))
	}
	m.RUnlock()
	for _, o := range m.Directory.Optimizations() { // its actor does not know these
		if t, ok := tenants[o.TenantID]; ok {
			bytes[t.Owner()] += int64(catalogue.TextBytes(o.Record().AllowedOrigins))
			if view := o.Actor.Published().View; view != nil {
				scratch[t.Owner()] = max(scratch[t.Owner()], view.Scratch)
			}
		}
	}
	for id, t := range tenants {
		// The labels are for the apply goroutine alone: every outcome counts as that of a decision.
		answered := min(m.History.Count(t.Ordinal), labels.MaxDecisions)
		bytes[t.Owner()] += labels.DecisionBytes*answered + m.History.SummaryBytes(t.Ordinal) + int64(16*inExperiments[id]+offers.Bytes(id)+trials.Bytes(id))
	}
	for owner, n := range bytes {
		m.Shares.Account(owner).Measured.Store(n)
		m.Shares.Account(owner).Scratch.Store(int64(scratch[owner]))
		sum += n
	}
	return sum, len(bytes)
}

// reserve counts bytes for a tenant until the next measurement finds them.
func (q *Quota) reserve(tenant string, bytes int64) {
	if t, ok := q.machine.Directory.Tenants()[tenant]; ok {
		q.machine.Shares.Account(t.Owner()).Measured.Add(bytes)
		q.unmeasured.Add(bytes)
	}
}

// Of returns the bytes that a tenant has with its sandboxes.
func (q *Quota) Of(tenant string) int64 { return q.machine.Shares.Account(tenant).Bytes() }

// taken returns the bytes that all tenants have of the room.
func (q *Quota) taken() int64 { return q.machine.Shares.Charged() + q.unmeasured.Load() }

// share sets the room of a node that is full at so many live bytes. The live memory is that of the
// last collection, while the accounts are of this moment. A new figure is of some time since the
// last call, when the accounts had between what they had then and what they have now. So the
// estimate of the other memory changes only as far as it must.
func (q *Quota) share(full, live, charged, measured int64, tenants int) {
	owned := charged + measured
	if live != q.lastLive {
		q.other = min(max(q.other, live-max(owned, q.lastOwned)), live-min(owned, q.lastOwned))
	}
	q.lastLive, q.lastOwned = live, owned
	room := full - q.other - measured
	q.NodeRoom.Store(room)
	if tenants < 2 {
		room = noQuota
	}
	q.Room.Store(room)
}

// free returns how many more bytes all tenants may take, which is negative on a full node.
func (q *Quota) free() int64 { return q.NodeRoom.Load() - q.taken() }

// Left returns how many more bytes a tenant may take, which is negative beyond its quota. It takes
// no lock and does not allocate.
func (q *Quota) Left(tenant string) int64 {
	room := q.Room.Load()
	if room == noQuota {
		return noQuota
	}
	t, ok := q.machine.Directory.Tenants()[tenant]
	if !ok {
		return noQuota
	}
	account := q.machine.Shares.Account(t.Owner())
	own, free := account.Bytes(), room-q.taken()-account.Scratch.Load()
	return max((quotaFactor*free-own)/(quotaFactor+1), q.least-own) // what it takes is not free any more
}

// fitsQuota refuses a write that may need more bytes than the tenant has left.
func (q *Quota) fitsQuota(tenant string, bytes int64) error {
	left := q.Left(tenant)
	if bytes <= left {
		return nil
	}
	t := q.machine.Directory.Tenants()[tenant]
	if t.ID == "" { // deleted just now: the log says so
		return nil
	}
	owner := t.Owner()
	q.refused.Store(&owner)
	q.Refusals.Add(1)
	const mib = 1 << 20
	why := "which is its quota on this node"
	if left > 0 {
		why = fmt.Sprintf("and this write may need %d MiB, more than its quota on this node leaves", (bytes+mib-1)/mib)
	}
	return &decision.Error{Kind: decision.KindUnavailable, Reason: reasonQuota, Msg: fmt.Sprintf(
		"this tenant and its sandboxes have about %d MiB of memory, %s; nothing was written: delete or reset models, delete sandboxes, "+
			"or ask the operator for more memory; scores go on", q.machine.Shares.Account(t.Owner()).Bytes()/mib, why)}
}

const reasonQuota = "tenant_memory"

// OverQuota reports whether an error is a refusal at a tenant's quota.
func OverQuota(err error) bool {
	e, ok := errors.AsType[*decision.Error](err)
	return ok && e.Reason == reasonQuota
}
