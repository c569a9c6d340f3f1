package soak

import (
	"io"
	"testing"

	"github.com/praetor-engine/praetor/bench/results"
	"github.com/praetor-engine/praetor/client"
)

func TestFailedTrainingsAreFaults(t *testing.T) {
	f := func(faults, notes int, ends ...error) {
		t.Helper()
		var r results.Report
		if reportTrainings(&r, ends); len(r.Faults) != faults || len(r.Notes) != notes {
			t.Errorf("got faults %q and notes %q, want %d and %d", r.Faults, r.Notes, faults, notes)
		}
	}
	f(0, 0, nil)
	f(2, 0, nil, &client.Error{Status: 500}, &client.Error{Status: 422})
	f(0, 4, nil, io.EOF, &client.Error{Status: 503}, &client.Error{Status: 409}, &client.Error{Status: 422, Reason: "insufficient_data"})
	f(1, 1, &client.Error{Status: 503})
}
