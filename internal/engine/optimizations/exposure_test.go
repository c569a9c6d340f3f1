package optimizations

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/praetor-engine/praetor/internal/optimization"
)

func TestATenantLeavesRoomForTheExposuresOfOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := newExposures(nil)
		taken := func(owner string) bool {
			refused := make(chan error, 1)
			go func() {
				_, err := x.record(owner, &optimization.Event{Visitor: strings.Repeat("v", 1000), Sequence: 1})
				refused <- err
			}()
			synctest.Wait()
			return len(refused) == 0
		}
		for taken("busy") {
		}
		if !taken("quiet") {
			t.Error("another tenant was refused")
		}
		close(x.take().done)
	})
}
