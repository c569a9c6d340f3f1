//go:build !unix

package durable

// SameDisk is not known on this system.
func SameDisk(a, b string) bool { return false }
