package decision

import (
	"encoding/binary"
	"math/rand/v2"
	"strings"
)

// DecisionID names a decision that a node of the engine made, and that node. Its
// text is "dec_" and 24 characters of base 32:
//
//	node     4 bytes   NodeNumber of the node that decided
//	seconds  4 bytes   Unix time of the decision
//	random   7 bytes
//
// Package pending replaces the last 2 random bytes by a mark of the family.
type DecisionID struct {
	Node    uint32
	Seconds uint32
	Random  uint64 // 56 bits
}

// DecisionPrefix starts the text of every decision id.
const DecisionPrefix = "dec_"

// KeyedPrefix starts the id of a ranking with an idempotency key.
const KeyedPrefix = "key_"

// MadeByEngine reports whether the id of a decision is not the client's own.
func MadeByEngine(id string) bool {
	_, ok := ParseDecisionID(id)
	return ok || strings.HasPrefix(id, KeyedPrefix)
}

const (
	decisionIDBytes = 15
	randomBits      = 56
)

// NodeNumber is the hash of a node's id (FNV-1a, 32 bit) that its decisions carry.
func NodeNumber(nodeID string) uint32 {
	const offset, prime = 2166136261, 16777619
	h := uint32(offset)
	for i := range len(nodeID) {
		h = (h ^ uint32(nodeID[i])) * prime
	}
	return h
}

// NewDecisionID returns the id of a decision that a node makes at a time.
func NewDecisionID(node uint32, at Time, rng *rand.Rand) DecisionID {
	return DecisionID{Node: node, Seconds: uint32(at / 1000), Random: rng.Uint64() >> (64 - randomBits)}
}

// Append appends the id's text to dst.
func (id DecisionID) Append(dst []byte) []byte {
	var raw [decisionIDBytes + 1]byte
	binary.BigEndian.PutUint32(raw[:], id.Node)
	binary.BigEndian.PutUint32(raw[4:], id.Seconds)
	binary.BigEndian.PutUint64(raw[8:], id.Random<<(64-randomBits))
	return IDEncoding.AppendEncode(append(dst, DecisionPrefix...), raw[:decisionIDBytes])
}

// String returns the id as the API shows it.
func (id DecisionID) String() string { return string(id.Append(nil)) }

// ParseDecisionID reads an id's text; ok is false of an id that the engine did not
// give: clients may name their decisions themselves.
func ParseDecisionID(s string) (id DecisionID, ok bool) {
	rest, ok := strings.CutPrefix(s, DecisionPrefix)
	if !ok || len(rest) != decisionIDBytes*8/5 {
		return id, false
	}
	var text [decisionIDBytes * 8 / 5]byte
	var raw [decisionIDBytes + 1]byte
	copy(text[:], rest)
	if n, err := IDEncoding.Decode(raw[:], text[:]); err != nil || n != decisionIDBytes {
		return id, false
	}
	return DecisionID{
		Node: binary.BigEndian.Uint32(raw[:]), Seconds: binary.BigEndian.Uint32(raw[4:]),
		Random: binary.BigEndian.Uint64(raw[8:]) >> (64 - randomBits),
	}, true
}
