SCRIPTS := $(addprefix test/vm/,run disk docker kubernetes arm64 lib.sh machine.sh guest/usr/local/sbin/set-up guest/usr/local/sbin/balancer)

.PHONY: lint

lint:
	cd ../.. && shfmt --diff --indent 2 $(SCRIPTS) && shellcheck --external-sources $(SCRIPTS)
