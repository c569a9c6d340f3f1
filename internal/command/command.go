// Package command holds the replicated commands and their wire form.
//
// A command's wire form is versioned by its kind: a kind's payload never
// changes its meaning, a changed one gets a new kind. Outcomes are binary since
// they are the bulk of the log; everything else is in the form of package stored, to
// which fields can be added.
package command

import (
	"encoding/json"
	"fmt"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/offers"
	"github.com/praetor-engine/praetor/internal/stored"
	"github.com/praetor-engine/praetor/internal/wire"
)

// Kind says what a command does. The numbers are in the log: append only. A part with a
// folder of its own has its kinds there, such as 34 to 37 in package webhook.
type Kind uint8

// The kinds.
const (
	KindRecord            Kind = 1
	KindSetSettings       Kind = 2
	KindCreateTenant      Kind = 3
	KindDeleteTenant      Kind = 4
	KindCreateKey         Kind = 5
	KindRevokeKey         Kind = 6
	KindCreateOutcomeType Kind = 7
	KindUpdateOutcomeType Kind = 8
	KindDeleteOutcomeType Kind = 9
	KindCreateModel       Kind = 10
	KindUpdateModel       Kind = 11
	KindDeleteModel       Kind = 12
	KindInstallTraining   Kind = 13
	KindResetLearning     Kind = 14
	KindRestoreVersion    Kind = 15
	KindDigest            Kind = 16
	KindImportModel       Kind = 17
	KindTransition        Kind = 18
	// 19 is not taken.
	KindCheck  Kind = 20
	KindReport Kind = 21
	KindAdapt  Kind = 22
	// KindUpgradeModel makes a model of the next type of another.
	KindUpgradeModel Kind = 23
	// KindResetInput forgets what a model learned of one input.
	KindResetInput Kind = 29

	KindCreateExperiment  Kind = 24
	KindUpdateExperiment  Kind = 25
	KindDeleteExperiment  Kind = 26
	KindAssignCustomers   Kind = 27
	KindPromoteChallenger Kind = 28

	KindObserve      Kind = 30
	KindDrifted      Kind = 31
	KindChangeAlerts Kind = 32

	// KindNameOffers brings the names that rankings gave to offers.
	KindNameOffers Kind = 33

	// KindLeap leaves out positions, and so ids.
	KindLeap Kind = 61

	KindSetDecisionLog Kind = 38

	KindCreateOptimization          Kind = 40
	KindUpdateOptimization          Kind = 41
	KindCreateOptimizationModel     Kind = 42
	KindDeleteOptimizationModel     Kind = 43
	KindBeginOptimizationTraining   Kind = 44
	KindEndOptimizationTraining     Kind = 45
	KindInstallOptimizationTraining Kind = 46
	// KindRecordEvents has exposures and rewards in the form of package optimization:
	// of the header's tenant, or without one of any.
	KindRecordEvents   Kind = 47
	KindForgetVisitors Kind = 48

	KindCreateConnection      Kind = 56
	KindDeleteConnection      Kind = 57
	KindCreateWarehouseMetric Kind = 58
	KindDeleteWarehouseMetric Kind = 59

	KindEraseCustomer Kind = 70
	KindUndoImport    Kind = 71
	KindSnoozeAlert   Kind = 72
	// KindMoveTenant says where a tenant is that moves to another cluster, KindImportTenant brings
	// a piece of one, in the form of package state.
	KindMoveTenant   Kind = 73
	KindImportTenant Kind = 74
	KindOperate      Kind = 60
)

// Level is the newest level of commands that this build can apply. A release that
// brings a kind of command, or a field of one, raises it, and tags the field with it, in
// a new kind one that is always set: `since:"4"`. The log refuses what needs the new level
// until every member has such a build.
const Level = 28

// LevelUncount is the level from which the interactions of an erased customer are not counted.
const LevelUncount = 7

// LevelBounded is the level from which all weights of a contextual bandit are bounded.
const LevelBounded = 9

// LevelNewOffers is the level from which evidence has a bayesian model's score of a new offer as that of a missing one.
const LevelNewOffers = 11

// LevelRareValues is the level of the config keys smoothing and biasLearningRate.
const LevelRareValues = 12

// LevelEvidence is the level from which evidence counts silence provisionally, and an undo takes an import out of it.
const LevelEvidence = 13

// LevelUndo is the level from which an undo opens the decisions that an import answered, and the
// command that takes back the last outcome always completes it.
const LevelUndo = 13

// LevelLiveKeys is the level from which a command is refused if the API key that sent it has ended.
const LevelLiveKeys = 13

// LevelOpenSilence is the level of the builds that send their silent decisions to a training.
const LevelOpenSilence = 14

// LevelMoves is the level of builds between which tenants move. It rises with what a tenant may
// bring along: an older node would drop that.
const LevelMoves = 28

// LevelOfferNumbers is the level from which a contextual bandit samples an offer's numbers at every outcome.
const LevelOfferNumbers = 15

// LevelSets is the level from which a logistic regression crosses sets with the offer.
const LevelSets = 17

// LevelTerms is the level from which a contextual bandit learns what an offer's changing attributes do for that offer.
const LevelTerms = 21

// LevelLateNumbers is the level from which a contextual bandit learns a customer's number that was constant at first.
const LevelLateNumbers = 22

// LevelCrossHash is the level from which new states of linear models have encode.ProductHash.
const LevelCrossHash = 25

// LevelBegan is the level of InstallTraining.Began.
const LevelBegan = 26

// LevelSmooth is the level from which a weight does not jump with the learning rate, nor an arm to its prior.
const LevelSmooth = 26

// LevelSlopes is the level from which the offers of a logistic regression can have their own slopes.
const LevelSlopes = 27

// LevelSizedUndo is the level from which an undo reads only so many bytes in one entry.
const LevelSizedUndo = 21

// LevelOf returns the least level of a build that can apply a command, 0 of what
// is none.
func LevelOf(command []byte) uint8 {
	switch {
	case len(command) < 2:
		return 0
	case command[0] == leveled:
		return command[1]
	}
	return 1
}

// leveled begins a command that needs more than level 1; the level follows.
const leveled = 0

// Header is what every command carries besides its payload.
type Header struct {
	// Level is that of builds that can apply the command, where it is above 1. Encode
	// raises it by the fields that are set.
	Level          uint8
	Kind           Kind
	Tenant         string
	RequestID      string
	KeyID          string // the principal's key; "operator", or what of the engine itself asks
	IdempotencyKey string
	Fingerprint    uint64 // of the request, for the idempotency key
}

// AppendHeader appends the header; the payload follows it to the end.
func AppendHeader(b []byte, h *Header) []byte {
	if h.Level > 1 {
		b = append(b, leveled, h.Level)
	}
	b = append(b, byte(h.Kind))
	b = wire.AppendString(b, h.Tenant)
	b = wire.AppendString(b, h.RequestID)
	b = wire.AppendString(b, h.KeyID)
	b = wire.AppendString(b, h.IdempotencyKey)
	if h.IdempotencyKey != "" {
		b = wire.AppendUint64(b, h.Fingerprint)
	}
	return b
}

// ReadHeader reads a header; the payload is what r has left.
func ReadHeader(r *wire.Reader) Header {
	var h Header
	if h.Kind = Kind(r.Byte()); h.Kind == leveled {
		h.Level, h.Kind = r.Byte(), Kind(r.Byte())
	}
	for _, to := range []*string{&h.Tenant, &h.RequestID, &h.KeyID, &h.IdempotencyKey} {
		*to = r.String()
	}
	if h.IdempotencyKey != "" {
		h.Fingerprint = r.Uint64()
	}
	return h
}

// Encode returns a command whose payload is in the form of package stored.
func Encode(h *Header, payload any) ([]byte, error) {
	body, level, err := stored.Encode(payload)
	if err != nil {
		return nil, fmt.Errorf("command: encode kind %d: %w", h.Kind, err)
	}
	leveled := *h
	leveled.Level = max(h.Level, level)
	return append(AppendHeader(make([]byte, 0, len(body)+128), &leveled), body...), nil
}

// Decode reads a JSON payload.
func Decode[T any](payload string) (v T, err error) {
	if err = json.Unmarshal([]byte(payload), &v); err != nil {
		return v, fmt.Errorf("command: decode %T: %w", v, err)
	}
	return v, nil
}

// SetSettings carries what every node must agree on.
type SetSettings struct {
	Settings catalogue.Settings `json:"settings"`
	// MaxDrop is the largest share of what is stored that the settings may drop at once;
	// 0: all of it.
	MaxDrop float64 `json:"maxDrop,omitempty"`
}

// NameOffers brings names of offers.
type NameOffers struct {
	Names []offers.Name `json:"names"`
}

// Operation is what somebody does to the cluster itself, for the audit log alone.
type Operation struct {
	Action  string `json:"action"`
	Node    string `json:"node"` // whom it is about; of a backup, who made it
	Address string `json:"address,omitempty"`
	Index   uint64 `json:"index,omitempty"` // of the log: how much a backup holds
}

// Leap leaves out positions in the log, of which ids are made.
type Leap struct {
	By uint64 `json:"by" since:"10"`
}

// CreateTenant makes a tenant.
type CreateTenant struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	catalogue.Sandbox
}

// DeleteTenant removes a tenant with everything it has.
type DeleteTenant struct {
	ID string `json:"id"`
	// IfCopy refuses unless the tenant is a copy that this Attempt of a move brought or left behind.
	IfCopy  bool   `json:"ifCopy,omitempty" since:"8"`
	Attempt string `json:"attempt,omitempty" since:"8"`
}

// MoveTenant says where a tenant is that moves.
type MoveTenant struct {
	ID string          `json:"id" since:"6"`
	To catalogue.Place `json:"to,omitempty"`
	// Lease is after how many milliseconds the tenant is at home again.
	Lease   decision.Time `json:"lease,omitempty"`
	Attempt string        `json:"attempt,omitempty" since:"8"`
	// MaxDrop is the largest share of a tenant that enters which lower limits may drop. Earlier
	// builds leave it out: then nothing is checked, and the tenant's steady times are not shifted.
	MaxDrop float64 `json:"maxDrop,omitempty" since:"8"`
}

// CreateKey makes an API key; the hash stands for the secret.
type CreateKey struct {
	Key  catalogue.Key     `json:"key"`
	Hash catalogue.KeyHash `json:"hash"`
}

// RevokeKey removes an API key.
type RevokeKey struct {
	ID string `json:"id"`
}

// EraseCustomer removes a customer. The pseudonym is for the audit log.
type EraseCustomer struct {
	CustomerID string `json:"customerId"`
	Pseudonym  string `json:"pseudonym"`
	// SharesHash: the history has rows of another id with the same hash.
	SharesHash bool `json:"sharesHash,omitempty" since:"26"`
}

// UndoImport takes back some outcomes of an import, those recorded first.
type UndoImport struct {
	ImportID string `json:"importId"`
	// Undone is how many outcomes the commands of the same request before this one took back.
	Undone int `json:"undone,omitempty"`
}

// PutOutcomeType makes or changes an outcome type; on a change empty fields stay.
type PutOutcomeType struct {
	Type catalogue.OutcomeType `json:"type"`
}

// DeleteOutcomeType removes an outcome type.
type DeleteOutcomeType struct {
	Key string `json:"key"`
}

// CreateModel makes a model.
type CreateModel struct {
	ID     string                `json:"id"`
	Fields catalogue.ModelFields `json:"fields"`
	// Evidence is what the outcomes up to the log index Through say of the offers, in
	// its binary form; nil: none.
	Evidence []byte `json:"evidence,omitempty"`
	Through  uint64 `json:"through,omitempty"`
}

// ImportModel makes a model with the life it had elsewhere.
type ImportModel struct {
	ID    string                  `json:"id"`
	Model catalogue.ImportedModel `json:"model"`
	// States are those of the versions, in their order, in the learner's binary
	// form; nil where a version has none.
	States [][]byte `json:"states"`
	// State is the model's state in the learner's binary form, which loads several times as fast
	// as the fields' modelState; nil, in entries of earlier builds: that is loaded.
	State []byte `json:"state,omitempty"`
}

// ResetInput forgets what a model learned of one input.
type ResetInput struct {
	ID    string `json:"id"`
	Input string `json:"input"`
}

// Adapt resets, pauses or resumes what a model learned of a scope.
type Adapt struct {
	ID      string `json:"id"`
	Action  string `json:"action"`
	Scope   string `json:"scope"`
	ScopeID string `json:"scopeId,omitempty"`
	ResetTo string `json:"resetTo,omitempty"`
	Reason  string `json:"reason,omitempty"` // for the audit
}

// Check marks a place in the log at which the nodes compare their states.
type Check struct {
	Members int `json:"members"` // of the cluster, when the leader made the mark
}

// Report is a node's digest of its state at a mark.
type Report struct {
	Index  uint64 `json:"index"` // of the mark in the log
	Node   string `json:"node"`
	Digest string `json:"digest"`
}

// UpdateModel changes the given fields of a model.
type UpdateModel struct {
	ID     string                `json:"id"`
	Fields catalogue.ModelFields `json:"fields"`
	By     string                `json:"by,omitempty"` // who, for the history of families
	// Demote makes a champion that moves to another family a challenger there: who asks may
	// not promote.
	Demote bool `json:"demote,omitempty"`
}

// DeleteModel removes a model.
type DeleteModel struct {
	ID    string `json:"id"`
	Force bool   `json:"force"`
	By    string `json:"by,omitempty"` // who, for the history of families
}

// Transition asks the registry to change a model's status in its family. It counts against
// the tenant's limit whatever the result.
type Transition struct {
	ID         string               `json:"id"`
	Transition catalogue.Transition `json:"transition"`
	// Invalid marks a request that was found wrong before it came to the log,
	// and that is counted alone.
	Invalid bool `json:"invalid,omitempty"`
}

// InstallTraining brings a training's result.
type InstallTraining struct {
	ID string `json:"id"`
	// Revision is the model's revision the training started from; another one
	// means the model was changed meanwhile, and the result is discarded.
	Revision uint64 `json:"revision"`
	// Through is the log index up to which the training read the history.
	Through     uint64          `json:"through"`
	State       []byte          `json:"state,omitempty"` // nil: the state stays
	Metrics     json.RawMessage `json:"metrics"`
	SampleCount int             `json:"sampleCount"`
	// Began is the log index at the training's start. The result is discarded if an import was undone since.
	Began uint64 `json:"began,omitempty" since:"26"`
}

// UpgradeModel makes a model of another type of a model.
type UpgradeModel struct {
	ID    string             `json:"id"`
	NewID string             `json:"newId"` // of what is made
	To    decision.ModelType `json:"to"`
	// Auto marks an upgrade that nobody asked for: it is refused when the model
	// has evolved already, or is not ready any more.
	Auto bool `json:"auto,omitempty"`
	// ExperimentID is that of an experiment to be made of the two; empty: none.
	ExperimentID string `json:"experimentId,omitempty"`
}

// SetDecisionLog changes which decisions are logged of a model or a family.
type SetDecisionLog struct {
	Of      catalogue.DecisionLogOf `json:"of"`
	Setting *catalogue.DecisionLog  `json:"setting"` // nil: none
}

// ModelRef names a model.
type ModelRef struct {
	ID string `json:"id"`
}

// RestoreVersion brings an earlier version's state back.
type RestoreVersion struct {
	ID      string `json:"id"`
	Version uint64 `json:"version"`
}
