package offers

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

const dayMs = 24 * 60 * 60 * 1000

// start is noon of day 20 000.
const start = decision.Time(20_000*dayMs + dayMs/2)

func outcome(offer, category, channel, kind string, class decision.Classification, at decision.Time) *decision.Outcome {
	return &decision.Outcome{OfferID: offer, CategoryID: category, ChannelID: channel, Type: kind, Class: class, At: int64(at)}
}

func TestWhatAnOutcomeCountsFor(t *testing.T) {
	click := decision.OutcomeKind{Type: "click", Class: decision.Positive}
	for _, tc := range []struct {
		name       string
		kind       string
		class      decision.Classification
		impression bool
		earlier    []decision.OutcomeKind
		want       Counts
	}{
		{"an impression", "impression", decision.Neutral, true, nil, Counts{Impressions: 1}},
		{"a yes", "click", decision.Positive, false, nil, Counts{Responses: 1, Positives: 1}},
		{"a no", "dismiss", decision.Negative, false, nil, Counts{Responses: 1}},
		{"silence", decision.NoResponse, decision.Neutral, false, nil, Counts{Responses: 1}},
		{"neither", "deferred", decision.Neutral, false, nil, Counts{}},
		{"a second answer to one decision", "convert", decision.Positive, false, []decision.OutcomeKind{click}, Counts{}},
		{"an answer after the impression", "click", decision.Positive, false, []decision.OutcomeKind{{Type: "impression"}}, Counts{Responses: 1, Positives: 1}},
		{"an answer after the silence", "click", decision.Positive, false, []decision.OutcomeKind{{Type: decision.NoResponse}}, Counts{}},
	} {
		o := &decision.Outcome{Type: tc.kind, Class: tc.class, Earlier: tc.earlier}
		if got := countsOf(o, tc.impression); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", tc.name, got, tc.want)
		}
	}
}

func TestRateIsOfImpressionsOrResponses(t *testing.T) {
	for _, tc := range []struct {
		counts Counts
		want   float64
	}{
		{Counts{Impressions: 1000, Responses: 110, Positives: 110}, 0.11}, // nobody records a no
		{Counts{Impressions: 1000, Responses: 113, Positives: 110}, 0.11}, // few do
		{Counts{Impressions: 10, Responses: 200, Positives: 50}, 0.25},
		{Counts{Impressions: 50}, 0},
	} {
		f := Figures{sum: noBasis.tally(tc.counts)}
		f.finish(1)
		if f.Rate == nil || *f.Rate != tc.want || f.CILower > tc.want || f.CIUpper <= tc.want || f.CIUpper-f.CILower > 0.2 {
			t.Errorf("%+v: got %+v, want a rate of %g in its interval", tc.counts, f, tc.want)
		}
	}
	var f Figures
	if f.finish(1); f.Rate != nil {
		t.Errorf("without a contact: got a rate of %g, want none", *f.Rate)
	}
}

// recorded is an outcome in the reference model, which has them all and counts anew.
type recorded struct {
	o          *decision.Outcome
	impression bool
}

func reference(all []recorded, q Query, now decision.Time) (total, previous Figures, offers map[string][2]Figures) {
	offers = map[string][2]Figures{}
	to := decision.DateOf(now)
	for _, r := range all {
		if q.CategoryID != "" && r.o.CategoryID != q.CategoryID || q.ChannelID != "" && r.o.ChannelID != q.ChannelID {
			continue
		}
		age := int(to - decision.DateOf(decision.Time(r.o.At)))
		if age < 0 || age >= 2*q.Days {
			continue
		}
		c := countsOf(r.o, r.impression)
		both := offers[r.o.OfferID]
		both[age/q.Days].add(c)
		if r.o.OfferID != "" && c != (Counts{}) {
			offers[r.o.OfferID] = both
		}
		if age < q.Days {
			total.add(c)
		} else {
			previous.add(c)
		}
	}
	return total, previous, offers
}

func (f *Figures) add(c Counts) {
	f.sum.add(noBasis.tally(c))
	f.finish(1)
}

func counted(f Figures) [3]uint64 { return [3]uint64{f.Impressions, f.Responses, f.Positives} }

// A store of any history reports what counting everything anew gives, also after a
// snapshot, while others read.
func TestAgainstTheReference(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	s, now := New(), start
	var all []recorded
	for step := range 4000 {
		now += decision.Time(rng.Int64N(dayMs / 20))
		r := recorded{impression: rng.IntN(3) == 0}
		class := decision.Neutral
		if !r.impression {
			class = []decision.Classification{decision.Positive, decision.Negative, decision.Negative}[rng.IntN(3)]
		}
		at := now - decision.Time(rng.Int64N(20*dayMs)*int64(rng.IntN(2))) // half of them come late
		r.o = outcome([]string{"", "a", "b", "c", "d"}[rng.IntN(5)], []string{"", "k1", "k2"}[rng.IntN(3)], []string{"web", "mail"}[rng.IntN(2)], "x", class, at)
		r.o.CustomerID = fmt.Sprint(step % 97)
		all = append(all, r)
		s.Record("t", r.o, r.impression, now, Level)
		if step%50 > 0 {
			continue
		}
		before := s.Capture().Append(nil)
		q := Query{Days: 1 + rng.IntN(MaxDays), CategoryID: []string{"", "", "k1"}[rng.IntN(3)], ChannelID: []string{"", "web"}[rng.IntN(2)]}
		if q.CategoryID+q.ChannelID != "" { // what has no offer has no place either
			all := slices.DeleteFunc(slices.Clone(all), func(r recorded) bool { return r.o.OfferID == "" })
			compare(t, s, all, q, now)
		} else {
			compare(t, s, all, q, now)
		}
		restored, err := Restore(string(before))
		if err != nil {
			t.Fatal(err)
		}
		if got := restored.Capture().Append(nil); string(got) != string(before) || string(restored.Digest(nil)) != string(s.Digest(nil)) {
			t.Fatalf("step %d: a restored store is another one", step)
		}
	}
}

func compare(t *testing.T, s *Store, all []recorded, q Query, now decision.Time) {
	t.Helper()
	total, previous, offers := reference(all, q, now)
	r := s.Report("t", q, now)
	if counted(r.Total) != counted(total) || counted(r.Previous) != counted(previous) || len(r.Offers) != len(offers) {
		t.Fatalf("%+v: total %v, before %v, %d offers, want %v, %v and %d", q, counted(r.Total), counted(r.Previous), len(r.Offers), counted(total), counted(previous), len(offers))
	}
	var days Figures
	for _, d := range r.Days {
		days.sum.add(d.Figures.sum)
		days.finish(1)
	}
	if counted(days) != counted(total) || len(r.Days) != q.Days {
		t.Fatalf("%+v: the days have %v, want %v", q, counted(days), counted(total))
	}
	for _, o := range r.Offers {
		if want := offers[o.OfferID]; counted(o.Figures) != counted(want[0]) || counted(o.Previous) != counted(want[1]) {
			t.Fatalf("%+v: %s has %v and %v, want %v", q, o.OfferID, counted(o.Figures), counted(o.Previous), want)
		}
	}
}

// What a snapshot took is not changed by what comes after it.
func TestACaptureStays(t *testing.T) {
	s := New()
	for i := range 10 {
		s.Record("t", outcome(fmt.Sprint(i%3), "", "", "x", decision.Positive, start), false, start, Level)
	}
	c := s.Capture()
	want := string(c.Append(nil))
	for i := range 100 {
		at := start + decision.Time(i*4*dayMs)
		s.Record("t", outcome(fmt.Sprint(i%5), "", "", "x", decision.Negative, at), false, at, Level)
	}
	s.Rename("t", []Name{{"1", "One"}})
	if got := string(c.Append(nil)); got != want {
		t.Errorf("the capture has changed: got %q, want %q", got, want)
	}
}

// Beyond the bounds the totals stay right: offers give way to newer ones, and the oldest
// days go.
func TestBounds(t *testing.T) {
	s := New()
	s.maxSeries = 64
	for i := range 1000 {
		at := start + decision.Time(i)
		s.Record("t", outcome(fmt.Sprint("o", i), "", "web", "x", decision.Positive, at), false, at, Level)
	}
	r := s.Report("t", Query{Days: 7}, start)
	if r.Total.Responses != 1000 || len(r.Offers) > 64 || len(r.Offers) < 48 {
		t.Errorf("got %d responses and %d offers, want 1000 and 48 to 64", r.Total.Responses, len(r.Offers))
	}
	if !slices.ContainsFunc(r.Offers, func(o *Offer) bool { return o.OfferID == "o999" }) {
		t.Error("the newest offer is not counted by itself")
	}

	s = New()
	s.maxDays = 100
	for i := range 300 { // 30 days of ten offers
		at := start + decision.Time(i/10*dayMs)
		s.Record("t", outcome(fmt.Sprint(i%10), "", "", "x", decision.Positive, at), false, at, Level)
	}
	now := start + 29*dayMs
	if got := s.tenants["t"].days; got > 100 {
		t.Errorf("%d days are kept, want at most 100", got)
	}
	if got := s.Report("t", Query{Days: 7}, now).Total.Responses; got != 70 {
		t.Errorf("the last week has %d responses, want 70", got)
	}
	// A quiet tenant's days of long ago go with the first new outcome.
	s.Record("t", outcome("new", "", "", "x", decision.Positive, now+300*dayMs), false, now+300*dayMs, Level)
	if got := s.tenants["t"]; len(got.series) != 1 || got.days != 1 {
		t.Errorf("%d series and %d days after a year, want one", len(got.series), got.days)
	}
	for _, at := range []decision.Time{now, now + 302*dayMs} { // too old, and not yet
		s.Record("t", outcome("new", "", "", "x", decision.Positive, at), false, now+300*dayMs, Level)
	}
	if got := s.tenants["t"].days; got != 1 {
		t.Errorf("outcomes of days that are not kept are counted: %d days", got)
	}
}

func TestOrdersAndNames(t *testing.T) {
	s := New()
	for _, o := range []struct {
		id      string
		yes, no int
	}{{"lucky", 1, 0}, {"good", 60, 40}, {"poor", 5, 95}, {"unlucky", 0, 1}, {"common", 200, 800}} {
		for i := range o.yes + o.no {
			class := decision.Positive
			if i >= o.yes {
				class = decision.Negative
			}
			s.Record("t", outcome(o.id, "", "", "x", class, start), false, start, Level)
		}
	}
	s.Rename("t", []Name{{"good", "Z"}, {"poor", "A"}, {"unseen", "B"}})
	s.Rename("t", []Name{{"good", "Y"}})
	for order, want := range map[Order][]string{
		Best:      {"good", "lucky", "common", "poor", "unlucky"},
		Worst:     {"poor", "common", "good", "unlucky", "lucky"},
		Responses: {"common", "good", "poor", "lucky", "unlucky"},
		ByName:    {"poor", "good", "common", "lucky", "unlucky"},
	} {
		var got []string
		for _, o := range s.Report("t", Query{Days: 1, Order: order}, start).Offers {
			got = append(got, o.OfferID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", order, got, want)
		}
	}
	good := s.Report("t", Query{Days: 1}, start).Offers[0]
	if good.Name != "Y" || *good.Rate != 0.6 || math.Abs(good.CILower-0.502) > 0.001 || math.Abs(good.CIUpper-0.691) > 0.001 || good.Previous.Rate != nil {
		t.Errorf("got %+v, want Y with 0.6 (0.502 to 0.691)", good)
	}
	if s.DropTenant("t"); len(s.Digest(nil)) != 0 || s.Names("t") != nil {
		t.Error("a deleted tenant left something")
	}
}

func FuzzRestore(f *testing.F) {
	s := New()
	s.Record("t", outcome("o", "c", "w", "x", decision.Positive, start), true, start, Level)
	s.Rename("t", []Name{{"o", "O"}})
	f.Add(string(s.Capture().Append(nil)))
	f.Fuzz(func(t *testing.T, form string) {
		if s, err := Restore(form); err == nil {
			s.Report("t", Query{Days: 7}, start)
		}
	})
}

// full is a tenant with 10 000 offers in two channels, each answered every day of the
// time that is kept.
func full(b *testing.B) *Store {
	s := New()
	for d := keptDays - 1; d >= 0; d-- {
		at := start - decision.Time(d*dayMs)
		for i := range 20_000 {
			s.Record("t", outcome(fmt.Sprint("offer-", i/2), fmt.Sprint("category-", i%40/2), []string{"web", "mail"}[i%2], "x", decision.Positive, at), false, at, Level)
		}
	}
	b.ReportMetric(float64(s.tenants["t"].days), "days")
	return s
}

func BenchmarkReport(b *testing.B) {
	s := full(b)
	for _, days := range []int{7, MaxDays} {
		b.Run(fmt.Sprint("days=", days), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				s.Report("t", Query{Days: days}, start)
			}
		})
	}
}

func BenchmarkRecord(b *testing.B) {
	s := full(b)
	all := make([]*decision.Outcome, 20_000)
	for i := range all {
		all[i] = outcome(fmt.Sprint("offer-", i/2), fmt.Sprint("category-", i%40/2), []string{"web", "mail"}[i%2], "x", decision.Positive, start)
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		s.Record("t", all[i%len(all)], false, start, Level)
	}
}

// A day whose only answer was taken back has no rate.
func TestTrialDayWithoutAnswers(t *testing.T) {
	const day = 24 * 60 * 60 * 1000
	s := New()
	s.Answer("t", "x", "a", &decision.Outcome{At: 10 * day}, 10*day, Level)
	s.Unanswer("t", "x", "a", &decision.Outcome{At: 10 * day})
	s.Answer("t", "x", "a", &decision.Outcome{At: 11 * day}, 11*day, Level)
	if days := s.Trial("t", "x"); len(days) != 1 || days[0].Variants[0].Samples != 1 {
		t.Errorf("got %+v, want one day", days)
	}
}
