package nodeport

import (
	"errors"
	"net"
	"os"
	"sync"
	"testing"
	"time"
)

// Calls that wait for a node that hangs share a dial. With one each they would queue, and wait
// longer and longer.
func TestCallsShareAFailedDial(t *testing.T) {
	const calls = 40
	dials := 0
	l := &Links{peers: map[string]*peerLink{}, dial: func(string, string) (net.Conn, Hello, error) {
		dials++
		time.Sleep(20 * time.Millisecond) // the time-out of the dial
		return nil, Hello{}, os.ErrDeadlineExceeded
	}}
	call := func() {
		if _, err := l.To("n2", "n2:7080"); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("got %v, want the error of the dial", err)
		}
	}
	var wg sync.WaitGroup
	for range calls {
		wg.Go(call)
	}
	wg.Wait()
	shared := dials
	if shared >= calls {
		t.Errorf("got %d dials for %d calls at once, want fewer", shared, calls)
	}
	if call(); dials != shared+1 {
		t.Errorf("got %d dials for a later call, want one: the node may be back", dials-shared)
	}
}
