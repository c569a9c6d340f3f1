// Package hash has the hashes that files, states and samples depend on. They are the same
// on every machine and in every release, so none of them may ever change. Those in local.go are the exception.
package hash

import (
	"crypto/sha256"
	"unsafe"
)

// Start is FNV-1a of nothing, 64 bit, and Prime what it multiplies by (G. Fowler,
// L. C. Noll, K.-P. Vo).
const (
	Start uint64 = 14695981039346656037
	Prime uint64 = 1099511628211
)

// Add returns the FNV-1a hash of what h is the hash of, with s behind it.
func Add[S string | []byte](h uint64, s S) uint64 {
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * Prime
	}
	return h
}

// Strong is SHA-256: for where a text that was made to have the hash of another would do harm.
func Strong(s string) [sha256.Size]byte {
	return sha256.Sum256(unsafe.Slice(unsafe.StringData(s), len(s)))
}

// Of is FNV-1a, 64 bit. It takes a second to find another text with the same hash.
func Of[S string | []byte](s S) uint64 { return Add(Start, s) }

// Mix is the finalizer of splitmix64 (Steele, Lea, Flood 2014): every bit of the result
// depends on every bit of h, which FNV-1a alone does not give.
func Mix(h uint64) uint64 {
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// Murmur is the finalizer of MurmurHash3 (A. Appleby), for the same purpose.
func Murmur(h uint64) uint64 {
	h = (h ^ h>>33) * 0xff51afd7ed558ccd
	h = (h ^ h>>33) * 0xc4ceb9fe1a85ec53
	return h ^ h>>33
}
