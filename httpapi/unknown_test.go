package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/api"
)

// A late outcome of a deleted model is for its family, or for none.
func TestAnUnknownModelTeachesNoOtherFamily(t *testing.T) {
	const models = "/api/v1/algorithm-models/"
	a := startAPI(t)
	for key, family := range map[string]string{"old": "loans", "new": "loans", "other": "news"} {
		a.create(fmt.Sprintf(`{"key":%q,"name":"n","family":%q,"modelType":"thompson_bandit"}`, key, family))
	}
	var ranked struct{ DecisionID string }
	a.must(200, post, models+"old/score-offer-set", a.service, `{"customerId":"c","offers":[{"id":"joined"}]}`).into(t, &ranked)
	a.must(204, remove, models+"old", a.editor, "")
	for _, c := range []struct {
		offer, members string
		learners       string
	}{
		{"joined", `"modelId":"old","decisionId":"` + ranked.DecisionID + `"`, "new"},
		{"by-family", `"modelId":"loans"`, "new"},
		{"deleted", `"modelId":"old"`, ""},
		{"imported", `"modelId":"another-system","importId":"i"`, "new other"},
	} {
		var got api.Recorded
		a.must(201, post, "/api/v1/respond", a.service, fmt.Sprintf(`{"customerId":"c","outcome":"accept","offerId":%q,%s}`, c.offer, c.members)).into(t, &got)
		if got.UnknownModel != (c.learners == "") {
			t.Errorf("%s: unknownModel is %v", c.offer, got.UnknownModel)
		}
		for _, key := range []string{"new", "other"} {
			learned := strings.Contains(string(a.must(200, get, models+key+"/export", a.editor, "").body), `"`+c.offer+`"`)
			if learned != strings.Contains(c.learners, key) {
				t.Errorf("%s: the model %s has learned it: %v", c.offer, key, learned)
			}
		}
	}
}

func TestAMisspeltLimitMakesNoKey(t *testing.T) {
	a := startAPI(t)
	for member, want := range map[string]int{`"family":"cards"`: 400, `"optimization":"o"`: 400, `"expires_at":"2999-01-01T00:00:00Z"`: 400, `"note":"ignored"`: 201} {
		if r := a.testServer.do(post, "/api/v1/api-keys", a.admin, `{"name":"k","role":"viewer",`+member+`}`); r.status != want {
			t.Errorf("%s: got %d, want %d", member, r.status, want)
		}
	}
}
