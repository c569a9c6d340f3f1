package learn

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
)

const minute = 60_000

// shown makes a log of impressions and clicks from "offer@minute" and "offer!minute" texts.
func shown(rows ...string) (all []decision.Outcome) {
	for _, r := range rows {
		i := slices.IndexFunc([]byte(r), func(c byte) bool { return c == '@' || c == '!' || c == '?' })
		at, _ := strconv.Atoi(r[i+1:])
		o := decision.Outcome{CustomerID: "c", OfferID: r[:i], At: int64(at) * minute, Type: "impression"}
		switch r[i] {
		case '!':
			o.Type, o.Class = "click", decision.Positive
		case '?': // with attributes of its own
			o.Type, o.Class = "click", decision.Positive
			o.Attributes = decision.Row{{Name: "x", Kind: decision.Number}}
		}
		all = append(all, o)
	}
	return all
}

func TestJoinImpressions(t *testing.T) {
	tests := map[string]struct{ log, want []string }{
		"an answer within the window":              {[]string{"a@0", "a!59"}, []string{"a+"}},
		"an answer with attributes":                {[]string{"a@0", "a?59"}, []string{"a+"}},
		"no answer":                                {[]string{"a@0", "b@0", "b!1"}, []string{"a-", "b+"}},
		"the answer is before its impression here": {[]string{"a?5", "a!6", "a@0"}, []string{"a+"}},
		"too late":                                 {[]string{"a@0", "a!61"}, []string{"a-"}},
		"too late, with attributes":                {[]string{"a@0", "a?61"}, []string{"a-"}},
		"before it was shown":                      {[]string{"a@5", "a!4"}, []string{"a-"}},
		"shown twice, answered once":               {[]string{"a@0", "a@5", "a!6"}, []string{"a+", "a-"}},
		"shown once, answered twice":               {[]string{"a@0", "a?5", "a?6"}, []string{"a+"}},
		"shown twice, answered twice":              {[]string{"a@0", "a!2", "a@5", "a?6"}, []string{"a+", "a+"}},
		"answers alone":                            {[]string{"a!0", "b?5", "a!6"}, []string{"a+", "b+", "a+"}},
		"another offer has impressions":            {[]string{"a!0", "b@5"}, []string{"a+", "b-"}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			if got := labels(t, shown(test.log...)); !slices.Equal(got, test.want) {
				t.Errorf("got %v, want %v", got, test.want)
			}
		})
	}
}

// A log has one id for a page. Its rows come in the order of recording, each with the kinds recorded before it.
func TestImpressionsWithADecisionID(t *testing.T) {
	tests := map[string]struct{ log, want []string }{
		"the second offer is clicked":         {[]string{"a@0", "b@0", "b!1"}, []string{"a-", "b+"}},
		"both are clicked":                    {[]string{"a@0", "b@0", "b!1", "a?2"}, []string{"b+", "a+"}},
		"an offer is shown after a click":     {[]string{"a@0", "a!1", "b@2"}, []string{"a+", "b-"}},
		"the clicks are imported first":       {[]string{"b!1", "a@0", "b@0"}, []string{"a-", "b+"}},
		"the newest row is imported first":    {[]string{"a?70", "a?1", "a@0"}, []string{"a+"}},
		"shown twice, answered twice":         {[]string{"a@0", "a@0", "a!1", "a!2"}, []string{"a+", "a-"}},
		"answers alone have one label":        {[]string{"a@0", "b!1", "b!2"}, []string{"a-", "b+"}},
		"the answer names no offer":           {[]string{"a@0", "b@0", "!1"}, []string{"a+", "b-"}},
		"only the second answer has an offer": {[]string{"a@0", "!1", "a!2"}, []string{"a+"}},
		"the answer has only a date":          {[]string{"a@900", "a?0"}, []string{"a+"}},
		"the answer is days before":           {[]string{"a@2900", "a?0"}, []string{"a-"}},
		"the impression names no offer":       {[]string{"@0", "a?1"}, []string{"a+"}},
	}
	record := func(rows ...string) []decision.Outcome {
		log := shown(rows...)
		var earlier []decision.OutcomeKind
		for i := range log {
			log[i].DecisionID, log[i].Earlier = "page-1", slices.Clone(earlier)
			earlier = append(earlier, decision.OutcomeKind{Type: log[i].Type, Class: log[i].Class})
		}
		return log
	}
	for name, test := range tests {
		if got := labels(t, record(test.log...)); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
	log := record("a!1", "a@2", "b@2", "b!3")
	log[0].Joined = true
	if got := labels(t, log); !slices.Equal(got, []string{"a+"}) {
		t.Errorf("late rows of a decision of the engine: got %v, want its one label", got)
	}
}

// Silence has the time and the history of its impression. An answer with another would give its label away.
func TestAnAnswerHasTheHistoryOfItsImpression(t *testing.T) {
	past := decision.Summary{Impressions: 1, LastContactAt: 1}
	for _, rows := range [][]string{{"a@10", "a?20"}, {"a@10", "a!20"}, {"a?5", "a@10"}, {"a!5", "a@10"}, {"a?10", "a@10"}} {
		log := shown(rows...)
		log[0].DecisionID, log[0].Before = "d", past
		log[1].DecisionID, log[1].Before = "d", decision.Summary{Impressions: 2, LastContactAt: log[0].At}
		if log[0].Class == decision.Positive {
			log[1].Before.Impressions, log[1].Before.Positives = 1, 1
		}
		for range 2 {
			got := joined(t, log)
			if len(got) != 1 || got[0].Class != decision.Positive || got[0].Before != past || got[0].At != 10*minute {
				t.Errorf("%v: got %+v, want a click at minute 10 with the history %v", rows, got, past)
			}
			slices.Reverse(log)
		}
	}
}

// labels joins a log and returns what a model learns of it.
func labels(t testing.TB, log []decision.Outcome) (got []string) {
	t.Helper()
	for _, o := range joined(t, log) {
		got = append(got, o.OfferID+map[bool]string{true: "+", false: "-"}[o.Class == decision.Positive])
	}
	return got
}

// joined returns the outcomes of a log that have a label after the join.
func joined(t testing.TB, log []decision.Outcome) (got []decision.Outcome) {
	t.Helper()
	s := Spec{Reward: Reward{Window: DefaultRewardWindow, Silence: true}}
	err := s.JoinImpressions(scanOf(log), func(o string) bool { return o == "impression" }, new(Dropped), func(o *decision.Outcome) error {
		if _, _, ok := s.Label(o); ok {
			got = append(got, *o)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// However a log of impressions and clicks is sorted, its rates are the true ones.
func TestJoinedRatesAreTrue(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for _, sorted := range []bool{true, false} {
		var log []decision.Outcome
		clicks := map[string]int{}
		const each = 2000
		for i := range 2 * each {
			o := decision.Outcome{CustomerID: strconv.Itoa(i / 7), OfferID: []string{"a", "b"}[i%2], At: int64(i) * minute, Type: "impression"}
			if i%3 == 0 {
				o.DecisionID = strconv.Itoa(i)
			}
			log = append(log, o)
			if rng.Float64() < []float64{0.5, 0.1}[i%2] {
				clicks[o.OfferID]++
				o.At += rng.Int64N(minute)
				o.Type, o.Class = "click", decision.Positive
				log = append(log, o)
			}
		}
		if !sorted {
			rng.Shuffle(len(log), func(i, j int) { log[i], log[j] = log[j], log[i] })
		}
		counts := map[string]int{}
		for _, l := range labels(t, log) {
			counts[l]++
		}
		for offer, n := range clicks {
			if counts[offer+"+"] != n || counts[offer+"+"]+counts[offer+"-"] != each {
				t.Errorf("sorted %v, offer %s: got %v, want %d of %d clicked", sorted, offer, counts, n, each)
			}
		}
	}
}

// One customer may have all the answers, such as a robot or an id that means nobody.
func BenchmarkJoinImpressionsOfOneCustomer(b *testing.B) {
	var log []string
	for i := range 50_000 {
		log = append(log, "a@"+strconv.Itoa(i), "a!"+strconv.Itoa(i))
	}
	all := shown(log...)
	for b.Loop() {
		if got := labels(b, all); len(got) != 50_000 {
			b.Fatalf("got %d labels", len(got))
		}
	}
}
