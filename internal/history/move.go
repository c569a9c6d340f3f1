package history

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/praetor-engine/praetor/internal/decision"
)

// A tenant moves to the store of another cluster in two parts: entries of the database, and the
// capture of a store that has this tenant alone. An entry's key is that of key.go without the
// space, which is another one there.

// moving are the kinds of entries that move. The indexes are made anew.
var moving = []byte{kindRow, kindState, kindAudit}

// rest is where in a key that begins which a space does not change.
const rest = 1 + 4

// Entries calls f with what the database has of a tenant: the interactions after a log index and,
// unless only those are asked for, the states of versions and the audit log. What was erased is
// not in them. Key and value are valid during the call.
func (s *Store) Entries(ctx context.Context, tenant uint32, through uint64, onlyRows bool, f func(key, value []byte) error) error {
	im, err := s.acquire()
	if err != nil {
		return err
	}
	defer im.done()
	t := im.tenant(tenant)
	if t == nil {
		return nil
	}
	asked := moving
	if onlyRows {
		asked = asked[:1]
	}
	hidden := t.erased.load()
	for _, kind := range asked {
		start, end := spaceRange(kind, t.space)
		if kind == kindRow {
			first := after(*t.floor.Load())
			if first.Index <= through {
				first = decision.InteractionID{Index: through + 1}
			}
			start = appendRowKey(nil, t.space, first)
		}
		if err := s.entries(ctx, im, start, end, hidden, f); err != nil {
			return fmt.Errorf("history: reading tenant %d: %w", tenant, err)
		}
	}
	return nil
}

func (s *Store) entries(ctx context.Context, im *image, start, end []byte, hidden hidden, f func(key, value []byte) error) error {
	it, err := im.db.NewIter(&pebble.IterOptions{LowerBound: start, UpperBound: end})
	if err != nil {
		return err
	}
	defer it.Close()
	var o decision.Outcome
	var key []byte
	n := 0
	for ok := it.First(); ok; ok = it.Next() {
		if n++; n%checkEvery == 0 {
			if err := s.interrupted(ctx); err != nil {
				return err
			}
		}
		value, err := it.ValueAndErr()
		if err != nil {
			return err
		}
		if start[0] == kindRow {
			id, row, err := rowAt(it)
			if err == nil {
				err = readRow(row, id, &o)
			}
			if err != nil && !errors.Is(err, errErased) {
				return fmt.Errorf("interaction %s: %w", id, err)
			}
			if err == nil && hidden.hides(&o) {
				value = []byte{rowErased}
			}
		}
		key = append(append(key[:0], it.Key()[0]), it.Key()[rest:]...)
		if err := f(key, value); err != nil {
			return err
		}
	}
	return it.Error()
}

// Import takes an entry that Entries gave. Nothing shows it before Adopt.
func (b *Batch) Import(tenant uint32, key, value string) error {
	if b.err != nil {
		return nil
	}
	if key == "" || !slices.Contains(moving, key[0]) {
		return decision.Errorf(decision.KindBadRequest, "an entry with the key %.20x cannot move", key)
	}
	t := b.image.open(tenant)
	b.key = append(binary.BigEndian.AppendUint32(append(b.key[:0], key[0]), t.space), key[1:]...)
	if key[0] == kindRow {
		var o decision.Outcome
		id, err := keyID(b.key, rowKeySize)
		if err == nil {
			err = readRow(value, id, &o)
		}
		if err == nil {
			b.keys = appendKeys(b.keys, t.space, &o, false)
		} else if !errors.Is(err, errErased) {
			return decision.Errorf(decision.KindBadRequest, "an interaction cannot be read: %v", err)
		}
	}
	b.check(b.writes.Set(b.key, []byte(value), nil))
	return nil
}

// Admit decides on a tenant of another store. shift is what is added to its times, so that its
// ages stay: each log has a time of its own. loss is the share that the limits here will drop.
type Admit func(shift decision.Time, loss float64) error

// Adopt makes a tenant what a store was captured with that had one tenant alone; its entries were
// imported. An error means that nothing was changed. Without admit its times stay as they are.
func (b *Batch) Adopt(tenant uint32, capture io.Reader, admit Admit) (err error) {
	if b.err != nil {
		return b.err
	}
	place := b.image.open(tenant)
	t := newTenant(tenant, place.space, b.image.disk)
	defer func() {
		if err != nil {
			t.summaries.Drop() // some customers may be on disk
		}
	}()
	from := newImage(*b.limits)
	d := newCaptureReader(capture, from)
	d.into = t
	if _, err := d.decode(); err != nil {
		return err
	}
	if from.applied.Load() >= b.index {
		return fmt.Errorf("history: the tenant was captured at %d, which is after %d", from.applied.Load(), b.index)
	}
	if admit != nil {
		shift := b.at - from.clock
		for i := range t.segments {
			t.segments[i].opened += shift
			t.segments[i].newest += shift
		}
		allCopied := func(uint32) uint64 { return b.index } // a lake only delays the loss
		if err := admit(decision.Time(shift), t.loss(b.at, b.limits, allCopied)); err != nil {
			return err
		}
	}
	for model, refs := range place.states { // pieces that it was made of
		b.drop(place, model, refs)
	}
	if floor := *t.floor.Load(); floor != (decision.InteractionID{}) {
		// Some may have been imported before they were dropped.
		b.jobs = append(b.jobs, job{kind: jobRows, space: t.space, to: floor})
	}
	next := maps.Clone(*b.image.tenants.Load())
	next[tenant] = t
	b.image.tenants.Store(&next)
	return nil
}
