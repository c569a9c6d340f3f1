package core

import "testing"

// The accounts are newer than the live memory. Neither growth nor a deletion between two
// collections changes what is thought of the memory that is in no account.
func TestRoomFollowsTheOtherMemory(t *testing.T) {
	var q Quota
	for _, step := range []struct {
		what                    string
		live, charged, measured int64
		tenants                 int
		room                    int64
	}{
		{"one tenant", 100, 0, 0, 1, noQuota},
		{"a second", 100, 0, 0, 2, 700},
		{"growth without a collection", 100, 200, 0, 2, 700},
		{"a collection during growth", 400, 500, 0, 2, 700},
		{"a collection after it", 601, 500, 0, 2, 699},
		{"a deletion after a collection", 600, 100, 0, 2, 699},
		{"no collection since", 600, 100, 0, 2, 699},
		{"other memory has grown", 400, 100, 0, 2, 500},
		{"customers", 450, 100, 50, 2, 450},
		{"other memory was freed", 200, 100, 50, 2, 700},
	} {
		q.share(800, step.live, step.charged, step.measured, step.tenants)
		if got := q.Room.Load(); got != step.room {
			t.Errorf("%s: room for %d bytes, want %d", step.what, got, step.room)
		}
	}
}
