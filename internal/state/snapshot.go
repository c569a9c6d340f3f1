package state

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"unsafe"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/wire"
	"github.com/praetor-engine/praetor/snapshot"
)

// The sections of a snapshot besides those of the parts.
const (
	SectionModels       = "models"       // below
	SectionObservations = "observations" // of the optimizations, like models
	SectionSummaries    = "summaries"    // package history
	DirHistory          = "history"      // a checkpoint of the history's database
)

// The models' section: a version byte, a count, then per model its id, a byte
// (0 a state follows, 1 a fault), and the state and the evidence, or the fault's
// log index and reason.
const ModelsVersion = 2

// minModelSize is the encoded size of the smallest model.
const minModelSize = 3

// AppendModel appends a model to the models' section, whose head is its version and a count.
func AppendModel(b []byte, id string, c actors.Captured) []byte {
	b = wire.AppendString(b, id)
	b = wire.AppendBool(b, c.Fault != nil)
	if c.Fault != nil {
		b = wire.AppendUvarint(b, c.Fault.Index)
		return wire.AppendString(b, c.Fault.Reason)
	}
	return wire.AppendBytes(wire.AppendBytes(b, c.State), c.Evidence)
}

// RestoreHistory restores a history from a snapshot.
func RestoreHistory(to *history.Store, src *snapshot.Source) error {
	dir, ok := src.Dir(DirHistory)
	if !ok {
		return fmt.Errorf("the snapshot has no directory %q", DirHistory)
	}
	section, err := src.Section(SectionSummaries)
	if err != nil {
		return err
	}
	defer section.Close()
	return to.Restore(dir, bufio.NewReaderSize(section, 1<<20))
}

// ReadSection reads a section of a snapshot.
func ReadSection(src *snapshot.Source, name string) (string, error) {
	r, err := src.Section(name)
	if err != nil {
		return "", fmt.Errorf("engine: snapshot section %s: %w", name, err)
	}
	defer r.Close()
	var b strings.Builder
	b.Grow(int(min(max(src.SectionSize(name), 0), 256<<20))) // the size is not checked yet
	if _, err := io.Copy(&b, r); err != nil {
		return "", fmt.Errorf("engine: snapshot section %s: %w", name, err)
	}
	return b.String(), nil
}

// RestoreFrom is Restore of a snapshot. It maps the registry, whose JSON can be six times what it describes.
func (s *State) RestoreFrom(src *snapshot.Source) (err error) {
	registry, unmap := src.Map(Registry)
	if registry != nil {
		defer func() { err = errors.Join(err, unmap()) }()
	}
	return s.Restore(func(name string) (string, error) {
		if name == Registry && registry != nil {
			return unsafe.String(&registry[0], len(registry)), nil
		}
		return readNewSection(src, name)
	})
}

// restoreCatalogue reads the registry without a copy. The catalogue neither changes the form nor points into it.
func restoreCatalogue(form string) (*catalogue.Catalogue, error) {
	return catalogue.Restore(unsafe.Slice(unsafe.StringData(form), len(form)))
}

// readNewSection reads a section that snapshots of older builds do not have.
func readNewSection(src *snapshot.Source, name string) (string, error) {
	s, err := ReadSection(src, name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return s, err
}

// ReadModels reads what a models' section has, by the models' ids.
func ReadModels(s string) (map[string]actors.Initial, error) {
	r := wire.NewReader(s)
	if version := r.Byte(); version != ModelsVersion {
		r.Fail("want models of version %d, got %d", ModelsVersion, version)
	}
	initials := map[string]actors.Initial{}
	for range r.Count(minModelSize) {
		b := actors.Initial{ID: strings.Clone(r.String())}
		if r.Bool() {
			b.Fault = &actors.Fault{Index: r.Uvarint(), Reason: strings.Clone(r.String())}
		} else {
			b.State, b.EvidenceState = []byte(r.String()), []byte(r.String())
		}
		initials[b.ID] = b
	}
	return initials, r.Close()
}

// WriteSection writes a section of a snapshot.
func WriteSection(w *snapshot.Writer, name string, write func(io.Writer) error) error {
	section := w.Section(name)
	buffered := bufio.NewWriterSize(section, 1<<20)
	if err := write(buffered); err != nil {
		_ = section.Close()
		return err
	}
	if err := buffered.Flush(); err != nil {
		_ = section.Close()
		return err
	}
	return section.Close()
}

// CapturedModel is a model whose actor was asked for its state.
type CapturedModel struct {
	ID    string
	State func() <-chan actors.Captured
}

// WriteModels writes what ReadModels reads, in the order of the ids.
func WriteModels(w io.Writer, models []CapturedModel) error {
	slices.SortFunc(models, func(a, b CapturedModel) int { return strings.Compare(a.ID, b.ID) })
	b := wire.AppendUvarint([]byte{ModelsVersion}, uint64(len(models)))
	for _, m := range models {
		b = AppendModel(b, m.ID, <-m.State())
		if _, err := w.Write(b); err != nil {
			return err
		}
		b = b[:0]
	}
	_, err := w.Write(b)
	return err
}
