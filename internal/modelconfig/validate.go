package modelconfig

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/evolve"
	"github.com/praetor-engine/praetor/internal/learn"
	"github.com/praetor-engine/praetor/internal/learn/types"
)

// The API's limits on a model's fields.
const (
	MaxNameLength        = 255
	maxDescriptionLength = 4096
	maxObjectKeys        = 100
	maxArrayItems        = 500
)

func Indexed(path string, i int) string { return path + "[" + strconv.Itoa(i) + "]" }

// CheckCreate names everything wrong with the fields of a new model.
func CheckCreate(f *catalogue.ModelFields) error { return checkNew(f, f.ModelState) }

// CheckImport is CheckCreate for a caller that reads the state itself: a large one is read only once.
func CheckImport(f *catalogue.ModelFields) error { return checkNew(f, nil) }

func checkNew(f *catalogue.ModelFields, state json.RawMessage) error {
	var p decision.Problems
	required(&p, "key", f.Key)
	required(&p, "name", f.Name)
	switch {
	case f.ModelType == nil:
		p.Addf("modelType", "is required")
	case !f.ModelType.Valid():
		p.Addf("modelType", "must be one of %s, got %q", joinTypes(), string(*f.ModelType))
	default:
		if _, ok := types.Of(*f.ModelType); !ok {
			p.Addf("modelType", "this build does not run models of type %q", string(*f.ModelType))
		}
	}
	checkShared(&p, f)
	if err := p.Err(); err != nil {
		return err
	}
	return checkLearner(ModelOf(f), state)
}

// CheckKeys names the keys of a configuration that models of the type do not have. It
// is for requests alone: what the log has was accepted by another build.
func CheckKeys(t decision.ModelType, config json.RawMessage) error {
	known := types.Keys(t)
	if len(known) == 0 || !isObject(config) {
		return nil
	}
	names := make([]string, len(known))
	for i, k := range known {
		names[i] = k.Name
	}
	return refuseOthers("config", "a "+string(t), config, names)
}

// learningKeys are the members of a learningConfig and of the objects in it.
var learningKeys = map[string][]string{
	"learningConfig": {
		"adaptive", "autoLearn", "evidenceHalfLifeDays", "filter", "firstContact", "learnMode", "learnSchedule", "maxEvidenceRows", "reward", "smoothingWeight",
	},
	"learningConfig.filter": {"categoryIds", "channelIds", "families", "modelIdOnly", "offerIds"},
	"learningConfig.reward": {"silence", "window"},
}

// CheckLearning is CheckLearningKeys, and also names a schedule without effect.
func CheckLearning(config json.RawMessage) error {
	var given struct {
		LearnMode     string  `json:"learnMode"`
		LearnSchedule *string `json:"learnSchedule"`
	}
	if json.Unmarshal(config, &given) == nil && given.LearnSchedule != nil && given.LearnMode == "" {
		return decision.Invalid("learningConfig.learnMode", "must be scheduled for learnSchedule to have an effect, got none")
	}
	return CheckLearningKeys(config)
}

// CheckLearningKeys names the members of a learningConfig that nothing reads. It is for
// requests alone, as CheckKeys is.
func CheckLearningKeys(config json.RawMessage) error {
	var given struct {
		Filter json.RawMessage `json:"filter"`
		Reward json.RawMessage `json:"reward"`
	}
	if err := json.Unmarshal(config, &given); err != nil {
		return nil // there is none, or SpecOf says what is wrong
	}
	for path, object := range map[string]json.RawMessage{"learningConfig": config, "learningConfig.filter": given.Filter, "learningConfig.reward": given.Reward} {
		if !isObject(object) {
			continue
		}
		if err := refuseOthers(path, path, object, learningKeys[path]); err != nil {
			return err
		}
	}
	return nil
}

// MaxOutcomeWeight bounds the magnitude of an outcome's weight.
const MaxOutcomeWeight = 1e6

// CheckOutcomeWeights names the weights that are out of bounds. It is for requests alone, as
// CheckKeys is.
func CheckOutcomeWeights(raw json.RawMessage) error {
	var p decision.Problems
	weights := readWeights(&p, raw)
	for _, outcome := range slices.Sorted(maps.Keys(weights)) {
		if w := weights[outcome]; math.Abs(w) > MaxOutcomeWeight {
			p.Addf("outcomeWeights."+outcome, "must be a number from %g to %g, got %g", -MaxOutcomeWeight, MaxOutcomeWeight, w)
		}
	}
	return p.Err()
}

// refuseOthers names the members of an object that are not among the known ones.
func refuseOthers(path, of string, object json.RawMessage, known []string) error {
	var p decision.Problems
	var given map[string]json.RawMessage
	if err := json.Unmarshal(object, &given); err != nil {
		return decision.Invalid(path, "%v", err)
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.Contains(known, name) {
			p.Addf(path+"."+name, "is no key of %s; it has %s", of, strings.Join(known, ", "))
		}
	}
	return p.Err()
}

// ModelOf is the model that the fields of a create describe.
func ModelOf(f *catalogue.ModelFields) *catalogue.Model {
	m := catalogue.Model{ModelType: *f.ModelType}
	return catalogue.With(&m, f)
}

// CheckUpdate names everything wrong with a change of the model old.
func CheckUpdate(old *catalogue.Model, f *catalogue.ModelFields) error {
	var p decision.Problems
	if f.Name != nil {
		required(&p, "name", f.Name)
	}
	checkShared(&p, f)
	if err := p.Err(); err != nil {
		return err
	}
	if !f.Relearns() {
		return nil
	}
	return checkLearner(catalogue.With(old, f), f.ModelState)
}

// checkLearner makes the learner that the configuration and the state describe,
// to see that it can be made.
func checkLearner(m *catalogue.Model, state json.RawMessage) (err error) {
	defer Recovered(&err)
	spec, err := SpecOf(m)
	if err != nil {
		return err
	}
	t, ok := types.Of(m.ModelType)
	if !ok {
		return decision.Invalid("modelType", "this build does not run models of type %q", string(m.ModelType))
	}
	if Absent(state) {
		state = nil
	}
	_, err = t.NewOfRequest(spec, state)
	return err
}

// Recovered, when it is deferred, makes an error of a learner's panic. On the goroutine that
// applies the log a panic would end every node, and again at each start.
func Recovered(err *error) {
	if p := recover(); p != nil {
		*err = &decision.Error{Kind: decision.KindInternal, Op: "modelconfig", Msg: "the model's learner failed", Err: fmt.Errorf("panic: %v", p)}
	}
}

// Load loads a learned state under a model's configuration. An error is the request's
// fault and must not become the model's.
func Load(m *catalogue.Model, state []byte) (_ learn.Learner, err error) {
	defer Recovered(&err)
	spec, err := SpecOf(m)
	if err != nil {
		return nil, err
	}
	t, ok := types.Of(m.ModelType)
	if !ok {
		return nil, decision.Invalid("modelType", "this build does not run models of type %q", string(m.ModelType))
	}
	return t.Load(spec, string(state))
}

// checkShared checks the fields that a create and an update have in common.
func checkShared(p *decision.Problems, f *catalogue.ModelFields) {
	if f.Status != nil && !f.Status.Valid() {
		p.Addf("status", "must be draft, active, paused or archived, got %q", string(*f.Status))
	}
	atMost(p, "description", f.Description, maxDescriptionLength)
	atMost(p, "targetField", f.TargetField, MaxNameLength)
	atMost(p, "targetSchemaKey", f.TargetSchemaKey, MaxNameLength)
	atMost(p, "family", f.Family, MaxNameLength)
	checkObject(p, "config", f.Config, false)
	checkObject(p, "metrics", f.Metrics, false)
	checkObject(p, "modelState", f.ModelState, true)
	checkObject(p, "learningConfig", f.LearningConfig, false)
	checkObject(p, "outcomeWeights", f.OutcomeWeights, true)
	checkObject(p, "interactionFeatures", f.InteractionFeatures, false)
	checkObject(p, "evolutionConfig", f.EvolutionConfig, false)
	if isObject(f.EvolutionConfig) {
		evolve.ReadConfig(f.EvolutionConfig, p)
	}
	checkArray(p, "predictors", f.Predictors)
	if len(f.MetricsHistory) > maxArrayItems {
		p.Addf("metricsHistory", "must have at most %d items, got %d", maxArrayItems, len(f.MetricsHistory))
	}
}

func required(p *decision.Problems, path string, v *string) {
	if v == nil {
		p.Addf(path, "is required")
	} else {
		p.Length(path, *v, 1, MaxNameLength)
	}
}

func atMost(p *decision.Problems, path string, v *string, most int) {
	if v != nil {
		p.Length(path, *v, 0, most)
	}
}

func checkObject(p *decision.Problems, path string, raw json.RawMessage, nullable bool) {
	if raw == nil || (nullable && Absent(raw)) {
		return
	}
	var object map[string]json.RawMessage
	if raw[0] != '{' {
		p.Addf(path, "must be an object, got %.40s", raw)
		return
	}
	if err := json.Unmarshal(raw, &object); err != nil {
		p.Addf(path, "%v", err)
		return
	}
	if len(object) > maxObjectKeys {
		p.Addf(path, "must have at most %d keys, got %d", maxObjectKeys, len(object))
	}
}

// isObject reports whether the JSON is an object; what is not has been refused.
func isObject(raw json.RawMessage) bool {
	return len(raw) > 0 && raw[0] == '{' && json.Valid(raw)
}

func checkArray(p *decision.Problems, path string, raw json.RawMessage) {
	if raw == nil {
		return
	}
	var items []json.RawMessage
	if raw[0] != '[' {
		p.Addf(path, "must be an array, got %.40s", raw)
		return
	}
	if err := json.Unmarshal(raw, &items); err != nil {
		p.Addf(path, "%v", err)
		return
	}
	if len(items) > maxArrayItems {
		p.Addf(path, "must have at most %d items, got %d", maxArrayItems, len(items))
	}
}

func joinTypes() string {
	names := make([]string, len(decision.ModelTypes))
	for i, t := range decision.ModelTypes {
		names[i] = string(t)
	}
	return strings.Join(names, ", ")
}

// Stateless reports whether models of a type retain nothing of what they see.
func Stateless(t decision.ModelType) bool {
	entry, ok := types.Of(t)
	return ok && entry.Stateless
}

// Resettable is an error for a model that has no learned state.
func Resettable(m *catalogue.Model) error {
	if Stateless(m.ModelType) {
		return decision.Errorf(decision.KindBadRequest, "a model of type %s has no learned state to reset", m.ModelType)
	}
	return nil
}
