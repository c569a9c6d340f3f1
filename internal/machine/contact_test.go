package machine

import (
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/offers"
)

// An undo finds a yes on the day where it counted, also after an upgrade.
func TestAYesCountsOnTheDayOfItsImpressionFromItsLevelOn(t *testing.T) {
	const at, day = 1_770_000_000_000, 86_400_000
	for level, daysAgo := range map[uint8]int{offers.LevelDelays - 1: 0, offers.LevelDelays: 2} {
		l := atLevel(t, level)
		shown, yes := outcome("impression", "c", "o"), outcome("accept", "c", "o")
		shown.At, yes.At, yes.ImportID = at-2*day, at, "july"
		shown.DecisionID, yes.DecisionID = "d", "d"
		l.apply(recordCommand(shown, yes))
		if got := l.m.Offers.Report("t1", offers.Query{Days: 7}, at).Days[daysAgo].Positives; got != 1 {
			t.Errorf("level %d: got %d yeses %d days ago, want 1", level, got, daysAgo)
		}
		settings := l.m.Catalogue.Settings()
		settings.Level = command.Level
		l.apply(encode(t, command.KindSetSettings, "", command.SetSettings{Settings: settings}))
		l.apply(encode(t, command.KindUndoImport, "t1", command.UndoImport{ImportID: "july"}))
		if got := l.m.Offers.Report("t1", offers.Query{Days: 7}, at).Total; got.Positives != 0 || got.Impressions != 1 {
			t.Errorf("level %d: got %+v after the undo, want the impression alone", level, got)
		}
	}
}
