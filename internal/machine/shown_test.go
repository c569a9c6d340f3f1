package machine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/pending"
)

// An older node leaves a silence with the offer that it counted for.
func TestSilenceChangesItsOfferFromItsLevelOn(t *testing.T) {
	for level, want := range map[uint8]string{pending.LevelShown - 1: "first", pending.LevelShown: "shown"} {
		l := atLevel(t, level)
		o := outcome(decision.NoResponse, "c", "first")
		o.DecisionID, o.Joined, o.Provisional = "d", true, true
		l.apply(recordCommand(o))
		o.OfferID, o.Provisional, o.Counted = "shown", false, &decision.Counted{At: o.At, OfferID: "first"}
		l.apply(recordCommand(o))
		r := l.m.Offers.Report("t1", offers.Query{Days: 7}, decision.Time(o.At))
		for _, got := range r.Offers {
			if r.Total.Responses != 1 || (got.Responses == 1) != (got.OfferID == want) {
				t.Errorf("level %d: %s has %d of %d noes, want one, for %s", level, got.OfferID, got.Responses, r.Total.Responses, want)
			}
		}
	}
}

func TestMonitoringCountsIgnoredSilenceFromItsLevelOn(t *testing.T) {
	for level, want := range map[uint8]uint64{monitor.LevelSilence - 1: 1, monitor.LevelSilence: 2} {
		l := atLevel(t, level)
		l.create("m", decision.Scorecard)
		yes, silence := outcome("accept", "c", "o"), outcome(decision.NoResponse, "d", "o")
		yes.ModelID, silence.ModelID = "m", "m"
		l.apply(recordCommand(yes), recordCommand(silence))
		if got := l.m.Monitor.Life("t1", "m").Days[0].Responses; got != want {
			t.Errorf("level %d: got %d responses, want %d", level, got, want)
		}
	}
}
