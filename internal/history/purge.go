package history

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// What the sweeper overwrites or deletes stays in the database's files until these are compacted,
// and nothing compacts a quiet database. A purge does, for all erasures since the last one.
const (
	purgeEvery = time.Minute
	purgeRest  = 19 // times as long as a purge took: so purges run 5 % of the time at most
)

// erases reports whether a purge must follow the job.
func (j *job) erases() bool {
	return j.kind == jobCustomer || j.kind == jobImport || j.kind == jobSpace
}

// purgeJobs returns what a capture has of the outstanding purges: for each space the erasure of
// a customer without rows, which older builds read too. It is called with the lock.
func (w *sweeper) purgeJobs() (jobs []job) {
	for _, space := range slices.Sorted(maps.Keys(w.unpurged)) {
		jobs = append(jobs, job{kind: jobCustomer, space: space, to: decision.InteractionID{Seq: 1}})
	}
	return jobs
}

// erasures returns how many erasures may still have data in the files.
func (w *sweeper) erasures() (n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, swept := range w.unpurged {
		n += swept
	}
	for _, j := range slices.Concat(w.jobs, w.later) {
		if j.erases() {
			n++
		}
	}
	return n
}

func (w *sweeper) runPurges(ctx context.Context) {
	for rest := purgeEvery; ; {
		select {
		case <-time.After(rest):
		case <-ctx.Done():
			return
		}
		began := time.Now()
		if err := w.purge(ctx); err != nil && ctx.Err() == nil {
			w.store.opts.Logger.Warn().Err(err).Msg("history: erased rows are still in the files; trying again")
		}
		rest = max(purgeEvery, purgeRest*time.Since(began))
	}
}

// purge compacts the spaces with erasures that are swept. It leaves out the indexes: they have
// only hashes, and all of their files would be written again.
func (w *sweeper) purge(ctx context.Context) error {
	w.mu.Lock()
	spaces := maps.Clone(w.unpurged)
	w.mu.Unlock()
	for space, n := range spaces {
		for _, kind := range []byte{kindRow, kindState, kindAudit} {
			start, end := spaceRange(kind, space)
			// In pieces, so that files between the changed ones stay.
			if err := w.image.db.Compact(ctx, start, end, true); err != nil {
				return fmt.Errorf("compacting space %d: %w", space, err)
			}
		}
		if err := w.image.disk.Compact(ctx, space); err != nil {
			return fmt.Errorf("compacting the customers of space %d: %w", space, err)
		}
		w.mu.Lock()
		if w.unpurged[space] -= n; w.unpurged[space] <= 0 {
			delete(w.unpurged, space)
		}
		w.mu.Unlock()
	}
	return nil
}
