// Package logsetting says which decisions and outcomes go into the decision log. The catalogue
// stores the settings, and package decisionlog writes the files.
package logsetting

import (
	"math"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
)

// State is what is logged of a model or a family.
type State struct {
	catalogue.DecisionLog
	Source string `json:"source"` // model or family, whose setting it is; default: nobody's
}

// The sources of settings.
const (
	sourceModel   = "model"
	sourceFamily  = "family"
	sourceDefault = "default"
)

// Of returns the setting that holds: a model without one has that of its family.
func Of(c *catalogue.Catalogue, tenant string, of catalogue.DecisionLogOf) (State, error) {
	setting, ok, err := c.DecisionLog(tenant, of)
	if err != nil {
		return State{}, err
	}
	source := sourceModel
	if of.Family != "" {
		source = sourceFamily
	}
	if ok {
		return State{setting, source}, nil
	}
	if of.Family == "" {
		rec, err := c.Model(tenant, of.ModelID)
		if err != nil {
			return State{}, err
		}
		return Of(c, tenant, catalogue.DecisionLogOf{Family: rec.Family})
	}
	return State{Default(), sourceDefault}, nil
}

// Default is what holds where nothing was set: nothing is logged.
func Default() catalogue.DecisionLog {
	return catalogue.DecisionLog{SamplePct: 100, Format: string(decisionlog.NDJSON), Features: true}
}

// Check names what is wrong with a setting; nil is none.
func Check(s *catalogue.DecisionLog) error {
	if s == nil {
		return nil
	}
	var p decision.Problems
	if !(s.SamplePct >= 0 && s.SamplePct <= 100) || s.SamplePct != math.Round(s.SamplePct*100)/100 && Level(s) != 0 {
		p.Addf("samplePct", "must be a percentage from 0 to 100 with at most two decimals, got %v", s.SamplePct)
	}
	if !decisionlog.Format(s.Format).Valid() {
		p.Addf("format", "must be %s or %s, got %.40q", decisionlog.NDJSON, decisionlog.Parquet, s.Format)
	}
	return p.Err()
}

// Level returns the level of the log that a setting needs. Older builds refuse 1.1, as 1.1 × 100 is not 110 in binary.
func Level(s *catalogue.DecisionLog) uint8 {
	if s != nil && s.SamplePct*100 != math.Round(s.SamplePct*100) {
		return 26
	}
	return 0
}
