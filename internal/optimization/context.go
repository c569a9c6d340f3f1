package optimization

import (
	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/factorial/posterior"
)

// A context factor counts as unknown if it is known in less than one of knownExposures exposures, and
// in fewer than so many. A few test visits with the right name must not hide a wrong one.
const knownExposures = 100

// UnknownFactors returns the names of the context factors of a cmab that next to no exposure has a
// level of, as with a misspelt name. The first knownExposures exposures give none.
func (p *Plan) UnknownFactors(observed []factorial.Observed) (names []string) {
	if p.Model != posterior.CMAB {
		return nil
	}
	for i, f := range p.Space.Context {
		var all, known uint64
		for _, o := range observed {
			if all += o.N; p.Space.CellLevel(o.Cell, i) < len(f.Levels) {
				known += o.N
			}
		}
		if all > knownExposures && known < knownExposures && known*knownExposures < all {
			names = append(names, f.Name)
		}
	}
	return names
}
