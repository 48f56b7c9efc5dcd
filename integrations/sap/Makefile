# Needs Node 26. The contract tests start $CLOUDLICENSES_BIN, or ../../bin/cloudlicenses.

BIN := node_modules/.bin
NPM := node_modules/.package-lock.json

.PHONY: check lint test format package
.DELETE_ON_ERROR:

check: lint test

lint: $(NPM) build/dictionary.done
	$(BIN)/abaplint
	$(BIN)/prettier --check .
	$(BIN)/oxlint --deny-warnings

test: build/js/index.mjs
	node build/js/index.mjs
	node --test --test-concurrency=1 --test-timeout=300000 --test-reporter=spec test/*.test.mjs

format: $(NPM) build/dictionary.done
	$(BIN)/abaplint --fix
	$(BIN)/prettier --write --log-level warn .

# What abapGit imports as an offline repository.
package:
	mkdir -p build
	git archive --format=zip --output=build/cloudlicenses-sap.zip HEAD .abapgit.xml src

$(NPM): package.json package-lock.json
	npm ci --ignore-scripts --no-audit --no-fund

build/dictionary.done: test/dictionary.mjs
	rm -rf build/dictionary
	node $<
	touch $@

# The transpiler lacks one statement. It becomes a mark, which the tests' BAPI asks for.
build/js/index.mjs: $(NPM) build/dictionary.done abap_transpile.json $(wildcard src/* test/standard/*)
	rm -rf build/src build/js
	cp -r src build/src
	sed "s/SET UPDATE TASK LOCAL\./WRITE '@KERNEL abap.localUpdate = true;'./" src/zcl_cloudlic_billing.clas.abap \
		>build/src/zcl_cloudlic_billing.clas.abap
	$(BIN)/abap_transpile
