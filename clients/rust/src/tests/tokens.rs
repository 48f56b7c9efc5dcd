//! Tokens that the tests sign.

use std::time::UNIX_EPOCH;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{Ed25519KeyPair, KeyPair};
use serde_json::{Value, json};

pub const SERVER: u8 = 1;
pub const FORGER: u8 = 2;
pub const AGENT: u8 = 3;

fn key_pair(signer: u8) -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[signer; 32]).unwrap()
}

pub fn public_key(signer: u8) -> String {
    URL_SAFE_NO_PAD.encode(key_pair(signer).public_key())
}

/// Signs a day's borrowing of lease-1, with some claims changed. The signer is its own root.
pub fn token(signer: u8, changes: Value) -> String {
    agent_token(signer, Value::Null, changes)
}

/// Is `token`, with `certificates` in its header.
pub fn agent_token(signer: u8, certificates: Value, changes: Value) -> String {
    let now = UNIX_EPOCH.elapsed().unwrap().as_secs();
    let mut claims = json!({
        "jti": "lease-1", "sub": "alice", "iss": "http://acme.localhost", "prd": "cad", "cnt": 1,
        "iat": now, "exp": now + 24 * 3600, "fpr": "mine", "brw": true, "vnd": "vector",
    });
    claims.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    let key = public_key(signer);
    let root = [URL_SAFE_NO_PAD
        .encode(key_pair(signer).sign(format!("cloudlicenses signing key {key}").as_bytes()))];
    let header = json!({
        "alg": "EdDSA", "typ": "JWT", "kid": "k1", "pub": key, "root": root, "crt": certificates,
    });
    let parts = [header, claims];
    let text = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    format!("{text}.{}", URL_SAFE_NO_PAD.encode(key_pair(signer).sign(text.as_bytes())))
}
