package httpapi

import (
	"time"

	"golang.org/x/sys/unix"
)

// closedAfter reports whether the other side of a TCP socket is closed, and its last bytes are at least so old.
func closedAfter(fd int, wait time.Duration) bool {
	// The state is the first byte. Reading it alone allocates nothing.
	if state, err := unix.GetsockoptByte(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err != nil || state == unix.BPF_TCP_ESTABLISHED {
		return false
	}
	info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
	return err == nil && time.Duration(info.Last_data_recv)*time.Millisecond >= wait
}
