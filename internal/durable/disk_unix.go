//go:build unix

package durable

import "syscall"

// SameDisk reports whether two paths exist on one filesystem. It follows links.
func SameDisk(a, b string) bool {
	var x, y syscall.Stat_t
	return syscall.Stat(a, &x) == nil && syscall.Stat(b, &y) == nil && x.Dev == y.Dev
}
