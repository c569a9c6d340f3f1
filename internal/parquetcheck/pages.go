package parquetcheck

import (
	"bufio"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

const (
	maxWindow = 64 << 20 // of zstd
	maxValues = 16 << 20 // of a page
	maxHeader = 64 << 20 // of a page; it may have the page's least and greatest value
)

// ErrLimit says that a file may be whole, but takes too much memory.
var ErrLimit = errors.New("too large")

var errPageSize = errors.New("a page is not as large as it says")

// Pages reads the pages of a column in a row group and refuses what would take
// more memory than maxPage. The library takes memory for what a page says of itself,
// and for whatever it expands to: 390 KB can be 380 MB. So each is expanded once here,
// into nothing.
func Pages(file io.ReaderAt, m *format.ColumnMetaData, maxPage int64) error {
	start := m.DataPageOffset
	if d := m.DictionaryPageOffset; d > 0 && d < start {
		start = d
	}
	chunk := io.NewSectionReader(file, start, m.TotalCompressedSize)
	for at := int64(0); at < chunk.Size(); {
		h, n, err := readHeader(chunk, at)
		if err != nil {
			return err
		}
		size, packed := int64(h.UncompressedPageSize), int64(h.CompressedPageSize)
		if size < 0 || packed < 0 || packed > min(m.TotalCompressedSize, 2*maxPage) {
			return errPageSize
		}
		values := max(h.DataPageHeader.V.NumValues, h.DataPageHeaderV2.V.NumValues, h.DictionaryPageHeader.V.NumValues)
		if size > maxPage || values > maxValues {
			return fmt.Errorf("%w: has a page of %d bytes and %d values, want at most %d and %d; write smaller pages", ErrLimit, size, values, maxPage, maxValues)
		}
		body := io.NewSectionReader(chunk, at+n, packed)
		at += n + packed
		codec := m.Codec
		if h.DataPageHeaderV2.Valid { // its levels are never compressed
			v2 := &h.DataPageHeaderV2.V
			levels := int64(v2.DefinitionLevelsByteLength) + int64(v2.RepetitionLevelsByteLength)
			if levels < 0 || levels > size {
				return errPageSize
			}
			if _, err := io.CopyN(io.Discard, body, levels); err != nil {
				return err
			}
			size -= levels
			if v2.IsCompressed.Valid && !v2.IsCompressed.V {
				codec = format.Uncompressed
			}
		}
		if err := checkExpansion(codec, body, size); err != nil {
			return err
		}
	}
	return nil
}

// checkExpansion expands a page and fails when that does not have size bytes.
func checkExpansion(codec format.CompressionCodec, body io.Reader, size int64) error {
	var expanded io.Reader
	switch codec {
	case format.Snappy: // it begins with its length, which the library allocates
		first := bufio.NewReaderSize(body, 16)
		n, err := binary.ReadUvarint(first)
		if err == io.EOF && size == 0 {
			return nil
		}
		if err == nil && n > uint64(size) {
			err = errPageSize
		}
		return err
	case format.Gzip:
		z, err := gzip.NewReader(body)
		if err == io.EOF && size == 0 {
			return nil
		}
		if err != nil {
			return err
		}
		expanded = z
	case format.Zstd:
		z, err := zstd.NewReader(body, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return err
		}
		defer z.Close()
		expanded = z
	case format.Brotli:
		expanded = brotli.NewReader(body)
	case format.Uncompressed:
		return nil
	default: // for LZ4 the library doubles its memory until the page fits, which a damaged one never does
		return fmt.Errorf("the codec %s is not one that is read", codec)
	}
	n, err := io.CopyN(io.Discard, expanded, size+1)
	switch {
	case err != nil && err != io.EOF:
		return err
	case n != size:
		return errPageSize
	}
	return nil
}

// readHeader returns the description of a page, and its length.
func readHeader(chunk io.ReaderAt, at int64) (h format.PageHeader, length int64, err error) {
	for size := 1 << 10; size <= maxHeader; size *= 16 {
		b := make([]byte, size)
		got, err := chunk.ReadAt(b, at)
		if n, err := structSize(b[:got]); err == nil {
			err = thrift.Unmarshal(new(thrift.CompactProtocol), b[:n], &h)
			return h, int64(n), err
		}
		if err != nil {
			return h, 0, fmt.Errorf("%w: %v", errClaim, err)
		}
	}
	return h, 0, errClaim
}
