package api

import (
	"time"
)

// ClusterStatus is the cluster as its members describe themselves.
type ClusterStatus struct {
	Leader       string `json:"leader"`
	Term         uint64 `json:"term"`
	AppliedIndex uint64 `json:"appliedIndex"`
	// LogLevel is the lowest level that a build needs to start with the cluster's data.
	LogLevel uint8        `json:"logLevel"`
	Nodes    []NodeStatus `json:"nodes"`
}

// NodeStatus is one member.
type NodeStatus struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Role    string `json:"role"` // leader, voter or nonvoter
	// Null of a node that does not answer.
	AppliedIndex  *uint64 `json:"appliedIndex"`
	LastContactMs *int64  `json:"lastContactMs"` // since it heard the leader
	Healthy       bool    `json:"healthy"`
	Problem       string  `json:"problem,omitempty"` // why it is not healthy
	Version       string  `json:"version,omitempty"` // of its build
	Level         uint8   `json:"level,omitempty"`   // of its build
	NodeDetail
}

// NodeDetail is what a node says of itself that the log does not know.
type NodeDetail struct {
	Certificates []Certificate `json:"certificates,omitempty"`
	Load         *Load         `json:"load,omitempty"`
	// UnusableCertificates counts those whose files cannot be used.
	UnusableCertificates int `json:"unusableCertificates,omitempty"`
	// ClockSkewMs is how far its clock is ahead of most voters' clocks; below 0: behind.
	ClockSkewMs int64 `json:"clockSkewMs,omitempty"`
	// NoMajority says that it found the nodes' states to differ, with no state that most nodes have.
	NoMajority bool `json:"noMajority,omitempty"`
	// Diverged says that its state differs from that of most nodes.
	Diverged bool `json:"diverged,omitempty"`
	// HistoryDamaged says that a file of its history is damaged: it takes no snapshots or backups.
	HistoryDamaged bool `json:"historyDamaged,omitempty"`
	// RollbackUntil is when the leader raises the log's level to that of its build. Only the
	// leader has it, while the rollback window runs.
	RollbackUntil time.Time `json:"rollbackUntil,omitzero"`
}

// Load is how busy a node was lately, and what room it has.
type Load struct {
	Seconds  float64 `json:"seconds"` // that the figures are about
	Requests uint64  `json:"requests"`
	Scores   uint64  `json:"scores"` // of the requests
	// ScoreP99Ms is below how many milliseconds 99 % of them took, estimated from a
	// histogram; null without any.
	ScoreP99Ms    *float64 `json:"scoreP99Ms"`
	DiskBytes     uint64   `json:"diskBytes"` // of the disk with the data directory
	DiskFreeBytes uint64   `json:"diskFreeBytes"`
	LeaderChanges uint64   `json:"leaderChanges"` // that the node has seen since its start
}

// Certificate is one that a node shows to others.
type Certificate struct {
	Of      string    `json:"of"` // api or nodes: to whom it is shown
	Expires time.Time `json:"expires"`
}

// Fault is why a model is out of service.
type Fault struct {
	Index  uint64 `json:"index"` // of the log entry that it failed to apply
	Reason string `json:"reason"`
}
