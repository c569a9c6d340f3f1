package offers

import (
	"math/rand/v2"
	"strconv"
	"testing"
	"unsafe"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Customers answer an offer within a week, on two channels. The true rate is 0.2; with tastes, a fifth
// of the customers have 0.8 and the others 0.05.
func TestIntervalsWhereCustomersReturn(t *testing.T) {
	const runs = 500
	for _, c := range []struct {
		name                string
		customers, most     int
		tastes, impressions bool
	}{
		{"once", 400, 1, true, false},
		{"up to 20 times, all the same", 100, 20, false, false},
		{"up to 2 times, with tastes", 300, 2, true, false},
		{"up to 20 times, with tastes", 100, 20, true, false},
		{"the same, impressions and no noes", 100, 20, true, true},
		{"20 customers", 20, 40, true, false},
	} {
		rng := rand.New(rand.NewPCG(7, 1))
		var covered, independent, wider float64
		for range runs {
			s := New()
			for range c.customers {
				o, rate := decision.Outcome{OfferID: "o", CustomerID: strconv.FormatUint(rng.Uint64(), 36)}, 0.2
				if c.tastes {
					rate = []float64{0.8, 0.05, 0.05, 0.05, 0.05}[rng.IntN(5)]
				}
				for range 1 + rng.IntN(c.most) {
					o.At, o.ChannelID = int64(start)-rng.Int64N(7)*dayMs, []string{"web", "mail"}[rng.IntN(2)]
					if o.Class = decision.Negative; c.impressions {
						o.Class = decision.Neutral
					}
					if rng.Float64() < rate {
						o.Class = decision.Positive
					}
					s.Record("t", &o, c.impressions, start, Level)
				}
			}
			r := s.Report("t", Query{Days: 7}, start)
			f, later := r.Offers[0].Figures, s.Report("t", Query{Days: 7}, start+7*dayMs)
			if r.Total.CILower != f.CILower || later.Previous.CILower != f.CILower || later.Offers[0].Previous.CILower != f.CILower {
				t.Fatalf("%s: the same outcomes have different intervals: %+v, %+v", c.name, r, later)
			}
			plain := f
			plain.finish(1)
			if f.CILower <= 0.2 && 0.2 <= f.CIUpper {
				covered += 100.0 / runs
			}
			if plain.CILower <= 0.2 && 0.2 <= plain.CIUpper {
				independent += 100.0 / runs
			}
			wider += (f.CIUpper - f.CILower) / (plain.CIUpper - plain.CILower) / runs
		}
		t.Logf("%s: covered in %.1f %%, as independent outcomes in %.1f %%; %.2f times as wide", c.name, covered, independent, wider)
		if least := map[bool]float64{false: 92, true: 90}[c.customers < groupCount]; covered < least || covered > 99 {
			t.Errorf("%s: want about 95 %%", c.name)
		}
	}
}

func TestOneCustomerIsOneAnswer(t *testing.T) {
	s := New()
	o := decision.Outcome{OfferID: "o", CustomerID: "c", Class: decision.Positive, At: int64(start)}
	for range 500 {
		s.Record("t", &o, false, start, Level)
	}
	if r := s.Report("t", Query{Days: 7}, start); r.Offers[0].CILower > 0.21 || r.Days[0].CILower > 0.21 {
		t.Errorf("got %+v and the day %+v, want the interval of one yes", r.Offers[0], r.Days[0])
	}
}

// Groups stay within their bound, and go with their days and series. A capture does not change.
func TestGroupsAreBoundedAndRestored(t *testing.T) {
	rng, s, now := rand.New(rand.NewPCG(7, 2)), New(), start
	s.maxSeries, s.maxDays, s.maxGrouped = 16, 200, 40
	capture, form := s.Capture(), s.Capture().Append(nil)
	for step := range 3000 {
		now += decision.Time(rng.Int64N(dayMs / 10))
		o := decision.Outcome{
			OfferID: strconv.Itoa(rng.IntN(8 + step/200)), CustomerID: strconv.Itoa(rng.IntN(50)), Class: decision.Positive, At: int64(now) - rng.Int64N(3*dayMs),
		}
		if s.Record("t", &o, false, now, Level); step%7 == 0 {
			s.Undo("t", &o, false, Level)
		}
		if step%20 > 0 {
			continue
		}
		if string(capture.Append(nil)) != string(form) {
			t.Fatalf("step %d: a capture changed", step)
		}
		capture = s.Capture()
		form = capture.Append(nil)
		restored, err := Restore(string(form))
		if err != nil || string(restored.Digest(nil)) != string(s.Digest(nil)) || string(restored.Capture().Append(nil)) != string(form) {
			t.Fatalf("step %d: a restored store is another one: %v", step, err)
		}
		if got := s.tenants["t"].grouped; got > s.maxGrouped || got != restored.tenants["t"].grouped {
			t.Fatalf("step %d: %d days with groups, %d restored, want at most %d", step, got, restored.tenants["t"].grouped, s.maxGrouped)
		}
	}
}

// Older builds have the same state, and can read it.
func TestNoGroupsBelowTheLevel(t *testing.T) {
	s := New()
	s.Record("t", &decision.Outcome{OfferID: "o", CustomerID: "c", Class: decision.Positive, At: int64(start)}, false, start, Level-1)
	if form := s.Capture().Append(nil); form[0] != version || s.tenants["t"].grouped != 0 {
		t.Errorf("got the form %x, want one without groups", form)
	}
}

func TestGroupsCountForTheTenantsMemory(t *testing.T) {
	bytes := func(level uint8) int {
		s := New()
		s.Record("t", &decision.Outcome{OfferID: "o", CustomerID: "c", Class: decision.Positive, At: int64(start)}, false, start, level)
		return s.Bytes("t")
	}
	if got, want := bytes(Level)-bytes(Level-1), int(unsafe.Sizeof(groupedDay{})); got < want {
		t.Errorf("the groups of a day count for %d bytes, want at least %d", got, want)
	}
}
