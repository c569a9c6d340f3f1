package monitor

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// firstAlert returns the first of 28 days on which one_class is open, -1 for none. rate is that of a day.
func firstAlert(rng *rand.Rand, outcomes int, rate func(day int) float64) int {
	b := NewStore()
	for day := range 28 {
		at, p := noon+decision.Time(day)*dayMs, rate(day)
		for range outcomes {
			b.Respond("t", "m", at, at, rng.Float64() < p, false)
		}
		// The first week is left to the rule about a week.
		if day >= weekDays && slices.ContainsFunc(b.Life("t", "m").Alerts("m", at), func(a Alert) bool { return a.Name == RuleOneClass }) {
			return day
		}
	}
	return -1
}

// The shop is closed at weekends, and the yeses of a day come in the night.
func TestAMondayWithoutItsFileIsNoAlert(t *testing.T) {
	b := NewStore()
	for _, monday := range []int{0, 7} {
		week(b, monday, 5, Delta{Responses: 460, ResponsePositives: 60})
	}
	week(b, 14, 1, Delta{Responses: 400})
	opens := func(day decision.Time) bool {
		return slices.ContainsFunc(b.Life("t", "m").Alerts("m", noon+day*dayMs), func(a Alert) bool { return a.Name == RuleOneClass })
	}
	if opens(14) {
		t.Error("the alert opens on Monday")
	}
	if week(b, 15, 2, Delta{Responses: 400}); !opens(16) {
		t.Error("the alert does not open on Wednesday")
	}
}

func TestYesesThatStopAgainstTruth(t *testing.T) {
	var rng *rand.Rand // each case has its own, as their order is random
	until := func(last int) func(int) float64 {
		return func(day int) float64 {
			if day > last {
				return 0
			}
			return 0.15
		}
	}
	on := func(days ...int) func(int) float64 {
		return func(day int) float64 {
			if slices.Contains(days, day%7) {
				return 0.15
			}
			return 0
		}
	}
	for name, c := range map[string]struct {
		outcomes int
		rate     func(day int) float64
		want     int
	}{
		"they stop":                {300, until(12), 15},
		"they stop in a tiny shop": {60, until(12), 15},
		"steady":                   {300, until(99), -1},
		"two yeses a day":          {200, func(int) float64 { return 0.01 }, -1},
		"rates that swing":         {100, func(int) float64 { return 0.01 + 0.2*rng.Float64()*rng.Float64() }, -1},
		"none at weekends":         {300, on(0, 1, 2, 3, 4), -1},
		"a weekly file":            {300, on(6), -1},
	} {
		const runs = 100
		right := 0
		rng = rand.New(rand.NewPCG(1, 2))
		for range runs {
			if got := firstAlert(rng, c.outcomes, c.rate); got == c.want || c.want > 0 && got == c.want+1 {
				right++
			}
		}
		t.Logf("%s: %d of %d", name, right, runs)
		if right < 90 || c.want < 0 && right < runs {
			t.Errorf("%s: %d of %d runs have their first alert on day %d or the next", name, right, runs, c.want)
		}
	}
}
