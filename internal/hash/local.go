package hash

import "hash/maphash"

var seed = maphash.MakeSeed()

// Local is for tables in memory whose keys come from clients. It differs in every process, so nobody can
// choose keys that collide. Nothing that is stored or replicated may depend on it.
func Local(key uint64) uint64 { return maphash.Comparable(seed, key) }

// LocalText is Local of a text.
func LocalText(s string) uint64 { return maphash.String(seed, s) }

// LocalBytes is LocalText of the same bytes.
func LocalBytes(b []byte) uint64 { return maphash.Bytes(seed, b) }
