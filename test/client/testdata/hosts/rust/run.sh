# shellcheck shell=bash
# The crate beside the newest ureq, reqwest and rustls, with the line that its page gives.
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$HOME/.cache/cloudlicenses/rust} CARGO_PROFILE_DEV_DEBUG=false CARGO_INCREMENTAL=0
tar -xzf "$ROOT/dist/cloudlicenses-$VERSION.crate"
cargo init -q --name host --vcs none
cargo add -q rustls@0.23 ureq
cargo add -q reqwest --features blocking
cargo add -q cloudlicenses --path "cloudlicenses-$VERSION" --no-default-features
grep -qF "$(grep -F install_default src/main.rs | sed 's/^ *//')" "$ROOT/clients/rust/README.md"
SSL_CERT_FILE=$CA_FILE cargo run -q
