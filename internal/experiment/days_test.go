package experiment

import (
	"flag"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/api"
)

var dayRuns = flag.Int("day-runs", 40, "experiments for each case of TestDaysAgainstTheTruth")

// course is a true rate by day.
type course func(day int) float64

func steady(rate float64) course { return func(int) float64 { return rate } }

// times multiplies the rate on the days from to end−1.
func (c course) times(factor float64, from, end int) course {
	return func(day int) float64 {
		if day >= from && day < end {
			return factor * c(day)
		}
		return c(day)
	}
}

// weekly halves the rate at weekends.
func (c course) weekly() course { return c.times(0.5, 5, 7).times(0.5, 12, 14).times(0.5, 19, 21) }

func trialDay(day int, champion, challenger Count) api.TrialDay {
	return api.TrialDay{Date: api.Date(day), Variants: []api.TrialFigures{
		{Variant: Champion, Samples: champion.Samples, Positives: champion.Positives},
		{Variant: "next", Samples: challenger.Samples, Positives: challenger.Positives},
	}}
}

// checked returns the challenger's result before and after the check of the days.
func checked(p *Plan, counts []Count, days []api.TrialDay) (before, after VariantResult) {
	r := p.Evaluate(counts)
	r.Variants[1].Variant = "next"
	before = r.Variants[1]
	r.CheckDays(days)
	return before, r.Variants[1]
}

// A look on each of 21 days at experiments whose truth is known. In a healthy one a warning is a false
// alarm. In a broken one a verdict is wrong from the day on which it breaks.
func TestDaysAgainstTheTruth(t *testing.T) {
	const days, healthy = 21, -1
	learns := course(func(day int) float64 { return min(0.08+0.01*float64(day), 0.15) })
	for _, c := range []struct {
		name                 string
		champion, challenger course
		daily                int    // decisions of a variant; half as many at weekends
		delay                [2]int // days that the yeses of champion and challenger take
		breaks               int
		most                 int // percent of the experiments with a false alarm, or with a wrong verdict at the end; 100: a known limit
	}{
		{"equal", steady(0.1), steady(0.1), 1000, [2]int{}, healthy, 3},
		{"equal, weekly", steady(0.1).weekly(), steady(0.1).weekly(), 1000, [2]int{}, healthy, 3},
		{"better", steady(0.1), steady(0.12), 1000, [2]int{}, healthy, 5},
		{"better, rare", steady(0.01), steady(0.02), 300, [2]int{}, healthy, 5},
		{"worse", steady(0.12), steady(0.1), 1000, [2]int{}, healthy, 5},
		{"better, weekly", steady(0.1).weekly(), steady(0.12).weekly(), 1000, [2]int{}, healthy, 8},
		{"better, weekly, large", steady(0.1).weekly(), steady(0.11).weekly(), 10000, [2]int{}, healthy, 3},
		{"better, both halve", steady(0.1).times(0.5, 4, days), steady(0.12).times(0.5, 4, days), 1000, [2]int{}, healthy, 10},
		{"learns", steady(0.1), learns, 1000, [2]int{}, healthy, 5},
		{"learns, weekly", steady(0.1).weekly(), learns.weekly(), 1000, [2]int{}, healthy, 50},
		{"better, both 2 days late", steady(0.1), steady(0.12), 1000, [2]int{2, 2}, healthy, 5},
		{"better, champion a day late", steady(0.1), steady(0.12), 1000, [2]int{1, 0}, healthy, 100},
		{"better, champion 3 days late", steady(0.1), steady(0.12), 1000, [2]int{3, 0}, healthy, 100},
		{"better, the lead shrinks", steady(0.1), steady(0.15).times(1.4, 0, 3), 1000, [2]int{}, healthy, 13},
		{"better, no yeses of both at the end", steady(0.1).times(0, 18, days), steady(0.15).times(0, 18, days), 1000, [2]int{}, healthy, 5},
		{"all yeses lost", steady(0.1).times(0, 7, days), steady(0.1), 1000, [2]int{}, 7, 1},
		{"all yeses lost, rare", steady(0.01).times(0, 7, days), steady(0.01), 300, [2]int{}, 7, 8},
		{"all yeses lost for 3 days", steady(0.1).times(0, 7, 10), steady(0.1), 1000, [2]int{}, 7, 3},
		{"all yeses lost at first", steady(0.1).times(0, 0, 3), steady(0.1), 1000, [2]int{}, 3, 3},
		{"half lost", steady(0.1).times(0.5, 7, days), steady(0.1), 1000, [2]int{}, 7, 3},
		{"half lost, weekly", steady(0.1).weekly().times(0.5, 7, days), steady(0.1).weekly(), 1000, [2]int{}, 7, 5},
		{"half of the challenger's lost", steady(0.1), steady(0.1).times(0.5, 7, days), 1000, [2]int{}, 7, 3},
		{"30 % lost", steady(0.1).times(0.7, 7, days), steady(0.1), 1000, [2]int{}, 7, 20},
		{"15 % lost", steady(0.1).times(0.85, 7, days), steady(0.1), 1000, [2]int{}, 7, 70},
		{"the leader falls behind", steady(0.1), steady(0.15).times(0.4, 18, days), 1000, [2]int{}, 18, 3},
		{"the lead ends", steady(0.1), steady(0.1).times(2, 0, 3), 1000, [2]int{}, 3, 8},
		{"a smaller lead ends", steady(0.1), steady(0.1).times(1.3, 0, 7), 1000, [2]int{}, 7, 30},
		{"the challenger catches up", steady(0.1), steady(0.1).times(0.8, 0, 7), 10000, [2]int{}, 7, 8},
	} {
		p, rng := plan(t, "e", 0, 50_00, 50_00), rand.New(rand.NewPCG(8, 1))
		var warned, looks, named, namedAtEnd, namedWithout int
		for range *dayRuns {
			var history []api.TrialDay
			var before, after VariantResult
			var warns, names, namesWithout bool
			counts, yeses := make([]Count, 3), make([][2]uint64, 2*days)
			for day := range days {
				n := c.daily / (1 + day%7/5)
				var today [2]Count
				for i, truth := range []course{c.champion, c.challenger} {
					x := binomial(rng, n, max(truth(day), 1e-12))
					yeses[day+c.delay[i]][i] = x // noes come at once
					today[i] = Count{Samples: uint64(n) - x + yeses[day][i], Positives: yeses[day][i]}
					counts[1+i].Samples += today[i].Samples
					counts[1+i].Positives += today[i].Positives
				}
				history = slices.Insert(history, 0, trialDay(day, today[0], today[1]))
				before, after = checked(p, counts, history)
				warns, looks = warns || after.DaysWarning != nil, looks+count(after.DaysWarning != nil)
				if day >= c.breaks {
					names, namesWithout = names || after.Anytime.Conclusive, namesWithout || before.Anytime.Conclusive
				}
			}
			warned += count(warns)
			named, namedAtEnd, namedWithout = named+count(names), namedAtEnd+count(after.Anytime.Conclusive), namedWithout+count(namesWithout)
		}
		t.Logf("%-32s warned %4d, at %4.1f %% of the looks; verdict %4d, at the end %4d; without the check %4d", c.name, warned, 100*float64(looks)/float64(days**dayRuns), named, namedAtEnd, namedWithout)
		bad := namedAtEnd
		if c.breaks == healthy {
			bad = warned
		}
		if 100*bad > c.most**dayRuns {
			t.Errorf("%s: got %d of %d, want at most %d %%", c.name, bad, *dayRuns, c.most)
		}
	}
}

// Days have the excess too. One customer's outcomes neither raise a warning nor hide a loss.
func TestDaysWithAHeavyCustomer(t *testing.T) {
	const days, daily = 10, 1000
	for _, c := range []struct {
		name     string
		champion course
		heavy    int // the variant whose customer says no 2000 times on the last day
		want     bool
	}{
		{"better, in the challenger", steady(0.07), 1, false},
		{"better, in the champion", steady(0.07), 0, false},
		{"lost yeses", steady(0.1).times(0, 5, days), 0, true},
	} {
		p, rng, warned := plan(t, "e", 0, 50_00, 50_00), rand.New(rand.NewPCG(9, 1)), 0
		const runs = 20
		for range runs {
			tallies := []*Tally{{}, {}, {}}
			var history []api.TrialDay
			for day := range days {
				var today [2]Count
				add := func(variant int, customer uint64, positive bool) {
					tallies[1+variant].Add(customer, positive, 0, 0, 0)
					today[variant].Samples++
					today[variant].Positives += uint64(count(positive))
				}
				for range daily {
					add(0, rng.Uint64(), rng.Float64() < c.champion(day))
					add(1, rng.Uint64(), rng.Float64() < 0.1)
				}
				for range 2000 * count(day == days-1) {
					add(c.heavy, 1, false)
				}
				history = slices.Insert(history, 0, trialDay(day, today[0], today[1]))
			}
			_, v := checked(p, Counts(0, tallies...), history)
			warned += count(v.DaysWarning != nil)
		}
		if want := runs * count(c.want); warned != want {
			t.Errorf("%s: got %d warnings in %d experiments, want %d", c.name, warned, runs, want)
		}
	}
}

// A look on each of 14 days at experiments in which a variant lacks answers. The sale is on days 8 to 11.
// Its good days count only for the variant whose answers arrive.
func TestMissingDaysAgainstTheTruth(t *testing.T) {
	const days = 14
	all, sale := steady(1), steady(0.08).times(2.5, 7, 11)
	learns := course(func(day int) float64 { return min(0.06+0.02*float64(day), 0.25) })
	rises := course(func(day int) float64 { return 0.08 + 0.06*float64(day)/(days-1) })
	ramp := course(func(day int) float64 { return 0.1 + 0.8*float64(day)/(days-1) }) // as in an experiment of an earlier system
	type truth struct{ yes, no, arrive course }                                      // without no, everybody answers
	for _, c := range []struct {
		name                 string
		champion, challenger truth
		daily                int // decisions of both
		share                Percent
		wins                 bool
	}{
		{"equal, nothing is lost", truth{sale, nil, all}, truth{sale, nil, all}, 1000, 50_00, false},
		{"equal, the champion's sale is lost", truth{sale, nil, all.times(0, 7, 11)}, truth{sale, nil, all}, 1000, 50_00, false},
		{"equal, the challenger's sale is lost", truth{sale, nil, all}, truth{sale, nil, all.times(0, 7, 11)}, 1000, 50_00, false},
		{"the same, with a tenth of the traffic", truth{sale, nil, all}, truth{sale, nil, all.times(0, 7, 11)}, 3000, 10_00, false},
		{"equal, half of the sale is lost", truth{sale, nil, all.times(0.5, 7, 11)}, truth{sale, nil, all}, 4000, 50_00, false},
		{"equal, two sales are lost", truth{sale.times(2.5, 1, 3), nil, all.times(0, 7, 11).times(0, 1, 3)}, truth{sale.times(2.5, 1, 3), nil, all}, 2000, 50_00, false},
		{"equal, the share rises with the rate", truth{rises, nil, func(day int) float64 { return 1 - ramp(day) }}, truth{rises, nil, ramp}, 3000, 50_00, false},
		{"better, the champion's sale is lost", truth{sale, nil, all.times(0, 7, 11)}, truth{sale.times(1.5, 0, days), nil, all}, 1000, 50_00, true},
		{"better, its own first days are lost", truth{steady(0.08), nil, all}, truth{steady(0.16), nil, all.times(0, 0, 3)}, 1000, 50_00, true},
		{"better, half of the champion's are always lost", truth{sale, nil, steady(0.5)}, truth{sale.times(1.5, 0, days), nil, all}, 1000, 50_00, true},
		{"better, more answers by more yeses", truth{sale, steady(0.2), all}, truth{sale.times(1.5, 0, days), steady(0.2), all}, 1000, 50_00, true},
		{"learns, more answers by more yeses", truth{steady(0.08), steady(0.2), all}, truth{learns, steady(0.2), all}, 4000, 50_00, true},
	} {
		p, rng := plan(t, "e", 0, whole-c.share, c.share), rand.New(rand.NewPCG(8, 2))
		var warned, named, namedAtEnd, namedWithout int
		for range *dayRuns {
			var history []api.TrialDay
			var before, after VariantResult
			var warns, names, namesWithout bool
			counts := make([]Count, 3)
			for day := range days {
				var today [2]Count
				for i, v := range []truth{c.champion, c.challenger} {
					share := float64([]Percent{whole - c.share, c.share}[i]) / float64(whole)
					n := binomial(rng, c.daily, max(share*v.arrive(day), 1e-12))
					x := binomial(rng, int(n), v.yes(day))
					if v.no != nil {
						n = x + binomial(rng, int(n-x), v.no(day)/(1-v.yes(day)))
					}
					today[i] = Count{Samples: n, Positives: x}
					counts[1+i].Samples += n
					counts[1+i].Positives += x
				}
				history = slices.Insert(history, 0, trialDay(day, today[0], today[1]))
				before, after = checked(p, counts, history)
				warns, names, namesWithout = warns || after.DaysWarning != nil, names || after.Anytime.Conclusive, namesWithout || before.Anytime.Conclusive
			}
			warned, named, namedAtEnd, namedWithout = warned+count(warns), named+count(names), namedAtEnd+count(after.Anytime.Conclusive), namedWithout+count(namesWithout)
		}
		t.Logf("%-48s warned %4d; verdict %4d, at the end %4d; without the check %4d", c.name, warned, named, namedAtEnd, namedWithout)
		if c.wins && 100*namedAtEnd < 90**dayRuns || !c.wins && 100*named > 8**dayRuns {
			t.Errorf("%s: got a verdict in %d of %d, at the end in %d; want one: %v", c.name, named, *dayRuns, namedAtEnd, c.wins)
		}
	}
}

// The challenger has 20 % against 10 %. On the last days only a part of its answers arrives.
func TestAStoppedLeaderAgainstTheTruth(t *testing.T) {
	const runs, days, daily = 1000, 28, 160
	for _, c := range []struct {
		name        string
		arrive      course
		firstLook   int
		least, most int
	}{
		{"all, a look every day", steady(1), 0, 0, 2},
		{"always half, a look every day", steady(0.5), 0, 0, 2},
		{"none on three earlier days", steady(1).times(0, 10, 13), days - 1, 0, 2},
		{"none for a day", steady(1).times(0, days-1, days), days - 1, 990, runs},
		{"none for three days", steady(1).times(0, days-3, days), days - 1, 990, runs},
		{"a fifth for three days", steady(1).times(0.2, days-3, days), days - 1, 970, runs},
	} {
		p, rng, found := plan(t, "e", 0, 50_00, 50_00), rand.New(rand.NewPCG(5, 6)), 0
		for range runs {
			var history []api.TrialDay
			counts := make([]Count, 3)
			for day := range days {
				var today [2]Count
				for i, arrive := range []float64{1, c.arrive(day)} {
					n := binomial(rng, daily, max(arrive/2, 1e-12))
					today[i] = Count{Samples: n, Positives: binomial(rng, int(n), 0.1*float64(1+i))}
					counts[1+i].Samples += n
					counts[1+i].Positives += today[i].Positives
				}
				if history = slices.Insert(history, 0, trialDay(day, today[0], today[1])); day < c.firstLook {
					continue
				}
				if _, v := checked(p, counts, history); v.DaysWarning != nil && v.DaysWarning.Reason == api.DaysStopped && !v.Anytime.Conclusive {
					found++
					break
				}
			}
		}
		if t.Logf("%s: withheld in %d of %d", c.name, found, runs); found < c.least || found > c.most {
			t.Errorf("%s: want %d to %d", c.name, c.least, c.most)
		}
	}
}

// Two challengers are better than the champion. The days may still contradict their order.
func TestOrderOfWinnersAgainstTheTruth(t *testing.T) {
	const runs, days, daily = 200, 15, 1000
	for _, c := range []struct {
		name        string
		second      course // the first has 19 %
		least, most int    // runs in which none is promoted
	}{
		{"equal", steady(0.19), 0, 4},
		{"better", steady(0.23), 0, 4},
		{"a novelty ends", steady(0.3).times(0.13/0.3, 8, days), 196, runs},
		{"yeses get lost", steady(0.23).times(1e-9, 1, 5), 196, runs},
	} {
		p, rng, held := plan(t, "e", 0, 33_34, 33_33, 33_33), rand.New(rand.NewPCG(8, 2)), 0
		for range runs {
			var history []api.TrialDay
			counts := make([]Count, 4)
			for day := range days {
				d := api.TrialDay{Date: api.Date(day)}
				for i, truth := range []course{steady(0.08), steady(0.19), c.second} {
					yeses := binomial(rng, daily, truth(day))
					counts[1+i].Samples, counts[1+i].Positives = counts[1+i].Samples+daily, counts[1+i].Positives+yeses
					d.Variants = append(d.Variants, api.TrialFigures{Variant: p.Variants[1+i].Name, Samples: daily, Positives: yeses})
				}
				history = slices.Insert(history, 0, d)
			}
			r := p.Evaluate(counts)
			r.CheckDays(history)
			r.CheckOrder(history, days)
			held += count((&Definition{AutoPromote: true, Status: StatusActive}).Promote(&r, PromotionInput{StartedAt: 1, Now: 1}) == nil)
		}
		if t.Logf("%s: none is promoted in %d of %d", c.name, held, runs); held < c.least || held > c.most {
			t.Errorf("%s: want %d to %d", c.name, c.least, c.most)
		}
	}
}

func TestLastDaysAgainstTheTruth(t *testing.T) {
	const runs, days = 1000, 15
	for _, c := range []struct {
		name        string
		challenger  course
		firstLook   int
		least, most int
	}{
		{"equal, a look every day", steady(0.15), 0, 0, 15},
		{"behind, then ahead", steady(0.22).times(0.4, 0, 8), days - 1, 970, runs},
		{"ahead, then behind", steady(0.21).times(0.4, 8, days), days - 1, 970, runs},
	} {
		p, rng, found := plan(t, "e", 0, 50_00, 50_00), rand.New(rand.NewPCG(9, 1)), 0
		for range runs {
			var history []api.TrialDay
			counts := make([]Count, 3)
			for day := range days {
				var today [2]Count
				for i, rate := range []float64{0.15, c.challenger(day)} {
					today[i] = Count{Samples: 400, Positives: binomial(rng, 400, rate)}
					counts[1+i].Samples += today[i].Samples
					counts[1+i].Positives += today[i].Positives
				}
				history = slices.Insert(history, 0, trialDay(day, today[0], today[1]))
				if day < c.firstLook {
					continue
				}
				if _, v := checked(p, counts, history); v.LastDays != nil {
					found += count((v.LastDays.Rate-v.LastDays.ChampionRate)*(c.challenger(day)-0.15) >= 0)
					break
				}
			}
		}
		t.Logf("%s: %d of %d", c.name, found, runs)
		if found < c.least || found > c.most {
			t.Errorf("%s: %d of %d have lastDays, want %d to %d", c.name, found, runs, c.least, c.most)
		}
	}
}
