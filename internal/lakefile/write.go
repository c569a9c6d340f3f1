package lakefile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/parquet-go/parquet-go"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/objectstore"
)

// History gives a tenant's interactions after one log index up to another, in the order of the
// log. The outcome is valid during the call only.
type History func(ctx context.Context, after, upTo uint64, f func(*decision.Outcome) error) error

// Limits bound a range: one that reaches them is complete.
type Limits struct {
	Rows  int
	Bytes int // before compression, about
}

// DefaultLimits make files of up to 20 MB or so.
func DefaultLimits() Limits { return Limits{Rows: 250_000, Bytes: 256 << 20} }

// Range is a run of a tenant's history. It has a file for each day that it has outcomes of,
// named by where it begins: written again with more, the same file has more.
type Range struct {
	Tenant  string
	After   uint64 // log index
	Through uint64
	Rows    int
	Full    bool // it reached the limits; more may follow
	days    []decision.Date
	written []File // by WriteSome, of the first days
	suffix  string // of the files' names
}

var errFull = errors.New("the range is full")

// Measure returns the range that begins after a log index and ends at another or earlier.
func Measure(ctx context.Context, history History, tenant string, after, upTo uint64, limits Limits) (*Range, error) {
	r := &Range{Tenant: tenant, After: after, Through: upTo}
	size, last := 0, uint64(0)
	days := map[decision.Date]bool{}
	err := history(ctx, after, upTo, func(o *decision.Outcome) error {
		if o.ID.Index != last && (r.Rows >= limits.Rows || size >= limits.Bytes) {
			r.Through, r.Full = last, true // an entry of the log is in one range
			return errFull
		}
		last = o.ID.Index
		r.Rows++
		size += o.Size()
		days[dayOf(o)] = true
		return nil
	})
	if err != nil && !errors.Is(err, errFull) {
		return nil, err
	}
	for day := range days {
		r.days = append(r.days, day)
	}
	slices.Sort(r.days)
	return r, nil
}

func dayOf(o *decision.Outcome) decision.Date { return decision.DateOf(decision.Time(o.At)) }

// daysAtATime is how many files are made in one pass over the history: each takes memory.
const daysAtATime = 4

// Days returns how many files are still to be written.
func (r *Range) Days() int { return len(r.days) - len(r.written) }

// WriteSome writes the next n files.
func (r *Range) WriteSome(ctx context.Context, store objectstore.Store, history History, n int) error {
	for days := range slices.Chunk(r.days[len(r.written):][:n], daysAtATime) {
		files, err := r.writeDays(ctx, store, history, days)
		if err != nil {
			return err
		}
		r.written = append(r.written, files...)
	}
	return nil
}

// Write writes the rest of the range's files, and returns all. Of the files that begin where it does, or later, others are
// removed: they are of outcomes that were removed since, or of a log that a restored backup
// does not have.
func (r *Range) Write(ctx context.Context, store objectstore.Store, history History, before []File) ([]File, error) {
	if err := r.WriteSome(ctx, store, history, r.Days()); err != nil {
		return nil, err
	}
	written := r.written
	r.written = nil
	for _, old := range before {
		if !slices.ContainsFunc(written, func(f File) bool { return f.Name == old.Name }) {
			if err := store.Delete(ctx, old.Name); err != nil {
				return nil, err
			}
		}
	}
	return written, nil
}

// output is a file that is being made, in memory.
type output[T sized] struct {
	bytes.Buffer
	to   *parquet.GenericWriter[T]
	rows []T // to be written together, which is faster
	// The bytes of these, and of the group of rows that they belong to.
	waiting, grouped int
}

// sized is a row of a table. size is about its bytes.
type sized interface{ size() int }

func (i Interaction) size() int { return len(i.Attributes) + len(i.Context) + len(i.OfferAttributes) }

func (d Decision) size() int {
	n := len(d.Features)
	for i := range d.Candidates {
		c := &d.Candidates[i]
		n += 128 + len(c.OfferID) + len(c.CategoryID) + len(c.Features)
	}
	return n
}

func (o *output[T]) add(row T) error {
	if o.rows, o.waiting = append(o.rows, row), o.waiting+row.size(); len(o.rows) < 500 && o.waiting < 1<<20 {
		return nil
	}
	return o.flush()
}

func (o *output[T]) flush() error {
	_, err := o.to.Write(o.rows)
	clear(o.rows)
	o.rows, o.waiting, o.grouped = o.rows[:0], 0, o.grouped+o.waiting
	if err != nil || o.grouped < groupBytes {
		return err
	}
	o.grouped = 0
	return o.to.Flush()
}

func (o *output[T]) close() error { return errors.Join(o.flush(), o.to.Close()) }

func (r *Range) writeDays(ctx context.Context, store objectstore.Store, history History, days []decision.Date) (files []File, err error) {
	outputs := make([]output[Interaction], len(days))
	for i := range outputs {
		outputs[i].to = newWriter[Interaction](&outputs[i].Buffer, "customerId", "importId")
	}
	var buf []byte
	if err := history(ctx, r.After, r.Through, func(o *decision.Outcome) error {
		i, ok := slices.BinarySearch(days, dayOf(o))
		if !ok {
			return nil
		}
		var row Interaction
		row, buf = interactionOf(o, buf)
		return outputs[i].add(row)
	}); err != nil {
		return nil, err
	}
	for i, day := range days {
		if err := outputs[i].close(); err != nil {
			return nil, err
		}
		f := File{Table: interactions, Tenant: r.Tenant, Day: day, Part: fmt.Sprintf("%016x%s", r.After, r.suffix)}
		f.Name, f.Size = fileName(f.Table, f.Tenant, f.Day, f.Part), int64(outputs[i].Len())
		if err := put(ctx, store, f.Name, outputs[i].Bytes()); err != nil {
			return nil, err
		}
		files = append(files, f)
	}
	return files, nil
}

// From returns a tenant's files of interactions that begin after a log index or later.
func From(ctx context.Context, store objectstore.Store, tenant string, after uint64) ([]File, error) {
	all, err := files(ctx, store, interactions, tenant)
	return slices.DeleteFunc(all, func(f File) bool {
		n, ok := f.after()
		return !ok || n < after
	}), err
}

// WriteDecisions writes the decisions of one file of a node's log, a file for each day. The
// part is that file's own name: written again, it gives the same files.
func WriteDecisions(ctx context.Context, store objectstore.Store, tenant, part string, log func(f func(*decisionlog.Record) error) error) (rows int, err error) {
	days := map[decision.Date]*output[Decision]{}
	err = log(func(r *decisionlog.Record) error {
		if r.Type != decisionlog.TypeDecision {
			return nil // outcomes are in the other table
		}
		day := decision.DateOf(r.At)
		if days[day] == nil {
			days[day] = &output[Decision]{}
			days[day].to = newWriter[Decision](&days[day].Buffer, "customerId")
		}
		rows++
		return days[day].add(decisionOf(r))
	})
	for day, o := range days {
		if err = errors.Join(err, o.close()); err != nil {
			return 0, err
		}
		if err = put(ctx, store, fileName(decisions, tenant, day, part), o.Bytes()); err != nil {
			return 0, err
		}
	}
	return rows, err
}

// Counted is how many outcomes some files have.
type Counted struct {
	Rows    int    // that stay
	Through uint64 // the log index of the newest of these
	Removed int    // that are to go
}

// Count counts the outcomes of some files.
func Count(ctx context.Context, store objectstore.Store, files []File, without *Removal) (c Counted, err error) {
	for i := range files {
		if err := read(ctx, store, &files[i], func(rows []struct {
			InteractionID string `parquet:"interactionId"`
			CustomerID    string `parquet:"customerId,optional"`
			ImportID      string `parquet:"importId,optional,dict"`
		}) error {
			for _, r := range rows {
				if id, _ := decision.ParseInteractionID(r.InteractionID); without.Takes(r.CustomerID, r.ImportID, id.Index) {
					c.Removed++
				} else {
					c.Rows, c.Through = c.Rows+1, max(c.Through, id.Index)
				}
			}
			return nil
		}); err != nil {
			return Counted{}, err
		}
	}
	return c, nil
}
