package lake

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/event"
	"github.com/praetor-engine/praetor/internal/part"
)

type emptyLog struct{ part.Machine }

func (emptyLog) Head() event.ID { return event.ID{} }

func TestATenantLeavesRoomForTheErasuresOfOthers(t *testing.T) {
	for level, want := range map[uint8]bool{levelShares - 1: false, levelShares: true} {
		l, e := &Lake{state: State{ID: "lake"}}, &part.Entry{Level: level, Machine: emptyLog{}}
		for l.Remove(e, "busy", "c", "") == nil {
		}
		if err := l.Remove(e, "quiet", "c", ""); (err == nil) != want {
			t.Errorf("level %d: got %v, want room: %v", level, err, want)
		}
	}
}
