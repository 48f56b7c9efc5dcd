SHELL := bash
.SHELLFLAGS := -euo pipefail -c

ROOT := $(abspath ../..)
export CLOUDLICENSES_BIN ?= $(ROOT)/bin/cloudlicenses
export GOWORK := off
export GOGC := 400
# Only Grafana's large types go without optimization: the rest is compiled for the server already.
export GOFLAGS += '-gcflags=github.com/grafana/...=-N -l -dwarf=false'

.PHONY: check lint current rules test generate pictures

check: lint test

# The linters that are left out would take minutes to analyze the libraries.
lint: current rules
	! gofmt -l . | grep .
	$$($(ROOT)/.ci/tool golangci-lint) run --allow-parallel-runners --disable staticcheck,bodyclose,wastedassign --config $(ROOT)/.golangci.yml --build-tags pictures ./...
	go fix -diff -tags pictures ./...

current:
	rm -rf build/dashboards && mkdir -p build/dashboards
	go run ./generate build/dashboards
	diff -ru grafana/dashboards build/dashboards || { echo "run 'make generate'"; exit 1; }

rules:
	$$($(ROOT)/.ci/tool promtool) check rules --lint-fatal prometheus/rules/*.yml
	$$($(ROOT)/.ci/tool promtool) test rules prometheus/tests/*.yml

test:
	go test -count=1 -vet=off -timeout 20m $(ARGS) ./test

generate:
	go run ./generate grafana/dashboards

# Needs Chromium, and takes six minutes.
pictures:
	go test -count=1 -vet=off -timeout 20m -tags pictures -run TestPictures ./test
