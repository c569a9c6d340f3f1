package logstore

import (
	"errors"
	"fmt"
	"syscall"
)

// maxReserve bounds the room that the log leaves on its disk for what must not fail: the
// history, whose errors end the process, votes, and snapshots. It is a tenth of the disk.
// Once that is used up, a quarter more must be free before the log continues.
const maxReserve = 512 << 20

// CheckRoom returns an error when a directory's disk has no room for more entries. full
// says that it had none before.
func CheckRoom(dir string, full bool) error {
	size, free := Space(dir)
	return checkReserve(size, free, full)
}

// Reserve returns the room that the log leaves on a disk of a size.
func Reserve(size uint64) uint64 { return min(size/10, maxReserve) }

func checkReserve(size, free uint64, full bool) error {
	reserve := Reserve(size)
	if full {
		reserve += reserve / 4
	}
	if free < reserve {
		return fmt.Errorf("%d MiB are free, want %d: %w", free>>20, reserve>>20, syscall.ENOSPC)
	}
	return nil
}

// NoSpace says whether an error is a full disk or an exceeded quota. Both are temporary,
// and do no harm to what was written before.
func NoSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
