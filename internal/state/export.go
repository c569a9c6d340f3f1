package state

import (
	"bufio"
	"context"
	"errors"
	"io"
	"math"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/wire"
	"github.com/praetor-engine/praetor/snapshot"
)

// The pieces of a tenant, each after its kind:
//
//	entry    the key and the value of an entry of the history's database
//	section  the name of a section, the number of a part of it, from 1 on, and the part
const (
	pieceEntry   = 1
	pieceSection = 2
)

// Piece is a piece of a tenant: a part of a section, or an entry of the history's database.
type Piece struct {
	Section string // empty: an entry
	Number  uint64 // of the part, from 1 on
	Key     string // of the entry
	Value   string
}

// maxPosition is beyond every log: positions must not come near the end of their numbers.
const maxPosition = 1 << 56

// ReadPieces reads the pieces of a tenant, after its id and the position of the snapshot that they
// are from. They share memory with the form.
func ReadPieces(form string) (id string, position uint64, all []Piece, err error) {
	r := wire.NewReader(form)
	id, position = r.String(), r.Uvarint()
	for r.Err() == nil && r.Len() > 0 {
		switch kind := r.Byte(); kind {
		case pieceEntry:
			all = append(all, Piece{Key: r.String(), Value: r.String()})
		case pieceSection:
			all = append(all, Piece{Section: r.String(), Number: r.Uvarint(), Value: r.String()})
			if all[len(all)-1].Section == "" {
				r.Fail("a section without a name")
			}
		default:
			r.Fail("a piece of the unknown kind %d", kind)
		}
	}
	if position > maxPosition {
		r.Fail("position %d, must be at most %d", position, uint64(maxPosition))
	}
	return id, position, all, r.Close()
}

// maxPieces is about how many bytes of pieces make one command.
const maxPieces = 1 << 20

// ExportTenant reads a tenant from a snapshot and calls write with its pieces, each time with the
// position of the snapshot, a uvarint, and as many pieces as make a command: all of them, or only
// the interactions after a position. dir is for files that it needs meanwhile.
func ExportTenant(ctx context.Context, src *snapshot.Source, dir, id string, after uint64, onlyRows bool, write func(pieces []byte) error) (err error) {
	s := New(monitor.NewStore())
	if err := s.RestoreFrom(src); err != nil {
		return err
	}
	t, ok := s.Catalogue.Tenant(id)
	if !ok {
		return decision.Errorf(decision.KindNotFound, "tenant %q does not exist", id)
	}
	past, err := openHistory(src, dir, t.Ordinal)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, past.Close()) }()
	x := &export{write: write, head: wire.AppendUvarint(nil, past.Applied())}
	err = past.Entries(ctx, t.Ordinal, after, onlyRows, func(key, value []byte) error {
		return x.add(wire.AppendBytes(wire.AppendBytes(append(x.b, pieceEntry), key), value))
	})
	if err == nil && !onlyRows {
		s.Only(id)
		err = x.sections(src, &s, past)
	}
	return errors.Join(err, x.flush())
}

// openHistory opens what a snapshot has of a tenant's history.
func openHistory(src *snapshot.Source, dir string, tenant uint32) (*history.Store, error) {
	options := history.DefaultOptions()
	options.Only, options.CacheBytes, options.MemTableBytes, options.CustomersInMemory = tenant, 8<<20, 1<<20, math.MaxInt32
	past, err := history.Open(dir, options)
	if err != nil {
		return nil, err
	}
	if err := RestoreHistory(past, src); err != nil {
		return nil, errors.Join(err, past.Close())
	}
	return past, nil
}

// export gathers pieces.
type export struct {
	write   func(pieces []byte) error
	head, b []byte
}

// add takes the pieces so far with one more.
func (x *export) add(b []byte) error {
	if x.b = b; len(b) < maxPieces {
		return nil
	}
	return x.flush()
}

func (x *export) flush() error {
	if len(x.b) == 0 {
		return nil
	}
	err := x.write(append(x.head[:len(x.head):len(x.head)], x.b...))
	x.b = x.b[:0]
	return err
}

// sections adds the sections with the one tenant that the state and the history have.
func (x *export) sections(src *snapshot.Source, s *State, past *history.Store) error {
	for _, p := range s.Capture() {
		if err := p.Encode(x.section(p.Name)); err != nil {
			return err
		}
	}
	models, optimizations := map[string]bool{}, map[string]bool{}
	for _, rec := range s.Catalogue.AllModels() {
		models[rec.ID] = true
	}
	for _, o := range s.Optimizations.All() {
		optimizations[o.ID] = true
	}
	for name, of := range map[string]map[string]bool{SectionModels: models, SectionObservations: optimizations} {
		form, err := ReadSection(src, name)
		if err != nil {
			return err
		}
		if form, err = modelsOf(form, of); err != nil {
			return err
		}
		if _, err := io.WriteString(x.section(name), form); err != nil {
			return err
		}
	}
	c, err := past.Capture()
	if err != nil {
		return err
	}
	defer c.Release()
	w := bufio.NewWriterSize(x.section(SectionSummaries), maxPieces)
	return errors.Join(c.Encode(w), w.Flush())
}

// modelsOf returns the models' section with some of them.
func modelsOf(form string, ids map[string]bool) (string, error) {
	initials, err := ReadModels(form)
	if err != nil {
		return "", err
	}
	b := wire.AppendUvarint([]byte{ModelsVersion}, uint64(len(ids)))
	for id, initial := range initials {
		if ids[id] {
			b = AppendModel(b, id, actors.Captured{Fault: initial.Fault, State: initial.State, Evidence: initial.EvidenceState})
		}
	}
	return string(b), nil
}

// section returns a writer of a section, in pieces.
func (x *export) section(name string) io.Writer { return &sectionPieces{x, name, 0} }

type sectionPieces struct {
	*export
	name string
	n    uint64
}

// Write adds the next parts of the section.
func (w *sectionPieces) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		part := rest[:min(len(rest), maxPieces)]
		w.n++
		if err := w.add(wire.AppendBytes(wire.AppendUvarint(wire.AppendString(append(w.b, pieceSection), w.name), w.n), part)); err != nil {
			return 0, err
		}
		rest = rest[len(part):]
	}
	return len(p), nil
}
