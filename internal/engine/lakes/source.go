package lakes

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/lakefile"
)

// Period is a run of days of the lake, both inclusive.
type Period struct{ From, To decision.Date }

// Outcomes are a tenant's interactions of a period, as they were when Outcomes was called.
// Erased customers and undone imports are left out, also while the files still have them.
type Outcomes struct {
	lakefile.Counted
	lakes   *Lakes
	files   []lakefile.File
	without lakefile.Removal
}

// Outcomes finds the interactions of a period and counts them.
func (l *Lakes) Outcomes(ctx context.Context, tenant string, p Period) (*Outcomes, error) {
	if l.store == nil {
		return nil, decision.Errorf(decision.KindUnprocessable, "this node has no lake; start it with --lake")
	}
	before := l.state() // the leader changes the marker first
	m, err := l.check(ctx)
	if err != nil {
		return nil, l.unreadable(err)
	}
	if l.restored(m) || m.behind(before) {
		return nil, decision.Errorf(decision.KindUnprocessable, "the lake was not compared with the history since the restore, and may lack rows; train on the history, or later")
	}
	if l.state().Leaving(tenant) {
		return nil, decision.Errorf(decision.KindUnprocessable, "the lake has nothing of this tenant until the files of a deleted one with its id are removed; train on the history, or later")
	}
	// A restored backup does not know the tenants that were made after it. The first writing for a
	// new tenant with the id of one of them removes its interactions.
	if t, s := l.Machine.Directory.Tenants()[tenant], l.state(); s.Position(t.Ordinal).Through == 0 && s.Written <= t.CreatedAt {
		return nil, decision.Errorf(decision.KindUnprocessable, "the lake was not written since this tenant was made; train on the history, or later")
	}
	o := &Outcomes{lakes: l}
	for _, r := range l.state().Removals {
		if r.TenantID == tenant {
			o.without.Add(r.CustomerID, r.ImportID, lakefile.Before{Index: r.Before, At: r.At})
		}
	}
	if o.files, err = lakefile.Days(ctx, l.store, tenant, p.From, p.To); err != nil {
		return nil, l.unreadable(err)
	}
	if o.Counted, err = lakefile.Count(ctx, l.store, o.files, &o.without); err != nil {
		return nil, l.unreadable(err)
	}
	return o, nil
}

func (l *Lakes) unreadable(err error) error {
	return &decision.Error{Kind: decision.KindUnavailable, Op: "lakes.Outcomes", Err: err, Msg: fmt.Sprintf("the lake cannot be read: %v", err)}
}

// partBytes is about how much of small files is read at a time, compressed: enough for the start of
// a program not to count, and little enough for each Dask worker to get its share.
const partBytes = 2 << 20

// Parts returns the names of the files, grouped to parts of a good size.
func (o *Outcomes) Parts() (parts [][]string) {
	size := int64(partBytes)
	for i := range o.files {
		f := &o.files[i]
		if size += f.Size; size > partBytes {
			parts, size = append(parts, nil), f.Size
		}
		last := &parts[len(parts)-1]
		*last = append(*last, f.Name)
	}
	return parts
}

// Each calls f with the interactions, in the same order each time. What comes into the files
// meanwhile is left out.
func (o *Outcomes) Each(ctx context.Context, f func(*decision.Outcome) error) error {
	rows := 0
	var own error // f's, which is passed on as it is
	err := lakefile.Scan(ctx, o.lakes.store, o.files, func(outcome *decision.Outcome) error {
		if outcome.ID.Index > o.Through || o.without.Takes(outcome.CustomerID, outcome.ImportID, outcome.ID.Index) {
			return nil
		}
		rows++
		own = f(outcome)
		return own
	})
	switch {
	case own != nil:
		return own
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return o.lakes.unreadable(err)
	case err != nil || rows != o.Rows:
		return decision.Errorf(decision.KindUnavailable, "rows were removed from the lake while it was read: train again")
	}
	return nil
}
