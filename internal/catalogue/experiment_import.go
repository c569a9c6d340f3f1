package catalogue

import (
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// levelImports is the level of the log from which an undo takes an import out of the experiments.
const levelImports = 13

// tallyOf returns where an outcome counts for the variant at a place. All variants have the same
// imports: an undo must not take one out of some of them.
func (x *experimentRecord) tallyOf(i int, o *decision.Outcome, level uint8) *experiment.Tally {
	if o.ImportID == "" || level < levelImports {
		return x.tallies[i].Tally
	}
	if x.tallies[i].Import(o.ImportID) == nil {
		for _, t := range x.tallies {
			t.BeginImport(o.ImportID)
		}
	}
	return x.tallies[i].Import(o.ImportID)
}

// Import is an import with the experiments that count it apart, whatever their status is now.
type Import struct {
	id          string
	level       uint8
	experiments []*experimentRecord
}

// FindImport returns a tenant's import.
func FindImport(c *Catalogue, tenantID, id string) Import {
	found := Import{id: id, level: c.settings.Level}
	if t := c.tenants[tenantID]; t != nil {
		for _, x := range t.experiments {
			if x.tallies[0].Import(id) != nil {
				found.experiments = append(found.experiments, x)
			}
		}
	}
	slices.SortFunc(found.experiments, bySequence)
	return found
}

// EachTrial is Catalogue.EachTrial for the import's experiments.
func (i Import) EachTrial(o *decision.Outcome, f func(experimentID, variant string)) {
	eachTrial(i.experiments, o, i.level, f)
}

// Undo takes the import out of its experiments.
func (i Import) Undo() {
	for _, x := range i.experiments {
		for _, t := range x.tallies {
			t.UndoImport(i.id)
		}
	}
}
