package experiments

import (
	"context"
	"errors"
	"fmt"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/guard"
	"github.com/praetor-engine/praetor/internal/machine"
)

// An experiment with autoPromote promotes by itself. The leader looks whether a
// challenger has won, and proposes what it found; the log decides: an experiment
// that was changed, ended, promoted or refused meanwhile lets it pass, so that two
// leaders after each other cannot promote twice. The promotion is the registry's
// own transition, with its guard and its share of the tenant's requests. What the
// guard refuses is noted in the experiment and tried again only after somebody
// changes it.

// PromoteWinners proposes every promotion that is due at the time at.
func (s *Experiments) PromoteWinners(ctx context.Context, at decision.Time) {
	for _, x := range s.Machine.Directory.Experiments() {
		if !x.AutoPromote {
			continue
		}
		r, err := s.Results(x.TenantID, x.ID, at)
		if err != nil || r.Winner == nil {
			continue
		}
		log := s.Log.Info().Str("tenant", x.TenantID).Str("experiment", x.Key).Str("model", r.Winner.ModelID)
		if err := s.ProposePromotion(ctx, x, &r); err != nil {
			log.Err(err).Msg("the winner of an experiment was not promoted")
			continue
		}
		s.Promotions.Add(1)
		log.Msg("the winner of an experiment was promoted")
	}
}

// promotionInput collects what a promotion depends on besides the results.
func (s *Experiments) promotionInput(tenant string, x *catalogue.Experiment, r *experiment.Results, at decision.Time) experiment.PromotionInput {
	in := experiment.PromotionInput{StartedAt: int64(x.StartedAt), Now: int64(at)}
	if !x.AutoPromote {
		return in
	}
	if x.Promotion != nil {
		in.Refusal = x.Promotion.Reason
	}
	in.TrainedAUC, in.ServedAUC = map[string]float64{}, map[string]float64{}
	from := decision.DateOf(max(x.StartedAt, decision.Time(r.CountedSince)))
	for _, id := range x.Models() {
		if mr, err := s.Machine.Directory.Find(tenant, id); err == nil {
			if auc, known := mr.Record().AUC(); known {
				in.TrainedAUC[id] = auc
			}
		}
		if auc, known := s.Machine.Monitor.Life(tenant, id).ServedAUC(from, decision.DateOf(at)); known && x.StartedAt != 0 {
			in.ServedAUC[id] = auc
		}
	}
	return in
}

// ProposePromotion promotes the winner of the results, unless its experiment was changed since x.
func (s *Experiments) ProposePromotion(ctx context.Context, x *machine.Experiment, r *Results) error {
	winner := r.Winner
	metrics := map[string]float64{
		"experiment.samples": float64(winner.Samples), "experiment.rate": winner.Rate, "experiment.uplift": winner.Uplift,
		"experiment.pValue": winner.PValue,
	}
	for i := range r.Variants {
		if r.Variants[i].Variant == experiment.Champion {
			metrics["experiment.championRate"] = r.Variants[i].Rate
		}
	}
	thresholds := guard.DefaultThresholds()
	if r.KnownOfBoth(r.servedAUC, winner) {
		challenger, champion := r.servedAUC[winner.ModelID], r.servedAUC[r.ChampionModelID]
		metrics["experiment.auc"], metrics["experiment.championAuc"] = challenger, champion
		if challenger >= champion*(1-thresholds.MaxAUCDrop) {
			// The guard's bound holds on the same days. It need not compare trainings on different data.
			thresholds.MaxAUCDrop, thresholds.MaxLogLossRise = 1, nil
		}
	}
	h := &command.Header{Kind: command.KindPromoteChallenger, Tenant: x.TenantID, RequestID: core.NewID("promote")}
	p, _, err := core.Do[catalogue.ExperimentPromotion](ctx, s.Core, h, command.PromoteChallenger{
		ID: x.ID, Revision: x.Revision, ModelID: winner.ModelID,
		Transition: catalogue.Transition{
			To: decision.RegistryChampion, Actor: "experiment " + x.Key, Metrics: metrics, Thresholds: thresholds,
		},
	})
	if err == nil && !p.Promoted {
		return errors.New(p.Reason)
	}
	return err
}

// checkPromotable refuses a change by which a model begins to compete for a promotion that the
// registry would refuse. It is no part of applying: old logs have such experiments.
func (s *Experiments) checkPromotable(ctx context.Context, tenant string, old, next *experiment.Definition) error {
	promotes := func(d *experiment.Definition) bool { return d.AutoPromote && d.Status == experiment.StatusActive }
	if !promotes(next) {
		return nil
	}
	if err := s.Barrier(ctx); err != nil { // the model may have been registered through another node
		return err
	}
	var p decision.Problems
	for i, c := range next.Challengers {
		mr, err := s.Machine.Directory.Find(tenant, c.ModelID)
		if err != nil || promotes(old) && old.Uses(c.ModelID) {
			continue
		}
		if is := mr.Record().RegistryStatus; is == decision.RegistryDraft || is == decision.RegistryArchived {
			p.Addf(fmt.Sprintf("challengers[%d].modelId", i), "autoPromote cannot promote a model whose registry status is %s; make it a challenger first", is)
		}
	}
	return p.Err()
}
