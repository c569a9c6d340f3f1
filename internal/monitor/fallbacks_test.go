package monitor

import (
	"math/rand/v2"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

const aMinute = decision.Time(60_000)

func (b *Store) endpointFails(now decision.Time) bool {
	return len(b.Life("t", "m").withFallbacks(nil, "m", now)) > 0
}

// Three nodes report each minute. For six hours 0.5 % of the decisions are degraded. Then the endpoint fails
// for an hour, for all nodes or for one, and is repaired.
func TestFallbacksAgainstTruth(t *testing.T) {
	const fails, repaired = 6 * 60, 7 * 60
	for _, c := range []struct{ perMinute, nodes, opensIn, endsIn int }{
		{1000, 3, 1, 30}, {1000, 1, 2, 20}, {1, 3, 4, 180},
	} {
		for run := range uint64(20) {
			b, r := NewStore(), rand.New(rand.NewPCG(run, 1))
			for minute := range repaired + 240 {
				now := changedAt + decision.Time(minute)*aMinute
				for node := range 3 {
					d := Delta{Tenant: "t", Model: "m", Day: int32(DateOf(now)), Decisions: uint32(c.perMinute)}
					for range c.perMinute {
						if r.Float64() < 0.005 || minute >= fails && minute < repaired && node < c.nodes {
							d.Degraded++
						}
					}
					if err := b.Add(&d, now); err != nil {
						t.Fatal(err)
					}
				}
				must := minute+1 >= fails+c.opensIn && minute < repaired
				may := minute >= fails && minute < repaired+c.endsIn
				if got := b.endpointFails(now); got && !may || must && !got {
					t.Fatalf("%+v, run %d: %d minutes after the failure began the alert is %v", c, run, minute-fails, got)
				}
			}
		}
	}
}

func TestFallbacksAreStoredAndEnd(t *testing.T) {
	b := NewStore()
	add := func(decisions, degraded uint32, now decision.Time) error {
		return b.Add(&Delta{Tenant: "t", Model: "m", Day: int32(DateOf(now)), Decisions: decisions, Degraded: degraded}, now)
	}
	if err := add(100, 0, changedAt); err != nil || b.Capture().version() != storeVersion {
		t.Errorf("an endpoint that works: %v, and version %d, want the one that all builds read", err, b.Capture().version())
	}
	if add(1, 2, changedAt) == nil {
		t.Error("more degraded decisions than decisions were taken")
	}
	if err := add(1000, 1000, changedAt); err != nil {
		t.Fatal(err)
	}
	want := b.Life("t", "m").Fallbacks
	if err := b.Restore(string(b.Capture().Append(nil))); err != nil || b.Life("t", "m").Fallbacks != want || !b.endpointFails(changedAt) {
		t.Errorf("after a restore: %v, %+v, want %+v and an alert", err, b.Life("t", "m").Fallbacks, want)
	}
	if b.endpointFails(changedAt + 60*aMinute) {
		t.Error("the alert stays for a model that nobody asks")
	}
}
