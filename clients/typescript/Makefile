SOURCES := $(wildcard src/*.ts test/*.ts conformance/*.ts)
DIST := ../../dist

.PHONY: check driver package

check: build/.compiled
	node_modules/.bin/oxlint --deny-warnings
	node --test --test-concurrency=1 --test-timeout=120000 --test-reporter=spec build/test/*.test.js

driver: build/driver

package: build/.compiled
	mkdir -p $(DIST)
	npm pack --silent --pack-destination $(DIST)

node_modules/.package-lock.json: package.json package-lock.json
	npm ci --no-audit --no-fund

# One run of the compiler checks the types and serves all targets.
build/.compiled: node_modules/.package-lock.json tsconfig.json $(SOURCES)
	rm -rf build/src build/test build/conformance
	node_modules/.bin/tsc
	touch $@

build/driver: build/.compiled
	printf '#!/bin/sh\nexec node "$$(dirname "$$0")/conformance/driver.js"\n' > $@
	chmod +x $@
