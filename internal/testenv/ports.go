package testenv

import (
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"testing"
)

// FreeAddresses returns a function that gives out unused loopback addresses, each one once. Their ports
// are among about 10 000 from first on. Packages that are tested at the same time take different ranges.
// They are below the ports that systems give out, so nothing takes the port of a node while it restarts.
func FreeAddresses(first int) func(testing.TB) string {
	var last atomic.Int64
	last.Store(int64(first + os.Getpid()*131%9000))
	return func(t testing.TB) string {
		t.Helper()
		for range 1000 {
			l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", last.Add(1)))
			if err == nil {
				defer l.Close()
				return l.Addr().String()
			}
		}
		t.Fatal("no free port")
		return ""
	}
}
