package outcomes

import (
	"context"
	"strings"

	"github.com/praetor-engine/praetor/internal/admission"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
)

// portion is the first outcomes of a list, as many as one command may have.
type portion struct {
	end     int   // in the list
	valid   int   // outcomes without an error
	weights int64 // what their width costs
}

// record proposes the outcomes that have no error, in portions that other tenants need
// not wait long for. Once some have results, what goes wrong is the error of the rest.
func (s *Outcomes) record(ctx context.Context, w *core.Write, outcomes []Input, checked []Result, valid int) (results []Result, receipt core.Receipt, _ error) {
	s.reportLossesFirst(ctx)
	families := familiesOf(outcomes)
	for len(results) < valid {
		end, recorded, r, err := s.proposePortion(ctx, w, families, outcomes, checked)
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
	weights := min(updates*admission.UpdateWeights, min(s.Memory.Left(tenant), margin)/admission.WeightBytes/2) // half: two may be under way
	p := s.cut(tenant, outcomes, checked, share.Portion(families, updates), max(weights, 0))
	if p.weights > admission.MaxWeights {
		return p.end, []Result{{Err: admission.ErrTooWide(p.weights)}}, core.Receipt{}, nil
	}
	outcomes, checked = outcomes[:p.end], checked[:p.end]
	place, err := shares.Enter(ctx, share, shares.Of(s.Owner(tenant)), p.valid, familiesOf(outcomes), p.weights, updates)
	bytes := p.weights * admission.WeightBytes // each weight may be new
	if err == nil {
		place, err = shares.Reserve(ctx, place, bytes, margin)
	}
	if err != nil {
		return 0, nil, core.Receipt{}, err
	}
	defer place.Leave()
	if place.Waited && p.weights > 0 { // the models may have become much wider meanwhile
		most := min(2*max(p.weights, place.Weights()), admission.MaxWeights)
		if now := s.cut(tenant, outcomes, checked, p.valid, most); now.valid < p.valid || now.weights > most {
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

// admit refuses outcomes that the memory has no room for. See overQuota for what it notes.
func (s *Outcomes) admit(tenant string, first *Input, bytes int64) error {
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

// cut returns a portion of at most so many outcomes and weights. The first outcome is in it,
// whatever it costs.
func (s *Outcomes) cut(tenant string, outcomes []Input, checked []Result, most int, weights int64) (p portion) {
	var meter admission.Meter
	var family string
	var cost int64
	for ; p.end < len(outcomes) && p.valid < most; p.end++ {
		if checked[p.end].Err != nil {
			continue
		}
		o, before := &outcomes[p.end].Outcome, meter.Width
		if meter.Add(o); meter.Width != before || o.Family != family {
			family, cost = o.Family, s.weights(tenant, o.Family, meter.Width)
		}
		if p.valid > 0 && p.weights+cost > weights {
			break
		}
		p.valid++
		p.weights += cost
	}
	return p
}

// weights returns what an outcome of a family costs all models, as they are now.
func (s *Outcomes) weights(tenant, family string, width admission.Width) (sum int64) {
	d := &s.Machine.Directory
	d.Readers.Each(tenant, family, func(id string) {
		if mr := d.Models().Get(id); mr != nil {
			sum += width.Weights(mr.Actor.Crosses())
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
