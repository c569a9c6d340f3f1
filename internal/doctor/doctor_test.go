package doctor

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/cluster/members"
)

func TestTheRunbookHasEachHeading(t *testing.T) {
	runbook, err := os.ReadFile("../../docs/runbook.md")
	if err != nil {
		t.Fatal(err)
	}
	headings := []string{twoVoters.Runbook}
	for _, s := range symptoms {
		headings = append(headings, s.Runbook)
	}
	for _, p := range problems {
		headings = append(headings, p.runbook)
	}
	for _, h := range headings {
		if !strings.Contains(strings.ToLower(string(runbook)), "### "+strings.ReplaceAll(h, "-", " ")+"\n") {
			t.Errorf("the runbook has no heading %s", h)
		}
	}
}

func TestEachProblemOfAMemberHasItsHeading(t *testing.T) {
	for problem, want := range map[string]string{
		"it does not answer: connection refused":                                "praetornodedown",
		"it does not answer: tls: bad certificate":                              "renew-certificates",
		"it does not answer: certificate …: current time 20:00 is before 22:50": "praetorclockwrong",
		"it does not answer: certificate …: current time 23:00 is after 22:50":  "renew-certificates",
		"it does not answer: it belongs to another cluster":                     "two-clusters",
		"it does not answer: " + members.OtherData.String():                     "replace-a-node",
		"… but node n2 has it as a member of another cluster":                   "two-clusters",
		"the disk is full: no writes until there is room":                       "praetordiskfull",
		"the disk with the log has not answered for 10s":                        "praetorlogslow",
		"no leader is known": "praetornoleader",
		"no leader is known: " + members.OtherData.String():                     "praetornoleader",
		"the state of this node at log index 7 differs from that of most nodes": "praetorreplicadiverged",
		"has applied index 7, catching up to 9":                                 "praetornodenotready",
	} {
		healthy := api.NodeStatus{Role: "voter", Healthy: true}
		got := OfCluster(&api.ClusterStatus{Leader: "n2", Nodes: []api.NodeStatus{{ID: "n1", Role: "voter", Problem: problem}, healthy, healthy}})
		if len(got) != 1 || got[0].Runbook != want {
			t.Errorf("%s: got %v, want %s", problem, got, want)
		}
	}
}

func TestDoctorCountsVoters(t *testing.T) {
	for roles, want := range map[string]int{"leader": 0, "leader nonvoter": 0, "leader voter": 1, "leader voter nonvoter": 1, "leader voter voter": 0} {
		var s api.ClusterStatus
		for _, role := range strings.Fields(roles) {
			s.Nodes = append(s.Nodes, api.NodeStatus{Role: role, Healthy: true})
		}
		if got := OfCluster(&s); len(got) != want {
			t.Errorf("%s: got %v, want %d ailments", roles, got, want)
		}
	}
}

func TestDoctorMissesTheFirstBackup(t *testing.T) {
	for up, want := range map[time.Duration]bool{time.Minute: false, 2 * time.Hour: true} {
		m := client.NodeMetrics{"process_start_time_seconds": float64(time.Now().Add(-up).Unix())}
		got := slices.ContainsFunc(symptoms, func(s symptom) bool { return s.metric == "praetor_backup_timestamp_seconds" && s.sick(0, m) })
		if got != want {
			t.Errorf("no backup after %v: got an ailment %t, want %t", up, got, want)
		}
	}
}

func TestDoctorSeesTenantsThatCannotWrite(t *testing.T) {
	for metric, want := range map[string]string{
		"praetor_other_cluster":                "two-clusters",
		"praetor_tenants_moving":               "finish-a-move",
		"praetor_tenant_memory_refusals_total": "praetortenantmemory",
	} {
		if got := OfNode(client.NodeMetrics{metric: 1}); len(got) != 1 || got[0].Runbook != want {
			t.Errorf("%s: got %v, want %s", metric, got, want)
		}
	}
}

func TestDoctorSeesHolesInTheDecisionLog(t *testing.T) {
	if got := OfNode(client.NodeMetrics{"praetor_decision_log_lost_total": 1}); len(got) != 1 || got[0].Runbook != "praetordecisionlogloses" {
		t.Errorf("got %v, want praetordecisionlogloses", got)
	}
}

func TestDoctorSeesNodesThatAllDiffer(t *testing.T) {
	if got := OfNode(client.NodeMetrics{"praetor_replica_no_majority": 1}); len(got) != 1 || got[0].Runbook != "praetorreplicasdiffer" {
		t.Errorf("got %v, want praetorreplicasdiffer", got)
	}
	member := api.NodeStatus{Role: "voter", Healthy: true, NodeDetail: api.NodeDetail{NoMajority: true}}
	s := api.ClusterStatus{Nodes: []api.NodeStatus{member, member, member}}
	for _, own := range []float64{0, 1} { // a node that has just started does not know it
		if got := Of(client.NodeMetrics{"praetor_replica_no_majority": own}, &s); !slices.Equal(got, []Ailment{noMajority}) {
			t.Errorf("own metric %v: got %v, want it once for all members", own, got)
		}
	}
}

func TestDoctorSeesADamagedHistoryOfAnyNode(t *testing.T) {
	s := api.ClusterStatus{Nodes: []api.NodeStatus{{ID: "n2", Role: "voter", Healthy: true, NodeDetail: api.NodeDetail{HistoryDamaged: true}}}}
	for _, own := range []float64{0, 1} {
		if got := Of(client.NodeMetrics{"praetor_history_damaged": own}, &s); len(got) != 1 || got[0].Runbook != "praetorhistorydamaged" {
			t.Errorf("own metric %v: got %v, want praetorhistorydamaged once", own, got)
		}
	}
}

// Connections that are open outlive a certificate, so its member is healthy until it restarts.
func TestDoctorSeesTheCertificatesOfOtherMembers(t *testing.T) {
	for left, want := range map[time.Duration]int{-time.Hour: 1, 24 * time.Hour: 1, 100 * 24 * time.Hour: 0} {
		n := api.NodeStatus{ID: "n3", Role: "voter", Healthy: true}
		n.Certificates = []api.Certificate{{Of: "nodes", Expires: time.Now().Add(left)}}
		if got := OfCluster(&api.ClusterStatus{Nodes: []api.NodeStatus{n}}); len(got) != want {
			t.Errorf("%v left: got %v, want %d ailments", left, got, want)
		}
	}
}

func TestDoctorDoesNotBlameTheCorrectedClockOfANodeAlone(t *testing.T) {
	found := OfCluster(&api.ClusterStatus{Nodes: []api.NodeStatus{{ID: "n1", Role: "leader", Healthy: true, NodeDetail: api.NodeDetail{ClockSkewMs: -90_000}}}})
	if len(found) != 1 || !strings.Contains(found[0].Do, "ten minutes") {
		t.Errorf("got %v, want the advice to wait", found)
	}
}

func TestDoctorSeesTheClocksAndFilesOfOtherMembers(t *testing.T) {
	for _, c := range []struct {
		detail api.NodeDetail
		want   string
	}{
		{api.NodeDetail{ClockSkewMs: 5000}, ""},
		{api.NodeDetail{ClockSkewMs: 90_200}, "node n3: its clock is 1m30s ahead"},
		{api.NodeDetail{ClockSkewMs: -6000}, "node n3: its clock is 6s behind"},
		{api.NodeDetail{UnusableCertificates: 1}, "node n3: the files of a certificate cannot be used"},
	} {
		got := ""
		for _, a := range OfCluster(&api.ClusterStatus{Nodes: []api.NodeStatus{{ID: "n3", Role: "voter", Healthy: true, NodeDetail: c.detail}}}) {
			got += a.What
		}
		if got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

// The node that is asked is also one of the members.
func TestEachAilmentIsListedOnce(t *testing.T) {
	ends := time.Now().Add(time.Hour)
	m := client.NodeMetrics{
		"praetor_clock_skew_seconds": 90, "praetor_certificates_unusable": 1, "praetor_memory_full": 1, "praetor_disk_free_bytes": 14, "praetor_disk_bytes": 100,
		`praetor_certificate_expiry_timestamp_seconds{of="api"}`: float64(ends.Unix()),
	}
	s := api.ClusterStatus{Nodes: []api.NodeStatus{
		{ID: "n1", Role: "leader", Healthy: true, NodeDetail: api.NodeDetail{ClockSkewMs: 90_000, UnusableCertificates: 1, Certificates: []api.Certificate{{Of: "api", Expires: ends}}}},
		{ID: "n2", Role: "nonvoter", Problem: "the disk is full"},
	}}
	var got []string
	for _, a := range Of(m, &s) {
		got = append(got, strings.TrimPrefix(a.Runbook, "praetor"))
	}
	if want := []string{"diskfull", "memoryfull", "certificateexpires", "clockwrong", "certificateunusable", "diskfull"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// With two of three disks lost, the third node quotes why it refuses the others. It has the only copy.
func TestDoctorReplacesNoNodeWithoutAQuorum(t *testing.T) {
	empty := api.NodeStatus{ID: "n1", Role: "voter", Problem: `it does not answer: node "n1": ` + members.OtherData.String()}
	quoting := api.NodeStatus{ID: "n3", Role: "voter", Problem: `no leader is known: node "n1": ` + members.OtherData.String()}
	diverged := api.NodeStatus{ID: "n2", Role: "voter", Problem: "the state of this node at log index 7 differs from that of most nodes"}
	healthy := api.NodeStatus{Role: "voter", Healthy: true}
	for _, c := range []struct {
		name, leader string
		nodes        []api.NodeStatus
		want         int
	}{
		{"two disks lost", "", []api.NodeStatus{empty, empty, quoting}, 0},
		{"one disk lost", "n2", []api.NodeStatus{empty, healthy, healthy}, 1},
		{"one disk lost and a node cut off", "n2", []api.NodeStatus{empty, quoting, healthy, healthy, healthy}, 1},
		{"a node differs", "n3", []api.NodeStatus{healthy, diverged, healthy}, 1},
		{"the quorum needs the node that differs", "n3", []api.NodeStatus{empty, diverged, healthy}, 0},
	} {
		got := 0
		for _, a := range OfCluster(&api.ClusterStatus{Leader: c.leader, Nodes: c.nodes}) {
			if strings.Contains(a.Do, "replace the node") || strings.HasPrefix(a.What, "node n3") && strings.Contains(a.What, "cluster remove") {
				got++
			}
		}
		if got != c.want {
			t.Errorf("%s: got the advice to replace %d nodes, want %d", c.name, got, c.want)
		}
	}
	for _, a := range OfNode(client.NodeMetrics{"praetor_leader_known": 0, "praetor_replica_diverged": 1}) {
		if strings.Contains(a.Do, "replace the node") {
			t.Errorf("without a leader: got %v", a)
		}
	}
}

func TestDoctorSeesAnOlderBuild(t *testing.T) {
	for levels, want := range map[[3]uint8]int{{13, 13, 13}: 0, {12, 12, 12}: 0, {13, 0, 13}: 0, {13, 12, 13}: 1, {12, 12, 13}: 2} {
		s := api.ClusterStatus{Leader: "n1"}
		for _, level := range levels {
			s.Nodes = append(s.Nodes, api.NodeStatus{Role: "voter", Healthy: true, Level: level})
		}
		if got := OfCluster(&s); len(got) != want {
			t.Errorf("levels %v: got %v, want %d ailments", levels, got, want)
		}
	}
}

func TestDoctorSeesANodeThatTakesNoWrites(t *testing.T) {
	m := client.NodeMetrics{"praetor_ready": 1, "praetor_leader_known": 1, "praetor_takes_writes": 0}
	if got := OfNode(m); len(got) != 1 || got[0].Runbook != "praetornodetakesnowrites" {
		t.Errorf("got %v, want praetornodetakesnowrites", got)
	}
	s := api.ClusterStatus{Leader: "n1", Nodes: []api.NodeStatus{
		{ID: "n1", Role: "leader", Healthy: true}, {ID: "n2", Role: "voter", Healthy: true},
		{ID: "n3", Role: "voter", Problem: "this node hears the leader and cannot connect to it: " + members.OtherData.String()},
	}}
	if got := Of(m, &s); len(got) != 1 || got[0].Runbook != "praetornodetakesnowrites" {
		t.Errorf("got %v, want praetornodetakesnowrites once", got)
	}
	m["praetor_disk_full"] = 1
	if got := OfNode(m); len(got) != 1 || got[0].Runbook != "praetordiskfull" {
		t.Errorf("got %v, want only the cause", got)
	}
}

func TestDoctorSeesANodeThatStarts(t *testing.T) {
	m := client.NodeMetrics{`praetor_build_info{go="go1.26",version="v1"}`: 1}
	if got := OfNode(m); len(got) != 1 || got[0].Runbook != "praetornodenotready" {
		t.Errorf("got %v, want praetornodenotready", got)
	}
	m["praetor_ready"] = 1
	if got := OfNode(m); len(got) != 0 {
		t.Errorf("got %v after the start, want nothing", got)
	}
}

func TestDoctorSeesALogThatIsAhead(t *testing.T) {
	if got := OfNode(client.NodeMetrics{"praetor_log_ahead_seconds": 86400}); len(got) != 1 || got[0].Runbook != "praetorlogahead" {
		t.Errorf("got %v, want praetorlogahead", got)
	}
}

func TestANodeThatIsNotReadyIsNotSaidToScore(t *testing.T) {
	for ready, want := range []bool{false, true} {
		found := OfNode(client.NodeMetrics{"praetor_leader_known": 0, "praetor_ready": float64(ready)})
		if got := strings.Contains(found[0].What, "scores go on"); got != want || found[0].Runbook != "praetornoleader" {
			t.Errorf("ready %d: got %+v", ready, found)
		}
	}
}
