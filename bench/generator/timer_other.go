//go:build !linux

package generator

// sharpenTimers is needed on Linux only.
func sharpenTimers() (stop func(), err error) { return func() {}, nil }
