package httpapi

import (
	"fmt"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
)

// Every ranking is sent twice, and every second customer accepts.
func TestARankingWithAnIdempotencyKeyIsOneDecision(t *testing.T) {
	a := startAPI(t)
	id := a.create(`{"key":"m","name":"m","modelType":"thompson_bandit","learningConfig":{"reward":{"silence":"negative"}}}`)
	type ranking struct {
		DecisionID string
		Scores     []struct{ OfferID string }
	}
	rank := func(key, more string) (r ranking) {
		a.must(200, post, "/api/v1/algorithm-models/"+id+"/score-offer-set", a.service,
			`{"offers":[{"id":"a"},{"id":"b"},{"id":"c"}],`+more+`}`, "Idempotency-Key: "+key).into(t, &r)
		return r
	}
	const visits, customer = 20, `"customerId":"c"`
	for i := range visits {
		first, again := rank(fmt.Sprint("k", i), customer), rank(fmt.Sprint("k", i), customer)
		if first.DecisionID != again.DecisionID { // the order may differ: silence teaches in the background
			t.Errorf("the repetition is %v, want %v", again, first)
		}
		if i%2 == 0 {
			a.must(201, post, "/api/v1/respond", a.service, `{"decisionId":"`+again.DecisionID+`","outcome":"accept"}`)
		}
	}
	a.engine.Outcomes.RecordSilence(t.Context(), decision.TimeOf(time.Now().Add(2*time.Hour)))
	var history struct{ Data []struct{ Outcome string } }
	a.must(200, get, "/api/v1/interaction-history?limit=100", a.viewer, "").into(t, &history)
	got := map[string]int{}
	for _, row := range history.Data {
		got[row.Outcome]++
	}
	if len(got) != 2 || got["accept"] != visits/2 || got[decision.NoResponse] != visits/2 {
		t.Errorf("got the outcomes %v, want %d yeses and as many silences", got, visits/2)
	}
	if rank("k", customer).DecisionID == rank("k", `"customerId":"other"`).DecisionID {
		t.Error("two requests with one key are one decision")
	}
	if rank("k", customer+`,"customerAttributes":{"a":1,"b":"é"}`).DecisionID != rank("k", ` "customerAttributes": {"b": "\u00e9", "a": 1.0}, `+customer).DecisionID {
		t.Error("one request in other JSON is another decision")
	}
	if rank("k", customer+`,"customerAttributes":{"a":1}`).DecisionID == rank("k", customer+`,"customerAttributes":{"a":2}`).DecisionID {
		t.Error("two requests with other attributes are one decision")
	}
	if got := rank("k", `"decisionId":"mine"`).DecisionID; got != "mine" {
		t.Errorf("got the id %q, want the client's own", got)
	}
	id = a.create(`{"key":"still","name":"still","modelType":"thompson_bandit","learningConfig":{"reward":{"silence":"ignore"}}}`)
	for i := range visits {
		if first, again := rank(fmt.Sprint("k", i), customer), rank(fmt.Sprint("k", i), customer); fmt.Sprint(first) != fmt.Sprint(again) {
			t.Errorf("the repetition is %v, want %v from a model that has not changed", again, first)
		}
	}
}
