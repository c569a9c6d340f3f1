package actors

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rs/zerolog"
	"pgregory.net/rapid"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
)

// Configurations that are permitted, and as far from the usual ones as they may be.
var extremes = map[decision.ModelType][]string{
	decision.ThompsonBandit: {
		`{}`, `{"discount":0.5}`, `{"discount":0.5,"priorBeta":1e-9}`, `{"discount":0.000001,"priorAlpha":1e-9,"priorBeta":1e12}`,
		`{"priorAlpha":1e12,"priorBeta":1e12,"maxArms":1}`, `{"discount":0.9,"bootstrap":{"x":{"rate":1,"weight":1e12},"y":{"rate":0,"weight":1e-9}}}`,
	},
	decision.EpsilonGreedy:    {`{}`, `{"epsilon":1,"decayRate":1e6}`, `{"epsilon":0,"maxArms":1}`},
	decision.ContextualBandit: {`{}`, `{"exploration":10,"maxOffers":1}`, `{"exploration":0}`},
	decision.OnlineLearner: {
		`{}`, `{"optimizer":"sgd","learningRate":10}`, `{"optimizer":"adagrad","learningRate":10}`, `{"learningRate":1e-9,"l1":1e6,"l2":1e6}`,
		`{"learningRate":10}`, `{"normalize":false}`, `{"normalize":false,"optimizer":"ftrl","learningRate":10}`, `{"crosses":[["a","b"],["b","offer.id"]]}`,
	},
	decision.Bayesian: {`{}`, `{"laplaceSmoothingAlpha":1e-9,"maxCategories":1}`, `{"laplaceSmoothingAlpha":1e6,"binEdges":{"a":[-1e308,0,1e308],"b":[]}}`},
}

const lastMillisecond = 253402300799999 // of the year 9999

var (
	// Weights that models of earlier builds may have, too.
	someWeights = []float64{1, 1, 1, -1, 1e-9, 5e-324, 1e6, -1e6, 1e12, -1e12, 1e30, -1e30, 1e100, math.MaxFloat64, -math.MaxFloat64}
	someTimes   = []int64{1, 1_770_000_000_000, 1_770_000_000_001, 1_770_086_400_000, 1_780_000_000_000, lastMillisecond}
	someNumbers = []float64{0, 1, -1, 3, 9.99, 1e-9, 5e-324, 1e12, 1e40, 1e100, 1e200, -1e200, math.MaxFloat64, -math.MaxFloat64}
	someTexts   = []string{"", "free", "golf", "wine", "1"}
	someIDs     = []string{"", "x", "y", "z"}
)

func drawRow(t *rapid.T, label string) (row decision.Row) {
	for _, name := range []string{"a", "b", "c"} {
		switch rapid.IntRange(0, 5).Draw(t, label+" kind of "+name) {
		case 1:
			row = append(row, decision.Field{Name: name, Kind: decision.Text, Text: rapid.SampledFrom(someTexts).Draw(t, "text")})
		case 2, 3:
			row = append(row, decision.Field{Name: name, Kind: decision.Number, Num: rapid.SampledFrom(someNumbers).Draw(t, "number")})
		case 4:
			row = append(row, decision.Field{Name: name, Kind: decision.Bool, Num: float64(rapid.IntRange(0, 1).Draw(t, "bool"))})
		case 5:
			members := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"chess", "golf", "opera", "wine"}), 0, 3, rapid.ID).Draw(t, "members")
			slices.Sort(members)
			for _, m := range members {
				row = append(row, decision.Field{Name: name, Kind: decision.Member, Text: m})
			}
			if len(members) == 0 {
				row = append(row, decision.Field{Name: name, Kind: decision.EmptySet})
			}
		}
	}
	return row
}

func drawOutcome(t *rapid.T) decision.Outcome {
	id := rapid.SampledFrom(someIDs)
	o := decision.Outcome{
		ID: decision.InteractionID{Index: 2}, CustomerID: "c", OfferID: id.Draw(t, "offer"), CategoryID: id.Draw(t, "category"), ChannelID: id.Draw(t, "channel"),
		Type: rapid.SampledFrom([]string{"accept", "dismiss"}).Draw(t, "type"), At: rapid.SampledFrom(someTimes).Draw(t, "at"),
		Attributes: drawRow(t, "customer"), OfferAttributes: drawRow(t, "offer"),
	}
	o.Class = map[string]decision.Classification{"accept": decision.Positive, "dismiss": decision.Negative}[o.Type]
	switch rapid.IntRange(0, 4).Draw(t, "silence") {
	case 0: // nobody answered yet
		o.Type, o.Class, o.Provisional = decision.NoResponse, decision.Neutral, true
	case 1: // an answer after that
		o.Counted = &decision.Counted{At: rapid.SampledFrom(someTimes).Draw(t, "counted at"), OfferID: o.OfferID, CategoryID: o.CategoryID, OfferAttributes: o.OfferAttributes}
	}
	return o
}

func drawSpec(t *rapid.T, of decision.ModelType) *learn.Spec {
	weight := rapid.SampledFrom(someWeights)
	return &learn.Spec{
		Type: of, Config: json.RawMessage(rapid.SampledFrom(extremes[of]).Draw(t, "config")), AutoLearn: rapid.Bool().Draw(t, "learns"), Reward: learn.Reward{Silence: rapid.Bool().Draw(t, "learns silence")},
		OutcomeWeights: map[string]float64{"accept": weight.Draw(t, "accept"), "dismiss": weight.Draw(t, "dismiss")},
	}
}

func drawEvidence(t *rapid.T) evidence.Config {
	c := evidence.DefaultConfig()
	c.Mode = rapid.SampledFrom([]evidence.Mode{evidence.Off, evidence.Ladder, evidence.Blend}).Draw(t, "adaptive")
	c.HalfLifeDays = rapid.SampledFrom([]float64{0, 1.0 / 1440, 1, 36_500}).Draw(t, "half-life")
	c.Smoothing = rapid.SampledFrom([]float64{1e-3, 10, 1e6}).Draw(t, "smoothing")
	return c
}

// Whatever permitted outcomes, configurations and resets a model lives through: it is never
// faulted, its state can be loaded at any moment, and it scores.
func TestEveryStateCanBeLoaded(t *testing.T) {
	s := newSystem(t, nil)
	s.log = zerolog.New(zerolog.NewTestWriter(t))
	for of := range extremes {
		typ, _ := types.Of(of)
		t.Run(string(of), rapid.MakeCheck(func(r *rapid.T) {
			live := func(b Initial) *Model {
				m := s.Spawn(b)
				r.Cleanup(func() { await(t, func(p *Pending) { m.Stop(p) }) })
				return m
			}
			b := Initial{ID: "m", Spec: drawSpec(r, of), Evidence: drawEvidence(r), Index: 1}
			m := live(b)
			for range rapid.IntRange(1, 12).Draw(r, "steps") {
				index := uint64(2)
				switch rapid.IntRange(0, 8).Draw(r, "step") {
				case 0:
					spec := drawSpec(r, of)
					if _, err := typ.Load(*spec, string((<-m.Capture()).State)); err != nil {
						continue // the API refuses such a configuration
					}
					b.Spec, b.Evidence = spec, drawEvidence(r)
					await(t, func(p *Pending) { m.Send(&Configure{Index: index, Spec: b.Spec, Evidence: b.Evidence, Pending: p}) })
				case 1:
					scope := rapid.SampledFrom([]evidence.Scope{evidence.ScopeOffer, evidence.ScopeCategory, evidence.ScopeChannel, evidence.ScopeGlobal})
					adapt := &Adapt{Index: index, At: rapid.SampledFrom(someTimes).Draw(r, "at"), Reply: make(chan Adapted, 1), Request: evidence.Request{
						Action: evidence.ActionReset, Scope: scope.Draw(r, "scope"), ScopeID: rapid.SampledFrom(someIDs[1:]).Draw(r, "id"),
						ResetTo: rapid.SampledFrom([]evidence.ResetTo{evidence.CategoryPrior, evidence.GlobalPrior, evidence.Zero}).Draw(r, "to"),
					}}
					await(t, func(p *Pending) { adapt.Pending = p; m.Send(adapt) })
				default:
					outcomes := []decision.Outcome{drawOutcome(r)}
					for range rapid.IntRange(0, 20).Draw(r, "repeated") { // so that bounds and samples fill
						outcomes = append(outcomes, outcomes[0])
					}
					await(t, func(p *Pending) { m.Send(&Observe{Index: index, Outcomes: outcomes, Pending: p}) })
				}
				if f := m.Published().Fault; f != nil {
					r.Fatalf("the model is faulted: %s", f.Reason)
				}
				c := <-m.Capture()
				b.State, b.EvidenceState = c.State, c.Evidence
				again := live(b)
				if f := again.Published().Fault; f != nil {
					r.Fatalf("its state cannot be loaded: %s", f.Reason)
				}
				if got := <-again.Capture(); string(got.State) != string(c.State) || string(got.Evidence) != string(c.Evidence) {
					r.Fatalf("the loaded state is\n%q, %q, want\n%q, %q", got.State, got.Evidence, c.State, c.Evidence)
				}
				scoreAnything(r, m)
			}
		}))
	}
}

// scoreAnything asks for a score and a ranking, which are numbers from 0 to 1.
func scoreAnything(t *rapid.T, m *Model) {
	rng := rand.New(rand.NewPCG(1, 2))
	view, row := m.Published().View, drawRow(t, "scored")
	var res learn.Result
	view.Score(&learn.Request{Row: row, Offer: drawRow(t, "scored offer"), CustomerID: "c", OfferID: "x", Rand: rng, Explain: true}, &res)
	if !(res.Score >= 0 && res.Score <= 1) {
		t.Fatalf("the score is %v", res.Score)
	}
	if v, ok := view.(learn.ArmView); ok {
		for _, a := range v.ScoreArms([]string{"x", "y", "new"}, rng, nil) {
			if !(a.Score >= 0 && a.Score <= 1 && a.Propensity >= 0 && a.Propensity <= 1) {
				t.Fatalf("the arm's score is %+v", a)
			}
		}
	}
	if v, ok := view.(learn.RankView); ok {
		offers := []learn.Candidate{{ID: "x", Attributes: row}, {ID: "new"}}
		for _, a := range v.Rank(&learn.RankRequest{CustomerID: "c", Row: row, Offers: offers, Rand: rng}, nil) {
			if !(a.Score >= 0 && a.Score <= 1) {
				t.Fatalf("the offer's score is %+v", a)
			}
		}
	}
}
