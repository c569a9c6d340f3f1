package datadir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
	"github.com/praetor-engine/praetor/snapshot"
)

// State is what a snapshot has of the cluster itself, next to the sections of the state
// machine.
type State struct {
	At     int64 // the time of the last entry, Unix milliseconds
	Steps  int64 // by how much the time of the log has stepped, in sum, milliseconds
	Level  uint8 // the highest level of the entries that made the state
	Roster map[string]members.Node
}

// The sections:
//
//	cluster        version  1 byte   2
//	               at       8 bytes  little endian
//	               roster   see members.AppendRoster
//	cluster-steps  a varint; no section: zero
//	cluster-level  1 byte; no section: logentry.FirstLevel at most
const (
	stateSection = "cluster"
	stepsSection = "cluster-steps"

	stateVersion = 2
	maxStateSize = 16 << 20
)

// LevelSection is the section with the level, for those who read a backup as a stream.
const LevelSection = "cluster-level"

// Write writes the state into a snapshot.
func (s *State) Write(w *snapshot.Writer) error {
	write := func(name string, b []byte) error {
		sec := w.Section(name)
		_, err := sec.Write(b)
		return errors.Join(err, sec.Close())
	}
	if err := write(stateSection, encodeState(s.At, s.Roster)); err != nil {
		return err
	}
	if err := write(stepsSection, wire.AppendVarint(nil, s.Steps)); err != nil {
		return err
	}
	if s.Level <= logentry.FirstLevel {
		return nil
	}
	return write(LevelSection, []byte{s.Level})
}

// ReadState reads what Write wrote.
func ReadState(src *snapshot.Source) (s State, err error) {
	b, err := readSection(src, stateSection, maxStateSize)
	if err != nil {
		return s, err
	}
	if s.At, s.Roster, err = decodeState(string(b)); err != nil {
		return s, err
	}
	switch b, err := readSection(src, stepsSection, binary.MaxVarintLen64); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return s, err
	default:
		r := wire.NewReader(string(b))
		if s.Steps = r.Varint(); r.Close() != nil {
			return s, fmt.Errorf("section %s: %w", stepsSection, r.Close())
		}
	}
	switch b, err := readSection(src, LevelSection, 1); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return s, err
	case len(b) != 1:
		return s, fmt.Errorf("section %s: got %d bytes, want 1", LevelSection, len(b))
	default:
		s.Level = b[0]
	}
	return s, nil
}

// CheckLevel refuses a snapshot or a backup that a build of a level cannot start from.
func CheckLevel(read func(section string) (string, error), has uint8) error {
	level, err := read(LevelSection)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if level != "" && level[0] > has {
		return fmt.Errorf("the state needs level %d, this build has level %d; use a build of the newer level", level[0], has)
	}
	return err
}

// readSection reads a section of a known size.
func readSection(src *snapshot.Source, name string, most int64) (b []byte, err error) {
	r, err := src.Section(name)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	return io.ReadAll(io.LimitReader(r, most+1))
}

func encodeState(at int64, roster map[string]members.Node) []byte {
	b := wire.AppendUint64([]byte{stateVersion}, uint64(at))
	return members.AppendRoster(b, roster)
}

func decodeState(s string) (at int64, roster map[string]members.Node, err error) {
	r := wire.NewReader(s)
	v := r.Byte()
	at = int64(r.Uint64())
	if r.Err() == nil && v != stateVersion {
		return 0, nil, decision.Errorf(decision.KindInternal, "section %s: version is %d, this build reads version %d; start a build that knows it", stateSection, v, stateVersion)
	}
	roster = members.ReadRoster(&r)
	if err := r.Close(); err != nil {
		return 0, nil, fmt.Errorf("section %s: %w", stateSection, err)
	}
	return at, roster, nil
}
