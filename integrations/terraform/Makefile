VERSION := $(shell cat ../../VERSION)
TFPLUGINDOCS := v0.25.0

ROOT := $(abspath ../..)
SOURCE := terraform.local/cloudlicenses/cloudlicenses
# Terraform and OpenTofu both look here for providers that are in no registry.
PLUGINS ?= $(HOME)/.terraform.d/plugins
TOOLS := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/cloudlicenses/terraform/tfplugindocs-$(TFPLUGINDOCS)
TOFU ?= $(shell $(ROOT)/.ci/tool tofu)
GOLANGCI_LINT ?= $(shell $(ROOT)/.ci/tool golangci-lint)
CLOUDLICENSES_BIN ?= $(ROOT)/bin/cloudlicenses

export GOWORK := off
# One set of flags for every step, so that Terraform's libraries are compiled once, and quickly. The
# others are compiled for the server already, as long as both go.mod files name the same versions.
check lint test generate: export GOFLAGS += '-gcflags=github.com/hashicorp/...=-N -l -dwarf=false'
check lint test generate: export GOGC := 400

.PHONY: install check lint test generate

install:
	go build -buildvcs=false -ldflags '-s -w -X main.version=$(VERSION)' \
		-o '$(PLUGINS)/$(SOURCE)/$(VERSION)/$(shell go env GOOS)_$(shell go env GOARCH)/terraform-provider-cloudlicenses_v$(VERSION)' .

check: lint test

# The repository's configuration includes gofmt and vet. These linters would take minutes to analyze Terraform's libraries.
lint:
	$(GOLANGCI_LINT) run --allow-parallel-runners --disable staticcheck,bodyclose,wastedassign ./...
	go fix -diff ./...
	$(TOFU) fmt -check -diff -recursive examples

test:
	TOFU='$(TOFU)' CLOUDLICENSES_BIN='$(CLOUDLICENSES_BIN)' go test -vet=off -count=1 -timeout 30m $(ARGS) ./...

# tfplugindocs is handed the schema, since it would download Terraform to get it.
generate: $(TOOLS)/tfplugindocs
	rm -rf build/docs && mkdir -p build/docs
	$(MAKE) install PLUGINS='$(CURDIR)/build/docs/plugins'
	cp examples/provider/provider.tf build/docs
	$(TOFU) -chdir=build/docs init -plugin-dir=plugins >/dev/null
	$(TOFU) -chdir=build/docs providers schema -json | sed 's|"$(SOURCE)"|"cloudlicenses"|' >build/docs/schema.json
	$< generate --provider-name cloudlicenses --providers-schema build/docs/schema.json

$(TOOLS)/tfplugindocs:
	GOBIN='$(TOOLS)' go install github.com/hashicorp/terraform-plugin-docs/cmd/tfplugindocs@$(TFPLUGINDOCS)
