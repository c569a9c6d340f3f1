package logstore

import (
	"encoding/binary"
	"hash/fnv"
	"os"
)

// headerDamaged reports whether one of the file's two headers (bbolt's meta pages) fails its checksum.
// bbolt then uses the other without a word, and that may lack the last write. Ask before the first
// write, which replaces the header.
func headerDamaged(path string) bool {
	const begin, pageSizeAt, sumAt = 16, 24, 72
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	var page [sumAt + 8]byte
	for range 2 { // the first has the size of a page, which is where the second begins
		_, err := f.ReadAt(page[:], int64(binary.NativeEndian.Uint32(page[pageSizeAt:])))
		sum := fnv.New64a()
		sum.Write(page[begin:sumAt])
		if err == nil && sum.Sum64() != binary.NativeEndian.Uint64(page[sumAt:]) {
			return true
		}
	}
	return false
}
