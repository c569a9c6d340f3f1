package offers

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// An offer has 100 yeses of 1000 contacts, however its channels report them.
func TestEachContactCountsOnce(t *testing.T) {
	type reported struct {
		channel                  string
		impressions, yeses, noes int
	}
	for name, channels := range map[string][]reported{
		"only one channel has impressions":  {{"web", 500, 50, 0}, {"call", 0, 50, 450}},
		"the other has a few":               {{"web", 500, 50, 5}, {"call", 20, 50, 450}},
		"yeses in another channel":          {{"mail", 1000, 0, 0}, {"web", 0, 100, 0}},
		"answers without a channel":         {{"web", 1000, 0, 0}, {"", 0, 100, 900}},
		"impressions without a channel":     {{"", 1000, 0, 0}, {"web", 0, 100, 900}},
		"yeses without a channel, and more": {{"web", 500, 0, 0}, {"", 0, 50, 0}, {"call", 0, 50, 450}},
	} {
		s := New()
		for _, c := range channels {
			for class, n := range map[decision.Classification]int{decision.Neutral: c.impressions, decision.Positive: c.yeses, decision.Negative: c.noes} {
				for range n { // answers need not have the category of their impressions
					s.Record("t", outcome("a", strconv.Itoa(int(class)), c.channel, "x", class, start), class == decision.Neutral, start, Level)
				}
			}
		}
		r, later := s.Report("t", Query{Days: 7}, start), s.Report("t", Query{Days: 7}, start+7*dayMs)
		for of, f := range map[string]Figures{"total": r.Total, "day": r.Days[0].Figures, "offer": r.Offers[0].Figures, "previous": later.Previous, "offer's previous": later.Offers[0].Previous} {
			if *f.Rate != 0.1 {
				t.Errorf("%s: %s: got a rate of %g, want 0.1", name, of, *f.Rate)
			}
		}
		if r.Detail(r.Offers); r.Offers[0].Days[0].Contacts != 1000 {
			t.Errorf("%s: got the offer's day %+v, want 1000 contacts", name, r.Offers[0].Days[0])
		}
	}
}

// The web reports impressions and yeses, the call centre yeses and noes. The true rate is 0.2, as in
// TestIntervalsWhereCustomersReturn.
func TestIntervalsWhereChannelsReportDifferently(t *testing.T) {
	const runs = 500
	rng, covered := rand.New(rand.NewPCG(7, 3)), 0.0
	for range runs {
		s := New()
		for range 100 {
			o := decision.Outcome{OfferID: "o", CustomerID: strconv.FormatUint(rng.Uint64(), 36), ChannelID: []string{"web", "call"}[rng.IntN(2)], At: int64(start)}
			rate, web := []float64{0.8, 0.05, 0.05, 0.05, 0.05}[rng.IntN(5)], o.ChannelID == "web"
			for range 1 + rng.IntN(20) {
				if o.Class = decision.Negative; web {
					o.Class = decision.Neutral
				}
				if rng.Float64() < rate {
					o.Class = decision.Positive
				}
				s.Record("t", &o, web, start, Level)
			}
		}
		if f := s.Report("t", Query{Days: 7}, start).Total; f.CILower <= 0.2 && 0.2 <= f.CIUpper {
			covered += 100.0 / runs
		}
	}
	if t.Logf("covered in %.1f %%", covered); math.Abs(covered-95) > 3 {
		t.Error("want about 95 %")
	}
}

// Two offers have 100 contacts a day for a week, 10 with a yes. On some days the client reports impressions
// and yeses, on others yeses and noes.
func TestAClientChangesHowItReports(t *testing.T) {
	type reporting int
	const (
		impressions     reporting = iota
		answers                   // without impressions
		answersLater              // impressions, and yeses and noes a day later, all without an id
		impressionsLast           // yeses and noes, then a file with their impressions
	)
	for name, of := range map[string]func(offer string, daysAgo int) reporting{
		"to answers":     func(_ string, ago int) reporting { return []reporting{answers, impressions}[min(ago/3, 1)] },
		"to impressions": func(_ string, ago int) reporting { return []reporting{impressions, answers}[min(ago/3, 1)] },
		"one offer": func(offer string, ago int) reporting {
			return map[bool]reporting{true: answers}[offer == "a" && ago < 3]
		},
		"late answers":        func(_ string, ago int) reporting { return map[bool]reporting{true: answersLater}[ago%2 == 1] },
		"impressions at last": func(string, int) reporting { return impressionsLast },
	} {
		for _, channel := range []string{"web", ""} {
			s := New()
			for ago := range 7 {
				for i := range 200 {
					offer, class := string(rune('a'+i%2)), decision.Negative
					if i < 20 {
						class = decision.Positive
					}
					how, at := of(offer, ago), start-decision.Time(ago)*dayMs
					if how == answersLater {
						at -= dayMs // so the day of its answers has no impressions
					}
					seen, answer := outcome(offer, "", channel, "impression", decision.Neutral, at), outcome(offer, "", channel, "x", class, at)
					seen.CustomerID = strconv.Itoa(ago*1000 + i)
					answer.CustomerID = seen.CustomerID
					switch how {
					case answersLater:
						answer.At += int64(dayMs)
						fallthrough
					case impressions:
						answer.Before.Impressions = 1
					}
					if how != answers {
						s.Record("t", seen, true, start, levelUnshown)
					}
					if how != impressions || class == decision.Positive {
						s.Record("t", answer, false, start, levelUnshown)
					}
				}
			}
			r, later := s.Report("t", Query{Days: 7}, start), s.Report("t", Query{Days: 7}, start+7*dayMs)
			r.Detail(r.Offers)
			got := [...]uint64{r.Total.Contacts, later.Previous.Contacts, r.Channels[0].Contacts, 2 * r.Offers[0].Contacts, 2 * r.Offers[1].Contacts}
			if got != [...]uint64{1400, 1400, 1400, 1400, 1400} || r.Total.DesignEffect > 1 {
				t.Errorf("%s, channel %q: got %d contacts and a design effect of %g, want 1400 and 1", name, channel, got, r.Total.DesignEffect)
			}
		}
	}
}
