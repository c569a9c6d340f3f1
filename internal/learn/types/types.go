// Package types is the table of model types: how each one's learner is made,
// loaded, checked and trained. It is the only place that lists the learners.
package types

import (
	"context"
	"encoding/json"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/learn"
)

// Type is what the engine needs to know of one model type.
type Type struct {
	// New makes a learner from the configuration and, when not nil, a state in
	// the API's shape. Its errors name the fields at fault under "config" and
	// "modelState".
	New func(spec learn.Spec, state json.RawMessage) (learn.Learner, error)
	// CheckSize refuses a state that would take New too much memory in a way of its own; may be nil.
	CheckSize func(state json.RawMessage) error
	// EntryBytes is what New takes for each named entry of a state; 0: entryBytes.
	EntryBytes int
	// ItemBytes is what New may take for each item of a list and each line, also within a text.
	ItemBytes int
	// Load makes a learner from the configuration and a binary state.
	Load func(spec learn.Spec, state string) (learn.Learner, error)
	// Restore takes the place of Load for a snapshot, if Load may add to the state; else nil.
	Restore func(spec learn.Spec, state string) (learn.Learner, error)
	// Train fits the model; nil for types that cannot be trained.
	Train func(ctx context.Context, spec learn.Spec, src learn.Source, opts learn.TrainOptions) (learn.Trained, error)
	// AlwaysLearns says that every outcome changes the learned state;
	// AutoLearns that it does where learningConfig.autoLearn is set.
	AlwaysLearns, AutoLearns bool
	// Unlearns says that the learner is a learn.Unlearner.
	Unlearns bool
	// UnlearnsLate says that builds below command.LevelEvidence do not use that.
	UnlearnsLate bool
	// Stateless says that there is no learned state to reset.
	Stateless bool
	// Redact returns a configuration as it may be shown, with placeholders for
	// its secrets; KeepSecrets returns an updated one with the stored secrets
	// where it has these placeholders. Both nil: there are no secrets.
	Redact      func(config json.RawMessage) json.RawMessage
	KeepSecrets func(stored, updated json.RawMessage) (json.RawMessage, error)
}

// NewOfRequest is New for a state that a client sends. What is in the log has no bound of its
// size or numbers: another build may have accepted it.
func (t *Type) NewOfRequest(spec learn.Spec, state json.RawMessage) (learn.Learner, error) {
	if err := checkEntries(state); err != nil {
		return nil, err
	}
	if t.CheckSize != nil && state != nil {
		if err := t.CheckSize(state); err != nil {
			return nil, err
		}
	}
	l, err := t.New(spec, state)
	if err != nil {
		return nil, err
	}
	if r, ok := l.(learn.RangeChecker); ok {
		if err := r.CheckRange(); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// Learns reports whether outcomes change the state of a model with this spec.
func (t *Type) Learns(spec *learn.Spec) bool {
	return t.AlwaysLearns || (t.AutoLearns && spec.AutoLearn)
}

// CountsProvisionally reports whether a model counts a silent decision as a negative before its
// reward window ends: it must be able to take that back. See also Type.WaitsForLevel.
func CountsProvisionally(spec *learn.Spec) bool {
	t, ok := Of(spec.Type)
	return ok && t.Unlearns && t.Learns(spec) && spec.Reward.Silence
}

// WaitsForLevel reports whether a model counts provisionally only from command.LevelEvidence on. Below
// it, interaction features have changed when the answer comes.
func (t *Type) WaitsForLevel(spec *learn.Spec) bool {
	return t.UnlearnsLate || len(spec.InteractionInputs) > 0
}

// Of returns the entry of a model type; ok is false for types this engine cannot
// run yet.
func Of(t decision.ModelType) (*Type, bool) {
	e, ok := table[t]
	return e, ok
}
