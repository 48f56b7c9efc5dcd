//! Borrowed seats, with tokens that the tests sign.

use std::time::{SystemTime, UNIX_EPOCH};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{Ed25519KeyPair, KeyPair};

use super::*;
use crate::borrow_file::{BorrowFile, BorrowFiles, Record};
use crate::{BorrowedSeat, Result};

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(24 * 3600);
const SERVER: u8 = 1;
const FORGER: u8 = 2;

fn key_pair(signer: u8) -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[signer; 32]).unwrap()
}

fn public_key(signer: u8) -> String {
    URL_SAFE_NO_PAD.encode(key_pair(signer).public_key())
}

/// Signs a day's borrowing of lease-1, with some claims changed.
fn token(signer: u8, changes: Value) -> String {
    let now = UNIX_EPOCH.elapsed().unwrap().as_secs();
    let mut claims = json!({
        "jti": "lease-1", "sub": "alice", "iss": "http://acme.localhost", "prd": "cad", "cnt": 1,
        "iat": now, "exp": now + DAY.as_secs(), "fpr": "mine", "brw": true,
    });
    claims.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    let parts = [json!({ "alg": "EdDSA", "kid": "k1" }), claims];
    let text = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    format!("{text}.{}", URL_SAFE_NO_PAD.encode(key_pair(signer).sign(text.as_bytes())))
}

fn lent(id: &str, fingerprint: &str) -> (u16, Value) {
    let mut grant = grant(id);
    grant["token"] = token(SERVER, json!({ "jti": id, "fpr": fingerprint })).into();
    (201, grant)
}

fn keys() -> (u16, Value) {
    let key = json!({ "kty": "OKP", "crv": "Ed25519", "kid": "k1", "x": public_key(SERVER) });
    (200, json!({ "keys": [key] }))
}

/// A machine that has borrowed lease-1 for a day.
struct Laptop {
    server: Server,
    settings: Builder,
    client: Client,
    seat: BorrowedSeat,
    file: BorrowFile,
    _folder: Folder,
}

impl Laptop {
    fn new(further_requests: usize) -> Self {
        let folder = Folder(env::temp_dir().join(random::uuid()));
        let (server, settings) = Server::listen(2 + further_requests);
        // Quicker to hash than the tests' executable.
        let settings = settings.lease_dir(&folder.0).application("Cargo.toml").fingerprint("mine");
        let client = settings.clone().build().unwrap();
        server.will_reply([lent("lease-1", "mine"), keys()]);
        let seat = client.borrow("alice", DAY).unwrap();
        assert_eq!(server.seen(), ["checkout", "/.well-known/jwks.json"]);
        let file = client.0.borrowed.of("cad").unwrap();
        Self { server, settings, client, seat, file, _folder: folder }
    }

    fn plant(&self, token: String, signer: u8) {
        let record = Record { token, public_key: public_key(signer), ..Record::void("lease-1") };
        self.file.put(|_| true, &record).unwrap();
    }
}

#[track_caller]
fn assert_rejected<T: std::fmt::Debug>(result: Result<T>, cause: &str) {
    assert!(matches!(&result, Err(Error::NotBorrowed(why)) if why.contains(cause)), "{result:?}");
}

#[test]
fn a_clock_that_is_set_back_gains_nothing() {
    let (laptop, start) = (Laptop::new(0), SystemTime::now());
    let left = |now| laptop.client.prove("cad", now).map(|(_, left)| left);
    assert_rejected(left(start - 120 * MINUTE), "clock");
    let at_noon = left(start + DAY / 2).unwrap();
    assert!(DAY / 2 - MINUTE < at_noon && at_noon <= DAY / 2);
    assert_eq!(left(start + DAY / 2 - 59 * MINUTE).unwrap(), at_noon);
    assert_rejected(left(start + DAY / 2 - 61 * MINUTE), "set back");
    assert_rejected(laptop.settings.clone().build().unwrap().borrowed(None), "set back");
    assert_eq!(laptop.seat.remaining(), Duration::ZERO);

    assert_rejected(left(start + DAY), "expired");
    assert_rejected(left(start + DAY - 10 * MINUTE), "expired");
}

#[test]
fn a_file_that_was_tampered_with_proves_nothing() {
    let laptop = Laptop::new(0);
    #[cfg(unix)]
    assert_eq!(
        std::os::unix::fs::MetadataExt::mode(&laptop.file.0.metadata().unwrap()) & 0o777,
        0o600
    );
    for (signer, changes, cause) in [
        (FORGER, json!({}), "signature"),
        (SERVER, json!({ "brw": false }), "not that of a borrowed seat"),
        (SERVER, json!({ "prd": "cam" }), "another product"),
        (SERVER, json!({ "jti": "lease-2" }), "or lease"),
        (SERVER, json!({ "iss": "http://other.localhost" }), "another issuer"),
        (SERVER, json!({ "fpr": "theirs" }), "another fingerprint"),
        (SERVER, json!({ "exp": 1 }), "expired"),
    ] {
        laptop.plant(token(signer, changes), SERVER);
        assert_rejected(laptop.client.borrowed("cad"), cause);
    }
    fs::write(&laptop.file.0, "{\"lease_id\":").unwrap();
    assert_rejected(laptop.client.borrowed("cad"), "none of");
}

#[test]
fn pinned_keys_win_over_the_saved_one() {
    let laptop = Laptop::new(0);
    let pinned =
        laptop.settings.clone().pinned_keys([("k1", &*public_key(SERVER))]).build().unwrap();
    assert_eq!(pinned.borrowed(None).unwrap().id(), "lease-1");
    assert!(pinned.verifier().verify(&token(SERVER, json!({}))).unwrap().borrowed);
    laptop.plant(token(FORGER, json!({})), FORGER);
    assert_rejected(pinned.borrowed(None), "signature");
    assert!(matches!(laptop.settings.clone().pinned_keys([]).build(), Err(Error::Config(_))));
}

#[test]
fn machines_that_share_a_home_folder_have_a_file_each() {
    let path =
        |machine| BorrowFiles::new(Some("home".as_ref()), "acme", machine).of("cad").unwrap().0;
    assert_ne!(path("laptop"), path("desktop"));
}

#[test]
fn a_seat_of_another_fingerprint_is_returned_before_the_next_is_borrowed() {
    let laptop = Laptop::new(3);
    let updated = laptop.settings.clone().fingerprint("new").build().unwrap();
    assert_rejected(updated.borrowed(None), "another fingerprint");
    laptop.server.will_reply([(200, receipt()), lent("lease-2", "new"), keys()]);
    assert_eq!(updated.borrow("alice", DAY).unwrap().id(), "lease-2");
    assert_eq!(laptop.server.seen()[..2], ["return", "checkout"]);
    // The handle of the first seat has no say about the second.
    laptop.seat.give_back().unwrap();
    assert_eq!(updated.borrowed(None).unwrap().id(), "lease-2");
}

#[test]
fn a_seat_that_has_ended_is_borrowed_anew() {
    let laptop = Laptop::new(2);
    laptop.server.will_reply([(410, json!({ "code": "lease_expired" })), lent("lease-2", "mine")]);
    assert_eq!(laptop.client.borrow("alice", DAY).unwrap().id(), "lease-2");
    assert_eq!(laptop.server.seen(), ["heartbeat", "checkout"]);
    assert_eq!(laptop.seat.remaining(), Duration::ZERO);
}

#[test]
fn the_proof_is_gone_before_a_return_arrives() {
    let returns: [fn(&Client, &BorrowedSeat) -> Result<()>; 2] =
        [|_, seat| seat.give_back(), |client, seat| client.give_back(seat.id())];
    for give_back in returns {
        let Laptop { server, client, seat, file, .. } = &Laptop::new(1);
        thread::scope(|scope| {
            let returning = scope.spawn(|| give_back(client, seat));
            server.paths.recv_timeout(PATIENCE).unwrap();
            assert_eq!(file.read().unwrap().token, "");
            server.will_reply([(200, receipt())]);
            returning.join().unwrap().unwrap();
        });
        assert_rejected(seat.extend(DAY), "none of");
    }
}

#[test]
fn what_cannot_be_borrowed_is_not_asked_for() {
    let Laptop { client, .. } = &Laptop::new(0);
    for (wait, duration) in
        [(MINUTE, DAY), (Duration::ZERO, MINUTE / 2), (Duration::ZERO, 31 * DAY)]
    {
        let refused = client.borrow(Checkout::new("alice").wait(wait), duration);
        assert!(matches!(refused, Err(Error::Config(_))), "{refused:?}");
    }
    let refused = client.borrow(Checkout::new("alice").fallbacks(["cam"]), DAY);
    assert!(matches!(refused, Err(Error::Config(_))), "{refused:?}");
}
