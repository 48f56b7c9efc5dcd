# The targets that every client has (../conformance/README.md).

# One folder and one profile for everything, so that the dependencies are compiled once.
export CARGO_TARGET_DIR ?= $(HOME)/.cache/cloudlicenses/rust

CRATE := cloudlicenses-$(shell sed -n 's/^version = "\(.*\)"/\1/p' Cargo.toml).crate

.PHONY: check driver package

check:
	cargo fmt --all --check
	cargo clippy --locked --quiet --workspace --all-targets -- -D warnings
	cargo test --locked --quiet

driver:
	cargo build --locked --quiet --workspace
	mkdir -p build
	install $(CARGO_TARGET_DIR)/debug/driver $(CARGO_TARGET_DIR)/debug/driver-async build

# The README's and the guide's commands build what is packed.
package:
	cargo package --locked --quiet --no-verify --allow-dirty
	mkdir -p ../../dist
	cp $(CARGO_TARGET_DIR)/package/$(CRATE) ../../dist
