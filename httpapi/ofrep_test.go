package httpapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

type flagSeen struct {
	Key, Reason, Variant string
	Value                any
	ErrorCode            string
	ErrorDetails         string
	Metadata             struct {
		OptimizationID string `json:"optimization_id"`
		ModelID        string
		DecisionID     string
		Propensity     float64
		Degraded       bool
		RewardToken    string `json:"reward_token"`
	}
}

func (a *realServer) flag(status int, key, flag, context string) (f flagSeen) {
	a.t.Helper()
	a.must(status, post, prefixOFREP+"/"+flag, key, `{"context":`+context+`}`).into(a.t, &f)
	return f
}

func TestFlagOfOptimization(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	a.optimization(strings.Replace(fmt.Sprintf(pageBody, "mab", 0), "Signup page", "Other", 1))
	const visitor = `{"targetingKey":"v","device":"mobile","age":30,"tags":["a"],"nested":{"b":[1]}}`
	f := a.flag(200, a.service, o.ID, visitor)
	served := a.serves(o.ID, a.viewer, "v", `,"context":{"device":"mobile"}`)
	if f.Key != o.ID || f.Reason != "SPLIT" || f.Variant != fmt.Sprint(served.Number) || fmt.Sprint(f.Value) != fmt.Sprint(served.Variant) ||
		f.Metadata.OptimizationID != o.ID || f.Metadata.Propensity != served.Propensity || f.Metadata.RewardToken != "" {
		t.Errorf("got %+v, want the variant that was served: %+v", f, served)
	}
	if named := a.flag(200, a.service, "Signup%20page", visitor); named.Key != "Signup page" || named.Variant != f.Variant {
		t.Errorf("by its name: got %+v", named)
	}
	// One design factor is the value itself, as the typed methods of an SDK want it.
	badge := fmt.Sprintf(pageBody, "mab", 0)
	badge = strings.Replace(badge, `{"name":"headline","dtype":"str","levels":["short","long"]},`, "", 1)
	badge = strings.Replace(badge, "Signup page", "badge", 1)
	a.optimization(badge)
	if f := a.flag(200, a.service, "badge", visitor); f.Value != (f.Variant == "2") {
		t.Errorf("one factor: got %+v, want the level", f)
	}
	for context, want := range map[string]string{`{}`: "TARGETING_KEY_MISSING", `{"targetingKey":""}`: "TARGETING_KEY_MISSING", `[]`: "INVALID_CONTEXT", `{`: "PARSE_ERROR"} {
		if f := a.flag(400, a.service, o.ID, context); f.ErrorCode != want || f.Key != o.ID || f.ErrorDetails == "" {
			t.Errorf("%s: got %+v, want %s", context, f, want)
		}
	}
	if f := a.flag(404, a.service, "none", visitor); f.ErrorCode != "FLAG_NOT_FOUND" || f.Key != "none" {
		t.Errorf("got %+v", f)
	}
	a.flag(404, a.stranger, o.ID, visitor)
	a.flag(401, "", o.ID, visitor)
	a.must(200, patch, "/api/v2/optimizations/"+o.ID, a.editor, `{"status":"archived"}`)
	if f := a.flag(200, a.service, o.ID, visitor); f.Reason != "DISABLED" || f.Value != nil {
		t.Errorf("archived: got %+v, want it disabled", f)
	}
}

func TestFlagOfFamily(t *testing.T) {
	a := startAPI(t)
	id := a.create(fmt.Sprintf(banditBody, "b"))
	a.stand(id, "challenger")
	a.stand(id, "champion")
	family := "Bandit"
	f := a.flag(200, a.service, family, `{"targetingKey":"c1","income":60000,"address":{"city":"Bern"},"offers":["o1",{"id":"o2","attributes":{"price":3}}],"tags":["a"]}`)
	if f.Value != "o1" && f.Value != "o2" || f.Variant != f.Value || f.Metadata.DecisionID == "" || f.Metadata.ModelID != id || f.Metadata.Propensity <= 0 {
		t.Fatalf("got %+v, want one of the offers", f)
	}
	a.must(201, post, "/api/v1/respond", a.service, fmt.Sprintf(`{"decisionId":%q,"outcome":"accept"}`, f.Metadata.DecisionID))
	if r := a.do(post, prefixOFREP+"/"+family, a.service, `{"context":{"targetingKey":"c","offers":["o1"]}}`); !strings.Contains(string(r.body), `"propensity":1.0}`) {
		t.Errorf("one offer: got %s, want a propensity of 1.0", r.body)
	}
	if f := a.flag(400, a.service, family, `{"targetingKey":"c","offers":[1,2]}`); !strings.Contains(f.ErrorDetails, "a string or an object") {
		t.Errorf("numbers as offers: got %q, want both forms of an offer", f.ErrorDetails)
	}
	// The bandit has an arm now.
	if f := a.flag(200, a.service, family, `{"targetingKey":"c2","flags":null}`); f.Value == nil {
		t.Errorf("without offers: got %+v", f)
	}
	if f := a.flag(400, a.service, family, `{"targetingKey":"c2","offers":null}`); f.Value != nil {
		t.Errorf("with null for no offers: got %+v", f)
	}
	if r := a.do(post, prefixOFREP, a.service, `{"context":{"targetingKey":"c2","flags":["Bandit"]}}`); !strings.Contains(string(r.body), "a bulk evaluation has no families") {
		t.Errorf("in bulk: got %s, want the reason why the family is not found", r.body)
	}
	if f := a.flag(400, a.service, family, `{"targetingKey":"c","offers":["a","a",""]}`); !strings.Contains(f.ErrorDetails, "context.offers[1].id") || !strings.Contains(f.ErrorDetails, "context.offers[2]") {
		t.Errorf("got %q, want every field at fault", f.ErrorDetails)
	}
	for context, want := range map[string]string{
		`{"offers":["a"]}`:                                 "TARGETING_KEY_MISSING",
		`{"targetingKey":"c","offers":["a","a"]}`:          "INVALID_CONTEXT",
		`{"targetingKey":"c","tags":[1]}`:                  "INVALID_CONTEXT",
		`{"targetingKey":"c","x.y":1,"x":{"y":2}}`:         "INVALID_CONTEXT",
		`{"targetingKey":"c","offers":[{"name":"no id"}]}`: "INVALID_CONTEXT",
		`{"targetingKey":"c","offers":[""]}`:               "INVALID_CONTEXT",
		`{"targetingKey":7}`:                               "TARGETING_KEY_MISSING",
	} {
		if f := a.flag(400, a.service, family, context); f.ErrorCode != want {
			t.Errorf("%s: got %+v, want %s", context, f, want)
		}
	}
}

// A model that somebody makes, or promotes, does not change what a live flag is.
func TestFlagOutlivesAFamilyOfItsName(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(strings.Replace(fmt.Sprintf(pageBody, "mab", 0), "Signup page", "Bandit", 1))
	id := a.create(fmt.Sprintf(banditBody, "b")) // the family is Bandit
	for _, status := range []string{"draft", "challenger", "champion"} {
		if status != "draft" {
			a.stand(id, status)
		}
		if f := a.flag(200, a.service, "Bandit", `{"targetingKey":"v"}`); f.Metadata.OptimizationID != o.ID {
			t.Errorf("with a %s: got %+v, want the optimization's variant", status, f)
		}
	}
	a.must(200, patch, "/api/v2/optimizations/"+o.ID, a.editor, `{"status":"archived"}`)
	if f := a.flag(200, a.service, "Bandit", `{"targetingKey":"v","offers":["o1"]}`); f.Value != "o1" {
		t.Errorf("archived: got %+v, want the family's offer", f)
	}
}

func TestFlagsInBulk(t *testing.T) {
	a := startAPI(t)
	first := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	second := a.optimization(strings.Replace(fmt.Sprintf(pageBody, "mab", 0), "Signup page", "Other", 1))
	now := time.Now()
	a.Server.now = func() time.Time { return now }
	var got struct{ Flags []flagSeen }
	ask := func(status int, key, context string, headers ...string) *reply {
		t.Helper()
		r := a.must(status, post, prefixOFREP, key, `{"context":`+context+`}`, headers...)
		if got.Flags = nil; status == 200 {
			r.into(t, &got)
		}
		return r
	}
	exposures := func() (n int) {
		t.Helper()
		for _, id := range []string{first.ID, second.ID} {
			var r struct {
				Variants []struct{ Exposures int }
			}
			a.must(200, get, "/api/v2/optimizations/"+id+"/results", a.viewer, "").into(t, &r)
			for _, v := range r.Variants {
				n += v.Exposures
			}
		}
		return n
	}
	const visitor = `{"targetingKey":"v","device":"mobile"}`
	r := ask(200, a.service, visitor)
	if len(got.Flags) != 2 || got.Flags[0].Key != second.ID || got.Flags[1].Key != first.ID || got.Flags[0].Value == nil || exposures() != 2 {
		t.Fatalf("got %+v and %d exposures, want both optimizations and an exposure each", got.Flags, exposures())
	}
	etag := "If-None-Match: " + r.header.Get("ETag")
	if r := ask(304, a.service, visitor, etag); r.header.Get("ETag") == "" || len(r.body) != 0 || exposures() != 2 {
		t.Errorf("asked again: %v %s, %d exposures, want no further one", r.header, r.body, exposures())
	}
	ask(200, a.service, `{"targetingKey":"w"}`, etag)
	now = now.Add(flagsFresh)
	ask(200, a.service, visitor, etag)
	// An exposure of this millisecond has no weight yet, so the training needs an older one.
	older, _ := seen(first.ID, `{"headline":"long","badge":true}`, 0, 1, 0, func(int) string { return "older" })
	a.ingested("exposures", older)
	a.must(200, post, "/api/v2/models/"+first.ModelID+"/train", a.editor, "")
	a.must(200, patch, "/api/v2/optimizations/"+first.ID, a.editor, `{"status":"completed"}`)
	ask(200, a.service, visitor, etag)
	ask(200, a.service, fmt.Sprintf(`{"targetingKey":"v","flags":[%q,"Other","none"]}`, first.ID))
	if len(got.Flags) != 3 || got.Flags[1].Key != "Other" || got.Flags[1].Value == nil || got.Flags[2].ErrorCode != "FLAG_NOT_FOUND" {
		t.Errorf("named: got %+v", got.Flags)
	}
	ask(400, a.service, `{"flags":[]}`)

	// A page without a key.
	const shop = "Origin: https://shop.example"
	mine := fmt.Sprintf(`{"targetingKey":"v","flags":[%q,%q]}`, first.ID, second.ID)
	ask(401, "", mine)
	ask(401, "", visitor)
	a.must(200, patch, "/api/v2/optimizations/"+second.ID, a.editor, `{"public_serve":true,"allowed_origins":["https://shop.example"]}`)
	for _, path := range []string{prefixOFREP, prefixOFREP + "/" + second.ID} {
		r := a.do("OPTIONS", path, "", "", shop, "Access-Control-Request-Method: POST")
		if r.status != 204 || !strings.Contains(r.header.Get("Access-Control-Allow-Headers"), "If-None-Match, Sentry-Trace") {
			t.Errorf("preflight of %s: %d, %v", path, r.status, r.header)
		}
	}
	r = ask(200, "", mine, shop)
	if r.header.Get("Access-Control-Allow-Origin") != "https://shop.example" || !strings.Contains(r.header.Get("Access-Control-Expose-Headers"), "ETag") {
		t.Errorf("got %v", r.header)
	}
	if len(got.Flags) != 2 || got.Flags[0].ErrorCode != "FLAG_NOT_FOUND" || got.Flags[1].Metadata.RewardToken == "" {
		t.Fatalf("got %+v, want the public one alone", got.Flags)
	}
	a.must(200, post, "/api/v2/optimizations/"+second.ID+"/reward", "", fmt.Sprintf(`{"token":%q}`, got.Flags[1].Metadata.RewardToken))
	if r := ask(200, "", mine, "Origin: https://evil.example"); r.header.Get("Access-Control-Allow-Origin") != "" || got.Flags[1].Value != nil {
		t.Errorf("another site: %v, %+v", r.header, got.Flags)
	}
	a.flag(200, "", second.ID, visitor)
	a.flag(401, "", first.ID, visitor)
}

// With an ETag the page would get 304, and so keep the error, for half an hour.
func TestFlagsWhoseExposureFailedHaveNoETag(t *testing.T) {
	a := startAPI(t)
	a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	a.Server.engine.Memory.Full.Store(true)
	r := a.must(200, post, prefixOFREP, a.service, `{"context":{"targetingKey":"v"}}`)
	if etag := r.header.Get("ETag"); etag != "" || !strings.Contains(string(r.body), "errorCode") {
		t.Errorf("got the ETag %q and %s, want an error and no ETag", etag, r.body)
	}
}

func TestArchivedFlagByName(t *testing.T) {
	a := startAPI(t)
	const visitor = `{"targetingKey":"v","offers":["o1"]}`
	body := strings.Replace(fmt.Sprintf(pageBody, "mab", 0), "Signup page", "Bandit", 1)
	older, newer := a.optimization(body), a.optimization(body)
	a.must(200, patch, "/api/v2/optimizations/"+newer.ID, a.editor, `{"status":"archived"}`)
	if f := a.flag(200, a.service, "Bandit", visitor); f.Metadata.OptimizationID != older.ID {
		t.Errorf("got %+v, want the one that is not archived", f)
	}
	a.must(200, patch, "/api/v2/optimizations/"+older.ID, a.editor, `{"status":"archived"}`)
	if f := a.flag(200, a.service, "Bandit", visitor); f.Reason != "DISABLED" {
		t.Errorf("got %+v, want it disabled", f)
	}
	if r := a.must(200, post, "/ofrep/v1/evaluate/flags", a.service, `{"context":{"targetingKey":"v","flags":["Bandit"]}}`); !strings.Contains(string(r.body), "DISABLED") {
		t.Errorf("in bulk: got %s, want it disabled", r.body)
	}
	id := a.create(fmt.Sprintf(banditBody, "b"))
	a.stand(id, "challenger")
	a.stand(id, "champion")
	if f := a.flag(200, a.service, "Bandit", visitor); f.Metadata.ModelID != id {
		t.Errorf("got %+v, want the family of that name", f)
	}
}

func TestAPreviewOfAnOptimizationIsNoExposure(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	a.must(200, patch, "/api/v2/optimizations/"+o.ID, a.editor, `{"public_serve":true}`)
	const preview = `{"targetingKey":"v","dryRun":true}`
	if f := a.flag(200, a.service, o.ID, preview); f.Value == nil || f.Metadata.RewardToken != "" {
		t.Errorf("got %+v, want a value, and no token for a reward", f)
	}
	a.must(200, post, prefixOFREP, a.service, `{"context":`+preview+`}`)
	a.flag(200, a.service, o.ID, `{"targetingKey":"v"}`)
	if n := a.Server.engine.Optimizations.Served.Served.Load(); n != 1 {
		t.Errorf("got %d exposures, want that of the last read", n)
	}
}

func TestAnOriginMayNameItsDefaultPort(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	a.must(200, patch, "/api/v2/optimizations/"+o.ID, a.editor, `{"public_serve":true,"allowed_origins":["https://a.example:443","http://b.example:80","http://c.example:443"]}`)
	for origin, want := range map[string]bool{"https://a.example": true, "http://b.example": true, "http://a.example": false, "http://c.example": false, "https://c.example": false} {
		if got := a.Server.engine.Optimizations.PublicOrigin(o.ID, origin); got != want {
			t.Errorf("%s is permitted: %t, want %t", origin, got, want)
		}
	}
}

func TestAFlagThatIsNamedTwiceHasOneExposure(t *testing.T) {
	a := startAPI(t)
	o := a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	var got struct{ Flags []flagSeen }
	a.must(200, post, prefixOFREP, a.service, fmt.Sprintf(`{"context":{"targetingKey":"v","flags":[%[1]q,"Signup page",%[1]q]}}`, o.ID)).into(t, &got)
	if len(got.Flags) != 3 || got.Flags[1].Key != "Signup page" || got.Flags[2].Value == nil {
		t.Errorf("got %+v, want a value for each name", got.Flags)
	}
	if n := a.Server.engine.Optimizations.Served.Served.Load(); n != 1 {
		t.Errorf("got %d exposures, want 1", n)
	}
}

func TestFlagsWithoutAKeyCountForEachOptimization(t *testing.T) {
	a := startAPI(t)
	var ids [3]string
	for i := range ids {
		ids[i] = a.optimization(fmt.Sprintf(pageBody, "mab", 0)).ID
		a.must(200, patch, "/api/v2/optimizations/"+ids[i], a.editor, `{"public_serve":true}`)
	}
	a.Server.limiters[ClassServe] = newLimiter(ClassServe, RateLimit{2, time.Hour})
	evaluate := func(status int, flags ...string) {
		t.Helper()
		a.must(status, post, prefixOFREP, "", `{"context":{"targetingKey":"v","flags":["`+strings.Join(flags, `","`)+`"]}}`)
	}
	evaluate(200, ids[0], ids[2], ids[2]) // named twice, counted once
	evaluate(200, ids[0], ids[2])
	evaluate(429, ids[1], ids[2])
	evaluate(200, ids[1])
}

func TestALimitedKeyTakesNoFlagOfOthers(t *testing.T) {
	a := startAPI(t)
	named := func(name string) string {
		return a.optimization(strings.Replace(fmt.Sprintf(pageBody, "mab", 0), "Signup page", name, 1)).ID
	}
	rename := func(status int, key, id, name string) {
		t.Helper()
		a.must(status, patch, "/api/v2/optimizations/"+id, key, fmt.Sprintf(`{"name":%q}`, name))
	}
	named("Checkout")
	a.must(200, patch, "/api/v2/optimizations/"+named("Old"), a.editor, `{"status":"archived"}`)
	for _, family := range []string{"cards", "loans"} {
		a.create(fmt.Sprintf(`{"key":%[1]q,"name":%[1]q,"family":%[1]q,"modelType":"thompson_bandit"}`, family))
	}
	own, second := named("Own"), named("Second")
	var team struct{ Key string }
	a.must(201, post, "/api/v1/api-keys", a.admin, fmt.Sprintf(`{"name":"team","role":"editor","families":["cards"],"optimizations":[%q,%q]}`, own, second)).into(t, &team)

	for _, name := range []string{"Checkout", "Old", "loans"} {
		rename(403, team.Key, own, name)
	}
	for _, name := range []string{"Second", "cards", "Free"} {
		rename(200, team.Key, own, name)
	}
	rename(200, a.editor, own, "Checkout")
	rename(200, team.Key, own, "Checkout") // no change
}

// Every page reads its flag twice and once more as a preview, and every second customer accepts.
func TestAFlagThatIsReadTwiceIsOneDecision(t *testing.T) {
	a := startAPI(t)
	id := a.create(`{"key":"m","name":"banners","modelType":"contextual_bandit"}`)
	a.stand(id, "challenger")
	a.stand(id, "champion")
	read := func(status int, more string) flagSeen {
		return a.flag(status, a.service, "banners", `{"targetingKey":"c","age":40,"offers":["a","b","c"],`+more+`}`)
	}
	const pages = 20
	for i := range pages {
		page := fmt.Sprintf(`"idempotencyKey":"page-%d","dryRun":false`, i)
		first, again := read(200, page), read(200, page)
		if first.Metadata.DecisionID != again.Metadata.DecisionID {
			t.Fatalf("the second read is %+v, want the decision of %+v", again, first)
		}
		if preview := read(200, `"dryRun":true`); preview.Value == nil || preview.Metadata.DecisionID != "" {
			t.Fatalf("a dry run: got %+v, want an offer and no decision", preview)
		}
		if i%2 == 0 {
			a.must(201, post, "/api/v1/respond", a.service, `{"decisionId":"`+first.Metadata.DecisionID+`","outcome":"accept"}`)
		}
	}
	a.engine.Outcomes.RecordSilence(t.Context(), decision.TimeOf(time.Now().Add(2*time.Hour)))
	var history struct {
		Data []struct {
			Outcome    string
			Attributes map[string]any
		}
	}
	a.must(200, get, "/api/v1/interaction-history?limit=100", a.viewer, "").into(t, &history)
	got := map[string]int{}
	for _, row := range history.Data {
		if got[row.Outcome]++; len(row.Attributes) != 1 {
			t.Fatalf("got the attributes %v, want the age alone", row.Attributes)
		}
	}
	if len(got) != 2 || got["accept"] != pages/2 || got[decision.NoResponse] != pages/2 {
		t.Errorf("got the outcomes %v, want %d yeses and as many silences", got, pages/2)
	}
	read(400, `"idempotencyKey":7`)
	read(400, `"dryRun":"yes"`)
}

func TestARefusedFlagIsNoScore(t *testing.T) {
	a := startAPI(t)
	for family, body := range map[string]string{"Bandit": banditBody, "Card": scorecardBody} {
		id := a.create(fmt.Sprintf(body, family))
		a.stand(id, "challenger")
		a.stand(id, "champion")
		a.flag(400, a.service, family, `{"targetingKey":"c"}`)
		a.engine.Monitoring.Scores.Replicate(t.Context(), decision.TimeOf(time.Now()))
		var m struct{ Total struct{ Served int } }
		if a.must(200, get, "/api/v1/algorithm-models/"+id+"/monitoring", a.viewer, "").into(t, &m); m.Total.Served != 0 {
			t.Errorf("%s: got %d served scores, want none", family, m.Total.Served)
		}
	}
}

func TestBulkFlagsHaveTheirIndex(t *testing.T) {
	a := startAPI(t)
	a.optimization(fmt.Sprintf(pageBody, "mab", 0))
	for _, dry := range []bool{false, true} {
		r := a.must(200, post, prefixOFREP, a.service, fmt.Sprintf(`{"context":{"targetingKey":"v","dryRun":%t}}`, dry))
		if got := r.header.Get("X-Applied-Index"); (got == "") != dry {
			t.Errorf("dry run %t: got the index %q", dry, got)
		}
	}
}

func TestManyFlagsTakeMemoryForBodies(t *testing.T) {
	a := startAPI(t)
	a.bodies.take(sender{1, 2}, 0, a.bodies.most)
	defer a.bodies.free(sender{1, 2}, a.bodies.most)
	a.must(200, post, prefixOFREP, a.service, `{"context":{"targetingKey":"v","flags":["a","b","c","d"]}}`)
	a.must(503, post, prefixOFREP, a.service, `{"context":{"targetingKey":"v","flags":["a","b","c","d","e"]}}`)
}
