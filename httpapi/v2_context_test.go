package httpapi

import (
	"fmt"
	"strings"
	"testing"
)

// groupOfVisitors is some visitors of the page, long ago.
type groupOfVisitors struct {
	badge   bool
	context string
	n, hits int
}

// resultsOfGroups returns the results of a new optimization with two variants, after a training.
func (a *realServer) resultsOfGroups(model string, groups ...groupOfVisitors) string {
	o := a.optimization(strings.Replace(fmt.Sprintf(pageBody, model, 0), `{"name"`, `{"excluded_combinations":[{"headline":"long"}],"name"`, 1))
	for k, g := range groups {
		variant := fmt.Sprintf(`{"headline":"short","badge":%v},"context":{%s}`, g.badge, g.context)
		exposures, rewards := seen(o.ID, variant, 1000*k, g.n, g.hits, func(i int) string { return fmt.Sprint("v", i) })
		a.ingested("exposures", exposures)
		a.ingested("rewards", rewards)
	}
	return a.trainedResults(o)
}

func TestResultsNameAContextFactorThatIsUnknown(t *testing.T) {
	a := startAPI(t)
	for name, c := range map[string]struct {
		model, context string
		n, known       int // visitors of each variant with that context; further ones with a right one
		want           bool
	}{
		"a misspelt name":  {"cmab", `"Device":"mobile"`, 200, 1, true},
		"a misspelt level": {"cmab", `"device":"Mobile"`, 200, 1, true},
		"known of a few":   {"cmab", ``, 200, 20, false},
		"too few visitors": {"cmab", ``, 40, 1, false},
		"a mab":            {"mab", ``, 200, 1, false},
	} {
		got := a.resultsOfGroups(c.model, groupOfVisitors{false, c.context, c.n, c.n / 10}, groupOfVisitors{true, c.context, c.n, c.n / 2},
			groupOfVisitors{true, `"device":"mobile"`, c.known, c.known})
		for _, part := range []string{`"unknown_context_factors":["device"]`, `"warning":true,"reason":"unknown_context"`} {
			if strings.Contains(got, part) != c.want {
				t.Errorf("%s: got %s, want %s: %v", name, got, part, c.want)
			}
		}
	}
}

// An old service gave the first variant to most desktop visitors, who buy more. The second is better on each device.
func TestAWinnerThatHadTheBetterVisitorsHasAWarning(t *testing.T) {
	const desktop, mobile = `"device":"desktop"`, `"device":"mobile"`
	got := startAPI(t).resultsOfGroups("mab", groupOfVisitors{false, desktop, 360, 144}, groupOfVisitors{true, desktop, 40, 18},
		groupOfVisitors{false, mobile, 40, 4}, groupOfVisitors{true, mobile, 360, 45})
	if want := `"warning":true,"reason":"confounded","confounding_factor":"device"}`; !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Of 100 visitors the first variant sells to 30, in one visit each. The second sells to 40, in four.
func TestAWinnerThatIsBehindPerVisitorHasAWarning(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(strings.Replace(fmt.Sprintf(pageBody, "mab", 0), `{"name"`, `{"excluded_combinations":[{"headline":"long"}],"name"`, 1))
	for badge, g := range map[bool]struct{ visits, hits int }{false: {100, 30}, true: {400, 40}} {
		exposures, rewards := seen(o.ID, fmt.Sprintf(`{"headline":"short","badge":%v}`, badge), 0, g.visits, g.hits, func(i int) string { return fmt.Sprint(badge, i%100) })
		a.ingested("exposures", exposures)
		a.ingested("rewards", rewards)
	}
	want := `"warning":true,"reason":"visits","visits_warning":{"leader":{"variant_number":1,"exposures_per_visitor":1,"reward_per_visitor":0.3},` +
		`"rival":{"variant_number":2,"exposures_per_visitor":4,"reward_per_visitor":0.4}}}`
	if got := a.trainedResults(o); !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
