package decisionlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"syscall"

	"github.com/praetor-engine/praetor/internal/durable"
)

// The directory may be a link, or the root of a disk that has the files of other programs too.

// ownName matches the files that the log makes in a tenant's folder.
var ownName = regexp.MustCompile(`^(decisions-.+-\d{8}T\d{6}\.\d{3}Z-\d+\.(ndjson|parquet)(\.open)?|[0-9a-f]{64}\.(erase|undo|missed))(\.tmp)?$`)

// ownFiles returns the paths of the log's files. The directory need not be there.
func ownFiles(dir string) (paths []string, err error) {
	tenants, err := entriesOf(dir)
	for _, tenant := range tenants {
		if tenant.Name() == durable.LostAndFound {
			continue
		}
		entries, err := entriesOf(filepath.Join(dir, tenant.Name()))
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if ownName.MatchString(e.Name()) {
				paths = append(paths, filepath.Join(dir, tenant.Name(), e.Name()))
			}
		}
	}
	return paths, err
}

// entriesOf follows links. What is no directory has no entries.
func entriesOf(dir string) ([]fs.DirEntry, error) {
	if info, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
		return nil, nil
	}
	return os.ReadDir(dir)
}

// removeIfEmpty leaves a link, which os.Remove would take whatever is behind it.
func removeIfEmpty(dir string) { _ = syscall.Rmdir(dir) }

// SharesDisk reports whether the log's directory is on the disk of another.
func (l *Log) SharesDisk(dir string) bool { return durable.SameDisk(l.options.Dir, dir) }

// lockDir keeps a second node out. It would take this node's open files for what a crash has left.
// A disk that fails does not stop the start: scores need no log.
func lockDir(o *Options) (io.Closer, error) {
	if !o.Lock {
		return io.NopCloser(nil), nil
	}
	unmade := durable.MkdirAll(o.Dir, 0o700)
	lock, taken, err := durable.Lock(filepath.Join(o.Dir, "decisions.lock"))
	switch {
	case taken:
		return nil, fmt.Errorf("another node logs its decisions in %s; give each node its own --decision-log-dir", o.Dir)
	case err != nil:
		o.Log.Warn().Err(cmp.Or(unmade, err)).Msg("the directory of the decision log cannot be locked; no other node may use it")
		return io.NopCloser(nil), nil
	}
	return lock, nil
}
