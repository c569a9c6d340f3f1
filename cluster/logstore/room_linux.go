package logstore

import "syscall"

// Space returns how many bytes a directory's filesystem has, and how many are free for
// this process; zero and zero: not known.
func Space(dir string) (size, free uint64) {
	var s syscall.Statfs_t
	if syscall.Statfs(dir, &s) != nil {
		return 0, 0
	}
	return s.Blocks * uint64(s.Bsize), s.Bavail * uint64(s.Bsize)
}

// InodesShort reports whether a directory's filesystem has room for only a few more files.
func InodesShort(dir string) bool {
	var s syscall.Statfs_t
	return syscall.Statfs(dir, &s) == nil && s.Ffree < min(s.Files/10, 1000)
}
