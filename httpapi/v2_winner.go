package httpapi

import (
	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/engine/optimizations"
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// maxContextWinners bounds the contexts that an answer lists.
const maxContextWinners = 20

// answerOfWinner needs results with a training.
func answerOfWinner(r *optimizations.Results) *api.Winner {
	v := r.Trained.Verdict()
	w := &api.Winner{Number: v.Variant + 1, ProbBest: v.ProbBest}
	switch {
	case r.Doubt != nil:
		w.Reason, w.Days = api.WinnerDays, answerOfDoubt(r.Doubt)
	case r.Late.Many() || r.Reading.ManyLate():
		w.Reason = api.WinnerLate
	case r.Visits != nil && r.Confounder == "": // other kinds of visitors may also return at another rate
		w.Reason, w.Visits = api.WinnerVisits, &api.WinnerVisitsWarning{Leader: answerPerVisitor(r.Visits.Leader), Rival: answerPerVisitor(r.Visits.Rival)}
	case !v.Shown:
		w.Reason = api.WinnerChance
	case r.Confounder != "":
		w.Reason, w.Confounder = api.WinnerConfounded, r.Confounder
	case r.Slower != nil:
		w.Reason, w.Slower = api.WinnerDelays, *r.Slower+1
	case r.Early.Many:
		w.Reason = api.WinnerEarly
	case len(r.UnknownFactors) > 0:
		w.Reason = api.WinnerUnknownContext
	case r.Provisional:
		w.Reason = api.WinnerProvisional
	}
	w.Warning = w.Reason != ""
	if w.Number == 0 {
		for _, c := range r.Trained.ContextWinners(maxContextWinners) {
			space, levels := r.Plan.Space, map[string]float64{}
			for i, f := range space.Design {
				levels[f.Name] = r.Trained.LevelChance(space, c.Cell, c.Variant, i)
			}
			w.Contexts = append(w.Contexts, api.ContextWinner{Context: contextOf(space, c.Cell), Share: c.Share, Number: c.Variant + 1, ProbBest: c.ProbBest, LevelProbBest: levels})
		}
	}
	return w
}

func answerOfDoubt(d *optimization.Doubt) *api.WinnerDaysWarning {
	rates := func(r optimization.Rates) api.RatesOfDays {
		return api.RatesOfDays{Number: r.Variant + 1, Rate: r.Rate, OtherRate: r.Other}
	}
	return &api.WinnerDaysWarning{Reason: d.Reason, From: d.From, To: d.To, Context: d.Context, Leader: rates(d.Leader), Rival: rates(d.Rival)}
}

func answerPerVisitor(v optimization.PerVisitor) api.PerVisitor {
	return api.PerVisitor{Number: v.Variant + 1, Exposures: v.Exposures, Reward: v.Rewards}
}

// contextOf returns the levels that are known in a cell.
func contextOf(s *factorial.Space, cell uint64) map[string]any {
	context := map[string]any{}
	for i, f := range s.Context {
		if level := s.CellLevel(cell, i); level < len(f.Levels) {
			context[f.Name] = f.Levels[level]
		}
	}
	return context
}
