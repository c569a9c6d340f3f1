package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/praetor-engine/praetor/bench/chart"
	"github.com/praetor-engine/praetor/bench/generator"
	"github.com/praetor-engine/praetor/bench/results"
)

// mix is traffic that arrives at the same time, each kind at a fixed rate.
type mix struct {
	name     string
	parts    []part
	training bool // the scored model is trained again and again meanwhile
	limits   bool // the project's targets hold for the first part
}

// part is a kind of traffic with its rate: a share of what the closed loop reached, and at most
// so many units a second.
type part struct {
	name          string
	share, atMost float64 // atMost 0: no bound
}

// due returns how many requests a second are due.
func (p part) due(kinds map[string]measured) float64 {
	k := kinds[p.name]
	rate := p.share * results.Summarize(k.rates).Median
	if p.atMost > 0 {
		rate = min(rate, p.atMost)
	}
	return rate / float64(k.kind.each)
}

// longestOther bounds the open loops that have no targets.
const longestOther = 30 * time.Second

// mixes leave the server time, so that latencies are its own and not those of a queue. The
// bare server shows what client, kernel and scheduler contribute.
var mixes = []mix{
	{name: "bare server, half of its maximum", parts: []part{{name: "score, bare server", share: 0.5}}},
	{name: "scores, half of their maximum", parts: []part{{name: "score", share: 0.5}}},
	{name: "scores, and 20 000 outcomes/s", parts: []part{{name: "score", share: 0.5}, {name: "outcomes", share: 0.5, atMost: 20_000}}, limits: true},
	{name: "everything, and trainings", training: true, parts: []part{
		{name: "score", share: 0.1}, {name: "serve", share: 0.05}, {name: "rank-1", share: 0.05}, {name: "rank-20", share: 0.05}, {name: "rank-100", share: 0.05},
		{name: "rank-1000", share: 0.05}, {name: "decide-learn", share: 0.05}, {name: "batch", share: 0.05}, {name: "outcomes", share: 0.05},
	}},
}

// openLoops runs each mix whose kinds were all measured.
func (o *Options) openLoops(ctx context.Context, s *site, kinds []measured, plan LoadPlan, r *results.Report) error {
	byName := map[string]measured{}
	for _, k := range kinds {
		byName[k.name] = k
		byName[k.against.name] = measured{kind: traffic{each: 1}, variant: k.against}
	}
	var panels []chart.Panel
	for _, m := range mixes {
		if slices.ContainsFunc(m.parts, func(p part) bool { return byName[p.name].variant == nil }) {
			continue
		}
		o.logf("  open loop: %s", m.name)
		d := plan.Open
		if !m.limits {
			d = min(d, longestOther)
		}
		runs, err := m.run(ctx, s, byName, d, r)
		if err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
		panel := chart.Panel{Title: m.name, Unit: "latency, ms", XName: "nines of the quantile (2: 99 %)", XMax: 4, XStep: 1}
		for i, run := range runs {
			rate := m.parts[i].due(byName)
			r.Open = append(r.Open, results.Open{Variant: m.name + ": " + m.parts[i].name, Rate: rate, Latency: results.LatencyOf(run.Latency)})
			panel.Lines = append(panel.Lines, quantiles(m.parts[i].name, i, run.Latency))
		}
		panels = append(panels, panel)
		if m.limits {
			r.Figures = append(r.Figures, limits(m.name, results.LatencyOf(runs[0].Latency))...)
		}
	}
	if plan.Plot == "" || len(panels) == 0 {
		return nil
	}
	return os.WriteFile(plan.Plot, []byte(chart.SVG(panels)), 0o644)
}

// limits holds latencies against the project's targets.
func limits(name string, l results.Latency) (figures []results.Figure) {
	for _, q := range []struct {
		name          string
		value, atMost float64
	}{{"p99", l.P99, 1.5}, {"p99.9", l.P999, 5}, {"longest", l.Max, 50}} {
		figures = append(figures, results.Figure{Name: name + ": " + q.name, Unit: "ms", Value: results.Summarize([]float64{q.value}), AtMost: q.atMost})
	}
	return figures
}

// run sends all parts at once, and notes in the report which fell behind.
func (m *mix) run(ctx context.Context, s *site, kinds map[string]measured, d time.Duration, r *results.Report) ([]generator.Run, error) {
	runs, errs := make([]generator.Run, len(m.parts)), make([]error, len(m.parts)+1)
	notes := make([]string, len(m.parts))
	var parts, training sync.WaitGroup
	busy, stop := context.WithCancel(ctx)
	if m.training {
		training.Go(func() {
			for busy.Err() == nil {
				if _, err := s.Models.Train(busy, s.scored); err != nil && busy.Err() == nil {
					errs[len(m.parts)] = fmt.Errorf("training: %w", err)
					return
				}
			}
		})
	}
	for i, p := range m.parts {
		k := kinds[p.name]
		parts.Go(func() {
			var err error
			if runs[i], err = k.load.Open(ctx, p.due(kinds), d); errors.Is(err, generator.ErrBehind) {
				notes[i] = fmt.Sprintf("%s: %s: %v, ended after %.0f s", m.name, p.name, err, runs[i].Elapsed.Seconds())
			} else if err != nil {
				errs[i] = fmt.Errorf("%s: %w", p.name, err)
			}
		})
	}
	parts.Wait()
	stop()
	training.Wait()
	r.Notes = append(r.Notes, slices.DeleteFunc(notes, func(n string) bool { return n == "" })...)
	return runs, errors.Join(errs...)
}

var colors = []string{"#1b6ca8", "#d95f02", "#1b9e57", "#7a4fa3", "#c0392b", "#8fbf5f", "#777777", "#b8860b", "#2aa198"}

// quantiles is the curve of a histogram up to its 99.99th percentile.
func quantiles(name string, i int, h *hdrhistogram.Histogram) chart.Line {
	l := chart.Line{Name: name, Color: colors[i%len(colors)]}
	for nines := 0.0; nines <= 4; nines += 0.1 {
		l.X = append(l.X, nines)
		l.Y = append(l.Y, float64(h.ValueAtQuantile(100*(1-math.Pow(10, -nines))))/1000)
	}
	return l
}
