//go:build !linux

package logstore

// Space is not known here: only a failed write shows that the disk is full.
func Space(string) (size, free uint64) { return 0, 0 }

// InodesShort is not known here either.
func InodesShort(string) bool { return false }
