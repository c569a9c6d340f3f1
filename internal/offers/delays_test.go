package offers

import (
	"bytes"
	"encoding/json"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// campaign is an offer with its true rate, the mean delay of its yeses in hours, and its impressions by hours ago.
type campaign struct {
	rate, delay float64
	volume      func(ago int) int
}

func steady(int) int { return 12 }

func since(hours, volume int) func(int) int {
	return func(ago int) int {
		if ago < hours {
			return volume
		}
		return steady(ago)
	}
}

func newSince(hours, volume int) func(int) int {
	return func(ago int) int {
		if ago < hours {
			return volume
		}
		return 0
	}
}

var impression = []decision.OutcomeKind{{Type: "impression"}}

func weekly(hour int) func(int) int {
	return func(ago int) int {
		if ago%168 == hour {
			return 1500
		}
		return 0
	}
}

// play counts three weeks that end now. The offers are named by their places.
func play(rng *rand.Rand, now decision.Time, byContact bool, all []campaign) *Store {
	s := New()
	for i, c := range all {
		for ago := range 21 * hours {
			for range c.volume(ago) {
				at := int64(now) - int64((float64(ago)+rng.Float64())*float64(hour))
				o := decision.Outcome{OfferID: strconv.Itoa(i), CustomerID: strconv.Itoa(rng.Int()), At: at, ByContact: byContact}
				s.Record("t", &o, true, now, LevelDelays)
				o.Class, o.Before, o.Earlier = decision.Positive, decision.Summary{Impressions: 1, LastContactAt: at}, impression
				if o.At += int64(c.delay * rng.ExpFloat64() * float64(hour)); rng.Float64() < c.rate && o.At <= int64(now) {
					s.Record("t", &o, false, now, LevelDelays)
				}
			}
		}
	}
	return s
}

// The figures in docs/monitoring.md are those of WEEKS=100.
func TestRatesDoNotDependOnVolumeOrDelay(t *testing.T) {
	runs, err := strconv.Atoi(os.Getenv("WEEKS"))
	if err != nil {
		runs = 10
	}
	names := []string{"steady", "cut to a tenth", "pushed fivefold", "weekly mailing", "without delay", "new and without delay"}
	all := []campaign{{0.1, 36, steady}, {0.08, 36, since(144, 1)}, {0.13, 36, since(36, 60)}, {0.1, 36, weekly(30)}, {0.1, 0, steady}, {0.1, 0, newSince(12, 100)}}
	rng := rand.New(rand.NewPCG(5, 1))
	for _, byContact := range []bool{true, false} {
		mean, covered := make([]float64, len(all)), make([]float64, len(all))
		for range runs {
			now := start + decision.Time(rng.IntN(dayMs))
			for i, o := range play(rng, now, byContact, all).Report("t", Query{Days: 7, Order: ByName}, now).Offers {
				if mean[i] += *o.Rate / float64(runs); o.CILower <= all[i].rate && all[i].rate <= o.CIUpper {
					covered[i] += 100 / float64(runs)
				}
			}
		}
		for i, c := range all {
			t.Logf("by contact %v, %s: %.4f for %g, covered in %.1f %%", byContact, names[i], mean[i], c.rate, covered[i])
			if byContact && (math.Abs(mean[i]/c.rate-1) > 0.15 || covered[i] < 75) {
				t.Errorf("%s: want the true rate", names[i])
			}
		}
	}
}

func TestTheTimeOfAContact(t *testing.T) {
	const at, last, decided = start, start - dayMs, start - 2*dayMs
	before := func(impressions, positives uint32, at decision.Time) decision.Summary {
		return decision.Summary{Impressions: impressions, Positives: positives, LastContactAt: int64(at)}
	}
	for name, c := range map[string]struct {
		decision.Outcome
		want decision.Time
	}{
		"its decision had one":          {decision.Outcome{Before: before(2, 2, last), Earlier: impression}, last},
		"another decision had one":      {decision.Outcome{Before: before(1, 0, last)}, at},
		"an anonymous customer":         {decision.Outcome{Joined: true, Decided: decided, Earlier: impression}, decided},
		"it is too old":                 {decision.Outcome{Before: before(1, 0, at-maxDelay-1), Earlier: impression}, at},
		"an import brought a later one": {decision.Outcome{Before: before(1, 0, at+1), Earlier: impression}, at},
	} {
		c.Class, c.At, c.ByContact = decision.Positive, int64(at), true
		if got := contactAt(&c.Outcome, false); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

// Whatever earlier delays say, only an impression without an answer can still become a yes.
func TestAnsweredImpressionsBoundTheRate(t *testing.T) {
	for responses, want := range map[uint64]uint64{400: 0, 360: 200, 40: 300} {
		if got := (tally{impressions: 400, responses: responses, positives: 40, awaited: 300}).waits(); got != want {
			t.Errorf("40 yeses and %d responses of 400: %d are awaited, want %d", responses, got, want)
		}
	}
}

func TestDelaysAreRestoredAndUndone(t *testing.T) {
	s := play(rand.New(rand.NewPCG(1, 2)), start, true, []campaign{{0.2, 36, steady}})
	restored, err := Restore(string(s.Capture().Append(nil)))
	if err != nil {
		t.Fatal(err)
	}
	yes := decision.Outcome{OfferID: "0", CustomerID: "c", Class: decision.Positive, At: int64(start), ByContact: true, Earlier: impression, Before: decision.Summary{Impressions: 1, LastContactAt: int64(start - dayMs)}}
	s.Record("t", &yes, false, start, LevelDelays)
	s.Undo("t", &yes, false, LevelDelays)
	got, _ := json.Marshal(restored.Report("t", Query{Days: 7}, start))
	want, _ := json.Marshal(s.Report("t", Query{Days: 7}, start))
	if !bytes.Equal(got, want) || !bytes.Contains(got, []byte("awaited")) || !bytes.Equal(restored.Digest(nil), s.Digest(nil)) {
		t.Errorf("got %s, want %s and the same digest", got, want)
	}
}
