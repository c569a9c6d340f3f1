package monitor

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

// spread adds n scores in each of the bins from one to another, of a kind.
func spread(from, to int, n uint32) (c Counts) {
	for bin := from; bin < to; bin++ {
		c = append(c, [2]uint32{uint32(bin), n})
	}
	return c
}

// week fills days with the same delta.
func week(b *Store, from, days int, d Delta) {
	for i := range days {
		now := noon + decision.Time(from+i)*dayMs
		d.Tenant, d.Model, d.Day = "t", "m", int32(DateOf(now))
		if err := b.Add(&d, now); err != nil {
			panic(err)
		}
	}
}

func TestAlerts(t *testing.T) {
	good := Delta{
		Scores: spread(0, 100, 20), Positives: spread(50, 100, 2), Negatives: spread(0, 90, 2), LogLoss: 1,
		Responses: 280, ResponsePositives: 100,
	}
	with := func(change func(*Delta)) Delta { d := good; change(&d); return d }
	cases := []struct {
		name  string
		fill  func(*Store)
		at    int // days after the first
		want  []string
		since int // of the first alert, in days after the first
	}{
		{"all well", func(b *Store) { week(b, 0, 20, good) }, 19, nil, 0},
		{"silent", func(b *Store) { week(b, 0, 10, good) }, 11, []string{RuleNoResponses}, 11},
		{"silent for a day", func(b *Store) { week(b, 0, 10, good) }, 10, nil, 0},
		{"the engine alone records that nobody answers", func(b *Store) {
			week(b, 0, 10, good)
			for day := decision.Time(10); day < 12; day++ {
				b.Respond("t", "m", noon+day*dayMs, noon+day*dayMs, false, true)
			}
		}, 11, []string{RuleNoResponses}, 11},
		{"served, never a response", func(b *Store) { week(b, 0, 4, Delta{Scores: spread(0, 10, 1)}) }, 3, []string{RuleNoResponses}, 2},
		{"silent for long: not in use", func(b *Store) { week(b, 0, 1, good) }, 20, nil, 0},
		{"one class", func(b *Store) {
			week(b, 0, 10, with(func(d *Delta) { d.ResponsePositives, d.Positives = 0, nil }))
		}, 9, []string{RuleOneClass}, 0},
		{"scores that tell nothing", func(b *Store) {
			week(b, 0, 10, good)
			week(b, 10, 10, with(func(d *Delta) { d.Positives = d.Negatives }))
		}, 19, []string{RuleAUC}, 0},
		{"too few to judge", func(b *Store) {
			week(b, 0, 3, Delta{Positives: Counts{{3, 10}}, Negatives: Counts{{5, 10}}, Responses: 10, ResponsePositives: 5})
		}, 2, nil, 0},
		{"shifted", func(b *Store) {
			week(b, 0, 5, good)
			week(b, 5, 3, with(func(d *Delta) { d.Scores = spread(40, 140, 20) }))
		}, 7, []string{RuleScorePSI}, 5},
		{"fewer", func(b *Store) {
			week(b, 0, 14, good)
			week(b, 14, 7, with(func(d *Delta) { d.Responses, d.ResponsePositives = 200, 80 }))
		}, 21, []string{RuleResponsesDrop}, 0},
		{"inputs shifted", func(b *Store) {
			week(b, 0, 3, good)
			b.Drifted("t", "m", []Drift{{Field: "age", PSI: 0.4}, {Field: "tags", Member: "vip", PSI: 0.3}, {Field: "income", PSI: 0.2}}, noon+2*dayMs)
		}, 2, []string{RulePredictorPSI, RulePredictorPSI}, 2},
		{"inputs were measured long ago", func(b *Store) {
			b.Drifted("t", "m", []Drift{{Field: "age", PSI: 0.4}}, noon)
			week(b, 0, 8, good)
		}, 7, nil, 0},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			b := NewStore()
			c.fill(b)
			now := noon + decision.Time(c.at)*dayMs
			alerts := b.Life("t", "m").Alerts("m", now)
			var got []string
			for _, a := range alerts {
				got = append(got, a.Name)
				if a.Message == "" || a.GoodWhen == "" || a.LookWhen == "" || a.Severity == "" || a.Since > now {
					t.Errorf("alert %+v is not whole", a)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Fatalf("alerts %v, want %v: %+v", got, c.want, alerts)
			}
			if c.since > 0 && DateOf(alerts[0].Since) != DateOf(noon)+Date(c.since) {
				t.Errorf("since %v, want day %d", alerts[0].Since, c.since)
			}
		})
	}
	var none *Life
	if got := none.Alerts("m", noon); got != nil {
		t.Errorf("alerts of a model that nothing is known of: %+v", got)
	}
}

// A training begins a new reference: what is normal is what the trained model
// serves.
func TestRenew(t *testing.T) {
	b := NewStore()
	week(b, 0, 3, Delta{Scores: spread(0, 100, 20)})
	week(b, 3, 1, Delta{Scores: spread(90, 190, 20)})
	if psi, ok := b.Life("t", "m").psi(DateOf(noon)+3, DateOf(noon)+3); !ok || psi < 0.25 {
		t.Errorf("PSI = %v, %v, want above 0.25", psi, ok)
	}
	b.Renew("t", "m", noon+3*dayMs)
	week(b, 4, 2, Delta{Scores: spread(90, 190, 20)})
	if psi, ok := b.Life("t", "m").psi(DateOf(noon)+5, DateOf(noon)+5); !ok || psi > 0.01 {
		t.Errorf("PSI = %v, %v after a renewal, want 0", psi, ok)
	}
}

// BenchmarkAlerts is what a look costs the leader for one model with 35 days: all
// well, and with rules broken on all of them.
func BenchmarkAlerts(b *testing.B) {
	good := Delta{
		Scores: spread(0, 100, 20), Positives: spread(50, 100, 2), Negatives: spread(0, 90, 2), LogLoss: 1,
		Responses: 280, ResponsePositives: 100,
	}
	bad := good
	bad.Positives, bad.ResponsePositives = bad.Negatives, 0
	for name, d := range map[string]Delta{"good": good, "bad": bad} {
		b.Run("days="+name, func(b *testing.B) {
			store := NewStore()
			week(store, 0, KeptDays, d)
			l, now := store.Life("t", "m"), noon+(KeptDays-1)*dayMs
			b.ReportAllocs()
			for b.Loop() {
				l.Alerts("m", now)
			}
		})
	}
}

// A snoozed alert stays open and is not counted, until its time is over or it closes. Without
// one a store has the bytes that builds write which know no snoozes.
func TestSnooze(t *testing.T) {
	b := filled()
	at := noon + 9*dayMs
	plain := string(b.Capture().Append(nil))
	if plain[0] != storeVersion {
		t.Errorf("a store without a snooze has version %d, want %d", plain[0], storeVersion)
	}
	if n := b.OpenAlerts(at); n != 2 {
		t.Fatalf("OpenAlerts() = %d, want 2", n)
	}
	before := b.Life("t", "b")
	if _, _, ok := b.Snooze("t", "x0", at+dayMs, "ann", at); ok {
		t.Error("a closed alert was snoozed")
	}
	was, is, ok := b.Snooze("t", "x1", at+dayMs, "ann", at)
	if !ok || was.SnoozedUntil != 0 || is.SnoozedUntil != at+dayMs || is.SnoozedBy != "ann" || is.State != Open {
		t.Errorf("Snooze() = %+v, %+v, %v", was, is, ok)
	}
	if before.Open[0].SnoozedUntil != 0 {
		t.Error("a reader's life was changed")
	}
	for _, c := range []struct {
		at   decision.Time
		want int
	}{{at, 0}, {at + dayMs - 1, 0}, {at + dayMs, 1}} {
		open, line := b.OpenAlerts(c.at), b.Life("t", "b").Line(7, c.at)
		if open != 1+c.want || line.Alerts != c.want || (line.Severity == "") != (c.want == 0) {
			t.Errorf("%d ms later: %d open alerts, line %+v, want %d of the model", c.at-at, open, line, c.want)
		}
		if got := b.Life("t", "b").Current(nil, c.at)[0]; (got.SnoozedUntil == 0) != (c.want == 1) || (got.SnoozedBy == "") != (c.want == 1) {
			t.Errorf("%d ms later: %+v", c.at-at, got)
		}
	}
	b.Snooze("t", "x1", 0, "bob", at)
	if got := string(b.Capture().Append(nil)); got != plain {
		t.Error("a snooze that was ended leaves a trace")
	}
	b.Snooze("t", "x1", at+dayMs, "ann", at)
	if s, _ := b.Close("t", "b", "x1", ReasonGood, at); s.SnoozedUntil != 0 || s.SnoozedBy != "" {
		t.Errorf("a closed alert is snoozed: %+v", s)
	}
}

// Of 5000 outcomes a tenth are positive. The rule is checked after every 50.
func TestNoiseOpensNoAUCAlert(t *testing.T) {
	const runs = 200
	for _, c := range []struct {
		auc         float64
		least, most int
	}{{0.595, 0, 5}, {0.5, 190, runs}} {
		rng, shift, opened := rand.New(rand.NewPCG(1, 2)), 2*math.Erfinv(2*c.auc-1), 0
		for range runs {
			day := &Day{Date: DateOf(noon)}
			life, broken := Life{Days: []*Day{day}}, false
			for i := 1; i <= 5000 && !broken; i++ {
				class := rng.IntN(10) / 9
				Counts{{uint32(50 + 7*(rng.NormFloat64()+shift*float64(class))), 1}}.addTo(&day.Joined[class])
				if i%50 == 0 {
					_, broken = life.aucLow(day.Date)
				}
			}
			if broken {
				opened++
			}
		}
		t.Logf("true AUC %v: %d of %d runs open the alert", c.auc, opened, runs)
		if opened < c.least || opened > c.most {
			t.Errorf("got %d, want %d to %d", opened, c.least, c.most)
		}
	}
}

func TestAnAlertThatIsAboutToCloseSaysSo(t *testing.T) {
	b, a := NewStore(), Alert{ModelID: "m", Rule: rule(RuleAUC), Message: "low"}
	b.Open("t", "x", a, noon)
	l := b.Life("t", "m")
	if got := l.Current(nil, noon)[0]; !got.Closing {
		t.Errorf("its rule is kept: got %+v, want it closing", got)
	}
	if got := l.Current([]Alert{a}, noon)[0]; got.Closing {
		t.Errorf("its rule is broken again: got %+v, want it as it was", got)
	}
}

func TestOnlyYesesNameTheLikelyCause(t *testing.T) {
	for positives, want := range map[uint64]bool{0: false, 200: true} {
		b := NewStore()
		week(b, 0, 1, Delta{Responses: 200, ResponsePositives: positives})
		alerts := b.Life("t", "m").Alerts("m", noon)
		if len(alerts) != 1 || strings.Contains(alerts[0].Message, "score-offer-set") != want {
			t.Errorf("%d yeses: got %+v, want one alert that names score-offer-set: %v", positives, alerts, want)
		}
	}
}
