package lakes

import (
	"context"
	"errors"
	"slices"

	"github.com/praetor-engine/praetor/internal/lakefile"
	"github.com/praetor-engine/praetor/internal/part/lake"
)

// restored reports whether the cluster has gone back to a backup, or to older volumes, since the
// marker was written. Rows that the history has again may have been removed from complete files.
func (l *Lakes) restored(m *marker) bool {
	return m.Cluster != "" && m.Cluster != l.Node.Status().Cluster || m.aheadOf(l.state())
}

// aheadOf reports whether the marker has a removal that the cluster has forgotten. A new one may have taken its sequence.
func (m *marker) aheadOf(s *lake.State) bool {
	return m.Removed > s.Sequence || m.RemovedAt != 0 && slices.ContainsFunc(s.Removals, func(r lake.Removal) bool {
		return r.Sequence == m.Removed && r.At != m.RemovedAt
	})
}

// behind reports whether the marker is that of an older copy of the lake.
func (m *marker) behind(s *lake.State) bool { return m.Revision < s.Revision }

// revise gives the lake its next revision.
func (w *Writer) revise(ctx context.Context, m *marker) (uint64, error) {
	if m.behind(w.state()) {
		return 0, errors.New("--lake was replaced by an older copy")
	}
	m.Revision++
	return m.Revision, w.writeMarker(ctx, m)
}

// noteRemovals notes in the marker that files are about to lose rows.
func (w *Writer) noteRemovals(ctx context.Context, newest *lake.Removal) error {
	m, err := w.check(ctx)
	if err != nil || m.Removed > newest.Sequence || m.Removed == newest.Sequence && m.RemovedAt != 0 {
		return err
	}
	m.Removed, m.RemovedAt = newest.Sequence, newest.At
	return w.writeMarker(ctx, m)
}

// beforeFloor returns the log index after which a history begins. It may still have rows of the floor's entry.
func beforeFloor(floor uint64) uint64 { return max(floor, 1) - 1 }

// refill makes the complete files agree with the history: it repeats the erasures, and writes what
// they lack. The marker changes last, so a new leader begins again.
func (w *Writer) refill(ctx context.Context, m *marker) error {
	if m.behind(w.state()) {
		w.Log.Warn().Str("lake", w.config.Location).Msg("--lake is an older copy of the lake: erasures are repeated, and missing interactions are written from the history; " +
			"newer decisions stay missing; if the copying has not ended yet, remove the member cluster from lake.json after it")
	}
	days := m.Days
	if days == 0 && m.Cluster == "" {
		days = w.config.Days // an older build did not note them
	}
	r := lakefile.Refill{First: firstDay(w.dates.today(w.Node.LogTime()), days)}
	w.sweep = nil // it does not know the new files
	clear(w.tenants)
	for _, t := range sorted(w.Machine.Directory.Tenants()) {
		if err := w.eraseAgain(ctx, t.ID); err != nil {
			return err
		}
		if _, err := w.repair(ctx, &t, r); err != nil {
			return err
		}
	}
	if _, err := w.check(ctx); err != nil { // see move
		return err
	}
	m.Revision = max(m.Revision, w.state().Revision)
	m.Cluster, m.Removed, m.RemovedAt = w.Node.Status().Cluster, min(m.Removed, w.state().Sequence), 0
	return w.writeMarker(ctx, m)
}
