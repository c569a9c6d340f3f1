package httpapi

import (
	"fmt"
	"testing"
)

// A key of the champion's family gets rankings of a challenger of another one. Without their
// outcomes the challenger would lose.
func TestALimitedKeyAnswersTheChallengersOfItsFamily(t *testing.T) {
	a := startAPI(t)
	model := func(family string) string {
		return a.create(fmt.Sprintf(`{"key":%[1]q,"name":%[1]q,"family":%[1]q,"modelType":"thompson_bandit","status":"active"}`, family))
	}
	champion, challenger := model("cards"), model("trial")
	a.must(201, post, "/api/v1/experiments", a.admin, fmt.Sprintf(
		`{"key":"e","name":"e","status":"active","championModelId":%q,"trafficSplit":{"championPct":50},"challengers":[{"modelId":%q,"trafficPct":50}]}`, champion, challenger))
	var team struct{ Key string }
	a.must(201, post, "/api/v1/api-keys", a.admin, `{"name":"team","role":"service","families":["cards"]}`).into(t, &team)
	rank := func(key, path, more string) (r struct{ DecisionID, ModelKey string }) {
		a.must(200, post, "/api/v1/"+path+"/score-offer-set", key, `{"offers":[{"id":"a"}],`+more+`}`).into(t, &r)
		return r
	}
	respond := func(status int, decisionID, more string) {
		t.Helper()
		a.must(status, post, "/api/v1/respond", team.Key, fmt.Sprintf(`{"decisionId":%q,"outcome":"accept"%s}`, decisionID, more))
	}
	served := map[string]int{}
	for i := range 40 {
		more := fmt.Sprintf(`"customerId":"c%d"`, i)
		if i%2 == 0 {
			more += fmt.Sprintf(`,"decisionId":"own-%d"`, i)
		}
		r := rank(team.Key, "families/cards", more)
		if served[r.ModelKey]++; r.ModelKey == "cards" {
			respond(403, r.DecisionID, `,"customerId":"c","modelId":"trial"`)
		}
		respond(201, r.DecisionID, "")
	}
	if served["cards"] == 0 || served["trial"] == 0 {
		t.Errorf("got the rankings %v, want some of both models", served)
	}
	// What the challenger decides outside of the experiment is not this key's.
	respond(403, rank(a.service, "algorithm-models/trial", `"customerId":"other"`).DecisionID, "")
	respond(403, "unknown", `,"customerId":"c","modelId":"trial"`)
}
