// Command praetor-bench measures the engine end to end, as ratios side by side,
// and kills it to see what it keeps. See bench/README.md.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/alecthomas/kong"

	"github.com/praetor-engine/praetor/bench"
	"github.com/praetor-engine/praetor/bench/customers"
	"github.com/praetor-engine/praetor/bench/learners"
	"github.com/praetor-engine/praetor/bench/regret"
	"github.com/praetor-engine/praetor/bench/results"
	"github.com/praetor-engine/praetor/internal/app"
	"github.com/praetor-engine/praetor/internal/lakerows"
	"github.com/praetor-engine/praetor/internal/objectstore"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	os.Exit(run(ctx, os.Args[1:], streams{os.Stdin, os.Stdout, os.Stderr}))
}

// streams are what a process reads and writes.
type streams struct {
	in       io.Reader
	out, err io.Writer
}

type commandLine struct {
	Load       loadCommand       `cmd:"" help:"Every kind of request: the most a second beside a bare HTTP server, and latencies at fixed rates."`
	Compare    compareCommand    `cmd:"" help:"Hold runs against stored ones; fails when a ratio is worse than the noise between runs explains."`
	Peers      peersCommand      `cmd:"" help:"The same requests to other libraries behind servers; make peers has what it needs."`
	Neighbours neighboursCommand `cmd:"" help:"Single outcomes of one tenant while another with many learning models sends in bulk."`
	Decisions  decisionsCommand  `cmd:"" help:"Scores a second of a model whose decisions are all logged, against one whose are not."`
	Sizing     sizingCommand     `cmd:"" help:"Memory and disk for each customer, outcome, model and pending decision."`
	Customers  customersCommand  `cmd:"" help:"Scores for customers in memory and for others, on a node that has not room for all."`
	Models     modelsCommand     `cmd:"" help:"Many idle models: memory, scores a second, restart."`
	Factorial  factorialCommand  `cmd:"" help:"Observations of an optimization recorded one by one, and trainings from them."`
	Overload   overloadCommand   `cmd:"" help:"Ten times the outcomes that a node can record: goodput, memory and recovery."`
	Crash      crashCommand      `cmd:"" help:"Kill the node during a load, restart it and count; fails on any difference."`
	Learners   learnersCommand   `cmd:"" help:"The learners beside the libraries that specialists would use; make learners has what it needs."`
	Cluster    clusterCommands   `cmd:"" help:"Several nodes on this machine: what faults cost, and what replication costs."`
	Adaptive   adaptiveCommand   `cmd:"" help:"Adaptive learning on a simulated truth that drifts: calibration and regret of its modes."`
	Regret     regretCommand     `cmd:"" help:"The factorial bandits on simulated truths and on a log: regret, false lifts, off-policy estimates."`
	Policies   policiesCommand   `cmd:"" help:"Policies that choose offers for customers, in worlds whose truth is known; make policies has what it needs."`
	Regions    regionsCommand    `cmd:"" help:"One tenant on several clusters that exchange what they learn: what a lag costs, in worlds whose truth is known."`

	Engine engineCommand `cmd:"" hidden:"" help:"Serve as a child: a node."`
	Bare   bareCommand   `cmd:"" hidden:"" help:"Serve as a child: a constant."`
	Raft   raftCommand   `cmd:"" hidden:"" help:"Serve as a child: the Raft library alone."`

	LakeRows lakeRowsCommand `cmd:"" hidden:"" help:"Make rows of a training, as praetor does."`
}

// run carries out one command line and returns the process's exit code.
func run(ctx context.Context, args []string, s streams) int {
	var line commandLine
	parser, err := kong.New(&line,
		kong.Name("praetor-bench"),
		kong.Description("Measures the engine end to end, as ratios side by side."),
		kong.Writers(s.out, s.err),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true}),
		kong.Vars{"bulk": strconv.Itoa(bench.BulkSize), "traffics": strings.Join(bench.TrafficNames(), ", ")},
		kong.BindTo(ctx, (*context.Context)(nil)),
		kong.Bind(s),
	)
	if err == nil {
		var command *kong.Context
		if command, err = parser.Parse(args); err == nil {
			err = command.Run()
		}
	}
	if err != nil {
		_, _ = fmt.Fprintln(s.err, "praetor-bench:", err)
		return 1
	}
	return 0
}

// common are the flags of every measurement.
type common struct {
	bench.Options `embed:""`
	JSON          bool   `help:"Print the report as JSON."`
	Save          string `type:"path" placeholder:"FILE" help:"Add the report to a file of runs, for compare."`
}

// options returns the options with what the process adds.
func (c *common) options(s streams) (*bench.Options, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	o := c.Options
	if err := o.Validate(); err != nil {
		return nil, err
	}
	o.Self, o.Progress = self, s.err
	return &o, nil
}

// errBroken ends the process with an error after its report.
var errBroken = errors.New("a promise was found broken")

// print prints a report; one with faults is an error.
func (c *common) print(s streams, r *results.Report) error {
	if c.Save != "" {
		if err := r.Append(c.Save); err != nil {
			return err
		}
	}
	var err error
	if c.JSON {
		err = json.NewEncoder(s.out).Encode(r)
	} else {
		err = r.Write(s.out)
	}
	if err == nil && len(r.Faults) > 0 {
		return errBroken
	}
	return err
}

// measure runs one measurement and prints its report.
func (c *common) measure(s streams, f func(*bench.Options) (*results.Report, error)) error {
	o, err := c.options(s)
	if err != nil {
		return err
	}
	r, err := f(o)
	if err != nil {
		return err
	}
	return c.print(s, r)
}

type loadCommand struct {
	common
	bench.LoadPlan `embed:""`
}

// Validate names what is wrong.
func (c *loadCommand) Validate() error {
	return errors.Join(c.Options.Validate(), c.LoadPlan.Validate())
}

// Run measures.
func (c *loadCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) { return o.Load(ctx, c.LoadPlan) })
}

type peersCommand struct {
	common
	bench.PeersPlan `embed:""`
}

// Run measures.
func (c *peersCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) { return o.Peers(ctx, c.PeersPlan) })
}

type neighboursCommand struct {
	common
	bench.NeighbourPlan `embed:""`
}

// Run measures.
func (c *neighboursCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) { return o.Neighbours(ctx, c.NeighbourPlan) })
}

type decisionsCommand struct{ common }

// Run measures.
func (c *decisionsCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) { return o.Decisions(ctx) })
}

type sizingCommand struct {
	common
	bench.SizingPlan `embed:""`
}

// Run measures.
func (c *sizingCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) { return o.Sizing(ctx, c.SizingPlan) })
}

type customersCommand struct {
	common
	customers.Plan `embed:""`
}

// Run measures.
func (c *customersCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) { return customers.Run(ctx, o, c.Plan) })
}

type modelsCommand struct {
	common
	bench.ManyModelsPlan `embed:""`
}

// Run measures.
func (c *modelsCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) { return o.ManyModels(ctx, c.ManyModelsPlan) })
}

type compareCommand struct {
	Stored string `arg:"" type:"existingfile" help:"Runs of a build, made with --save; best five or more."`
	Now    string `arg:"" type:"existingfile" help:"Runs of another build."`
}

// errWorse ends the process with an error after the comparison.
var errWorse = errors.New("a ratio is worse than noise explains")

// Run compares.
func (c *compareCommand) Run(s streams) error {
	stored, err := results.Read(c.Stored)
	if err != nil {
		return err
	}
	now, err := results.Read(c.Now)
	if err != nil {
		return err
	}
	changes := results.Compare(stored, now)
	if len(changes) == 0 {
		return errors.New("nothing to compare: both files must have runs of the same measurement, three or more in all")
	}
	if err := results.WriteChanges(s.out, changes); err != nil {
		return err
	}
	if slices.ContainsFunc(changes, func(c results.Change) bool { return c.Worse() }) {
		return errWorse
	}
	return nil
}

type factorialCommand struct {
	common
	regret.RecordingPlan `embed:""`
}

// Run measures.
func (c *factorialCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) { return regret.Record(ctx, o, c.RecordingPlan) })
}

type crashCommand struct {
	common
	bench.CrashPlan `embed:""`
}

// Run kills and counts.
func (c *crashCommand) Run(ctx context.Context, s streams) error {
	return c.measure(s, func(o *bench.Options) (*results.Report, error) { return o.Crash(ctx, c.CrashPlan) })
}

type learnersCommand struct {
	bench.Options   `embed:""`
	learners.Config `embed:""`
}

// Validate names what is wrong.
func (c *learnersCommand) Validate() error {
	return errors.Join(c.Options.Validate(), c.Config.Validate())
}

// Run measures.
func (c *learnersCommand) Run(ctx context.Context, s streams) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	c.Self, c.Progress = self, s.err
	return learners.Measure(ctx, &c.Options, &c.Config, s.out)
}

type lakeRowsCommand struct {
	Lake string `required:""`
}

// Run writes the rows.
func (c *lakeRowsCommand) Run(ctx context.Context, s streams) error {
	lake, err := objectstore.Open(c.Lake)
	if err != nil {
		return err
	}
	return lakerows.Write(ctx, lake, s.in, s.out)
}

type engineCommand struct {
	app.Config `embed:""`
}

// Run serves.
func (c *engineCommand) Run(ctx context.Context, s streams) error {
	return bench.ServeEngine(ctx, c.Config, s.in, s.out)
}

type bareCommand struct{}

// Run serves.
func (*bareCommand) Run(ctx context.Context, s streams) error {
	return bench.ServeBare(ctx, s.in, s.out)
}
