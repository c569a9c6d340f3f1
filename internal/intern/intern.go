// Package intern lets equal short strings share their memory, as the ids of the offers of many
// models do. It remembers a fixed number of recent strings. Package unique needs more memory for
// a string that occurs once than it saves for one that occurs twice.
package intern

import (
	"hash/maphash"
	"strings"
	"sync/atomic"
)

const longest = 64 // bytes of a string that is shared

var (
	seed   = maphash.MakeSeed()
	recent [1024]atomic.Pointer[string]
)

// Clone is strings.Clone, but may return the copy of an earlier call. Any goroutine may call it.
func Clone(s string) string {
	if len(s) > longest {
		return strings.Clone(s)
	}
	slot := &recent[maphash.String(seed, s)%uint64(len(recent))]
	if known := slot.Load(); known != nil && *known == s {
		return *known
	}
	clone := strings.Clone(s)
	slot.Store(&clone)
	return clone
}
