package lakefile

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/objectstore"
)

// Refill is a run of a tenant's history that complete files should have.
type Refill struct {
	Tenant         string
	After, Through uint64        // log indexes
	First          decision.Date // earlier days have expired
	Limits         Limits
	// HistoryDays leaves out the files of days that the history has nothing of. So the cost does not
	// grow with the lake.
	HistoryDays bool
}

// Repair counts the rows that a Refill added and removed.
type Repair struct{ Added, Removed int }

// Write adds the interactions that the files lack. It replaces no file, since files have rows that
// the history has dropped. A new file is named by where its range begins and by a hash of the
// range's ids, so a second attempt adds nothing twice. The ids of a few ranges are in memory at a time.
func (r *Refill) Write(ctx context.Context, store objectstore.Store, history History) (done Repair, err error) {
	unread, err := r.files(ctx, store)
	if err != nil {
		return done, err
	}
	has := map[decision.InteractionID]bool{}
	for after := r.After; after < r.Through; {
		next, err := Measure(ctx, history, r.Tenant, after, r.Through, r.Limits)
		if err != nil {
			return done, err
		}
		maps.DeleteFunc(has, func(id decision.InteractionID, _ bool) bool { return id.Index <= after })
		later := unread[:0]
		for _, f := range unread {
			if begin(f) >= next.Through || r.HistoryDays && !slices.Contains(next.days, f.Day) {
				later = append(later, f)
				continue
			}
			removed, err := r.readIDs(ctx, store, &f, after, has)
			if err != nil {
				return done, err
			}
			done.Removed += removed
		}
		added, err := r.add(ctx, store, history, next, has)
		if err != nil {
			return done, err
		}
		unread, done.Added, after = later, done.Added+added, next.Through
	}
	return done, nil
}

// begin returns the log index after which a file begins. One that another tool named may have any row.
func begin(f File) uint64 {
	if n, ok := f.after(); ok {
		return n
	}
	return 0
}

// files returns the tenant's files of interactions, by where they begin.
func (r *Refill) files(ctx context.Context, store objectstore.Store) ([]File, error) {
	all, err := files(ctx, store, interactions, r.Tenant)
	slices.SortStableFunc(all, func(a, b File) int { return cmp.Compare(begin(a), begin(b)) })
	return all, err
}

// readIDs adds the ids that a file has after a log index. The file loses its rows after Through:
// only a refill for a newer backup writes these rows, and the next range has those that are left.
// It also loses the rows that an earlier file has.
func (r *Refill) readIDs(ctx context.Context, store objectstore.Store, f *File, after uint64, has map[decision.InteractionID]bool) (removed int, err error) {
	var own []decision.InteractionID
	surplus := map[decision.InteractionID]bool{}
	if err := read(ctx, store, f, func(rows []struct {
		InteractionID string `parquet:"interactionId"`
	}) error {
		for _, row := range rows {
			if id, _ := decision.ParseInteractionID(row.InteractionID); id.Index > r.Through || has[id] {
				surplus[id] = true
			} else if id.Index > after {
				own = append(own, id)
			}
		}
		return nil
	}); err != nil {
		return 0, err
	}
	for _, id := range own {
		has[id] = true
	}
	if len(surplus) == 0 {
		return 0, nil
	}
	return rewrite(ctx, store, f, func(i *Interaction) bool {
		id, _ := decision.ParseInteractionID(i.InteractionID)
		return surplus[id]
	}, "customerId", "importId")
}

// add writes the rows of a range that the files do not have.
func (r *Refill) add(ctx context.Context, store objectstore.Store, history History, of *Range, has map[decision.InteractionID]bool) (rows int, err error) {
	lacking := func(ctx context.Context, after, upTo uint64, f func(*decision.Outcome) error) error {
		return history(ctx, after, upTo, func(o *decision.Outcome) error {
			if has[o.ID] || dayOf(o) < r.First {
				return nil
			}
			return f(o)
		})
	}
	hash, days := fnv.New64a(), map[decision.Date]bool{}
	if err := lacking(ctx, of.After, of.Through, func(o *decision.Outcome) error {
		rows++
		days[dayOf(o)] = true
		_, err := hash.Write([]byte(o.ID.String()))
		return err
	}); err != nil {
		return 0, err
	}
	of.days, of.suffix = slices.Sorted(maps.Keys(days)), fmt.Sprintf("-%016x", hash.Sum64())
	_, err = of.Write(ctx, store, lacking, nil)
	return rows, err
}
