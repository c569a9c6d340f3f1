package scoring

import (
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/evidence"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/summaries"
)

// Directory finds models. Its methods are called by many goroutines; they take no
// lock and do not allocate.
type Directory interface {
	// Model finds a tenant's model.
	Model(tenant, id string) (Source, error)
	// Champion finds the champion of a tenant's family.
	Champion(tenant, family string) (Source, error)
	// Running finds the active experiment of a tenant's family, nil when there is
	// none.
	Running(tenant, family string) *Experiment
}

// Source is a model in this process.
type Source interface {
	// Scorable returns the model as it is published now, or why it cannot score.
	Scorable() (Model, error)
}

// Model is a model as it was published at one moment.
type Model struct {
	*catalogue.Model
	TenantID string
	Ordinal  uint32 // of the tenant, in the history
	Owner    uint32 // in a sandbox, the ordinal of the tenant that made it
	View     learn.View
	Spec     *learn.Spec // what the view was made with
	Evidence *evidence.View
	Track    *monitor.Track // where its scores are counted; nil: nowhere
	Log      *LogSetting    // nil: its decisions are not logged
	Window   decision.Time  // the reward window of its decisions; an experiment may make it longer than its own
}

// LogSetting says how the decisions of a model are logged.
type LogSetting struct {
	Features bool
	Percent  float64 // of the decisions
	Format   decisionlog.Format
}

// Customers are what scoring reads of the interaction history.
type Customers interface {
	// Customer begins to read what a customer did with offers.
	Customer(tenant uint32, customer string, r *summaries.Reader)
}

// Experiment is one split of an active experiment in this process. All its fields
// may be used by any goroutine.
type Experiment struct {
	catalogue.ActiveExperiment
	Models []Source // of the plan's variants
	Shadow *ShadowStats
	Seen   *experiment.Seen // customers whom the other nodes know as assigned, by any split
	Fresh  experiment.Fresh // those they do not know yet, by this split
	// Decisions are the counts that the other nodes do not know yet.
	Decisions experiment.DecisionCounters
}

// champion is the place of the champion among the variants.
const champion = 1

// Assigned notes that a customer was assigned. A customer seen before costs no
// memory; no customer waits.
func (x *Experiment) Assigned(hash uint64) {
	if x.Seen.Add(hash) {
		x.Fresh.Push(hash)
	}
}

// target is the model that answers a request.
type target struct {
	Model
	running *Experiment // whose other models may score the request too; nil: none
}

// find finds the model that answers the request. In an active experiment the
// customer's variant decides; a challenger that cannot score is replaced by the
// champion, and the answer then names no experiment. But for a customer whom this
// node has not seen in the experiment it does not allocate.
func (s *Service) find(req *Request, a *Answer) error {
	a.Variant, a.ExperimentID, a.target.running = "", "", nil
	if req.ModelID != "" {
		return a.take(s.config.Directory.Model(req.Tenant, req.ModelID))
	}
	x := s.config.Directory.Running(req.Tenant, req.Family)
	if x == nil {
		return a.take(s.config.Directory.Champion(req.Tenant, req.Family))
	}
	a.target.running = x
	if req.CustomerID != "" {
		to := x.Plan.Assign(req.CustomerID, int64(req.At))
		err := a.take(x.Models[to.Index], nil)
		if err == nil {
			if !req.DryRun {
				x.Assigned(to.Hash)
			}
			a.Variant, a.ExperimentID = to.Variant.Name, x.ID
			return nil
		}
		if to.Index <= champion {
			return err
		}
		s.fallbacks.Add(1)
	}
	return a.take(x.Models[champion], nil)
}

// countDecision counts a decision of a model with an endpoint for its monitoring, and for the customer's
// variant if that has the model. The request may name the model: a client may ask for the assignment first.
func (s *Service) countDecision(req *Request, a *Answer, degraded bool) {
	t := &a.target
	if x := t.running; x != nil && a.ExperimentID == "" && req.CustomerID != "" { // the champion answered for a challenger
		x.Decisions.Add(x.Plan.Assign(req.CustomerID, int64(req.At)).Index, experiment.Decisions{Replaced: 1})
	}
	if !t.external() {
		return
	}
	t.Track.Asked(degraded)
	if req.CustomerID == "" {
		return
	}
	x := t.running
	if x == nil {
		if x = s.config.Directory.Running(t.TenantID, t.Family); x == nil {
			return
		}
	}
	if to := x.Plan.Assign(req.CustomerID, int64(req.At)); to.Variant.ModelID == t.ID {
		d := experiment.Decisions{All: 1}
		if degraded {
			d.Degraded = 1
		}
		x.Decisions.Add(to.Index, d)
	}
}

// take makes a model the one that answers.
func (a *Answer) take(of Source, err error) error {
	if err != nil {
		return err
	}
	if a.target.Model, err = of.Scorable(); err != nil {
		return err
	}
	a.Model = a.target.Model.Model
	return nil
}
