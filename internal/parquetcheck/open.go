// Package parquetcheck refuses Parquet files that claim more than they have. The library that reads
// them allocates what a file says, and a process that is out of memory cannot recover.
package parquetcheck

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
)

// maxFooter bounds the description of a file.
const maxFooter = 64 << 20

// Open checks the description at the end of a file and opens it, without its indexes and Bloom
// filters. Call Pages before a column is read.
func Open(r io.ReaderAt, size int64, options ...parquet.FileOption) (*parquet.File, error) {
	return OpenWithin(r, size, math.MaxInt64, options...)
}

// About what the description of an open file takes in memory: for each of its bytes, each item of a list, and each struct there.
const perByte, perItem, perStruct = 3, 24, 750

// OpenWithin is Open with a bound for the memory of the description.
func OpenWithin(r io.ReaderAt, size, memory int64, options ...parquet.FileOption) (*parquet.File, error) {
	var tail [8]byte
	const frame = 4 + 4 + 4 // magic bytes at both ends, the description's length
	if size < frame {
		return nil, errors.New("too short")
	}
	end := size - int64(len(tail))
	if n, err := r.ReadAt(tail[:], end); n < len(tail) {
		return nil, err
	}
	n := int64(binary.LittleEndian.Uint32(tail[:]))
	if string(tail[4:]) != "PAR1" || n > size-frame || n > maxFooter {
		return nil, fmt.Errorf("tail %x", tail)
	}
	footer := make([]byte, n)
	if _, err := r.ReadAt(footer, end-n); err != nil {
		return nil, err
	}
	w := walker{rest: footer}
	if w.value(typeStruct, 0); w.failed {
		return nil, errClaim
	}
	if need := perByte*n + int64(perItem*w.listed+perStruct*w.structs); need > memory {
		return nil, fmt.Errorf("%w: its metadata would take %d MiB of memory, want at most %d; write fewer columns or larger row groups", ErrLimit, need>>20, memory>>20)
	}
	if err := checkSchema(footer); err != nil {
		return nil, err
	}
	return parquet.OpenFile(r, size, append([]parquet.FileOption{parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true)}, options...)...)
}

// maxOwnPage bounds a page of the files that praetor writes. Their rows may be large.
const maxOwnPage = 1 << 30

// OpenAll opens a file that praetor wrote, to read every column.
func OpenAll(r io.ReaderAt, size int64) (*parquet.File, error) {
	file, err := Open(r, size)
	if err != nil {
		return nil, err
	}
	return file, checkColumns(r, file, file.Root())
}

func checkColumns(r io.ReaderAt, file *parquet.File, c *parquet.Column) error {
	if c.Leaf() {
		for _, group := range file.Metadata().RowGroups {
			if _, err := Pages(r, c, &group.Columns[c.Index()].MetaData, maxOwnPage); err != nil {
				return err
			}
		}
	}
	for _, child := range c.Columns() {
		if err := checkColumns(r, file, child); err != nil {
			return err
		}
	}
	return nil
}

// maxSchema bounds the columns and groups of a file. Each takes memory for its whole path.
const maxSchema = 1 << 15

// checkSchema refuses groups of more columns than there are, and groups that are nested too deeply.
func checkSchema(footer []byte) error {
	var m struct {
		Schema []struct {
			Children int32 `thrift:"5,optional"`
		} `thrift:"2,required"`
	}
	if err := thrift.NewDecoder(new(thrift.CompactProtocol).NewReader(bytes.NewReader(footer))).Decode(&m); err != nil {
		return err
	}
	if len(m.Schema) > maxSchema {
		return fmt.Errorf("%w: has %d columns and groups, want at most %d", ErrLimit, len(m.Schema), maxSchema)
	}
	var missing []int32 // children of each open group
	for _, column := range m.Schema {
		if int(column.Children) > len(m.Schema) || len(missing) > maxDepth {
			return errClaim
		}
		missing = append(missing, column.Children)
		for len(missing) > 0 && missing[len(missing)-1] <= 0 {
			missing = missing[:len(missing)-1]
		}
		if len(missing) > 0 {
			missing[len(missing)-1]--
		}
	}
	return nil
}
