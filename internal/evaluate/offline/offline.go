// Package offline evaluates exported models on logged decisions, and says what of the result
// to doubt.
package offline

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/praetor-engine/praetor/internal/decision"
	"github.com/praetor-engine/praetor/internal/engine/registry"
	"github.com/praetor-engine/praetor/internal/evaluate"
	"github.com/praetor-engine/praetor/internal/evaluate/logged"
)

// Evaluation is what a model would have earned.
type Evaluation struct {
	Policy Model           `json:"policy"`
	Log    *logged.Log     `json:"log"`
	Report evaluate.Report `json:"report"`
}

// Model is the model that was evaluated.
type Model struct {
	ModelID   string             `json:"modelId"`
	ModelKey  string             `json:"modelKey"`
	ModelType decision.ModelType `json:"modelType"`
	Version   uint64             `json:"version"`
}

// Evaluate evaluates a model on the logged decisions in files and directories.
func Evaluate(ctx context.Context, model *registry.Offline, files []string, options logged.Options, estimators []string) (*Evaluation, error) {
	decisions, log, err := logged.Load(ctx, files, options)
	if err != nil {
		return nil, err
	}
	if len(decisions) == 0 {
		return nil, fmt.Errorf("the log has no decisions to evaluate on: %s", left(log))
	}
	report, err := evaluate.Run(ctx, decisions, evaluate.PolicyOf(model.View, &model.Spec), estimators)
	if err != nil {
		return nil, err
	}
	report.Warnings = append(report.Warnings, onlySuccesses(options.Answered, decisions, log)...)
	report.Warnings = append(report.Warnings, warnings(model, log)...)
	report.Warnings = append(report.Warnings, unusedRewards(options.Rewards, log)...)
	report.Warnings = append(report.Warnings, lacking(model.Model.Key, evaluate.MissingInputs(decisions, model.View, &model.Spec), log)...)
	return &Evaluation{Policy: Model{model.Model.ID, model.Model.Key, model.Model.ModelType, model.Version}, Log: log, Report: report}, nil
}

// left says what was left out of a log.
func left(l *logged.Log) string {
	var parts []string
	for _, p := range []struct {
		n    int
		what string
	}{
		{l.NoChoice, "without a choice"}, {l.Immature, "too young"},
		{l.Repeated, "repeated"}, {l.Excess, "beyond --max"},
	} {
		if p.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", p.n, p.what))
		}
	}
	if len(parts) == 0 {
		return "none left out"
	}
	return "left out " + strings.Join(parts, ", ")
}

// warnings are those that the log and the model give together.
func warnings(m *registry.Offline, l *logged.Log) (all []string) {
	warn := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	switch {
	case m.Learns:
		warn("%s learns from every outcome, those of this log too where it had them: its estimate is then too good; evaluate a version from before", m.Model.Key)
	case m.Model.LastTrainedAt > l.From && m.Version == m.Model.Version:
		warn("%s was trained at %s, after decisions of this log, whose outcomes it may know: its estimate is then too good; --since leaves them out", m.Model.Key, m.Model.LastTrainedAt)
	case m.MadeAt > l.From:
		warn("version %d of %s was made at %s, after decisions of this log. If it was trained on their outcomes, here or elsewhere, its estimate is too good; --since leaves them out", m.Version, m.Model.Key, m.MadeAt)
	case m.ChangedAt > l.From:
		warn("%s was changed at %s, after decisions of this log. If that replaced its modelState with one that was trained on their outcomes, its estimate is too good; --since leaves them out", m.Model.Key, m.ChangedAt)
	}
	if l.Outcomes == l.Types[decision.NoResponse] && l.OtherOffer == 0 {
		warn("no decision has an outcome: were the outcomes sent with the decisionId?")
	}
	if m.Adapts {
		warn("an engine corrects the scores of %s by evidence; this evaluates its own scores", m.Model.Key)
	}
	if l.Bare > 0 && !m.Model.ModelType.HasArms() {
		warn("%d of %d decisions were logged without features: %s scores them as if they had none", l.Bare, l.Decisions, m.Model.Key)
	}
	if l.OtherOffer > 0 {
		warn("%d decisions have outcomes or rewards of other offers only and count 0: of a page with several offers, these figures are of the first place, not of the page; if the client showed those instead of the first, see --answered", l.OtherOffer)
	}
	if l.Overridden > 0 {
		warn("in %d of %d decisions the client showed another offer than the choice, and its reward counts. The estimates assume that the client would hold back the same offers of %s, and replace them in the same way", l.Overridden, l.Decisions, m.Model.Key)
	}
	if l.Degraded > 0 {
		warn("%d decisions were degraded: the model's endpoint gave no score, or one outside 0 to 1", l.Degraded)
	}
	return all
}

// onlySuccesses warns if --answered left out decisions, and no failure remains.
func onlySuccesses(answered bool, decisions []evaluate.Decision, l *logged.Log) []string {
	if !answered || l.Unanswered == 0 || slices.ContainsFunc(decisions, func(d evaluate.Decision) bool { return d.Reward <= 0 }) {
		return nil
	}
	return []string{fmt.Sprintf("--answered left out %d decisions without an outcome, and all %d others have a reward. "+
		"If your client reports only successes, all estimates are far too high; evaluate without --answered", l.Unanswered, len(decisions))}
}

// unusedRewards warns of rewards for outcomes that the decisions do not have: a name may be mistyped.
func unusedRewards(rewards logged.Rewards, l *logged.Log) []string {
	unused := slices.DeleteFunc(slices.Sorted(maps.Keys(rewards)), func(name string) bool { return l.Types[name] > 0 })
	if len(unused) == 0 || len(l.Types) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("--reward names %s, but the outcomes of these decisions are: %s", listed(unused), listed(slices.Sorted(maps.Keys(l.Types))))}
}

// manyLack is the share of the decisions that must lack an input for a warning: most data has some gaps.
const manyLack = 0.1

// lacking warns of a model's inputs that all or many decisions do not have; missing counts those.
func lacking(key string, missing map[string]int, l *logged.Log) (all []string) {
	if l.Bare >= l.Decisions {
		return nil
	}
	var never, partly []string
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		switch n := missing[name]; {
		case n == l.Decisions:
			never = append(never, name)
		case slices.Contains(decision.InteractionFeatures, name): // new customers have no history
		case float64(n-l.Bare) >= manyLack*float64(l.Decisions): // bare decisions have their own warning
			partly = append(partly, fmt.Sprintf("%s (%.0f %%)", name, 100*float64(n)/float64(l.Decisions)))
		}
	}
	if len(never) > 0 {
		all = append(all, fmt.Sprintf("no decision of the log has these inputs of %s: %s. The estimate is that of the model without them; send them with the rankings that are logged", key, listed(never)))
	}
	if len(partly) > 0 {
		all = append(all, fmt.Sprintf("some decisions lack these inputs of %s: %s. The estimate holds only if it will lack them as often; if you began to send them later, use --since", key, listed(partly)))
	}
	return all
}

// maxListed is how many names a warning lists.
const maxListed = 10

func listed(names []string) string {
	text := strings.Join(names[:min(len(names), maxListed)], ", ")
	if more := len(names) - maxListed; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// Print writes an evaluation for people; table writes aligned columns under their titles.
func (e *Evaluation) Print(w io.Writer, table func(w io.Writer, titles []string, rows [][]string) error) error {
	line := func(name, format string, args ...any) {
		fmt.Fprintf(w, "%-12s %s\n", name, fmt.Sprintf(format, args...))
	}
	l, r := e.Log, &e.Report
	line("evaluated", "%s, version %d (%s)", e.Policy.ModelKey, e.Policy.Version, e.Policy.ModelType)
	line("decisions", "%d from %s to %s; %s", l.Decisions, l.From, l.To, left(l))
	for i, m := range l.Models {
		if i == maxDeciders {
			line("", "and %d more", len(l.Models)-i)
			break
		}
		line(map[bool]string{true: "decided by"}[i == 0], "%s, version %d (%s): %d", m.Key, m.Version, m.Type, m.Decisions)
	}
	line("customers", "%d", r.Customers)
	line("outcomes", "%d for what was chosen, %d decisions without, %d with a reward", l.Outcomes, l.Unanswered, l.Rewarded)
	line("agreement", "%.1f %% of the choices", 100*r.Agreement)
	fmt.Fprintln(w)
	rows := [][]string{}
	for i := range r.Estimates {
		rows = append(rows, estimateRow(&r.Estimates[i]))
	}
	if err := table(w, []string{"ESTIMATOR", "REWARD", "95 %", "BOOTSTRAP 95 %", "N", "EFFECTIVE", "LARGEST WEIGHT"}, rows); err != nil {
		return err
	}
	for i, text := range r.Warnings {
		if i == 0 {
			fmt.Fprintln(w)
		}
		fmt.Fprintln(w, "warning:", text)
	}
	return nil
}

// maxDeciders is how many models that decided are named.
const maxDeciders = 5

func estimateRow(e *evaluate.Estimate) []string {
	if e.Value == nil {
		return []string{e.Estimator, e.Reason}
	}
	between := func(i *evaluate.Interval) string {
		if i == nil {
			return "–"
		}
		return fmt.Sprintf("%.4f–%.4f", i.Lower, i.Upper)
	}
	return []string{
		e.Estimator, fmt.Sprintf("%.4f", *e.Value), between(e.Interval), between(e.Bootstrap),
		strconv.Itoa(e.N), fmt.Sprintf("%.0f", e.EffectiveN), fmt.Sprintf("%.2f", e.MaxWeight),
	}
}
