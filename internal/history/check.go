package history

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
)

// tableSuffix ends the names of the files that have the data. The database writes each once.
const tableSuffix = ".sst"

// CheckFile checks a file of a checkpoint against the checksums that the database wrote into
// it. A checksum of the whole file cannot do that: it may be younger than the damage. Files
// other than tables pass. The name is for the error.
func CheckFile(name, path string) error {
	if !strings.HasSuffix(name, tableSuffix) {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return checkTable(name, io.NewSectionReader(f, 0, info.Size()))
}

// CheckContent is CheckFile for a file in a stream. It holds a table in memory.
func CheckContent(name string, content io.Reader) error {
	if !strings.HasSuffix(name, tableSuffix) {
		return nil
	}
	b, err := io.ReadAll(content)
	if err != nil {
		return err
	}
	return checkTable(name, io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b))))
}

// CheckFile checks a file of this capture's checkpoint. Stats.Damaged has the result from Release on.
func (c *Capture) CheckFile(name, path string) error {
	err := CheckFile(name, path)
	c.checked, c.damaged = true, c.damaged || errors.Is(err, errDamaged)
	return err
}

var errDamaged = errors.New("is damaged")

func checkTable(name string, f *io.SectionReader) error {
	if err := checkBlocks(f); err != nil {
		cause, _, _ := strings.Cut(err.Error(), "\n") // the rest is for the database's makers
		return fmt.Errorf("the file %s %w: %s", name, errDamaged, cause)
	}
	return nil
}

// checkBlocks checks the checksum of each block of a table. The database's own
// ValidateBlockChecksums would decompress them too, and leaves out the blocks of values.
func checkBlocks(f *io.SectionReader) (err error) {
	defer func() {
		if p := recover(); p != nil { // the footer has no checksum, and the reader trusts it
			err = fmt.Errorf("%v", p)
		}
	}()
	r, err := sstable.NewReader(context.Background(), readable{f}, sstable.ReaderOptions{})
	if err != nil {
		return err
	}
	defer r.Close()
	l, err := r.Layout()
	if err != nil {
		return err
	}
	var b []byte
	for _, h := range blocksOf(l) {
		size := int(h.Length) + block.TrailerLen
		b = slices.Grow(b[:0], size)[:size]
		if _, err := f.ReadAt(b, int64(h.Offset)); err != nil {
			return err
		}
		if err := block.ValidateChecksum(block.ChecksumTypeCRC32c, b, h); err != nil {
			return err
		}
	}
	return nil
}

// blocksOf returns the blocks that a table has.
func blocksOf(l *sstable.Layout) []block.Handle {
	var all []block.Handle
	for _, d := range l.Data {
		all = append(all, d.Handle)
	}
	for _, f := range l.Filter {
		all = append(all, f.Handle)
	}
	all = slices.Concat(all, l.Index, l.ValueBlock,
		[]block.Handle{l.TopIndex, l.RangeDel, l.RangeKey, l.ValueIndex, l.Properties, l.MetaIndex, l.BlobReferenceIndex})
	return slices.DeleteFunc(all, func(h block.Handle) bool { return h.Length == 0 })
}

// readable is a table as the database reads it.
type readable struct{ *io.SectionReader }

func (r readable) ReadAt(_ context.Context, p []byte, off int64) error {
	_, err := r.SectionReader.ReadAt(p, off)
	return err
}

func (readable) Close() error { return nil }

func (r readable) NewReadHandle(objstorage.ReadBeforeSize) objstorage.ReadHandle {
	h := objstorage.MakeNoopReadHandle(r)
	return &h
}
