// Package logged makes of logged records what package evaluate evaluates on: it
// joins outcomes to their decisions and gives each decision its reward.
//
// # What counts
//
// A decision counts once, by its id and family, if it has a choice: scores of single
// offers and of models that choose nothing have none. Of several rankings with one id
// the newest up to the first yes or no counts, as in the engine. An outcome counts once,
// by its interactionId, for the decision it names, in the window after it.
//
// The reward is that of the choice: outcomes that name the chosen offer, or none,
// count; those of other candidates do not. Where outcomes name other candidates
// and none the choice, the client may have shown them next to it, and the choice
// failed. The decision is overridden only if the client reports what it shows: one
// of these outcomes is an impression, or Options.Answered says so. It then has the
// reward of the first such candidate: that is what the choice led to. Leaving it out
// would favour a policy that gives the held-back offer to customers who seldom buy.
//
// Of several outcomes the greatest gain and the greatest cost count. Without a table of
// rewards a positive outcome is 1 and any other 0. A decision without an outcome
// that counts is worth 0, unless it is to be left out.
package logged

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/evaluate"
)

// Options narrow what of a log is evaluated on. The zero value takes everything.
type Options struct {
	Model        string        // id or key of the model that decided
	Family       string        // of the model that decided
	Since, Until decision.Time // of the decisions; 0: no bound
	// Window is how long after its decision an outcome counts; 0: always.
	Window time.Duration
	// Mature is how much older than the newest record a decision must be.
	Mature time.Duration
	// Answered leaves out decisions without an outcome.
	Answered bool
	Rewards  Rewards
	// Max bounds the decisions in memory; 0: DefaultMax.
	Max int
}

// DefaultMax is about 2 GB of decisions among ten candidates.
const DefaultMax = 1_000_000

// Rewards say what outcomes are worth, by their type; those that are not listed
// are worth 0. nil: 1 for positive ones.
type Rewards map[string]Reward

// Reward is a number or the outcome's conversionValue.
type Reward struct {
	Value      float64
	Conversion bool
}

// conversionWord stands for the outcome's conversionValue.
const conversionWord = "value"

// ParseRewards reads rewards by their outcomes: a number each, or the word value.
func ParseRewards(texts map[string]string) (Rewards, error) {
	if len(texts) == 0 {
		return nil, nil
	}
	rewards := Rewards{}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		text := texts[name]
		if text == conversionWord {
			rewards[name] = Reward{Conversion: true}
			continue
		}
		v, err := strconv.ParseFloat(text, 64)
		if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
			return nil, fmt.Errorf("the reward of %s must be a number or %s, got %q", name, conversionWord, text)
		}
		rewards[name] = Reward{Value: v}
	}
	return rewards, nil
}

func (r Rewards) of(o *outcome) float64 {
	if r == nil {
		if o.positive {
			return 1
		}
		return 0
	}
	reward := r[o.kind]
	if reward.Conversion {
		return o.value
	}
	return reward.Value
}

// Log is what was read.
type Log struct {
	Read       decisionlog.Read `json:"read"`
	Decisions  int              `json:"decisions"` // to be evaluated on
	From       decision.Time    `json:"from"`      // of the first of them
	To         decision.Time    `json:"to"`        // of the last
	Models     []Model          `json:"models"`    // that decided, the most decisions first
	Outcomes   int              `json:"outcomes"`  // that counted
	Unmatched  int              `json:"unmatched"` // outcomes of decisions that are not there
	Rewarded   int              `json:"rewarded"`  // decisions with a reward other than 0
	Unanswered int              `json:"unanswered"`
	OtherOffer int              `json:"otherOffer"` // they count 0, and only another candidate has an outcome, or a reward
	NoChoice   int              `json:"noChoice"`   // left out: nothing was chosen
	Overridden int              `json:"overridden"` // the client showed another candidate, whose reward they have
	Immature   int              `json:"immature"`   // left out: too young
	Repeated   int              `json:"repeated"`   // left out: another record has the id
	Excess     int              `json:"excess"`     // left out: beyond the bound
	Degraded   int              `json:"degraded"`   // decided without the model's endpoint
	Bare       int              `json:"bare"`       // logged without features, of those evaluated on
	// Types are the outcomes that counted, by their type.
	Types map[string]int `json:"types,omitempty"`
}

// Model is a model that decided, in one version.
type Model struct {
	ID        string             `json:"modelId"`
	Key       string             `json:"modelKey"`
	Type      decision.ModelType `json:"modelType"`
	Version   uint64             `json:"version"`
	Decisions int                `json:"decisions"`
}

// outcome is what is stored of an outcome.
type outcome struct {
	origin
	model           string
	id, offer, kind string
	at              decision.Time
	positive        bool
	answers         bool // it is a yes or a no
	value           float64
}

// origin tells apart the decisions that share a client's id.
type origin struct{ family, customer string }

// key names a decision.
type key struct{ id, family string }

// making says how a decision was made.
type making struct {
	model          Model
	bare, degraded bool
}

// Why a decision has no place.
const noChoice, excess = -1, -2

// loader gathers records.
type loader struct {
	options   Options
	log       Log
	decisions []evaluate.Decision
	makings   []making            // of the decisions
	seen      map[key]int         // the place in decisions, noChoice or excess
	origins   map[string][]origin // by id; under clients' ids also of decisions that are not wanted
	families  map[string]string   // by the model's id
	outcomes  map[string][]outcome
	newest    decision.Time
}

// Load reads a log and returns the decisions with their rewards, in the order of
// their time.
func Load(ctx context.Context, paths []string, o Options) ([]evaluate.Decision, *Log, error) {
	for _, path := range paths {
		if err := decisionlog.CheckOneTenant(path); err != nil {
			return nil, nil, err
		}
	}
	o.Max = cmp.Or(o.Max, DefaultMax)
	l := &loader{
		options: o, seen: map[key]int{}, origins: map[string][]origin{}, families: map[string]string{},
		outcomes: map[string][]outcome{}, log: Log{Types: map[string]int{}},
	}
	var err error
	if l.log.Read, err = decisionlog.ReadAll(ctx, paths, l.add); err != nil {
		return nil, nil, err
	}
	l.match()
	// A second reading takes less memory than all rankings of each id.
	if l.log.Repeated > 0 && slices.ContainsFunc(l.decisions, func(d evaluate.Decision) bool { return d.At > l.answeredAt(&d) }) {
		if _, err := decisionlog.ReadAll(ctx, paths, l.preferAnswered); err != nil {
			return nil, nil, err
		}
	}
	l.countMakings()
	l.join()
	return l.decisions, &l.log, nil
}

// add takes one record.
func (l *loader) add(r *decisionlog.Record) error {
	l.newest = max(l.newest, r.At)
	from := origin{r.Family, r.CustomerID}
	if r.Type == decisionlog.TypeOutcome {
		o := outcome{origin: from, model: r.ModelID, id: r.InteractionID, offer: r.OfferID, kind: r.Outcome, at: r.At, positive: r.Classification == decision.Positive.String()}
		o.answers = o.positive || r.Classification == decision.Negative.String()
		if r.ConversionValue != nil {
			o.value = *r.ConversionValue
		}
		all := l.outcomes[r.DecisionID]
		if o.id == "" || !slices.ContainsFunc(all, func(have outcome) bool { return have.id == o.id }) {
			l.outcomes[r.DecisionID] = append(all, o)
		}
		return nil
	}
	l.families[r.ModelID] = r.Family
	wanted := l.wanted(r)
	if _, unique := decision.ParseDecisionID(r.DecisionID); unique && !wanted {
		return nil
	}
	if all := l.origins[r.DecisionID]; !slices.ContainsFunc(all, func(have origin) bool { return have.family == r.Family }) {
		l.origins[r.DecisionID] = append(all, from)
	}
	if wanted {
		l.decide(r)
	}
	return nil
}

// wanted reports whether the options admit a decision.
func (l *loader) wanted(r *decisionlog.Record) bool {
	o := &l.options
	switch {
	case o.Model != "" && r.ModelID != o.Model && r.ModelKey != o.Model,
		o.Family != "" && r.Family != o.Family,
		r.At < o.Since,
		o.Until != 0 && r.At >= o.Until:
		return false
	}
	return true
}

func (l *loader) decide(r *decisionlog.Record) {
	k, choice := key{r.DecisionID, r.Family}, r.Chosen()
	if i, again := l.seen[k]; i == noChoice && choice >= 0 {
		l.log.NoChoice--
		l.log.Repeated++
	} else if again {
		l.log.Repeated++
		if i >= 0 && choice >= 0 && int64(r.At) >= l.decisions[i].At {
			l.decisions[i], l.makings[i] = decisionOf(r, choice)
		}
		return
	}
	switch {
	case choice < 0:
		l.seen[k] = noChoice
		l.log.NoChoice++
	case len(l.decisions) == l.options.Max:
		l.seen[k] = excess
		l.log.Excess++
	default:
		l.seen[k] = len(l.decisions)
		d, m := decisionOf(r, choice)
		l.decisions, l.makings = append(l.decisions, d), append(l.makings, m)
	}
}

func decisionOf(r *decisionlog.Record, choice int) (evaluate.Decision, making) {
	d := evaluate.Decision{ID: r.DecisionID, At: int64(r.At), Family: r.Family, CustomerID: r.CustomerID, ChannelID: r.ChannelID, Row: decision.Row(r.Features), Choice: choice}
	bare := len(r.Features) == 0
	for i := range r.Candidates {
		c := &r.Candidates[i]
		propensity := math.NaN()
		if c.Propensity != nil {
			propensity = *c.Propensity
		}
		bare = bare && len(c.Features) == 0
		d.Candidates = append(d.Candidates, evaluate.Candidate{OfferID: c.OfferID, CategoryID: c.CategoryID, Row: decision.Row(c.Features), History: c.History.Summary(), Propensity: propensity, Value: c.Value})
	}
	if r.Propensity != nil {
		d.Candidates[choice].Propensity = *r.Propensity
	}
	return d, making{Model{ID: r.ModelID, Key: r.ModelKey, Type: r.ModelType, Version: r.ModelVersion}, bare, r.Degraded}
}

// familyOf returns the family of an outcome's decision; empty if that is not known.
func (l *loader) familyOf(id string, o *outcome) string {
	all := l.origins[id]
	if _, unique := decision.ParseDecisionID(id); !unique && (o.family != "" || o.model != "") {
		return cmp.Or(o.family, l.families[o.model]) // older files have the model only
	}
	if len(all) > 1 {
		all = slices.DeleteFunc(slices.Clone(all), func(d origin) bool { return d.customer != o.customer })
	}
	if len(all) != 1 {
		return ""
	}
	return all[0].family
}

// match gives the outcomes the families of their decisions.
func (l *loader) match() {
	for id, all := range l.outcomes {
		for i := range all {
			all[i].family = l.familyOf(id, &all[i])
			if _, ok := l.seen[key{id, all[i].family}]; !ok {
				l.log.Unmatched++
			}
		}
	}
}

// answeredAt returns the time of a decision's first yes or no; without one, the end of time.
func (l *loader) answeredAt(d *evaluate.Decision) int64 {
	first := int64(math.MaxInt64)
	for _, o := range l.outcomes[d.ID] {
		if o.answers && o.family == d.Family {
			first = min(first, int64(o.at))
		}
	}
	return first
}

// preferAnswered takes a ranking for its decision if the first answer is more likely to be about it.
// If all rankings are dated after that answer, the oldest is taken.
func (l *loader) preferAnswered(r *decisionlog.Record) error {
	i, known := l.seen[key{r.DecisionID, r.Family}]
	if r.Type == decisionlog.TypeOutcome || !known || i < 0 || !l.wanted(r) || r.Chosen() < 0 {
		return nil
	}
	at, have, answered := int64(r.At), l.decisions[i].At, l.answeredAt(&l.decisions[i])
	if have > answered && at < have || have <= at && at <= answered {
		l.decisions[i], l.makings[i] = decisionOf(r, r.Chosen())
	}
	return nil
}

// join gives the decisions their rewards and leaves out those that have none to be
// judged by.
func (l *loader) join() {
	kept := l.decisions[:0]
	for i := range l.decisions {
		d := &l.decisions[i]
		if l.reward(d) {
			kept = append(kept, *d)
			if l.makings[i].bare {
				l.log.Bare++
			}
		}
	}
	l.decisions = kept
	slices.SortStableFunc(l.decisions, func(a, b evaluate.Decision) int {
		return cmp.Or(cmp.Compare(a.At, b.At), strings.Compare(a.ID, b.ID))
	})
	l.log.Decisions = len(l.decisions)
	if n := len(l.decisions); n > 0 {
		l.log.From, l.log.To = decision.Time(l.decisions[0].At), decision.Time(l.decisions[n-1].At)
	}
}

// countMakings counts how the decisions were made.
func (l *loader) countMakings() {
	models := map[Model]int{}
	for _, m := range l.makings {
		models[m.model]++
		if m.degraded {
			l.log.Degraded++
		}
	}
	l.log.Models = []Model{}
	for m, n := range models {
		m.Decisions = n
		l.log.Models = append(l.log.Models, m)
	}
	slices.SortFunc(l.log.Models, func(a, b Model) int {
		return cmp.Or(cmp.Compare(b.Decisions, a.Decisions), strings.Compare(a.ID, b.ID), cmp.Compare(a.Version, b.Version))
	})
}

// reward fills in a decision's reward and reports whether it is stored.
func (l *loader) reward(d *evaluate.Decision) bool {
	o := &l.options
	if o.Mature > 0 && decision.Time(d.At)+decision.Time(o.Mature.Milliseconds()) > l.newest {
		l.log.Immature++
		return false
	}
	for _, reward := range o.Rewards {
		d.Paid = d.Paid || reward.Conversion
	}
	shown := l.shown(d)
	if shown != d.Candidates[d.Choice].OfferID {
		l.log.Overridden++
	}
	counted, other := 0, 0
	gain, cost, otherGain := 0.0, 0.0, 0.0
	for x := range l.outcomesOf(d) {
		if x.offer != shown && x.offer != "" {
			other++
			otherGain = max(otherGain, o.Rewards.of(x))
			continue
		}
		counted++
		l.log.Types[x.kind]++
		worth := o.Rewards.of(x)
		gain, cost = max(gain, worth), max(cost, -worth)
	}
	if counted == 0 {
		l.log.Unanswered++
		if other > 0 {
			l.log.OtherOffer++
		}
		return !o.Answered
	}
	l.log.Outcomes += counted
	if d.Reward = gain - cost; d.Reward == 0 && otherGain > 0 {
		l.log.OtherOffer++
	}
	if d.Reward != 0 {
		l.log.Rewarded++
	}
	return true
}

// shown returns the offer that the client showed: the choice, or the first that it reported in its place.
func (l *loader) shown(d *evaluate.Decision) string {
	chosen := d.Candidates[d.Choice].OfferID
	var first *outcome
	for x := range l.outcomesOf(d) {
		if x.kind == "not_presented" {
			continue
		}
		if x.offer == chosen || x.offer == "" {
			return chosen
		}
		if (x.kind == "impression" || l.options.Answered) && (first == nil || x.at < first.at) {
			first = x
		}
	}
	if first == nil {
		return chosen
	}
	return first.offer
}

// outcomesOf yields the outcomes in a decision's window that name one of its candidates, or no offer.
func (l *loader) outcomesOf(d *evaluate.Decision) iter.Seq[*outcome] {
	end := decision.Time(d.At) + decision.Time(l.options.Window.Milliseconds())
	return func(yield func(*outcome) bool) {
		for i := range l.outcomes[d.ID] {
			x := &l.outcomes[d.ID][i]
			if x.family != d.Family || l.options.Window > 0 && x.at > end {
				continue
			}
			known := x.offer == "" || slices.ContainsFunc(d.Candidates, func(c evaluate.Candidate) bool { return c.OfferID == x.offer })
			if known && !yield(x) {
				return
			}
		}
	}
}
