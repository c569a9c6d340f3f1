package datadir

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/cluster/members"
	"github.com/praetor-engine/praetor/internal/decision"
)

// identity is node.json.
type identity struct {
	Format int    `json:"format"`
	NodeID string `json:"node_id"`
	// Incarnation is drawn when the directory is made, in hexadecimal.
	Incarnation string `json:"incarnation"`
	// Cluster is the cluster that the directory belongs to, in hexadecimal; empty:
	// none yet.
	Cluster string `json:"cluster,omitempty"`
	// Waiting says that the directory began empty and that no cluster has accepted it
	// yet. Until then it has no vote.
	Waiting bool `json:"waiting,omitempty"`
	// Alone says that the directory was made to found a cluster by itself.
	Alone bool `json:"alone,omitempty"`
	// Replica says that the node does not ask for a vote. Older builds ignore it.
	Replica bool `json:"replica,omitempty"`
}

// bindIdentity binds a new directory to a node id, and refuses one that is bound
// to another: a node with the log of another would vote twice.
// alone says that a new directory founds a cluster by itself.
func bindIdentity(dir, nodeID string, alone bool) (*Owner, error) {
	owner, err := readIdentity(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		id := identity{Format: dirFormat, NodeID: nodeID, Incarnation: members.NewIncarnation().String(), Waiting: !alone, Alone: alone}
		if alone {
			id.Cluster = members.NewClusterID().String()
		}
		if err := bindNew(dir, id); err != nil {
			return nil, err
		}
		return id.owner(filepath.Join(dir, IdentityName))
	case err != nil:
		return nil, err
	case owner.ID != nodeID:
		return nil, errOtherNode(dir, owner.ID, nodeID)
	}
	return owner, nil
}

func errOtherNode(dir, owner, nodeID string) error {
	return decision.Errorf(decision.KindInternal, "data directory %s belongs to node %q, got node id %q; use that id, or another directory", dir, owner, nodeID)
}

// Check refuses the directory of another node, one whose restore is not finished, and one that
// has refused a leader. It writes nothing.
func Check(dir, nodeID string) error {
	if owner, err := readIdentity(dir); err == nil && owner.ID != nodeID {
		return errOtherNode(dir, owner.ID, nodeID)
	}
	return errors.Join(checkRestored(dir), checkRefusal(dir))
}

// readIdentity returns the node that a directory belongs to.
func readIdentity(dir string) (*Owner, error) {
	path := filepath.Join(dir, IdentityName)
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	id, err := decodeIdentity(path, b)
	if err != nil {
		return nil, err
	}
	return id.owner(path)
}

func decodeIdentity(path string, b []byte) (identity, error) {
	var id identity
	if err := json.Unmarshal(b, &id); err != nil {
		return id, decision.Errorf(decision.KindInternal, "%s is damaged: %v; restore the file, or start an empty directory under a new node id", path, err)
	}
	if id.Format != dirFormat {
		return id, decision.Errorf(decision.KindInternal, "%s: format is %d, this build reads format %d; start a build that knows it", path, id.Format, dirFormat)
	}
	return id, nil
}

// Owner is the node that the data directory belongs to.
type Owner struct {
	members.Self
	FoundsAlone bool // it founds a cluster by itself

	path     string
	mu       sync.Mutex // locked while identity changes
	identity identity
}

// owner returns what the file at path says.
func (id identity) owner(path string) (*Owner, error) {
	s := &Owner{Self: members.Self{ID: id.NodeID}, FoundsAlone: id.Alone, path: path, identity: id}
	s.NoVote.Store(id.Waiting)
	i, err := hex.DecodeString(id.Incarnation)
	if err != nil || len(i) != len(s.Incarnation) {
		return nil, decision.Errorf(decision.KindInternal, "%s is damaged: got incarnation %q, want 32 hexadecimal digits; restore the file", path, id.Incarnation)
	}
	copy(s.Incarnation[:], i)
	var cluster members.ClusterID
	c, err := hex.DecodeString(id.Cluster)
	if err != nil || len(c) != 0 && len(c) != len(cluster) {
		return nil, decision.Errorf(decision.KindInternal, "%s is damaged: got cluster %q, want 32 hexadecimal digits; restore the file", path, id.Cluster)
	}
	copy(cluster[:], c)
	s.SetCluster(cluster)
	return s, nil
}

// JoinCluster binds the directory to a cluster.
func (s *Owner) JoinCluster(c members.ClusterID) error { return s.update(c, false) }

// Accept gives the directory its vote, in the cluster c unless that is zero.
func (s *Owner) Accept(c members.ClusterID) error { return s.update(c, true) }

// Replica returns what SetReplica has stored, in this run or an earlier one.
func (s *Owner) Replica() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.identity.Replica
}

// SetReplica stores whether the node is meant to have no vote.
func (s *Owner) SetReplica(is bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := s.identity
	if id.Replica == is {
		return nil
	}
	id.Replica = is
	if err := writeIdentity(s.path, id); err != nil {
		return err
	}
	s.identity = id
	return nil
}

// update changes the identity, on the disk first.
func (s *Owner) update(c members.ClusterID, accept bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := s.identity
	id.Waiting = id.Waiting && !accept
	if c.Known() {
		id.Cluster = c.String()
	}
	if err := writeIdentity(s.path, id); err != nil {
		return err
	}
	s.identity = id
	if c.Known() {
		s.SetCluster(c)
	}
	s.NoVote.Store(id.Waiting)
	return nil
}

func writeIdentity(path string, id identity) error {
	b, err := json.Marshal(id)
	if err != nil {
		return err
	}
	return writeDurably(path, append(b, '\n'))
}

// bindNew writes the high-water mark before the identity, so that a directory
// with an identity always has one.
func bindNew(dir string, id identity) error {
	if _, err := os.Stat(filepath.Join(dir, logstore.FileName)); err == nil {
		return decision.Errorf(decision.KindInternal, "%s has a log but no %s, so it is not known whose it is; restore the file, or use an empty directory", dir, IdentityName)
	}
	if err := writeDurably(filepath.Join(dir, HighWaterName), encodeHighWater(0)); err != nil {
		return err
	}
	return writeIdentity(filepath.Join(dir, IdentityName), id)
}
