# Needs Node 26, JDK 25 and Maven. The contract tests start $CLOUDLICENSES_BIN, or ../../bin/cloudlicenses.

BIN   := node_modules/.bin
NPM   := node_modules/.package-lock.json
TOOLS := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/cloudlicenses/salesforce/$(shell sha256sum tools.sha256 | cut -c -12)
# These JVMs run for seconds: the optimizing compiler would only cost time.
QUICK := -XX:TieredStopAtLevel=1 -XX:+UseSerialGC

.PHONY: check lint test format

check: lint test

lint: $(NPM) $(TOOLS)/verified
	$(BIN)/prettier --check .
	$(BIN)/oxlint --deny-warnings
	java $(QUICK) -cp '$(TOOLS)/*' io.github.apexdevtools.apexls.CheckForIssues --nocache --detail warnings

test: $(NPM)
	$(BIN)/sfdx-lwc-jest -- --runInBand
	node --test --test-concurrency=1 --test-timeout=300000 --test-reporter=spec test/*.test.mjs

format: $(NPM)
	$(BIN)/prettier --write --log-level warn .

$(NPM): package.json package-lock.json
	npm ci --ignore-scripts --no-audit --no-fund

$(TOOLS)/verified:
	MAVEN_OPTS="$(QUICK) $$MAVEN_OPTS" mvn --batch-mode --quiet --file tools.xml dependency:copy-dependencies \
		-DoutputDirectory=$(TOOLS) -DmarkersDirectory=$(TOOLS)
	cd $(TOOLS) && sha256sum --check --quiet $(CURDIR)/tools.sha256
	touch $@
