package outcomes

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/pending"
)

// A decision whose reward window ends without an outcome that labels it is recorded as an
// outcome of type no_response by the node that decided. Models learn it as a negative
// where learningConfig.reward.silence says so. Whether a late label came before it is for
// the log to say.

// RecordSilence records the decisions of this node that are silent at a steady time (see
// pending.Moment). What cannot be recorded now is recorded later.
func (s *Outcomes) RecordSilence(ctx context.Context, now decision.Time) {
	s.RecordSilenceInTurns(ctx, now, turnTime)
}

// RecordSilenceInTurns is RecordSilence with turns of a length.
func (s *Outcomes) RecordSilenceInTurns(ctx context.Context, now decision.Time, length time.Duration) {
	for began, again := time.Now(), true; again && ctx.Err() == nil; {
		turns := newTurns(length)
		s.recordSilence(ctx, now+decision.Time(time.Since(began).Milliseconds()), turns)
		again = turns.anyOver()
	}
}

// turns has the time that the recording of each tenant's silence took. After its turn the other
// tenants come first: their rates are too high while their silence waits.
type turns struct {
	length time.Duration
	spent  map[uint32]time.Duration
}

func newTurns(length time.Duration) *turns { return &turns{length, map[uint32]time.Duration{}} }

const turnTime = time.Second

var errTurnOver = errors.New("the silence of other tenants comes first")

func (t *turns) over(tenant uint32) bool { return t != nil && t.spent[tenant] >= t.length }

func (t *turns) anyOver() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(t.spent)), t.over)
}

// recordSilence gives each tenant one turn.
func (s *Outcomes) recordSilence(ctx context.Context, now decision.Time, turns *turns) {
	if s.Ready() != nil || !s.resume() { // outcomes that are in the log may not be known here yet
		return
	}
	asks := s.Machine.Directory.SilentFamilies()
	s.reportLosses(ctx)
	waiting := s.refusedTenants() // their silence is set aside, and holds up no other
	s.reportOutages(ctx, waiting)
	now = s.refusals.closing(now, waiting)
	for ctx.Err() == nil && !waiting[pending.AllTenants] {
		if !s.rejoin(ctx, waiting) {
			continue
		}
		due, ok := s.pending.Due(now, asks.Has, slices.Collect(maps.Keys(waiting))...)
		if !ok {
			if err := s.progress.Advance(s.pending.Through(now), s.pending.Aside()); err != nil {
				s.Log.Debug().Err(err).Msg("cannot note how far silence is recorded")
			}
			return
		}
		if err := s.proposeSilence(ctx, &due, turns); err != nil {
			s.Log.Debug().Err(err).Int("decisions", len(due.Silent)).Msg("the silence of decisions waits to be recorded")
			for i := range due.Silent {
				waiting[due.Silent[i].Tenant] = true
			}
			if s.TakesWrites() != nil {
				return
			}
		} else if s.rejoin(ctx, waiting) { // a node that was paused has only now applied what came before its silence
			s.pending.Done(due)
		}
	}
}

// ProposeSilence records the silent decisions. After an error, those that were recorded are not
// due again, and due has only the others.
func (s *Outcomes) ProposeSilence(ctx context.Context, due *pending.Due) error {
	return s.proposeSilence(ctx, due, nil)
}

func (s *Outcomes) proposeSilence(ctx context.Context, due *pending.Due, turns *turns) error {
	errs := s.proposeJoined(ctx, turns, due.Silent, func(i int) decision.Outcome {
		return decision.Outcome{Type: decision.NoResponse, At: int64(due.Silent[i].At + due.Window)}
	})
	failure := cmp.Or(errs...)
	var left []pending.Match
	for i, err := range errs {
		if err != nil {
			left = append(left, due.Silent[i])
			continue
		}
		s.Silent.Add(1)
		if m := &due.Silent[i]; failure != nil {
			s.pending.Label(m.Tenant, m.TenantID, m.ID, m.At+due.Window, false, func(family string) bool { return family == m.Family })
		}
	}
	if failure != nil {
		due.Silent = left
	}
	return failure
}

// proposeJoined records an outcome for each of the decisions, tenant by
// tenant. It returns an error for each: nil unless it is worth trying again. turns may be nil.
func (s *Outcomes) proposeJoined(ctx context.Context, turns *turns, decisions []pending.Match, outcomeOf func(i int) decision.Outcome) []error {
	tenants := map[string][]int{}
	present := s.Machine.Directory.Tenants()
	for i := range decisions {
		if present[decisions[i].TenantID].Ordinal != decisions[i].Tenant {
			continue // the tenant was deleted, and another may have its id
		}
		tenants[decisions[i].TenantID] = append(tenants[decisions[i].TenantID], i)
	}
	if len(present) < 2 {
		turns = nil
	}
	errs := make([]error, len(decisions))
	for id, places := range tenants {
		outcomes := make([]machine.OutcomeInput, len(places))
		for k, i := range places {
			o := outcomeOf(i)
			o.DecisionID = decisions[i].ID
			s.complete(id, &o, &decisions[i])
			outcomes[k].Outcome = o
		}
		results, err := s.recordInTurn(ctx, turns, id, present[id].Ordinal, outcomes)
		if decision.KindOf(err) == decision.KindTooLarge { // an older build remembered them
			s.Log.Warn().Err(err).Str("tenant", id).Int("decisions", len(places)).Msg("the silence of very large decisions is not recorded")
			continue
		}
		var refusal, full error
		for k, i := range places {
			if errs[i] = err; err == nil {
				errs[i] = results[k].Err
			}
			if kind := decision.KindOf(errs[i]); kind == decision.KindNotFound || kind == decision.KindBadRequest {
				errs[i] = nil // the tenant is gone, or the log refused it
			} else if kind == decision.KindTooLarge {
				refusal, errs[i] = errs[i], nil
			} else if core.OverQuota(errs[i]) && !outcomes[k].Provisional && !s.overQuota(id) {
				// The tenant's answers fit and this does not. It would hold up all the tenant's silence.
				full, errs[i] = errs[i], nil
			}
		}
		if full != nil {
			s.Log.Debug().Err(full).Str("tenant", id).Msg("the silence of decisions is not recorded")
		}
		if refusal != nil && !outcomes[0].Provisional {
			s.Log.Warn().Err(refusal).Str("tenant", id).Msg("the silence of very wide decisions is not recorded")
		}
	}
	return errs
}

func (s *Outcomes) recordInTurn(ctx context.Context, turns *turns, tenantID string, tenant uint32, outcomes []Input) ([]Result, error) {
	if turns.over(tenant) {
		return nil, errTurnOver
	}
	began, until := time.Now(), time.Time{}
	if turns != nil {
		until = began.Add(turns.length - turns.spent[tenant])
	}
	w := core.Write{Principal: core.Principal{TenantID: tenantID}}
	results, _, err := s.record(ctx, &w, outcomes, make([]Result, len(outcomes)), len(outcomes), until)
	if turns != nil && err == nil {
		turns.spent[tenant] += time.Since(began)
	}
	return results, err
}

// maxProvisional is how many silent decisions count by one request to the log.
const maxProvisional = 500

// CountSilence has silent decisions of this node count provisionally. It takes a quarter of the
// time at most, so that scores have theirs: when there are more decisions, they count later, at
// the latest when their reward windows end. now is a steady time.
func (s *Outcomes) CountSilence(ctx context.Context, now decision.Time) {
	if s.Ready() != nil || !s.resume() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, CountInterval/4)
	defer cancel()
	asks, tenants := s.Machine.Directory.SilentFamilies(), s.Machine.Directory.Tenants()
	ofLog := s.Steady() // leases are measured by it
	if !asks.Any() {
		return
	}
	refused := s.refusedTenants() // the other tenants go on
	counts := func(tenantID, family string) bool {
		// An outcome takes the place of a silence that is marked here as counted. So none may be on
		// its way to the log when a tenant that moves cannot write any more.
		t := tenants[tenantID]
		return t.At(ofLog) == catalogue.Home && asks.Has(tenantID, family) && !refused[t.Ordinal]
	}
	for ctx.Err() == nil {
		silent := s.pending.Provisional(now, counts, maxProvisional)
		if len(silent) == 0 {
			return
		}
		errs := s.proposeJoined(context.WithoutCancel(ctx), newTurns(turnTime), silent, func(i int) decision.Outcome {
			return decision.Outcome{Type: decision.NoResponse, Provisional: true, At: int64(silent[i].At)}
		})
		for i, err := range errs {
			if err == nil {
				s.Counted.Add(1)
			} else if decision.KindOf(err) != decision.KindIndeterminate {
				s.pending.Uncount(silent[i : i+1])
			}
			if core.OverQuota(err) {
				refused[silent[i].Tenant], errs[i] = true, nil
			}
		}
		if err := cmp.Or(errs...); err != nil {
			s.Log.Debug().Err(err).Int("decisions", len(silent)).Msg("the silence of decisions counts later")
			return
		}
	}
}

// CountInterval is how often CountSilence is called.
const CountInterval = 100 * time.Millisecond

// NotAfterAPause holds count back for a while after the node stood still. Its first writes then often end in
// doubt, as its connections have timed out. A silence in doubt is not sent again, and may never count.
// A count that waits a second for the log looks like a pause too; its silence then counts later.
func NotAfterAPause(count func(context.Context, decision.Time)) func(context.Context, decision.Time) {
	const pause, rest = 1000, 2000 // milliseconds
	var last, from decision.Time
	return func(ctx context.Context, now decision.Time) {
		if last != 0 && now-last > pause {
			from = now + rest
		}
		if last = now; now >= from {
			count(ctx, now)
		}
	}
}
