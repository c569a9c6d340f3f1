package httpapi

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// conversions returns the sum of the rewards that were credited in an optimization.
func (a *realServer) conversions(id string) (sum float64) {
	a.t.Helper()
	var results struct {
		Variants []struct{ Conversions float64 }
	}
	a.must(200, get, "/api/v2/optimizations/"+id+"/results", a.editor, "").into(a.t, &results)
	for _, v := range results.Variants {
		sum += v.Conversions
	}
	return sum
}

// rewardedByToken serves a visitor and sends the reward, both without a key.
func (a *realServer) rewardedByToken(id, visitor string) {
	a.t.Helper()
	var served struct {
		Token string `json:"reward_token"`
	}
	a.must(200, post, "/api/v2/optimizations/"+id+"/serve", "", fmt.Sprintf(`{"anonymous_id":%q}`, visitor)).into(a.t, &served)
	a.must(200, post, "/api/v2/optimizations/"+id+"/reward", "", fmt.Sprintf(`{"token":%q}`, served.Token))
}

// Clocks that are less than a minute apart agree, so no node corrects them.
func TestARewardFollowsItsExposureWhateverTheClocksSay(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	a.must(200, patch, "/api/v2/optimizations/"+o.ID, a.editor, `{"public_serve":true}`)
	a.ingested("exposures", []string{fmt.Sprintf(`{"anonymous_id":"ingested","optimization_id":%q,"variant":{"headline":"long","badge":true}}`, o.ID)})
	a.Server.now = func() time.Time { return time.Now().Add(-50 * time.Second) }
	a.rewardedByToken(o.ID, "page")
	a.serves(o.ID, a.editor, "served", "")
	a.ingested("rewards", []string{`{"anonymous_id":"served","name":"signup"}`, `{"anonymous_id":"ingested","name":"signup"}`})
	if got := a.conversions(o.ID); got != 3 {
		t.Errorf("%v rewards were credited, want 3", got)
	}
}

func TestTheLongestVisitorCanSendItsToken(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	a.must(200, patch, "/api/v2/optimizations/"+o.ID, a.editor, `{"public_serve":true}`)
	a.rewardedByToken(o.ID, strings.Repeat("😀", maxName))
}

// A client that sends 0 for "no thanks" would make the variant with most refusals the winner.
func TestABoolRewardOfZeroIsRefused(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	a.optimization(strings.Replace(fmt.Sprintf(pageBody, "mab", 0), `"signup","type":"bool"`, `"order","type":"numeric"`, 1))
	a.serves(o.ID, a.editor, "v", "")
	for _, event := range []string{`"value":0`, `"value":-20`, fmt.Sprintf(`"value":0,"optimization_id":%q`, o.ID)} {
		r := a.do(post, "/api/v2/ingest/rewards", a.editor, `{"events":[{"anonymous_id":"v","name":"signup",`+event+`}]}`)
		if r.status != 400 || !strings.Contains(string(r.body), "send no reward") {
			t.Errorf("%s: got %d %s, want 400", event, r.status, r.body)
		}
	}
	if got := a.conversions(o.ID); got != 0 {
		t.Errorf("%v rewards were credited, want none", got)
	}
	a.ingested("rewards", []string{`{"anonymous_id":"v","name":"order","value":-20}`, `{"anonymous_id":"v","name":"signup","value":49.5}`})
}

// As 1 they would make the variant with many cheap orders win.
func TestANumericRewardThatLostItsValueIsRefused(t *testing.T) {
	a := startAPI(t)
	a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	o := a.optimization(strings.Replace(fmt.Sprintf(pageBody, "mab", 0), `"signup","type":"bool"`, `"order","type":"numeric"`, 1))
	for event, want := range map[string]int{
		`"order","amount":20`: 400, `"order","value":null`: 400,
		`"order"`: 200, `"order","value":20,"currency":"EUR"`: 200, `"signup","value":null,"plan":"a"`: 200,
	} {
		a.must(want, post, "/api/v2/ingest/rewards", a.editor, `{"events":[{"anonymous_id":"v","name":`+event+`}]}`)
	}
	path := "/api/v2/optimizations/" + o.ID
	a.must(200, patch, path, a.editor, `{"public_serve":true}`)
	var served struct {
		Token string `json:"reward_token"`
	}
	a.must(200, post, path+"/serve", "", `{"anonymous_id":"w"}`).into(t, &served)
	for value, want := range map[string]int{``: 400, `,"value":null`: 400, `,"value":20`: 200} {
		a.must(want, post, path+"/reward", "", fmt.Sprintf(`{"token":%q%s}`, served.Token, value))
	}
}
