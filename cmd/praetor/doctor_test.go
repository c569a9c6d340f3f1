package main

import (
	"bytes"
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/client"
)

// The doctor names what is wrong, what to do, and a heading that the runbook has.
func TestDoctor(t *testing.T) {
	clearEnvironment(t)
	f := newFake(t)
	t.Setenv("PRAETOR_URL", f.URL)
	t.Setenv(operatorKeyVariable, "secret-of-the-operator")
	var out, errs bytes.Buffer
	if code := run(context.Background(), []string{"doctor"}, &environment{out: &out, err: &errs}); code == exitOK || !strings.Contains(errs.String(), "3 found") {
		t.Errorf("got exit code %d, %s, want a failure with 3 found", code, errs.String())
	}
	for _, want := range []string{"no leader is known", "the api certificate ended", "node n2: it does not answer", "docs/runbook.md#praetornoleader"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("got\n%s\nwant %q in it", out.String(), want)
		}
	}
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
