package optimization

import (
	"slices"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/daycheck"
)

// collapse looks for a winner that broke while it was shown alone; a training takes that for a season.
// The rival is the other variant with most rewards.
func (p *Plan) collapse(winner int, groups []attribution.Peers) *Doubt {
	rewards := make([]float64, p.Space.Variants())
	for _, peers := range groups {
		for _, v := range peers.Variants {
			if v.Variant != winner && !p.Space.Excluded(v.Variant) {
				rewards[v.Variant] += v.Sum
			}
		}
	}
	most := slices.Max(rewards)
	if winner < 0 || most <= 0 {
		return nil
	}
	x := &duel{leader: side{variant: winner}, rival: side{variant: slices.Index(rewards, most)}}
	for _, peers := range groups {
		day := x.day(peers.Date)
		for _, v := range peers.Variants {
			for _, s := range []*side{&x.leader, &x.rival} {
				if v.Variant == s.variant && v.Trials > 0 {
					s.add(day, v, v.Trials)
				}
			}
		}
	}
	d := clearestDoubt([]*duel{x}, 1, daycheck.Pair.Collapsed)
	if d != nil {
		d.Reason = api.DaysCollapsed
	}
	return d
}
