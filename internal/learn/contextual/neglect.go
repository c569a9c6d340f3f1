package contextual

// Draws narrow after few outcomes (tuned.kappa). That pays in short runs, but a good offer whose first
// customers refuse by chance would hardly be tried again. So its draws widen while the other offers
// collect information and it does not, in all or in one category of customers.
//
// neglectWidth is the part of the posterior's variance that such a draw gets. It was chosen, with
// tuned.neglectShare, on simulated markets: docs/contextual-bandit.md.
const neglectWidth = 0.25

// neglect returns the variance that this adds to an offer's draw. For a weight with the prior
// variance V, of which the offer has the information q and should have at least due, it is
//
//	neglectWidth·(1 − (q + gapSlack)/due)/(1/V + q)
func (v *view) neglect(r *rowView, categories []category) float64 {
	if r == nil {
		return 0
	}
	all, prior := v.rows[0], v.prior[groupOffer]
	wider := func(q, total float32, prior float64) float64 {
		if q, due := float64(q), float64(total)*v.dueShare; q+gapSlack < due {
			return (1 - (q+gapSlack)/due) / (1/prior + q)
		}
		return 0
	}
	variance := wider(r.n, all.n, prior[0])
	for _, c := range categories {
		if int(c.at) < len(r.cells) {
			variance = max(variance, wider(r.cells[c.at].q, all.cells[c.at].q, prior[c.at]))
		}
	}
	return neglectWidth * variance
}
