package bench

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/praetor-engine/praetor/bench/generator"
	"github.com/praetor-engine/praetor/bench/results"
)

func TestOpenLoopsReportTheDueRate(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	load := &generator.Load{
		Addr: server.Listener.Addr().String(), Requests: [][]byte{generator.PrepareRequest("/", "key", nil)}, Conns: 1, Units: generator.OneUnit,
	}
	kinds := []measured{{kind: traffic{each: 10}, variant: &variant{name: "score", load: load, rates: []float64{140}}, against: &variant{}}}
	o := Options{Progress: io.Discard}
	var r results.Report
	if err := o.openLoops(t.Context(), nil, kinds, LoadPlan{Open: time.Millisecond}, &r); err != nil {
		t.Fatal(err)
	}
	if len(r.Open) != 1 || r.Open[0].Rate != 7 {
		t.Errorf("got %+v, want one loop with 7 requests a second", r.Open)
	}
}
