package logstore

import (
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/members"
)

// Roster is the members at the end of this node's log: like Raft's own configuration it
// includes entries that are not known to be committed. The applied roster is older. After
// a start it is that of the newest snapshot until a leader says what is committed, and by
// then a node that lost its disk could have voted.
type Roster struct {
	mu       sync.Mutex
	versions []rosterVersion // the last one counts, the others are for truncations
}

// rosterVersion is the roster from an entry on. The map is never changed.
type rosterVersion struct {
	index   uint64
	entries map[string]members.Node
}

// maxRosterVersions is far more than the changes of members that can wait for a
// quorum.
const maxRosterVersions = 64

// ServerIDs returns the ids of all servers.
func ServerIDs(c raft.Configuration) []string {
	var ids []string
	for _, s := range c.Servers {
		ids = append(ids, string(s.ID))
	}
	return ids
}

func (r *Roster) latest() map[string]members.Node {
	if len(r.versions) == 0 {
		return nil
	}
	return r.versions[len(r.versions)-1].entries
}

func (r *Roster) add(v rosterVersion) {
	if r.versions = append(r.versions, v); len(r.versions) > maxRosterVersions {
		r.versions = slices.Delete(r.versions, 0, 1)
	}
}

// Appended updates the roster with an entry of the log.
func (r *Roster) Appended(l *raft.Log) error {
	if l.Type != raft.LogConfiguration && !(l.Type == raft.LogCommand && logentry.HasKindMember(l.Data)) {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var next members.Roster
	next.Replace(r.latest())
	if l.Type == raft.LogConfiguration {
		next.Configure(ServerIDs(raft.DecodeConfiguration(l.Data)))
	} else if err := learn(&next, l); err != nil {
		return err
	}
	r.add(rosterVersion{l.Index, next.All()})
	return nil
}

// learn applies the records of an entry.
func learn(r *members.Roster, l *raft.Log) error {
	e, err := logentry.Decode(string(l.Data))
	if err != nil {
		return err
	}
	if e.Term = l.Term; e.Void() {
		return nil
	}
	for _, c := range e.Commands {
		id, i, err := members.DecodeRecord(c)
		if err != nil {
			return err
		}
		_ = r.Announce(id, i) // what is refused here is refused by the machine, too
	}
	return nil
}

// truncated takes back what the entries from index on changed.
func (r *Roster) truncated(index uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.versions) > 1 && r.versions[len(r.versions)-1].index >= index {
		r.versions = r.versions[:len(r.versions)-1]
	}
}

// Restored takes the roster of a snapshot, unless the log has a newer one.
func (r *Roster) Restored(index uint64, entries map[string]members.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.versions) == 0 || r.versions[len(r.versions)-1].index < index {
		r.add(rosterVersion{index, entries})
	}
}

// At returns the roster as of an entry, nil if it is not known.
func (r *Roster) At(index uint64) map[string]members.Node {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, v := range slices.Backward(r.versions) {
		if v.index <= index {
			return v.entries
		}
	}
	return nil
}

// Check says whether a node with this incarnation may be a member under id.
// A removal counts only once it is applied: one that is not committed must not end a
// node.
func (r *Roster) Check(id string, i members.Incarnation, applied *members.Roster) members.Verdict {
	r.mu.Lock()
	entries := r.latest()
	r.mu.Unlock()
	if e := entries[id]; e.Status == members.Removed && applied.Get(id).Status != members.Removed {
		e.Status = members.Member
		return e.Check(i)
	}
	return members.Check(entries, id, i)
}
