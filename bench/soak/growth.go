package soak

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/bench/nodes"
	"github.com/praetor-engine/praetor/bench/results"
)

// steadyGrowth is by how much a resource may grow from the second quarter of the time to the
// last. In the first quarter the log and the caches fill.
const steadyGrowth = 1.2

// resources are what must not grow.
var resources = [...]struct{ name, unit string }{
	{"live heap", "MB"}, {"resident memory", "MB"}, {"goroutines", ""}, {"open files", ""}, {"data directory", "MB"},
}

// health is how much a node uses of each resource.
type health [len(resources)]float64

func (h health) String() string {
	var parts []string
	for i, r := range resources {
		parts = append(parts, strings.TrimSpace(fmt.Sprintf("%s %.0f %s", r.name, h[i], r.unit)))
	}
	return strings.Join(parts, ", ")
}

// look asks the first node. Its heap is what two collections leave: what the first one
// finalizes, the second one frees.
func (s *soak) look(ctx context.Context) (health, error) {
	for range 2 {
		if err := s.collect(ctx); err != nil {
			return health{}, err
		}
	}
	m, err := metrics(ctx, s.Nodes[0], "go_memstats_heap_alloc_bytes", "process_resident_memory_bytes", "go_goroutines", "process_open_fds")
	if err != nil {
		return health{}, err
	}
	disk, err := nodes.DiskBytes(s.Nodes[0].Data())
	return health{m[0] / 1e6, m[1] / 1e6, m[2], m[3], disk / 1e6}, err
}

// collect has the first node collect its garbage.
func (s *soak) collect(ctx context.Context) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+s.profiler+"/debug/pprof/heap?gc=1", nil)
	if err != nil {
		return err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, res.Body)
	return errors.Join(err, res.Body.Close())
}

// metrics returns the values of a node's series without labels.
func metrics(ctx context.Context, n *nodes.Node, names ...string) ([]float64, error) {
	a, err := n.Do(ctx, nodes.Request{Method: http.MethodGet, Path: "/metrics"})
	if err != nil {
		return nil, err
	}
	values := make([]float64, len(names))
	for i, name := range names {
		_, rest, _ := bytes.Cut(a.Body, []byte("\n"+name+" "))
		value, _, _ := bytes.Cut(rest, []byte("\n"))
		if values[i], err = strconv.ParseFloat(string(value), 64); err != nil {
			return nil, fmt.Errorf("soak: metric %s of %s: %w", name, n.ID(), err)
		}
	}
	return values, nil
}

// reportGrowth compares the medians of the last quarter of the time with those of the second.
func reportGrowth(r *results.Report, seen []health) {
	quarter := len(seen) / 4
	if quarter == 0 {
		r.Notes = append(r.Notes, "fewer than four faults do not show what grows")
		return
	}
	for i, resource := range resources {
		var values []float64
		for _, h := range seen {
			values = append(values, h[i])
		}
		second, last := results.Summarize(values[quarter:2*quarter]).Median, results.Summarize(values[len(values)-quarter:]).Median
		r.Figures = append(r.Figures, figure(resource.name+", last quarter", resource.unit, last), figure(resource.name+", last quarter / second", "", last/second))
		if last > steadyGrowth*second {
			r.Faults = append(r.Faults, fmt.Sprintf("%s grew from %.0f to %.0f, want at most %g times as much", resource.name, second, last, steadyGrowth))
		}
	}
}

func figure(name, unit string, value float64) results.Figure {
	return results.Figure{Name: name, Unit: unit, Value: results.Summarize([]float64{value})}
}
