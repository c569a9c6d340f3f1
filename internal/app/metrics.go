package app

import (
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine"
	"github.com/praetor-engine/praetor/internal/part"
)

// collector shows the engine's figures. It reads them at the time of a scrape.
type collector struct {
	engine  *engine.Engine
	figures []figure
	writes  *prometheus.Desc
	commits *prometheus.Desc
	members *prometheus.Desc
	replica *prometheus.Desc
	scores  *prometheus.Desc
	runs    *prometheus.Desc
	seconds *prometheus.Desc
}

// figure is a field of the engine's figures that is a metric: it has the tags metric, with the
// name, and help. What only grows has a name that ends with _total.
type figure struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	index []int
}

func figures() (all []figure) {
	for _, f := range reflect.VisibleFields(reflect.TypeFor[engine.Stats]()) {
		fields, above := []reflect.StructField{f}, []int(nil)
		if f.Type.Kind() == reflect.Struct {
			fields, above = reflect.VisibleFields(f.Type), f.Index
		}
		for _, field := range fields {
			name := field.Tag.Get("metric")
			if name == "" {
				continue
			}
			next := figure{prometheus.NewDesc("praetor_"+name, field.Tag.Get("help"), nil, nil), prometheus.GaugeValue, slices.Concat(above, field.Index)}
			if strings.HasSuffix(name, "_total") {
				next.kind = prometheus.CounterValue
			}
			all = append(all, next)
		}
	}
	return all
}

// number returns a figure as Prometheus has it: durations in seconds, times as Unix time, and 1
// for what is true or known.
func number(v reflect.Value) float64 {
	switch v := v.Interface().(type) {
	case time.Duration:
		return v.Seconds()
	case time.Time:
		if v.IsZero() {
			return 0
		}
		return float64(v.Unix())
	}
	switch {
	case v.CanInt():
		return float64(v.Int())
	case v.CanUint():
		return float64(v.Uint())
	case v.CanFloat():
		return v.Float()
	case v.IsZero():
		return 0
	}
	return 1
}

func newCollector(e *engine.Engine) *collector {
	describe := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("praetor_"+name, help, labels, nil)
	}
	c := &collector{
		engine:  e,
		figures: figures(),
		writes:  describe("log_write_seconds", "Appends to this node's log, each with its fsync."),
		commits: describe("commit_seconds", "Log entries that this node proposed, until their effects were visible here."),
		members: describe("members", "Members of the cluster, as this node knows them, by whether they vote.", "role"),
		replica: describe("nonvoter", "1 while this node is a member without a vote."),
		scores:  describe("scores_total", "Scores and rankings that this node answered, by type of model; a row of a batch is a score.", "type", "kind"),
		runs:    describe("task_runs_total", "Runs of what this node does at an interval: alerts, scheduled trainings and others.", "task"),
		seconds: describe("task_seconds_total", "Time that these runs took, in seconds.", "task"),
	}
	return c
}

func descOf(m *part.Metric) *prometheus.Desc {
	return prometheus.NewDesc("praetor_"+m.Name, m.Help, nil, nil)
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(ch chan<- *prometheus.Desc) {
	for i := range c.figures {
		ch <- c.figures[i].desc
	}
	for _, m := range c.engine.Stats().Parts {
		ch <- descOf(&m)
	}
	ch <- c.writes
	ch <- c.commits
	ch <- c.members
	ch <- c.replica
	ch <- c.scores
	ch <- c.runs
	ch <- c.seconds
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(ch chan<- prometheus.Metric) {
	s := c.engine.Stats()
	values := reflect.ValueOf(&s).Elem()
	for _, f := range c.figures {
		ch <- prometheus.MustNewConstMetric(f.desc, f.kind, number(values.FieldByIndex(f.index)))
	}
	for _, m := range s.Parts {
		ch <- prometheus.MustNewConstMetric(descOf(&m), prometheus.GaugeValue, float64(m.Value))
	}
	ch <- histogram(c.writes, s.Node.LogWrites.Count, s.Node.LogWrites.Sum, s.Node.LogWrites.Within)
	ch <- histogram(c.commits, s.Node.Commits.Count, s.Node.Commits.Sum, s.Node.Commits.Within)
	voters, nonvoter := 0, 0.0
	for _, m := range s.Node.Members {
		if m.Voter {
			voters++
		} else if m.ID == s.Node.NodeID {
			nonvoter = 1
		}
	}
	ch <- prometheus.MustNewConstMetric(c.replica, prometheus.GaugeValue, nonvoter)
	ch <- prometheus.MustNewConstMetric(c.members, prometheus.GaugeValue, float64(voters), "voter")
	ch <- prometheus.MustNewConstMetric(c.members, prometheus.GaugeValue, float64(len(s.Node.Members)-voters), "replica")
	for _, t := range s.Tasks {
		if t.Runs > 0 {
			ch <- prometheus.MustNewConstMetric(c.runs, prometheus.CounterValue, float64(t.Runs), t.Name)
			ch <- prometheus.MustNewConstMetric(c.seconds, prometheus.CounterValue, t.Seconds, t.Name)
		}
	}
	for kind, counts := range map[string]map[decision.ModelType]uint64{"score": s.Scoring.Scores, "ranking": s.Scoring.Rankings} {
		for of, n := range counts {
			if n > 0 { // a series is there from its first use
				ch <- prometheus.MustNewConstMetric(c.scores, prometheus.CounterValue, float64(n), string(of), kind)
			}
		}
	}
}

func histogram(d *prometheus.Desc, count uint64, sum time.Duration, within map[time.Duration]uint64) prometheus.Metric {
	buckets := make(map[float64]uint64, len(within))
	for bound, n := range within {
		buckets[bound.Seconds()] = n
	}
	return prometheus.MustNewConstHistogram(d, count, sum.Seconds(), buckets)
}

// buildInfo is a metric that says which build runs.
func buildInfo(version string) prometheus.Collector {
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "praetor_build_info", Help: "1, with the version of praetor and of Go as labels.",
		ConstLabels: prometheus.Labels{"version": version, "go": runtime.Version()},
	})
	info.Set(1)
	return info
}
