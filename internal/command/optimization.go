package command

import (
	"github.com/praetor-engine/praetor/internal/attribution"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// CreateOptimization makes an optimization with its model.
type CreateOptimization struct {
	ID         string                  `json:"id"`
	ModelID    string                  `json:"modelId"`
	Definition optimization.Definition `json:"definition"`
}

// LevelPeriods is the level from which an optimization stores when its holdout changed.
const LevelPeriods = 8

// LevelOverlaps is the level from which an optimization stores all periods of a forgotten visitor.
const LevelOverlaps = 9

// LevelFewShares is the level from which it stores those of the visitor's first shares of the holdout only.
const LevelFewShares = 23

// Storing returns what is stored at a level of exposures that are forgotten for their age.
func Storing(level uint8) attribution.Storing {
	if level < LevelOverlaps {
		return attribution.FirstPeriod
	}
	return StoringOfErased(level)
}

// StoringOfErased is Storing for a visitor who is forgotten on request.
func StoringOfErased(level uint8) attribution.Storing {
	if level < LevelFewShares {
		return attribution.AllPeriods
	}
	return attribution.FirstShares
}

// LevelEraseVisitor is the level from which the erasure of a customer removes the visitor with its id.
const LevelEraseVisitor = 11

// LevelWinner is the level from which the training of a mab stores its winner.
const LevelWinner = 13

// LevelReading is the level from which a training stores what it read from a warehouse.
const LevelReading = 13

// LevelProvisional is the level from which a training stores whether its winner from a warehouse is provisional.
const LevelProvisional = 14

// LevelTrim is the level from which a visitor's oldest events make room for its new ones.
const LevelTrim = 13

// ForgetVisitors frees what an optimization remembers of its visitors.
type ForgetVisitors struct {
	ID string `json:"id" since:"11"` // of the optimization
}

// UpdateOptimization changes the given fields of an optimization.
type UpdateOptimization struct {
	ID    string             `json:"id"`
	Patch optimization.Patch `json:"patch"`
}

// CreateOptimizationModel makes a new model of an optimization.
type CreateOptimizationModel struct {
	ID      string `json:"id"` // of the optimization
	ModelID string `json:"modelId"`
}

// BeginOptimizationTraining begins a training on a node, as of its place in the log.
type BeginOptimizationTraining struct {
	ModelID string `json:"modelId"`
	Node    string `json:"node"`
}

// EndOptimizationTraining ends a training without a result; without a problem as if
// it had not been.
type EndOptimizationTraining struct {
	ModelID string `json:"modelId"`
	Run     uint64 `json:"run"` // the index of the entry that began it
	Problem string `json:"problem,omitempty"`
}

// InstallOptimizationTraining brings a training's result.
type InstallOptimizationTraining struct {
	ModelID string               `json:"modelId"`
	Run     uint64               `json:"run"` // the index of the entry that began it
	State   []byte               `json:"state"`
	Arms    optimization.Arms    `json:"arms"`
	Summary optimization.Summary `json:"summary"`
}
