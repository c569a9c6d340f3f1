package logsetting

import (
	"slices"
	"time"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Table has the settings of all tenants, and is immutable. Nil logs nothing. Its methods take no
// lock and do not allocate.
type Table struct {
	models   map[string]*setting
	families map[familyKey]*setting
	outcomes map[string]*Outcomes // by tenant
}

type familyKey struct{ tenant, family string }

// Outcomes says how the outcomes of a tenant are logged.
type Outcomes struct {
	Formats []decisionlog.Format

	percent float64
	// A larger sample from before holds until its decisions have their outcomes. That is no replicated state.
	earlier float64
	until   time.Time
}

// lingerTime is longer than any reward window.
const lingerTime = 8 * 24 * time.Hour

// PercentAt returns the sample of outcomes at a time.
func (o *Outcomes) PercentAt(now time.Time) float64 {
	if now.Before(o.until) {
		return max(o.percent, o.earlier)
	}
	return o.percent
}

// follow keeps the sample of the settings before, if that was larger.
func (o *Outcomes) follow(before *Outcomes, now time.Time) {
	if o.earlier, o.until = before.earlier, before.until; before.percent > o.percent {
		o.earlier, o.until = before.PercentAt(now), now.Add(lingerTime)
	}
}

// setting is one setting; that of what is not logged says so, as it hides its
// family's.
type setting struct {
	enabled bool
	scoring.LogSetting
}

// NewTable returns the settings as the catalogue has them. before is the table that it replaces.
func NewTable(c *catalogue.Catalogue, before *Table) *Table {
	t := &Table{models: map[string]*setting{}, families: map[familyKey]*setting{}, outcomes: map[string]*Outcomes{}}
	c.EachDecisionLog(func(tenant string, of catalogue.DecisionLogOf, d catalogue.DecisionLog) {
		s := &setting{d.Enabled, scoring.LogSetting{Features: d.Features, Percent: d.SamplePct, Format: decisionlog.Format(d.Format)}}
		if of.Family != "" {
			t.families[familyKey{tenant, of.Family}] = s
		} else {
			t.models[of.ModelID] = s
		}
		if d.Enabled {
			t.widen(tenant, s)
		}
	})
	if len(t.outcomes) == 0 {
		return nil
	}
	for tenant, o := range t.outcomes {
		if was := before.Outcomes(tenant); was != nil {
			o.follow(was, time.Now())
		}
	}
	return t
}

// widen lets a tenant's outcomes be logged where the decisions of a setting are. An
// outcome need not name its model, so that all settings share one sample, the
// largest. It is written in each format in use, as a query reads the files of one.
func (t *Table) widen(tenant string, s *setting) {
	all := t.outcomes[tenant]
	if all == nil {
		all = &Outcomes{}
		t.outcomes[tenant] = all
	}
	all.percent = max(all.percent, s.Percent)
	if !slices.Contains(all.Formats, s.Format) {
		all.Formats = append(all.Formats, s.Format)
	}
}

// Decisions returns how the decisions of a model are logged, nil when they are not.
func (t *Table) Decisions(rec *catalogue.ModelRecord) *scoring.LogSetting {
	if t == nil {
		return nil
	}
	s := t.models[rec.ID]
	if s == nil {
		s = t.families[familyKey{rec.TenantID, rec.Family}]
	}
	if s == nil || !s.enabled {
		return nil
	}
	return &s.LogSetting
}

// Outcomes returns how a tenant's outcomes are logged, nil when they are not.
func (t *Table) Outcomes(tenant string) *Outcomes {
	if t == nil {
		return nil
	}
	return t.outcomes[tenant]
}
