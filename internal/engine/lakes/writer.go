package lakes

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/lakefile"
	"github.com/praetor-engine/praetor/internal/objectstore"
	"github.com/praetor-engine/praetor/internal/part"
	"github.com/praetor-engine/praetor/internal/part/lake"
)

// retryInterval is the longest time until a writing that failed is tried again.
const retryInterval = 30 * time.Second

// Writer writes the history while this node leads, for one term.
type Writer struct {
	*Lakes
	store   objectstore.Store
	began   time.Time
	known   bool // the location has the cluster's lake
	due     time.Time
	tenants map[uint32]*progress
	sweep   *sweep
	ages    ages
	// failed has the tenants whose last sweep failed, oldDays and comparison; true: it waits until retry.
	failed  map[string]bool
	retry   time.Time
	expired decision.Date // when old files were last looked for
	dates   calendar
	// compared has the day on which a tenant's files were last compared with its history.
	compared map[uint32]decision.Date
}

// progress is how far the files of a tenant's present range are.
type progress struct {
	after, through uint64
	files          []lakefile.File
	// unfinished is a range of many days. It gets one turn at each look, so that other tenants do not wait for it.
	unfinished *lakefile.Range
	floor      uint64 // of the history when that began
}

// daysInATurn is how many files of a range are written before other tenants have their turn.
const daysInATurn = 64

// NewWriter returns a writer for a term that begins.
func NewWriter(l *Lakes) *Writer {
	l.failing.Store(false)
	l.unremoved.Store(false)
	l.dropWaits.Store(false)
	return &Writer{
		Lakes: l, store: leading{l.store, l.Core}, began: time.Now(), tenants: map[uint32]*progress{}, failed: map[string]bool{},
		compared: map[uint32]decision.Date{},
		ages:     ages{seen: l.state().Sequence}, // these are old when Succession is over
	}
}

// leading is a store that only the leader changes.
type leading struct {
	objectstore.Store
	on *core.Core
}

var errNotLeading = errors.New("this node does not lead any more")

func (s leading) Put(ctx context.Context, name string, from io.Reader, size int64) error {
	if !s.on.Leads() {
		return errNotLeading
	}
	return s.Store.Put(ctx, name, from, size)
}

func (s leading) Replace(ctx context.Context, name string, from io.Reader, size int64) error {
	if !s.on.Leads() {
		return errNotLeading
	}
	return s.Store.Replace(ctx, name, from, size)
}

func (s leading) Delete(ctx context.Context, name string) error {
	if !s.on.Leads() {
		return errNotLeading
	}
	return s.Store.Delete(ctx, name)
}

// Look does what is due: it writes what is new, and between two writings removes what is to be
// removed.
func (w *Writer) Look(ctx context.Context, now time.Time) {
	if w.config.Location == Off {
		if id := w.state().ID; id != "" {
			w.note(ctx, do(ctx, w.Core, lake.KindClose, lake.Close{ID: id}), "the lake cannot be ended; trying again")
		}
		return
	}
	if w.Lakes.store == nil {
		return
	}
	if err := w.work(ctx, now); err != nil && !errors.Is(err, errNotLeading) {
		w.due, w.known = now.Add(min(w.config.Every, retryInterval)), false
		w.sweep = nil // the files may be others by then
		clear(w.tenants)
		clear(w.compared)
		w.note(ctx, err, "the lake cannot be written; trying again")
	}
}

func (w *Writer) work(ctx context.Context, now time.Time) error {
	due := !now.Before(w.due)
	// The lake begins before its place is looked at. From here on the history waits for it and
	// the lag counts, also if it can never be written.
	if due && w.state().ID == "" {
		if err := do(ctx, w.Core, lake.KindOpen, lake.Open{ID: core.NewID("lake")}); err != nil {
			return err
		}
	}
	if len(w.Node.Status().Members) > 1 && now.Sub(w.began) < w.config.Succession {
		return nil
	}
	if due {
		w.due = now.Add(w.config.Every)
		err := w.write(ctx, now)
		w.failing.Store(err != nil)
		if err != nil {
			return err
		}
	}
	if !w.known {
		return nil
	}
	if err := w.takeTurns(ctx); err != nil {
		w.failing.Store(true)
		return err
	}
	return w.remove(ctx, now)
}

// takeTurns goes on with the unfinished ranges. Each is complete at its end, so it is written only once.
func (w *Writer) takeTurns(ctx context.Context) error {
	for ordinal, p := range w.tenants {
		r := p.unfinished
		if r == nil {
			continue
		}
		t, ok := w.Machine.Directory.Tenants()[r.Tenant]
		if !ok || t.Ordinal != ordinal || w.Machine.History.Floor(ordinal) > max(p.floor, p.after) {
			delete(w.tenants, ordinal) // the next writing goes on from the files, as after a crash
			continue
		}
		if _, err := w.check(ctx); err != nil { // an empty mount point takes any file
			return err
		}
		if err := r.WriteSome(ctx, w.store, w.history(&t), min(r.Days(), daysInATurn)); err != nil {
			return err
		}
		if r.Days() > 0 {
			continue
		}
		if _, err := r.Write(ctx, w.store, w.history(&t), p.files); err != nil {
			return err
		}
		w.rows.Add(uint64(r.Rows))
		p.unfinished, w.due = nil, time.Time{} // more may follow
		if err := w.complete(ctx, &t, p.after, r.Through); err != nil {
			return err
		}
	}
	return nil
}

func do(ctx context.Context, on *core.Core, kind command.Kind, c any) error {
	_, _, err := core.Do[part.Nothing](ctx, on, &command.Header{Kind: kind}, c)
	return err
}

// move records what was done to the files, if the location still has the lake. An empty mount
// point takes any file, and has nothing to remove.
func (w *Writer) move(ctx context.Context, m lake.Move) error {
	mark, err := w.check(ctx)
	if err != nil {
		return err
	}
	if len(m.Completed)+len(m.Removed) > 0 && w.Level() >= lake.LevelRevision {
		if m.Revision, err = w.revise(ctx, mark); err != nil {
			return err
		}
	}
	m.ID = w.state().ID
	return do(ctx, w.Core, lake.KindMove, m)
}

// identify makes sure that the location has the cluster's lake. It marks an empty place for a new one.
func (w *Writer) identify(ctx context.Context) (*marker, error) {
	m, err := w.check(ctx)
	if errors.Is(err, errUnmarked) {
		m = &marker{ID: w.state().ID, Format: format, Days: w.config.Days, Cluster: w.Node.Status().Cluster}
		err = m.write(ctx, w.store.Put)
	}
	if err != nil || w.known {
		return m, err
	}
	// An earlier command whose answer got lost is applied by now, or never will be: a file must
	// not grow after its end was agreed on.
	return m, w.move(ctx, lake.Move{})
}

// write writes what was recorded since the last time.
func (w *Writer) write(ctx context.Context, now time.Time) error {
	m, err := w.identify(ctx)
	if err == nil && (m.Cluster == "" || w.restored(m) || m.behind(w.state())) { // an older build did not note restores
		err = w.refill(ctx, m)
	}
	if err != nil {
		return err
	}
	w.known = true
	upTo := w.Machine.History.Applied()
	tenants := w.Machine.Directory.Tenants()
	written := decision.TimeOf(now)
	for _, t := range sorted(tenants) {
		if t.Place == catalogue.Arriving || t.Place == catalogue.Entering {
			continue // the move may be undone, and that removes no files
		}
		if w.state().Leaving(t.ID) {
			written = 0 // the files are of a former tenant of this name: the lake lags until they are gone
			continue
		}
		if err := w.tenant(ctx, &t, upTo, now); err != nil {
			return err
		}
		if w.tenants[t.Ordinal].unfinished != nil {
			written = 0
		}
	}
	return w.move(ctx, lake.Move{Written: written})
}

func sorted(tenants map[string]catalogue.Tenant) []catalogue.Tenant {
	all := make([]catalogue.Tenant, 0, len(tenants))
	for _, t := range tenants {
		all = append(all, t)
	}
	slices.SortFunc(all, func(a, b catalogue.Tenant) int { return cmp.Compare(a.Ordinal, b.Ordinal) })
	return all
}

func (w *Writer) history(t *catalogue.Tenant) lakefile.History {
	return func(ctx context.Context, after, upTo uint64, f func(*decision.Outcome) error) error {
		return w.Machine.History.ScanFrom(ctx, t.Ordinal, after, upTo, f)
	}
}

// tenant writes a tenant's ranges: some that are complete, and the one that goes on.
func (w *Writer) tenant(ctx context.Context, t *catalogue.Tenant, upTo uint64, now time.Time) error {
	history := w.history(t)
	for {
		position := w.state().Position(t.Ordinal)
		p, err := w.progress(ctx, t, position.Through)
		if err != nil || p.unfinished != nil {
			return err
		}
		dayOver := decision.DateOf(position.At) != decision.DateOf(decision.TimeOf(now))
		switch some, err := anything(ctx, history, p.through, upTo); {
		case err != nil:
			return err
		case !some && p.through == p.after:
			return w.clear(ctx, p)
		case !some && (!dayOver || len(p.files) == 0):
			return nil
		}
		r, err := lakefile.Measure(ctx, history, t.ID, p.after, upTo, w.config.Limits)
		if err != nil {
			return err
		}
		if r.Days() > daysInATurn {
			p.unfinished, p.floor = r, w.Machine.History.Floor(t.Ordinal)
			return nil
		}
		if p.files, err = r.Write(ctx, w.store, history, p.files); err != nil {
			delete(w.tenants, t.Ordinal) // some may be written
			return err
		}
		w.rows.Add(uint64(r.Rows))
		p.through = r.Through
		if !r.Full && !dayOver {
			return nil
		}
		if err := w.complete(ctx, t, p.after, r.Through); err != nil || !r.Full {
			return err
		}
	}
}

// clear deletes the files of a range without interactions: they are of a log that a restored
// backup does not have.
func (w *Writer) clear(ctx context.Context, p *progress) error {
	for ; len(p.files) > 0; p.files = p.files[1:] {
		if err := w.store.Delete(ctx, p.files[0].Name); err != nil {
			return err
		}
	}
	return nil
}

// progress returns how far a tenant's range is that begins after a log index.
func (w *Writer) progress(ctx context.Context, t *catalogue.Tenant, after uint64) (*progress, error) {
	p := w.tenants[t.Ordinal]
	switch {
	case p == nil:
		files, err := lakefile.From(ctx, w.store, t.ID, after)
		if err != nil {
			return nil, err
		}
		p = &progress{after: after, through: after, files: files}
	case p.after != after:
		p = &progress{after: after, through: after} // nobody else writes: there are no files
	}
	w.tenants[t.Ordinal] = p
	floor := w.Machine.History.Floor(t.Ordinal)
	if len(p.files) == 0 || floor <= after || p.unfinished != nil {
		return p, nil
	}
	// The history has lost a part of the range: the files keep it, and are complete.
	counted, err := lakefile.Count(ctx, w.store, p.files, &lakefile.Removal{})
	last := counted.Through
	if err != nil || last <= after {
		return p, err
	}
	// They may be only some days of it: copied from another lake, or written before a crash.
	others := lakefile.Refill{Tenant: t.ID, After: beforeFloor(floor), Through: last, First: math.MinInt32, Limits: w.config.Limits}
	if _, err := others.Write(ctx, w.store, w.history(t)); err != nil {
		return nil, err
	}
	if err := w.complete(ctx, t, after, last); err != nil {
		return nil, err
	}
	w.tenants[t.Ordinal] = &progress{after: last, through: last}
	return w.tenants[t.Ordinal], nil
}

// complete moves the tenant's position.
func (w *Writer) complete(ctx context.Context, t *catalogue.Tenant, from, through uint64) error {
	return w.move(ctx, lake.Move{Completed: []lake.Completed{{Tenant: t.Ordinal, TenantID: t.ID, From: from, Through: through}}})
}

var errFound = errors.New("found")

// anything reports whether something was recorded between two log indexes.
func anything(ctx context.Context, history lakefile.History, after, upTo uint64) (bool, error) {
	err := history(ctx, after, upTo, func(*decision.Outcome) error { return errFound })
	if errors.Is(err, errFound) {
		return true, nil
	}
	return false, err
}
