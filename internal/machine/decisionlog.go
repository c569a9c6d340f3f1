package machine

import (
	"math"
	"slices"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/scoring"
)

var decisionLogCommands = []declared{
	on(command.KindSetDecisionLog, applySetDecisionLog, audits("set", auditedDecisionLogs, func(c command.SetDecisionLog) string { return c.Of.String() })),
}

var auditedDecisionLogs = &auditedEntity{"decisionLog", viewDecisionLog, []string{"updatedAt"}}

// DecisionLogState is what is logged of a model or a family.
type DecisionLogState struct {
	catalogue.DecisionLog
	Source string `json:"source"` // model or family, whose setting it is; default: nobody's
}

// The sources of settings.
const (
	sourceModel   = "model"
	sourceFamily  = "family"
	sourceDefault = "default"
)

func StateOfDecisionLog(c *catalogue.Catalogue, tenant string, of catalogue.DecisionLogOf) (DecisionLogState, error) {
	setting, ok, err := c.DecisionLog(tenant, of)
	if err != nil {
		return DecisionLogState{}, err
	}
	source := sourceModel
	if of.Family != "" {
		source = sourceFamily
	}
	if ok {
		return DecisionLogState{setting, source}, nil
	}
	if of.Family == "" {
		rec, err := c.Model(tenant, of.ModelID)
		if err != nil {
			return DecisionLogState{}, err
		}
		return StateOfDecisionLog(c, tenant, catalogue.DecisionLogOf{Family: rec.Family})
	}
	return DecisionLogState{DefaultDecisionLog(), sourceDefault}, nil
}

// DefaultDecisionLog is what holds where nothing was set: nothing is logged.
func DefaultDecisionLog() catalogue.DecisionLog {
	return catalogue.DecisionLog{SamplePct: 100, Format: string(decisionlog.NDJSON), Features: true}
}

func CheckDecisionLog(s *catalogue.DecisionLog) error {
	if s == nil {
		return nil
	}
	var p decision.Problems
	if !(s.SamplePct >= 0 && s.SamplePct <= 100) || s.SamplePct*100 != math.Round(s.SamplePct*100) {
		p.Addf("samplePct", "must be a percentage from 0 to 100 with at most two decimals, got %v", s.SamplePct)
	}
	if !decisionlog.Format(s.Format).Valid() {
		p.Addf("format", "must be %s or %s, got %.40q", decisionlog.NDJSON, decisionlog.Parquet, s.Format)
	}
	return p.Err()
}

func applySetDecisionLog(m *Machine, ctx *entryContext, tenant string, c command.SetDecisionLog) (DecisionLogState, error) {
	if err := CheckDecisionLog(c.Setting); err != nil {
		return DecisionLogState{}, err
	}
	if err := m.Catalogue.SetDecisionLog(tenant, c.Of, c.Setting, ctx.at); err != nil {
		return DecisionLogState{}, err
	}
	m.refreshDecisionLogs()
	return StateOfDecisionLog(m.Catalogue, tenant, c.Of)
}

func viewDecisionLog(m *Machine, tenant, id string) (string, any) {
	var name string
	var shown any
	m.Catalogue.EachDecisionLog(func(t string, of catalogue.DecisionLogOf, setting catalogue.DecisionLog) {
		if t == tenant && of.String() == id {
			name, shown = id, &setting
		}
	})
	return name, shown
}

// decisionLogs are the settings in this process, immutable and replaced whole.
type decisionLogs struct {
	models   map[string]*logSetting
	families map[familyKey]*logSetting
	outcomes map[string]*OutcomeLog // by tenant
}

// OutcomeLog says how the outcomes of a tenant are logged.
type OutcomeLog struct {
	Percent float64
	Formats []decisionlog.Format
}

// logSetting is one setting; that of what is not logged says so, as it hides its
// family's.
type logSetting struct {
	enabled bool
	scoring.LogSetting
}

// refreshDecisionLogs publishes the settings as the catalogue has them.
func (m *Machine) refreshDecisionLogs() {
	next := &decisionLogs{models: map[string]*logSetting{}, families: map[familyKey]*logSetting{}, outcomes: map[string]*OutcomeLog{}}
	m.Catalogue.EachDecisionLog(func(tenant string, of catalogue.DecisionLogOf, d catalogue.DecisionLog) {
		s := &logSetting{d.Enabled, scoring.LogSetting{Features: d.Features, Percent: d.SamplePct, Format: decisionlog.Format(d.Format)}}
		if of.Family != "" {
			next.families[familyKey{tenant, of.Family}] = s
		} else {
			next.models[of.ModelID] = s
		}
		if d.Enabled {
			next.widen(tenant, s)
		}
	})
	if len(next.outcomes) == 0 {
		next = nil
	}
	m.Directory.decisionLogs.Store(next)
}

// widen lets a tenant's outcomes be logged where the decisions of a setting are. An
// outcome need not name its model, so that all settings share one sample, the
// largest. It is written in each format in use, as a query reads the files of one.
func (l *decisionLogs) widen(tenant string, s *logSetting) {
	all := l.outcomes[tenant]
	if all == nil {
		all = &OutcomeLog{}
		l.outcomes[tenant] = all
	}
	all.Percent = max(all.Percent, s.Percent)
	if !slices.Contains(all.Formats, s.Format) {
		all.Formats = append(all.Formats, s.Format)
	}
}

// logged returns how the decisions of a model are logged, nil when they are not.
// It takes no lock and does not allocate.
func (d *Directory) logged(rec *catalogue.ModelRecord) *scoring.LogSetting {
	all := d.decisionLogs.Load()
	if all == nil {
		return nil
	}
	s := all.models[rec.ID]
	if s == nil {
		s = all.families[familyKey{rec.TenantID, rec.Family}]
	}
	if s == nil || !s.enabled {
		return nil
	}
	return &s.LogSetting
}

// OutcomesLogged returns how a tenant's outcomes are logged, nil when they are not.
func (d *Directory) OutcomesLogged(tenant string) *OutcomeLog {
	if all := d.decisionLogs.Load(); all != nil {
		return all.outcomes[tenant]
	}
	return nil
}
