package datadir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/praetor-engine/praetor/cluster/logstore"
	"github.com/praetor-engine/praetor/internal/decision"
)

// rememberRefusal keeps a node from starting again if it stops because the leader lacks what it has
// applied. Later that leader sends a snapshot, in which the node cannot see what is missing.
func rememberRefusal(dir string, cause error) error {
	if !errors.Is(cause, logstore.ErrRolledBack) {
		return cause
	}
	return errors.Join(cause, writeDurably(filepath.Join(dir, refusalName), []byte(cause.Error()+"\n")))
}

// RememberCopy keeps a node from starting again that the leader has refused as a copy of a running one.
func RememberCopy(dir string, cause error) error {
	return errors.Join(cause, writeDurably(filepath.Join(dir, copyName), []byte(cause.Error()+"\n")))
}

func checkRefusal(dir string) error {
	path := filepath.Join(dir, copyName)
	if _, err := os.Stat(path); err == nil {
		return decision.Errorf(decision.KindConflict, "this node stopped because another process ran with the same id and data (see %s). "+
			"To make a separate cluster of this data, run praetor cluster recover here. If this is the real node, stop the other for good and delete that file", path)
	}
	path = filepath.Join(dir, refusalName)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return decision.Errorf(decision.KindInternal, "this node stopped because the leader lacks committed entries (see %s). It may have the only copy of some writes, and a start could replace them. "+
		"To keep them, run praetor cluster recover here and let the other nodes join empty: what those took since is lost. "+
		"To give them up, run praetor cluster remove for this node and start it with an empty directory", path)
}
