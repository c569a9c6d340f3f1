package lakes

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/lakefile"
	"github.com/praetor-engine/praetor/internal/part/lake"
)

// sweep is a pass over a tenant's files that removes what was erased, undone or deleted. It
// goes on between two writings; a new leader begins it again.
type sweep struct {
	tenant  string
	through uint64 // sequence of the last removal in it
	what    lakefile.Removal
	files   []lakefile.File
	err     error // the first failure; the other files still lose their rows
}

// remove goes on with the present sweep, or begins the next one, until a writing is due.
func (w *Writer) remove(ctx context.Context, now time.Time) error {
	if w.sweep == nil {
		w.sweep = w.begin(ctx, now)
	}
	s := w.sweep
	if s == nil {
		w.idle(ctx, now)
		return nil
	}
	for len(s.files) > 0 {
		f := &s.files[0]
		removed, err := s.what.Apply(ctx, w.store, f)
		if ended(ctx, err) {
			return err
		}
		if s.err = cmp.Or(s.err, err); err == nil && removed > 0 {
			w.Log.Info().Str("file", f.Name).Int("rows", removed).Msg("rows were removed from the lake")
		}
		if s.files = s.files[1:]; !time.Now().Before(w.due) {
			return nil
		}
	}
	w.sweep = nil
	if w.noteResult(ctx, s.tenant, s.err, now); s.err != nil {
		return nil
	}
	return w.move(ctx, lake.Move{Removed: []lake.Removed{{TenantID: s.tenant, Through: s.through}}})
}

// ended reports whether an error comes from the end of the term.
func ended(ctx context.Context, err error) bool {
	return err != nil && ctx.Err() != nil || errors.Is(err, errNotLeading)
}

// These stand for the daily tasks, in the place of a tenant.
const (
	oldDays    = "(old days)"
	comparison = "(comparison)"
)

// noteResult notes how a tenant's sweep ended. After a failure all others come first.
func (w *Writer) noteResult(ctx context.Context, tenant string, err error, now time.Time) {
	if err == nil {
		delete(w.failed, tenant)
	} else if !ended(ctx, err) {
		w.failed[tenant], w.retry = true, now.Add(w.config.Every)
		what := "erased or old rows cannot be removed from the lake"
		if tenant == comparison {
			what = "the lake cannot be compared with the history"
		}
		w.note(ctx, err, what+"; trying again: make the file writable, or replace or delete it if it is damaged")
	}
	w.unremoved.Store(len(w.failed) > 0)
}

// idle does what waits while sweeps are due: old days, the comparison, and new attempts.
func (w *Writer) idle(ctx context.Context, now time.Time) {
	if !w.failed[oldDays] {
		w.noteResult(ctx, oldDays, w.expire(ctx, now), now)
	}
	if !w.failed[comparison] {
		w.noteResult(ctx, comparison, w.compare(ctx, now), now)
	}
	if !now.Before(w.retry) {
		for tenant := range w.failed {
			w.failed[tenant] = false
		}
	}
}

// begin begins the sweep that is due; nil: none is. What was asked for just now is
// not in it: a node may be writing decisions from before.
func (w *Writer) begin(ctx context.Context, now time.Time) *sweep {
	all := w.state().Removals
	gap := w.config.RemoveAfter / 6
	if now.Sub(w.ages.since) >= gap {
		w.ages = ages{old: w.ages.seen, seen: w.state().Sequence, since: now}
	}
	first := slices.IndexFunc(all, func(r lake.Removal) bool { return !w.failed[r.TenantID] })
	if first < 0 || !w.ages.waited(&all[first], now, w.config.RemoveAfter) {
		return nil
	}
	s := &sweep{tenant: all[first].TenantID, what: lakefile.Removal{Now: decision.TimeOf(now)}}
	if s.err = w.noteRemovals(ctx, &all[len(all)-1]); s.err != nil {
		return s
	}
	for _, r := range all {
		if r.TenantID != s.tenant {
			continue
		}
		if !w.ages.waited(&r, now, gap) {
			break
		}
		s.through = r.Sequence
		if r.CustomerID == "" && r.ImportID == "" {
			s.err = lakefile.RemoveTenant(ctx, w.store, s.tenant)
			return s
		}
		s.what.Add(r.CustomerID, r.ImportID, lakefile.Before{Index: r.Before, At: r.At})
	}
	s.files, s.err = s.what.Files(ctx, w.store, s.tenant)
	return s
}

// ages gives the age of removals with a date in the future, from a clock that was ahead. It goes by
// their sequence and the monotonic clock.
type ages struct {
	old   uint64 // up to this one, no node is still writing decisions from before
	seen  uint64 // the newest one at the time since
	since time.Time
}

// waited reports whether a removal has waited for a duration. One with a date in the future waits
// only as long as it must.
func (a *ages) waited(r *lake.Removal, now time.Time, d time.Duration) bool {
	if r.At > decision.TimeOf(now) {
		return r.Sequence <= a.old
	}
	return r.At <= decision.TimeOf(now.Add(-d))
}

// expire deletes once a day what is older than the lake is to have it.
func (w *Writer) expire(ctx context.Context, now time.Time) error {
	if err := w.noteBehind(ctx, now); err != nil {
		return err
	}
	today := w.dates.today(w.Node.LogTime())
	if w.expired == today {
		return nil
	}
	days, err := w.daysInForce(ctx)
	if err != nil {
		return err
	}
	if days > 0 {
		before := today - decision.Date(days)
		for _, t := range sorted(w.Machine.Directory.Tenants()) {
			err = cmp.Or(err, lakefile.Expire(ctx, w.store, t.ID, before))
		}
		if err != nil {
			return err
		}
		w.Log.Info().Stringer("before", before).Msg("the old days of the lake are deleted")
	}
	w.expired = today
	return nil
}

// noteBehind gives the calendar what earlier leaders saw, and notes its changes for later ones.
func (w *Writer) noteBehind(ctx context.Context, now time.Time) error {
	c := &w.dates
	at, steady := w.Node.LogTime()
	c.see(at, steady, now.UnixMilli())
	if c.loaded && c.behind == c.noted {
		return nil
	}
	m, err := w.check(ctx)
	if err != nil {
		return err
	}
	if !c.loaded {
		c.behind = max(c.behind, m.Behind)
	}
	if m.Behind != c.behind {
		m.Behind = c.behind
		if err := w.writeMarker(ctx, m); err != nil {
			return err
		}
	}
	c.loaded, c.noted = true, c.behind
	return nil
}

// daysInForce returns the configured days and notes them in the marker. If they would drop too
// much at once, it returns those from before.
func (w *Writer) daysInForce(ctx context.Context) (int, error) {
	m, err := w.check(ctx)
	if err != nil {
		return 0, err
	}
	want := w.config.Days
	if want == m.Days {
		return want, nil
	}
	if want > 0 && (m.Days == 0 || want < m.Days) {
		today := w.latestDate()
		for _, t := range sorted(w.Machine.Directory.Tenants()) {
			loss, err := lakefile.Loss(ctx, w.store, t.ID, today-decision.Date(want))
			if err != nil {
				return 0, err
			}
			if loss > w.maxDrop {
				w.dropWaits.Store(true)
				w.Log.Warn().Str("tenant", t.ID).Int("daysBefore", m.Days).Msgf(
					"--lake-days %d would drop %.0f %% of a tenant's interactions or decisions from the lake at once: the limit before stays in force; to let this happen, start the nodes with a higher --max-drop", want, 100*loss)
				return m.Days, nil
			}
		}
	}
	w.dropWaits.Store(false)
	m.Days = want
	return want, w.writeMarker(ctx, m)
}

// latestDate returns the latest date that the calendar of any leader may have come to.
func (w *Writer) latestDate() decision.Date {
	return decision.DateOf(decision.Time(max(w.Node.LogTime())))
}

// timeToTrust is how long a leader waits before it deletes by a time that has stepped, in milliseconds.
const timeToTrust = 3 * 24 * 60 * 60 * 1000

// calendar gives the date by which files expire. A step of the log's time may be a standstill, or a clock
// that is wrong. So the steps count only when a leader has seen no new one for timeToTrust.
//
// Steady time is wrong too if the cluster began with a clock that was ahead. So until then the earliest
// of all clocks counts.
type calendar struct {
	steps, since int64
	behind       int64 // the most hours that a clock was behind the steady time, since the last trusted one
	noted        int64 // behind, as the marker has it
	loaded       bool  // the marker was read
}

const hour = 60 * 60 * 1000

// see takes the times of the log and the leader's clock.
func (c *calendar) see(at, steady, wall int64) {
	if c.trusts(at, steady) {
		c.behind = 0
	}
	c.behind = max(c.behind, (steady-min(at, wall)+hour/2)/hour)
}

func (c *calendar) trusts(at, steady int64) bool {
	if c.since == 0 || at-steady != c.steps {
		c.steps, c.since = at-steady, steady
	}
	return steady-c.since >= timeToTrust
}

func (c *calendar) today(at, steady int64) decision.Date {
	if !c.trusts(at, steady) {
		at = min(at, steady-c.behind*hour)
	}
	return decision.DateOf(decision.Time(at))
}
