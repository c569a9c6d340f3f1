package httpapi

import (
	"strings"

	"github.com/praetor-engine/praetor/internal/factorial"
	"github.com/praetor-engine/praetor/internal/optimization"
)

// The bounds of a definition's lists here are of what is read; what is permitted is
// for package optimization to judge, with better words.
const (
	maxReadFactors  = 100
	maxReadLevels   = 1000
	maxReadExcluded = 20_000
)

// definition reads the body of POST on optimizations.
func (rq *request) definition() (*optimization.Definition, error) {
	o := &optimization.Definition{Excluded: []factorial.Combination{}}
	o.TrainingDataConfig.ContextFactors = []factorial.Factor{}
	d := &rq.decoder
	err := rq.form(fields{
		"name":                  set(&o.Name, d.name),
		"model_type":            set(&o.ModelType, oneOf(d, optimization.MAB, optimization.CMAB)),
		"training_data_config":  func() { d.trainingDataConfig(&o.TrainingDataConfig) },
		"holdout_percentage":    set(&o.HoldoutPercentage, d.holdout),
		"excluded_combinations": d.unlessNull(func() { o.Excluded = items(d, maxReadExcluded, rq.combination) }),
		"auto_train":            d.unlessNull(set(&o.AutoTrain, d.autoTrain)),
		"public_serve":          set(&o.PublicServe, d.boolean),
		"allowed_origins":       set(&o.AllowedOrigins, d.origins),
	}, "name", "model_type", "training_data_config")
	return o, err
}

func (d *decoder) holdout() float64 { return d.between("a number", 0, optimization.MaxHoldout)() }

func (d *decoder) trainingDataConfig(c *optimization.TrainingDataConfig) {
	factors := func() []factorial.Factor { return items(d, maxReadFactors, d.factor) }
	d.object(fields{
		"design_factors":  set(&c.DesignFactors, factors),
		"context_factors": d.unlessNull(set(&c.ContextFactors, factors)),
		"reward": func() {
			d.object(fields{
				"name":      set(&c.Reward.Name, d.name),
				"type":      set(&c.Reward.Type, oneOf(d, optimization.BoolReward, optimization.NumericReward)),
				"max_value": set(&c.Reward.MaxValue, d.between("a number", 1e-6, 1e9)),
			}, "name", "type")
		},
		"attribution": func() {
			d.object(fields{
				"type":                    set(&c.Attribution.Type, oneOf(d, "last_touch", "first_touch")),
				"conversion_window_hours": set(&c.Attribution.ConversionWindowHours, integer(d, 1, 720)),
			}, "type", "conversion_window_hours")
		},
	}, "design_factors", "reward", "attribution")
}

func (d *decoder) factor() (f factorial.Factor) {
	d.object(fields{
		"name":   set(&f.Name, d.name),
		"dtype":  set(&f.Type, oneOf(d, factorial.String, factorial.Bool)),
		"levels": func() { f.Levels = items(d, maxReadLevels, d.ownLevel) },
	}, "name", "dtype", "levels")
	return f
}

// level reads any value as a factor's level. Its text aliases the body.
func (d *decoder) level() factorial.Value {
	switch d.Kind() {
	case '"':
		return factorial.StringOf(d.Text())
	case 't', 'f':
		return factorial.BoolOf(d.Skip()[0] == 't')
	}
	return factorial.Value{Text: alias(d.Skip()), Kind: factorial.OtherValue}
}

// ownLevel reads a level into memory of its own.
func (d *decoder) ownLevel() factorial.Value {
	v := d.level()
	v.Text = strings.Clone(v.Text)
	return v
}

// combination reads an object of levels by their factors, into memory of its own.
func (rq *request) combination() factorial.Combination {
	c := factorial.Combination{}
	if rq.enterObject() {
		for rq.nextField() {
			c[strings.Clone(rq.key)] = rq.ownLevel()
		}
	}
	return c
}

func (d *decoder) autoTrain() *optimization.AutoTrain {
	a := &optimization.AutoTrain{}
	d.object(fields{
		"every_observations": d.unlessNull(set(&a.EveryObservations, integer[uint64](d, 1, 1_000_000_000))),
		"every_minutes":      d.unlessNull(set(&a.EveryMinutes, integer[uint64](d, 1, 43_200))),
	})
	return a
}

// origins reads allowed_origins; nil when there are none.
func (d *decoder) origins() []string {
	if d.null() {
		return nil
	}
	if all := items(d, maxReadExcluded, d.name); len(all) > 0 {
		return all
	}
	return nil
}

// optimizationPatch reads the body of PATCH on an optimization.
// fixed has the fields that were given and cannot be changed.
func (rq *request) optimizationPatch() (c *optimization.Patch, fixed map[string]any, err error) {
	c, fixed = &optimization.Patch{}, map[string]any{}
	d := &rq.decoder
	origins := func() []string { return append([]string{}, d.origins()...) } // the log would read nil as "no change"
	err = rq.form(fields{
		"model_type":            d.unlessNull(func() { fixed["model_type"] = d.name() }),
		"excluded_combinations": d.unlessNull(func() { fixed["excluded_combinations"] = items(d, maxReadExcluded, rq.combination) }),
		"training_data_config": d.unlessNull(func() {
			config := optimization.TrainingDataConfig{ContextFactors: []factorial.Factor{}}
			d.trainingDataConfig(&config)
			fixed["training_data_config"] = config
		}),
		"name":               given(&c.Name, d.name),
		"status":             given(&c.Status, oneOf(d, optimization.Live, optimization.Completed, optimization.Archived)),
		"holdout_percentage": given(&c.HoldoutPercentage, d.holdout),
		"public_serve":       given(&c.PublicServe, d.boolean),
		"allowed_origins":    d.unlessNull(given(&c.AllowedOrigins, origins)),
		"auto_train": func() {
			if !d.null() {
				c.AutoTrain = d.autoTrain()
			}
			if c.AutoTrain == nil || *c.AutoTrain == (optimization.AutoTrain{}) {
				c.AutoTrain, c.NoAutoTrain = nil, true
			}
		},
	})
	return c, fixed, err
}

// biasBody reads the body of a training: {} and nothing at all are none.
func (rq *request) biasBody() (bias map[string]float64, err error) {
	err = rq.form(fields{"bias": rq.unlessNull(func() {
		if !rq.enterObject() {
			return
		}
		bias = map[string]float64{}
		for rq.nextField() {
			name := strings.Clone(rq.key)
			bias[name] = rq.float()
		}
	})})
	return bias, err
}

// contextField is a field of a visitor's context; both alias the body.
type contextField struct {
	name  string
	value factorial.Value
}

// serveMemory is what is read of a serve.
type serveMemory struct {
	optimization, visitor string
	dryRun                bool
	context               []contextField
	flags                 []string // of a bulk evaluation; nil: not named
}

func (m *serveMemory) trim() {
	clear(m.context)
	*m = serveMemory{context: m.context[:0]}
}

// serveBody reads the body of a serve into the serve memory; named: it names the
// optimization.
func (rq *request) serveBody(named bool) error {
	m := &rq.serve
	*m = serveMemory{context: m.context[:0]}
	if err := rq.beginBody(); err != nil {
		return err
	}
	if rq.enterObject() {
		for rq.nextField() {
			switch {
			case rq.key == "anonymous_id":
				m.visitor = rq.str(1, maxName)
			case rq.key == "context":
				rq.contextFields()
			case (rq.key == "dry_run" || rq.key == "dryRun") && !named:
				m.dryRun = rq.boolean()
			case rq.key == "optimization_id" && named:
				m.optimization = rq.str(1, maxName)
			default:
				rq.unknown()
			}
		}
		if named {
			rq.need("optimization_id")
		}
		rq.need("anonymous_id")
	}
	return rq.decoder.err()
}

func (rq *request) contextFields() {
	if rq.null() || !rq.enterObject() {
		return
	}
	for rq.nextField() {
		name := rq.key
		rq.serve.context = append(rq.serve.context, contextField{name, rq.level()})
	}
}

// cell returns the context cell of what was read.
func (m *serveMemory) cell(s *factorial.Space) uint64 {
	cell := s.UnknownCell()
	for i := range m.context {
		f := &m.context[i]
		if c := s.ContextFactor(f.name); c >= 0 {
			cell = s.WithLevel(cell, c, s.ContextLevel(c, f.value))
		}
	}
	return cell
}
