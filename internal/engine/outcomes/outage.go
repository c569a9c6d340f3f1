package outcomes

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/pending"
)

// Outages notices that this node refuses outcomes: those of all tenants, or of one. It would record the silence
// of their decisions later. See "An outage of writes" in internal/pending/DESIGN.md. It belongs to one goroutine.
type Outages struct {
	outcomes *Outcomes
	last     pending.Moment     // of the last look; zero: the node does not decide yet
	lasting  map[uint32]*outage // by the tenant's number, or pending.AllTenants
	barred   map[uint32]bool    // see barLargeTenants
}

type outage struct {
	since pending.Moment // when outcomes were last taken
	marks bool           // it is long enough to mark decisions
}

// OutageInterval is how often Outages.Look is called.
const OutageInterval = 100 * time.Millisecond

// NewOutages returns one that goes on with the outages in which the node was stopped, if any.
func NewOutages(s *Outcomes) *Outages {
	w := &Outages{outcomes: s, lasting: map[uint32]*outage{}}
	for tenant, o := range s.progress.Outages() {
		s.pending.BeginOutage(tenant, s.pending.Now().Steady())
		w.lasting[tenant] = &outage{since: pending.Moment{At: o.Since}, marks: true}
	}
	return w
}

// Look notes whether the node takes writes, and which tenants it refuses.
func (w *Outages) Look(now pending.Moment, writes bool) {
	s := w.outcomes
	serving := s.Serving() == nil
	w.note(pending.AllTenants, now, !writes)
	if serving { // else the node may not know all tenants
		refused := s.refusedTenants()
		for tenant := range refused {
			w.note(tenant, now, true)
		}
		w.barLargeTenants()
		for tenant := range w.lasting {
			if tenant != pending.AllTenants && !refused[tenant] {
				w.note(tenant, now, false)
			}
		}
	}
	if writes || serving || w.last.At != 0 {
		w.last = now
	}
}

// barShare: a tenant's decisions may exceed what its quota leaves by this part of the node's memory. Then no more
// are remembered. They are in no quota, and would take the room of the others before a collection shows that.
const barShare = 32

func (w *Outages) barLargeTenants() {
	s, barred := w.outcomes, map[uint32]bool{}
	if margin := int64(s.Memory.Limit / barShare); margin > 0 {
		for id, t := range s.Machine.Directory.Tenants() {
			if s.pending.BytesOf(t.Ordinal) > s.Memory.Left(id)+margin {
				barred[t.Ordinal] = true
				s.pending.Bar(t.Ordinal, true)
			}
		}
	}
	for tenant := range w.barred {
		s.pending.Bar(tenant, barred[tenant])
	}
	w.barred = barred
}

// note begins, continues or ends the outage of a tenant.
func (w *Outages) note(tenant uint32, now pending.Moment, refused bool) {
	s, o := w.outcomes, w.lasting[tenant]
	if o == nil {
		if !refused || w.last.At == 0 {
			return
		}
		o = &outage{since: w.last}
		w.lasting[tenant] = o
	}
	length := now.Steady() - o.since.Steady()
	if refused || o.marks {
		s.refusals.extendGrace(tenant, o.since.Steady(), now.Steady(), min(length, loss.MaxGrace))
	}
	switch {
	case !refused:
		if delete(w.lasting, tenant); o.marks {
			s.pending.EndOutage(tenant)
			s.progress.NoteOutage(tenant, pending.Outage{Since: o.since.At, Until: o.since.At + max(length, core.MinAbsence)})
		}
	case !o.marks && length >= core.MinAbsence && s.Level() >= command.LevelOutage:
		s.progress.NoteOutage(tenant, pending.Outage{Since: o.since.At})
		s.pending.BeginOutage(tenant, o.since.Steady())
		o.marks = true
	}
}

// refusedTenants returns the numbers of the tenants whose outcomes this node refuses, while it may take others.
func (s *Outcomes) refusedTenants() map[uint32]bool {
	all, steady := map[uint32]bool{}, s.Steady()
	for id, t := range s.Machine.Directory.Tenants() {
		// A tenant that is Arriving has no clients yet.
		if at := t.At(steady); at == catalogue.Leaving || at == catalogue.Left || at == catalogue.Entering || s.overQuota(id) || s.CheckDisk(id) != nil {
			all[t.Ordinal] = true
		}
	}
	return all
}

// overQuota reports whether a tenant has no memory for its outcomes. One that grows by outcomes stops
// just below its quota, so what counts is the size of the last one, if that was refused.
func (s *Outcomes) overQuota(tenantID string) bool {
	return s.Memory.Left(tenantID) < s.refusals.needed(tenantID, s.pending.Now().Steady())
}

// refusals has what the node remembers of refused outcomes. All times are steady times.
type refusals struct {
	mu     sync.Mutex
	graces map[uint32]grace // as Outages.lasting
	needs  map[string]need  // by the tenant's id
}

// grace says that no window which ended after since is closed before until.
type grace struct{ since, until decision.Time }

// need is the memory of an outcome that was refused at the tenant's quota.
type need struct {
	bytes int64
	until decision.Time
}

// needTime is how long a refusal counts if no other outcome comes, in milliseconds.
const needTime = 60_000

// setNeed notes what a tenant's last outcomes needed; the zero need says that they were taken.
func (r *refusals) setNeed(tenantID string, n need) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n.bytes == 0 {
		delete(r.needs, tenantID)
	} else {
		r.needs[tenantID] = n
	}
}

func (r *refusals) needed(tenantID string, now decision.Time) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := r.needs[tenantID]; now < n.until {
		return n.bytes
	}
	delete(r.needs, tenantID)
	return 0
}

func (r *refusals) extendGrace(tenant uint32, since, now, by decision.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	next := grace{since, now + by}
	if g := r.graces[tenant]; g.until > now {
		next = grace{g.since, max(g.until, next.until)}
	}
	r.graces[tenant] = next
}

// closing returns the time until which reward windows are to be closed now. It adds the tenants to
// waiting whose clients still have time to retry.
func (r *refusals) closing(now decision.Time, waiting map[uint32]bool) decision.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.graces, func(_ uint32, g grace) bool { return g.until <= now })
	for tenant, g := range r.graces {
		if tenant == pending.AllTenants {
			now = min(now, g.since)
		} else {
			waiting[tenant] = true
		}
	}
	return now
}

// reportOutages replicates the outages that have ended, for trainings: the decisions before them have
// lost their slow answers. It adds the tenants to waiting whose outage lasts or is not in the log.
func (s *Outcomes) reportOutages(ctx context.Context, waiting map[uint32]bool) {
	for tenant, o := range s.progress.Outages() {
		if o.Until != 0 && s.reportOutage(ctx, tenant, o) {
			s.progress.ForgetOutage(tenant, o)
		} else {
			waiting[tenant] = true
		}
	}
}

// maxTenantOutages bounds a tenant's outages in the list of losses. One that is at its quota again and
// again would push out the losses of all others.
const maxTenantOutages = 50

// reportOutage reports whether it is done.
func (s *Outcomes) reportOutage(ctx context.Context, tenant uint32, o pending.Outage) bool {
	id, ok := s.tenantID(tenant)
	if !ok || !s.Machine.Directory.SilentFamilies().Any() {
		return true
	}
	if all := core.Part[*loss.List](s.Core); len(all.Of(id))-len(all.Of("")) < maxTenantOutages {
		// A node notices a moment late that it has no leader.
		lost := loss.Loss{Node: decision.NodeNumber(s.NodeID), TenantID: id, Through: o.Since - loss.Lag, Started: o.Since, Outage: o.Until - o.Since, Members: s.MemberNumbers()}
		if _, _, err := core.Do[machine.Nothing](ctx, s.Core, &command.Header{Kind: loss.KindReport}, lost); err != nil {
			s.Log.Debug().Err(err).Msg("an outage of writes waits to be recorded")
			return false
		}
	}
	line, what := s.Log.Warn().Stringer("since", o.Since).Stringer("until", o.Until), "this node took no writes"
	if id != "" {
		line, what = line.Str("tenant", id), "this node refused a tenant's outcomes"
	}
	line.Msg(what + ", so answers may be missing; where silence is a negative, models, experiments and the figures of offers leave out its decisions of that time")
	return true
}

// tenantID returns the id of the tenant with a number, unless it was deleted. That of pending.AllTenants is empty.
func (s *Outcomes) tenantID(number uint32) (id string, ok bool) {
	for id, t := range s.Machine.Directory.Tenants() {
		if t.Ordinal == number {
			return id, true
		}
	}
	return "", number == pending.AllTenants
}
