# praetor — run `make` for the list of targets.

SHELL := /bin/bash
GO ?= go
# raft reports its metrics through hashicorp/go-metrics with this tag; without
# it, it would pull in a second, older metrics library for the same purpose.
# With -trimpath everywhere, the tests use the packages that the build has compiled.
export GOFLAGS := -tags=hashicorpmetrics -trimpath $(GOFLAGS)
export CGO_ENABLED ?= 0

# The next release, and what a build between releases is called.
RELEASE := v0.1.0
VERSION ?= $(RELEASE)-dev$(shell git describe --always --dirty --exclude='*' 2>/dev/null | sed 's/^/+/')
STATICCHECK_VERSION := v0.8.2
DEADCODE_VERSION := v0.54.0
GOVULNCHECK_VERSION := v1.11.0
TOOLS := $(CURDIR)/.tools
# LightGBM with its large models, and the libraries that praetor is held against.
LIGHTGBM := $(TOOLS)/lightgbm
PEERS := $(TOOLS)/peers
# More flags of praetor-bench learners, such as --sections=cost --rounds=9.
LEARNERS ?=
# Of `make coming-from`: what people come from.
RECIPES := $(TOOLS)/coming-from
# Of `make policies`: more flags, such as --worlds=shop,bare --seeds=3.
POLICIES ?=
# Of `make bench`: where the runs are added to, and runs of another build to compare them with.
RUNS ?= .bench/runs.jsonl
STORED ?=
# Not from the environment, where DATA often names something else: `make clean` removes it.
DATA := ./data
# Of `make chaos`: how many rounds in all, and where they are recorded.
ROUNDS ?= 300
# Of `make rolling`: the commit to upgrade from.
PREVIOUS ?=
CHAOS ?= .chaos
# The packages with goroutines. Those below have them only in tests called Concurrent.
CONCURRENT := ./actors/... ./cluster/... ./httpapi/... ./snapshot/... ./internal/app/... ./internal/engine/... ./internal/machine/... ./internal/history/... \
  ./internal/summaries/... ./internal/decisionlog/... ./internal/endpoint/... ./internal/mlclient/... ./internal/warehouse/postgres/... ./internal/part/...
SHARED := ./internal/learn/... ./internal/evidence/... ./internal/experiment/... ./internal/monitor/...
# Most tests wait for elections and disks, so more of them run at a time than there are cores.
TEST = $(GO) test -timeout 30m -p 3 -parallel 4
FUZZTIME ?= 10s
FUZZ ?= $(shell grep -r --include='*_test.go' --exclude-dir=node_modules --exclude-dir=.venv '^func Fuzz' * | sed -E 's|/[^/]*:func ([A-Za-z0-9_]+).*|:\1|')
# Of `make vulncheck`: the database, or a directory with its OSV files.
VULNDB ?= https://vuln.go.dev

.DEFAULT_GOAL := help
.PHONY: help build run cluster demo coming-from test race fuzz fuzz-list lint release bench bench-quick peers rolling chaos chaos-brief parity adaptive regret policies learners mlworker clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  %-9s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build bin/praetor
	$(GO) build -ldflags "-s -w -X main.version=$(VERSION)" -o bin/praetor ./cmd/praetor

run: build ## build and start a one-node engine on loopback with a demo tenant and its key
	./bin/praetor serve --dev --shop --data $(DATA)

cluster: build ## start three nodes of one cluster on this machine
	./deploy/local-cluster.sh .cluster

demo: build ## play the demo: a simulated market, learned through the public API
	./bin/praetor demo

test: ## run the Go tests (.ci/run has all checks)
	$(TEST) ./...

.PHONY: browser-test
browser-test: build ## open the console in Chromium: every page and action, as every role, by keyboard (PICTURES=docs/console: also make the pictures)
	@.ci/browser

race: ## run the tests of the concurrent packages under the race detector
	CGO_ENABLED=1 $(TEST) -race $(CONCURRENT)
	CGO_ENABLED=1 $(TEST) -race -run Concurrent $(SHARED)

fuzz: ## run every fuzz test for FUZZTIME (10s) each, or those in FUZZ (PACKAGE:NAME ...)
	@set -e; for t in $(FUZZ); do \
	  echo "$$t"; $(GO) test -run '^$$' -fuzz "^$${t#*:}$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 20x "./$${t%:*}"; \
	done

fuzz-list: ## list the fuzz tests, as FUZZ takes them
	@printf '%s\n' $(FUZZ)

lint: $(TOOLS)/staticcheck $(TOOLS)/deadcode ## gofmt, go vet, staticcheck, functions that nothing calls
	@unformatted=$$(gofmt -l $$(git ls-files '*.go')); if [ -n "$$unformatted" ]; then echo "not gofmt-ed:"; echo "$$unformatted"; exit 1; fi
	$(GO) vet ./...
	$(TOOLS)/staticcheck ./...
	@dead=$$($(TOOLS)/deadcode -tags hashicorpmetrics -test ./...) || exit 1; if [ -n "$$dead" ]; then echo "$$dead"; exit 1; fi

.PHONY: vulncheck
vulncheck: $(TOOLS)/govulncheck ## look for known vulnerabilities in what the code calls; needs the internet, or VULNDB=file:///DIR
	$(TOOLS)/govulncheck -db $(VULNDB) -tags hashicorpmetrics ./...

$(TOOLS)/govulncheck:
	GOBIN=$(TOOLS) GOFLAGS= $(GO) install golang.org/x/vuln/cmd/govulncheck@$(GOVULNCHECK_VERSION)

$(TOOLS)/staticcheck:
	GOBIN=$(TOOLS) GOFLAGS= $(GO) install honnef.co/go/tools/cmd/staticcheck@$(STATICCHECK_VERSION)

release: ## make the release in dist/: binaries for all platforms, container image, bill of materials, checksums
	deploy/release.sh $(RELEASE)

$(TOOLS)/deadcode:
	GOBIN=$(TOOLS) GOFLAGS= $(GO) install golang.org/x/tools/cmd/deadcode@$(DEADCODE_VERSION)

BENCH = $(GO) run ./bench/cmd/praetor-bench
COMPARE = $(if $(STORED),$(BENCH) compare $(STORED) $(RUNS))

bench: ## measure every kind of request on one node and on three, for ten minutes (STORED=FILE: compare with those runs)
	@mkdir -p $(dir $(RUNS))
	$(BENCH) load --duration 4s --save $(RUNS) --plot $(basename $(RUNS)).svg
	$(BENCH) load --duration 4s --save $(RUNS) --nodes 3 --only score,decide-learn,outcomes
	$(COMPARE)

bench-quick: ## the same on one node, for a minute
	@mkdir -p $(dir $(RUNS))
	$(BENCH) load --rounds 3 --duration 800ms --open 3s --save $(RUNS)
	$(COMPARE)

peers: $(PEERS)/.installed ## send the same requests to Vowpal Wabbit, River, scikit-learn and MABWiser
	$(BENCH) peers --python $(PEERS)/bin/python --duration 3s

rolling: build ## restart three nodes one by one under load behind HAProxy: no score may fail (PREVIOUS=commit: upgrade from it, and back)
	@.ci/haproxy
	@if [ -n "$(PREVIOUS)" ]; then rm -rf $(TOOLS)/previous && mkdir -p $(TOOLS)/previous && git archive "$(PREVIOUS)" | tar -x -C $(TOOLS)/previous && \
	  cd $(TOOLS)/previous && $(GO) build -o $(CURDIR)/bin/praetor-previous ./cmd/praetor; fi
	$(GO) run ./bench/cmd/praetor-bench cluster rolling --rounds 1 $(if $(PREVIOUS),--praetor bin/praetor-previous --next bin/praetor)

chaos: $(CHAOS)/praetor ## harm a cluster of real processes for ROUNDS (300) rounds and check every promise (see docs/reliability.md)
	@mkdir -p $(CHAOS)
	$(GO) run ./bench/cmd/praetor-chaos run --rounds $(ROUNDS) --report $(CHAOS)/rounds.jsonl --praetor $(CHAOS)/praetor --dir $(CHAOS); status=$$?; \
	  $(GO) run ./bench/cmd/praetor-chaos report --report $(CHAOS)/rounds.jsonl; exit $$status

.PHONY: $(CHAOS)/praetor
$(CHAOS)/praetor: # a node whose clock the harness can set
	$(GO) build -tags hashicorpmetrics,chaosclock -o $@ ./cmd/praetor

chaos-brief: $(CHAOS)/praetor ## every fault once, shorter: about three minutes
	@mkdir -p $(CHAOS)
	@rm -f $(CHAOS)/brief.jsonl
	$(GO) run ./bench/cmd/praetor-chaos run --rounds 21 --brief --report $(CHAOS)/brief.jsonl --praetor $(CHAOS)/praetor --dir $(CHAOS)

.PHONY: powercut powercut-brief
powercut: build ## start a node from what a power cut leaves after each of its system calls (see docs/reliability.md)
	.ci/powercut

powercut-brief: build ## the same for a sample of the crash points
	.ci/powercut -brief

parity: $(LIGHTGBM)/.made ## compare scores and explanations with LightGBM's on 100 000 random rows
	PRAETOR_LIGHTGBM=$(LIGHTGBM)/large $(GO) test -count=1 -run Large -v ./internal/learn/boosted

learners: $(LIGHTGBM)/.made $(PEERS)/.installed $(PEERS)/latency ## measure the learners next to scikit-learn and LightGBM, into docs/learners.md
	@$(MAKE) --no-print-directory -C mlworker .venv/.installed
	$(GO) run ./bench/cmd/praetor-bench learners --python $(PEERS)/bin/python --models $(LIGHTGBM)/large \
	  --latency $(PEERS)/latency --docs docs/learners.md $(LEARNERS)

adaptive: ## simulate adaptive learning on a truth that drifts, into docs/adaptive-learning.md and its plot
	$(GO) run ./bench/cmd/praetor-bench adaptive --docs docs/adaptive-learning.md --plot docs/adaptive-learning.svg

regret: ## simulate the factorial bandits, and replay the log in PRAETOR_DATASETS, into docs/bandits.md and its plot
	$(GO) run ./bench/cmd/praetor-bench regret --docs docs/bandits.md --plot docs/bandits.svg

policies: $(PEERS)/.installed ## compare policies that choose offers, into docs/contextual-bandit.md and its plot
	$(GO) run ./bench/cmd/praetor-bench policies --python $(PEERS)/bin/python --remote 20000 --docs docs/contextual-bandit.md --plot docs/contextual-bandit.svg $(POLICIES)

coming-from: build $(RECIPES)/.installed ## run the recipes of docs/coming-from.md against a fresh engine
	.ci/coming-from $(RECIPES)/bin/python

# The marks are newer than what they were made from.
$(RECIPES)/.installed: .ci/coming-from.txt
	python3 -m venv $(RECIPES)
	$(RECIPES)/bin/pip install --quiet --disable-pip-version-check -r $<
	@touch $@

$(LIGHTGBM)/.made: internal/learn/boosted/testdata/generate.py
	python3 -m venv $(LIGHTGBM)
	$(LIGHTGBM)/bin/pip install --quiet --disable-pip-version-check lightgbm==4.7.0 numpy==2.4.6 pandas==3.1.1
	$(LIGHTGBM)/bin/python internal/learn/boosted/testdata/generate.py large $(LIGHTGBM)/large
	@touch $@

$(PEERS)/.installed: bench/peers/requirements.txt
	bench/peers/install $(PEERS)

$(PEERS)/latency: internal/learn/boosted/testdata/latency.c $(PEERS)/.installed
	lib=$$($(PEERS)/bin/python -c 'import lightgbm, pathlib; print(pathlib.Path(lightgbm.__file__).parent / "lib")'); \
	  gcc -O2 $< -o $@ -L"$$lib" -l:lib_lightgbm.so -Wl,-rpath,"$$lib"

mlworker: ## make the ML worker's environment and start it (ML_WORKER_PORT, 8000)
	@$(MAKE) --no-print-directory -C mlworker run

clean: ## remove what was built and the data of `run` and `cluster`
	@$(MAKE) --no-print-directory -C mlworker clean
	rm -rf bin dist .tools .bench .cluster $(CHAOS) $(DATA)
