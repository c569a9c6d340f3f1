// Package lakerows makes the rows of a gradient boosted training from files of the lake, on the
// machines that train. The engine says which rows in a Request; they are those that it would send
// itself.
package lakerows

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/lakefile"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/boosted"
	"github.com/praetor-engine/praetor/internal/mlclient"
	"github.com/praetor-engine/praetor/internal/objectstore"
)

// Request says what rows are needed. Engine and reader are of one release.
type Request struct {
	Files          []string         `json:"files"` // names in the lake
	Through        uint64           `json:"through"`
	ModelID        string           `json:"modelId"`
	Spec           learn.Spec       `json:"spec"` // of a model that does not learn from silence: that takes all files at once
	Columns        []boosted.Column `json:"columns"`
	WithoutHeldOut bool             `json:"withoutHeldOut"`
	ByCustomer     bool             `json:"byCustomer,omitempty"` // whole customers are held out
}

// Write reads an order from in and writes its rows to out, as the ML worker takes them.
func Write(ctx context.Context, lake objectstore.Store, in io.Reader, out io.Writer) error {
	var o Request
	d := json.NewDecoder(in)
	d.DisallowUnknownFields()
	if err := d.Decode(&o); err != nil {
		return fmt.Errorf("the order for rows cannot be read; use the praetor of the engine's release: %w", err)
	}
	w := bufio.NewWriterSize(out, 1<<20)
	var buf []byte
	err := boosted.EachRow(ctx, o.Columns, &source{&o, lake}, o.WithoutHeldOut, func(positive bool, weight float32, values []float64) error {
		buf = mlclient.AppendRow(buf[:0], positive, weight, values)
		_, err := w.Write(buf)
		return err
	})
	if err != nil {
		return err
	}
	return w.Flush()
}

// source has the examples of an order.
type source struct {
	*Request
	lake objectstore.Store
}

// Scan implements learn.Source.
func (s *source) Scan(ctx context.Context, f func(*learn.Example) error) error {
	files := make([]lakefile.File, len(s.Files))
	for i, name := range s.Files {
		files[i].Name = name
	}
	var ex learn.Example
	var scratch decision.Row
	return lakefile.Scan(ctx, s.lake, files, func(o *decision.Outcome) error {
		if o.ID.Index > s.Through || !s.Spec.Example(s.ModelID, o, &ex, &scratch) {
			return nil
		}
		if s.ByCustomer {
			ex.KeepWithCustomer()
		}
		return f(&ex)
	})
}
