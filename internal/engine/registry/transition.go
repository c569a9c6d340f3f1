package registry

import (
	"context"
	"math"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/guard"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/modelconfig"
)

// maxMetrics bounds the metrics of a transition: one for each input, and those of
// the whole model.
const maxMetrics = 600

// Transition is a change of a model's status as a client asks for it.
type Transition struct {
	To          decision.RegistryStatus
	Actor       string             // empty: the name of the key
	Metrics     map[string]float64 // nil: none
	BypassGuard bool
	// The guard's thresholds; nil is the default.
	MaxAUCDrop, MaxPSI, MaxErrorRate, MaxLogLossRise, MaxMiscalibration *float64
	// Invalid is what was wrong with the request before it came here; it is
	// refused with that, and counts like any other.
	Invalid error
}

// Transition changes a model's status in its family, in one step with that of
// the champion whose place it takes. The result with an error has the quota
// and, where the guard refused, its breaches.
func (s *Registry) Transition(ctx context.Context, w core.Write, id string, t Transition) (machine.TransitionResult, core.Receipt, error) {
	c := command.Transition{ID: id, Transition: catalogue.Transition{
		To: t.To, Actor: t.Actor, Metrics: t.Metrics, BypassGuard: t.BypassGuard, Thresholds: t.thresholds(),
	}}
	if c.Transition.Actor == "" {
		c.Transition.Actor = w.Principal.Actor()
	}
	if t.Invalid == nil {
		t.Invalid = checkTransition(&c.Transition)
	}
	if t.Invalid != nil {
		c = command.Transition{Invalid: true}
	}
	result, receipt, err := core.Do[machine.TransitionResult](ctx, s.Core, w.Header(command.KindTransition), c)
	if t.Invalid != nil && decision.KindOf(err) != decision.KindRateLimited {
		err = t.Invalid
	}
	return result, receipt, err
}

// thresholds returns the guard's thresholds with those given.
func (t *Transition) thresholds() guard.Thresholds {
	all := guard.DefaultThresholds()
	for _, given := range []struct {
		dst *float64
		v   *float64
	}{{&all.MaxAUCDrop, t.MaxAUCDrop}, {&all.MaxPSI, t.MaxPSI}, {&all.MaxErrorRate, t.MaxErrorRate}, {all.MaxLogLossRise, t.MaxLogLossRise}, {all.MaxMiscalibration, t.MaxMiscalibration}} {
		if given.v != nil {
			*given.dst = *given.v
		}
	}
	return all
}

// checkTransition names everything wrong with a transition in itself. Whether the
// model may make it is for the log to decide.
func checkTransition(t *catalogue.Transition) error {
	var p decision.Problems
	if !t.To.Valid() {
		p.Addf("status", "must be draft, challenger, champion or archived, got %.40q", string(t.To))
	}
	p.Length("actor", t.Actor, 0, modelconfig.MaxNameLength)
	if len(t.Metrics) > maxMetrics {
		p.Addf("metricsSnapshot", "must have at most %d keys, got %d", maxMetrics, len(t.Metrics))
	}
	for name, v := range t.Metrics {
		if math.IsNaN(v) || math.IsInf(v, 0) {
			p.Addf("metricsSnapshot."+name, "must be a finite number, got %v", v)
		}
		if n := utf8.RuneCountInString(name); n > modelconfig.MaxNameLength {
			p.Addf("metricsSnapshot", "must have names of at most %d characters, got one of %d", modelconfig.MaxNameLength, n)
		}
	}
	for path, v := range map[string]float64{
		"maxAucDrop": t.Thresholds.MaxAUCDrop, "maxPsi": t.Thresholds.MaxPSI, "maxErrorRate": t.Thresholds.MaxErrorRate,
		"maxLogLossRise": *t.Thresholds.MaxLogLossRise, "maxMiscalibration": *t.Thresholds.MaxMiscalibration,
	} {
		if !(v >= 0) || math.IsInf(v, 0) {
			p.Addf("rollbackThresholds."+path, "must be a number from 0 on, got %v", v)
		}
	}
	return p.Err()
}

// Entry returns a model with its registry metadata.
func (s *Registry) Entry(tenant, id string) (*catalogue.Model, api.Registration, error) {
	mr, err := s.Machine.Directory.Find(tenant, id)
	if err != nil {
		return nil, api.Registration{}, err
	}
	rec := mr.Record()
	return &rec.Model, rec.Registry(), nil
}

// Families lists a tenant's families.
func (s *Registry) Families(tenant string, page core.Page) (core.List[api.Family], error) {
	return core.ListOf(s.Core, page, func(c *catalogue.Catalogue, after uint64, limit int) ([]api.Family, []uint64, int, error) {
		return c.Families(tenant, after, limit)
	})
}

// Family returns a family with its history.
func (s *Registry) Family(tenant, name string) (api.Family, error) {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	return s.Machine.Catalogue.Family(tenant, name)
}

// FamilyOf returns the family of a tenant's model; ok is false when there is no such
// model. It takes no lock.
func (s *Registry) FamilyOf(tenantID, modelID string) (family string, ok bool) {
	mr, err := s.Machine.Directory.Find(tenantID, modelID)
	if err != nil {
		return "", false
	}
	return mr.Record().Family, true
}
