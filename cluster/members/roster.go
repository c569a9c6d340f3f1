package members

import (
	"maps"
	"slices"
	"sync/atomic"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Status says what a node id is to the cluster. The numbers are in snapshots.
type Status byte

const (
	Announced Status = iota // wants to join
	Member
	Removed // for ever, with the data that it had
)

// Node is what the cluster knows of a node id.
type Node struct {
	Incarnation Incarnation // zero: not known yet
	Status      Status
}

// Roster is what the cluster knows of all node ids: replicated state, changed only by
// the log. Any goroutine may read it; one at a time changes it.
type Roster struct {
	nodes atomic.Pointer[map[string]Node] // never changed in place
}

// All returns all nodes by id. The map must not be changed.
func (r *Roster) All() map[string]Node {
	if p := r.nodes.Load(); p != nil {
		return *p
	}
	return nil
}

// Replace replaces all nodes.
func (r *Roster) Replace(nodes map[string]Node) { r.nodes.Store(&nodes) }

// Get returns what is known of an id, the zero Node when nothing is.
func (r *Roster) Get(id string) Node { return r.All()[id] }

func (r *Roster) set(id string, e Node) {
	next := maps.Clone(r.All())
	if next == nil {
		next = make(map[string]Node)
	}
	next[id] = e
	r.nodes.Store(&next)
}

// FormerKey is the key in the roster of data that an id had before it came back with
// other data. No node id has a '~'.
func FormerKey(id string, i Incarnation) string { return id + "~" + i.String() }

// Verdict is whether a node may be a member with the data that it has.
type Verdict byte

const (
	Accepted    Verdict = iota
	OtherData           // the cluster knows the id with other data
	RemovedData         // a node with this data was removed
)

// String says why, and what to do.
func (v Verdict) String() string {
	switch v {
	case Accepted:
		return "accepted"
	case OtherData:
		return "the cluster knows this node id with other data than it has now: start it with its data directory (not an older copy), or, if that is lost, run praetor cluster remove with this id and start it with an empty one"
	default:
		return "this node was removed from the cluster: start it with an empty data directory, and it joins anew"
	}
}

// Check says whether a node with this incarnation may be a member under id.
func (r *Roster) Check(id string, i Incarnation) Verdict { return Check(r.All(), id, i) }

// Check is Roster.Check for a map of nodes.
func Check(nodes map[string]Node, id string, i Incarnation) Verdict {
	if _, former := nodes[FormerKey(id, i)]; former {
		return RemovedData
	}
	if e, ok := nodes[id]; ok {
		return e.Check(i)
	}
	return Accepted
}

// Check is for an id that is known. An id that was removed is free for other data.
func (e Node) Check(i Incarnation) Verdict {
	other := e.Incarnation.Known() && i.Known() && e.Incarnation != i
	switch {
	case e.Status == Removed && !other:
		return RemovedData
	case e.Status != Removed && other:
		return OtherData
	}
	return Accepted
}

// The only command of an entry of KindMember, which announces a node with its data:
//
//	version      1 byte    1
//	id           uvarint length and bytes
//	incarnation  16 bytes
const recordVersion = 1

// EncodeRecord is the command that announces a node.
func EncodeRecord(id string, i Incarnation) []byte {
	b := wire.AppendString([]byte{recordVersion}, id)
	return append(b, i[:]...)
}

// DecodeRecord reads what EncodeRecord wrote.
func DecodeRecord(s string) (id string, i Incarnation, err error) {
	r := wire.NewReader(s)
	if v := r.Byte(); v != recordVersion {
		r.Fail("record has version %d, want %d", v, recordVersion)
	}
	id = string([]byte(r.String()))
	if r.Len() == len(i) {
		copy(i[:], r.Rest())
	} else {
		r.Fail("incarnation has %d bytes, want %d", r.Len(), len(i))
	}
	return id, i, r.Close()
}

// Announce applies the record of a node. It returns the result for the proposer: nil or
// an error, the same on every node.
func (r *Roster) Announce(id string, i Incarnation) error {
	if v := r.Check(id, i); v != Accepted {
		return decision.Errorf(decision.KindConflict, "node %s cannot be a member: %s", id, v)
	}
	e := r.Get(id)
	if e.Status == Removed {
		r.set(FormerKey(id, e.Incarnation), e)
		e.Status = Announced
	}
	e.Incarnation = i
	r.set(id, e)
	return nil
}

// Configure applies a change of membership, and returns the ids that it removed.
// A former member stays removed, with the data that it had.
func (r *Roster) Configure(members []string) (removed []string) {
	here := make(map[string]bool)
	for _, id := range members {
		here[id] = true
		if e := r.Get(id); e.Status != Member {
			e.Status = Member
			r.set(id, e)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(r.All())) {
		if e := r.Get(id); e.Status == Member && !here[id] {
			e.Status = Removed
			r.set(id, e)
			removed = append(removed, id)
		}
	}
	return removed
}

// AppendRoster writes the roster for a snapshot: a count, and for each node, sorted,
// its id, its incarnation and its status.
func AppendRoster(b []byte, nodes map[string]Node) []byte {
	b = wire.AppendUvarint(b, uint64(len(nodes)))
	for _, id := range slices.Sorted(maps.Keys(nodes)) {
		e := nodes[id]
		b = wire.AppendString(b, id)
		b = append(b, e.Incarnation[:]...)
		b = append(b, byte(e.Status))
	}
	return b
}

// ReadRoster reads what AppendRoster wrote.
func ReadRoster(r *wire.Reader) map[string]Node {
	nodes := make(map[string]Node)
	for range r.Count(len(Incarnation{}) + 2) {
		id := string([]byte(r.String()))
		var e Node
		for i := range e.Incarnation {
			e.Incarnation[i] = r.Byte()
		}
		e.Status = Status(r.Byte())
		if e.Status > Removed {
			r.Fail("status of node %s is %d, want at most %d", id, e.Status, Removed)
		}
		nodes[id] = e
	}
	return nodes
}
