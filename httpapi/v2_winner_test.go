package httpapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/api"
)

func TestCompletingWarnsOfAWinnerThatIsNotShownToBeBest(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	path, visitors := "/api/v2/optimizations/"+o.ID, 0
	show := func(variant string, n, hits int) {
		exposures, rewards := seen(o.ID, variant, visitors, n, hits, func(i int) string { return fmt.Sprint("v", i) })
		visitors += n
		a.ingested("exposures", exposures)
		a.ingested("rewards", rewards)
	}
	check := func(number int, warning bool) {
		t.Helper()
		a.must(200, post, "/api/v2/models/"+o.ModelID+"/train", a.editor, "{}")
		var results, completed, live struct{ Winner *api.Winner }
		a.must(200, get, path+"/results", a.viewer, "").into(t, &results)
		a.must(200, "PATCH", path, a.editor, `{"status":"completed"}`).into(t, &completed)
		for _, w := range []*api.Winner{results.Winner, completed.Winner} {
			if w == nil || w.Number != number || w.Warning != warning {
				t.Errorf("got %v, want variant %d, with a warning: %v", w, number, warning)
			}
		}
		if got := a.serves(o.ID, a.viewer, "new", `,"dry_run":true`).Number; got != number {
			t.Errorf("got variant %d served, want %d", got, number)
		}
		if a.must(200, "PATCH", path, a.editor, `{"status":"live"}`).into(t, &live); live.Winner != nil {
			t.Errorf("live: got the winner %v", live.Winner)
		}
	}
	show(`{"headline":"short","badge":false}`, 200, 1)
	show(`{"headline":"short","badge":true}`, 200, 3)
	show(`{"headline":"long","badge":false}`, 20, 0)
	show(`{"headline":"long","badge":true}`, 20, 0)
	check(2, true)
	show(`{"headline":"long","badge":true}`, 100, 70)
	check(4, false)
}

func TestAWinnerInDoubtHasAWarning(t *testing.T) {
	a, now := startAPI(t), time.Now().UTC()
	at := func(events []string, daysAgo int) []string {
		for i := range events {
			events[i] = strings.Replace(events[i], longAgo, now.AddDate(0, 0, -daysAgo).Format(time.RFC3339), 1)
		}
		return events
	}
	body := strings.Replace(fmt.Sprintf(pageBody, "mab", 0), `{"name"`, `{"excluded_combinations":[{"headline":"long"}],"name"`, 1)
	for name, c := range map[string]struct {
		hits    [2]int // of the 200 daily visitors of variant 2; variant 1 has 60
		late    int    // further rewards of it each day, after the window
		trained int    // the last day that the training knows
		want    string
	}{
		"lost":  {[2]int{70, 0}, 0, 1, `"warning":true,"reason":"days","days_warning":{"reason":"rival_fell","from":"` + now.AddDate(0, 0, -8).Format(time.DateOnly)},
		"faded": {[2]int{160, 20}, 0, 1, `"warning":true,"reason":"days","days_warning":{"reason":"leader_behind"`},
		"stale": {[2]int{90, 0}, 0, 0, `"leader":{"variant_number":2,"rate":0,"other_rate":0.45}`},
		"late":  {[2]int{20, 20}, 80, 1, `"variant_number":1,"prob_best":1,"warning":true,"reason":"late_rewards"}`},
	} {
		o, who := a.optimization(body), func(i int) string { return fmt.Sprint(name, i) }
		for day, hits := range c.hits {
			first, ofFirst := seen(o.ID, `{"headline":"short","badge":false}`, 400*day, 200, 60, who)
			second, ofSecond := seen(o.ID, `{"headline":"short","badge":true}`, 400*day+200, 200, hits+c.late, who)
			a.ingested("exposures", at(append(first, second...), 9-day))
			a.ingested("rewards", append(at(append(ofFirst, ofSecond[:hits]...), 9-day), at(ofSecond[hits:], 7-day)...))
			if day == c.trained {
				a.must(200, post, "/api/v2/models/"+o.ModelID+"/train", a.editor, "{}")
			}
		}
		var results, completed struct{ Winner json.RawMessage }
		a.must(200, get, "/api/v2/optimizations/"+o.ID+"/results", a.viewer, "").into(t, &results)
		a.must(200, "PATCH", "/api/v2/optimizations/"+o.ID, a.editor, `{"status":"completed"}`).into(t, &completed)
		for _, got := range []string{string(results.Winner), string(completed.Winner)} {
			if !strings.Contains(got, c.want) {
				t.Errorf("%s: got %s, want %s", name, got, c.want)
			}
		}
		a.must(200, "PATCH", "/api/v2/optimizations/"+o.ID, a.editor, `{"status":"archived"}`) // it takes no further rewards
	}
}

func TestWinnersByContext(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "cmab", 0))
	for k, hits := range []int{80, 10, 10, 80} {
		variant := fmt.Sprintf(`{"headline":"short","badge":%v},"context":{"device":%q}`, k%2 == 1, []string{"desktop", "mobile"}[k/2])
		exposures, rewards := seen(o.ID, variant, 1000*k, 100+100*(k/2), hits, func(i int) string { return fmt.Sprint("v", i) })
		a.ingested("exposures", exposures)
		a.ingested("rewards", rewards)
	}
	a.must(200, post, "/api/v2/models/"+o.ModelID+"/train", a.editor, "{}")
	var results struct {
		Winner struct {
			Contexts []struct {
				Context map[string]any
				Number  int `json:"variant_number"`
			}
		}
	}
	a.must(200, get, "/api/v2/optimizations/"+o.ID+"/results", a.viewer, "").into(t, &results)
	if got, want := fmt.Sprint(results.Winner.Contexts), "[{map[device:mobile] 2} {map[device:desktop] 1}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// hoursBefore returns a function that moves events from longAgo to some hours before now.
func hoursBefore(now time.Time) func(events []string, hours time.Duration) []string {
	return func(events []string, hours time.Duration) []string {
		for i := range events {
			events[i] = strings.Replace(events[i], longAgo, now.Add(-hours*time.Hour).Format(time.RFC3339), 1)
		}
		return events
	}
}

func TestAWinnerWithASlowerRivalHasAWarning(t *testing.T) {
	a, at := startAPI(t), hoursBefore(time.Now().UTC())
	body := strings.Replace(fmt.Sprintf(pageBody, "mab", 0), `{"name"`, `{"excluded_combinations":[{"headline":"long"}],"name"`, 1)
	for delay, want := range map[time.Duration]string{1: `"reason":"provisional"}`, 6: `"warning":true,"reason":"delays","slower_variant_number":2}`} {
		o, who := a.optimization(body), func(i int) string { return fmt.Sprint(delay, i) }
		first, ofFirst := seen(o.ID, `{"headline":"short","badge":false}`, 0, 200, 90, who)
		second, ofSecond := seen(o.ID, `{"headline":"short","badge":true}`, 200, 200, 30, who)
		a.ingested("exposures", at(append(first, second...), 10))
		a.ingested("rewards", append(at(ofFirst, 9), at(ofSecond, 10-delay)...))
		a.must(200, post, "/api/v2/models/"+o.ModelID+"/train", a.editor, "{}")
		var results, completed struct{ Winner json.RawMessage }
		a.must(200, get, "/api/v2/optimizations/"+o.ID+"/results", a.viewer, "").into(t, &results)
		a.must(200, "PATCH", "/api/v2/optimizations/"+o.ID, a.editor, `{"status":"completed"}`).into(t, &completed)
		for _, got := range []string{string(results.Winner), string(completed.Winner)} {
			if !strings.Contains(got, want) {
				t.Errorf("after %d hours: got %s, want %s", delay, got, want)
			}
		}
		a.must(200, "PATCH", "/api/v2/optimizations/"+o.ID, a.editor, `{"status":"archived"}`)
	}
}

// Rewards that have only a date are before the exposures of their day. The quicker variant loses more of them.
func TestAWinnerWithManyEarlyRewardsHasAWarning(t *testing.T) {
	a, at := startAPI(t), hoursBefore(time.Now().UTC())
	o := a.optimization(strings.Replace(fmt.Sprintf(pageBody, "mab", 0), `{"name"`, `{"excluded_combinations":[{"headline":"long"}],"name"`, 1))
	who := func(i int) string { return fmt.Sprint("v", i) }
	first, ofFirst := seen(o.ID, `{"headline":"short","badge":false}`, 0, 200, 90, who)
	second, ofSecond := seen(o.ID, `{"headline":"short","badge":true}`, 200, 200, 130, who)
	a.ingested("exposures", at(append(first, second...), 10))
	a.ingested("rewards", append(at(append(ofFirst, ofSecond[:30]...), 9), at(ofSecond[30:], 11)...))
	a.must(200, post, "/api/v2/models/"+o.ModelID+"/train", a.editor, "{}")
	var results struct{ Winner json.RawMessage }
	a.must(200, get, "/api/v2/optimizations/"+o.ID+"/results", a.viewer, "").into(t, &results)
	if got, want := string(results.Winner), `"warning":true,"reason":"early_rewards"`; !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The second variant may have a free trial. Nothing in the first window can show that.
func TestAWinnerIsProvisionalInTheFirstWindow(t *testing.T) {
	a, at := startAPI(t), hoursBefore(time.Now().UTC())
	body := strings.Replace(fmt.Sprintf(pageBody, "mab", 0), `{"name"`, `{"excluded_combinations":[{"headline":"long"}],"name"`, 1)
	for age, want := range map[time.Duration]string{23: `"warning":true,"reason":"provisional"}`, 25: `"warning":false}`} {
		o, who := a.optimization(body), func(i int) string { return fmt.Sprint(age, i) }
		first, ofFirst := seen(o.ID, `{"headline":"short","badge":false}`, 0, 200, 90, who)
		second, ofSecond := seen(o.ID, `{"headline":"short","badge":true}`, 200, 200, 30, who)
		beforeLaunch, _ := seen(o.ID, `{"headline":"short","badge":true}`, 400, 3, 0, who)
		a.ingested("exposures", append(at(append(first, second...), age), beforeLaunch...))
		a.ingested("rewards", at(append(ofFirst, ofSecond...), age-1))
		if got := a.trainedResults(o); !strings.Contains(got, want) {
			t.Errorf("after %d hours: got %s, want %s", age, got, want)
		}
	}
}

// trainedResults trains an optimization and returns its results. Then it archives it, so it takes no further rewards.
func (a *realServer) trainedResults(o optimizationSeen) string {
	a.must(200, post, "/api/v2/models/"+o.ModelID+"/train", a.editor, "{}")
	results := a.must(200, get, "/api/v2/optimizations/"+o.ID+"/results", a.viewer, "")
	a.must(200, "PATCH", "/api/v2/optimizations/"+o.ID, a.editor, `{"status":"archived"}`)
	return string(results.body)
}
