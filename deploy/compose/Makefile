ROOT := $(abspath ../..)
export CLOUDLICENSES_BIN ?= $(ROOT)/bin/cloudlicenses

.PHONY: check lint test

check: lint test

lint:
	shfmt --diff --indent 2 make-keys.sh
	shellcheck make-keys.sh
	REGION=us-east DOMAIN=example.com "$$($(ROOT)/.ci/tool docker-compose)" --profile jobs config --quiet

test:
	COMPOSE="$$($(ROOT)/.ci/tool docker-compose)" node --test --test-reporter spec compose.test.mjs
