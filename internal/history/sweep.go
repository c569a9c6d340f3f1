package history

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/praetor-engine/praetor/internal/decision"
)

// job is something that is dropped already, as far as readers can see, and still
// on disk.
type job struct {
	kind     jobKind
	space    uint32
	from, to decision.InteractionID // as Index, of jobAudit; both inclusive, but see jobCustomer
	key      string                 // of jobKey; of jobCustomer the exactKey, if other ids have the same hash
	hash     uint64                 // of jobCustomer and jobImport: of the id
}

type jobKind uint8

// The kinds of jobs; the numbers are in captures.
const (
	jobRows  jobKind = 1 // a segment's rows and their customers' keys
	jobSpace jobKind = 2 // everything of a space
	jobKey   jobKind = 3 // one key
	jobAudit jobKind = 4 // entries of an audit log, from and to positions
	// jobCustomer is a customer's rows from from to before to. Until it is done, the tenant's erased
	// customers hide them.
	jobCustomer jobKind = 5
	jobImport   jobKind = 6 // the same of an import
)

// sweeper removes from disk, in the background, what is dropped. While a capture
// is held, what is dropped after it stays: a checkpoint made for the capture has
// at least what the capture knows.
type sweeper struct {
	store *Store
	image *image

	mu      sync.Mutex
	changed sync.Cond
	jobs    []job // the first is in work
	later   []job // dropped while captures are held
	holds   int
	halted  bool
	running sync.WaitGroup

	unpurged  map[uint32]int // by space: erasures that are swept and wait for a purge; guarded by mu
	endPurges context.CancelFunc
}

func newSweeper(s *Store, im *image) *sweeper {
	w := &sweeper{store: s, image: im, unpurged: map[uint32]int{}, endPurges: func() {}}
	w.changed.L = &w.mu
	return w
}

func (w *sweeper) start() {
	ctx, cancel := context.WithCancel(context.Background())
	w.endPurges = cancel
	w.running.Go(w.run)
	w.running.Go(func() { w.runPurges(ctx) })
}

func (w *sweeper) halt() {
	w.mu.Lock()
	w.halted = true
	w.changed.Broadcast()
	w.mu.Unlock()
	w.endPurges()
	w.running.Wait()
}

func (w *sweeper) add(jobs []job) {
	if len(jobs) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.holds > 0 {
		w.later = append(w.later, jobs...)
		return
	}
	w.jobs = append(w.jobs, jobs...)
	w.changed.Broadcast()
}

// hold keeps what is dropped from now on, and returns what is dropped and still
// on disk.
func (w *sweeper) hold() []job {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.holds++
	return append(append(w.purgeJobs(), w.jobs...), w.later...)
}

func (w *sweeper) unhold() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.holds--; w.holds == 0 {
		w.jobs, w.later = append(w.jobs, w.later...), nil
		w.changed.Broadcast()
	}
}

// pending returns how many jobs are to be done.
func (w *sweeper) pending() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.jobs) + len(w.later)
}

func (w *sweeper) next() (job, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.jobs) == 0 && !w.halted {
		w.changed.Wait()
	}
	if w.halted {
		return job{}, false
	}
	return w.jobs[0], true
}

func (w *sweeper) finished() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if j := &w.jobs[0]; j.erases() {
		w.unpurged[j.space]++
	}
	if w.jobs = w.jobs[1:]; len(w.jobs) == 0 {
		w.jobs = nil
		w.changed.Broadcast()
	}
}

func (w *sweeper) run() {
	for {
		j, ok := w.next()
		if !ok {
			return
		}
		if err := w.do(&j); err != nil {
			_ = w.store.fail(err)
			return
		}
		w.finished()
	}
}

func (w *sweeper) do(j *job) error {
	if j.kind == jobRows {
		return w.dropRows(j)
	}
	if err := w.image.index.write(); err != nil {
		return err
	}
	b := w.image.db.NewBatch()
	defer b.Close()
	var err error
	switch j.kind {
	case jobSpace:
		for _, kind := range kinds {
			start, end := spaceRange(kind, j.space)
			if err = b.DeleteRange(start, end, nil); err != nil {
				break
			}
		}
	case jobKey:
		err = b.Delete([]byte(j.key), nil)
	case jobAudit:
		err = dropAudit(b, j)
	case jobCustomer:
		err = w.eraseRows(b, j, kindCustomer)
	case jobImport:
		err = w.eraseRows(b, j, kindImport)
	}
	if err != nil {
		return err
	}
	if j.erases() {
		w.image.listing.Lock()
		defer w.image.listing.Unlock()
	}
	if err := b.Commit(pebble.NoSync); err != nil {
		return err
	}
	if j.kind == jobCustomer || j.kind == jobImport {
		w.image.erasedOf(j.space).remove(j)
	}
	return nil
}

// eraseRows overwrites the rows of a customer or an import. They stay as places: what
// a segment begins and ends with must not depend on how far a node has swept.
func (w *sweeper) eraseRows(b *pebble.Batch, j *job, kind byte) error {
	start := appendIndexKey(nil, kind, j.space, j.hash, j.from)
	end := appendIndexKey(nil, kind, j.space, j.hash, j.to)
	it, err := w.image.db.NewIter(&pebble.IterOptions{LowerBound: start, UpperBound: end})
	if err != nil {
		return err
	}
	defer it.Close()
	var o decision.Outcome
	for ok := it.First(); ok; ok = it.Next() {
		id, err := keyID(it.Key(), indexKeySize)
		if err == nil {
			err = w.image.read(j.space, id, &o)
		}
		if errors.Is(err, errErased) || err == nil && j.key != "" && j.key != exactKey(o.CustomerID) {
			continue
		}
		if err != nil {
			return fmt.Errorf("erasing interaction %s of space %d: %w", id, j.space, err)
		}
		if err := errors.Join(deleteKeys(b, j.space, &o), b.Set(appendRowKey(nil, j.space, id), []byte{rowErased}, nil)); err != nil {
			return err
		}
	}
	if err := it.Error(); err != nil || j.key != "" {
		return err
	}
	return b.DeleteRange(start, end, nil)
}

// deleteKeys deletes what the indexes have of an interaction.
func deleteKeys(b *pebble.Batch, space uint32, o *decision.Outcome) (err error) {
	for _, k := range appendKeys(nil, space, o, true) {
		err = errors.Join(err, k.addTo(b))
	}
	return err
}

// dropRows drops a segment's rows.
func (w *sweeper) dropRows(j *job) error {
	start, end := appendRowKey(nil, j.space, j.from), appendRowKey(nil, j.space, after(j.to))
	keys, err := w.image.keysToDelete(j.space, start, end)
	if err != nil {
		return err
	}
	return w.image.index.drop(pebble.KeyRange{Start: start, End: end}, keys)
}

// keysToDelete reads a range of rows for their customers and imports: those keys lie anywhere.
func (im *image) keysToDelete(space uint32, start, end []byte) (keys []indexKey, err error) {
	it, err := im.db.NewIter(&pebble.IterOptions{LowerBound: start, UpperBound: end})
	if err != nil {
		return nil, err
	}
	defer it.Close()
	var o decision.Outcome
	for ok := it.First(); ok; ok = it.Next() {
		id, value, err := rowAt(it)
		if err == nil {
			err = readRow(value, id, &o)
		}
		if errors.Is(err, errErased) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("dropping interaction %s of space %d: %w", id, space, err)
		}
		if keys == nil {
			keys = make([]indexKey, 0, segmentRows)
		}
		keys = appendKeys(keys, space, &o, true)
	}
	return keys, it.Error()
}
