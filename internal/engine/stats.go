package engine

import (
	"sync/atomic"
	"time"

	"github.com/praetor-engine/praetor/actors"
	"github.com/praetor-engine/praetor/cluster"
	"github.com/praetor-engine/praetor/internal/catalogue"
	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/decisionlog"
	"github.com/praetor-engine/praetor/internal/engine/lakes"
	"github.com/praetor-engine/praetor/internal/labels"
	"github.com/praetor-engine/praetor/internal/machine"
	"github.com/praetor-engine/praetor/internal/optimization"
	"github.com/praetor-engine/praetor/internal/part"
	"github.com/praetor-engine/praetor/internal/pending"
	"github.com/praetor-engine/praetor/internal/scoring"
)

// faultCounter counts the models that went out of service.
type faultCounter struct{ n atomic.Uint64 }

func (c *faultCounter) add(string, *actors.Fault) { c.n.Add(1) }

// Stats are the engine's figures for metrics.
type Stats struct {
	Parts   []part.Metric // of the parts of the state that live in folders of their own
	Node    cluster.Status
	Scoring scoring.Stats

	Serving           bool    `metric:"ready" help:"1 when the node should be sent scores, as GET /readyz says; a lost leader changes nothing."`
	TakesWrites       bool    `metric:"takes_writes" help:"1 when the node should be sent writes, as GET /readyz?for=writes says."`
	Leader            bool    `metric:"leader" help:"1 when the node leads the cluster."`
	ApplyLag          uint64  `metric:"apply_lag_entries" help:"Log entries that are committed, as far as this node knows, and not yet visible to reads here."`
	DropWaits         bool    `metric:"retention_waits" help:"1 while lower limits on what is stored wait, since they would drop more than --max-drop at once."`
	DiskRefusesTenant bool    `metric:"disk_refuses_tenant" help:"1 while the disk is nearly full, and the tenant that has most on it is refused."`
	MemoryFull        bool    `metric:"memory_full" help:"1 while memory runs short: the node takes no writes that need memory."`
	MaxMemory         uint64  `metric:"memory_limit_bytes" help:"What the node's memory is measured against, in bytes; 0: nothing."`
	QuotaRefusals     uint64  `metric:"tenant_memory_refusals_total" help:"Writes that this node refused because their tenant had reached its quota of memory."`
	LargestTenant     int64   `metric:"tenant_memory_largest_bytes" help:"Estimated memory of the largest tenant with its sandboxes, in bytes; GET /api/v1/tenants has that of each."`
	Tenants           int     `metric:"tenants" help:"Tenants. The same on every node."`
	TenantsMoving     int     `metric:"tenants_moving" help:"Tenants that are moving to another cluster, or from one. The same on every node."`
	Models            int     `metric:"models" help:"Models. The same on every node."`
	Champions         int     `metric:"champions" help:"Families with a champion. The same on every node."`
	FaultedModels     int     `metric:"models_faulted" help:"Models out of service. The same on every node."`
	Faults            uint64  `metric:"model_faults_total" help:"Models that went out of service since the start."`
	Interactions      int64   `metric:"interactions" help:"Interactions stored. The same on every node."`
	DroppedRows       int64   `metric:"interactions_dropped_total" help:"Interactions dropped by the bounds on history, or with their tenant. The same on every node."`
	Customers         int64   `metric:"customers" help:"Customers with summaries. The same on every node."`
	CustomersOnDisk   int64   `metric:"customers_on_disk" help:"Those of them whose summaries are on disk and not in memory."`
	CustomerReads     uint64  `metric:"customer_reads_total" help:"Scores and other reads that found their customer on disk."`
	Summaries         int64   `metric:"summaries" help:"Customer × offer summaries: what a customer did with an offer. The same on every node."`
	EvictedSummaries  int64   `metric:"summaries_evicted_total" help:"Summaries given up for the bounds on them. The same on every node."`
	Answers           int64   `metric:"idempotency_answers" help:"Answers stored for idempotency keys. The same on every node."`
	AnswerBytes       int64   `metric:"idempotency_answer_bytes" help:"Memory of the answers stored for idempotency keys, in bytes. The same on every node."`
	EvictedAnswers    uint64  `metric:"idempotency_answers_evicted_total" help:"Answers given up before their 24 hours."`
	Erasures          int     `metric:"history_erasures" help:"Erased customers, undone imports and deleted tenants that may still be in the files of this node's history."`
	HistoryBytes      uint64  `metric:"history_disk_bytes" help:"Size of the history on disk, in bytes."`
	HistoryDamaged    bool    `metric:"history_damaged" help:"1 when a file of this node's history is damaged, or its storage failed: the node takes no snapshots or backups."`
	AuditEntries      uint64  `metric:"audit_entries" help:"Entries stored of all audit logs. The same on every node."`
	AuditDropped      uint64  `metric:"audit_entries_dropped_total" help:"Entries dropped by the bounds on audit logs, of the tenants there are. The same on every node."`
	JobsRunning       int     `metric:"jobs_running" help:"Trainings queued or under way on this node."`
	TrainingsFailed   uint64  `metric:"automatic_trainings_failed_total" help:"Scheduled and automatic trainings on this node that failed or could not start, except for too little data."`
	TrainingsSkipped  uint64  `metric:"automatic_trainings_skipped_total" help:"Scheduled and automatic trainings on this node that had too little data."`
	ReplicaChecks     uint64  `metric:"replica_checks_total" help:"Digests of other nodes that were the same as this node's."`
	Diverged          bool    `metric:"replica_diverged" help:"1 when this node's state differs from that of most nodes: it is out of service."`
	NoMajority        bool    `metric:"replica_no_majority" help:"1 when the nodes' states differ, and no state is that of most nodes. All stay in service."`
	Alerts            int     `metric:"alerts" help:"Open alerts of all tenants' models, without those of severity info and snoozed ones. The same on every node."`
	OutcomesJoined    uint64  `metric:"monitor_outcomes_joined_total" help:"Outcomes joined to scores that this node served."`
	MonitorSample     float64 `metric:"monitor_sample_share" help:"Share of the decisions and customers whose served scores wait for outcomes here; 0: none, monitoring of scores is off."`
	MonitorLost       uint64  `metric:"monitor_lost_total" help:"Bundles of figures of served scores dropped because there was no quorum."`
	EndpointCalls     uint64  `metric:"endpoint_queries_total" help:"Scores asked of the endpoints of external models."`
	DegradedScores    uint64  `metric:"endpoint_degraded_total" help:"Scores of external models answered with a fallback."`

	Pending         pending.Stats // decisions that wait on this node for their outcomes
	SilentDecisions uint64        `metric:"decisions_silent_total" help:"Decisions of this node that nobody answered, recorded as no_response."`
	CountedSilence  uint64        `metric:"decisions_counted_silent_total" help:"Decisions of this node that models counted as negatives before their reward window ended."`
	UnknownModels   uint64        `metric:"outcomes_unknown_model_total" help:"Outcomes, sent to this node, whose modelId is that of no model: they teach no family."`
	LostDecisions   uint64        `metric:"decisions_lost_total" help:"Outcomes, sent to this node, of decisions that no node remembered: too late, not in the sample, or lost with their node. Not those whose node did not answer."`
	Answered        labels.Stats  // decisions whose outcomes are remembered, on every node

	DecisionLog        decisionlog.Stats
	Lake               lakes.Stats
	Tasks              []TaskStats
	Warehouses         int     `metric:"warehouse_connections" help:"Tenants with a connection to a warehouse. The same on every node."`
	WarehouseReads     uint64  `metric:"warehouse_reads_total" help:"Readings of warehouses on this node."`
	WarehouseFailures  uint64  `metric:"warehouse_read_failures_total" help:"Readings that gave nothing."`
	WarehouseExposures uint64  `metric:"warehouse_exposures_total" help:"Exposures that readings gave."`
	WarehouseSeconds   float64 `metric:"warehouse_read_seconds_total" help:"Time spent reading warehouses, in seconds."`

	Optimizations         int    `metric:"optimizations" help:"Optimizations that are not archived. The same on every node."`
	OptimizationExposures uint64 `metric:"optimization_exposures_total" help:"Exposures recorded, of the optimizations there are. The same on every node."`
	OptimizationEvents    int    `metric:"optimization_events" help:"Exposures and rewards remembered. The same on every node."`
	OptimizationDropped   uint64 `metric:"optimization_events_dropped_total" help:"Exposures and rewards for which there was no room, of the optimizations there are. The same on every node."`
	OptimizationVisitors  int    `metric:"optimization_visitors" help:"Visitors who keep a variant, or did lately."`
	OptimizationFaults    int    `metric:"optimizations_faulted" help:"Optimizations out of service. The same on every node."`
	ServedExposures       uint64 `metric:"served_exposures_total" help:"Exposures recorded by this node's serves."`
	ExposureGroups        uint64 `metric:"served_exposure_groups_total" help:"Commands that these exposures shared."`

	Experiments          int    `metric:"experiments_active" help:"Active experiments. The same on every node."`
	ExperimentCustomers  int    `metric:"experiment_customers" help:"Customers assigned in running experiments."`
	ExperimentSticky     int    `metric:"experiment_kept_customers" help:"Customers who keep a variant after a change of the split."`
	ExperimentOverflow   uint64 `metric:"experiment_overflow_customers" help:"Customers of running experiments for whom there was no room, as far as this node knows."`
	ExperimentPromotions uint64 `metric:"experiment_promotions_total" help:"Winners of experiments that this node promoted."`
	Events               uint64 `metric:"events" help:"Events stored, of all tenants. The same on every node."`
	EventsDropped        uint64 `metric:"events_dropped_total" help:"Events dropped by the bounds on them, of the tenants there are. The same on every node."`
	WebhookDelivered     uint64 `metric:"webhook_messages_delivered_total" help:"Messages to webhooks that this node delivered."`
	WebhookFailed        uint64 `metric:"webhook_attempts_failed_total" help:"Attempts of this node to deliver a message that failed."`
}

// Stats returns the present figures. It is for a scrape, not for a hot path.
func (e *Engine) Stats() Stats {
	m := e.Machine
	h, err := m.History.Stats()
	if err != nil {
		e.Log.Warn().Err(err).Msg("the history's figures cannot be read")
	}
	node := e.Node.Status()
	s := Stats{
		Node: node, Scoring: e.scoring.Stats(), TakesWrites: e.TakesWrites() == nil,
		ApplyLag: node.CommitIndex - min(node.CommitIndex, node.AppliedIndex), Serving: e.Serving() == nil, Leader: e.Node.IsLeader(),
		DiskRefusesTenant: e.DiskRefusesTenant(),
		MemoryFull:        e.Memory.Full.Load(), DropWaits: e.dropWaits.Load() || e.Lakes.DropWaits(), MaxMemory: e.Memory.Limit, Faults: e.local.faults.n.Load(),
		Interactions: h.Rows, DroppedRows: h.DroppedRows, Customers: h.Customers, CustomersOnDisk: h.OnDisk, CustomerReads: h.DiskReads, Summaries: h.Summaries,
		EvictedSummaries: h.EvictedSummaries, HistoryBytes: h.DiskBytes, HistoryDamaged: h.Damaged, Erasures: h.Erasures, Lake: e.Lakes.Stats(),
	}
	for _, mr := range m.Directory.Models().All() {
		s.Models++
		if mr.Actor.Published().Fault != nil {
			s.FaultedModels++
		}
	}
	for _, rt := range m.Directory.Optimizations() {
		s.addOptimization(rt)
	}
	s.ServedExposures, s.ExposureGroups = e.Optimizations.Served.Served.Load(), e.Optimizations.Served.Groups.Load()
	s.Tenants, s.Champions = len(m.Directory.Tenants()), m.Directory.Champions()
	for _, t := range m.Directory.Tenants() {
		if t.At(e.Steady()) != catalogue.Home {
			s.TenantsMoving++
		}
		s.LargestTenant = max(s.LargestTenant, m.Shares.Account(t.Owner()).Bytes())
	}
	s.QuotaRefusals = e.Memory.Refusals.Load()
	m.RLock()
	a, x := m.Answers, m.Catalogue.ExperimentTotals()
	s.Warehouses = m.Catalogue.Warehouses()
	s.Answered = m.Labels.Stats()
	m.RUnlock()
	s.ExperimentPromotions = e.Experiments.Promotions.Load()
	s.Events, s.EventsDropped = m.Directory.EventFigures()
	s.Parts = m.Directory.PartMetrics()
	s.WebhookDelivered, s.WebhookFailed = e.Notifications.Deliverer.Figures()
	s.Experiments, s.ExperimentCustomers, s.ExperimentSticky, s.ExperimentOverflow = x.Active, x.Customers, x.Sticky, x.Dropped+e.Experiments.Reporter.Overflow.Load()
	s.Answers, s.AnswerBytes, s.EvictedAnswers = a.Len(), a.Bytes(), a.Evicted()
	s.AuditEntries, s.AuditDropped = m.Directory.AuditFigures()
	s.JobsRunning, s.TrainingsFailed, s.TrainingsSkipped = e.Jobs.UnderWay(), e.Jobs.Failed.Load(), e.Jobs.Skipped.Load()
	s.ReplicaChecks, s.Diverged = e.Checker.Checks.Load(), e.Checker.Err() != nil
	s.NoMajority = e.Checker.NoMajority.Load()
	s.Alerts, s.MonitorLost = m.Monitor.OpenAlerts(decision.TimeOf(time.Now())), e.Monitoring.Scores.Lost.Load()
	if e.local.recorder != nil {
		r := e.local.recorder.Stats()
		s.OutcomesJoined, s.MonitorSample = r.Joined, r.SampleShare
	}
	w := e.Warehouses
	s.WarehouseReads, s.WarehouseFailures, s.WarehouseExposures = w.Reads.Load(), w.Failures.Load(), w.Exposures.Load()
	s.WarehouseSeconds = time.Duration(w.Nanos.Load()).Seconds()
	s.EndpointCalls, s.DegradedScores = e.endpoints.Figures()
	s.DecisionLog = e.local.decisions.Stats()
	for _, t := range e.tasks {
		s.Tasks = append(s.Tasks, TaskStats{t.name, t.runs.Load(), time.Duration(t.nanos.Load()).Seconds()})
	}
	s.UnknownModels = e.Outcomes.UnknownModels.Load()
	s.Pending, s.SilentDecisions, s.LostDecisions = e.local.pending.Stats(), e.Outcomes.Silent.Load(), e.Outcomes.Lost.Load()
	s.CountedSilence = e.Outcomes.Counted.Load()
	return s
}

func (s *Stats) addOptimization(rt *machine.Optimization) {
	if rt.Record().Status != optimization.Archived {
		s.Optimizations++
	}
	p := rt.Actor.Published()
	if p.Fault != nil {
		s.OptimizationFaults++
		return
	}
	s.OptimizationExposures += p.View.Seen
	s.OptimizationDropped += p.View.Dropped
	s.OptimizationEvents += p.View.Events
	s.OptimizationVisitors += p.View.Sticky.Len()
}
