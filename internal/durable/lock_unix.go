//go:build unix

package durable

import (
	"errors"
	"io"
	"os"
	"syscall"
)

// Lock locks a file until it is closed or the process ends. With an error, taken says that somebody else has it.
func Lock(path string) (lock io.Closer, taken bool, err error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, false, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Is(err, syscall.EWOULDBLOCK), errors.Join(err, f.Close())
	}
	return f, false, nil
}
