package monitor

import (
	"strconv"
	"testing"
)

func TestTheModelsOfATenantShareTheirArms(t *testing.T) {
	r := NewRecorder(16, DefaultWindow)
	named := func(owner, model string) int {
		track := r.Track(owner, "sandbox of "+model, model)
		track.Choose("0", MaxArms, strconv.Itoa)
		return len(*track.arms.Load().counts.Load())
	}
	for i := range 280 {
		named("busy", strconv.Itoa(i))
	}
	if own, other := named("busy", "a"), named("quiet", "b"); own != fewArms || other != MaxArms {
		t.Errorf("got %d arms, and %d of another tenant; want %d and %d", own, other, fewArms, MaxArms)
	}
	if r.Forget("0"); named("busy", "c") != MaxArms {
		t.Error("a deleted model made no room")
	}
}
