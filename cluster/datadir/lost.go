package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/praetor-engine/praetor/cluster/logentry"
	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/snapshot"
)

const lostName = "lost-members"

// Lost are the members that a restore or a recovery left behind, with all that they had outside
// the log. The directory has them in a file until the node has dealt with that.
type Lost struct {
	IDs []string `json:"ids"`
	At  int64    `json:"at"` // the time of the last entry from their cluster, Unix milliseconds
}

func (l Lost) write(dir string) error {
	b, err := json.Marshal(l)
	if err != nil {
		return err
	}
	return writeDurably(filepath.Join(dir, lostName), b)
}

// ReadLost returns the lost members of a directory, none when there is no file.
func ReadLost(dir string) (l Lost, err error) {
	b, err := os.ReadFile(filepath.Join(dir, lostName))
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &l)
	}
	if err != nil {
		return Lost{}, fmt.Errorf("read %s: %w", lostName, err)
	}
	return l, nil
}

// ForgetLost removes the file, if there is one.
func ForgetLost(dir string) error { return os.RemoveAll(filepath.Join(dir, lostName)) }

// lastTime returns the time of the last entry that has one, 0 if there is none.
func (s *Start) lastTime(snaps *snapshot.Store, logs *logstore.Store) (int64, error) {
	var l raft.Log
	for i := s.Last; i > 0 && logs.GetLog(i, &l) == nil; i-- {
		if l.Type != raft.LogCommand {
			continue
		}
		if e, err := logentry.Decode(string(l.Data)); err == nil && e.At != 0 {
			return e.At, nil
		}
	}
	if s.Snapshot == "" {
		return 0, nil
	}
	src, err := snaps.Open(s.Snapshot)
	if err != nil {
		return 0, err
	}
	state, err := ReadState(src)
	return state.At, errors.Join(err, src.Close())
}
