package parquetcheck

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

const (
	maxWindow = 64 << 20 // of zstd
	maxValues = 16 << 20 // of a page
	maxHeader = 64 << 20 // of a page; it may have the page's least and greatest value
)

// ErrLimit says that a file may be whole, but is beyond what can be read.
var ErrLimit = errors.New("too large")

var errPageSize = errors.New("a page is not as large as it says")

// Pages reads the pages of a column in a row group and refuses what would take
// more memory than maxPage. The library takes memory for what a page says of itself,
// and for whatever it expands to: 390 KB can be 380 MB. So each is expanded once here,
// within that bound. It returns about how many bytes a reader of the column holds at a
// time: the dictionary and the largest page of data, decoded.
func Pages(file io.ReaderAt, column *parquet.Column, m *format.ColumnMetaData, maxPage int64) (held int64, _ error) {
	if c := column.Compression(); c == nil || c.CompressionCodec() != m.Codec { // the library uses the first for all
		return 0, errors.New("the row groups have different codecs")
	}
	start := m.DataPageOffset
	if d := m.DictionaryPageOffset; d != 0 {
		start = d
	}
	chunk := io.NewSectionReader(file, start, m.TotalCompressedSize)
	var dictionary, data int64
	for at := int64(0); at < chunk.Size(); {
		h, n, err := readHeader(chunk, at)
		if err != nil {
			return 0, err
		}
		size, packed := int64(h.UncompressedPageSize), int64(h.CompressedPageSize)
		if size < 0 || packed < 0 || packed > min(m.TotalCompressedSize, 2*maxPage) {
			return 0, errPageSize
		}
		values := max(h.DataPageHeader.V.NumValues, h.DataPageHeaderV2.V.NumValues, h.DictionaryPageHeader.V.NumValues)
		if t := column.Type(); t.Kind() == parquet.FixedLenByteArray {
			size = max(size, int64(values)*int64(t.Length()))
		}
		if size > maxPage || values > maxValues {
			return 0, fmt.Errorf("%w: has a page of %d bytes and %d values, want at most %d and %d; write smaller pages", ErrLimit, size, values, maxPage, maxValues)
		}
		decoded, err := checkPage(column, m.Codec, &h, io.NewSectionReader(chunk, at+n, packed), maxPage)
		if err != nil {
			return 0, err
		}
		if h.Type == format.DictionaryPage {
			dictionary = max(dictionary, size+decoded)
		} else {
			data = max(data, size+decoded)
		}
		at += n + packed
	}
	return dictionary + data, nil
}

// checkPage returns how many bytes the levels and values of a page take besides the page itself.
func checkPage(column *parquet.Column, codec format.CompressionCodec, h *format.PageHeader, body io.Reader, maxPage int64) (decoded int64, _ error) {
	packed, err := io.ReadAll(body)
	if err != nil {
		return 0, err
	}
	if len(packed) < int(h.CompressedPageSize) {
		return 0, errPageSize
	}
	w, size := walker{rest: packed}, int64(h.UncompressedPageSize)
	v1, v2 := &h.DataPageHeader.V, &h.DataPageHeaderV2.V
	if h.Type == format.DataPageV2 { // its levels are never compressed
		w.runs(uint64(v2.RepetitionLevelsByteLength), column.MaxRepetitionLevel())
		w.runs(uint64(v2.DefinitionLevelsByteLength), column.MaxDefinitionLevel())
		if w.failed || v2.NumNulls < 0 {
			return 0, errClaim
		}
		size -= int64(len(packed) - len(w.rest))
		if v2.IsCompressed.Valid && !v2.IsCompressed.V {
			codec = format.Uncompressed
		}
	}
	if w.rest, err = expand(codec, w.rest, size); err != nil {
		return 0, err
	}
	switch h.Type {
	case format.DataPage:
		w.levels(v1.RepetitionLevelEncoding, column.MaxRepetitionLevel())
		w.levels(v1.DefinitionLevelEncoding, column.MaxDefinitionLevel())
		w.values(column, v1.Encoding, maxPage)
	case format.DataPageV2:
		w.values(column, v2.Encoding, maxPage)
	case format.DictionaryPage:
		if e := h.DictionaryPageHeader.V.Encoding; e != format.Plain && e != plainDictionary {
			w.fail()
		}
	}
	if w.expands {
		return 0, fmt.Errorf("%w: has a page whose strings expand to more than %d bytes; write smaller pages", ErrLimit, maxPage)
	}
	if w.failed {
		return 0, errClaim
	}
	if w.tooWide {
		return 0, fmt.Errorf("%w: has 32-bit integers with wider differences; cast it to BIGINT, or write version 1 of Parquet", ErrLimit)
	}
	return w.decoded, nil
}

// expand expands a page and fails when that does not have size bytes.
func expand(codec format.CompressionCodec, packed []byte, size int64) (page []byte, err error) {
	if codec == format.Uncompressed || len(packed) == 0 && size == 0 {
		return packed, nil
	}
	var r io.Reader = bytes.NewReader(packed)
	switch codec {
	case format.Snappy: // it begins with its length
		if n, _ := binary.Uvarint(packed); size < 0 || n != uint64(size) {
			return nil, errPageSize
		}
		return parquet.Snappy.Decode(nil, packed)
	case format.Gzip:
		if r, err = gzip.NewReader(r); err != nil {
			return nil, err
		}
	case format.Zstd:
		z, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return nil, err
		}
		defer z.Close()
		r = z
	case format.Brotli:
		r = brotli.NewReader(r)
	default: // for LZ4 the library doubles its memory until the page fits, which a damaged one never does
		return nil, fmt.Errorf("the codec %s is not one that is read", codec)
	}
	if page, err = io.ReadAll(io.LimitReader(r, size+1)); err == nil && int64(len(page)) != size {
		return nil, errPageSize
	}
	return page, err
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
