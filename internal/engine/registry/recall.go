package registry

import (
	"context"
	"time"

	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// maxRecalled is how many of the recorded outcomes a new model's evidence starts from,
// about: the last ones.
const maxRecalled = 1_000_000

// RecallsMuch reports whether a new model of a tenant takes long to read the recorded outcomes.
func (s *Registry) RecallsMuch(tenant string) bool {
	const much = 10_000
	t, err := s.Machine.Directory.Tenant(tenant)
	return err == nil && s.Machine.History.Count(t.Ordinal) > much
}

// recall gives a new model the evidence that the recorded outcomes are, so that its
// ladder and its resets know the offers from the start. It reads the history here and
// not while the command is applied, which all writes would wait for. It raises the header's
// level where older builds cannot read the evidence.
func (s *Registry) recall(ctx context.Context, h *command.Header, c *command.CreateModel) error {
	tenant := h.Tenant
	t, err := s.Machine.Directory.Tenant(tenant)
	if err != nil {
		return nil // the log refuses it
	}
	m := modelconfig.ModelOf(&c.Fields)
	recorded := s.Machine.History.Count(t.Ordinal)
	if recorded == 0 {
		return nil
	}
	spec, err := modelconfig.SpecOf(m)
	if err != nil {
		return err
	}
	config := modelconfig.EvidenceOf(m, &spec)
	if !config.Counts() {
		return nil
	}
	through := s.Machine.History.Applied()
	src := &core.Source{Machine: s.Machine, TenantID: tenant, Ordinal: t.Ordinal, ModelID: c.ID, Spec: &spec, Through: through, Absent: s.Absent(), AnyOrder: true}
	if recorded > maxRecalled {
		if src.After, err = s.Machine.History.Before(t.Ordinal, maxRecalled); err != nil {
			return err
		}
	}
	current := s.Level() >= command.LevelEvidence
	if current { // of open decisions the history has the successes alone
		src.At, h.Level = decision.TimeOf(time.Now()), max(h.Level, command.LevelEvidence)
	}
	set := evidence.New(config)
	err = src.Scan(ctx, func(ex *learn.Example) error {
		o := evidence.OutcomeOf(ex)
		if current {
			o.ImportID, o.At = ex.ImportID, min(o.At, int64(src.At))
		}
		set.Observe(&o)
		return nil
	})
	c.Evidence, c.Through = set.AppendState(nil), through
	return err
}
