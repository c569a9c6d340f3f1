package engine

import (
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/logsetting"
	"github.com/praetor-engine/praetor/internal/scoring"
	"github.com/praetor-engine/praetor/internal/testenv"
)

func quick(c *Config) { c.Decisions.Flush = time.Millisecond }

func (n *node) log(of catalogue.DecisionLogOf, enabled bool, percent float64) {
	n.t.Helper()
	d := logsetting.Default()
	d.Enabled, d.SamplePct = enabled, percent
	if _, _, err := n.Notifications.SetDecisionLog(n.ctx, n.w(), of, &d); err != nil {
		n.t.Fatalf("SetDecisionLog() = %v", err)
	}
}

// logged stops the node and returns what it logged for its tenant, by type.
func (n *node) logged() (decisions, outcomes []*decisionlog.Record) {
	n.t.Helper()
	n.stop()
	_, err := decisionlog.ReadAll(n.t.Context(), []string{filepath.Join(n.dir, "decisions", n.tenant)}, func(r *decisionlog.Record) error {
		if r.Type == decisionlog.TypeDecision {
			decisions = append(decisions, r)
		} else {
			outcomes = append(outcomes, r)
		}
		return nil
	})
	if err != nil && !strings.Contains(err.Error(), "no such file") {
		n.t.Fatal(err)
	}
	return decisions, outcomes
}

// rankLogged ranks offers as the API does.
func (n *node) rankLogged(id, decisionID, customer string, base decision.Row, all []scoring.Offer) []scoring.OfferScore {
	n.t.Helper()
	return n.answer(scoring.Request{ModelID: id, DecisionID: decisionID, CustomerID: customer, Row: base, Offers: all}).Ranked
}

// choose scores an offer, or lets a bandit choose one, as the API does.
func (n *node) choose(id, decisionID, offer string) *scoring.Answer {
	n.t.Helper()
	return n.answer(scoring.Request{ModelID: id, DecisionID: decisionID, Row: number("x", 0.5), Offer: scoring.Offer{ID: offer}, CustomerID: "c"})
}

// logs reports whether this node logs the decisions of a model.
func (n *node) logs(id string) bool {
	of, err := n.Machine.Directory.Model(n.tenant, id)
	if err != nil {
		return false
	}
	m, err := of.Scorable()
	return err == nil && m.Log != nil
}

func TestDecisionsAreLogged(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	line := n.model("line", decision.LogisticRegression, "modelState", `{"bias":0,"weights":{"x":1,"price":-1}}`)
	bandit := n.model("bandit", decision.ThompsonBandit, "family", `"bandits"`)
	for _, m := range []*catalogue.Model{line, bandit} {
		n.log(catalogue.DecisionLogOf{ModelID: m.ID}, true, 100)
	}
	n.record(append(repeat(5, outcome("click", "c", "a")), repeat(5, outcome("dismiss", "c", "b"))...)...)
	three := []scoring.Offer{{ID: "a", Attributes: number("price", 3)}, {ID: "b", Attributes: number("price", 1)}, {ID: "z", Attributes: number("price", 2)}}
	n.rankLogged(line.ID, "d1", "c", number("x", 0.5), three)
	drawn := n.rankLogged(bandit.ID, "d2", "c", nil, three)
	chosen := n.choose(bandit.ID, "d3", "")
	single := n.choose(line.ID, "d4", "a")
	o := outcome("click", "c", "b")
	o.DecisionID, o.IdempotencyKey = "d1", "once"
	first := n.record(o)
	n.record(o)
	n.record(outcome("click", "c", "b"))
	decisions, outcomes := n.logged()
	if len(decisions) != 4 || len(outcomes) != 2 {
		t.Fatalf("%d decisions and %d outcomes, want 4 and 2: the second is the duplicate, the third names no decision", len(decisions), len(outcomes))
	}
	d := decisions[0]
	if d.DecisionID != "d1" || d.Chosen() != 1 || *d.Propensity != 1 || *d.Candidates[0].Propensity != 0 || d.ModelKey != "line" || d.Route != decisionlog.RouteOfferSet ||
		!reflect.DeepEqual(decision.Row(d.Features), number("x", 0.5)) || !reflect.DeepEqual(decision.Row(d.Candidates[2].Features), number("price", 2)) {
		t.Errorf("a ranking by scores: %+v", d)
	}
	if h := d.Candidates[0].History.Summary(); h.Positives != 5 {
		t.Errorf("the history with the first offer is %+v", h)
	}
	d = decisions[1]
	if d.DecisionID != "d2" || d.Chosen() != drawn[0].Index || *d.Propensity != drawn[0].Propensity || d.Family != "bandits" {
		t.Errorf("a bandit's ranking: %+v, want offer %d with %v", d, drawn[0].Index, drawn[0].Propensity)
	}
	total := 0.0
	for _, c := range d.Candidates {
		total += *c.Propensity
	}
	if math.Abs(total-1) > 1e-6 {
		t.Errorf("a bandit's propensities add up to %v", total)
	}
	d = decisions[2]
	if d.DecisionID != "d3" || d.Chosen() != chosen.Chosen || *d.Propensity != chosen.Arms[chosen.Chosen].Propensity || len(d.Candidates) != 2 || d.Route != decisionlog.RouteScore {
		t.Errorf("a bandit's choice: %+v", d)
	}
	d = decisions[3]
	if d.DecisionID != "d4" || d.Chosen() != -1 || d.Propensity != nil || len(d.Candidates) != 1 || d.Candidates[0].Score != single.Result.Score {
		t.Errorf("the score of one offer: %+v", d)
	}
	for _, r := range outcomes {
		if r.DecisionID != "d1" || r.OfferID != "b" || r.Classification != "positive" || r.InteractionID != first[0].ID.String() {
			t.Errorf("outcome %+v", r)
		}
	}
}

// A query reads the files of one format. Without the outcomes it would find that nobody accepts.
func TestEachFormatHasTheOutcomesOfItsDecisions(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	formats := []string{"parquet", "ndjson"}
	models := map[string]string{}
	for i, format := range append(formats, formats...) { // two settings of a format write an outcome once
		m := n.model(fmt.Sprint("m", i), decision.EpsilonGreedy)
		models[format] = m.ID
		setting := catalogue.DecisionLog{Enabled: true, SamplePct: 100, Format: format}
		if _, _, err := n.Notifications.SetDecisionLog(n.ctx, n.w(), catalogue.DecisionLogOf{ModelID: m.ID}, &setting); err != nil {
			t.Fatal(err)
		}
	}
	for _, format := range formats {
		n.rankLogged(models[format], format, "c", nil, offersNamed(2))
		o := outcome("click", "c", "o1")
		o.DecisionID = format
		n.record(o)
	}
	n.stop()
	for _, format := range formats {
		files, _ := filepath.Glob(filepath.Join(n.dir, "decisions", n.tenant, "*."+format))
		var got []string
		_, err := decisionlog.ReadAll(t.Context(), files, func(r *decisionlog.Record) error {
			if r.DecisionID == format {
				got = append(got, r.Type)
			}
			return nil
		})
		if want := []string{decisionlog.TypeDecision, decisionlog.TypeOutcome}; err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("*.%s has %v of its decision (%v), want %v", format, got, err, want)
		}
	}
}

// Evidence makes another order of a bandit's draws: their probabilities are not
// known then.
func TestAdaptedBanditsHaveNoPropensity(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	bandit := n.model("bandit", decision.ThompsonBandit, "learningConfig", `{"adaptive":"ladder"}`)
	n.log(catalogue.DecisionLogOf{ModelID: bandit.ID}, true, 100)
	n.record(repeat(60, outcome("click", "c", "a"))...)
	n.rankLogged(bandit.ID, "d1", "c", nil, named("a", "b"))
	decisions, _ := n.logged()
	if d := decisions[0]; d.Propensity != nil || d.Choice == nil || d.Candidates[0].Propensity != nil || d.Candidates[0].ModelScore == nil {
		t.Errorf("an adapted ranking: %+v", d)
	}
}

func TestASampleIsLogged(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.EpsilonGreedy)
	n.log(catalogue.DecisionLogOf{ModelID: m.ID}, true, 25)
	want := map[string]bool{}
	for i := range 400 {
		id := fmt.Sprint("d", i)
		n.rankLogged(m.ID, id, "c", nil, offersNamed(2))
		o := outcome("click", "c", "o1")
		o.DecisionID = id
		n.record(o)
		if decisionlog.Sampled(id, 25) {
			want[id] = true
		}
	}
	decisions, outcomes := n.logged()
	for _, all := range [][]*decisionlog.Record{decisions, outcomes} {
		got := map[string]bool{}
		for _, r := range all {
			got[r.DecisionID] = true
		}
		if !reflect.DeepEqual(got, want) || len(want) < 60 || len(want) > 140 {
			t.Errorf("%d records, want the %d of the sample", len(got), len(want))
		}
	}
}

// A model's own setting wins over its family's, and both survive a restart, from
// the log and from a snapshot.
func TestWhoseDecisionsAreLogged(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	a := n.model("a", decision.Scorecard, "family", `"f"`)
	b := n.model("b", decision.Scorecard, "family", `"f"`)
	other := n.model("other", decision.Scorecard, "family", `"g"`)
	family := catalogue.DecisionLogOf{Family: "f"}
	n.log(family, true, 50)
	n.log(catalogue.DecisionLogOf{ModelID: b.ID}, false, 100)
	check := func(what string, n *node) {
		t.Helper()
		for _, tc := range []struct {
			id, source string
			logs       bool
		}{{a.ID, "family", true}, {b.ID, "model", false}, {other.ID, "default", false}} {
			logs := n.logs(tc.id)
			state, err := n.Notifications.DecisionLog("t1", catalogue.DecisionLogOf{ModelID: tc.id})
			if err != nil || state.Source != tc.source || state.Enabled != tc.logs || logs != tc.logs {
				t.Errorf("%s: %s has %+v, %v and logs %v, want the setting of %s", what, tc.id, state, err, logs, tc.source)
			}
		}
	}
	check("at first", n)
	digest := n.digest()
	n = n.restart(t)
	check("after a replay", n)
	if err := n.TakeSnapshot(n.ctx); err != nil {
		t.Fatal(err)
	}
	n = n.restart(t)
	check("after a snapshot", n)
	if got := n.digest(); got.Registry != digest.Registry {
		t.Errorf("digest %s after a restart, want %s", got.Registry, digest.Registry)
	}
	if _, _, err := n.Notifications.SetDecisionLog(n.ctx, n.w(), family, nil); err != nil {
		t.Fatal(err)
	}
	if got := n.digest(); got.Registry == digest.Registry {
		t.Error("the digest does not know what is logged")
	}
	// What a setting is of takes it along.
	n.log(family, true, 50)
	for _, m := range []*catalogue.Model{a, b} {
		if _, err := n.Registry.DeleteModel(n.ctx, n.w(), m.ID, false); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := n.Notifications.DecisionLog("t1", family); decision.KindOf(err) != decision.KindNotFound {
		t.Errorf("a family without models: %v", err)
	}
	c := n.model("c", decision.Scorecard, "family", `"f"`)
	if n.logs(c.ID) {
		t.Error("a new family of the same name is logged")
	}
	if all := n.Machine.Directory.OutcomesLogged("t1"); all != nil {
		t.Errorf("nothing is logged, but there are settings: %+v", all)
	}
	for _, bad := range []catalogue.DecisionLog{{SamplePct: 101, Format: "ndjson"}, {SamplePct: 1.234, Format: "ndjson"}, {Format: "csv"}, {SamplePct: math.NaN(), Format: "ndjson"}} {
		if _, _, err := n.Notifications.SetDecisionLog(n.ctx, n.w(), catalogue.DecisionLogOf{ModelID: c.ID}, &bad); decision.KindOf(err) != decision.KindBadRequest {
			t.Errorf("%+v: %v", bad, err)
		}
	}
}

// Each node logs what it served and acknowledged; together it is everything, once.
func TestNodesLogWhatTheyServe(t *testing.T) {
	t.Parallel()
	nodes := trio(t, quick)
	m := nodes[0].model("m", decision.EpsilonGreedy)
	nodes[0].log(catalogue.DecisionLogOf{ModelID: m.ID}, true, 100)
	for i, n := range nodes {
		until(t, n.ctx, func() bool { return n.logs(m.ID) })
		n.rankLogged(m.ID, fmt.Sprint("d", i), "c", nil, offersNamed(2))
		o := outcome("click", "c", "o1")
		o.DecisionID = fmt.Sprint("d", (i+1)%3) // of another node's decision
		n.record(o)
	}
	until(t, nodes[0].ctx, func() bool { // the names of the offers may be on their way
		digest := nodes[0].digest()
		return nodes[1].digest().Registry == digest.Registry && nodes[2].digest().Registry == digest.Registry
	})
	for i, n := range nodes {
		decisions, outcomes := n.logged()
		if len(decisions) != 1 || decisions[0].DecisionID != fmt.Sprint("d", i) || decisions[0].Node != fmt.Sprintf("n%d", i+1) {
			t.Errorf("node %d logged the decisions %+v", i+1, decisions)
		}
		if len(outcomes) != 1 || outcomes[0].DecisionID != fmt.Sprint("d", (i+1)%3) {
			t.Errorf("node %d logged the outcomes %+v", i+1, outcomes)
		}
	}
}

func TestADeletedTenantsDecisionsGo(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.Scorecard)
	n.log(catalogue.DecisionLogOf{ModelID: m.ID}, true, 100)
	n.rankLogged(m.ID, "d1", "c", nil, offersNamed(2))
	until(t, n.ctx, func() bool { return n.Stats().DecisionLog.Records == 1 })
	if _, err := n.Access.DeleteTenant(n.ctx, core.Write{Principal: core.Principal{Role: decision.RoleOperator}}, "t1"); err != nil {
		t.Fatal(err)
	}
	until(t, n.ctx, func() bool { return n.Stats().DecisionLog.Files == 0 })
	if decisions, _ := n.logged(); len(decisions) != 0 {
		t.Errorf("%d decisions are left", len(decisions))
	}
}

// Logging allocates nothing on the score path, and not logging costs nothing.
func TestLoggingAllocatesNothing(t *testing.T) {
	if testenv.Race {
		t.Skip("pools forget at random under the race detector")
	}
	n := fresh(t)
	ids := scored(n)
	var a scoring.Answer
	ranking := scoring.Request{Tenant: "t1", CustomerID: "c0", Row: customer, Offers: offersNamed(20), At: now(), Rand: rand.New(rand.NewPCG(1, 2))}
	for what, id := range ids {
		n.log(catalogue.DecisionLogOf{ModelID: id}, true, 100)
		ranking.ModelID = id
		single := ranking
		single.Offers = nil
		decide := func() {
			if err := n.Rank(n.ctx, &ranking, &a); err != nil || a.DecisionID == "" {
				t.Fatalf("the ranking %q is not logged: %v", a.DecisionID, err)
			}
			if err := n.Score(n.ctx, &single, &a); err != nil || a.DecisionID == "" {
				t.Fatalf("the score %q is not logged: %v", a.DecisionID, err)
			}
		}
		for range 100 {
			decide()
		}
		if got := testenv.Allocs(200, decide); got != 0 {
			t.Errorf("%s: %v allocations for two decisions that are logged, want 0", what, got)
		}
	}
}

func TestASmallerSampleKeepsTheOutcomesOfEarlierDecisions(t *testing.T) {
	t.Parallel()
	n := fresh(t, quick)
	m := n.model("m", decision.EpsilonGreedy)
	of := catalogue.DecisionLogOf{ModelID: m.ID}
	n.log(of, true, 100)
	const count = 50
	for i := range count {
		n.rankLogged(m.ID, fmt.Sprint("d", i), "c", nil, offersNamed(2))
	}
	n.log(of, true, 20)
	n.log(of, true, 10)
	for i := range count {
		o := outcome("click", "c", "o1")
		o.DecisionID = fmt.Sprint("d", i)
		n.record(o)
	}
	if decisions, outcomes := n.logged(); len(decisions) != count || len(outcomes) != count {
		t.Errorf("got %d decisions and %d outcomes, want %d of each", len(decisions), len(outcomes), count)
	}
	if got := n.Machine.Directory.OutcomesLogged(n.tenant).PercentAt(time.Now().Add(9 * 24 * time.Hour)); got != 10 {
		t.Errorf("after nine days: got %v %%, want 10", got)
	}
}
