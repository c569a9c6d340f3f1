package monitor

import (
	"cmp"
	"flag"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

var calibrationRuns = flag.Int("calibration-runs", 1, "runs of each simulated market; docs/statistics.md has those of 200")

const (
	hourMs     = dayMs / 24
	marketDays = 30
	changeDay  = 14 // on which the truth changes, at a random hour
)

// market is simulated hour by hour, through a recorder and a store. The model's scores are true on
// average until the change.
type market struct {
	name      string
	rate      float64 // 0: 0.27
	aDay      float64 // decisions; 0: 600
	traffic   func(hour int) float64
	season    func(hour int) float64 // of the rate; the model does not know it
	customers int                    // who return, each with a rate of 0 to 2 times the score; 0: all are new
	window    int                    // of rewards, in hours; 0: no silence, refusals come at once
	delay     float64                // of a yes, mean hours
	nightly   bool                   // yeses come at 2:00
	page      int                    // further offers that are shown; a yes to any is the label
	places    int                    // of the recorder; 0: enough
	change    float64                // factor of the rate, for changeFor days; 0: none
	changeFor int
}

// run returns the hours after the change at which the alert opened and closed.
func (m market) run(seed uint64) (opened, closed []int) {
	rng := rand.New(rand.NewPCG(seed, 1))
	store, recorder := NewStore(), NewRecorder(cmp.Or(m.places, 1<<16), max(DefaultWindow, int64(m.window)*int64(hourMs)))
	track, midnight := recorder.Track("t", "t", "m"), DateOf(noon).Start()
	change := changeDay*24 + rng.IntN(24)
	tastes := make([]float64, m.customers)
	for i := range tastes {
		tastes[i] = 2 * rng.Float64()
	}
	type answer struct {
		id        string
		decided   decision.Time
		yes, late bool
	}
	due, made := map[int][]answer{}, 0
	for hour := range marketDays * 24 {
		now := midnight + decision.Time(hour)*hourMs
		decisions, truth := cmp.Or(m.aDay, 600)/24, 1.0
		if m.traffic != nil {
			decisions *= m.traffic(hour)
		}
		if m.season != nil {
			truth = m.season(hour)
		}
		if m.change > 0 && hour >= change && hour < change+24*cmp.Or(m.changeFor, marketDays) {
			truth *= m.change
		}
		for range int(decisions + rng.Float64()) {
			made++
			a, score := answer{id: strconv.Itoa(made), decided: now}, cmp.Or(m.rate, 0.27)*(0.5+rng.Float64())
			track.Serve(track.Subject(a.id, ""), now, "o", score, 0)
			p := score * truth
			if m.customers > 0 {
				u := rng.Float64()
				p *= tastes[int(u*u*float64(m.customers))] // some come far more often
			}
			for range m.page + 1 {
				a.yes = a.yes || rng.Float64() < p
			}
			after := int(rng.ExpFloat64() * m.delay)
			if m.nightly {
				after = 26 - hour%24
			}
			if a.yes {
				a.late = m.window > 0 && after >= m.window
				due[hour+after] = append(due[hour+after], a)
			}
			if !a.yes || a.late {
				due[hour+m.window] = append(due[hour+m.window], answer{id: a.id, decided: now})
			}
		}
		for _, a := range due[hour] {
			if a.late {
				store.Late("t", "m", now)
				continue
			}
			store.Respond("t", "m", now, now, a.yes, false)
			o := decision.Outcome{DecisionID: a.id, ModelID: "m", OfferID: "o", At: int64(now), Joined: true, Decided: a.decided}
			recorder.Join("t", &o, decision.Time(m.window)*hourMs, func(string) (bool, bool) { return a.yes, true })
		}
		delete(due, hour)
		for _, d := range recorder.Take(now) {
			if err := store.Add(&d, now); err != nil {
				panic(err)
			}
		}
		if life := store.lives["t"]["m"]; life != nil {
			opens, over := life.Changes(life.WithCalibration(nil, "m", now))
			if len(opens) > 0 {
				store.Open("t", "a", opens[0], now)
				opened = append(opened, hour-change)
			} else if len(over) > 0 {
				store.Close("t", "m", "a", ReasonGood, now)
				closed = append(closed, hour-change)
			}
		}
	}
	return opened, closed
}

// between is one value in the hours from one to another, and another outside.
func between(from, to int, inside, outside float64) func(int) float64 {
	return func(hour int) float64 {
		if hour >= from && hour < to {
			return inside
		}
		return outside
	}
}

func every(hours int, f func(int) float64) func(int) float64 {
	return func(hour int) float64 { return f(hour % hours) }
}

func TestACalibratedModelHasNoAlert(t *testing.T) {
	const late = 20*24 + 22 // in the evening
	for _, m := range []market{
		{name: "steady", window: 1},
		{name: "30 decisions a day", window: 1, aDay: 30},
		{name: "a rate of 2 %", window: 1, rate: 0.02, aDay: 1000},
		{name: "200 customers return", window: 1, customers: 200},
		{name: "30 customers return", window: 1, customers: 30},
		{name: "a window of a day", window: 24, delay: 3},
		{name: "a window of a week, and traffic ends", window: 168, delay: 12, traffic: between(0, late, 1, 0)},
		{name: "traffic starts", window: 24, delay: 3, traffic: between(0, late, 0, 4)},
		{name: "traffic grows, and the table is sampled", window: 24, delay: 3, places: 1 << 10, traffic: between(0, late+5*24, 0.5, 15)},
		{name: "a campaign each week", window: 24, delay: 3, traffic: every(168, between(22, 23, 150, 0.1))},
		{name: "no silence, slow yeses, traffic starts", delay: 12, traffic: between(0, late, 0, 4)},
		{name: "no silence, yeses after the monitor's window", delay: 40},
		{name: "no silence, yeses in a nightly batch", nightly: true},
		{name: "most yeses after the reward window", window: 1, delay: 4},
		{name: "half the rate at weekends", window: 1, season: every(168, between(0, 48, 0.583, 1.167))},
		{name: "pages of four offers", window: 1, page: 3, rate: 0.1},
		{name: "pages of two offers", window: 1, page: 1, rate: 0.1},
		{name: "the rate falls by a quarter", window: 1, change: 0.75},
	} {
		alarms := 0
		for seed := range *calibrationRuns {
			if opened, _ := m.run(uint64(seed)); len(opened) > 0 {
				alarms++
			}
		}
		t.Logf("%s: %d alarms in %d runs of %d days", m.name, alarms, *calibrationRuns, marketDays)
		if alarms > *calibrationRuns/50 {
			t.Errorf("%s: got an alert in %d of %d runs, want 2 %% at most", m.name, alarms, *calibrationRuns)
		}
	}
}

func TestAModelThatIsFarOffHasAnAlert(t *testing.T) {
	const fall = 7.0 / 27
	for _, c := range []struct {
		market
		days int // until it opens, at most
	}{
		{market{name: "27 to 7 %", window: 1, change: fall}, 3},
		{market{name: "27 to 7 % for 5 days", window: 1, change: fall, changeFor: 5}, 3},
		{market{name: "27 to 7 %, 200 customers return", window: 1, change: fall, customers: 200}, 3},
		{market{name: "27 to 7 %, no silence", delay: 3, change: fall}, 3},
		{market{name: "27 to 7 %, a window of a week", window: 168, delay: 12, change: fall}, 11},
		{market{name: "27 to 7 %, 100 decisions a day", window: 1, change: fall, aDay: 100}, 10},
		{market{name: "27 to 11 %", window: 1, change: 11.0 / 27}, 6},
		{market{name: "7 to 27 %", window: 1, rate: 0.07, change: 1 / fall}, 3},
	} {
		found, again, hours, closing := 0, 0, 0, 0
		for seed := range *calibrationRuns {
			opened, closed := c.run(uint64(seed))
			if len(opened) > 0 && opened[0] >= 0 && opened[0] <= 24*c.days {
				found, hours = found+1, hours+opened[0]
			}
			again += max(len(opened)-1, 0)
			if c.changeFor == 0 {
				continue
			}
			if len(closed) == 0 || closed[0] < 24*c.changeFor || closed[0] > 24*(c.changeFor+2) {
				t.Errorf("%s: closed after %v hours, want within 2 days of the end", c.name, closed)
			} else {
				closing += closed[0] - 24*c.changeFor
			}
		}
		t.Logf("%s: found in %d of %d runs, after %d hours on average; closed %d hours after the end; opened again %d times",
			c.name, found, *calibrationRuns, hours/max(found, 1), closing / *calibrationRuns, again)
		if found*100 < *calibrationRuns*95 || again > *calibrationRuns/20 {
			t.Errorf("%s: got an alert within %d days in %d of %d runs, and %d further ones; want one in each", c.name, c.days, found, *calibrationRuns, again)
		}
	}
}
