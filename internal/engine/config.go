package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"time"

	"github.com/rs/zerolog"

	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/command"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/endpoint"
	"github.com/praetor-engine/praetor/internal/engine/core"
	"github.com/praetor-engine/praetor/internal/engine/jobs"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/engine/monitoring"
	"github.com/praetor-engine/praetor/internal/engine/warehouses"
	"github.com/praetor-engine/praetor/internal/history"
	"github.com/praetor-engine/praetor/internal/idempotency"
	"github.com/praetor-engine/praetor/internal/mlclient"
	"github.com/praetor-engine/praetor/internal/monitor"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/vault"
	"github.com/praetor-engine/praetor/internal/warehouse"
)

// Config is what an engine is opened with.
type Config struct {
	Cluster cluster.Config
	// Limits are what this node proposes as the replicated bounds when it
	// leads; every node then uses the leader's.
	Limits Limits
	// CustomersInMemory is how many customers of a tenant have their summaries in this node's
	// memory; those of the others are on its disk.
	CustomersInMemory int64
	// MaxDrop is the largest share of a tenant's interactions, customers or audit
	// entries that lower limits may drop at once, in (0, 1]. Limits that would drop more
	// wait until it is higher.
	MaxDrop float64
	// RollbackWindow is how long after an upgrade the build before can still take over:
	// until then nothing begins by itself that only the new build knows.
	RollbackWindow time.Duration
	// OperatorKey is the operator's key; empty: nobody is the operator.
	OperatorKey string
	// SecondOperatorKey is accepted too, so that one key can follow another node by
	// node.
	SecondOperatorKey string
	// Worker is the ML worker that grows the trees of gradient boosted models;
	// without a URL they cannot be trained here.
	Worker mlclient.Config
	// TrainWorkers is how many trainings run at a time on this node. As many more may read from PostgreSQL.
	TrainWorkers int
	// TrainTimeout is how long one training may run, so how long it can hold up other tenants.
	TrainTimeout time.Duration
	// MaxMemory is what the process may take, in bytes; 0: no limit is known.
	MaxMemory int64
	// MemoryInterval is the time between two measurements of the memory.
	MemoryInterval time.Duration
	// CheckInterval is the time between two comparisons of the nodes' states.
	CheckInterval time.Duration
	// MonitorScores is how many served scores this node keeps until outcomes follow,
	// 16 bytes each; 0: served scores are not monitored.
	MonitorScores int
	// MonitorWindow is how long outcomes may follow a score.
	MonitorWindow time.Duration
	// MonitorInterval is the time between two replications of what a node learned of
	// its scores, and between two looks of the leader for alerts.
	MonitorInterval time.Duration
	// Endpoints are the rules of calls to the endpoints of models of type
	// external_endpoint.
	Endpoints endpoint.Options
	// Credentials seal the secrets of tenants' connections and webhooks; nil: a node
	// alone makes a key in its data directory for connections, several refuse to store
	// any, and the secrets of webhooks are not sealed.
	Credentials *vault.Keys
	Warehouse   warehouses.Config
	// ShadowShare is the share of the scores of families with an experiment that all
	// its models score, in [0, 1].
	ShadowShare float64
	// Decisions are how decisions are logged where that is asked for; its Dir is a
	// folder of the data directory where it is empty, its Node the cluster's.
	Decisions decisionlog.Options
	// Pending bounds the decisions that this node remembers until their reward windows
	// end; its Node is the cluster's.
	Pending pending.Options
	// Lake is where the history and the decisions go for other tools.
	Lake lakes.Config
}

// Limits bound what is stored. All are per tenant but MaxAnswerBytes.
type Limits struct {
	MaxHistoryRows      int64 // interactions
	MaxHistoryDays      int64 // age of interactions, in days
	MaxSummaryCustomers int64 // customers with summaries
	MaxAnswerBytes      int64 // memory of the answers to idempotency keys
	MaxModels           int64 // models
	MaxAuditEntries     int64 // entries of the audit log; the operator's own log has the same bounds
	MaxAuditDays        int64 // their age, in days
}

// DefaultMaxDrop lets limits be lowered step by step, and not by a slip of the finger.
const DefaultMaxDrop = 0.1

// DefaultRollbackWindow is the time to see that a new build does well.
const DefaultRollbackWindow = time.Hour

// DefaultConfig returns the defaults for a one-node engine in a directory.
func DefaultConfig(dataDir string) Config {
	c := cluster.DefaultConfig()
	c.DataDir = dataDir
	h := history.DefaultLimits()
	return Config{
		Cluster: c,
		Limits: Limits{
			MaxHistoryRows: h.MaxRows, MaxHistoryDays: int64(h.MaxAge / (24 * time.Hour)),
			MaxSummaryCustomers: h.MaxCustomers, MaxAnswerBytes: idempotency.DefaultMaxBytes,
			MaxModels:       catalogue.DefaultMaxModels,
			MaxAuditEntries: catalogue.DefaultMaxAuditEntries, MaxAuditDays: catalogue.DefaultMaxAuditDays,
		},
		CustomersInMemory: history.DefaultOptions().CustomersInMemory,
		MaxDrop:           DefaultMaxDrop,
		RollbackWindow:    DefaultRollbackWindow,
		Worker:            mlclient.DefaultConfig("", ""),
		TrainWorkers:      1,
		TrainTimeout:      jobs.DefaultTimeout,
		MaxMemory:         core.DefaultMaxMemory(),
		MemoryInterval:    time.Second,
		CheckInterval:     core.DefaultCheckInterval,
		MonitorScores:     monitor.DefaultScores, MonitorWindow: time.Duration(monitor.DefaultWindow) * time.Millisecond, MonitorInterval: monitoring.DefaultInterval,
		Decisions:   decisionlog.DefaultOptions("", ""),
		Pending:     pending.Options{Bytes: pending.DefaultBytes, TenantBytes: pending.DefaultTenantBytes},
		ShadowShare: DefaultShadowShare,
		Lake:        lakes.DefaultConfig(),
		Warehouse:   warehouses.Config{Timeout: warehouses.DefaultTimeout, Limits: warehouse.DefaultLimits()},
	}
}

// Validate names every problem of the configuration.
func (c *Config) Validate() error {
	var errs []error
	errs = append(errs, c.Cluster.Validate())
	for name, v := range map[string]int64{
		"MaxHistoryRows": c.Limits.MaxHistoryRows, "MaxHistoryDays": c.Limits.MaxHistoryDays,
		"MaxSummaryCustomers": c.Limits.MaxSummaryCustomers, "MaxAnswerBytes": c.Limits.MaxAnswerBytes,
		"MaxModels":       c.Limits.MaxModels,
		"MaxAuditEntries": c.Limits.MaxAuditEntries, "MaxAuditDays": c.Limits.MaxAuditDays,
		"TrainWorkers": int64(c.TrainWorkers), "TrainTimeout": int64(c.TrainTimeout), "Warehouse.Limits.MaxRows": c.Warehouse.Limits.MaxRows,
		"Warehouse.Limits.MaxVisitorRows": int64(c.Warehouse.Limits.MaxVisitorRows), "Warehouse.Timeout": int64(c.Warehouse.Timeout),
	} {
		if v < 1 {
			errs = append(errs, fmt.Errorf("engine: %s must be at least 1, got %d", name, v))
		}
	}
	const day = 24 * time.Hour
	for name, days := range map[string]struct{ got, most int64 }{ // more overflow, and would retain next to nothing
		"MaxHistoryDays": {c.Limits.MaxHistoryDays, math.MaxInt64 / day.Nanoseconds()},
		"MaxAuditDays":   {c.Limits.MaxAuditDays, math.MaxInt64 / day.Milliseconds()},
		"Lake.Days":      {int64(c.Lake.Days), math.MaxInt32},
	} {
		if days.got > days.most {
			errs = append(errs, fmt.Errorf("engine: %s must be at most %d, got %d", name, days.most, days.got))
		}
	}
	if c.CheckInterval <= 0 {
		errs = append(errs, fmt.Errorf("engine: CheckInterval must be above 0, got %v", c.CheckInterval))
	}
	if c.MonitorScores < 0 || c.MonitorScores > maxMonitorScores {
		errs = append(errs, fmt.Errorf("engine: MonitorScores must be 0 to %d, got %d", maxMonitorScores, c.MonitorScores))
	}
	if c.MonitorWindow < time.Minute || c.MonitorWindow.Milliseconds() > monitor.MaxWindow {
		errs = append(errs, fmt.Errorf("engine: MonitorWindow must be a minute to 7 days, got %v", c.MonitorWindow))
	}
	if c.MemoryInterval <= 0 {
		errs = append(errs, fmt.Errorf("engine: MemoryInterval must be above 0, got %v", c.MemoryInterval))
	}
	if c.MonitorInterval <= 0 {
		errs = append(errs, fmt.Errorf("engine: MonitorInterval must be above 0, got %v", c.MonitorInterval))
	}
	if !(c.MaxDrop > 0 && c.MaxDrop <= 1) {
		errs = append(errs, fmt.Errorf("engine: MaxDrop must be above 0 and at most 1, got %v", c.MaxDrop))
	}
	if c.RollbackWindow < 0 {
		errs = append(errs, fmt.Errorf("engine: RollbackWindow must be at least 0, got %v", c.RollbackWindow))
	}
	if !(c.ShadowShare >= 0 && c.ShadowShare <= 1) {
		errs = append(errs, fmt.Errorf("engine: ShadowShare must be 0 to 1, got %v", c.ShadowShare))
	}
	decisions := c.decisionLog(zerolog.Nop())
	errs = append(errs, decisions.Validate(), c.Pending.Validate(), c.Lake.Validate())
	for _, key := range [...]string{c.OperatorKey, c.SecondOperatorKey} {
		if n := len(key); n > 0 && n < minOperatorKey {
			errs = append(errs, fmt.Errorf("engine: the operator key must have at least %d characters, got %d; openssl rand -base64 32 makes a good one", minOperatorKey, n))
		}
	}
	return errors.Join(errs...)
}

// maxMonitorScores bounds the memory of the served scores: 1 GiB.
const maxMonitorScores = 1 << 26

// minOperatorKey is the shortest operator key: 96 random bits in hexadecimal.
const minOperatorKey = 24

// clusterConfig completes the cluster's configuration with what the commands
// demand of a build.
func (c *Config) clusterConfig() cluster.Config {
	cfg := c.Cluster
	cfg.Level, cfg.LevelOf = command.Level, command.LevelOf
	return cfg
}

// level returns the level that the cluster is to have, some time after all members got this
// build: a new cluster has its build's level at once, another after the rollback window.
func (c *Config) level(have *catalogue.Settings, sinceUpgrade time.Duration) uint8 {
	if have.Pepper != "" && sinceUpgrade < c.RollbackWindow {
		return have.Level
	}
	return max(have.Level, command.Level)
}

func (c *Config) settings(pepper string) catalogue.Settings {
	return catalogue.Settings{
		Pepper: pepper, MaxHistoryRows: c.Limits.MaxHistoryRows, MaxHistoryDays: c.Limits.MaxHistoryDays,
		MaxSummaryCustomers: c.Limits.MaxSummaryCustomers, MaxAnswerBytes: c.Limits.MaxAnswerBytes,
		MaxModels: c.Limits.MaxModels, MaxAuditEntries: c.Limits.MaxAuditEntries, MaxAuditDays: c.Limits.MaxAuditDays,
	}
}

// decisionLog is how this node logs decisions.
func (c *Config) decisionLog(log zerolog.Logger) decisionlog.Options {
	o := c.Decisions
	o.Lock = o.Dir != "" // the data directory has its own lock
	o.Dir = cmp.Or(o.Dir, filepath.Join(c.Cluster.DataDir, "decisions"))
	o.Node, o.Log = cmp.Or(o.Node, c.Cluster.NodeID), log
	return o
}
