// Package doctor finds what is wrong with a node in its metrics, and with its cluster.
package doctor

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

// Ailment is something wrong with a node or its cluster.
type Ailment struct {
	Runbook string `json:"runbook"` // the heading in docs/runbook.md
	What    string `json:"what"`
	Do      string `json:"do"`
}

// symptom finds an ailment; found is false without the metric.
type symptom struct {
	metric string
	sick   func(v float64, m client.NodeMetrics) bool
	Ailment
}

func above(limit float64) func(float64, client.NodeMetrics) bool {
	return func(v float64, _ client.NodeMetrics) bool { return v > limit }
}

func isZero(v float64, _ client.NodeMetrics) bool { return v == 0 }

// maxSkew is how far a clock may be off, as in the alert PraetorClockWrong.
const maxSkew = 5 * time.Second

// diskShort shares its heading with a full disk, but no member reports it.
var diskShort = Ailment{"praetordiskfull", "less than 15 % of the disk is free", "make room: writes stop when a tenth is left, or 512 MiB if that is less"}

// noMajority is an ailment of the cluster, which each member reports.
var noMajority = Ailment{"praetorreplicasdiffer", "the nodes' states differ, and no state is that of most nodes", "choose one node, and restore the cluster from its backup"}

const findLeader = "ask another node too: this one may be cut off alone. Bring back the nodes that are down, or the network between their node ports; only when the disks of most voters are lost for good: praetor cluster recover"

// needsQuorum are the headings whose advice empties a node.
var needsQuorum = []string{"replace-a-node", "praetorreplicadiverged"}

// withoutQuorum takes back the advice to empty a node: any of them may have the last copy.
func withoutQuorum(found []Ailment) []Ailment {
	for i, a := range found {
		if slices.Contains(needsQuorum, a.Runbook) {
			found[i].Runbook = "praetornoleader"
			found[i].Do = "empty no data directory while the cluster has no leader or no healthy majority: it may be the last copy. Start the nodes with their own data; if the disks of most voters are lost for good: praetor cluster recover, on a node that has its data"
		}
	}
	return found
}

// symptoms are the conditions of the alerts in deploy/prometheus that one request shows.
var symptoms = []symptom{
	{"praetor_leader_known", func(v float64, m client.NodeMetrics) bool { return v == 0 && m["praetor_ready"] == 1 },
		Ailment{"praetornoleader", "no leader is known: scores go on, nothing is learned or changed", findLeader}},
	{"praetor_leader_known", func(v float64, m client.NodeMetrics) bool { return v == 0 && m["praetor_ready"] == 0 },
		Ailment{"praetornoleader", "no leader is known to this node, and it is not ready for scores", "read GET /readyz first, and " + findLeader}},
	{"praetor_ready", isZero, Ailment{"praetornodenotready", "the node takes no traffic", "GET /readyz says why"}},
	{"praetor_takes_writes", func(v float64, m client.NodeMetrics) bool {
		return v == 0 && m["praetor_ready"] == 1 && m["praetor_leader_known"] == 1 && m["praetor_disk_full"] == 0 && m["praetor_memory_full"] == 0
	}, Ailment{"praetornodetakesnowrites", "the node knows a leader, and takes no writes", "GET /readyz?for=writes says why"}},
	{"praetor_other_cluster", above(0), Ailment{"two-clusters", "a node has this one as a member of another cluster", "the node's log says which; find out which nodes have your data, and stop the others"}},
	{"praetor_replica_diverged", above(0), Ailment{"praetorreplicadiverged", "the node's state differs from that of most nodes", "replace the node"}},
	{"praetor_replica_no_majority", above(0), noMajority},
	{"praetor_history_damaged", above(0), Ailment{"praetorhistorydamaged", "a file of the node's history is damaged, or its storage failed: it takes no snapshots or backups", "the node's log says which; read the runbook before you restart the node, as it may not start again"}},
	{"praetor_disk_full", above(0), Ailment{"praetordiskfull", "the disk is full: no writes", "make room; the node goes on by itself"}},
	{"praetor_disk_refuses_tenant", above(0), Ailment{"praetordiskfull", "the disk is nearly full: the largest tenant's outcomes are refused", "make room, or grow the volume; the node's log names the tenant"}},
	{"praetor_disk_inodes_short", above(0), Ailment{"praetordiskfull", "the disk has almost no inodes left", "see df -i, and delete files of other programs: snapshots and backups need new files"}},
	{"praetor_disk_free_bytes", func(v float64, m client.NodeMetrics) bool { return v < 0.15*m["praetor_disk_bytes"] }, diskShort},
	{"praetor_backup_failing", above(0), Ailment{"praetorbackupfails", "the last backup failed", "the node's log says why; it is tried again every minute"}},
	{"praetor_backup_timestamp_seconds", func(v float64, m client.NodeMetrics) bool {
		return v > 0 && float64(time.Now().Unix())-v > 2*m["praetor_backup_interval_seconds"]
	}, Ailment{"praetorbackupfails", "the newest backup is older than two times --backup-every", "look at the log of the node that leads"}},
	{"praetor_backup_timestamp_seconds", func(v float64, m client.NodeMetrics) bool {
		started, known := m["process_start_time_seconds"]
		return v == 0 && known && float64(time.Now().Unix())-started > 3600
	}, Ailment{"praetorbackupfails", "--backup-dir has no backup of this cluster", "look at the log of the node that leads; all nodes need the same place"}},
	{"praetor_backups_foreign", above(0), Ailment{"foreign-backups", "--backup-dir has backups of another cluster, from before a restore or a recovery, or of an older build", "if this cluster began empty by mistake, restore one; else move or delete them once it has enough of its own, as --backup-keep does not"}},
	{"praetor_snapshots_failing", above(0), Ailment{"praetorsnapshotsfail", "the last snapshot or rewrite of the log failed", "the node's log says why; mend it before the node restarts"}},
	{"praetor_lake_failing", above(0), Ailment{"praetorlakelags", "the lake cannot be written", "the node's log says why"}},
	{"praetor_lake_lag_seconds", above(3600), Ailment{"praetorlakelags", "the lake does not have the last hour", "look at the log of the node that leads"}},
	{"praetor_certificates_unusable", above(0), Ailment{"praetorcertificateunusable", "the files of a certificate cannot be used", "the node's log says why; mend them before the node restarts"}},
	{"praetor_memory_full", above(0), Ailment{"praetormemoryfull", "memory runs short: no writes that need more", "give the node more memory, or delete what nobody uses"}},
	{"praetor_tenant_memory_refusals_total", above(0), Ailment{"praetortenantmemory", "since the start, writes of a tenant were refused at its quota of memory", "praetor tenants list shows what each has now; the tenant deletes or resets models, or give the nodes more memory"}},
	{"praetor_tenants_moving", above(0), Ailment{"finish-a-move", "a tenant moves between two clusters, and its writes may wait", "praetor tenants list shows which; if no praetor tenants move runs, run it again"}},
	{"praetor_retention_waits", above(0), Ailment{"praetorretentionwaits", "lower limits on what is stored wait, since they would drop much at once", "put the limits back, or start the nodes with a higher --max-drop"}},
	{"praetor_clock_skew_seconds", func(v float64, _ client.NodeMetrics) bool { return math.Abs(v) > maxSkew.Seconds() }, Ailment{"praetorclockwrong", "the clock is more than 5 seconds off", "mend NTP on this machine"}},
	{"praetor_log_ahead_seconds", above(0), Ailment{"praetorlogahead", "the time in the log is ahead of the clocks", "if the clocks are right now, restart no node: the log follows within ten minutes; else mend NTP"}},
	{"praetor_models_faulted", above(0), Ailment{"praetormodelfaulted", "a model is out of service", "praetor monitor shows which; restore one of its versions, or reset its learning"}},
	{"praetor_optimizations_faulted", above(0), Ailment{"praetormodelfaulted", "an optimization is out of service", "the node's log says which, and why"}},
	{"praetor_automatic_trainings_failed_total", above(0), Ailment{"praetortrainingfails", "since the start, a scheduled or automatic training failed", "GET /api/v1/jobs and the node's log say which, and why"}},
	{"praetor_webhooks_failing", above(0), Ailment{"praetorwebhooksfail", "a webhook does not take its messages", "praetor webhooks list shows the last answers"}},
	{"praetor_webhooks_given_up", above(0), Ailment{"praetorwebhookdisabled", "a webhook was disabled after failures, and gets no events", "praetor webhooks list shows which; mend its endpoint and enable it, or delete it"}},
	{"praetor_decisions_not_sampled_total", func(v float64, m client.NodeMetrics) bool {
		return v > 0.01*(v+m["praetor_decisions_remembered_total"])
	}, Ailment{"praetordecisionsnotlearned", "more than 1 % of the decisions since the start are not remembered, so their outcomes are not learned", "raise --decision-bytes, or shorten the models' reward window"}},
	{"praetor_decisions_lost_total", func(v float64, m client.NodeMetrics) bool {
		return v > 20 && v > 0.01*m["praetor_decisions_remembered_total"]
	}, Ailment{"praetoroutcomestoolate", "many outcomes came when their decisions were forgotten, so models expect less than is true", "lengthen the models' reward window (learningConfig.reward.window)"}},
	{"praetor_decision_log_erasures_failing", above(0), Ailment{"praetorerasurefails", "something that was erased is still in the decision log", "the node's log says why; the node tries again by itself"}},
	{"praetor_decision_log_lost_total", above(0), Ailment{"praetordecisionlogloses", "since the start, the disk refused records of the decision log", "the node's log says why"}},
	{"praetor_http_panics_total", above(0), Ailment{"praetorerrors", "a request failed by a fault of praetor's", "the log has the place; please report it"}},
}

// Of returns the ailments of a node and of its cluster. The node is a member too: what the
// members report under a heading replaces what its metrics show there.
func Of(m client.NodeMetrics, s *api.ClusterStatus) []Ailment {
	reported, own := OfCluster(s), OfNode(m)
	if !hasQuorum(s) {
		own = withoutQuorum(own)
	}
	own = slices.DeleteFunc(own, func(a Ailment) bool {
		return a != diskShort && slices.ContainsFunc(reported, func(r Ailment) bool { return r.Runbook == a.Runbook })
	})
	return append(own, reported...)
}

// OfNode returns the ailments that a node's metrics show.
func OfNode(m client.NodeMetrics) []Ailment {
	found := []Ailment{}
	if starts(m) {
		found = append(found, Ailment{"praetornodenotready", "the node is starting: nothing else can be checked yet", "GET /healthz shows the progress; ask again when it has started"})
	}
	for i := range symptoms {
		s := &symptoms[i]
		if v, ok := m[s.metric]; ok && s.sick(v, m) {
			found = append(found, s.Ailment)
		}
	}
	for _, of := range [...]string{"api", "nodes"} {
		if ends, ok := m[`praetor_certificate_expiry_timestamp_seconds{of="`+of+`"}`]; ok {
			found = appendExpiry(found, "the "+of, time.Unix(int64(ends), 0))
		}
	}
	if known, ok := m["praetor_leader_known"]; ok && known == 0 {
		return withoutQuorum(found)
	}
	return found
}

// starts says that the metrics are those of a node that has not opened its data yet.
func starts(m client.NodeMetrics) bool {
	if _, opened := m["praetor_ready"]; opened {
		return false
	}
	for name := range m {
		if strings.HasPrefix(name, "praetor_build_info") {
			return true
		}
	}
	return false
}

// appendExpiry adds the ailment of a certificate that ends soon, or has ended.
func appendExpiry(found []Ailment, which string, ends time.Time) []Ailment {
	left := time.Until(ends)
	if left >= 14*24*time.Hour {
		return found
	}
	when := "ends in " + roughly(left)
	if left < 0 {
		when = "ended " + roughly(-left) + " ago"
	}
	return append(found, Ailment{"praetorcertificateexpires", which + " certificate " + when, "write a new one over its file; if the CA ends then, renew the CA"})
}

func roughly(d time.Duration) string {
	switch {
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f min", d.Minutes())
	case d < 48*time.Hour:
		return fmt.Sprintf("%.0f hours", d.Hours())
	}
	return fmt.Sprintf("%.0f days", d.Hours()/24)
}

const otherData = "with other data"

// problems sorts the problems of members by the words in them; the first that fits counts. A
// member sends only a text, which a person can still read if it fits none but the last.
var problems = []struct{ words, runbook, do string }{
	// First: this problem quotes an error that is about the leader.
	{"cannot connect to it", "praetornodetakesnowrites", "check the firewall and the route from this node to the leader's node port"},
	{"arrive late or never", "praetornodetakesnowrites", "take it out of the balancer, and stop no other voter meanwhile"},
	{"no majority has stored", "praetornodetakesnowrites", "look at the disks of the other nodes"},
	{" is before ", "praetorclockwrong", "its certificate is not valid yet: check the clock of the node that you asked, and of the machine that made the certificate"},
	{"certificate", "renew-certificates", "check the certificates of both nodes, and their CA"},
	{"another cluster", "two-clusters", "find out which nodes have your data, and stop the others"},
	{otherData, "replace-a-node", "start it with its own data directory, or replace the node"},
	{"it does not answer", "praetornodedown", "look at its log and start it; if it runs, check the network to its node port"},
	{"disk is full", "praetordiskfull", "make room; the node goes on by itself"},
	{"disk was full", "praetordiskfull", "make room; the node goes on by itself"},
	{"the disk with the log", "praetorlogslow", "look for other programs on its disk, or a failing device"},
	{"differs from that of most nodes", "praetorreplicadiverged", "replace the node"},
	{"no leader", "praetornoleader", findLeader},
	{"", "praetornodenotready", "wait if it catches up; else look at its log"},
}

// ownProblem cuts off where a member without a leader quotes why it refuses others. That is about their
// data, not about its own: a member whose data is refused does not answer.
func ownProblem(problem string) string {
	if own, quoted, _ := strings.Cut(problem, ": "); own == "no leader is known" && strings.Contains(quoted, otherData) {
		return own + ", and it refuses members that came back without their data"
	}
	return problem
}

// hasQuorum reports whether a leader is known and most voters are healthy.
func hasQuorum(s *api.ClusterStatus) bool {
	lead := 0 // of the healthy voters over the others
	for _, n := range s.Nodes {
		switch {
		case n.Role == "nonvoter":
		case n.Healthy:
			lead++
		default:
			lead--
		}
	}
	return s.Leader != "" && lead > 0
}

// twoVoters: a majority of two is both, so the second adds a way to fail.
var twoVoters = Ailment{"two-voters", "the cluster has two voters: writes stop when either is down", "add a third voter"}

// OfMember returns the ailments that a member can have while it is healthy.
func OfMember(n *api.NodeStatus) (found []Ailment) {
	if skew := time.Duration(n.ClockSkewMs) * time.Millisecond; skew.Abs() > maxSkew {
		side := "ahead"
		if skew < 0 {
			side = "behind"
		}
		found = append(found, Ailment{"praetorclockwrong", fmt.Sprintf("its clock is %v %s", skew.Abs().Round(time.Second), side), "mend NTP on its machine"})
	}
	if n.UnusableCertificates > 0 {
		found = append(found, Ailment{"praetorcertificateunusable", "the files of a certificate cannot be used", "its log says why; mend them before it restarts"})
	}
	if n.HistoryDamaged {
		found = append(found, Ailment{"praetorhistorydamaged", "its history is damaged: it takes no snapshots or backups", "its log says which file; read the runbook before you restart it, as it may not start again"})
	}
	if n.NoMajority {
		found = append(found, noMajority)
	}
	return found
}

// OfCluster returns the ailments that the members report, and those of their number.
func OfCluster(s *api.ClusterStatus) (found []Ailment) {
	voters, newest := 0, uint8(0)
	for _, n := range s.Nodes {
		newest = max(newest, n.Level)
	}
	for _, n := range s.Nodes {
		if n.Level > 0 && n.Level < newest { // 0: it does not answer
			what := fmt.Sprintf("node %s: its build has level %d, so the log cannot reach level %d", n.ID, n.Level, newest)
			found = append(found, Ailment{"upgrade-and-roll-back", what, "finish the upgrade, or roll the other nodes back"})
		}
		if n.Role != "nonvoter" {
			voters++
		}
		for _, c := range n.Certificates {
			found = appendExpiry(found, "node "+n.ID+": the "+c.Of, c.Expires)
		}
		for _, a := range OfMember(&n) {
			if len(s.Nodes) == 1 && a.Runbook == "praetorclockwrong" { // it is compared with the time in the log
				a.Do = "if its clock is right now, do not restart it: the time in its log follows within ten minutes; else " + a.Do
			}
			if a != noMajority {
				a.What = "node " + n.ID + ": " + a.What
			}
			if !slices.Contains(found, a) {
				found = append(found, a)
			}
		}
		problem := ownProblem(n.Problem)
		for _, p := range problems {
			if !n.Healthy && strings.Contains(problem, p.words) {
				found = append(found, Ailment{p.runbook, "node " + n.ID + ": " + problem, p.do})
				break
			}
		}
	}
	if voters == 2 {
		found = append(found, twoVoters)
	}
	if !hasQuorum(s) {
		return withoutQuorum(found)
	}
	return found
}
