package history

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/praetor-engine/praetor/internal/decision"
)

// The keys, all numbers big endian so that byte order is number order:
//
//	'r' space(4) index(8) seq(4)                      an interaction
//	'c' space(4) customer hash(8) index(8) seq(4)     an interaction of a customer, no value
//	'i' space(4) import hash(8) index(8) seq(4)       an interaction of an import, no value
//	's' space(4) model(n) version(8) index(8) seq(4)  a model version's state
//	'a' space(4) position(8)                          an entry of the audit log
//
// A space is one life of a tenant: a tenant that was dropped and comes back gets
// a new one, so what is left of its former life is never in the way.
const (
	kindRow      = 'r'
	kindCustomer = 'c'
	kindImport   = 'i'
	kindState    = 's'
	kindAudit    = 'a'

	rowKeySize   = 1 + 4 + 8 + 4
	indexKeySize = 1 + 4 + 8 + 8 + 4 // of a customer or an import
)

var kinds = []byte{kindRow, kindCustomer, kindImport, kindState, kindAudit}

func appendID(b []byte, id decision.InteractionID) []byte {
	b = binary.BigEndian.AppendUint64(b, id.Index)
	return binary.BigEndian.AppendUint32(b, id.Seq)
}

func appendRowKey(b []byte, space uint32, id decision.InteractionID) []byte {
	return appendID(binary.BigEndian.AppendUint32(append(b, kindRow), space), id)
}

func appendCustomerKey(b []byte, space uint32, hash uint64, id decision.InteractionID) []byte {
	return appendIndexKey(b, kindCustomer, space, hash, id)
}

// appendIndexKey appends a key of the index by customer or by import.
func appendIndexKey(b []byte, kind byte, space uint32, hash uint64, id decision.InteractionID) []byte {
	b = binary.BigEndian.AppendUint32(append(b, kind), space)
	return appendID(binary.BigEndian.AppendUint64(b, hash), id)
}

func appendStateKey(b []byte, space uint32, model string, ref stateRef) []byte {
	b = binary.BigEndian.AppendUint32(append(b, kindState), space)
	b = binary.BigEndian.AppendUint64(append(b, model...), ref.version)
	return appendID(b, ref.id)
}

// spaceRange returns the keys of one kind of a space: start inclusive, end not.
func spaceRange(kind byte, space uint32) (start, end []byte) {
	start = binary.BigEndian.AppendUint32([]byte{kind}, space)
	if space == math.MaxUint32 {
		return start, []byte{kind + 1}
	}
	return start, binary.BigEndian.AppendUint32([]byte{kind}, space+1)
}

// keyID reads the id that ends a row's or a customer's key.
func keyID(key []byte, size int) (decision.InteractionID, error) {
	if len(key) != size {
		return decision.InteractionID{}, fmt.Errorf("key %x has %d bytes, want %d", key, len(key), size)
	}
	tail := key[size-12:]
	return decision.InteractionID{Index: binary.BigEndian.Uint64(tail), Seq: binary.BigEndian.Uint32(tail[8:])}, nil
}

// after returns the first id that follows id.
func after(id decision.InteractionID) decision.InteractionID {
	if id.Seq == math.MaxUint32 {
		return decision.InteractionID{Index: id.Index + 1}
	}
	return decision.InteractionID{Index: id.Index, Seq: id.Seq + 1}
}
