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
}

// Write adds the interactions that the files lack. It replaces no file, since files have rows that
// the history has dropped. A new file is named by where its range begins and by a hash of the
// range's ids, so a second attempt adds nothing twice. The ids of a few ranges are in memory at a time.
func (r *Refill) Write(ctx context.Context, store objectstore.Store, history History) (rows int, err error) {
	unread, err := r.files(ctx, store)
	if err != nil {
		return 0, err
	}
	has := map[decision.InteractionID]bool{}
	for after := r.After; after < r.Through; {
		next, err := Measure(ctx, history, r.Tenant, after, r.Through, r.Limits)
		if err != nil {
			return rows, err
		}
		maps.DeleteFunc(has, func(id decision.InteractionID, _ bool) bool { return id.Index <= after })
		for ; len(unread) > 0 && begin(unread[0]) < next.Through; unread = unread[1:] {
			if err := r.readIDs(ctx, store, &unread[0], after, has); err != nil {
				return rows, err
			}
		}
		added, err := r.add(ctx, store, history, next, has)
		if err != nil {
			return rows, err
		}
		rows, after = rows+added, next.Through
	}
	return rows, nil
}

func begin(f File) uint64 {
	n, _ := f.after()
	return n
}

// files returns the tenant's files of interactions, by where they begin.
func (r *Refill) files(ctx context.Context, store objectstore.Store) ([]File, error) {
	all, err := From(ctx, store, r.Tenant, 0)
	slices.SortFunc(all, func(a, b File) int { return cmp.Compare(begin(a), begin(b)) })
	return all, err
}

// readIDs adds the ids that a file has after a log index. The file loses its rows after Through:
// only a refill for a newer backup writes these rows, and the next range has those that are left.
// It also loses the rows that an earlier file has.
func (r *Refill) readIDs(ctx context.Context, store objectstore.Store, f *File, after uint64, has map[decision.InteractionID]bool) error {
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
		return err
	}
	for _, id := range own {
		has[id] = true
	}
	if len(surplus) == 0 {
		return nil
	}
	_, err := rewrite(ctx, store, f, func(i *Interaction) bool {
		id, _ := decision.ParseInteractionID(i.InteractionID)
		return surplus[id]
	}, "customerId", "importId")
	return err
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
