package catalogue

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// The bounds on a tenant's experiments.
const (
	MaxExperiments = 1000
	MaxActive      = 50  // each keeps up to 1 Mi customers of 16 bytes
	maxEarlier     = 100 // splits of 30 days that the check of the split knows; beyond, the oldest go
)

// Experiment is an experiment as the API shows it.
type Experiment struct {
	ID string `json:"id"`
	experiment.Definition
	// Family is that of the champion.
	Family    string        `json:"family"`
	StartedAt decision.Time `json:"startedAt"`
	EndedAt   decision.Time `json:"endedAt"`
	// EndReason says why a completed experiment is completed.
	EndReason string               `json:"endReason,omitempty"`
	Promotion *ExperimentPromotion `json:"promotion"`
	CreatedAt decision.Time        `json:"createdAt"`
	UpdatedAt decision.Time        `json:"updatedAt"`
}

// ExperimentPromotion is the result of a promotion that the experiment asked for
// by itself. One that was refused is not tried again before the experiment is
// changed.
type ExperimentPromotion struct {
	ModelID  string        `json:"modelId"`
	At       decision.Time `json:"at"`
	Promoted bool          `json:"promoted"`
	Reason   string        `json:"reason,omitempty"` // why it was refused
}

// Why an experiment is completed.
const (
	EndCompleted       = "completed"        // it was asked for
	EndPromoted        = "promoted"         // a challenger was promoted
	EndChampionChanged = "champion_changed" // its champion is not that of the family any more
	EndModelDeleted    = "model_deleted"    // one of its models is gone
)

// statusChanges has the statuses that an experiment may come to, by the one it
// has.
var statusChanges = map[experiment.Status][]experiment.Status{
	experiment.StatusDraft:     {experiment.StatusActive, experiment.StatusArchived},
	experiment.StatusActive:    {experiment.StatusPaused, experiment.StatusCompleted},
	experiment.StatusPaused:    {experiment.StatusActive, experiment.StatusCompleted},
	experiment.StatusCompleted: {experiment.StatusArchived},
	experiment.StatusArchived:  {},
}

// experimentRecord is an experiment with what the API does not show. Its pointers
// are to what is immutable, or atomic, except for the customers.
type experimentRecord struct {
	*Experiment
	tenantID string
	sequence uint64
	revision uint64        // of the split; another one is another plan
	crowned  bool          // its champion was that of the family
	from     decision.Time // decisions count from here on: its start, or its end of a pause
	keys     []string
	earlier  []formerSplit // oldest first
	tallies  []tally       // of the plan's variants, in their order
	sticky   *experiment.Sticky
	overflow uint64 // customers who moved because there was no room to keep them
	// Customers are those whom a node reported as served.
	customers *experiment.Customers
	plan      *experiment.Plan
	recount   *recount // nil before the first change of the split
	clientIDs bool     // an outcome was joined to a decision of its models by a client's id
	shared    sharedLearning
}

// formerSplit is a split that another one has replaced.
type formerSplit struct {
	Definition experiment.Definition `json:"definition"`
	Keys       []string              `json:"keys"`
	Revision   uint64                `json:"revision"`
	EndedAt    decision.Time         `json:"endedAt"`
}

// tally counts the labelled outcomes of one variant.
type tally struct {
	variant string
	*experiment.Tally
	decisions experiment.Decisions
}

// sticky is how long a customer keeps a variant, in milliseconds.
const sticky = decision.Time(experiment.StickyDays * 24 * 60 * 60 * 1000)

func (x *experimentRecord) running() bool {
	return x.Status == experiment.StatusActive || x.Status == experiment.StatusPaused
}

// Experiment returns a tenant's experiment.
func (c *Catalogue) Experiment(tenantID, id string) (*Experiment, error) {
	_, x, err := c.findExperiment(tenantID, id)
	if err != nil {
		return nil, err
	}
	return x.Experiment, nil
}

func (c *Catalogue) findExperiment(tenantID, id string) (*tenant, *experimentRecord, error) {
	t, err := c.tenant(tenantID)
	if err != nil {
		return nil, nil, err
	}
	x := t.experiments[id]
	if x == nil {
		return nil, nil, decision.Errorf(decision.KindNotFound, "experiment %q does not exist", id)
	}
	return t, x, nil
}

// Experiments lists a tenant's experiments.
func (c *Catalogue) Experiments(tenantID string, after uint64, limit int) (items []*Experiment, sequences []uint64, total int, err error) {
	t, err := c.tenant(tenantID)
	if err != nil {
		return nil, nil, 0, err
	}
	items, sequences, total = page(t.experiments, after, limit, func(x *experimentRecord) (*Experiment, uint64) { return x.Experiment, x.sequence })
	return items, sequences, total, nil
}

// CreateExperiment makes an experiment, a draft or an active one. An active one that
// began elsewhere started at since; 0: now.
func (c *Catalogue) CreateExperiment(tenantID, id string, d *experiment.Definition, since, at decision.Time) (*Experiment, error) {
	t, err := c.tenant(tenantID)
	if err != nil {
		return nil, err
	}
	switch {
	case t.experiments[id] != nil:
		return nil, decision.Errorf(decision.KindConflict, "experiment %q exists already", id)
	case t.experimentOf(d.Key) != nil:
		return nil, decision.Invalid("key", "an experiment with the key %q exists already", d.Key)
	case len(t.experiments) >= MaxExperiments:
		return nil, errNoRoom()
	case d.Status != experiment.StatusDraft && d.Status != experiment.StatusActive:
		return nil, decision.Invalid("status", "must be draft or active for a new experiment, got %s", d.Status)
	}
	x := &experimentRecord{
		Experiment: &Experiment{ID: id, Definition: *d, CreatedAt: at, UpdatedAt: at},
		tenantID:   tenantID, revision: 1, sticky: &experiment.Sticky{}, customers: &experiment.Customers{},
	}
	if err := t.checkModels(d); err != nil {
		return nil, err
	}
	if d.Status == experiment.StatusActive {
		x.StartedAt = min(since, at)
		if err := t.begin(x, at); err != nil {
			return nil, err
		}
		x.from = x.StartedAt
	}
	x.sequence = c.next()
	t.replan(x)
	if t.experiments == nil {
		t.experiments = map[string]*experimentRecord{}
	}
	t.experiments[id] = x
	t.listActive()
	return x.Experiment, nil
}

func errNoRoom() error {
	return decision.Errorf(decision.KindConflict, "there are %d experiments already, and there may be no more; delete some", MaxExperiments)
}

// RoomForExperiment is an error when a tenant may have no more experiments.
func (c *Catalogue) RoomForExperiment(tenantID string) error {
	if t, err := c.tenant(tenantID); err != nil {
		return err
	} else if len(t.experiments) >= MaxExperiments {
		return errNoRoom()
	}
	return nil
}

// ExperimentID returns the id of a tenant's experiment with the key, "" if there is none.
func (c *Catalogue) ExperimentID(tenantID, key string) string {
	if t := c.tenants[tenantID]; t != nil {
		if x := t.experimentOf(key); x != nil {
			return x.ID
		}
	}
	return ""
}

func (t *tenant) experimentOf(key string) *experimentRecord {
	for _, x := range t.experiments {
		if x.Key == key {
			return x
		}
	}
	return nil
}

// UpdateExperiment changes the given fields. From its start on an experiment
// keeps its champion, from its end on everything but its name, its description and
// its status.
func (c *Catalogue) UpdateExperiment(tenantID, id string, fields json.RawMessage, at decision.Time) (*Experiment, error) {
	t, x, err := c.findExperiment(tenantID, id)
	if err != nil {
		return nil, err
	}
	next, err := x.Definition.With(fields)
	if err != nil {
		return nil, err
	}
	if err := x.permits(&next); err != nil {
		return nil, err
	}
	same := x.Definition.SameSplit(&next)
	over := next.Status == experiment.StatusCompleted || next.Status == experiment.StatusArchived
	if !over || !same { // what is over may outlive its models
		if err := t.checkModels(&next); err != nil {
			return nil, err
		}
	}
	old, shown := x.Experiment, *x.Experiment
	shown.Definition, shown.UpdatedAt = next, at
	if shown.Promotion != nil && !shown.Promotion.Promoted {
		shown.Promotion = nil // it may be considered again
	}
	x.Experiment = &shown
	if next.Status != old.Status {
		switch {
		case next.Status == experiment.StatusActive:
			if err := t.begin(x, at); err != nil {
				x.Experiment = old
				return nil, err
			}
		case next.Status == experiment.StatusCompleted:
			shown.EndedAt, shown.EndReason = at, EndCompleted
		}
	}
	switch {
	case same:
	case old.Status == experiment.StatusDraft:
		t.replan(x)
	default:
		t.resplit(x, old, at)
		if c.settings.Level >= levelRecount {
			for i := range x.tallies {
				x.tallies[i] = tally{variant: x.tallies[i].variant, Tally: &experiment.Tally{}}
			}
			x.recountFrom(at, x.customers.Clone())
		}
	}
	c.dropInactive(t, at)
	return &shown, nil
}

// permits says what about a change does not go with the experiment's life.
func (x *experimentRecord) permits(next *experiment.Definition) error {
	if from, to := x.Status, next.Status; from != to && !slices.Contains(statusChanges[from], to) {
		return errStatus(from, to)
	}
	old := x.Definition
	if x.Status != experiment.StatusDraft && old.ChampionModelID != next.ChampionModelID {
		return decision.Errorf(decision.KindConflict, "championModelId: an experiment that has started keeps its champion, model %q", old.ChampionModelID)
	}
	if x.Status != experiment.StatusCompleted && x.Status != experiment.StatusArchived {
		return nil
	}
	same := old.SameSplit(next) && old.AutoPromote == next.AutoPromote &&
		old.PromoteThreshold == next.PromoteThreshold && old.PromoteAfterDays == next.PromoteAfterDays
	if !same {
		return decision.Errorf(decision.KindConflict, "an experiment that is %s keeps what it was; only its name, its description and its status may change", x.Status)
	}
	return nil
}

func errStatus(from, to experiment.Status) error {
	want := "no other"
	for i, s := range statusChanges[from] {
		if i == 0 {
			want = string(s)
		} else {
			want += " or " + string(s)
		}
	}
	message := fmt.Sprintf("must be %s for an experiment that is %s, got %s", want, from, to)
	return &decision.Error{
		Kind: decision.KindBadRequest, Reason: ReasonInvalidTransition, Msg: "status: " + message,
		Details: []decision.Detail{{Path: "status", Message: message}},
	}
}

// checkModels names the models that are not there, and for one that promotes by
// itself those of another family: promoted there, they would take nobody's place.
func (t *tenant) checkModels(d *experiment.Definition) error {
	var p decision.Problems
	champion := t.models[d.ChampionModelID]
	if champion == nil {
		p.Addf("championModelId", "must be the id of a model, got %q", d.ChampionModelID)
	}
	for i, c := range d.Challengers {
		path := fmt.Sprintf("challengers[%d].modelId", i)
		switch m := t.models[c.ModelID]; {
		case m == nil:
			p.Addf(path, "must be the id of a model, got %q", c.ModelID)
		case champion != nil && d.AutoPromote && m.Family != champion.Family:
			p.Addf(path, "autoPromote wants challengers of the champion's family %q, got a model of %q", champion.Family, m.Family)
		}
	}
	return p.Err()
}

// begin makes an experiment with its new definition active: its family has no
// other active one, and no other champion.
func (t *tenant) begin(x *experimentRecord, at decision.Time) error {
	family := t.models[x.ChampionModelID].Family
	active := 0
	for _, other := range t.experiments {
		if other.Status != experiment.StatusActive || other.ID == x.ID {
			continue
		}
		if active++; other.Family == family {
			return decision.Errorf(decision.KindConflict, "family %q has an active experiment already: %q", family, other.ID)
		}
	}
	if active >= MaxActive {
		return decision.Errorf(decision.KindConflict, "there are %d active experiments already, and there may be no more", MaxActive)
	}
	champion := t.champion(family)
	if champion != "" && champion != x.ChampionModelID {
		return decision.Errorf(decision.KindConflict, "championModelId: the champion of family %q is model %q, got %q", family, champion, x.ChampionModelID)
	}
	x.Family, x.crowned = family, champion != ""
	if x.StartedAt == 0 {
		x.StartedAt = at
	}
	x.from = at
	return nil
}

// DeleteExperiment removes an experiment that is not active.
func (c *Catalogue) DeleteExperiment(tenantID, id string) error {
	t, x, err := c.findExperiment(tenantID, id)
	if err != nil {
		return err
	}
	if x.Status == experiment.StatusActive {
		return decision.Errorf(decision.KindConflict, "experiment %q is active; pause or complete it first", id)
	}
	delete(t.experiments, id)
	return nil
}

// replan makes the plan of a split that nobody was assigned by.
func (t *tenant) replan(x *experimentRecord) {
	x.Family = t.models[x.ChampionModelID].Family
	x.keys = nil
	for _, c := range x.Challengers {
		x.keys = append(x.keys, t.models[c.ModelID].Key)
	}
	x.prepare()
}

// prepare makes the plan and gives each of its variants a tally: the one that the
// variant has, or a new one.
func (x *experimentRecord) prepare() {
	x.plan = planOf(&x.Definition, x.keys).WithSticky(x.sticky)
	tallies := make([]tally, len(x.plan.Variants))
	for i := range tallies {
		name := x.plan.Variants[i].Name
		if had := slices.IndexFunc(x.tallies, func(t tally) bool { return t.variant == name }); had >= 0 {
			tallies[i] = x.tallies[had]
		} else {
			tallies[i] = tally{variant: name, Tally: &experiment.Tally{}}
		}
	}
	x.tallies = tallies
}

func planOf(d *experiment.Definition, keys []string) *experiment.Plan {
	return experiment.NewPlan(d, func(modelID string) string {
		return keys[slices.IndexFunc(d.Challengers, func(c experiment.Challenger) bool { return c.ModelID == modelID })]
	})
}

func (f *formerSplit) plan() *experiment.Plan { return planOf(&f.Definition, f.Keys) }

// resplit goes on with another split: customers who were assigned under the old
// one keep their variants. Cost: O(customers).
func (t *tenant) resplit(x *experimentRecord, old *Experiment, at decision.Time) {
	from := x.plan
	former := formerSplit{Definition: old.Definition, Keys: x.keys, Revision: x.revision, EndedAt: at}
	x.earlier = append(slices.DeleteFunc(slices.Clone(x.earlier), func(f formerSplit) bool { return f.EndedAt+sticky <= at }), former)
	x.earlier = last(x.earlier, maxEarlier)
	x.revision++
	t.replan(x)
	if x.customers.Len() > 0 {
		x.keep(experiment.Carry(from, x.plan, x.customers.Moved(from, x.plan), int64(at)), at)
	}
}

// keep lets customers keep their variants.
func (x *experimentRecord) keep(keeps []experiment.Keep, at decision.Time) {
	if len(keeps) == 0 {
		return
	}
	sticky, dropped := x.sticky.With(keeps, int64(at))
	x.sticky, x.overflow = sticky, x.overflow+uint64(dropped)
	x.plan = x.plan.WithSticky(sticky)
}

// AssignCustomers notes that a node assigned customers, given by their hashes, by
// a revision of the split. Those of an earlier one keep what they got there. An
// experiment that does not run any more ignores them. The decisions are of the split's variants, and
// count only for the present one.
func (c *Catalogue) AssignCustomers(tenantID, id string, revision uint64, hashes []uint64, at decision.Time, decisions ...experiment.Decisions) {
	_, x, err := c.findExperiment(tenantID, id)
	if err != nil || !x.running() {
		return
	}
	if revision == x.revision {
		x.addDecisions(decisions)
	}
	fresh := hashes[:0:0]
	for _, h := range hashes {
		if x.customers.Add(h) {
			fresh = append(fresh, h)
			if x.recount != nil && revision < x.revision {
				x.recount.before.Add(h)
			}
		}
	}
	i := slices.IndexFunc(x.earlier, func(f formerSplit) bool { return f.Revision == revision })
	if i >= 0 && len(fresh) > 0 {
		x.keep(experiment.Carry(x.earlier[i].plan(), x.plan, fresh, int64(at)), at)
	}
}

// addDecisions adds to the decisions of each variant.
func (x *experimentRecord) addDecisions(decisions []experiment.Decisions) {
	for i := range min(len(decisions), len(x.tallies)) {
		x.tallies[i].decisions = x.tallies[i].decisions.Plus(decisions[i])
	}
}

// Unassigned returns which of the customers are not known as assigned, and how many
// of them there is room for.
func (c *Catalogue) Unassigned(tenantID, id string, hashes []uint64) (fresh []uint64, room int) {
	_, x, err := c.findExperiment(tenantID, id)
	if err != nil || !x.running() {
		return nil, 0
	}
	return slices.DeleteFunc(hashes, x.customers.Has), experiment.MaxSticky - x.customers.Len()
}

// CountOutcome counts a labelled outcome for every active experiment that it
// belongs to, at the time now. A decision counts once, with its first label. Where one model
// of the family learns from silence, the silence of all its decisions is recorded: it is a
// negative one, and window is the reward window, after which the decision counts. Without, it
// counts at once.
func (c *Catalogue) CountOutcome(tenantID string, o *decision.Outcome, window, now decision.Time) {
	t, labels, earns := c.tenants[tenantID], Labels(o), c.earns(o)
	if t == nil || o.Provisional || o.Lost() {
		return
	}
	money := c.mayBeMoney(o) && (o.Joined || !o.Answered()) // CountLate has the others
	afterNo := c.settings.Level >= levelAfterNo && o.Class == decision.Positive && o.FollowsNoes()
	decided, known := o.DecidedAt()
	switch {
	case known:
	case o.Type == decision.NoResponse:
		decided = decision.Time(o.At) - window
	default:
		decided = decision.Time(o.At)
	}
	for _, x := range t.active {
		if x.countedAsRecorded(o) {
			continue
		}
		x.clientIDs = x.clientIDs || o.Decided != 0 && c.settings.Level >= levelLate && x.Uses(o.ModelID)
		if !labels && !earns && !money && !afterNo || x.forgot(o) {
			continue
		}
		if i, hash := x.placeOf(o, c.settings.Level); i >= 0 && x.began(decided, now, c.settings.Level) && x.recount.counts(hash, decided, known, window) {
			tally := x.tallyOf(i, o, c.settings.Level)
			if labels {
				tally.Add(hash, o.Class == decision.Positive, int64(decided), int64(window), int64(now))
			}
			if afterNo {
				tally.AddLate(hash, experiment.Late{Label: true, Positive: true, Silent: true})
			}
			value := 0.0
			if earns {
				value = o.ConversionValue
				tally.AddValue(hash, o.ConversionValue, int64(decided), int64(window), int64(now))
			} else if money {
				tally.AddUncounted(hash, o.ConversionValue, int64(decided), int64(window), int64(now))
			}
			if c.settings.Level >= levelValueDays {
				tally.AddToDay(decision.DateOf(decided), labels, o.Class == decision.Positive, value)
			}
		}
	}
}

// levelValueDays is the level of the log from which experiments have their values by day.
const levelValueDays = 21

// levelAfterNo is the level from which a yes after a no of its decision, as on a page, is a late answer.
const levelAfterNo = 21

// levelClock is the level of the log from which a start in the future does not stop the counting.
const levelClock = 16

// began reports whether the counting had begun when a decision was made. Ids of decisions have their
// second. A start after the next second is that of a clock which was ahead.
func (x *experimentRecord) began(decided, now decision.Time, level uint8) bool {
	return decided/1000 >= x.from/1000 || level >= levelClock && x.from > now+1000
}

// Labels reports whether an outcome is the first label of its decision for an experiment.
func Labels(o *decision.Outcome) bool {
	return decision.OutcomeKind{Type: o.Type, Class: o.Class}.Answers() && !o.Answered()
}

// EachTrial calls f with each active experiment that an outcome belongs to and its variant.
func (c *Catalogue) EachTrial(tenantID string, o *decision.Outcome, f func(experimentID, variant string)) {
	if t := c.tenants[tenantID]; t != nil {
		eachTrial(t.active, o, c.settings.Level, f)
	}
}

func eachTrial(all []*experimentRecord, o *decision.Outcome, level uint8, f func(experimentID, variant string)) {
	for _, x := range all {
		if i, _ := x.placeOf(o, level); i >= 0 {
			f(x.ID, x.tallies[i].variant)
		}
	}
}

// placeOf returns the place of the variant that an outcome counts for, −1 for none, and the hash
// of its customer.
func (x *experimentRecord) placeOf(o *decision.Outcome, level uint8) (int, uint64) {
	if decision.Time(o.At) < x.StartedAt {
		return -1, 0
	}
	a := x.plan.Assign(o.CustomerID, o.At)
	return x.variantOf(o, a, level), a.Hash
}

// levelAssigned is the level of the log from which an outcome that is not joined counts for its customer's variant.
const levelAssigned = 13

// variantOf returns the place of the variant that an outcome belongs to, −1 for
// none: the one whose model made the decision, where the outcome names it; else the
// one that its customer has, if the experiment served that customer. The holdout
// shares its model with the champion, and the customer decides between them.
//
// A decision that the experiment did not make is treated like one without a model. Such traffic
// mostly goes to the champion alone. By its customers it reaches all variants equally, and clients
// that ask for the assignment and then call its model still count.
//
// Without a joined decision nobody knows who chose the model. For a customer whom the experiment has
// met, it chose that of the assignment. Outcomes from before its creation are those of an earlier system.
func (x *experimentRecord) variantOf(o *decision.Outcome, a experiment.Assignment, level uint8) int {
	const holdout, champion = 0, 1
	assigned := !o.Joined && level >= levelAssigned && decision.Time(o.At) >= x.CreatedAt && x.customers.Has(a.Hash)
	byCustomer := o.ModelID == "" || (o.Unassigned || assigned) && x.Uses(o.ModelID)
	switch {
	case byCustomer && !x.customers.Has(a.Hash):
		return -1
	case byCustomer || o.ModelID == x.ChampionModelID && a.Index == holdout:
		return a.Index
	case o.ModelID == x.ChampionModelID:
		return champion
	}
	return slices.IndexFunc(x.plan.Variants, func(v experiment.Variant) bool { return v.ModelID == o.ModelID })
}

// Results evaluates an experiment as of the time at.
func (c *Catalogue) Results(tenantID, id string, at decision.Time) (*Experiment, experiment.Results, error) {
	t, x, err := c.findExperiment(tenantID, id)
	if err != nil {
		return nil, experiment.Results{}, err
	}
	r := x.results(at)
	r.WarnOfSharedLearning(t.sharingBandits(x, c.settings.Level, learners{}))
	return x.Experiment, r, nil
}

func (x *experimentRecord) results(at decision.Time) experiment.Results {
	plan := x.planAt(at)
	plan.Mixed = x.revision > 1 && x.recount == nil
	tallies := make([]*experiment.Tally, len(x.tallies))
	for i, t := range x.tallies {
		tallies[i] = t.Tally
	}
	counts := experiment.Counts(int64(at), tallies...)
	for i, n := range plan.Assigned(x.customers) {
		counts[i].Assigned, counts[i].Decisions = n, x.tallies[i].decisions
	}
	r := plan.Evaluate(counts)
	if x.recount != nil {
		r.CountedSince = int64(x.recount.since)
	}
	return r
}

// MayPromote is an error unless the experiment is active, as it was when a winner
// was found, and has not promoted or been refused before.
func (c *Catalogue) MayPromote(tenantID, id string, revision uint64, modelID string) error {
	_, x, err := c.findExperiment(tenantID, id)
	if err != nil {
		return err
	}
	if x.Status != experiment.StatusActive || !x.AutoPromote || x.revision != revision || x.Promotion != nil || !x.Uses(modelID) {
		return decision.Errorf(decision.KindConflict, "the experiment was changed meanwhile")
	}
	return nil
}

// NotePromotion notes the result of a promotion; one that succeeded has ended
// the experiment.
func (c *Catalogue) NotePromotion(tenantID, id string, p ExperimentPromotion) {
	_, x, err := c.findExperiment(tenantID, id)
	if err != nil {
		return
	}
	shown := *x.Experiment
	shown.Promotion, shown.UpdatedAt = &p, p.At
	if p.Promoted && shown.Status == experiment.StatusCompleted {
		shown.EndReason = EndPromoted
	}
	x.Experiment = &shown
}

// UsedBy returns the id of a running experiment that a model takes part in, empty
// when there is none: of several the oldest.
func (c *Catalogue) UsedBy(tenantID, modelID string) string {
	t := c.tenants[tenantID]
	if t == nil {
		return ""
	}
	var first *experimentRecord
	for _, x := range t.experiments {
		if x.running() && x.Uses(modelID) && (first == nil || x.sequence < first.sequence) {
			first = x
		}
	}
	if first == nil {
		return ""
	}
	return first.ID
}

// RunningExperiments returns the ids of a tenant's running experiments, in order.
func (c *Catalogue) RunningExperiments(tenantID string) (ids []string) {
	if t := c.tenants[tenantID]; t != nil {
		for id, x := range t.experiments {
			if x.running() {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// EndExperiments completes the running experiments that cannot go on after
// what became of the tenant's models: one is gone, or the champion is not the
// family's any more.
func (c *Catalogue) EndExperiments(tenantID string, at decision.Time) {
	t := c.tenants[tenantID]
	if t == nil {
		return
	}
	for _, x := range t.experiments {
		if !x.running() {
			continue
		}
		if reason := t.ends(x); reason != "" {
			shown := *x.Experiment
			shown.Status, shown.EndedAt, shown.EndReason, shown.UpdatedAt = experiment.StatusCompleted, at, reason, at
			x.Experiment = &shown
		}
	}
	c.dropInactive(t, at)
}

// ends returns why a running experiment must end, empty when it may go on.
func (t *tenant) ends(x *experimentRecord) string {
	if t.lacks(&x.Definition) {
		return EndModelDeleted
	}
	m := t.models[x.ChampionModelID]
	champion := t.champion(x.Family)
	if m.Family != x.Family || champion != m.ID && (champion != "" || x.crowned) {
		return EndChampionChanged
	}
	x.crowned = champion != ""
	return ""
}

// lacks reports whether a model of the experiment is not there.
func (t *tenant) lacks(d *experiment.Definition) bool {
	return t.models[d.ChampionModelID] == nil ||
		slices.ContainsFunc(d.Challengers, func(c experiment.Challenger) bool { return t.models[c.ModelID] == nil })
}

// levelMatures is the level of the log from which an experiment that stops keeps the decisions
// whose windows ended after its last outcome.
const levelMatures = 7

// dropInactive stops counting for the experiments that are not active any more, also what waited:
// the silence of the same time would be missing.
func (c *Catalogue) dropInactive(t *tenant, at decision.Time) {
	if c.settings.Level < levelMatures {
		at = 0
	}
	for _, x := range t.active {
		if x.Status != experiment.StatusActive {
			x.dropOpen(at)
		}
	}
	t.listActive()
}

// LoseSilence notes at a time that a node lost the silence of the windows that end after through.
// Experiments leave out all decisions that were open, as after a pause. Their early successes
// alone would favour the variant whose customers answer sooner.
// With an id it concerns that experiment alone, unless it has begun to count since through.
// With a tenant's id it concerns that tenant alone.
func (c *Catalogue) LoseSilence(through, at decision.Time, tenantID, id string) {
	for _, t := range c.tenants {
		if tenantID != "" && t.ID != tenantID {
			continue
		}
		for _, x := range t.active {
			if id != "" && (x.ID != id || x.from > through) {
				continue
			}
			if x.dropOpen(min(through, at)) || id != "" {
				x.from = at + 1000 // from the next second on
			}
		}
	}
}

// LevelOneWindow is the level of the log from which the variants of an experiment have one reward
// window, and models allow for decisions with other windows than their own.
const LevelOneWindow = 9

func (x *experimentRecord) dropOpen(at decision.Time) (dropped bool) {
	for _, counted := range x.tallies {
		dropped = counted.Drop(int64(at)) || dropped
	}
	return dropped
}

// listActive lists the active experiments, for outcomes and for scores.
func (t *tenant) listActive() {
	t.active = nil
	for _, x := range t.experiments {
		if x.Status == experiment.StatusActive {
			t.active = append(t.active, x)
		}
	}
	slices.SortFunc(t.active, bySequence)
}

func bySequence(a, b *experimentRecord) int { return cmp.Compare(a.sequence, b.sequence) }

// ActiveExperiment is what scoring needs of an active experiment. It is
// immutable.
type ActiveExperiment struct {
	*Experiment
	TenantID string
	Revision uint64 // of the split
	Plan     *experiment.Plan
}

// EachActive calls f with every active experiment.
func (c *Catalogue) EachActive(f func(ActiveExperiment)) {
	for _, t := range c.tenants {
		for _, x := range t.active {
			f(ActiveExperiment{x.Experiment, x.tenantID, x.revision, x.plan})
		}
	}
}

// ExperimentTotals are figures of all experiments.
type ExperimentTotals struct {
	Active    int
	Customers int            // assigned in running experiments
	Dropped   uint64         // customers for whom there was no room
	Sticky    int            // who keep a variant of an earlier split
	ByTenant  map[string]int // Customers and Sticky together, also of experiments that have ended
}

// ExperimentTotals returns the present figures.
func (c *Catalogue) ExperimentTotals() (s ExperimentTotals) {
	s.ByTenant = map[string]int{}
	for _, t := range c.tenants {
		s.Active += len(t.active)
		for x := range maps.Values(t.experiments) {
			if x.running() {
				s.Customers += x.customers.Len()
				s.Dropped += x.customers.Dropped() + x.overflow
				s.Sticky += x.sticky.Len()
			}
			s.ByTenant[t.ID] += x.customers.Len() + x.sticky.Len()
		}
	}
	return s
}
