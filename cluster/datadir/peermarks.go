package datadir

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"sync"

	"github.com/praetor-engine/praetor/cluster/witness"
)

// PeerMarks is the file with how far the other members had applied the log; see package witness.
// A node can do without it: it then finds no old copy until it has heard the others again.
type PeerMarks struct {
	path    string
	mu      sync.Mutex
	written []byte
}

// Read returns the marks, none when there is no file.
func (p *PeerMarks) Read() (map[string]witness.Mark, error) {
	b, err := os.ReadFile(p.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if len(b) < crc32.Size || binary.LittleEndian.Uint32(b) != crc32.Checksum(b[crc32.Size:], checksums) {
		return nil, fmt.Errorf("%s is damaged: the checksum is wrong", p.path)
	}
	marks, err := witness.DecodeMarks(b[crc32.Size:])
	if err != nil {
		return nil, fmt.Errorf("%s is damaged: %w", p.path, err)
	}
	return marks, nil
}

// Write replaces the marks if they have changed.
func (p *PeerMarks) Write(marks map[string]witness.Mark) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := witness.EncodeMarks(marks)
	if bytes.Equal(b, p.written) {
		return nil
	}
	err := writeDurably(p.path, append(binary.LittleEndian.AppendUint32(nil, crc32.Checksum(b, checksums)), b...))
	if err == nil {
		p.written = b
	}
	return err
}
