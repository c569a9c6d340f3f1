package experiments

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/experiment"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// Assignment is what a customer gets in an experiment.
type Assignment struct {
	ExperimentID string
	CustomerID   string
	Variant      string
	ModelID      string
	Bucket       int
}

// Results are the results of an experiment.
type Results struct {
	*catalogue.Experiment
	experiment.Results
	// Shadow is what this node scored of all its variants.
	Shadow scoring.ShadowResults
	// Winner is the variant whose promotion is due; nil: none.
	Winner    *experiment.VariantResult
	servedAUC map[string]float64
}

// List lists a tenant's experiments.
func (s *Experiments) List(tenant string, page core.Page) (core.List[*catalogue.Experiment], error) {
	return core.ListOf(s.Core, page, func(c *catalogue.Catalogue, after uint64, limit int) ([]*catalogue.Experiment, []uint64, int, error) {
		return c.Experiments(tenant, after, limit)
	})
}

// ID returns the id of the experiment that has the name as its id or, else, as its key. An unknown
// name is returned as it is. Assignments wait for no lock, so active experiments are tried first.
func (s *Experiments) ID(tenant, name string) string {
	active := s.Machine.Directory.Experiments()
	if x := active[name]; x != nil && x.TenantID == tenant {
		return name
	}
	if !strings.HasPrefix(name, "exp_") { // else it may be the id of one that is not active
		for id, x := range active {
			if x.Key == name && x.TenantID == tenant {
				return id
			}
		}
	}
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	if _, err := s.Machine.Catalogue.Experiment(tenant, name); err == nil {
		return name
	}
	return cmp.Or(s.Machine.Catalogue.ExperimentID(tenant, name), name)
}

// Get returns an experiment.
func (s *Experiments) Get(tenant, id string) (*catalogue.Experiment, error) {
	s.Machine.RLock()
	defer s.Machine.RUnlock()
	return s.Machine.Catalogue.Experiment(tenant, id)
}

// Create makes an experiment of its definition, as the API has it. One that
// begins with it may have started before (startedAt), elsewhere: the outcomes since then
// that are recorded from now on count.
func (s *Experiments) Create(ctx context.Context, w core.Write, definition json.RawMessage) (*catalogue.Experiment, core.Receipt, error) {
	d, err := experiment.Read(definition)
	if err != nil {
		return nil, core.Receipt{}, err
	}
	c := command.CreateExperiment{ID: core.NewID("exp"), Definition: d}
	if err := json.Unmarshal(definition, &struct{ StartedAt *decision.Time }{&c.StartedAt}); err != nil {
		return nil, core.Receipt{}, decision.Invalid("startedAt", "%v", err)
	}
	if c.StartedAt > decision.Time(s.Node.Now()) {
		return nil, core.Receipt{}, decision.Invalid("startedAt", "must not be in the future, got %s", c.StartedAt)
	}
	if c.StartedAt != 0 && d.Status != experiment.StatusActive {
		return nil, core.Receipt{}, decision.Invalid("startedAt", "is for an experiment that is active from the beginning, got one that is %s", d.Status)
	}
	if err := s.checkChallengers(ctx, w.Principal.TenantID, &experiment.Definition{}, &d); err != nil {
		return nil, core.Receipt{}, err
	}
	return core.Do[*catalogue.Experiment](ctx, s.Core, w.Header(command.KindCreateExperiment), c)
}

// Update changes the given fields of an experiment.
func (s *Experiments) Update(ctx context.Context, w core.Write, id string, fields json.RawMessage) (*catalogue.Experiment, core.Receipt, error) {
	old, err := s.Get(w.Principal.TenantID, id)
	if err != nil {
		return nil, core.Receipt{}, err
	}
	next, err := old.Definition.With(fields)
	if err == nil {
		err = s.checkChallengers(ctx, w.Principal.TenantID, &old.Definition, &next)
	}
	if next.Status = old.Status; err == nil && !reflect.DeepEqual(next, old.Definition) { // it can always be paused
		err = s.Memory.Fits(w.Principal.TenantID, 0)
	}
	if err != nil {
		return nil, core.Receipt{}, err
	}
	s.Reporter.flush(ctx, id) // customers served a moment ago keep their variant too
	return core.Do[*catalogue.Experiment](ctx, s.Core, w.Header(command.KindUpdateExperiment), command.UpdateExperiment{ID: id, Fields: fields})
}

// checkChallengers is checkPromotable, and also refuses a new challenger whose key is the name of another
// variant. Counts are stored by these names.
func (s *Experiments) checkChallengers(ctx context.Context, tenant string, old, next *experiment.Definition) error {
	for i, c := range next.Challengers {
		if old.Uses(c.ModelID) && c.ModelID != old.ChampionModelID {
			continue
		}
		mr, err := s.Machine.Directory.Find(tenant, c.ModelID)
		if err != nil { // it may have been made through another node
			if err := s.Barrier(ctx); err != nil {
				return err
			}
			if mr, err = s.Machine.Directory.Find(tenant, c.ModelID); err != nil {
				break // the log refuses it
			}
		}
		if key := mr.Record().Key; key == experiment.Champion || key == experiment.Holdout {
			return decision.Invalid(fmt.Sprintf("challengers[%d].modelId", i), "must be a model with another key: %q is the name of another variant", key)
		}
	}
	return s.checkPromotable(ctx, tenant, old, next)
}

// Delete removes an experiment that is not active.
func (s *Experiments) Delete(ctx context.Context, w core.Write, id string) (core.Receipt, error) {
	_, receipt, err := core.Do[machine.Nothing](ctx, s.Core, w.Header(command.KindDeleteExperiment), command.ExperimentRef{ID: id})
	return receipt, err
}

// Results evaluates an experiment as of the time at.
func (s *Experiments) Results(tenant, id string, at decision.Time) (Results, error) {
	s.Machine.RLock()
	x, r, err := s.Machine.Catalogue.Results(tenant, id, at)
	s.Machine.RUnlock()
	if err != nil {
		return Results{}, err
	}
	in := s.promotionInput(tenant, x, &r, at)
	winner := x.Promote(&r, in)
	s.checkDays(tenant, x, &r, at)
	s.checkEarly(tenant, x, &r, at)
	s.checkResets(tenant, x, &r)
	x.Explain(&r, winner, in)
	if winner != nil && winner.HeldBack != nil { // by one of these checks; the second best does not take its place
		winner = nil
	}
	shadow := s.scoring.Shadow(s.Machine.Directory.Experiment(x.ID), r.Variants)
	return Results{Experiment: x, Results: r, Shadow: shadow, Winner: winner, servedAUC: in.ServedAUC}, nil
}

// ResultsByDay returns the figures of an experiment's variants by day, newest first.
func (s *Experiments) ResultsByDay(tenant, id string) []offers.TrialDay {
	s.Machine.RLock()
	store := s.Machine.Trials
	s.Machine.RUnlock()
	return store.Trial(tenant, id)
}

// Assignment assigns a customer as of the time at. It takes no lock and does not
// allocate.
func (s *Experiments) Assignment(tenant, id, customerID string, at decision.Time) (Assignment, error) {
	if n := utf8.RuneCountInString(customerID); n < 1 || n > core.MaxIDLength {
		return Assignment{}, decision.Invalid("customerId", "must have 1 to %d characters, got %d", core.MaxIDLength, n)
	}
	if x := s.Machine.Directory.Experiments()[id]; x != nil && x.TenantID == tenant {
		a := x.Plan.Assign(customerID, int64(at))
		x.Assigned(a.Hash)
		return Assignment{x.ID, customerID, a.Variant.Name, a.Variant.ModelID, a.Bucket}, nil
	}
	x, err := s.Get(tenant, id)
	if err != nil {
		return Assignment{}, err
	}
	return Assignment{}, decision.Errorf(decision.KindConflict, "the experiment is %s; only an active one assigns", x.Status)
}

// maxReported bounds the customers of one command.
const maxReported = 1 << 14

// Reporter replicates, through the log, which customers this node assigned, and how many
// decisions of endpoints were degraded.
type Reporter struct {
	*core.Core
	mu       sync.Mutex            // held while customers are taken and proposed
	late     []*machine.Experiment // replaced, but with customers to report when last looked at
	Overflow atomic.Uint64         // customers for whom no experiment had room
}

// Report replicates everything there is. A request that began before its experiment
// was changed may add to a runtime that is replaced, so these are looked at until
// they have nothing.
func (r *Reporter) Report(ctx context.Context, _ decision.Time) {
	if r.Ready() != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	late := r.late
	r.late = nil
	for _, x := range r.Machine.Directory.Experiments() {
		for was := x.TakePrevious(); was != nil; was = was.TakePrevious() {
			late = append(late, was)
		}
		r.reportOf(ctx, x)
	}
	for _, x := range late {
		if !x.Fresh.Empty() {
			r.reportOf(ctx, x)
			r.late = append(r.late, x)
		}
	}
}

// flush replicates the customers of an active experiment at once. Where it fails,
// they are replicated later.
func (r *Reporter) flush(ctx context.Context, experimentID string) {
	x := r.Machine.Directory.Experiments()[experimentID]
	if x == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reportOf(ctx, x)
}

// FlushFor replicates the customers of each experiment that has served one of the
// outcomes' customers so lately that the log does not know it: an experiment counts
// the outcomes of customers whom it served before, and of no others.
func (r *Reporter) FlushFor(ctx context.Context, tenantID string, outcomes []machine.OutcomeInput) {
	for _, x := range r.Machine.Directory.Experiments() {
		if x.TenantID == tenantID && r.unreported(x, outcomes) {
			r.flush(ctx, x.ID)
		}
	}
}

func (r *Reporter) unreported(x *machine.Experiment, outcomes []machine.OutcomeInput) bool {
	m := r.Machine
	m.RLock()
	defer m.RUnlock()
	for i := range outcomes {
		o := &outcomes[i]
		if o.ModelID != "" && o.Joined && !o.Unassigned { // counts for that model's variant
			continue
		}
		a := x.Plan.Assign(o.CustomerID, o.At)
		if o.ModelID != "" && !o.Joined && (o.ModelID == a.Variant.ModelID || !x.Uses(o.ModelID)) {
			continue // the assignment changes nothing
		}
		if !x.Seen.Has(a.Hash) {
			continue
		}
		if fresh, _ := m.Catalogue.Unassigned(x.TenantID, x.ID, []uint64{a.Hash}); len(fresh) > 0 {
			return true
		}
	}
	return false
}

func (r *Reporter) reportOf(ctx context.Context, x *machine.Experiment) {
	var decisions []experiment.Decisions
	if r.Level() >= command.LevelDegraded {
		decisions = x.Decisions.Take()
	}
	for i := 0; i < len(decisions) && r.Level() < experiment.LevelReplaced; i++ {
		decisions[i].Replaced = 0
	}
	if !slices.ContainsFunc(decisions, func(d experiment.Decisions) bool { return d != experiment.Decisions{} }) {
		decisions = nil
	}
	if x.Fresh.Empty() && decisions == nil {
		return
	}
	customers := x.Fresh.Take()
	r.Machine.RLock()
	customers, room := r.Machine.Catalogue.Unassigned(x.TenantID, x.ID, customers)
	r.Machine.RUnlock()
	if over := len(customers) - room; over > 0 {
		r.Overflow.Add(uint64(over)) // they cannot be stored
		customers = customers[:room]
	}
	for len(customers) > 0 || decisions != nil {
		some := customers[:min(len(customers), maxReported)]
		_, _, err := core.Do[machine.Nothing](ctx, r.Core, &command.Header{Kind: command.KindAssignCustomers, Tenant: x.TenantID}, command.AssignCustomers{
			ID: x.ID, Revision: x.Revision, Customers: experiment.AppendHashes(nil, some), Decisions: decisions,
		})
		if err != nil {
			for _, h := range customers {
				x.Fresh.Push(h) // the next tick tries again; adding a customer twice changes nothing
			}
			for i, d := range decisions {
				x.Decisions.Add(i, d) // if the command was applied after all, both counts have them twice
			}
			return
		}
		customers, decisions = customers[len(some):], nil
	}
}
