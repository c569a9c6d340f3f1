// Package arch holds the project's import rules as a test.
package arch

import (
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/praetor-engine/praetor/"

// may lists, for each package, the packages of the project that it may import;
// a trailing "/" stands for everything below. A package that is not listed
// fails the test: whoever adds one decides here what it may know.
var may = map[string][]string{
	"internal/decision": {},
	"internal/wire":     {},
	"internal/hash":     {}, // every package may use it
	"internal/intern":   {},
	// What a request and the calls that it causes have in common.
	"internal/trace":        {},
	"internal/testenv":      {}, // for tests
	"internal/certificate":  {}, // both listeners have certificates from files
	"internal/jsontext":     {"internal/decision"},
	"internal/durable":      {},
	"internal/parquetcheck": {},
	"internal/stored":       {"internal/intern", "internal/jsontext"},
	"internal/learn":        {"internal/decision", "internal/wire"},
	"internal/learn/":       {"internal/decision", "internal/intern", "internal/jsontext", "internal/wire", "internal/learn", "internal/learn/"},
	"internal/catalogue":    {"internal/guard", "internal/audit", "internal/decision", "internal/experiment", "internal/stored", "internal/wire"},
	"internal/command":      {"internal/attribution", "internal/catalogue", "internal/decision", "internal/experiment", "internal/monitor", "internal/offers", "internal/optimization", "internal/stored", "internal/wire"},
	"internal/history":      {"internal/command", "internal/decision", "internal/summaries", "internal/wire"},
	"internal/summaries":    {"internal/decision", "internal/wire"},
	// The decisions of this node that wait for their outcomes.
	"internal/labels":    {"internal/decision", "internal/wire"},
	"internal/offers":    {"internal/decision", "internal/learn", "internal/wire"},
	"internal/pending":   {"internal/durable", "internal/command", "internal/decision", "internal/wire"},
	"internal/dataset":   {"internal/decision", "internal/learn"},
	"internal/simulator": {"internal/decision"},
	// Pure rules about models; the engine applies them.
	"internal/evidence":    {"internal/decision", "internal/learn", "internal/learn/arms", "internal/learn/encode", "internal/wire"},
	"internal/guard":       {"internal/decision"},
	"internal/daycheck":    {},
	"internal/experiment":  {"internal/daycheck", "internal/decision", "internal/learn", "internal/learn/encode", "internal/wire"},
	"internal/evolve":      {"internal/decision", "internal/learn/encode"},
	"internal/audit":       {"internal/decision", "internal/jsontext", "internal/stored", "internal/wire"},
	"internal/event":       {"internal/catalogue", "internal/decision", "internal/experiment", "internal/monitor", "internal/wire"},
	"internal/idempotency": {"internal/decision", "internal/stored", "internal/wire"},
	"internal/erasure":     {"internal/decision", "internal/wire"},
	"internal/decisionlog": {"internal/erasure", "internal/parquetcheck", "internal/durable", "internal/decision", "internal/jsontext"},
	"internal/historyfile": {},
	// The files of the lake.
	"internal/lakefile": {"internal/parquetcheck", "internal/decision", "internal/decisionlog", "internal/erasure", "internal/jsontext", "internal/objectstore"},
	// The rows of a training, made from the lake where they are needed.
	"internal/lakerows": {"internal/decision", "internal/lakefile", "internal/learn", "internal/learn/boosted", "internal/mlclient", "internal/objectstore"},
	// Estimates of other policies from logged decisions.
	"internal/evaluate/logged": {"internal/decision", "internal/decisionlog", "internal/evaluate"},
	"internal/evaluate":        {"internal/decision", "internal/learn", "internal/learn/logistic"},
	"internal/monitor":         {"internal/decision", "internal/intern", "internal/learn", "internal/learn/predictors", "internal/learn/thompson", "internal/wire"},
	// What optimizations of /api/v2 count and learn.
	"internal/factorial":           {"internal/decision"},
	"internal/factorial/posterior": {"internal/decision", "internal/factorial", "internal/learn/encode", "internal/wire"},
	"internal/attribution":         {"internal/decision", "internal/factorial", "internal/wire"},
	"internal/vault":               {},
	"internal/objectstore":         {"internal/durable"}, // directories and buckets
	"internal/objectstore/":        {},
	"internal/warehouse/":          {"internal/parquetcheck", "internal/attribution", "internal/decision", "internal/endpoint", "internal/warehouse"},
	"internal/optimization":        {"internal/attribution", "internal/daycheck", "internal/decision", "internal/factorial", "internal/factorial/posterior", "internal/stored", "internal/wire"},
	"internal/warehouse":           {"internal/attribution", "internal/decision", "internal/factorial"},
	"snapshot":                     {"internal/decision"},
	"cluster":                      {"cluster/", "internal/certificate", "internal/decision", "internal/wire", "snapshot"},
	"cluster/logentry":             {"internal/decision", "internal/wire"},
	"cluster/raftlogger":           {"cluster/logstore", "cluster/nodeport"},
	"cluster/logtime":              {},
	"cluster/members":              {"internal/decision", "internal/wire"},
	"cluster/witness":              {"cluster/members", "internal/wire"},
	"cluster/logstore":             {"internal/durable", "cluster/logentry", "cluster/members", "internal/decision"},
	"cluster/nodeport":             {"cluster/logentry", "cluster/members", "internal/certificate", "internal/decision", "internal/wire"},
	"cluster/nodeport/certtest":    {}, // for tests
	"cluster/commit":               {"cluster/logentry", "internal/decision"},
	"cluster/fsm":                  {"cluster/commit", "cluster/datadir", "cluster/logentry", "cluster/logstore", "cluster/logtime", "cluster/members", "internal/decision", "snapshot"},
	"cluster/datadir":              {"internal/durable", "cluster/logentry", "cluster/logstore", "cluster/members", "cluster/witness", "internal/decision", "internal/wire", "snapshot"},
	"actors":                       {"internal/attribution", "internal/decision", "internal/evidence", "internal/learn", "internal/learn/types", "internal/optimization"},
	// What a client may set of a model, and what learners make of it.
	"internal/logsetting":  {"internal/catalogue", "internal/decision", "internal/decisionlog", "internal/scoring"},
	"internal/modelconfig": {"internal/catalogue", "internal/decision", "internal/evidence", "internal/evolve", "internal/experiment", "internal/learn", "internal/learn/types"},
	"internal/admission":   {"internal/decision"},
	// What the state machine and the parts in folders of their own know of each other.
	"internal/part":  {"internal/command", "internal/decision", "internal/event"},
	"internal/part/": {"internal/command", "internal/decision", "internal/event", "internal/part", "internal/stored", "internal/wire"},
	// What the log drives besides the history and the models: a list of parts.
	"internal/state": {"actors", "snapshot", "internal/erasure", "internal/catalogue", "internal/decision", "internal/event", "internal/evidence", "internal/history", "internal/idempotency", "internal/labels", "internal/modelconfig", "internal/monitor", "internal/offers", "internal/optimization", "internal/part", "internal/part/", "internal/wire"},
	// The replicated state machine knows no use case and calls nobody outside.
	"internal/machine": {
		"actors", "cluster", "snapshot", "internal/admission", "internal/audit", "internal/catalogue", "internal/command", "internal/decision", "internal/decisionlog",
		"internal/event", "internal/evidence", "internal/evolve", "internal/experiment", "internal/history", "internal/idempotency", "internal/labels", "internal/learn", "internal/learn/types",
		"internal/erasure", "internal/logsetting", "internal/modelconfig", "internal/monitor", "internal/offers", "internal/optimization", "internal/part", "internal/part/", "internal/pending", "internal/scoring", "internal/state", "internal/stored", "internal/vault", "internal/wire",
	},
	// The use cases. Each knows the core and the use cases that it builds on, never the engine,
	// which puts them together.
	"internal/engine/core":       {"cluster", "internal/catalogue", "internal/command", "internal/decision", "internal/labels", "internal/learn", "internal/learn/types", "internal/machine", "internal/part", "internal/part/loss", "internal/trace", "internal/vault"},
	"internal/engine/access":     {"internal/catalogue", "internal/command", "internal/decision", "internal/engine/core", "internal/machine", "internal/modelconfig"},
	"internal/engine/cells":      {"internal/catalogue", "internal/command", "internal/decision", "internal/engine/core", "internal/machine", "internal/part/loss", "internal/pending", "internal/state", "internal/wire"},
	"internal/engine/jobs":       {"internal/catalogue", "internal/decision", "internal/engine/core", "internal/idempotency", "internal/learn"},
	"internal/engine/lakes":      {"internal/catalogue", "internal/command", "internal/decision", "internal/decisionlog", "internal/engine/core", "internal/lakefile", "internal/objectstore", "internal/part", "internal/part/lake"},
	"internal/engine/warehouses": {"internal/attribution", "internal/catalogue", "internal/command", "internal/decision", "internal/endpoint", "internal/engine/core", "internal/machine", "internal/optimization", "internal/warehouse", "internal/warehouse/"},
	"internal/engine/registry": {
		"internal/guard", "internal/jsontext", "internal/catalogue", "internal/command", "internal/decision", "internal/endpoint", "internal/engine/core", "internal/evidence", "internal/learn", "internal/learn/boosted", "internal/learn/types",
		"internal/history", "internal/machine", "internal/modelconfig", "internal/pmml",
	},
	"internal/engine/training": {
		"internal/catalogue", "internal/command", "internal/decision", "internal/engine/core", "internal/engine/jobs", "internal/engine/lakes", "internal/engine/registry", "internal/evidence", "internal/evolve", "internal/lakerows", "internal/learn", "internal/learn/boosted",
		"internal/learn/predictors", "internal/learn/types", "internal/machine", "internal/mlclient", "internal/modelconfig", "internal/trace",
	},
	"internal/engine/monitoring": {
		"internal/command", "internal/decision", "internal/engine/core", "internal/engine/registry", "internal/engine/training", "internal/evidence", "internal/learn", "internal/machine", "internal/monitor",
		"internal/offers", "internal/part/loss", "internal/scoring",
	},
	"internal/engine/notifications": {
		"internal/audit", "internal/catalogue", "internal/command", "internal/decision", "internal/endpoint", "internal/engine/core", "internal/event", "internal/learn/external", "internal/logsetting", "internal/machine",
		"internal/part/", "internal/wire",
	},
	"internal/engine/experiments": {
		"internal/guard", "internal/catalogue", "internal/command", "internal/decision", "internal/engine/core", "internal/experiment", "internal/machine", "internal/offers", "internal/scoring",
	},
	"internal/engine/outcomes": {
		"internal/part/loss",
		"internal/admission", "internal/catalogue", "internal/command", "internal/decision", "internal/decisionlog", "internal/engine/core", "internal/engine/experiments", "internal/engine/registry",
		"internal/history", "internal/learn", "internal/machine", "internal/pending", "internal/wire",
	},
	"internal/engine/optimizations": {
		"cluster", "internal/attribution", "internal/command", "internal/decision", "internal/engine/core", "internal/engine/jobs", "internal/engine/warehouses", "internal/catalogue", "internal/factorial",
		"internal/factorial/posterior", "internal/machine", "internal/optimization", "internal/vault",
	},
	"internal/engine": {
		"internal/durable", "actors", "cluster", "internal/engine/", "internal/catalogue", "internal/certificate", "internal/command", "internal/decision", "internal/decisionlog", "internal/endpoint", "internal/history",
		"internal/idempotency", "internal/labels", "internal/machine", "internal/mlclient", "internal/monitor", "internal/objectstore", "internal/optimization", "internal/part", "internal/pending", "internal/scoring", "internal/state", "internal/vault", "internal/warehouse",
	},
	// One call for everything that belongs to a score. It sees models as they are
	// published, and changes none.
	"internal/scoring": {
		"internal/catalogue", "internal/command", "internal/decision", "internal/decisionlog", "internal/endpoint", "internal/evidence", "internal/experiment",
		"internal/learn", "internal/learn/external", "internal/monitor", "internal/pending", "internal/summaries", "internal/trace", "internal/wire",
	},
	"internal/pmml":    {"internal/decision", "internal/learn", "internal/learn/logistic", "internal/learn/scorecard"},
	"internal/console": {}, // the web console calls the API from outside
	"httpapi":          {"internal/certificate", "internal/logsetting", "internal/console", "internal/engine", "internal/engine/", "internal/catalogue", "internal/decision", "internal/event", "internal/evidence", "internal/experiment", "internal/factorial", "internal/factorial/posterior", "internal/jsontext", "internal/learn", "internal/modelconfig", "internal/offers", "internal/optimization", "internal/scoring", "internal/part/", "internal/trace"},
	// What other programs import: the types of the API, which every package may use,
	// and its client.
	"api":     {},
	"client":  {},
	"client/": {"client"},
	// What calls out: nothing of the engine but its words.
	"internal/endpoint": {"internal/decision", "internal/jsontext", "internal/learn/external", "internal/trace"},
	"internal/mlclient": {"internal/decision", "internal/trace"},
	"internal/demo":     {"client", "internal/dataset", "internal/decision", "internal/learn", "internal/simulator"},
	"internal/app":      {"snapshot", "cluster", "httpapi", "internal/certificate", "internal/decision", "internal/endpoint", "internal/engine", "internal/engine/core", "internal/engine/lakes", "internal/mlclient", "internal/objectstore", "internal/part", "internal/vault", "internal/trace"},
	// What the commands of the CLI do, beyond flags and printing.
	"internal/assistant":        {"client"},
	"internal/doctor":           {"client"},
	"internal/importing":        {"client"},
	"internal/moving":           {"client"},
	"internal/completion":       {},
	"internal/evaluate/offline": {"internal/decision", "internal/engine/registry", "internal/evaluate", "internal/evaluate/logged"},
	"cmd/praetor":               {"client", "cluster", "cmd/praetor/internal/node", "snapshot", "internal/app", "internal/assistant", "internal/completion", "internal/decision", "internal/demo", "internal/doctor", "internal/durable", "internal/engine/registry", "internal/evaluate", "internal/evaluate/", "internal/historyfile", "internal/importing", "internal/lakerows", "internal/moving", "internal/objectstore"},
	"cmd/praetor/internal/node": {"cluster", "cluster/datadir", "snapshot", "internal/app", "internal/command", "internal/demo", "internal/engine", "internal/engine/core", "internal/history", "internal/objectstore", "internal/state"},
	"internal/arch":             {},
	"bench":                     {"bench/chart", "bench/generator", "bench/nodes", "bench/peers", "bench/rawraft", "bench/results", "cluster", "httpapi", "internal/app", "client", "internal/decision", "internal/engine", "internal/machine", "internal/simulator", "snapshot"},
	// What looks at nodes from outside knows nothing of what is in them.
	"bench/nodes":   {},
	"bench/peers":   {"bench/nodes"},
	"bench/soak":    {"bench/nodes", "bench/results", "client"},
	"bench/chaos":   {"bench/chaos/", "bench/nodes"},
	"bench/chaos/":  {},
	"bench/rawraft": {},
	// What every measurement uses.
	"bench/generator": {},
	"bench/results":   {},
	"bench/learners": {
		"bench", "bench/generator", "bench/nodes", "bench/results", "client", "internal/dataset", "internal/decision", "internal/learn", "internal/learn/types", "internal/simulator",
	},
	// A simulation of the rules about models, without an engine.
	"bench/adaptive": {
		"bench", "bench/chart", "bench/results", "internal/decision", "internal/evidence", "internal/learn", "internal/learn/types", "internal/simulator",
	},
	"bench/overload":  {"bench/generator", "bench/nodes", "bench/results"},
	"bench/powercut":  {},
	"bench/chart":     {},
	"bench/customers": {"bench", "bench/generator", "bench/nodes", "bench/results", "internal/decision", "internal/summaries", "internal/wire", "snapshot"},
	// Policies in simulated worlds; praetor's learners play in process and through
	// the API.
	"bench/policies": {"bench", "bench/chart", "bench/results", "bench/nodes", "bench/peers", "internal/decision", "internal/learn", "internal/learn/types"},
	"bench/regret": {
		"bench", "bench/chart", "bench/results", "internal/attribution", "internal/evaluate", "internal/factorial", "internal/factorial/posterior", "internal/learn", "internal/optimization",
	},
	"bench/": {"bench/overload", "bench/adaptive", "bench", "bench/customers", "bench/results", "bench/chaos", "bench/learners", "bench/nodes", "bench/policies", "bench/rawraft", "bench/regret", "bench/soak", "cluster", "httpapi", "internal/app", "client", "internal/decision", "internal/engine", "internal/lakerows", "internal/objectstore", "internal/simulator", "snapshot"},
}

// alone lists the libraries that only the named packages may import, with the
// reason: what one package hides, it can replace.
var alone = []struct {
	library, reason string
	packages        []string
}{
	{"github.com/asynkron/protoactor-go", "the actor library is behind package actors", []string{"actors"}},
	{"github.com/hashicorp/raft", "the log library is behind package cluster; bench compares with it", []string{"cluster", "cluster/datadir", "cluster/fsm", "cluster/logstore", "cluster/nodeport", "bench/rawraft"}},
	{"go.etcd.io/bbolt", "the log's file is behind package logstore; bench compares with it", []string{"cluster/logstore", "bench/rawraft"}},
	{"github.com/cockroachdb/pebble", "the storage library is behind packages history and summaries; bench fills a node with it", []string{"internal/history", "internal/summaries", "bench/customers"}},
	{"github.com/valyala/fasthttp", "the HTTP library is behind package httpapi; bench compares with it", []string{"httpapi", "bench", "bench/"}},
	{"github.com/jackc/pgx", "databases are behind package postgres", []string{"internal/warehouse/postgres", "internal/warehouse/postgres/"}},
	{"github.com/parquet-go/parquet-go", "the library panics on files that are not what they claim to be; who reads them recovers", []string{"internal/decisionlog", "internal/historyfile", "internal/lakefile", "internal/parquetcheck", "internal/warehouse/files"}},
	{"github.com/modelcontextprotocol/go-sdk", "the tools for assistants are a command", []string{"cmd/praetor", "internal/assistant"}},
	{"github.com/minio/minio-go", "buckets are behind package objectstore", []string{"internal/objectstore"}},
	{"github.com/robfig/cron", "schedules are the business of package modelconfig", []string{"internal/modelconfig"}},
	{"github.com/anishathalye/porcupine", "histories are checked from outside", []string{"bench/chaos", "bench/chaos/"}},
	{"go.opentelemetry.io/otel", "traces are behind package trace", []string{"internal/trace"}},
	{"github.com/dustin/go-humanize", "sizes with units are settings", []string{"internal/app"}},
	{"github.com/alecthomas/kong", "flags are the command's business", []string{"cmd/praetor", "cmd/praetor/internal/node", "internal/completion", "internal/app", "bench/"}},
}

type goPackage struct {
	ImportPath string
	Imports    []string
}

func TestImports(t *testing.T) {
	out, err := exec.Command("go", "list", "-json=ImportPath,Imports", module+"...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	seen := 0
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; seen++ {
		var p goPackage
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		checkPackage(t, strings.TrimPrefix(p.ImportPath, module), p.Imports)
	}
	if seen < 10 {
		t.Errorf("go list found %d packages; the test looks at the wrong tree", seen)
	}
}

func checkPackage(t *testing.T, pkg string, imports []string) {
	t.Helper()
	rules, ok := rulesOf(pkg)
	if !ok {
		t.Errorf("package %s is not in the import table", pkg)
		return
	}
	for _, imp := range imports {
		if ours, ok := strings.CutPrefix(imp, module); ok && ours != "api" && ours != "internal/hash" && !listed(rules, ours) {
			t.Errorf("package %s may not import %s", pkg, ours)
		}
		for _, a := range alone {
			if (imp == a.library || strings.HasPrefix(imp, a.library+"/") || strings.HasPrefix(imp, a.library+"-")) && !listed(a.packages, pkg) {
				t.Errorf("package %s may not import %s: %s", pkg, imp, a.reason)
			}
		}
	}
}

func rulesOf(pkg string) ([]string, bool) {
	if rules, ok := may[pkg]; ok {
		return rules, true
	}
	for prefix, rules := range may {
		if strings.HasSuffix(prefix, "/") && strings.HasPrefix(pkg, prefix) {
			return rules, true
		}
	}
	return nil, false
}

func listed(rules []string, pkg string) bool {
	return slices.ContainsFunc(rules, func(r string) bool {
		return r == pkg || (strings.HasSuffix(r, "/") && strings.HasPrefix(pkg, r))
	})
}
