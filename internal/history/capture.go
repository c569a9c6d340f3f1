package history

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// Capture is the memory of a store as it was after one entry: a consistent cut,
// made without copying what it holds. What is written later copies the pages it
// touches, until the capture is released.
//
// Checkpoint and Encode may be called on any goroutine while entries go on being
// applied, in either order, before Release.
type Capture struct {
	store *Store
	image *image

	applied     uint64
	clock, aged int64
	nextSpace   uint32
	limits      Limits
	gone        [4]int64
	tenants     []tenantCapture // by ordinal
	jobs        []job
	release     sync.Once

	// copied waits until the customers on disk are copied to copy; nil: there are none.
	copied func() error
	copy   string

	checked, damaged bool // see CheckFile
}

type tenantCapture struct {
	t         *tenant
	floor     decision.InteractionID
	rows      int64
	counters  [4]int64
	segments  []segment
	states    map[string][]stateRef
	summaries summaries.Capture
}

// Capture takes a consistent cut. It is called on the apply goroutine, between
// entries, and takes about a millisecond per million customers. It must be
// released.
func (s *Store) Capture() (*Capture, error) {
	if err := s.Err(); err != nil {
		return nil, err
	}
	im, err := s.acquire()
	if err != nil {
		return nil, err
	}
	c := &Capture{
		store: s, image: im, applied: im.applied.Load(), clock: im.clock, aged: im.aged,
		nextSpace: im.nextSpace, limits: *im.limits.Load(), gone: im.gone.values(), jobs: im.sweep.hold(),
	}
	if im.disk.Used() && s.opts.Only == 0 { // a tenant that moves has all customers in memory
		s.copies++
		c.copy = s.opts.fs.PathJoin(im.dir, fmt.Sprintf("copy-%d", s.copies))
		c.copied = im.disk.Copy(c.copy)
	}
	for _, t := range im.sorted() {
		c.tenants = append(c.tenants, t.capture())
	}
	return c, nil
}

func (t *tenant) capture() tenantCapture {
	return tenantCapture{
		t: t, floor: *t.floor.Load(), rows: t.rows.Load(), counters: t.values(),
		segments: slices.Clone(t.segments), states: maps.Clone(t.states), summaries: t.summaries.Capture(),
	}
}

// Release ends the capture: pages are written in place again and what was
// dropped meanwhile is removed from disk.
func (c *Capture) Release() {
	c.release.Do(func() {
		for i := range c.tenants {
			c.tenants[i].summaries.Release()
		}
		if c.copied != nil {
			_ = c.copied() // Checkpoint returns its error
			_ = c.store.opts.fs.RemoveAll(c.copy)
		}
		if c.checked {
			c.image.damaged.Store(c.damaged)
		}
		c.image.sweep.unhold()
		c.image.done()
	})
}

// Index returns the index of the last entry that is in the capture.
func (c *Capture) Index() uint64 { return c.applied }

// Checkpoint makes dir, which must not exist, a copy of the database, by hard
// links where it can. It holds every row and state of the capture and may hold
// some of later entries; what it holds is synced. Customers who are not in memory are in a
// directory of their own there, exactly as they were, and not synced: a snapshot syncs all.
//
// The database keeps no log, so what is in its memory is written out first: that
// takes up to a second and does not stop writers.
func (c *Capture) Checkpoint(dir string) error {
	if err := c.image.index.write(); err != nil {
		return err
	}
	flushed, err := c.image.db.AsyncFlush()
	if err != nil {
		return fmt.Errorf("history: flushing for a checkpoint: %w", err)
	}
	select {
	case <-flushed:
	case <-c.store.failed: // a flush that fails is never done
		return c.store.failure
	}
	if err := c.image.db.Checkpoint(dir); err != nil {
		return fmt.Errorf("history: checkpoint: %w", err)
	}
	if err := c.store.checkPlace(c.image); err != nil || c.copied == nil {
		return err
	}
	if err := c.copied(); err != nil {
		return fmt.Errorf("history: checkpoint: %w", err)
	}
	return linkCheckpoint(c.store.opts.fs, c.copy, c.store.opts.fs.PathJoin(dir, customersDir))
}

// models returns the models that have states, in order.
func (c *tenantCapture) models() []string { return slices.Sorted(maps.Keys(c.states)) }
