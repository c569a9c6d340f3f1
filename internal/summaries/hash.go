package summaries

import "github.com/praetor-engine/praetor/internal/hash"

// Hash has a finalizer, which spreads the entropy of a text to the high bits: shards are
// chosen by those. The hash is on disk and decides evictions.
func Hash(s string) uint64 { return hash.Mix(hash.Of(s)) }

// slotHash finds an id in the tables in memory. A client can choose any number of ids with one Hash.
func slotHash(id string) uint64 { return hash.LocalText(id) }
