package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type experimentsCommands struct {
	List    experimentsList    `cmd:"" help:"List the experiments."`
	Show    experimentsShow    `cmd:"" help:"Show an experiment and its split."`
	Results experimentsResults `cmd:"" help:"Show the results of an experiment so far."`

	Create   experimentsCreate `cmd:"" help:"Make an experiment of a champion and challengers."`
	Start    experimentsStart  `cmd:"" help:"Begin to assign customers, or go on after a pause."`
	Pause    experimentsPause  `cmd:"" help:"Stop assigning and counting for a while: all get the champion."`
	Complete experimentsEnd    `cmd:"" help:"End an experiment; its results stay."`
}

type experimentsList struct {
	connection `embed:""`
}

func (c *experimentsList) Run(ctx limited, env *environment, engine *client.Client) error {
	titles := []string{"ID", "KEY", "FAMILY", "STATUS", "STARTED", "CHALLENGERS"}
	return printList(env.out, c.JSON, engine.Experiments.All(ctx), titles, func(x api.Experiment) []string {
		return []string{x.ID, x.Key, x.Family, x.Status, moment(x.StartedAt), strconv.Itoa(len(x.Challengers))}
	})
}

// experimentArgument is the experiment that a command is about.
type experimentArgument struct {
	connection `embed:""`
	Experiment string `arg:"" help:"The experiment's id or key."`
}

// ProvideExperiment finds it for the Run of the command.
func (c *experimentArgument) ProvideExperiment(ctx limited, engine *client.Client) (*api.Experiment, error) {
	x, err := findExperiment(ctx, engine, c.Experiment)
	return &x, err
}

type experimentsShow struct {
	experimentArgument `embed:""`
}

func (c *experimentsShow) Run(env *environment, x *api.Experiment) error { return c.show(env, x) }

// findExperiment finds an experiment by its id, else by its key. Older engines know only ids.
func findExperiment(ctx context.Context, engine *client.Client, name string) (api.Experiment, error) {
	x, err := engine.Experiments.Get(ctx, name)
	var refused *client.Error
	if !errors.As(err, &refused) || refused.Status != http.StatusNotFound {
		return x, err
	}
	for found, err := range engine.Experiments.All(ctx) {
		if err != nil {
			return found, err
		}
		if found.Key == name {
			return found, nil
		}
	}
	return x, fmt.Errorf("there is no experiment with the id or the key %q", name)
}

func printExperiment(w io.Writer, x *api.Experiment) error {
	line := func(name string, format string, args ...any) {
		fmt.Fprintf(w, "%-12s %s\n", name, fmt.Sprintf(format, args...))
	}
	line("id", "%s", x.ID)
	line("key", "%s", x.Key)
	line("name", "%s", x.Name)
	line("status", "%s", x.Status)
	if x.EndReason != "" {
		line("ended", "%s, %s", moment(x.EndedAt), x.EndReason)
	}
	line("family", "%s", x.Family)
	line("started", "%s", moment(x.StartedAt))
	if x.AutoPromote {
		line("promotes", "after %d days, with %v more AUC where it is known", x.PromoteAfterDays, x.PromoteThreshold)
	}
	if p := x.Promotion; p != nil && p.Promoted {
		line("promotion", "%s at %s", p.ModelID, moment(p.At))
	} else if p != nil {
		line("promotion", "%s was refused at %s: %s", p.ModelID, moment(p.At), p.Reason)
	}
	fmt.Fprintln(w)
	rows := [][]string{}
	if x.HoldoutPercent > 0 {
		rows = append(rows, []string{"holdout", x.ChampionModelID, percent(x.HoldoutPercent) + " of all"})
	}
	rows = append(rows, []string{"champion", x.ChampionModelID, percent(x.TrafficSplit.ChampionPct)})
	for _, c := range x.Challengers {
		rows = append(rows, []string{"challenger", c.ModelID, percent(c.TrafficPct)})
	}
	return printTable(w, []string{"ROLE", "MODEL", "SHARE"}, rows)
}

func percent(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) + " %" }

type experimentsResults struct {
	experimentArgument `embed:""`
	ByDay              bool `help:"Show the figures of each day too."`
}

func (c *experimentsResults) Run(ctx limited, env *environment, engine *client.Client, x *api.Experiment) error {
	var opts []client.Option
	if c.ByDay {
		opts = append(opts, client.ByDay())
	}
	r, err := engine.Experiments.Results(ctx, x.ID, opts...)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, r)
	}
	if err := printResults(env.out, x, &r); err != nil || len(r.Days) == 0 {
		return err
	}
	var rows [][]string
	for _, d := range r.Days {
		for _, v := range d.Variants {
			rows = append(rows, []string{d.Date.String(), v.Variant, strconv.FormatUint(v.Samples, 10), fmt.Sprintf("%.4f", v.Rate), fmt.Sprintf("%.4f–%.4f", v.CILower, v.CIUpper)})
		}
	}
	fmt.Fprintln(env.out)
	return printTable(env.out, []string{"DAY", "VARIANT", "SAMPLES", "RATE", "95 %"}, rows)
}

func printResults(w io.Writer, x *api.Experiment, r *api.ExperimentResults) error {
	fmt.Fprintf(w, "%s, %s, started %s\n\n", x.Key, r.Status, moment(r.StartedAt))
	if p := x.Promotion; p != nil && p.Promoted {
		fmt.Fprintf(w, "promoted     %s at %s\n\n", p.ModelID, moment(p.At))
	}
	rows := make([][]string, len(r.Variants))
	titles := []string{"VARIANT", "SAMPLES", "POSITIVES", "RATE", "95 %", "UPLIFT", "DIFFERENCE", "VERDICT", "MEAN VALUE", "DIFFERENCE"}
	columns := len(titles) - 2 // without values
	for i, v := range r.Variants {
		verdict := v.Verdict()
		switch {
		case v.Variant == "__champion__":
			verdict = "the base"
		case r.MixedSplits:
			verdict = "none"
		case r.Status == "completed" || r.Status == "archived":
			verdict = strings.Replace(verdict, "no difference yet", "no difference shown", 1)
		}
		relative := "–"
		if v.RelativeUplift != nil {
			relative = fmt.Sprintf("%+.1f %%", 100**v.RelativeUplift)
		}
		rows[i] = []string{
			v.Variant, strconv.FormatUint(v.Samples, 10), strconv.FormatUint(v.Positives, 10), fmt.Sprintf("%.4f", v.Rate),
			fmt.Sprintf("%.4f–%.4f", v.CILower, v.CIUpper), relative, fmt.Sprintf("%+.4f to %+.4f", v.Anytime.Lower, v.Anytime.Upper), verdict,
		}
		if v.Value != nil {
			difference := "–"
			if a := v.Value.Anytime; a != nil {
				difference = fmt.Sprintf("%+.4f to %+.4f", a.Lower, a.Upper)
			}
			rows[i], columns = append(rows[i], fmt.Sprintf("%.4f", v.Value.Mean), difference), len(titles)
		}
	}
	if err := printTable(w, titles[:columns], rows); err != nil {
		return err
	}
	if err := printUncounted(w, r.Variants); err != nil {
		return err
	}
	if err := printLate(w, r.Variants); err != nil {
		return err
	}
	var samples, open, excess uint64
	for _, v := range r.Variants {
		if v.ReplacedWarning {
			fmt.Fprintf(w, "\nreplaced     %s: the champion made %d of its decisions, so its rate is too close to the champion's\n", v.Variant, v.Replaced)
		}
		if e := v.Endpoint; e != nil && e.Degraded > 0 {
			fmt.Fprintf(w, "\ndegraded     %s: %d of %d decisions (%.1f %%) had the fallback or a clamped score, so DIFFERENCE is wider; the log says why\n",
				v.Variant, e.Degraded, e.Decisions, 100*float64(e.Degraded)/float64(e.Decisions))
		}
		if v.DaysWarning != nil {
			fmt.Fprintf(w, "\ndays         %s\n", v.DaysWarning)
		}
		if d := v.LastDays; d != nil {
			fmt.Fprintf(w, "\nlast days    %s has %.4f since %s, and the champion %.4f; the earlier days hide that. Check that both work; the yeses of one may also be slower\n", v.Variant, d.Rate, d.From, d.ChampionRate)
		}
		if v.EarlyUntil != 0 {
			fmt.Fprintf(w, "\ntoo early    %s: the variant that is behind may have customers who take longer to say yes; this check ends by %s\n", v.Variant, moment(v.EarlyUntil))
		}
		if v.SharedLearning != "" {
			fmt.Fprintf(w, "\nlearning     %s: %s\n", v.Variant, v.SharedLearning)
		}
		for _, h := range v.HeldBack {
			fmt.Fprintf(w, "\nnot promoted %s: %s\n", v.Variant, h.Message)
		}
		samples, open, excess = samples+v.Samples, open+v.Open, excess+v.Excess
	}
	if r.Status == "active" && samples+open == 0 {
		fmt.Fprintln(w, "\nno samples   outcomes count for customers whom the experiment has served or assigned: rank by the family with a customerId, or ask …/assignment first if you choose the model yourself")
	}
	if excess > 0 {
		fmt.Fprintf(w, "\nleft out     %d outcomes of customers who answer far more often than others; --by-day has them\n", excess)
	}
	if open > 0 {
		fmt.Fprintf(w, "\nopen         %d outcomes become samples one reward window after their decisions: the longest learningConfig.reward.window of the models\n", open)
	}
	split := "as it should be"
	if r.SRM.Warning {
		split = "NOT as it should be: trust no result before the reason is known"
	}
	fmt.Fprintf(w, "\nsplit        %s (χ² %.2f, p %.4f)\n", split, r.SRM.ChiSquare, r.SRM.PValue)
	if r.CountedSince != 0 {
		fmt.Fprintf(w, "counted      since %s, when the split was changed; --by-day has all outcomes\n", moment(r.CountedSince))
	}
	if r.OrderWarning != nil {
		fmt.Fprintf(w, "\norder        it is not known which challenger is best: %s\n", r.OrderWarning)
	}
	if r.MixedSplits {
		fmt.Fprintln(w, "counted      over several splits, so the rates cannot be compared: change the split to count again")
	}
	if r.Answers.Warning {
		fmt.Fprintf(w, "answers      NOT divided as planned: are those of one variant lost, or does one get outcomes from outside the experiment? (χ² %.2f, p %.4f)\n", r.Answers.ChiSquare, r.Answers.PValue)
	}
	if len(r.Shadow.Models) == 0 {
		return nil
	}
	fmt.Fprintf(w, "\nscores of the same requests on this node, %v of them:\n", r.Shadow.Share)
	rows = rows[:0]
	noBase := slices.ContainsFunc(r.Shadow.Models, func(m api.ShadowModel) bool { return m.Variant == "__champion__" && m.Samples == 0 })
	for _, m := range r.Shadow.Models {
		row := []string{
			m.Variant, strconv.FormatUint(m.Samples, 10), fmt.Sprintf("%.4f", m.Mean), fmt.Sprintf("%.4f", m.StdDev),
			fmt.Sprintf("%+.4f", m.MeanDifference), fmt.Sprintf("%.4f", m.MeanAbsDifference), fmt.Sprintf("%.4f", m.PSI),
		}
		if m.Samples == 0 { // as of every external_endpoint
			row[2], row[3] = "–", "–"
		}
		if m.Samples == 0 || noBase {
			row[4], row[5], row[6] = "–", "–", "–"
		}
		rows = append(rows, row)
	}
	return printTable(w, []string{"VARIANT", "REQUESTS", "MEAN", "SD", "DIFFERENCE", "ABSOLUTE", "PSI"}, rows)
}

func printLate(w io.Writer, variants []api.VariantResult) error {
	var rows [][]string
	for _, v := range variants {
		if l := v.Late; l != nil {
			rows = append(rows, []string{v.Variant, strconv.FormatUint(l.Positives, 10), fmt.Sprintf("%.2f", l.Value), figure(&l.Rate), figure(&l.Mean)})
		}
	}
	if rows == nil {
		return nil
	}
	fmt.Fprintln(w, "\nanswers after the reward window or after a no, which are not in the figures above:")
	err := printTable(w, []string{"VARIANT", "POSITIVES", "VALUE", "RATE WITH THEM", "MEAN VALUE WITH THEM"}, rows)
	if slices.ContainsFunc(variants, func(v api.VariantResult) bool { return v.InDoubt() }) {
		fmt.Fprintln(w, "they COULD CHANGE the verdict: make the reward window longer, or report closed offers of a page as neutral, and start a new experiment")
	}
	return err
}

func printUncounted(w io.Writer, variants []api.VariantResult) error {
	var rows [][]string
	for _, v := range variants {
		if v.Value != nil && v.Value.Uncounted != nil {
			rows = append(rows, []string{v.Variant, fmt.Sprintf("%.2f", v.Value.Uncounted.Sum), figure(&v.Value.Uncounted.Mean)})
		}
	}
	if rows == nil {
		return nil
	}
	fmt.Fprintln(w, "\nuncounted values (further purchases of a decision, refunds or retries), which are not in the means above:")
	return printTable(w, []string{"VARIANT", "SUM", "MEAN VALUE WITH THEM"}, rows)
}
