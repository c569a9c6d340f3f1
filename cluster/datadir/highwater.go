package datadir

import (
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/snapshot"
)

// HighWater is an index that this node has applied, in a file of its own. A start that does
// not reach it has lost something: the log or a snapshot is damaged, or an old copy.
type HighWater struct {
	path  string
	mu    sync.Mutex
	index uint64
	err   error // of an fsync; nothing is written after it
}

func encodeHighWater(index uint64) []byte {
	b := fmt.Appendf(nil, "1 %d ", index)
	return fmt.Appendf(b, "%08x\n", crc32.Checksum(b, checksums))
}

func openHighWater(dir string) (*HighWater, error) {
	h := &HighWater{path: filepath.Join(dir, HighWaterName)}
	b, err := os.ReadFile(h.path)
	if err != nil {
		return nil, decision.Errorf(decision.KindInternal, "%s cannot be read: %v; without it lost entries would go unnoticed: restore the file, or rebuild this node from its peers; a node alone can go on after praetor cluster recover", h.path, err)
	}
	var version int
	var crc uint32
	_, err = fmt.Sscanf(string(b), "%d %d %x\n", &version, &h.index, &crc)
	if err != nil || string(b) != string(encodeHighWater(h.index)) {
		return nil, decision.Errorf(decision.KindInternal, "%s is damaged: got %q; restore the file, or rebuild this node from its peers; a node alone can go on after praetor cluster recover", h.path, b)
	}
	return h, nil
}

// Raise records that index was applied. The mark is never lowered.
func (h *HighWater) Raise(index uint64) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.err != nil || index <= h.index {
		return h.err
	}
	err := writeDurably(h.path, encodeHighWater(index))
	switch {
	case err == nil:
		h.index = index
	case errors.Is(err, snapshot.ErrSync):
		h.err = err
	}
	return err
}

// Index returns the mark.
func (h *HighWater) Index() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.index
}

// writeDurably replaces a file so that a crash leaves the old or the new one.
func writeDurably(path string, b []byte) error {
	tmp := path + ".tmp"
	f, err := os.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	if err == nil {
		if err = f.Sync(); err != nil {
			err = fmt.Errorf("%w: %s: %w", snapshot.ErrSync, tmp, err)
		}
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := os.Rename(tmp, path); err != nil {
		return err
	}
	if err := (snapshot.OS{}).SyncDir(filepath.Dir(path)); err != nil {
		return fmt.Errorf("%w: %s: %w", snapshot.ErrSync, filepath.Dir(path), err)
	}
	return nil
}
