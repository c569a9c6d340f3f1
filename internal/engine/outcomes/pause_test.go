package outcomes

import (
	"context"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

func TestNoSilenceCountsRightAfterAPause(t *testing.T) {
	var got []decision.Time
	count := NotAfterAPause(func(_ context.Context, now decision.Time) { got = append(got, now) })
	for _, now := range []decision.Time{5000, 5100, 6000, 9000, 9900, 10_900, 11_000, 11_100} {
		count(t.Context(), now)
	}
	if want := []decision.Time{5000, 5100, 6000, 11_000, 11_100}; !slices.Equal(got, want) {
		t.Errorf("counted at %v, want %v", got, want)
	}
}
