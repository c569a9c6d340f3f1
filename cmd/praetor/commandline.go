package main

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"syscall"

	"github.com/praetor-engine/praetor/client"
	"github.com/praetor-engine/praetor/cmd/praetor/internal/node"
	"github.com/praetor-engine/praetor/internal/demo"
)

// commandLine is every command. A flag wins over its environment variable, that
// over the default.
type commandLine struct {
	Serve         node.Serve            `cmd:"" help:"Run a node of the engine."`
	Demo          demoCommand           `cmd:"" help:"Play a market whose truth is known, or a file, and watch the models learn."`
	Models        modelsCommands        `cmd:"" help:"List, show, train, promote, import and export models."`
	Families      familiesCommands      `cmd:"" help:"List and show the families that models compete in."`
	Experiments   experimentsCommands   `cmd:"" help:"Create, change and list experiments; show their results."`
	Optimizations optimizationsCommands `cmd:"" help:"Create, list, serve and train factorial optimizations (/api/v2); show their results."`
	Events        eventsCommands        `cmd:"" help:"Show what happens to the tenant's models."`
	Webhooks      webhooksCommands      `cmd:"" help:"Make, list and change the endpoints that events are sent to."`
	Evaluate      evaluateCommand       `cmd:"" help:"Estimate from logged decisions what a model would have earned."`
	Warehouse     warehouseCommands     `cmd:"" help:"Say where the observations of optimizations come from: a database, files."`
	Outcomes      outcomesCommands      `cmd:"" help:"Import outcomes from a file, undo an import, export all outcomes."`
	Keys          keysCommands          `cmd:"" help:"Create, list and revoke a tenant's API keys."`
	Sandbox       sandboxCommands       `cmd:"" help:"Make, list and delete tenants to try things out in."`
	Whoami        whoamiCommand         `cmd:"" help:"Show the key in use, its role, its tenant, and the node that answers."`
	Customers     customersCommands     `cmd:"" help:"Erase a customer."`
	Tenants       tenantsCommands       `cmd:"" help:"Create, list, move and delete tenants (with the operator's key)."`
	Offers        offersCommand         `cmd:"" help:"Show what customers answered to each offer."`
	Monitor       monitorCommand        `cmd:"" help:"Show what each model did in the last days, on one line."`
	Doctor        doctorCommand         `cmd:"" help:"Say what is wrong with a node and its cluster, and what to do."`
	Alerts        alertsCommands        `cmd:"" help:"List the open alerts: which models need attention, and why; snooze an alert."`
	Audit         auditCommands         `cmd:"" help:"List, verify and export what was changed and by whom."`
	Cluster       clusterCommands       `cmd:"" help:"Show and change the cluster's members (with the operator's key); make their certificates."`
	Snapshot      snapshotCommands      `cmd:"" help:"Save, list, verify and restore backups; inspect snapshots; replay a log."`
	MCP           mcpCommand            `cmd:"" name:"mcp" help:"Give an AI assistant tools to look at this engine (Model Context Protocol, on standard input and output)."`
	Version       versionCommand        `cmd:"" help:"Print the version."`
	Completion    completionCommand     `cmd:"" help:"Print a script that completes command lines: source <(praetor completion bash)."`

	LakeRows lakeRowsCommand `cmd:"" hidden:"" help:"Make rows of a training from files of the lake, for the ML worker."`
}

// helpAsFlag makes "help models" the same as "models --help".
func helpAsFlag(args []string) []string {
	if len(args) > 0 && args[0] == "help" {
		return slices.Concat(args[1:], []string{"--help"})
	}
	return args
}

// environment is what a command has around it.
type environment struct {
	out, err io.Writer
	start    demo.Starter // starts an engine for the demo; nil: none can be
	unknown  []string     // environment variables that look like settings and are none
	stale    staleAnswers
}

// startEngine starts the engine of the demo.
var startEngine demo.Starter = node.StartDemo

// forNode returns the environment as the commands of package node take it.
func (e *environment) forNode() *node.Environment {
	return &node.Environment{
		Out: e.out, Err: e.err, Version: buildVersion(), Unknown: e.unknown,
		PrintJSON: func(v any) error { return printJSON(e.out, v) },
	}
}

// explain adds to an error what to do about it, where that is known.
func explain(err error) string {
	text := err.Error()
	var refused *client.Error
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		text += "\n  Is an engine running there? praetor serve --dev starts one; --url or PRAETOR_URL says where it is."
	case errors.As(err, &refused) && refused.Status == http.StatusUnauthorized:
		text += "\n  The key comes from --key or PRAETOR_KEY, the operator's from --operator-key-file or PRAETOR_OPERATOR_KEY."
	}
	return text
}
