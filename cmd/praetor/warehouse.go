package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/praetor-engine/praetor/api"
	"github.com/praetor-engine/praetor/client"
)

type warehouseCommands struct {
	Show       warehouseShow       `cmd:"" help:"Show the connection and its metrics."`
	Connect    warehouseConnect    `cmd:"" help:"Have optimizations learn from a database or from files."`
	Test       warehouseTest       `cmd:"" help:"Try the connection, and say what trainings would read."`
	Disconnect warehouseDisconnect `cmd:"" help:"Have optimizations learn from the engine's own store again."`
	Metrics    warehouseMetrics    `cmd:"" help:"Define the queries that give exposures and rewards."`
}

// theConnection returns the tenant's connection.
func theConnection(ctx context.Context, engine *client.Client) (api.WarehouseConnection, error) {
	all, err := engine.Warehouse.Connections(ctx)
	if err != nil {
		return api.WarehouseConnection{}, err
	}
	if len(all) == 0 {
		return api.WarehouseConnection{}, errors.New("there is no connection: optimizations learn from the engine's own store")
	}
	return all[0], nil
}

type warehouseShow struct {
	connection `embed:""`
}

func (c *warehouseShow) Run(ctx limited, env *environment, engine *client.Client) error {
	n, err := theConnection(ctx, engine)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, n)
	}
	return printConnection(env.out, &n)
}

func printConnection(w io.Writer, n *api.WarehouseConnection) error {
	credentials := "none"
	if n.HasCredentials {
		credentials = "stored, sealed"
	}
	var config bytes.Buffer
	if err := json.Indent(&config, n.Config, "             ", "  "); err != nil {
		return err
	}
	_, err := fmt.Fprintf(w, "id           %s\nprovider     %s\ncredentials  %s\ncreated      %s\nconfig       %s\n", n.ID, n.Provider, credentials, moment(api.TimeOf(n.CreatedAt)), config.String())
	return err
}

type warehouseConnect struct {
	connection `embed:""`
	Provider   string `arg:"" enum:"postgres,files,embedded" help:"${enum}."`
	Config     string `placeholder:"FILE" help:"A JSON file with the provider's configuration, its password too; - reads it from the input."`
}

func (c *warehouseConnect) Run(ctx context.Context, env *environment) error {
	wanted := api.NewWarehouseConnection{Provider: c.Provider}
	if c.Config != "" {
		config, err := readFile(c.Config)
		if err != nil {
			return err
		}
		if !json.Valid(config) {
			return fmt.Errorf("%s is not JSON", c.Config)
		}
		wanted.Config = config
	}
	engine, ctx, done, err := c.open(ctx, c.ProvideClient)
	if err != nil {
		return err
	}
	defer done()
	n, err := engine.Warehouse.CreateConnection(ctx, wanted)
	if err != nil {
		return err
	}
	if c.JSON {
		// The output is one document: the connection.
		return errors.Join(printJSON(env.out, n), c.try(ctx, &environment{out: io.Discard}, engine, n.ID))
	}
	if err := printConnection(env.out, &n); err != nil {
		return err
	}
	return c.try(ctx, env, engine, n.ID)
}

// try tries a connection; that it does not work is an error.
func (t *target) try(ctx context.Context, env *environment, engine *client.Client, id string) error {
	tested, err := engine.Warehouse.TestConnection(ctx, id, client.ReadRows())
	if err != nil {
		return err
	}
	if !tested.OK && tested.Error != nil {
		failed := fmt.Errorf("the connection does not work: %s (%s)", tested.Error.Message, cmp.Or(tested.Error.Reason, tested.Error.Code))
		return errors.Join(failed, t.print(env, tested, ""))
	}
	verdict := "it works"
	var details bytes.Buffer
	for _, o := range tested.Optimizations {
		fmt.Fprintf(&details, "\n%s (%s)\n", o.Name, o.ID)
		if o.Error != nil {
			fmt.Fprintf(&details, "NOT READ     %s\n", o.Error.Message)
		}
		printReading(&details, o.Reading)
		if o.Reading == nil || len(o.Reading.Warnings) > 0 {
			verdict = "it connects, but SEE BELOW"
		}
	}
	return t.print(env, tested, "%s, in %s\n%s", verdict, time.Duration(tested.DurationMS)*time.Millisecond, &details)
}

// printReading says what became of the rows of a warehouse, if one was read.
func printReading(w io.Writer, r *api.WarehouseReading) {
	if r == nil {
		return
	}
	fmt.Fprintf(w, "read         %d of %d exposures and %d of %d rewards count\n", r.Exposures, r.ExposureRows, r.Credited, r.RewardRows)
	for _, left := range []struct {
		n   uint64
		why string
	}{
		{r.NoExposure, "of visitors without an exposure"}, {r.BeforeExposure, "before their visitors' first exposures"}, {r.AfterWindow, "after the conversion window"},
		{r.Duplicates, "that are duplicates"}, {r.Other, "of another name or optimization"}, {r.OutOfTime, "that are too old or in the future"},
	} {
		if left.n > 0 {
			fmt.Fprintf(w, "left out     %d rewards %s\n", left.n, left.why)
		}
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(w, "WARNING      %s\n", warning)
	}
}

type warehouseTest struct {
	connection `embed:""`
}

func (c *warehouseTest) Run(ctx limited, env *environment, engine *client.Client) error {
	n, err := theConnection(ctx, engine)
	if err != nil {
		return err
	}
	return c.try(ctx, env, engine, n.ID)
}

type warehouseDisconnect struct {
	connection `embed:""`
}

func (c *warehouseDisconnect) Run(ctx limited, env *environment, engine *client.Client) error {
	n, err := theConnection(ctx, engine)
	if err != nil {
		return err
	}
	if err := engine.Warehouse.DeleteConnection(ctx, n.ID); err != nil {
		return err
	}
	return c.print(env, doneWith(n.ID, "deleted"), "deleted connection %s (%s)\n", n.ID, n.Provider)
}

type warehouseMetrics struct {
	List   metricsList   `cmd:"" help:"List the metrics."`
	Create metricsCreate `cmd:"" help:"Define a metric."`
	Delete metricsDelete `cmd:"" help:"Delete a metric."`
}

type metricsList struct {
	connection `embed:""`
}

func (c *metricsList) Run(ctx limited, env *environment, engine *client.Client) error {
	all, err := engine.Warehouse.Metrics(ctx)
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(env.out, all)
	}
	rows := [][]string{}
	for _, m := range all {
		of := "all"
		if m.OptimizationID != nil {
			of = *m.OptimizationID
		}
		rows = append(rows, []string{m.ID, m.Name, m.Kind, of, moment(api.TimeOf(m.CreatedAt))})
	}
	return printTable(env.out, []string{"ID", "NAME", "KIND", "OPTIMIZATION", "CREATED"}, rows)
}

type metricsCreate struct {
	connection   `embed:""`
	Name         string            `arg:"" help:"The metric's name; of rewards the name that optimizations ask for."`
	Kind         string            `enum:"exposures,reward" default:"reward" help:"exposures or reward (${default})."`
	Optimization string            `placeholder:"ID" help:"Whose exposures they are; none: those of all without a metric of their own."`
	SQL          string            `name:"sql" required:"" placeholder:"FILE" help:"A file with the query; - reads it from the input."`
	Map          map[string]string `required:"" placeholder:"FIELD=COLUMN" help:"The column of a field: anonymous_id, timestamp, value, idempotency_key, … May be repeated."`
	Design       map[string]string `placeholder:"FACTOR=COLUMN" help:"The column of a design factor; its own name if not given."`
	Context      map[string]string `placeholder:"FACTOR=COLUMN" help:"The column of a context factor; its own name if not given."`
}

func (c *metricsCreate) Run(ctx context.Context, env *environment) error {
	query, err := readFile(c.SQL)
	if err != nil {
		return err
	}
	m := api.WarehouseMetric{Name: c.Name, Kind: c.Kind, SQL: string(query)}
	if c.Optimization != "" {
		m.OptimizationID = &c.Optimization
	}
	fields, err := json.Marshal(c.Map)
	if err != nil {
		return err
	}
	dec := json.NewDecoder(bytes.NewReader(fields))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&m.ColumnMapping); err != nil {
		return fmt.Errorf("--map: %w", err)
	}
	m.ColumnMapping.DesignFactors, m.ColumnMapping.ContextFactors = c.Design, c.Context
	engine, ctx, done, err := c.open(ctx, c.ProvideClient)
	if err != nil {
		return err
	}
	defer done()
	if m, err = engine.Warehouse.CreateMetric(ctx, m); err != nil {
		return err
	}
	return c.print(env, m, "created the %s metric %s (%s)\n", m.Kind, m.ID, m.Name)
}

type metricsDelete struct {
	connection `embed:""`
	Metric     string `arg:"" help:"The metric's id or name."`
}

func (c *metricsDelete) Run(ctx limited, env *environment, engine *client.Client) error {
	all, err := engine.Warehouse.Metrics(ctx)
	if err != nil {
		return err
	}
	for _, m := range all {
		if m.ID != c.Metric && m.Name != c.Metric {
			continue
		}
		if err := engine.Warehouse.DeleteMetric(ctx, m.ID); err != nil {
			return err
		}
		return c.print(env, doneWith(m.ID, "deleted"), "deleted the metric %s (%s)\n", m.ID, m.Name)
	}
	return fmt.Errorf("there is no metric with the id or the name %q", c.Metric)
}
