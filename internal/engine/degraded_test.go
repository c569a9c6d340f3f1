package engine

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// externalRivals starts a node whose champion has an endpoint that answers as given. Its fallback is 0.
func externalRivals(t *testing.T, answer string) (n *node, champion, challenger *catalogue.Model) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, answer) }))
	t.Cleanup(service.Close)
	n = fresh(t, func(c *Config) { c.Endpoints.AllowHTTP, c.Endpoints.Allow = true, []string{"127.0.0.1"} })
	champion = n.model("old", decision.ExternalEndpoint, "family", `"f"`, "config", fmt.Sprintf(`{"endpoint":%q,"fallbackScore":0}`, service.URL))
	challenger = n.points("new", "f", 1)
	n.stand(challenger.ID, decision.RegistryChallenger)
	n.stand(champion.ID, decision.RegistryChallenger)
	n.stand(champion.ID, decision.RegistryChampion)
	return n, champion, challenger
}

// rankForAll sends a request for each of 20 new customers, and returns how many have the champion.
func (n *node) rankForAll(x *catalogue.Experiment, req scoring.Request) (ofChampion int) {
	for i := range 20 {
		req.CustomerID = fmt.Sprint("c", i)
		if must(n.Experiments.Assignment(n.tenant, x.ID, req.CustomerID, now())).ModelID == x.ChampionModelID {
			ofChampion++
		}
		n.answer(req)
	}
	n.Experiments.Reporter.Report(n.ctx, now())
	return ofChampion
}

func (n *node) shownOfChampion(x *catalogue.Experiment) string {
	return string(must(json.Marshal(n.results(x.ID).Variants[0])))
}

func TestFallbacksHoldBackAPromotion(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		answer         string
		byID, degraded bool
	}{
		"down":                   {`down`, false, true},
		"down, and asked by id":  {`down`, true, true},
		"percent":                {`{"scores":[{"offerId":"a","score":5},{"offerId":"b","score":50}]}`, false, true},
		"omits what is not best": {`{"scores":[{"offerId":"b","score":0.5}]}`, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, champion, challenger := externalRivals(t, c.answer)
			req := scoring.Request{Family: "f", Offers: named("a", "b")}
			if c.byID {
				req.Family, req.ModelID = "", champion.ID
			}
			n.answer(req) // before the start
			x := n.won(champion, challenger, "")
			decisions, degraded := n.rankForAll(x, req), 0
			if c.degraded {
				degraded = decisions
			}
			req.DryRun = true
			n.rankForAll(x, req)
			if got, want := n.shownOfChampion(x), fmt.Sprintf(`"endpoint":{"decisions":%d,"degraded":%d}`, decisions, degraded); !strings.Contains(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
			tomorrow := now() + 25*oneHour
			v := n.resultsAt(x.ID, tomorrow).Variants[1]
			if held := len(v.HeldBack) == 1 && v.HeldBack[0].Reason == "degraded"; held != c.degraded || (v.Verdict() == "better") == c.degraded {
				t.Errorf("got %q, held back by %+v", v.Verdict(), v.HeldBack)
			}
			n.Experiments.PromoteWinners(n.ctx, tomorrow)
			if got := n.get(challenger.ID).RegistryStatus; (got == decision.RegistryChampion) == c.degraded {
				t.Errorf("the challenger is %s", got)
			}
		})
	}
}

func TestAnEndpointThatFailsOpensAnAlert(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		answer string
		level  uint8
		want   int
	}{{`down`, 19, 1}, {`down`, 18, 0}, {`{"scores":[{"offerId":"b","score":0.5}]}`, 19, 0}} {
		n, _, _ := externalRivals(t, c.answer)
		n.applyAtLevel(c.level)
		for range 10 {
			n.answer(scoring.Request{Family: "f", Offers: named("a", "b")})
		}
		n.Monitoring.Scores.Replicate(n.ctx, now())
		monitoring.NewWatcher(n.Monitoring).Look(n.ctx, now())
		if got := n.alertsOf(n.tenant, monitoring.AlertFilter{Rule: "endpoint_failing", Severity: "critical"}); len(got) != c.want {
			t.Errorf("%+v: got the alerts %+v", c, got)
		}
	}
}

// The counts wait for level 16, outlast a snapshot, and start again with the samples.
func TestTheCountsOfFallbacksAreReplicated(t *testing.T) {
	t.Parallel()
	n, champion, challenger := externalRivals(t, `down`)
	x := n.experiment(definition("e", "active", champion.ID, 50, challenger.ID, 50))
	n.applyAtLevel(15)
	req := scoring.Request{Family: "f"}
	decisions := n.rankForAll(x, req)
	if got := n.shownOfChampion(x); strings.Contains(got, "endpoint") {
		t.Errorf("at level 15 got %s, want no counts", got)
	}
	n.applyAtLevel(16)
	n.alter(x.ID, `{"name":"renamed"}`)
	decisions += n.rankForAll(x, req)
	n.snapshot()
	n = n.restart(t)
	if got, want := n.shownOfChampion(x), fmt.Sprintf(`"degraded":%d}`, decisions); !strings.Contains(got, want) {
		t.Errorf("after a restart got %s, want %s", got, want)
	}
	n.alter(x.ID, `{"holdoutPercent":0,"trafficSplit":{"championPct":40},"challengers":[{"modelId":"`+challenger.ID+`","trafficPct":60}]}`)
	if got := n.shownOfChampion(x); strings.Contains(got, "endpoint") {
		t.Errorf("after a change of the split got %s, want no counts", got)
	}
}

func TestDecisionsForAPausedChallengerAreCounted(t *testing.T) {
	t.Parallel()
	n, champion, challenger := externalRivals(t, `down`)
	x, req := n.won(champion, challenger, ""), scoring.Request{Family: "f", Offers: named("a", "b")}
	n.rankForAll(x, req)
	if _, _, err := n.Registry.UpdateModel(n.ctx, n.w(), challenger.ID, catalogue.ModelFields{Status: new(decision.StatusPaused)}); err != nil {
		t.Fatal(err)
	}
	for i, level := range []uint8{experiment.LevelReplaced - 1, experiment.LevelReplaced} {
		n.applyAtLevel(level)
		want := i * (20 - n.rankForAll(x, req))
		if v := n.results(x.ID).Variants; v[0].Replaced != 0 || v[1].Replaced != uint64(want) {
			t.Errorf("level %d: got %d and %d, want 0 and %d", level, v[0].Replaced, v[1].Replaced, want)
		}
	}
}
