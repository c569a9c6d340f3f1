//go:build !unix

package durable

import "io"

// Lock does nothing on this system.
func Lock(string) (lock io.Closer, taken bool, err error) { return io.NopCloser(nil), false, nil }
