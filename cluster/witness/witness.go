// Package witness finds a node that was started from an older copy of its data directory, such
// as a snapshot of its volume.
//
// Purpose: such a node has its identity, but has forgotten entries that it acknowledged. With its
// vote a node without these entries could be elected. It cannot know that by itself. So the
// members tell each other how far they have applied the log, and each keeps what it was told.
//
// Invariants:
//   - A node votes for a peer, or asks for its vote, only after it has heard what that peer
//     remembers of it, or after it has caught up with a leader.
//   - The first note of a peer is about earlier runs: a node says nothing of its own progress
//     before it has that note.
//   - A node whose log ends before what a peer remembers is an old copy. Until it has caught up it
//     takes part in an election only when it has heard all voters, and then only for one that has
//     all entries of the others.
//
// The package is pure.
package witness

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Mark says how far a data directory has applied the log. Index 0: not known.
type Mark struct {
	Data  members.Incarnation
	Index uint64
}

// End is the last entry of a log.
type End struct{ Term, Index uint64 }

func (e End) before(o End) bool { return e.Term < o.Term || e.Term == o.Term && e.Index < o.Index }

// Note is what two nodes tell each other, in the request and in the answer.
type Note struct {
	Mine  Mark // of the sender
	Yours Mark // what the sender remembers of the receiver
	End   End  // of the sender's log; zero: not known
}

// Witness has what a node remembers of its peers, and what they remember of it. Its methods may
// be called from any goroutine.
type Witness struct {
	id    string
	start Mark // where the log ended when the node started

	mu    sync.Mutex
	marks map[string]Mark // of the peers, by id
	ends  map[string]End  // of the peers that were heard in this run
	proof string          // that this node is an old copy; empty: there is none
	old   bool            // there was a proof in this run
}

// New returns the witness of a node that starts. marks are those of its last run, or nil.
func New(id string, start Mark, marks map[string]Mark) *Witness {
	w := &Witness{id: id, start: start, marks: map[string]Mark{}, ends: map[string]End{}}
	maps.Copy(w.marks, marks)
	return w
}

// Tell returns the note for a peer.
func (w *Witness) Tell(peer string, applied uint64, end End) Note {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := Note{Yours: w.marks[peer], End: end}
	if _, heard := w.ends[peer]; heard && w.proof == "" {
		n.Mine = Mark{w.start.Data, applied}
	}
	return n
}

// Hear takes the note of a peer. The empty note stands for a build that sends none. It returns
// the proof when the note is the first to show that this node is an old copy.
func (w *Witness) Hear(peer string, n Note) (proof string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, heard := w.ends[peer]
	w.ends[peer] = n.End
	if n.Mine.Index > 0 {
		w.marks[peer] = n.Mine
	}
	if heard || w.proof != "" || n.Yours.Data != w.start.Data || n.Yours.Index <= w.start.Index {
		return ""
	}
	w.old = true
	w.proof = fmt.Sprintf("the data directory of node %s is an older copy: its log ended at index %d, and node %s saw it apply index %d", w.id, w.start.Index, peer, n.Yours.Index)
	return w.proof
}

// Heard says whether a peer was heard in this run.
func (w *Witness) Heard(peer string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, heard := w.ends[peer]
	return heard
}

// Old says that this node is an old copy, and has not caught up.
func (w *Witness) Old() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.proof != ""
}

// StartedOld says that this node started as an old copy, also when it has caught up.
func (w *Witness) StartedOld() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.old
}

// CaughtUp is called when an old copy has applied everything that is committed.
func (w *Witness) CaughtUp() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.proof = ""
}

// MayElect says whether an old copy may help to elect a candidate, which can be itself. own is the
// end of its log. So a cluster starts whose volumes were all put back to about the same time.
func (w *Witness) MayElect(candidate string, own End, voters []string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	end := func(id string) End {
		if id == w.id {
			return own
		}
		return w.ends[id]
	}
	return !slices.ContainsFunc(voters, func(id string) bool { return end(id) == End{} || end(candidate).before(end(id)) })
}

// Problem says why an old copy has no vote; empty: this node is none.
func (w *Witness) Problem(voters []string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	missing := slices.DeleteFunc(slices.Clone(voters), func(id string) bool { return id == w.id || w.ends[id] != End{} })
	if w.proof == "" || len(missing) == 0 {
		return w.proof
	}
	return fmt.Sprintf("%s. It does not vote, since %s may have the only copy of acknowledged writes: start that node; if its data is lost, see praetor cluster recover",
		w.proof, strings.Join(missing, " or "))
}

// Marks returns what this node remembers, after it has forgotten those that are no members.
func (w *Witness) Marks(isMember func(id string) bool) map[string]Mark {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.marks, func(id string, _ Mark) bool { return !isMember(id) })
	return maps.Clone(w.marks)
}

// Encode returns the note as it is sent. Later releases may append fields.
func (n Note) Encode() []byte {
	return wire.AppendUvarint(wire.AppendUvarint(n.Yours.append(n.Mine.append(nil)), n.End.Term), n.End.Index)
}

// DecodeNote reads what Encode wrote.
func DecodeNote(b []byte) (Note, error) {
	r := wire.NewReader(string(b))
	n := Note{Mine: readMark(&r), Yours: readMark(&r), End: End{r.Uvarint(), r.Uvarint()}}
	return n, r.Err()
}

// EncodeMarks returns the form in which marks are stored.
func EncodeMarks(marks map[string]Mark) (b []byte) {
	for _, id := range slices.Sorted(maps.Keys(marks)) {
		b = marks[id].append(wire.AppendString(b, id))
	}
	return b
}

// DecodeMarks reads what EncodeMarks wrote.
func DecodeMarks(b []byte) (map[string]Mark, error) {
	marks := map[string]Mark{}
	r := wire.NewReader(string(b))
	for r.Len() > 0 && r.Err() == nil {
		id := r.String()
		marks[id] = readMark(&r)
	}
	return marks, r.Err()
}

func (m Mark) append(b []byte) []byte { return wire.AppendUvarint(append(b, m.Data[:]...), m.Index) }

func readMark(r *wire.Reader) (m Mark) {
	for i := range m.Data {
		m.Data[i] = r.Byte()
	}
	m.Index = r.Uvarint()
	return m
}
