package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type modelsCommands struct {
	List       modelsList       `cmd:"" help:"List the models."`
	Show       modelsShow       `cmd:"" help:"Show a model with its metrics and versions."`
	Train      modelsTrain      `cmd:"" help:"Train a model on the outcomes recorded so far."`
	Monitor    modelsMonitor    `cmd:"" help:"Show what a model did since it serves: responses, and how good its scores were."`
	Predictors modelsPredictors `cmd:"" help:"Show how well each input of a model predicts alone, and its drift; --json has the bins."`
	Log        modelsLog        `cmd:"" help:"Show or change which of a model's decisions are logged."`
	Reset      modelsReset      `cmd:"" help:"Make a model forget what it learned, of one input or of all."`
	Upgrade    modelsUpgrade    `cmd:"" help:"Make a model of the next type on the ladder of a model."`
	Promote    modelsPromote    `cmd:"" help:"Change a model's status in its family: make it the champion, or another."`
	Export     modelsExport     `cmd:"" help:"Write a model to standard output, for another engine or library."`
	Import     modelsImport     `cmd:"" help:"Make a model of a file that another engine or library exported."`
}

type modelsList struct {
	connection `embed:""`
}

func (c *modelsList) Run(ctx limited, env *environment, engine *client.Client) error {
	titles := []string{"ID", "KEY", "TYPE", "STATUS", "VERSION", "AUC"}
	return printList(env.out, c.JSON, engine.Models.All(ctx), titles, func(m api.Model) []string {
		return []string{m.ID, m.Key, string(m.ModelType), string(m.Status), strconv.FormatUint(m.Version, 10), metric(api.MetricsOf(m.Metrics), "auc")}
	})
}

func metric(m api.Metrics, name string) string {
	if v, ok := m.Number(name); ok {
		return strconv.FormatFloat(v, 'f', 4, 64)
	}
	return "–"
}

// findModel returns the model of an id, or else of a key.
func findModel(ctx context.Context, engine *client.Client, idOrKey string, withState bool) (api.Model, error) {
	get := engine.Models.Get
	if withState {
		get = engine.Models.GetWithState
	}
	m, err := get(ctx, idOrKey)
	if !client.HasStatus(err, http.StatusNotFound) {
		return m, err
	}
	for m, err := range engine.Models.All(ctx) {
		if err != nil {
			return m, err
		}
		if m.Key == idOrKey {
			return get(ctx, m.ID)
		}
	}
	return api.Model{}, fmt.Errorf("no model has the id or the key %q", idOrKey)
}

// modelArgument is the model that a command is about.
type modelArgument struct {
	connection `embed:""`
	Model      string `arg:"" help:"The model's id or key."`
}

// ProvideModel finds it for the Run of the command.
func (c *modelArgument) ProvideModel(ctx limited, engine *client.Client) (*api.Model, error) {
	m, err := findModel(ctx, engine, c.Model, false)
	return &m, err
}

type modelsShow struct {
	connection `embed:""`
	Model      string `arg:"" help:"The model's id or key."`
	State      bool   `help:"Show what it has learned, too."`
}

func (c *modelsShow) Run(ctx limited, env *environment, engine *client.Client) error {
	m, err := findModel(ctx, engine, c.Model, c.State)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, m)
	}
	return printModel(env.out, &m)
}

// printModel writes a model for people: its facts, its versions, and its learned
// state when that was asked for.
func printModel(w io.Writer, m *api.Model) error {
	facts := [][2]string{
		{"id", m.ID},
		{"key", m.Key},
		{"name", m.Name},
		{"description", m.Description},
		{"type", string(m.ModelType)},
		{"status", string(m.Status)},
		{"registry", string(m.RegistryStatus) + " in the family " + m.Family},
		{"version", strconv.FormatUint(m.Version, 10)},
		{"trained", moment(m.LastTrainedAt)},
		{"samples", strconv.Itoa(m.TrainingSamples)},
		{"config", compact(m.Config)},
		{"learning", compact(m.LearningConfig)},
		{"predictors", compact(m.Predictors)},
	}
	for _, f := range facts {
		if f[1] != "" {
			fmt.Fprintf(w, "%-12s %s\n", f[0], f[1])
		}
	}
	printMetrics(w, api.MetricsOf(m.Metrics))
	if len(m.Versions) > 0 {
		rows := make([][]string, len(m.Versions))
		for i, v := range m.Versions {
			metrics := api.MetricsOf(v.Metrics)
			rows[i] = []string{strconv.FormatUint(v.Version, 10), v.Reason, strconv.Itoa(v.TrainingSamples), metric(metrics, "auc"), metric(metrics, "logLoss"), moment(v.CreatedAt)}
		}
		fmt.Fprintln(w)
		if err := printTable(w, []string{"VERSION", "REASON", "SAMPLES", "AUC", "LOG-LOSS", "AT"}, rows); err != nil {
			return err
		}
	}
	if state := compact(m.ModelState); state != "" {
		fmt.Fprintf(w, "\nlearned state\n%s\n", state)
	}
	return nil
}

// printMetrics writes the measures that a training leaves, in one line.
func printMetrics(w io.Writer, m api.Metrics) {
	var b bytes.Buffer
	for _, name := range []string{"auc", "logLoss", "brier", "accuracy", "precision", "recall", "f1"} {
		if v, ok := m.Number(name); ok {
			fmt.Fprintf(&b, " %s %.4f ", name, v)
		}
	}
	if how, ok := m["evaluation"].(string); ok {
		fmt.Fprintf(&b, " (%s)", how)
	}
	if b.Len() > 0 {
		fmt.Fprintf(w, "%-12s%s\n", "metrics", bytes.TrimRight(b.Bytes(), " "))
	}
	if n, _ := m.Number("ignoredSilence"); n > 0 {
		fmt.Fprintf(w, "%-12s it did not learn %.0f silent decisions and expects too much; set learningConfig.reward.silence to negative\n", "warning", n)
	}
	warnings, _ := m["warnings"].([]any)
	for _, text := range warnings {
		fmt.Fprintf(w, "%-12s %v\n", "warning", text)
	}
}

// compact returns JSON in one line, nothing for null and for what is empty.
func compact(raw json.RawMessage) string {
	var b bytes.Buffer
	if err := json.Compact(&b, raw); err != nil {
		return ""
	}
	switch b.String() {
	case "null", "{}", "[]":
		return ""
	}
	return b.String()
}

type modelsTrain struct {
	modelArgument `embed:""`
	Lake          bool   `help:"Train on the lake, which may have more than the history."`
	From          string `placeholder:"DAY" help:"The first day of the lake to train on, such as 2026-03-14."`
	To            string `placeholder:"DAY" help:"The last day."`
	Detach        bool   `help:"Do not wait for the end; print the job."`
}

// pollInterval is how often a waiting command asks for its job.
const pollInterval = 200 * time.Millisecond

// Run starts the training and, unless detached, waits for it. --timeout is
// for the start, not for the training.
func (c *modelsTrain) Run(ctx context.Context, call limited, env *environment, engine *client.Client, m *api.Model) error {
	on := api.TrainingData{From: c.From, To: c.To}
	if c.Lake || c.From != "" || c.To != "" {
		on.Source = "lake"
	}
	job, err := engine.Models.StartTrainingOn(call, m.ID, on)
	if err != nil {
		return err
	}
	if c.Detach {
		return c.printJob(env, &job)
	}
	id := job.ID
	if job, err = engine.Jobs.Wait(ctx, id, pollInterval, nil); err != nil {
		return fmt.Errorf("waiting for job %s, which goes on: %w", id, err)
	}
	if job.Error != nil {
		return fmt.Errorf("training %s: %s", m.Key, job.Error.Message)
	}
	return c.printJob(env, &job)
}

func (c *modelsTrain) printJob(env *environment, job *api.Job) error {
	if c.JSON {
		return printJSON(env.out, job)
	}
	fmt.Fprintf(env.out, "%-12s %s\n%-12s %s\n", "job", job.ID, "status", job.Status)
	if job.Version > 0 {
		fmt.Fprintf(env.out, "%-12s %d\n", "version", job.Version)
	}
	metrics, err := json.Marshal(job.Metrics)
	printMetrics(env.out, api.MetricsOf(metrics))
	return err
}
