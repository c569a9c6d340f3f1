package lakes

import (
	"cmp"
	"context"
	"math"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/lakefile"
)

// compare finds files that were deleted, duplicated or damaged from outside. It compares each tenant's
// complete files with its history once a day, and after the lake could not be written.
func (w *Writer) compare(ctx context.Context, now time.Time) (first error) {
	today := decision.DateOf(decision.TimeOf(now))
	for _, p := range w.state().Positions {
		if w.compared[p.Tenant] == today {
			continue
		}
		err := w.compareTenant(ctx, p.TenantID)
		if ended(ctx, err) {
			return err
		}
		if first = cmp.Or(first, err); err == nil {
			w.compared[p.Tenant] = today
		}
	}
	return first
}

func (w *Writer) compareTenant(ctx context.Context, id string) error {
	t, ok := w.Machine.Directory.Tenants()[id]
	if !ok {
		return nil
	}
	m, err := w.check(ctx) // an empty mount point lacks every row
	if err != nil {
		return err
	}
	done, err := w.repair(ctx, &t, lakefile.Refill{First: firstDay(w.latestDate(), m.Days), HistoryDays: true})
	if done.Removed > 0 { // somebody copied files, which may be from before an erasure
		err = cmp.Or(err, w.eraseAgain(ctx, id))
	}
	return err
}

// firstDay returns the oldest day that the lake retains; without days it retains all.
func firstDay(today decision.Date, days int) decision.Date {
	if days == 0 {
		return math.MinInt32
	}
	return today - decision.Date(days)
}

// repair gives a tenant's complete files each interaction of the history once.
func (w *Writer) repair(ctx context.Context, t *catalogue.Tenant, r lakefile.Refill) (lakefile.Repair, error) {
	floor := w.Machine.History.Floor(t.Ordinal)
	r.Tenant, r.After, r.Through, r.Limits = t.ID, beforeFloor(floor), w.state().Position(t.Ordinal).Through, w.config.Limits
	done, err := r.Write(ctx, w.store, w.history(t))
	w.rows.Add(uint64(done.Added))
	w.repaired.Add(uint64(done.Added + done.Removed))
	if done != (lakefile.Repair{}) {
		text := "the lake lacked interactions or had some twice, and is repaired"
		if floor > 0 {
			text += "; older ones, which the history has dropped, were not checked: compare those with your own copy of the lake"
		}
		w.Log.Warn().Str("tenant", t.ID).Int("added", done.Added).Int("removed", done.Removed).Msg(text)
	}
	return done, err
}

func (w *Writer) eraseAgain(ctx context.Context, tenant string) error {
	w.Machine.RLock()
	erased := w.Machine.Erasures.After(0)
	w.Machine.RUnlock()
	return lakefile.EraseAgain(ctx, w.store, tenant, erased)
}
