//! Borrowed seats, with tokens that the tests sign.

use std::time::SystemTime;

use super::tokens::{FORGER, SERVER, public_key, token};
use super::*;
use crate::borrow_file::{BorrowFile, BorrowFiles, Record};
use crate::date::unix;
use crate::{BorrowedSeat, Result, machine};

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(24 * 3600);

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
    folder: Folder,
}

impl Laptop {
    fn new(further_requests: usize) -> Self {
        let folder = Folder::new();
        let (server, settings) = Server::listen(2 + further_requests);
        // Quicker to hash than the tests' executable.
        let settings = settings.lease_dir(&folder.0).application("Cargo.toml").fingerprint("mine");
        let client = settings.clone().build().unwrap();
        server.will_reply([lent("lease-1", "mine"), keys()]);
        let seat = client.borrow("alice", DAY).unwrap();
        assert_eq!(server.seen(), ["checkout", "/.well-known/jwks.json"]);
        let file = client.0.prover.files.of("cad").unwrap();
        Self { server, settings, client, seat, file, folder }
    }

    fn plant(&self, token: String, signer: u8) {
        let keys = [("k1".into(), public_key(signer))].into();
        self.file.write(&Record { token, keys, ..self.file.read().unwrap() }).unwrap();
    }
}

#[track_caller]
fn assert_rejected<T: std::fmt::Debug>(result: Result<T>, cause: &str) {
    assert!(matches!(&result, Err(Error::NotBorrowed(why)) if why.contains(cause)), "{result:?}");
}

#[test]
fn a_clock_that_is_set_back_gains_nothing() {
    let (laptop, start) = (Laptop::new(0), SystemTime::now());
    let left = |now| laptop.client.0.prover.prove("cad", now).map(|proved| proved.left);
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
        std::os::unix::fs::MetadataExt::mode(&laptop.file.path.metadata().unwrap()) & 0o777,
        0o600
    );
    for (signer, changes, cause) in [
        (FORGER, json!({}), "signature"),
        (SERVER, json!({ "brw": false }), "not that of a borrowed seat"),
        (SERVER, json!({ "prd": "cam" }), "another product"),
        (SERVER, json!({ "jti": "lease-2" }), "or lease"),
        (SERVER, json!({ "iss": "http://other.localhost" }), "another issuer"),
        (SERVER, json!({ "fpr": "theirs" }), "another fingerprint"),
        (SERVER, json!({ "mch": "theirs" }), "another machine"),
        (SERVER, json!({ "exp": 1 }), "expired"),
    ] {
        laptop.plant(token(signer, changes), SERVER);
        assert_rejected(laptop.client.borrowed("cad"), cause);
    }
    fs::write(&laptop.file.path, "{\"lease_id\":").unwrap();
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
        |machine| BorrowFiles::new(Some("home".into()), "acme", machine).of("cad").unwrap().path;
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
fn the_id_of_a_lease_of_a_borrowed_seat_returns_only_that_lease() {
    let Laptop { client, seat, .. } = &Laptop::new(0);
    let lease = client.checkout("alice").unwrap();
    client.give_back(&lease.id()).unwrap();
    assert!(lease.borrowed() && !lease.is_held() && lease.loss().is_none());
    assert!(seat.remaining() > DAY - MINUTE);
    assert!(client.checkout("alice").unwrap().borrowed());
}

#[test]
fn a_lease_of_a_borrowed_seat_is_lost_when_that_expires() {
    let laptop = Laptop::new(0);
    let lease = laptop.client.checkout("alice").unwrap();
    let (tell, told) = mpsc::channel();
    lease.on_lost(move |why| tell.send(why).unwrap());
    laptop.plant(token(SERVER, json!({ "exp": unix(SystemTime::now()) + 1 })), SERVER);
    assert_rejected(Err::<(), _>(told.recv_timeout(PATIENCE).unwrap()), "expired");
}

#[test]
#[cfg(unix)]
fn a_lease_outlasts_an_unreadable_file_but_not_a_missing_one() {
    let Laptop { client, file, folder, .. } = &Laptop::new(0);
    let lease = client.checkout("alice").unwrap();
    let (tell, told) = mpsc::channel();
    lease.on_lost(move |why| tell.send(why).unwrap());
    // A link to a folder can't be read, even by root.
    let link = folder.0.join("link");
    std::os::unix::fs::symlink(&folder.0, &link).unwrap();
    fs::rename(link, &file.path).unwrap();
    assert_rejected(client.borrowed("cad"), "cannot be read");
    assert!(told.recv_timeout(Duration::from_secs(2)).is_err());
    fs::remove_file(&file.path).unwrap();
    assert_rejected(Err::<(), _>(told.recv_timeout(PATIENCE).unwrap()), "none of");
}

/// Replaces a laptop's files by one with the name and content that the first release gave it.
fn downgrade(laptop: &Laptop, lease_id: &str, token: &str, request: &str) -> PathBuf {
    laptop.file.remove(|_| true).unwrap();
    let owner = format!("rust\nacme.localhost\n{}\ncad", machine::id());
    let sum = ring::digest::digest(&ring::digest::SHA256, owner.as_bytes());
    let dir = laptop.folder.0.join("borrowed");
    let path = dir.join(machine::hex(&sum.as_ref()[..16]) + ".json");
    let (key, seen) = (public_key(SERVER), unix(SystemTime::now() + 30 * MINUTE));
    let text = format!(
        r#"{{"lease_id":"{lease_id}","token":"{token}","public_key":"{key}","seen":{seen},"request":{request:?},"key":"job-1"}}"#
    );
    fs::create_dir(dir).and_then(|()| fs::write(&path, text)).unwrap();
    path
}

#[test]
fn a_file_of_the_first_release_counts_until_the_next_change() {
    let laptop = Laptop::new(1);
    let released = downgrade(&laptop, "lease-1", &token(SERVER, json!({})), "");
    let seat = laptop.client.borrowed(None).unwrap();
    assert!((DAY - 31 * MINUTE..=DAY - 30 * MINUTE).contains(&seat.remaining()));
    assert!(laptop.client.checkout("alice").unwrap().borrowed());

    let mut beat = lent("lease-1", "mine").1;
    (beat["shortened"], beat["license_ends_at"]) = (true.into(), "2030-02-01T00:00:00Z".into());
    laptop.server.will_reply([(200, beat.clone())]);
    seat.extend(DAY).unwrap();
    assert!(!released.exists());
    let saved: Value = serde_json::from_slice(&fs::read(&laptop.file.path).unwrap()).unwrap();
    let want = json!({
        "product_id": "cad", "lease_id": "lease-1", "expires_at": "2030-01-01T00:05:00Z",
        "token": beat["token"], "keys": { "k1": public_key(SERVER) },
        "shortened": true, "end": { "license_ends_at": "2030-02-01T00:00:00Z" },
    });
    assert_eq!(saved, want);
    let ends = laptop.client.checkout("alice").unwrap().license_ends_at();
    assert_eq!(ends, crate::date::rfc3339("2030-02-01T00:00:00Z"));
}

#[test]
fn what_the_first_release_left_unfinished_is_returned() {
    for (lease_id, request, calls) in
        [("lease-1", "", &["return"][..]), ("", r#"{"user":"alice"}"#, &["checkout", "return"])]
    {
        let laptop = Laptop::new(calls.len());
        let released = downgrade(&laptop, lease_id, "", request);
        laptop.server.will_reply(
            [lent("lease-1", "mine"), (200, receipt())].into_iter().skip(2 - calls.len()),
        );
        laptop.client.give_back_borrowed(None).unwrap();
        assert_eq!(laptop.server.seen(), calls);
        assert!(!released.exists() && !laptop.file.path.exists());
    }
}

#[test]
fn with_a_root_key_the_verifier_needs_no_server() {
    let settings = builder("http://acme.localhost:1").application("Cargo.toml");
    let settings = settings.root_key(public_key(SERVER)).vendor_id("vector");
    let client = settings.clone().build().unwrap();
    let long = json!({ "ver": "8.1", "padding": "x".repeat(40 << 10) });
    let claims = client.verifier().verify(&token(SERVER, long)).unwrap();
    assert_eq!((&*claims.vendor_id, &*claims.version), ("vector", "8.1"));
    assert!(matches!(client.verifier().verify(&token(FORGER, json!({}))), Err(Error::Token(_))));
    let pinned = settings.pinned_keys([("k1", &*public_key(FORGER))]).build().unwrap();
    assert!(matches!(pinned.verifier().verify(&token(FORGER, json!({}))), Err(Error::Token(_))));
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
    for request in [Checkout::new("alice").fallbacks(["cam"]), Checkout::new("alice").with("cam")] {
        let refused = client.borrow(request, DAY);
        assert!(matches!(refused, Err(Error::Config(_))), "{refused:?}");
    }
}
