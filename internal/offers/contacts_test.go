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
