package monitor

import (
	"sync"
	"testing"
)

func TestConcurrentLevelAndResponse(t *testing.T) {
	b := NewStore()
	var wg sync.WaitGroup
	wg.Go(func() { b.SetLevel(levelClock) })
	wg.Go(func() { b.Respond("t", "m", 1, 1, true, false) })
	wg.Wait()
	if b.Life("t", "m") == nil {
		t.Error("the response was not counted")
	}
}
