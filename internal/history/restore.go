package history

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Restore replaces everything by a snapshot: the database by a checkpoint's files
// and the memory by the encoded capture that the checkpoint was made for. An
// empty checkpoint means an empty database, a nil capture an empty memory. The
// checkpoint is not changed.
//
// It is called on the apply goroutine, between entries. On an error the store is
// as it was before. Readers that have begun go on with what was; a crash at any
// moment leaves nothing that Open would take for good.
func (s *Store) Restore(checkpoint string, capture io.Reader) error {
	if s.closed.Load() {
		return decision.Errorf(decision.KindUnavailable, "the history is closed")
	}
	im := newImage(s.opts.Limits)
	if err := s.openDatabase(im, checkpoint); err != nil {
		return fmt.Errorf("history: restoring: %w", err)
	}
	if err := im.restore(capture, s.opts.Only); err != nil {
		return errors.Join(err, s.discard(im))
	}
	s.install(im)
	return nil
}

// restore brings the memory back that belongs to the database.
func (im *image) restore(capture io.Reader, only uint32) error {
	if capture == nil {
		return nil
	}
	d := newCaptureReader(capture, im)
	d.only = only
	jobs, err := d.decode()
	if err != nil {
		return err
	}
	im.sweep.jobs = jobs
	for i := range jobs {
		if j := &jobs[i]; j.kind == jobCustomer || j.kind == jobImport {
			im.erasedOf(j.space).add(j)
		}
	}
	if err := im.matches(); err != nil {
		return fmt.Errorf("history: the checkpoint is not the capture's: %w", err)
	}
	return nil
}

// matches looks whether the database has the first and the last row of every
// tenant: a capture without its checkpoint is noticed here and not in a training.
func (im *image) matches() error {
	for _, t := range im.sorted() {
		n := len(t.segments)
		if n == 0 {
			continue
		}
		for _, id := range [...]decision.InteractionID{t.segments[0].first, t.segments[n-1].last} {
			if _, err := lookUp(im.db, t, id); errors.Is(err, pebble.ErrNotFound) {
				return fmt.Errorf("tenant %d has no interaction %s: %w", t.ordinal, id, err)
			} else if err != nil && !errors.Is(err, errErased) {
				return err
			}
		}
	}
	return nil
}

// DropLater removes what a restored checkpoint has of entries after its capture. Where the log goes on
// as before, they write it again. After a backup they never come, and the rows would show with
// the next entry: in their tenant, or in a new one that gets their space.
//
// It is called after Restore, before the next entry. The tenants that arrive from another cluster
// are left alone: their rows have the indexes of another log.
func (s *Store) DropLater(arriving []uint32) error {
	im, err := s.acquire()
	if err != nil {
		return err
	}
	defer im.done()
	b := im.db.NewBatch()
	defer b.Close()
	for _, kind := range kinds {
		unused, _ := spaceRange(kind, im.nextSpace)
		err = errors.Join(err, b.DeleteRange(unused, []byte{kind + 1}, nil))
	}
	for _, t := range im.sorted() {
		if !slices.Contains(arriving, t.ordinal) {
			err = errors.Join(err, im.dropLater(b, t.space))
		}
	}
	if err == nil {
		err = b.Commit(pebble.NoSync)
	}
	if err != nil {
		return fmt.Errorf("history: dropping what is after the snapshot: %w", err)
	}
	return nil
}

func (im *image) dropLater(b *pebble.Batch, space uint32) error {
	start := appendRowKey(nil, space, decision.InteractionID{Index: im.applied.Load() + 1})
	_, end := spaceRange(kindRow, space)
	keys, err := im.keysToDelete(space, start, end)
	if err != nil || len(keys) == 0 {
		return err
	}
	for i := range keys {
		err = errors.Join(err, keys[i].addTo(b))
	}
	return errors.Join(err, b.DeleteRange(start, end, nil))
}
