//go:build !linux

package httpapi

import "time"

// closedAfter cannot tell on this system.
func closedAfter(int, time.Duration) bool { return false }
