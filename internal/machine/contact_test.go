package machine

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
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

const contactNow, contactDay = 1_770_000_000_000, 86_400_000

// contact is an outcome of the customer c.
func contact(kind, decisionID, offer string, daysAgo int64) OutcomeInput {
	o := outcome(kind, "c", offer)
	o.DecisionID, o.At = decisionID, contactNow-daysAgo*contactDay
	return o
}

// yesesAgo returns for each yes of the last week how many days ago it counts.
func (l *logless) yesesAgo() (all []int) {
	for ago, d := range l.m.Offers.Report("t1", offers.Query{Days: 7}, contactNow).Days {
		all = append(all, slices.Repeat([]int{ago}, int(d.Positives))...)
	}
	return all
}

func TestAYesCountsOnTheDayOfItsOwnImpression(t *testing.T) {
	shown := func(id, offer string, daysAgo int64) OutcomeInput { return contact("impression", id, offer, daysAgo) }
	anonymous, elsewhere := shown("d", "o", 5), shown("d", "o", 3)
	anonymous.CustomerID, anonymous.Joined = "", true
	elsewhere.Family = "another"
	own := shown("d", "o", 5)
	own.Family = "f"
	for name, c := range map[string]struct {
		level  uint8
		before []OutcomeInput
		want   int
	}{
		"the customer returned":       {16, []OutcomeInput{shown("d", "o", 5), shown("e", "o", 2)}, 5},
		"below its level":             {15, []OutcomeInput{shown("d", "o", 5), shown("e", "o", 2)}, 2},
		"impressions came first":      {16, []OutcomeInput{shown("d", "o", 5), shown("e", "o", 0)}, 5},
		"the decision was seen again": {16, []OutcomeInput{shown("d", "o", 3), shown("d", "o", 5), shown("e", "o", 2)}, 3},
		"a page went on later":        {16, []OutcomeInput{shown("d", "o", 5), shown("d", "p", 3)}, 5},
		"the customer was not known":  {16, []OutcomeInput{anonymous}, 5},
		"another family has the id":   {16, []OutcomeInput{own, elsewhere}, 5},
	} {
		l := atLevel(t, c.level)
		l.apply(recordCommand(c.before...))
		l.apply(recordOf(command.Header{Tenant: "t2"}, shown("d", "o", 4)))
		l.restart()
		yes := contact("accept", "d", "o", 1)
		yes.ImportID, yes.Family = "july", "f"
		l.apply(recordCommand(yes))
		if got := l.yesesAgo(); !slices.Equal(got, []int{c.want}) {
			t.Errorf("%s: got yeses %v days ago, want %d", name, got, c.want)
		}
		l.apply(recordCommand(shown("d", "o", 0)))
		l.succeed(command.KindUndoImport, "t1", command.UndoImport{ImportID: "july"})
		if got := l.yesesAgo(); got != nil {
			t.Errorf("%s: got yeses %v days ago after the undo", name, got)
		}
	}
}

func TestAnImportWithWrongTimesCanBeRepeated(t *testing.T) {
	l := atLevel(t, command.Level)
	wrong := contact("impression", "d", "o", 2)
	wrong.ImportID = "july"
	l.apply(recordCommand(wrong))
	l.succeed(command.KindUndoImport, "t1", command.UndoImport{ImportID: "july"})
	l.apply(recordCommand(contact("impression", "d", "o", 5), contact("impression", "e", "o", 1), contact("accept", "d", "o", 0)))
	if got := l.yesesAgo(); !slices.Equal(got, []int{5}) {
		t.Errorf("got yeses %v days ago, want 5", got)
	}
}

func TestARejoinKeepsTheDayOfAYes(t *testing.T) {
	l := atLevel(t, command.Level)
	yes := contact("accept", "d", "o", 1)
	yes.ImportID = "july"
	l.apply(recordCommand(contact("impression", "d", "o", 5), contact("impression", "e", "o", 2), yes, contact("impression", "d", "o", 0)))
	err := l.m.History.ScanFrom(t.Context(), l.m.tenants["t1"].Ordinal, 0, l.index, func(row *decision.Outcome) error {
		if o := row.Clone(); o.Type == yes.Type {
			yes.Joined, yes.Original = true, &decision.Original{
				ID: o.ID, OfferID: o.OfferID, Class: o.Class, ByContact: o.ByContact, Shown: o.Shown, Before: o.Before, Earlier: o.Earlier,
			}
		}
		return nil
	})
	if err != nil || yes.Original == nil {
		t.Fatalf("the history lacks the yes: %v", err)
	}
	l.apply(recordCommand(yes))
	if got := l.yesesAgo(); !slices.Equal(got, []int{5}) {
		t.Errorf("got yeses %v days ago, want 5", got)
	}
	l.succeed(command.KindUndoImport, "t1", command.UndoImport{ImportID: "july"})
	if got := l.yesesAgo(); got != nil {
		t.Errorf("got yeses %v days ago after the undo", got)
	}
}

// 300 customers see each offer almost daily, and say yes after 36 hours on average.
// The figures in docs/monitoring.md are those of WEEKS=100.
func TestRatesDoNotDependOnReturningCustomers(t *testing.T) {
	runs, err := strconv.Atoi(os.Getenv("WEEKS"))
	if err != nil {
		runs = 3
	}
	all := []struct {
		name           string
		rate           float64
		daily, changed int // impressions of a day, before and since the change
		days           int // since the change
	}{{"cut", 0.08, 1000, 100, 6}, {"pushed", 0.13, 250, 1250, 2}, {"steady", 0.1, 250, 250, 0}}
	mean, covered, misled := make([]float64, len(all)), make([]int, len(all)), 0
	for run := range runs {
		t.Run("", func(t *testing.T) {
			rng, l := rand.New(rand.NewPCG(uint64(run), 1)), atLevel(t, command.Level)
			var outcomes []OutcomeInput
			for _, c := range all {
				for ago := range 14 {
					n := c.daily
					if ago < c.days {
						n = c.changed
					}
					for range n {
						o := contact("impression", fmt.Sprint(len(outcomes)), c.name, int64(ago))
						o.CustomerID, o.At = fmt.Sprint(rng.IntN(300)), o.At-rng.Int64N(contactDay)
						outcomes = append(outcomes, o)
						if o.Type, o.At = "accept", o.At+int64(1.5*contactDay*rng.ExpFloat64()); rng.Float64() < c.rate && o.At < contactNow {
							outcomes = append(outcomes, o)
						}
					}
				}
			}
			slices.SortStableFunc(outcomes, func(a, b OutcomeInput) int { return cmp.Compare(a.At, b.At) })
			for batch := range slices.Chunk(outcomes, 1000) {
				l.apply(recordCommand(batch...))
			}
			report := l.m.Offers.Report("t1", offers.Query{Days: 7, Order: offers.ByName}, decision.Time(contactNow))
			for i, o := range report.Offers {
				if mean[i] += *o.Rate / float64(runs); o.CILower <= all[i].rate && all[i].rate <= o.CIUpper {
					covered[i]++
				}
			}
			if report.Offers[0].CILower > *report.Total.Rate {
				misled++
			}
		})
	}
	t.Logf("the worst offer was clearly above the average in %d of %d weeks", misled, runs)
	for i, c := range all {
		t.Logf("%s: %.4f for %g, covered %d times", c.name, mean[i], c.rate, covered[i])
		if math.Abs(mean[i]/c.rate-1) > 0.2 {
			t.Errorf("%s: want the true rate", c.name)
		}
	}
}
