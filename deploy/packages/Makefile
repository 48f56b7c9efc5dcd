SHELL := bash
.SHELLFLAGS := -euo pipefail -c

ARCHES ?= amd64 arm64
DIST   ?= ../../dist
ENGINE ?= docker
IMAGE  ?= cloudlicenses
ARCH   ?= $(shell go env GOARCH)
NATIVE := $(patsubst x86_64,amd64,$(patsubst aarch64,arm64,$(shell uname -m)))
# Buildah runs no image.
RUNS   := $(and $(filter $(NATIVE),$(ARCH)),$(filter-out buildah,$(notdir $(lastword $(ENGINE)))))

SCRIPTS := pack notices version scripts/* test/*

.PHONY: package image check lint test host

package:
	./pack packages $(DIST) $(ARCHES)

image:
	./pack image $(ARCH)
	$(ENGINE) build --platform linux/$(ARCH) --file Containerfile --tag $(IMAGE) build/image
	$(if $(RUNS),$(ENGINE) run --rm --pull never --network none $(IMAGE) version,@echo 'Not tried: $(ENGINE) run --rm $(IMAGE) version')

check: lint test host

lint:
	shfmt --diff --indent 2 $(SCRIPTS)
	shellcheck --external-sources $(SCRIPTS)

test:
	test/versions
	VERSION=v1.0.0-rc.1 ./pack packages build/old $(ARCH)
	VERSION=v1.0.0 ./pack packages build/new $(ARCH)
	VERSION=v1.0.0 ./pack image $(ARCH)
	test/contents $(ARCH)
	test/install $(ARCH)

host:
	./pack packages build/host $(ARCH)
	test/host
