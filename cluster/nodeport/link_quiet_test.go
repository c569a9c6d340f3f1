package nodeport

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestAQuestionDoesNotWaitForAPeerThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, theirs := net.Pipe()
		go io.Copy(io.Discard, theirs)
		l := &Links{peers: map[string]*peerLink{}, dial: func(string, string) (net.Conn, Hello, error) { return ours, Hello{}, nil }}
		defer l.Close()
		began := time.Now() // of the test's own clock
		if _, err := l.Ask(t.Context(), "n2", "a", OpAsk, nil); err == nil || errors.Is(err, ErrLate) || time.Since(began) != quietTimeout {
			t.Errorf("got %v after %v, want that it is away after %v", err, time.Since(began), quietTimeout)
		}
	})
}
