package lakes

import (
	"context"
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
}

// remove goes on with the present sweep, or begins the next one, until a writing is due.
func (w *Writer) remove(ctx context.Context, now time.Time) error {
	if w.sweep == nil {
		if again, err := w.begin(ctx, now); !again || err != nil {
			return err
		}
	}
	for {
		if len(w.sweep.files) == 0 {
			done := lake.Removed{TenantID: w.sweep.tenant, Through: w.sweep.through}
			if err := do(ctx, w.Core, lake.KindMove, lake.Move{ID: w.state().ID, Removed: []lake.Removed{done}}); err != nil {
				return err
			}
			w.sweep = nil
			return nil
		}
		f := &w.sweep.files[0]
		removed, err := w.sweep.what.Apply(ctx, w.store, f)
		if err != nil {
			w.sweep = nil // the files may be others by now
			return err
		}
		if removed > 0 {
			w.Log.Info().Str("file", f.Name).Int("rows", removed).Msg("rows were removed from the lake")
		}
		if w.sweep.files = w.sweep.files[1:]; !time.Now().Before(w.due) {
			return nil
		}
	}
}

// begin begins the sweep that is due, or reports that none is. What was asked for just now is
// not in it: a node may be writing decisions from before.
func (w *Writer) begin(ctx context.Context, now time.Time) (again bool, err error) {
	all := w.state().Removals
	if len(all) == 0 || decision.TimeOf(now.Add(-w.config.RemoveAfter)) < all[0].At {
		return w.expire(ctx, now)
	}
	s := &sweep{tenant: all[0].TenantID}
	latest := decision.TimeOf(now.Add(-w.config.RemoveAfter / 6))
	for _, r := range all {
		if r.TenantID != s.tenant {
			continue
		}
		if r.At > latest {
			break
		}
		s.through = r.Sequence
		if r.CustomerID == "" && r.ImportID == "" {
			w.sweep = s // without files: they are all gone
			return true, lakefile.RemoveTenant(ctx, w.store, s.tenant)
		}
		s.what.Add(r.CustomerID, r.ImportID, lakefile.Before{Index: r.Before, At: r.At})
	}
	s.files, err = s.what.Files(ctx, w.store, s.tenant)
	if err == nil {
		w.sweep = s
	}
	return true, err
}

// expire deletes once a day what is older than the lake is to have it.
func (w *Writer) expire(ctx context.Context, now time.Time) (again bool, err error) {
	today := decision.DateOf(decision.TimeOf(now))
	if w.config.Days == 0 || w.expired == today {
		return false, nil
	}
	for _, t := range sorted(w.Machine.Directory.Tenants()) {
		if err := lakefile.Expire(ctx, w.store, t.ID, today-decision.Date(w.config.Days)); err != nil {
			return false, err
		}
	}
	w.expired = today
	return false, nil
}
