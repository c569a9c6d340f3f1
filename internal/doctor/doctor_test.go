package doctor

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/client"
)

func TestTheRunbookHasEachHeading(t *testing.T) {
	runbook, err := os.ReadFile("../../docs/runbook.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range symptoms {
		if !strings.Contains(strings.ToLower(string(runbook)), "### "+strings.ReplaceAll(s.Runbook, "-", " ")+"\n") {
			t.Errorf("the runbook has no heading %s", s.Runbook)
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
		"praetor_tenants_moving":               "finish-a-move",
		"praetor_tenant_memory_refusals_total": "praetortenantmemory",
	} {
		if got := OfNode(client.NodeMetrics{metric: 1}); len(got) != 1 || got[0].Runbook != want {
			t.Errorf("%s: got %v, want %s", metric, got, want)
		}
	}
}
