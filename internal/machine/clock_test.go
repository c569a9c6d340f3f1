package machine

import (
	"fmt"
	"math"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/labels"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/part/loss"
)

const oneDay = decision.Time(24 * 60 * 60 * 1000)

// clockCase is a tenant with every part that knows the time.
type clockCase struct {
	*logless
	sent int
}

func newClockCase(t *testing.T, level uint8) *clockCase {
	c := &clockCase{logless: atLevel(t, level)}
	c.succeed(command.KindCreateKey, "t1", command.CreateKey{Key: catalogue.Key{ID: "key_1", Name: "k", Role: "admin"}}) // of the scripts
	c.create("m", decision.EpsilonGreedy, "family", `"f"`, "status", `"active"`, "learningConfig", `{"adaptive":"blend"}`)
	c.create("fades", decision.EpsilonGreedy, "family", `"f"`, "status", `"active"`, "learningConfig", `{"adaptive":"blend","evidenceHalfLifeDays":7}`)
	c.run(`24 t1 {"id":"x","definition":{"key":"x","name":"x","status":"active","championModelId":"m","trafficSplit":{"championPct":50},"challengers":[{"modelId":"fades","trafficPct":50}]}}`)
	c.run(`40 t1 {"id":"o","modelId":"om","definition":{"name":"page","model_type":"mab","training_data_config":{"design_factors":[{"name":"a","dtype":"bool","levels":[false,true]},{"name":"b","dtype":"bool","levels":[false,true]}],"reward":{"name":"signup","type":"bool"},"attribution":{"type":"last_touch","conversion_window_hours":24}}}}`)
	c.run(`34 t1 {"id":"hook","fields":{"url":"https://shop.example/hook","eventTypes":["*"],"secret":"plain:s"}}`)
	c.run(`32 t1 {"changes":[{"id":"alert","model":"m","opens":{"modelId":"m","rule":"predictorPsi","field":"x"}}]}`)
	return c
}

// run applies a line as testdata/replay.txt has them.
func (c *clockCase) run(line string) {
	c.t.Helper()
	if err, failed := c.apply(c.scripted(line, int(c.index)))[0].(error); failed {
		c.t.Fatalf("%.40s: %v", line, err)
	}
}

// click is the outcome of the n-th decision.
func (c *clockCase) click(n int, at decision.Time) OutcomeInput {
	o := outcome("click", fmt.Sprint("c", n), "gold")
	o.DecisionID, o.Family, o.At = fmt.Sprint("d", n), "f", int64(at)
	o.ModelID = c.m.Directory.Experiment("x").Plan.Assign(o.CustomerID, o.At).Variant.ModelID
	o.IdempotencyKey = o.DecisionID
	return o
}

// serve sends so many of everything, dated by a node's clock.
func (c *clockCase) serve(n int, at decision.Time) {
	for range n {
		c.sent++
		c.apply(recordCommand(c.click(c.sent, at)))
		c.run(fmt.Sprint("events t1 v", c.sent))
		c.succeed(command.KindObserve, "", command.ServedScores{Deltas: []monitor.Delta{{
			Tenant: "t1", Model: "m", Day: int32(decision.DateOf(at)), Scores: monitor.Counts{{1, 1}}, Arms: []monitor.ArmCount{{OfferID: "gold", Chosen: 1}},
		}}})
	}
}

func (l *logless) restart() {
	l.t.Helper()
	before := l.digest().Sum()
	if err := l.m.Restore(l.snapshotOf()); err != nil {
		l.t.Fatal(err)
	}
	if after := l.digest().Sum(); after != before {
		l.t.Errorf("got the digest %s after a restart, want %s", after, before)
	}
}

func (c *clockCase) evidence(model string) int {
	return int(math.Round(c.m.Directory.Models().Get(model).Actor.Published().Evidence.Rows(evidence.ScopeGlobal, int64(c.now()))[0].Evidence))
}

func count(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// The log's time is wrong by a year for some entries, and returns. There are 10 of everything before, 1 with
// the wrong date, 4 with the right one before the log follows, and 20 afterwards.
func TestEveryPartOutlastsAWrongClock(t *testing.T) {
	const rightDates, all = 34, 35
	for name, step := range map[string]decision.Time{"ahead": 366 * oneDay, "behind": -366 * oneDay} {
		t.Run(name, func(t *testing.T) {
			c := newClockCase(t, command.Level)
			c.serve(10, c.now())
			audited, events := c.m.Catalogue.AuditChain("t1").Length, c.m.Events.View("t1")
			c.steps = step
			c.serve(1, c.now())
			c.run(`31 t1 {"id":"m","drifts":[]}`)
			c.run(`35 t1 {"id":"hook","fields":{"description":"audited"}}`)
			c.restart()
			c.serve(4, c.now()-step)
			c.steps = 0
			c.serve(10, c.now())
			c.restart()
			c.serve(10, c.now())

			now, life, first := c.now(), c.m.Monitor.Life("t1", "m"), c.click(1, c.now())
			today := decision.DateOf(now)
			var byDay, samples, arms, remembered int
			for _, d := range c.m.Trials.Trial("t1", "x") {
				for _, v := range d.Variants {
					byDay += int(v.Samples) * count(d.Date == today)
				}
			}
			_, results, _ := c.m.Catalogue.Results("t1", "x", now)
			for _, v := range results.Variants {
				samples += int(v.Samples)
			}
			for _, d := range life.Days {
				if d.Date == today && len(d.Arms) > 0 {
					arms = int(d.Arms[0].Chosen)
				}
			}
			for n := range c.sent {
				o := c.click(n+1, now)
				remembered += count(c.m.Labels.First(c.m.tenants["t1"].Ordinal, &o.Outcome) != 0)
			}
			observed, _ := c.m.Directory.Optimizations()["o"].Actor.Observations(t.Context())
			view := c.m.Events.View("t1")
			_, whole := view.After(events.Last())
			ahead := count(step > 0)
			for _, p := range []struct {
				part      string
				got, want int
			}{
				{"offers", int(c.m.Offers.Report("t1", offers.Query{Days: 28}, now).Total.Responses), rightDates},
				{"days of the experiment", byDay, rightDates},
				{"samples of the experiment", samples, rightDates + ahead}, // a year ago it had not begun
				{"monitoring: responses", int(life.Line(14, now).Responses + c.m.Monitor.Life("t1", "fades").Line(14, now).Responses), rightDates},
				{"monitoring: scores", int(life.Line(14, now).Served), rightDates},
				{"monitoring: arms", arms, rightDates},
				{"monitoring: times in the future", count(life.LastResponse > now) + count(life.DriftsAt > now) + count(life.ReferenceTo > today), 0},
				{"alerts", len(life.Open), 1},
				{"labels", remembered, all},
				{"evidence", c.evidence("m"), all},
				// A half-life takes a step forward for time that has passed: the 10 and the 4 have faded.
				{"evidence with a half-life", c.evidence("fades"), 21*ahead + all*(1-ahead)},
				{"optimization", int(observed.Seen), all},
				{"history", int(c.m.History.Count(c.m.tenants["t1"].Ordinal)), all},
				{"idempotency keys", count(c.apply(recordCommand(first))[0].([]OutcomeResult)[0].Duplicate), 1},
				{"audit entries", int(c.m.Catalogue.AuditChain("t1").Length - c.m.Catalogue.AuditChain("t1").Dropped), int(audited) + 1},
				{"events for webhooks", count(whole), 1},
			} {
				if p.got != p.want {
					t.Errorf("%s: got %d, want %d", p.part, p.got, p.want)
				}
			}
		})
	}
}

// A node that crashed and starts with a clock ahead reports its loss at that time.
func TestALossAtAWrongTimeStopsNoExperiment(t *testing.T) {
	c := newClockCase(t, command.Level)
	c.steps = 366 * oneDay
	c.succeed(loss.KindAbsence, "", loss.Absence{ExperimentID: "x", Since: c.now()})
	c.steps = 0
	c.serve(10, c.now())
	if _, r, _ := c.m.Catalogue.Results("t1", "x", c.now()); r.Variants[0].Samples+r.Variants[1].Samples != 10 {
		t.Errorf("got %+v, want 10 samples", r.Variants)
	}
}

// Level 15 loses the figures, as its builds do. Level 16 counts again.
func TestOffersCountAgainAfterTheUpgrade(t *testing.T) {
	c := newClockCase(t, 15)
	responses := func() uint64 { return c.m.Offers.Report("t1", offers.Query{Days: 28}, c.now()).Total.Responses }
	for _, c.steps = range []decision.Time{0, 366 * oneDay, 0} {
		c.serve(3, c.now())
	}
	if got := responses(); got != 0 {
		t.Errorf("got %d responses at level 15, want 0", got)
	}
	settings := c.m.Catalogue.Settings()
	settings.Level = 16
	c.succeed(command.KindSetSettings, "", command.SetSettings{Settings: settings})
	if c.serve(5, c.now()); responses() != 5 {
		t.Errorf("got %d responses at level 16, want 5", responses())
	}
}

// Time that does pass ends what is stored, also what has a wrong date.
func TestPartsForgetAfterAWrongClock(t *testing.T) {
	c := newClockCase(t, command.Level)
	c.steps = 366 * oneDay
	c.serve(1, c.now())
	c.steps = 0
	for range 200 {
		c.later += oneDay
		c.serve(1, c.now())
	}
	life, withArms := c.m.Monitor.Life("t1", "m"), 0
	for _, d := range life.Days {
		withArms += count(len(d.Arms) > 0)
	}
	const spare = 2 // a day more than reports need, and the one in the future
	got := [...]int{len(c.m.Trials.Trial("t1", "x")), len(life.Days), withArms, int(c.m.Labels.Stats().Decisions)}
	if want := [...]int{2*offers.MaxDays + spare, monitor.KeptDays + spare, monitor.ArmDays + spare, int(labels.Lifetime / oneDay)}; got != want {
		t.Errorf("got %v days of the experiment, days of the monitoring, days with arms and decisions, want %v", got, want)
	}
}
