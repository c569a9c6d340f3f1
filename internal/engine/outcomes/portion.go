package outcomes

import (
	"context"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/internal/admission"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// portion is the first outcomes of a list, as many as one command may have.
type portion struct {
	end   int // in the list
	valid int // outcomes without an error
	cost
}

// cost is what outcomes cost the models, in weights.
type cost struct {
	weights int64 // of learning and of scoring
	learned int64 // those of learning: each may be new, and take memory
}

func (c cost) plus(d cost) cost { return cost{c.weights + d.weights, c.learned + d.learned} }

func (c cost) exceeds(limit cost) bool { return c.weights > limit.weights || c.learned > limit.learned }

// record proposes the outcomes that have no error, in portions that other tenants need
// not wait long for. Once some have results, what goes wrong is the error of the rest.
// After until, if that is set, it is errTurnOver.
func (s *Outcomes) record(ctx context.Context, w *core.Write, outcomes []Input, checked []Result, valid int, until time.Time) (results []Result, receipt core.Receipt, _ error) {
	s.reportLossesFirst(ctx)
	families := familiesOf(outcomes)
	for len(results) < valid {
		end, recorded, r, err := 0, []Result(nil), core.Receipt{}, errTurnOver
		if len(results) == 0 || until.IsZero() || time.Now().Before(until) {
			end, recorded, r, err = s.proposePortion(ctx, w, families, outcomes, checked)
		}
		switch {
		case err != nil && len(results) == 0:
			return nil, r, err
		case err != nil:
			for len(results) < valid {
				results = append(results, Result{Err: err})
			}
		case len(recorded) == valid:
			return recorded, r, nil
		default:
			results, receipt.Index = append(results, recorded...), max(receipt.Index, r.Index)
			outcomes, checked = outcomes[end:], checked[end:]
		}
	}
	return results, receipt, nil
}

// proposePortion proposes the outcomes up to end when the shares have room for them. An end of 0
// asks for another try.
func (s *Outcomes) proposePortion(ctx context.Context, w *core.Write, families int, outcomes []Input, checked []Result) (end int, _ []Result, _ core.Receipt, _ error) {
	shares, tenant := &s.Machine.Shares, w.Principal.TenantID
	share, updates := shares.Of(tenant), shares.Updates()
	margin := s.Memory.Margin.Load()
	room := max(min(s.Memory.Left(tenant), margin), 0) / admission.WeightBytes / 2 // half: two may be under way
	p := s.cut(tenant, outcomes, checked, share.Portion(families, updates), cost{updates * admission.UpdateWeights, room})
	if p.weights > admission.MaxWeights {
		return p.end, []Result{{Err: admission.ErrTooWide(p.weights)}}, core.Receipt{}, nil
	}
	outcomes, checked = outcomes[:p.end], checked[:p.end]
	place, err := shares.Enter(ctx, share, shares.Of(s.Owner(tenant)), p.valid, familiesOf(outcomes), p.weights, updates)
	bytes := p.learned * admission.WeightBytes
	if err == nil {
		place, err = shares.Reserve(ctx, place, bytes, margin)
	}
	if err != nil {
		return 0, nil, core.Receipt{}, err
	}
	defer place.Leave()
	if place.Waited { // the models may have become much wider or larger meanwhile
		most := min(2*max(p.weights, place.Weights()), admission.MaxWeights)
		if now := s.cut(tenant, outcomes, checked, p.valid, cost{most, most}); now.valid < p.valid || now.weights > most {
			return 0, nil, core.Receipt{}, nil
		}
	}
	if place.Waited && p.valid > 1 && bytes > s.Memory.Left(tenant) { // a smaller portion may still fit
		return 0, nil, core.Receipt{}, nil
	}
	if err := s.admit(tenant, &outcomes[0], bytes); err != nil {
		return 0, nil, core.Receipt{}, err
	}
	results, receipt, err := s.proposeOutcomes(ctx, w, outcomes, checked, p.valid)
	return p.end, results, receipt, err
}

// admit refuses outcomes that the disk or the memory has no room for. See overQuota for what it notes.
func (s *Outcomes) admit(tenant string, first *Input, bytes int64) error {
	if err := s.CheckDisk(tenant); err != nil {
		return err
	}
	err := s.Memory.Admit(tenant, bytes)
	switch {
	case first.Type == decision.NoResponse || first.Original != nil: // not from a client
	case err == nil:
		s.refusals.setNeed(tenant, need{})
	case core.OverQuota(err):
		s.refusals.setNeed(strings.Clone(tenant), need{bytes, s.pending.Now().Steady() + needTime})
	}
	return err
}

// portionBytes ends a portion. An outcome can be a hundred times its JSON: each member of a set has the set's name.
const portionBytes = 4 << 20

// cut returns a portion of at most so many outcomes and weights. The first outcome is in it,
// whatever it costs.
func (s *Outcomes) cut(tenant string, outcomes []Input, checked []Result, most int, limit cost) (p portion) {
	var meter admission.Meter
	var family string
	var one cost
	for size := 0; p.end < len(outcomes) && p.valid < most && size < portionBytes; p.end++ {
		if checked[p.end].Err != nil {
			continue
		}
		o, before := &outcomes[p.end].Outcome, meter.Width
		if meter.Add(o); meter.Width != before || o.Family != family {
			family, one = o.Family, s.costOf(tenant, o.Family, meter.Width)
		}
		if p.valid > 0 && p.plus(one).exceeds(limit) {
			break
		}
		p.valid++
		size += o.Size()
		p.cost = p.plus(one)
	}
	return p
}

// costOf returns what an outcome of a family costs all models, as they are now.
func (s *Outcomes) costOf(tenant, family string, width admission.Width) (sum cost) {
	d := &s.Machine.Directory
	d.Readers.Each(tenant, family, func(id string) {
		mr := d.Models().Get(id)
		if mr == nil {
			return
		}
		weights := width.Weights(mr.Actor.Crosses())
		steps, scores := mr.Actor.ScoreCost(width.Row())
		if sum.weights += weights + steps; !scores {
			sum.learned += weights
		}
	})
	return sum
}

// familiesOf returns how many families the outcomes concern at most.
func familiesOf(outcomes []Input) (n int) {
	for i := range outcomes {
		switch {
		case outcomes[i].Family == "":
			return admission.AllFamilies
		case i == 0 || outcomes[i].Family != outcomes[i-1].Family:
			n++
		}
	}
	return n
}
