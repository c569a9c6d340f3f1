package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type optimizationsCommands struct {
	Create  optimizationsCreate  `cmd:"" help:"Make an optimization of a file with its definition."`
	List    optimizationsList    `cmd:"" help:"List the optimizations."`
	Serve   optimizationsServe   `cmd:"" help:"Ask for a visitor's variant."`
	Train   optimizationsTrain   `cmd:"" help:"Train an optimization's model from what was observed so far."`
	Results optimizationsResults `cmd:"" help:"Show the results of an optimization so far."`
	Status  optimizationsStatus  `cmd:"" help:"Set an optimization live, completed (everyone gets the winner) or archived."`
}

type optimizationsCreate struct {
	connection `embed:""`
	File       string `arg:"" type:"existingfile" help:"The definition as JSON, as POST /api/v2/optimizations takes it."`
}

func (c *optimizationsCreate) Run(ctx limited, env *environment, engine *client.Client) error {
	raw, err := os.ReadFile(c.File)
	if err != nil {
		return err
	}
	var wanted api.NewOptimization
	if err := json.Unmarshal(raw, &wanted); err != nil {
		return fmt.Errorf("%s: %w", c.File, err)
	}
	o, err := engine.Optimizations.Create(ctx, wanted)
	if err != nil {
		return err
	}
	return c.print(env, o, "created optimization %s (%s) with the model %s\n", o.ID, o.Name, o.ModelID)
}

type optimizationsList struct {
	connection `embed:""`
	OrderBy    string `enum:"created_at,updated_at,name,exposures,lift" default:"created_at" help:"Descending order: ${enum} (${default})."`
	Archived   bool   `help:"List archived ones too."`
}

func (c *optimizationsList) Run(ctx limited, env *environment, engine *client.Client) error {
	all, err := allOptimizations(ctx, engine, client.OptimizationsQuery{OrderBy: c.OrderBy, IncludeArchived: c.Archived})
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, all)
	}
	rows := make([][]string, len(all))
	for i, o := range all {
		rows[i] = []string{o.ID, o.Name, o.ModelType, o.Status, o.ModelStatus, "–", "–", "–"}
		if s := o.Summary; s != nil {
			rows[i][5], rows[i][6], rows[i][7] = strconv.FormatUint(s.Exposures, 10), signed(s.Lift), figure(s.Confidence)
		}
	}
	return printTable(env.out, []string{"ID", "NAME", "TYPE", "STATUS", "MODEL", "EXPOSURES", "LIFT", "CONFIDENCE"}, rows)
}

func allOptimizations(ctx context.Context, engine *client.Client, q client.OptimizationsQuery) ([]api.Optimization, error) {
	all := []api.Optimization{}
	for q.Limit = 100; ; q.Offset = len(all) {
		page, err := engine.Optimizations.List(ctx, q)
		if err != nil {
			return nil, err
		}
		if all = append(all, page.Optimizations...); len(all) >= page.Total || len(page.Optimizations) == 0 {
			return all, nil
		}
	}
}

// findOptimization finds an optimization by its id, else by its name.
func findOptimization(ctx context.Context, engine *client.Client, name string) (api.Optimization, error) {
	o, err := engine.Optimizations.Get(ctx, name)
	if !client.HasStatus(err, http.StatusNotFound) {
		return o, err
	}
	all, err := allOptimizations(ctx, engine, client.OptimizationsQuery{IncludeArchived: true})
	if err != nil {
		return o, err
	}
	var found []api.Optimization
	for _, o := range all {
		if o.Name == name {
			found = append(found, o)
		}
	}
	switch len(found) {
	case 0:
		return o, fmt.Errorf("there is no optimization with the id or the name %q", name)
	case 1:
		return found[0], nil
	}
	return o, fmt.Errorf("%d optimizations have the name %q: give an id", len(found), name)
}

// optimizationArgument is the optimization that a command is about.
type optimizationArgument struct {
	connection   `embed:""`
	Optimization string `arg:"" help:"The optimization's id or name."`
}

// ProvideOptimization finds it for the Run of the command.
func (c *optimizationArgument) ProvideOptimization(ctx limited, engine *client.Client) (*api.Optimization, error) {
	o, err := findOptimization(ctx, engine, c.Optimization)
	return &o, err
}

type optimizationsServe struct {
	optimizationArgument `embed:""`
	Visitor              string            `arg:"" help:"The visitor's anonymous id."`
	Context              map[string]string `placeholder:"FACTOR=LEVEL" help:"What is known of the visitor."`
	Record               bool              `help:"Record the exposure; otherwise nothing is written."`
}

func (c *optimizationsServe) Run(ctx limited, env *environment, engine *client.Client, o *api.Optimization) error {
	s, err := engine.Serve(ctx, o.ID, api.ServeRequest{AnonymousID: c.Visitor, Context: levelsOf(o, c.Context), DryRun: !c.Record})
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, s)
	}
	fmt.Fprintf(env.out, "variant %d with propensity %.4f: %s\n", s.VariantNumber, s.Propensity, combination(s.Variant))
	if s.IsHoldout {
		fmt.Fprintln(env.out, "the visitor is held out")
	}
	return nil
}

// levelsOf turns what was given on the command line into levels: those of boolean
// factors into booleans.
func levelsOf(o *api.Optimization, given map[string]string) map[string]any {
	levels := map[string]any{}
	for name, level := range given {
		levels[name] = level
		for _, f := range o.TrainingDataConfig.ContextFactors {
			if b, err := strconv.ParseBool(level); f.Name == name && f.Dtype == "bool" && err == nil {
				levels[name] = b
			}
		}
	}
	return levels
}

// combination writes levels by their factors.
func combination(c api.Combination) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(c)) {
		parts = append(parts, fmt.Sprintf("%s=%v", name, c[name]))
	}
	return strings.Join(parts, " ")
}

type optimizationsTrain struct {
	optimizationArgument `embed:""`
	Bias                 map[string]float64 `placeholder:"FACTOR=B" help:"Explore a design factor more; 0 is plain Thompson sampling."`
}

func (c *optimizationsTrain) Run(ctx context.Context, env *environment, engine *client.Client, o *api.Optimization) error {
	t, err := engine.Optimizations.Train(ctx, o.ModelID, c.Bias)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, t)
	}
	m := t.InSampleMetrics
	fmt.Fprintf(env.out, "model %s is %s: historic reward %.4f, expected %.4f (%.4f–%.4f)\n",
		t.ModelID, t.Status, m.HistoricReward, m.ExpectedReward.Mean, m.ExpectedReward.Lower, m.ExpectedReward.Upper)
	printReading(env.out, t.Reading)
	return nil
}

type optimizationsResults struct {
	optimizationArgument `embed:""`
	ByDay                bool `help:"Show the figures of each day too."`
}

func (c *optimizationsResults) Run(ctx limited, env *environment, engine *client.Client, o *api.Optimization) error {
	var opts []client.Option
	if c.ByDay {
		opts = append(opts, client.ByDay())
	}
	r, err := engine.Optimizations.Results(ctx, o.ID, opts...)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, r)
	}
	if err := printOptimizationResults(env.out, o, &r); err != nil || len(r.Days) == 0 {
		return err
	}
	var rows [][]string
	for _, d := range r.Days {
		rows = append(rows, []string{
			d.Date.String(), strconv.FormatUint(d.Treated.Exposures, 10), figure(d.Treated.Rate), strconv.FormatUint(d.Holdout.Exposures, 10), figure(d.Holdout.Rate),
		})
	}
	fmt.Fprintln(env.out)
	_, rate := rewardTitles(o)
	return printTable(env.out, []string{"DAY", "TREATED", rate, "HELD OUT", rate}, rows)
}

// rewardTitles names the columns of all rewards, and of those of one exposure.
func rewardTitles(o *api.Optimization) (sum, rate string) {
	if o.TrainingDataConfig.Reward.Type == "numeric" {
		return "SUM", "MEAN"
	}
	return "CONVERSIONS", "RATE"
}

// maxShownVariants bounds the table; --json has all.
const maxShownVariants = 30

func printOptimizationResults(w io.Writer, o *api.Optimization, r *api.OptimizationResults) error {
	fmt.Fprintf(w, "%s, %s, model %s\n\n", o.Name, o.Status, r.ModelStatus)
	slices.SortStableFunc(r.Variants, func(a, b api.VariantFigures) int { return cmp.Compare(b.Weight, a.Weight) })
	var rows [][]string
	for _, v := range r.Variants[:min(len(r.Variants), maxShownVariants)] {
		var levels api.Combination
		if err := json.Unmarshal(v.Variant, &levels); err != nil {
			return err
		}
		expected := "–"
		if v.Mean != nil {
			expected = fmt.Sprintf("%.4f (%.4f–%.4f)", *v.Mean, *v.Lower, *v.Upper)
		}
		rows = append(rows, []string{
			strconv.Itoa(v.Number), combination(levels), strconv.FormatUint(v.Exposures, 10), strconv.FormatFloat(v.Conversions, 'f', -1, 64),
			figure(v.Rate), fmt.Sprintf("%.4f", v.Weight), expected,
		})
	}
	sum, rate := rewardTitles(o)
	if err := printTable(w, []string{"NUMBER", "VARIANT", "EXPOSURES", sum, rate, "WEIGHT", "EXPECTED"}, rows); err != nil {
		return err
	}
	if n := len(r.Variants) - len(rows); n > 0 {
		fmt.Fprintf(w, "and %d more\n", n)
	}
	if r.Winner != nil {
		fmt.Fprintf(w, "\nwinner       %s\n", r.Winner)
		for _, c := range r.Winner.Contexts {
			fmt.Fprintf(w, "             variant %d for %s, with a chance of %.3f\n", c.Number, cmp.Or(combination(c.Context), "an unknown context"), c.ProbBest)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Importance)) {
		fmt.Fprintf(w, "\nimportance   %s %.4f", name, r.Importance[name])
	}
	l := &r.Lift
	fmt.Fprintf(w, "\nlift         %s (%s to %s), p %s; %d treated visitors, %d held out\n",
		signed(l.Percent), signed(l.Lower), signed(l.Upper), figure(l.P), l.TreatedUsers, l.HoldoutUsers)
	if l.Reason != "" {
		fmt.Fprintf(w, "no lift      %s\n", l.Reason)
	}
	if l := r.Late; l != nil {
		fmt.Fprintf(w, "late         %d rewards of the treated and %d of the held out came after the conversion window, and do not count\n", l.Treated, l.Holdout)
		if l.Warning {
			fmt.Fprintln(w, "             they COULD CHANGE the results: make an optimization with a longer window")
		}
	}
	if e := r.Early; e != nil {
		fmt.Fprintf(w, "early        %d rewards have a time before their visitors' first exposures, and do not count\n", e.Count)
		if e.Warning {
			fmt.Fprintln(w, "             A CLOCK SEEMS WRONG: check the timestamps of rewards and exposures, or send none")
		}
	}
	for _, name := range r.UnknownFactors {
		fmt.Fprintf(w, "context      %q is UNKNOWN for nearly all visitors, so the model cannot choose by it: check the name and the levels that your application sends\n", name)
	}
	printReading(w, r.Reading)
	if r.Immature > 0 {
		fmt.Fprintf(w, "immature     %d exposures: younger than the conversion window; rates allow for the rewards that are still to come\n", r.Immature)
	}
	return nil
}

func signed(v *float64) string {
	if v == nil {
		return "–"
	}
	return fmt.Sprintf("%+.1f %%", *v)
}

type optimizationsStatus struct {
	optimizationArgument `embed:""`
	Status               string `arg:"" enum:"live,completed,archived" help:"What it is to be: ${enum}."`
}

func (c *optimizationsStatus) Run(ctx limited, env *environment, engine *client.Client, o *api.Optimization) error {
	changed, err := engine.Optimizations.Update(ctx, o.ID, api.OptimizationPatch{Status: &c.Status})
	if err != nil {
		return err
	}
	if changed.Winner != nil {
		return c.print(env, changed, "%s is %s; winner: %s\n", changed.Name, changed.Status, changed.Winner)
	}
	return c.print(env, changed, "%s is %s\n", changed.Name, changed.Status)
}
