package catalogue

import (
	"cmp"
	"testing"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

func TestWhichBanditsLearnFromARival(t *testing.T) {
	const own = `{"filter":{"modelIdOnly":true}}`
	for name, tc := range map[string]struct {
		level              uint8
		bandit, rival      decision.ModelType
		family, learning   string // of the rival, of the bandit
		config, ofRival    string // the rival's config and learningConfig
		movedTo, later     string // the same after the start
		draft, idle, ended bool
		deleted, want      bool
	}{
		"default":                 {want: true},
		"draft":                   {draft: true, want: true},
		"own outcomes":            {learning: own},
		"two bandits":             {rival: decision.ThompsonBandit},
		"no traffic":              {idle: true},
		"other family":            {family: "g"},
		"named family":            {family: "g", learning: `{"filter":{"families":["z","y","g"]}}`, want: true},
		"all families":            {family: "g", learning: `{"filter":{"families":["*"]}}`, want: true},
		"filter before the start": {draft: true, later: own},
		"filter after the start":  {later: own, want: true},
		"filter after the end":    {ended: true, later: own, want: true},
		"filter below the level":  {level: levelSharedLearning - 1, later: own},
		"filter removed":          {learning: own, later: `{}`, want: true},
		"removed after the end":   {ended: true, learning: own, later: `{}`},
		"rival moves out":         {movedTo: "g", want: true},
		"winner moves in":         {ended: true, family: "g", movedTo: "f"},
		"an endpoint":             {bandit: decision.ContextualBandit, rival: decision.ExternalEndpoint, level: experiment.LevelHiddenInputs, later: own, want: true},
		"endpoint, older level":   {bandit: decision.ContextualBandit, rival: decision.ExternalEndpoint},
		"the same inputs":         {bandit: decision.ContextualBandit, level: experiment.LevelHiddenInputs},
		"rival explores less":     {level: experiment.LevelExploration, rival: decision.EpsilonGreedy, config: `{"epsilon":0.05}`, want: true},
		"less, but alone":         {level: experiment.LevelExploration, rival: decision.EpsilonGreedy, config: `{"epsilon":0.05}`, ofRival: own},
		"less, older level":       {rival: decision.EpsilonGreedy, config: `{"epsilon":0.05}`},
		"as much":                 {level: experiment.LevelExploration, rival: decision.EpsilonGreedy},
		"another type":            {level: experiment.LevelExploration, bandit: decision.ThompsonBandit, rival: decision.EpsilonGreedy},
		"rival never explores":    {level: experiment.LevelExploration, bandit: decision.ThompsonBandit, rival: decision.EpsilonGreedy, config: `{"epsilon":0}`, want: true},
		"rival deleted":           {ended: true, deleted: true, want: true},
	} {
		ok := func(_ any, err error) {
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
		c := New()
		c.SetSettings(Settings{Level: cmp.Or(tc.level, levelSharedLearning)})
		newTenant(t, c, "t")
		ok(c.CreateModel("t", "a", &ModelFields{Key: new("a"), Name: new("a"), ModelType: new(cmp.Or(tc.bandit, decision.EpsilonGreedy)), Family: new("f"), LearningConfig: []byte(cmp.Or(tc.learning, `{}`))}, 1))
		ok(c.CreateModel("t", "b", &ModelFields{Key: new("b"), Name: new("b"), ModelType: new(cmp.Or(tc.rival, decision.Scorecard)), Family: new(cmp.Or(tc.family, "f")),
			Config: []byte(cmp.Or(tc.config, `{}`)), LearningConfig: []byte(cmp.Or(tc.ofRival, `{}`))}, 1))
		d := experiment.Between("a", "b")
		d.Key, d.Name, d.Status = "x", "x", experiment.StatusActive
		if tc.draft {
			d.Status = experiment.StatusDraft
		}
		if tc.idle {
			d.TrafficSplit.ChampionPct, d.Challengers[0].TrafficPct = 100_00, 0
		}
		ok(c.CreateExperiment("t", "x", &d, 0, 2))
		if tc.ended {
			ok(c.UpdateExperiment("t", "x", []byte(`{"status":"completed"}`), 3))
		}
		switch {
		case tc.later != "":
			ok(c.UpdateModel("t", "a", &ModelFields{LearningConfig: []byte(tc.later)}, "me", false, 4))
		case tc.movedTo != "":
			ok(c.UpdateModel("t", "b", &ModelFields{Family: &tc.movedTo}, "me", false, 4))
		case tc.deleted:
			ok(c.DeleteModel("t", "b", "me", 4))
		}
		_, r, err := reopened(t, c).Results("t", "x", 5)
		if err != nil || (r.Variants[0].SharedLearning != "") != tc.want {
			t.Errorf("%s: got %+v, %v, want a warning: %v", name, r.Variants, err, tc.want)
		}
	}
}

func TestAFilterIsReadOnceForAllExperiments(t *testing.T) {
	read, m := learners{}, &ModelRecord{Model: Model{LearningConfig: []byte(`{"filter":{"families":["g"]}}`)}}
	if n := testing.AllocsPerRun(100, func() { read.of(m) }); n > 0 {
		t.Errorf("%v allocations for each pair of variants, want 0", n)
	}
}
