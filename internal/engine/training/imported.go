package training

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
	"github.com/praetor-engine/praetor/internal/machine"
)

// A training starts from nothing. A state that was imported may come from far more rows than
// the history has, so the training that replaces it is compared with it.

// clearLoss is the loss of AUC from which a training is worse than the imported state.
const clearLoss = 0.02

// mostCompared bounds the rows on which the imported state is measured.
const mostCompared = 100_000

// mostChosen is the share of a training's rows that may be choices of models that do not explore.
const mostChosen = 0.9

// choices counts the rows whose offer a model chose that does not explore. They do not show how a
// customer answers another offer, so an AUC on them does not show how well a new state chooses.
type choices struct {
	greedy       map[string]bool // by model
	rows, chosen int
	first        string // the offer of the first chosen row
	several      bool   // offers were chosen
}

func (c *choices) count(ex *learn.Example) {
	if c.rows++; !c.greedy[ex.ModelID] {
		return
	}
	if c.chosen++; c.chosen == 1 {
		c.first = strings.Clone(ex.OfferID)
	}
	c.several = c.several || ex.OfferID != c.first
}

// greedyModels returns a tenant's models that always put their best offer first.
func (s *Training) greedyModels(tenant string) map[string]bool {
	greedy := map[string]bool{}
	for id, mr := range s.Machine.Directory.Models().All() {
		if mr.TenantID != tenant {
			continue
		}
		switch mr.Actor.Published().View.(type) {
		case learn.RankView, learn.ArmView:
		default:
			greedy[id] = true
		}
	}
	return greedy
}

// viewOf returns the view of a trained state; nil if it does not load.
func viewOf(spec *learn.Spec, state []byte) learn.View {
	if t, ok := types.Of(spec.Type); ok {
		if l, err := t.Load(*spec, string(state)); err == nil {
			return l.Publish()
		}
	}
	return nil
}

// inputsOf returns the inputs that a view names, sorted.
func inputsOf(view learn.View) (names []string) {
	if v, ok := view.(learn.InputView); ok {
		names = v.AppendInputs(nil)
	}
	slices.Sort(names)
	return names
}

// addedInputs returns the inputs of a training that the imported state lacks, and that nobody has chosen.
func addedInputs(imported, trained learn.View, spec *learn.Spec) []string {
	before := inputsOf(imported)
	return slices.DeleteFunc(inputsOf(trained), func(name string) bool {
		_, had := slices.BinarySearch(before, name)
		return had || len(spec.Predictors) > 0 || slices.Contains(learn.OfferFields, name) || slices.Contains(spec.InteractionInputs, name)
	})
}

// checkImported warns if a training is worse than the imported state, or if its rows cannot show that.
// If no client asked for the training, that is an error, and the state stays.
func (s *Training) checkImported(ctx context.Context, imported, trained learn.View, src *core.Source, m *learn.Metrics, trigger string) error {
	var scored []learn.Scored
	var res learn.Result
	heldOut, varies := m.Evaluation == learn.EvaluationHoldout, false
	c := choices{greedy: s.greedyModels(src.TenantID)}
	if err := src.Scan(ctx, func(ex *learn.Example) error {
		c.count(ex)
		if (!heldOut || ex.HeldOut()) && len(scored) < mostCompared {
			imported.Score(&learn.Request{Row: ex.Row, CustomerID: ex.CustomerID, OfferID: ex.OfferID}, &res)
			scored = append(scored, learn.Scored{Score: res.Score, Positive: ex.Positive})
			varies = varies || res.Score != scored[0].Score
		}
		return nil
	}); err != nil {
		return err
	}
	if !varies && len(inputsOf(imported)) == 0 { // a model without a state
		return nil
	}
	if added := addedInputs(imported, trained, src.Spec); len(added) > 0 {
		what := fmt.Sprintf("the training uses inputs that the imported state lacks, such as %.64q; one that is known only after the outcome would spoil the scores: set predictors", added[:min(len(added), 5)])
		if trigger != jobs.TriggerRequest && m.AUC > learn.AUC(scored)+clearLoss { // they matter
			return decision.Errorf(decision.KindUnprocessable, "the imported state stays: %s, or train the model by hand", what)
		}
		m.Warnings = append(m.Warnings, what)
	}
	why := "there are too few rows to measure the new state"
	if !varies {
		why = "it gives all rows the same score, so the outcomes probably lack its inputs"
	} else if c.several && float64(c.chosen) > mostChosen*float64(c.rows) {
		why = fmt.Sprintf("%d of the %d rows have the offer that a model chose without exploring, so they do not show how customers answer the others", c.chosen, c.rows)
	} else if heldOut {
		auc := learn.AUC(scored)
		if auc < m.AUC+clearLoss {
			return nil
		}
		why = fmt.Sprintf("the imported state has an AUC of %.3f on the held-out rows, and the new one %.3f", auc, m.AUC)
	}
	if trigger != jobs.TriggerRequest {
		return decision.Errorf(decision.KindUnprocessable, "the imported state stays: %s; import the history that it was fitted on, or train the model by hand", why)
	}
	m.Warnings = append(m.Warnings, "this training replaced an imported state and may be worse: "+why+
		"; unless that state was fitted on these rows, restore its version, or import its history and train again; if it was, check that config has its parameters")
	return nil
}

// monotone finds a constraint other than 0 in LightGBM's text or dump.
var monotone = regexp.MustCompile(`monotone_constraints(=|":\s*\[)[-0,\s]*1`)

// checkConstraints is checkImported for monotone constraints, which a training here does not follow.
func checkConstraints(ctx context.Context, mr *machine.Model, trigger string) (warnings []string, err error) {
	if mr.Record().ModelType != decision.GradientBoosted {
		return nil, nil
	}
	state, err := mr.Actor.StateJSON(ctx)
	if err != nil || !monotone.Match(state) {
		return nil, err
	}
	const what = "the imported trees have monotone constraints, and a training here has none"
	if trigger != jobs.TriggerRequest {
		return nil, decision.Errorf(decision.KindUnprocessable, "the imported state stays: %s; train the model by hand to give them up", what)
	}
	return []string{what + "; if you need them, restore that version and train it outside"}, nil
}
