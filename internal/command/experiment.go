package command

import (
	"encoding/json"

	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/experiment"
)

// CreateExperiment makes an experiment.
type CreateExperiment struct {
	ID         string                `json:"id"`
	Definition experiment.Definition `json:"definition"`
	// StartedAt is when an active experiment began elsewhere; 0: with the command.
	StartedAt decision.Time `json:"startedAt,omitempty"`
}

// UpdateExperiment changes the given fields of an experiment.
type UpdateExperiment struct {
	ID     string          `json:"id"`
	Fields json.RawMessage `json:"fields"`
}

// ExperimentRef names an experiment.
type ExperimentRef struct {
	ID string `json:"id"`
}

// LevelDegraded is the level from which experiments count the degraded decisions of endpoints.
const LevelDegraded = 16

// AssignCustomers replicates whom a node assigned in an experiment.
type AssignCustomers struct {
	ID       string `json:"id"`
	Revision uint64 `json:"revision"` // of the split that assigned them
	// Customers are their hashes as package experiment writes them.
	Customers []byte `json:"customers"`
	// Decisions are those that models with endpoints made since the node's last command, for each
	// variant of the split.
	Decisions []experiment.Decisions `json:"decisions,omitempty" since:"16"`
}

// PromoteChallenger asks the registry to promote the challenger of an experiment
// that the leader found to have won.
type PromoteChallenger struct {
	ID         string               `json:"id"`
	Revision   uint64               `json:"revision"` // of the split that it won under
	ModelID    string               `json:"modelId"`
	Transition catalogue.Transition `json:"transition"`
}
