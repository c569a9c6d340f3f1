package learn

import (
	"cmp"
	"context"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/hash"
)

// ShuffleIfSorted returns src in a random order, the same each time, if its examples are sorted by
// their labels, also within large groups. Otherwise it returns src. Sorted means that the label
// changes from one example to the next less than a tenth as often as in a random order.
// It holds about memory bytes at a time, if that is not 0.
func ShuffleIfSorted(ctx context.Context, src Source, memory int) (Source, error) {
	var rows, positives, changes, bytes float64
	var last bool
	err := src.Scan(ctx, func(ex *Example) error {
		if rows > 0 && ex.Positive != last {
			changes++
		}
		rows, positives, bytes, last = rows+1, positives+ex.Label(), bytes+float64(exampleBytes+rowBytes(ex.Row)), ex.Positive
		return nil
	})
	if err != nil || 10*changes*rows >= 2*positives*(rows-positives) {
		return src, err
	}
	return &shuffledSource{src, uint64(bytes)/uint64(min(cmp.Or(memory, maxShuffled), maxShuffled)) + 1}, nil
}

const (
	maxShuffled  = 128 << 20 // bytes that a shuffled source holds at a time
	exampleBytes = 280       // without its row
)

// rowBytes is about the memory of a copy of a row.
func rowBytes(row decision.Row) (n int) {
	const field = 56
	for i := range row {
		n += field + len(row[i].Name) + len(row[i].Text)
	}
	return n
}

// shuffledSource scans src once for each random part of its examples. They have their id, row,
// label, weight and tenth.
type shuffledSource struct {
	src   Source
	parts uint64
}

func (s *shuffledSource) Scan(ctx context.Context, f func(*Example) error) error {
	type placed struct {
		place uint64
		*Example
	}
	var held []placed
	for part := range s.parts {
		n := uint64(0)
		held = held[:0]
		err := s.src.Scan(ctx, func(ex *Example) error {
			n++
			if place := hash.Mix(n); place%s.parts == part {
				held = append(held, placed{place, &Example{ID: ex.ID, Row: ex.Row.Clone(), Positive: ex.Positive, Weight: ex.Weight, Tenth: ex.Tenth}})
			}
			return nil
		})
		if err != nil {
			return err
		}
		slices.SortFunc(held, func(a, b placed) int { return cmp.Compare(a.place, b.place) })
		for _, p := range held {
			if err := f(p.Example); err != nil {
				return err
			}
		}
	}
	return nil
}
