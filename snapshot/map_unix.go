//go:build unix

package snapshot

import (
	"io"
	"os"
	"syscall"
)

// Map verifies a section and maps it into memory, where it takes no room from the heap. The bytes are
// valid until unmap is called. They are nil if that fails for any reason: use Section then.
func (s *Source) Map(name string) (section []byte, unmap func() error) {
	info, ok := s.files[name]
	if !ok {
		return nil, nil
	}
	checked, err := s.open(info)
	if err != nil {
		return nil, nil
	}
	defer checked.Close()
	if _, err := io.Copy(io.Discard, checked); err != nil {
		return nil, nil
	}
	file, err := os.Open(checked.name)
	if err != nil {
		return nil, nil
	}
	defer file.Close()
	if section, err = syscall.Mmap(int(file.Fd()), 0, int(info.Size), syscall.PROT_READ, syscall.MAP_SHARED); err != nil {
		return nil, nil
	}
	return section, func() error { return syscall.Munmap(section) }
}
