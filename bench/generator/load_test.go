package generator

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// slow answers after a second.
type slow struct{}

func (slow) Do([]byte) (int, []byte, error) { time.Sleep(time.Second); return 200, nil, nil }
func (slow) SetDeadline(time.Time) error    { return nil }
func (slow) Close() error                   { return nil }

func TestAnOpenLoopThatFallsBehindHasAResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := Load{Requests: [][]byte{nil}, Conns: 1, Units: OneUnit, Dial: func(string) (Client, error) { return slow{}, nil }}
		run, err := l.OpenCoarse(t.Context(), 2, 5*time.Minute)
		// Each request is half a second later than the one before.
		if !errors.Is(err, ErrBehind) || run.Requests != 31 || run.Latency.Max()/1e6 != 16 {
			t.Errorf("got %v after %d requests, the slowest %d µs; want ErrBehind after 31 and 16 s", err, run.Requests, run.Latency.Max())
		}
	})
}
