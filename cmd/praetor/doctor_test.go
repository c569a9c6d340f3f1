package main

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// The doctor names what is wrong, what to do, and a heading that the runbook has.
func TestDoctor(t *testing.T) {
	clearEnvironment(t)
	f := newFake(t)
	t.Setenv("PRAETOR_URL", f.URL)
	t.Setenv(operatorKeyVariable, "secret-of-the-operator")
	var out, errs bytes.Buffer
	if code := run(context.Background(), []string{"doctor"}, &environment{out: &out, err: &errs}); code == exitOK || !strings.Contains(errs.String(), "4 found") {
		t.Errorf("got exit code %d, %s, want a failure with 4 found", code, errs.String())
	}
	for _, want := range []string{"no leader is known", "the api certificate ended", "node n2: it does not answer", "two voters", "docs/runbook.md#praetornoleader"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("got\n%s\nwant %q in it", out.String(), want)
		}
	}
}

// --metrics-url may be the whole address, as Prometheus shows it.
func TestDoctorTakesTheAddressOfTheMetrics(t *testing.T) {
	clearEnvironment(t)
	f := newFake(t)
	t.Setenv("PRAETOR_URL", f.URL)
	var out, errs bytes.Buffer
	run(context.Background(), []string{"doctor", "--metrics-url", f.URL + "/metrics"}, &environment{out: &out, err: &errs})
	if !strings.Contains(out.String(), "no leader is known") {
		t.Errorf("got %s%s, want the findings of the node", &out, &errs)
	}
}

func TestDoctorSaysWhyTheClusterIsNotChecked(t *testing.T) {
	clearEnvironment(t)
	engine := httptest.NewServer(http.NotFoundHandler())
	defer engine.Close()
	if _, _, errs := command(t, "doctor --url "+engine.URL+" --metrics-url "+newFake(t).URL); !strings.Contains(errs, "not checked") || !strings.Contains(errs, "404") {
		t.Errorf("got %q, want the error of the cluster's status", errs)
	}
}
