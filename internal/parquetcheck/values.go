package parquetcheck

import (
	"encoding/binary"
	"math/bits"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// plainDictionary is deprecated for writers, but many files have it.
var plainDictionary = parquet.PlainDictionary.Encoding()

// Some encodings have counts of their own, which the library believes: six bytes can say "two
// billion times 1".

// values checks the values of a page, which are the rest of it.
func (w *walker) values(column *parquet.Column, e format.Encoding, maxPage int64) {
	if len(w.rest) == 0 {
		return
	}
	switch e {
	case format.Plain, format.ByteStreamSplit:
	case plainDictionary, format.RLEDictionary:
		width := min(w.take(1)[0], 32)
		w.decoded += 3 * w.runs(uint64(len(w.rest)), 1<<width-1) // an index has four bytes
	case format.RLE:
		if w.levels(e, 1); column.Type().Kind() != parquet.Boolean {
			w.fail()
		}
	case format.DeltaBinaryPacked, format.DeltaLengthByteArray:
		w.tooWide = w.deltas() > 32 && column.Type().Kind() == parquet.Int32
	case format.DeltaByteArray:
		w.prefixes(maxPage)
		w.deltas()
	default:
		w.fail()
	}
}

// levels checks runs that follow their length.
func (w *walker) levels(e format.Encoding, greatest int) {
	if greatest == 0 {
		return
	}
	length := w.take(4)
	if w.failed || e != format.RLE {
		w.fail()
		return
	}
	w.runs(uint64(binary.LittleEndian.Uint32(length)), greatest)
}

// runs checks so many bytes with runs of numbers: repeated ones, or groups of eight. It returns
// how many there are, and counts a byte for each.
func (w *walker) runs(length uint64, greatest int) int64 {
	r, width := walker{rest: w.take(length)}, uint64(bits.Len(uint(greatest)))
	var total uint64
	for len(r.rest) > 0 {
		head := r.number()
		n, size := min(head>>1, maxValues+1), (width+7)/8
		if head&1 == 1 || n == 0 {
			n, size = 8*n, n*width
		}
		if total += n; total > maxValues {
			w.fail()
			return 0
		}
		r.take(size) // the library finds what is missing
	}
	w.decoded += int64(total)
	return int64(total)
}

// deltas checks numbers that are stored as differences, in blocks of several parts. It returns the most bits of one.
func (w *walker) deltas() (widest byte) {
	block, parts, n, _ := w.number(), w.number(), w.number(), w.number()
	if n > maxValues || block > maxValues || parts == 0 || block < parts {
		w.fail()
	}
	w.decoded += 8 * int64(n)
	for done := uint64(1); done < n && !w.failed; {
		w.number() // the least difference
		for _, width := range w.take(parts) {
			if done < n {
				widest = max(widest, width)
				w.take(min(block/parts*uint64(width)/8, uint64(len(w.rest))))
			}
			done += block / parts
		}
	}
	return widest
}

// prefixes checks how much the strings repeat of those before them.
func (w *walker) prefixes(most int64) {
	from := w.rest
	if w.deltas(); w.failed {
		return
	}
	lengths, err := parquet.DeltaBinaryPacked.DecodeInt32(nil, from)
	for _, n := range lengths {
		most -= int64(uint32(n))
		w.decoded += int64(uint32(n))
	}
	if err != nil || most < 0 {
		w.expands = err == nil
		w.fail()
	}
}
