# cloudlicenses: `make help` lists what there is.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := build

GO      ?= go
# Go, with the settings that the tests and the packages use too.
OUR_GO  := . .ci/go-env && $(GO)
BIN     := bin/cloudlicenses
# bench/results is what a benchmark of this very commit leaves.
COMMIT  := $(shell git rev-parse --short=12 HEAD 2>/dev/null || echo unknown)$(if $(shell git status --porcelain -- . ':!bench/results' 2>/dev/null),+dirty)
VERSION ?= $(shell cat VERSION)
BUILD   := github.com/cloudlicenses/cloudlicenses/internal/cli/cmdutil
LDFLAGS := -s -w -X $(BUILD).Version=$(VERSION) -X $(BUILD).Commit=$(COMMIT)
# Every module of the workspace.
MODULES := . clients/go bench/peers
CLIENTS := go python cpp dotnet rust typescript java

WEB       := portal/web
INSTALLED := $(WEB)/node_modules/.installed

SEED     ?= 0
DURATION ?= 3m
FUZZTIME ?= 20s
ARGS     ?=

.PHONY: build compile portal packages run tour check test test-all tools lint race golden fuzz chaos prove upgrade soak bench bench-short bench-peers generate clean help

build: ## build bin/cloudlicenses, portal included
	@$(OUR_GO) run ./portal/pack -check 2>/dev/null || $(MAKE) portal
	@$(MAKE) --no-print-directory compile

# With the portal as it is committed, also where its sources have changed.
# With the default GOGC, the compiler spends a third of its time collecting garbage.
compile: export GOGC ?= 400
compile:
	$(OUR_GO) build -ldflags '$(LDFLAGS)' -o $(BIN) ./cmd/cloudlicenses

$(INSTALLED): $(WEB)/package-lock.json
	@command -v npm >/dev/null || { echo 'npm is missing: the portal is built with Node.js 26 or newer (https://nodejs.org).' >&2; exit 1; }
	cd $(WEB) && npm ci --no-audit --no-fund
	touch $@

portal: $(INSTALLED) ## build the portal into portal/built.zip; commit that once, when the change is finished
	cd $(WEB) && npm run build
	@$(OUR_GO) run ./portal/pack

packages: ## build the packages of server and client libraries into dist/ (CLIENTS, ARCHES: some of them; `make tools` installs the compilers)
	for client in $(CLIENTS); do $(MAKE) -C clients/$$client package WITH_WINDOWS=1; done
	$(MAKE) -C deploy/packages package

run: build ## build, and start a three-node cluster with a live demo on this machine (ARGS: flags of dev)
	$(BIN) dev --live-demo $(ARGS)

tour: build ## a minute with three real processes: 20 seats, the one too many, the leader killed
	docs/tour.sh

check: ## gofmt, vet and `make test`
	.ci/stages format vet test

test: ## all Go tests of server and Go client, real clusters included; needs only Go (LONG=1: with all seeds)
	.ci/stages test
	@echo 'Left to `make test-all`: linters, the race detector, tests that need root or other programs, fault injection,'
	@echo 'upgrades, the portal in a browser, the other clients, Windows under Wine, the integrations, the packages,'
	@echo 'and Docker, Kubernetes and arm64 under emulation.'

test-all: ## `make test` and every other check, on Linux; installs the tools that it needs. Required before a release
	LONG=1 ONLY_CHANGED= .ci/stages test rest

tools: ## install all system packages that `make test-all` uses
	.ci/tools

lint: ## golangci-lint over every module
	.ci/stages lint

race: ## the tests of concurrent code under the race detector
	.ci/stages race

golden: ## rewrite the golden files of the datadriven tests
	.ci/golden

fuzz: ## every fuzz target for FUZZTIME (20s)
	FUZZTIME=$(FUZZTIME) .ci/stages fuzz

chaos: ## faults against real processes: SEED (0: a new one), DURATION
	@$(OUR_GO) run ./test/faults --seed $(SEED) --duration $(DURATION) $(ARGS)

upgrade: ## under load, upgrade a cluster from this tree to a release to come, back, and again
	@$(OUR_GO) run ./test/faults --upgrade $(ARGS)

prove: ## plant each known bug, and demand that the fault harness catches it
	@$(OUR_GO) run ./test/faults --prove $(ARGS)

bench-peers:
	$(OUR_GO) build -C bench/peers -o ../../bin/bench-peers .

bench-short: build bench-peers ## measure the README's table, in about ten minutes (ARGS: flags of bench)
	$(BIN) bench --short $(ARGS)

bench: build bench-peers ## measure the whole performance table into bench/results (ARGS: flags of bench)
	mkdir -p bench/results
	$(BIN) bench --full --out bench/results $(ARGS) | tee bench/results/table.txt

soak: ## chaos for an hour, with a new seed, in a secured cluster whose keys are replaced
	@$(OUR_GO) run ./test/faults --seed $(SEED) --duration 1h --secure $(ARGS)

generate: ## regenerate the codecs of commands and records, the management client, the clients' error codes and the copies of VERSION
	. .ci/go-env && for m in $(MODULES); do (cd $$m && $(GO) generate ./...); done

clean: ## remove what was built; data folders stay
	rm -rf bin dist {clients,integrations,deploy}/*/build test/openapi/build
	rm -rf $(WEB)/dist

help: ## this list
	@grep -hE '^[a-z]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 12
