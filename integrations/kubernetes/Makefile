ROOT := $(abspath ../..)
export CLOUDLICENSES_BIN ?= $(ROOT)/bin/cloudlicenses

# One set of flags for every step, so that Kubernetes' libraries are compiled once, and quickly. The
# others are compiled for the server already, as long as both go.mod files name the same versions.
export GOWORK := off
export GOFLAGS += $(foreach from,k8s.io sigs.k8s.io github.com/google/gnostic-models,'-gcflags=$(from)/...=-N -l -dwarf=false') '-ldflags=-s -w'
export GOGC := 400

# $(call render,CHART,NAMESPACE,FLAGS)
render = echo '\# Made of charts/$1 by `make generate`.' && \
	"$$($(ROOT)/.ci/tool helm)" template $1 charts/$1 --namespace $2 --kube-version 1.34.3 $3

.PHONY: check lint test programs generate rendered

check: lint test

# golangci-lint includes gofmt and vet.
lint: rendered
	diff -ru manifests build/manifests || { echo "run: make generate"; exit 1; }
	"$$($(ROOT)/.ci/tool helm)" lint --quiet --strict --kube-version 1.34.3 charts/cloudlicenses-operator
	"$$($(ROOT)/.ci/tool helm)" lint --quiet --strict --kube-version 1.34.3 charts/cloudlicenses --set domain=example.com
	"$$($(ROOT)/.ci/tool golangci-lint)" run --allow-parallel-runners ./...
	go fix -diff ./...

programs:
	go build -o build/ ./cmd/...

# The tests mostly wait, so more of them run at once than there are processors.
test: programs
	go test -vet=off -count=1 -parallel=8 -timeout=20m $(TESTFLAGS) ./...

rendered:
	@mkdir -p build/manifests
	($(call render,cloudlicenses-operator,cloudlicenses-system)) >build/manifests/operator.yaml
	($(call render,cloudlicenses,cloudlicenses,--set domain=licenses.example.com --set region=eu-central)) >build/manifests/cluster.yaml

generate: rendered
	cp build/manifests/*.yaml manifests/
