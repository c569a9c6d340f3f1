// Package logentry is the form of an entry in the replicated log, and the errors that
// say whether an entry can have entered it. It knows neither disks nor networks.
package logentry

import (
	"encoding/binary"
	"fmt"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// The data of a log entry, version 2:
//
//	 0  version   1 byte    2
//	 1  kind      1 byte    0 commands, 1 the data of a member (see package members), 2 a step of time (see Steady)
//	 2  level     1 byte    the lowest level of a build that can apply it
//	 3  term      8 bytes   the only term in which the entry counts
//	11  at        8 bytes   Unix milliseconds, stamped by the leader
//	19  seed      8 bytes   of a step: by how much, milliseconds
//	27  run       8 bytes   the proposer's run, drawn at its start
//	35  sequence  8 bytes   of the entry within that run
//	43  count     uvarint   commands; 0: a barrier, which no machine sees
//	    commands  each a uvarint length and its bytes
//
// Numbers of 8 bytes are little endian.
//
// Run and sequence are the entry's origin: by them its proposer finds the waiting
// proposals when it applies the entry itself. An entry that entered the log in
// another term than the one it names is void on every node. So its proposer knows for
// certain that it is lost once the log has an entry of a later term.
//
// The checksum is not in here: the log store has it next to the data, where it covers
// the entry's index, term and type too.
const (
	version  = 2
	headSize = 43

	termOffset = 3
	atOffset   = 11
)

// The kinds of entries.
const (
	kindCommands byte = iota
	KindMember
	KindTimeStep // Header.Seed is by how much, in milliseconds
)

// MaxCommandBytes is the size of the largest command that can be proposed. Raft
// sends an entry in one message, which must arrive within its time-out.
const MaxCommandBytes = 64 << 20

// FirstLevel is what every build knows.
const FirstLevel = 1

// Header is what an entry says about its commands.
type Header struct {
	Kind, Level   byte
	ForTerm       uint64 // the only term in which the entry counts
	At            int64
	Seed          uint64
	Run, Sequence uint64 // the origin
}

// Envelope is a decoded entry.
type Envelope struct {
	Entry
	Sent Header
}

// Void says that the entry entered the log in another term than the one it was
// sent for: its proposer has given it up, and it has no effect.
func (e *Envelope) Void() bool { return e.Sent.ForTerm != e.Term }

// Encode appends the data of an entry to b.
func Encode(b []byte, h Header, commands ...[]byte) []byte {
	b = append(b, version, h.Kind, h.Level)
	b = wire.AppendUint64(b, h.ForTerm)
	b = wire.AppendUint64(b, uint64(h.At))
	b = wire.AppendUint64(b, h.Seed)
	b = wire.AppendUint64(b, h.Run)
	b = wire.AppendUint64(b, h.Sequence)
	b = wire.AppendUvarint(b, uint64(len(commands)))
	for _, c := range commands {
		b = wire.AppendBytes(b, c)
	}
	return b
}

// Overhead is the most that an entry has in addition to so many commands.
func Overhead(commands int) int { return headSize + 10 + 5*commands }

// StampOrigin writes the term in which an entry counts, and its origin. Each attempt
// to send it gets its own.
func StampOrigin(entry []byte, term, run, seq uint64) {
	binary.LittleEndian.PutUint64(entry[termOffset:], term)
	binary.LittleEndian.PutUint64(entry[27:], run)
	binary.LittleEndian.PutUint64(entry[35:], seq)
}

// CarriesCommands says whether an entry has commands for the state machine.
func CarriesCommands(entry []byte) bool { return entry[1] == kindCommands && entry[headSize] != 0 }

// StampTime writes the time of an entry.
func StampTime(entry []byte, at int64) {
	binary.LittleEndian.PutUint64(entry[atOffset:], uint64(at))
}

// Decode reads the data of an entry. The commands share its memory.
func Decode(data string) (*Envelope, error) {
	r := wire.NewReader(data)
	e := new(Envelope)
	n, err := decodeHead(&r, &e.Sent)
	if err != nil {
		return nil, err
	}
	if n > 0 {
		e.Commands = make([]string, 0, n)
	}
	for range n {
		e.Commands = append(e.Commands, r.String())
	}
	if err := r.Close(); err != nil {
		return nil, fmt.Errorf("entry: %w", err)
	}
	e.At, e.Seed = e.Sent.At, e.Sent.Seed
	return e, nil
}

// Check says whether an entry that a peer sent can be decoded, without a copy of it.
func Check(data string) (h Header, err error) {
	r := wire.NewReader(data)
	n, err := decodeHead(&r, &h)
	if err != nil {
		return h, err
	}
	for range n {
		_ = r.String()
	}
	if err := r.Close(); err != nil {
		return h, fmt.Errorf("entry: %w", err)
	}
	return h, nil
}

// HasKindMember says whether an entry is of KindMember.
func HasKindMember(data []byte) bool {
	return len(data) > 1 && data[0] == version && data[1] == KindMember
}

// decodeHead reads everything before the commands, and how many there are.
func decodeHead(r *wire.Reader, h *Header) (commands int, err error) {
	if v := r.Byte(); r.Err() == nil && v != version {
		return 0, decision.Errorf(decision.KindInternal, "entry has version %d, this build reads version %d; start a build that knows it", v, version)
	}
	h.Kind, h.Level = r.Byte(), r.Byte()
	h.ForTerm, h.At, h.Seed = r.Uint64(), int64(r.Uint64()), r.Uint64()
	h.Run, h.Sequence = r.Uint64(), r.Uint64()
	if h.Kind > KindTimeStep {
		r.Fail("kind is %d, want at most %d", h.Kind, KindTimeStep)
	}
	commands = r.Count(1)
	if err := r.Err(); err != nil {
		return 0, fmt.Errorf("entry: %w", err)
	}
	return commands, nil
}

// Entry is one entry of the log: commands that were proposed together.
type Entry struct {
	Index uint64
	Term  uint64
	// At is the time of the proposal in Unix milliseconds, stamped by the leader.
	// Along the log it goes back only after clocks that were ahead were corrected.
	At int64
	// Steady is At without the steps of the clocks. It never decreases and never
	// jumps, whatever the clocks say, so lifetimes are measured by it. The time in
	// which no node ran is not in it.
	Steady int64
	// Seed was drawn by the proposer; it is the entry's only randomness.
	Seed     uint64
	Commands []string // at least one
}
