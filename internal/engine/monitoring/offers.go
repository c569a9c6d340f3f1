package monitoring

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/part/loss"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Offers is a page of a report on a tenant's offers.
type Offers struct {
	*offers.Report
	core.List[*offers.Offer]
}

// Offers reports what customers answered to each offer, whatever model decided. The
// cursor is how many were shown: another answer may have moved them.
func (s *Monitoring) Offers(tenant string, q offers.Query, page core.Page, now decision.Time) (Offers, error) {
	if _, err := s.Machine.Directory.Tenant(tenant); err != nil {
		return Offers{}, err
	}
	if q.Days < 1 || q.Days > offers.MaxDays {
		return Offers{}, decision.Invalid("days", "must be 1 to %d, got %d", offers.MaxDays, q.Days)
	}
	if err := core.CheckLimit(page.Limit); err != nil {
		return Offers{}, err
	}
	shown, err := core.ParseCursor(page.Cursor)
	if err != nil {
		return Offers{}, err
	}
	s.Machine.RLock()
	store := s.Machine.Offers // a restored snapshot brings another
	s.Machine.RUnlock()
	r := Offers{Report: store.Report(tenant, q, now)}
	r.DecisionsLostAt = s.lastLoss(tenant, r.From, now)
	all := r.Report.Offers
	rest := all[min(shown, uint64(len(all))):]
	r.List = core.List[*offers.Offer]{Items: rest[:min(page.Limit, len(rest))], Total: int64(len(all)), HasMore: len(rest) > page.Limit}
	if q.Details {
		r.Detail(r.Items)
	}
	if r.HasMore {
		r.Cursor = core.FormatCursor(shown + uint64(page.Limit))
	}
	return r, nil
}

// lastLoss returns when a node last lost decisions whose silence would have counted, from a day on. A node that is away may have.
func (s *Monitoring) lastLoss(tenant string, from decision.Date, now decision.Time) (at decision.Time) {
	d := &s.Machine.Directory
	for _, l := range loss.AsOf(append(machine.Part[*loss.List](d).Of(tenant), s.Absent()...), now) {
		if l.Outage == 0 && decision.DateOf(l.Through+loss.Lag) >= from {
			at = max(at, l.Through)
		}
	}
	if at == 0 || !d.SilentFamilies().AnyOf(tenant) {
		return 0
	}
	return at
}

// OfferNames finds out what offers are called: it looks at some rankings, and replicates
// the names that are new.
type OfferNames struct {
	*core.Core
	looked atomic.Int64 // when a ranking was last looked at, in Unix milliseconds

	mu      sync.Mutex
	unknown map[string]map[string]string // tenant → offer → name
}

// One ranking in 50 ms is looked at, which costs 20 µs at most; so many names of a tenant
// are replicated at a time.
const (
	namesLookEvery  = 50
	maxUnknownNames = 10_000
)

// Note looks at the offers of a ranking. It takes no lock and allocates nothing unless
// it is time to look.
func (n *OfferNames) Note(req *scoring.Request) {
	last := n.looked.Load()
	if req.Offers[0].Name == "" || max(int64(req.At)-last, last-int64(req.At)) < namesLookEvery || !n.looked.CompareAndSwap(last, int64(req.At)) {
		return
	}
	if !n.Machine.TryRLock() { // a score waits for nothing
		return
	}
	known := n.Machine.Offers.Names(req.Tenant)
	n.Machine.RUnlock()
	n.mu.Lock()
	defer n.mu.Unlock()
	for i := range req.Offers {
		if o := &req.Offers[i]; o.Name != "" && known[o.ID] != o.Name {
			n.add(req.Tenant, o)
		}
	}
}

func (n *OfferNames) add(tenant string, o *scoring.Offer) {
	names := n.unknown[tenant]
	if names == nil {
		names = map[string]string{}
		n.unknown[strings.Clone(tenant)] = names
	}
	if len(names) < maxUnknownNames {
		names[strings.Clone(o.ID)] = strings.Clone(o.Name)
	}
}

// Replicate replicates what was found. What cannot be replicated is found again.
func (n *OfferNames) Replicate(ctx context.Context, _ decision.Time) {
	n.mu.Lock()
	unknown := n.unknown
	n.unknown = map[string]map[string]string{}
	n.mu.Unlock()
	for tenant, names := range unknown {
		c := command.NameOffers{}
		for _, id := range slices.Sorted(maps.Keys(names)) {
			c.Names = append(c.Names, offers.Name{OfferID: id, Name: names[id]})
		}
		if _, _, err := core.Do[machine.Nothing](ctx, n.Core, &command.Header{Kind: command.KindNameOffers, Tenant: tenant}, c); err != nil {
			n.Log.Debug().Err(err).Str("tenant", tenant).Msg("names of offers could not be replicated")
		}
	}
}
