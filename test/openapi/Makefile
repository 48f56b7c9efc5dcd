# `make check` lints api/openapi.yaml, generates a client of it in four languages, and has each
# check a seat out of a real server, which scim2-tester then tests.
# Needs Go, Node.js 26, Python 3.15, a JDK 25 and Maven.
# Tools and generated code are in build/. The versions are in package.json, python/requirements.txt,
# java/pom.xml and ../../.ci/tool.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:

BIN  ?= ../../bin/cloudlicenses
SPEC ?= ../../api/openapi.yaml
JOBS ?= 2

NPM  := build/node_modules/.bin
VENV := build/venv/bin
UV   := ../../clients/python/build/uv/bin/uv
# These runs are too short for the optimizing compiler to pay, or for the heap to grow step by step.
JVM  := -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms768m
# Nor is Go's optimizer of use. The standard library is compiled for the server already.
GO   := -trimpath '-gcflags=all=-N -l -dwarf=false' -gcflags=std= '-ldflags=-s -w'

export GOWORK := off
export REDOCLY_TELEMETRY := off
export REDOCLY_SUPPRESS_UPDATE_NOTICE := true
export NPM_CONFIG_UPDATE_NOTIFIER := false
export PIP_DISABLE_PIP_VERSION_CHECK := 1
export UV_PYTHON_DOWNLOADS := never
export UV_CACHE_DIR ?= $(HOME)/.cache/cloudlicenses/python

.PHONY: check lint clients clean

check:
	@test -x '$(BIN)' || { echo '$(BIN) is missing: run `make build` in the root folder, or set BIN.' >&2; exit 1; }
	@$(MAKE) --no-print-directory --jobs $(JOBS) --output-sync clients lint
	./run.sh '$(BIN)' build

lint: build/npm.installed
	$(NPM)/redocly lint --config lint/redocly.yaml --format stylish $(SPEC)
	$(NPM)/spectral lint --ruleset lint/spectral.yaml --fail-severity warn $(SPEC)

clients: build/java.built build/go.built build/python.built build/typescript.built

clean:
	rm -rf build

# As a module of its own, the folder is no part of the repository's `./...`.
build/go.mod:
	mkdir -p build
	echo 'module build' >$@

build/npm.installed: package.json package-lock.json | build/go.mod
	cp $^ build
	cd build && npm ci --ignore-scripts --no-audit --no-fund --loglevel error
	touch $@

$(UV):
	$(MAKE) -C ../../clients/python build/uv/bin/uv

build/pip.installed: python/requirements.txt | build/go.mod $(UV)
	$(UV) venv --quiet --clear --python "$$(python3 -c 'import sys; print(sys.executable)')" build/venv
	$(UV) pip install --quiet --python $(VENV)/python --no-deps --requirement $<
	touch $@

build/maven.installed: java/pom.xml | build/go.mod
	rm -rf build/jars
	MAVEN_OPTS="$(JVM) $${MAVEN_OPTS:-}" mvn --batch-mode --quiet --file $< dependency:copy-dependencies
	touch $@

build/java.built: $(SPEC) java/config.yaml java/Check.java build/maven.installed
	rm -rf build/java
	java $(JVM) -Dlog.level=warn -jar build/jars/provided/openapi-generator-cli.jar generate \
	  --config java/config.yaml --input-spec $(SPEC) --output build/java
	javac $(JVM:%=-J%) -encoding UTF-8 -proc:none -classpath 'build/jars/compile/*' -d build/java/classes \
	  java/Check.java $$(find build/java/src/main -name '*.java')
	touch $@

build/go.built: $(SPEC) $(wildcard go/*) | build/go.mod
	rm -rf build/go
	cp -r go build/go
	mkdir build/go/api
	cd build/go && "$$($(abspath ../../.ci/tool) oapi-codegen)" -config config.yaml $(abspath $(SPEC))
	cd build/go && GOGC=400 go build $(GO) -buildvcs=false -o check .
	touch $@

# The generator runs ruff, which it looks for on the PATH. It warns of what it leaves out, and may
# leave out only the PEM and DER bodies of client-cas, whose operations take JSON as well.
build/python.built: $(SPEC) $(wildcard python/*.*) build/pip.installed
	rm -rf build/python
	cp -r python build/python
	PATH="$(abspath $(VENV)):$$PATH" openapi-python-client generate --meta none --config python/config.yaml \
	  --path $(SPEC) --output-path build/python/licenses >build/python/log 2>&1 || { cat build/python/log; exit 1; }
	if grep -E '^(WARNING|ERROR|Unable)' build/python/log | grep -vF 'POST /api/v1/client-cas'; then cat build/python/log; exit 1; fi
	cd build/python && ../venv/bin/mypy --cache-dir /dev/null check.py licenses
	touch $@

build/typescript.built: $(SPEC) $(wildcard typescript/*) build/npm.installed
	rm -rf build/typescript
	cp -r typescript build/typescript
	$(NPM)/openapi-typescript $(SPEC) --output build/typescript/schema.ts
	$(NPM)/tsc --project build/typescript
	touch $@
