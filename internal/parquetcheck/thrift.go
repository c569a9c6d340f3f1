package parquetcheck

import (
	"encoding/binary"
	"errors"
)

// Descriptions of files and pages are structs in Thrift's compact protocol. These are the types
// that Parquet uses.
const (
	typeTrue = 1 + iota
	typeFalse
	typeByte
	typeInt16
	typeInt32
	typeInt64
	typeDouble
	typeBytes
	typeList
	typeStruct = 12
)

const (
	maxDepth = 64
	// maxStructs bounds the structs in lists: each may be one byte in the file, and hundreds in memory.
	maxStructs = 1 << 20
	// maxItems bounds the items of all lists.
	maxItems = 4 * maxStructs
)

var errClaim = errors.New("the file claims more than it has, or than is permitted")

// structSize returns the length of the struct that b begins with. Every list and string in it is
// as long as it says.
func structSize(b []byte) (int, error) {
	w := walker{rest: b}
	if w.value(typeStruct, 0); w.failed {
		return 0, errClaim
	}
	return len(b) - len(w.rest), nil
}

// walker goes through bytes. After a failure it has none left.
type walker struct {
	rest    []byte
	structs uint64
	listed  uint64
	decoded int64 // bytes that the runs and differences so far expand to
	failed  bool
	expands bool // it failed because the values take too much memory
	tooWide bool // differences have more bits than their type; the library would give wrong numbers
}

func (w *walker) fail() { w.rest, w.failed = nil, true }

func (w *walker) take(n uint64) (b []byte) {
	if n > uint64(len(w.rest)) {
		w.fail()
		return nil
	}
	b, w.rest = w.rest[:n], w.rest[n:]
	return b
}

// head reads the byte that begins a field or a list: a small number and a type.
func (w *walker) head() (n uint64, kind byte) {
	b := w.take(1)
	if w.failed {
		return 0, 0
	}
	return uint64(b[0] >> 4), b[0] & 15
}

func (w *walker) number() uint64 {
	v, n := binary.Uvarint(w.rest)
	if n <= 0 {
		w.fail()
		return 0
	}
	w.rest = w.rest[n:]
	return v
}

func (w *walker) value(kind byte, depth int) {
	if depth > maxDepth {
		w.fail()
	}
	switch kind {
	case typeTrue, typeFalse, typeByte:
		w.take(1)
	case typeInt16, typeInt32, typeInt64:
		w.number()
	case typeDouble:
		w.take(8)
	case typeBytes:
		w.take(w.number())
	case typeList:
		w.items(depth + 1)
	case typeStruct:
		w.fields(depth + 1)
	default:
		w.fail()
	}
}

func (w *walker) items(depth int) {
	n, kind := w.head()
	if n == 15 {
		n = w.number()
	}
	if w.listed += n; w.listed > maxItems {
		w.fail()
	}
	if kind == typeStruct {
		if w.structs += n; w.structs > maxStructs {
			w.fail()
		}
	}
	for ; n > 0 && !w.failed; n-- {
		w.value(kind, depth)
	}
}

func (w *walker) fields(depth int) {
	for step, kind := w.head(); step != 0 || kind != 0; step, kind = w.head() {
		if step == 0 {
			w.number() // the field's id
		}
		if kind != typeTrue && kind != typeFalse { // the type is the value
			w.value(kind, depth)
		}
	}
}
