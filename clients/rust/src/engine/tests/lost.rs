//! Continuing a lease that was lost.

use std::fs;
use std::time::SystemTime;

use super::*;
use crate::lost::kind_of;
use crate::queue;
use crate::tests::Folder;

/// printf 'cad\nalice' | sha256sum
const ALICE: &str = "a10d19e4f0ec61ca";
/// printf '\n\n' | sha256sum
const PREFIX: &str = "75a11da44c802486";

impl Rig {
    /// Starts a program that keeps its files in `folder`.
    fn within(folder: &Folder) -> Self {
        let mut rig = Self::new(Duration::ZERO);
        rig.engine.file = LeaseFile::new(Some(folder.0.clone()), "", "", "");
        rig
    }

    fn take(&mut self, seat: SeatId, id: &str) -> Arc<View> {
        let mut lease = self.check_out(seat, "alice");
        self.answer("checkout", 201, grant(id));
        ready(&mut lease).unwrap()
    }

    /// Answers the return that precedes a continuing checkout, and returns that checkout.
    fn continues(&mut self, id: &str) -> Trip {
        let trip = self.next("return");
        assert_eq!(body(&trip), json!({ "lease_id": id, "crashed": true }));
        assert!(self.trips.is_empty());
        self.land(&trip, 410, json!({ "code": "lease_expired" }));
        assert_eq!(self.trips.len(), 1);
        let trip = self.next("checkout");
        assert!(key(&trip).starts_with(&format!("replaces:{id}:0:")), "{}", key(&trip));
        trip
    }
}

fn key(trip: &Trip) -> &str {
    trip.request.idempotency_key.as_deref().unwrap()
}

fn put_lost(folder: &Folder, name: &str, age: Duration) {
    fs::create_dir_all(&folder.0).unwrap();
    let file = fs::File::create(folder.0.join(format!("{name}.lost"))).unwrap();
    file.set_modified(SystemTime::now() - age).unwrap();
}

fn with_a_lost_lease() -> Folder {
    let folder = Folder::new();
    put_lost(&folder, &format!("{PREFIX}-{ALICE}-1-lease-1"), HOUR);
    folder
}

/// Returns the count and ID of each lost lease, if it is Alice's.
fn lost(folder: &Folder) -> Vec<String> {
    let names = fs::read_dir(&folder.0).unwrap().map(|entry| entry.unwrap().file_name());
    let short = |name: std::ffi::OsString| {
        Some(name.to_str()?.strip_suffix(".lost")?.replace(&format!("{PREFIX}-{ALICE}-"), ""))
    };
    let mut lost: Vec<_> = names.filter_map(short).collect();
    lost.sort();
    lost
}

#[test]
fn a_lapsed_lease_is_returned_as_crashed_and_continued_by_its_client() {
    let folder = Folder::new();
    let mut rig = Rig::within(&folder);
    rig.take(0, "lease-1");
    rig.outage(HOUR);
    rig.trips.clear();
    drop(rig.ask(|caller| Message::give_back("lease-1".into(), None, caller)));
    assert_eq!(body(&rig.answer("return", 200, receipt()))["crashed"], true);
    assert_eq!(lost(&folder), ["1-lease-1"]);

    drop(rig.check_out(1, "alice"));
    let refused = rig.continues("lease-1");
    rig.land(&refused, 409, json!({ "code": "license_unavailable" }));
    drop(rig.check_out(2, "alice"));
    let granted = rig.continues("lease-1");
    assert_eq!(body(&granted), json!({ "product_id": "cad", "user": "alice" }));
    assert_ne!(key(&granted), key(&refused));
    rig.land(&granted, 201, grant("lease-2"));
    assert!(lost(&folder).is_empty());
}

#[test]
fn a_refused_regain_leaves_a_file_unless_the_lease_was_released() {
    for (code, want) in [("overage_declined", &["1-lease-1"][..]), ("lease_released", &[])] {
        let folder = Folder::new();
        let mut rig = Rig::within(&folder);
        rig.take(0, "lease-1");
        rig.answer("heartbeat", 410, json!({ "code": "lease_expired" }));
        rig.answer("checkout", 409, json!({ "code": code }));
        assert_eq!(lost(&folder), want);
        rig.assert_idle();
    }
}

#[test]
fn a_program_that_is_killed_while_it_regains_a_fallback_is_continued() {
    let folder = Folder::new();
    let mut killed = Rig::within(&folder);
    drop(killed.check_out(0, Checkout::new("alice").fallbacks(["lite"])));
    let mut lite = grant("lease-1");
    lite["product_id"] = "lite".into();
    killed.answer("checkout", 201, lite);
    killed.answer("heartbeat", 410, json!({ "code": "lease_expired" }));
    killed.answer("checkout", 201, grant("lease-2"));
    killed.answer("heartbeat", 410, json!({ "code": "lease_expired" }));
    drop(killed);

    let mut rig = Rig::within(&folder);
    drop(rig.check_out(0, "alice"));
    assert_eq!(lost(&folder), ["1-lease-2"]);
    rig.continues("lease-2");
}

#[test]
fn a_sweep_that_gets_no_answer_offers_a_lease_only_once() {
    let folder = Folder::new();
    Rig::within(&folder).take(0, "lease-1");
    let mut early = Rig::within(&folder);
    drop(early.check_out(0, "alice"));
    early.next("return");
    assert!(key(&early.answer("checkout", 201, grant("lease-2"))).starts_with("replaces:lease-1:"));
    (0..10).for_each(|_| early.step());

    let mut late = Rig::within(&folder);
    drop(late.check_out(0, "alice"));
    assert_eq!(body(&late.answer("return", 200, receipt()))["lease_id"], "lease-1");
    assert!(!key(&late.next("checkout")).starts_with("replaces:"));
}

#[test]
fn a_refused_key_is_followed_by_one_ordinary_checkout() {
    for (waits, code) in [(false, "lease_released"), (true, "invalid_field")] {
        let folder = with_a_lost_lease();
        let mut rig = Rig::within(&folder);
        let mut answer = if waits {
            let order = Checkout::new("alice").wait(HOUR).order(Some("cad")).unwrap();
            rig.ask(|caller| Message::Wait(0, order, queue::reports().0, caller))
        } else {
            rig.check_out(0, "alice")
        };
        let first = rig.continues("lease-1");
        rig.land(&first, 422, json!({ "code": code }));
        let second = rig.answer("checkout", 422, json!({ "code": code }));
        assert!(!key(&second).starts_with("replaces:"));
        assert!(ready(&mut answer).is_err());
        assert_eq!(lost(&folder), ["1-lease-1"]);
        rig.assert_idle();
    }
}

#[test]
fn a_claim_keeps_others_out_until_its_future_is_dropped() {
    let folder = with_a_lost_lease();
    let (mut first, mut second) = (Rig::within(&folder), Rig::within(&folder));
    drop(first.check_out(0, "alice"));
    first.continues("lease-1");
    second.take(0, "lease-2");
    first.tell([Message::Abandoned(0)]);
    drop(second.check_out(1, "alice"));
    second.continues("lease-1");
}

#[test]
fn another_user_or_a_chosen_key_continues_nothing() {
    let folder = with_a_lost_lease();
    let mut rig = Rig::within(&folder);
    for (seat, request) in [(0, "bob".into()), (1, Checkout::new("alice").idempotency_key("k"))] {
        drop(rig.check_out(seat, request));
        assert!(!key(&rig.answer("checkout", 201, grant("lease-2"))).starts_with("replaces:"));
    }
    assert_eq!(lost(&folder), ["1-lease-1"]);
}

#[test]
fn a_retry_under_the_key_of_an_error_uses_up_the_file() {
    let folder = with_a_lost_lease();
    put_lost(&folder, &format!("{PREFIX}-{ALICE}-1-newer"), Duration::ZERO);
    let mut rig = Rig::within(&folder);
    let chosen = "replaces:lease-1:0:first";
    let mut refused = rig.check_out(0, Checkout::new("alice").idempotency_key(chosen));
    rig.answer("checkout", 422, json!({ "code": "invalid_field" }));
    assert!(ready(&mut refused).is_err());
    assert_eq!(lost(&folder), ["1-lease-1", "1-newer"]);

    drop(rig.check_out(1, Checkout::new("alice").idempotency_key(chosen)));
    assert_eq!(key(&rig.answer("checkout", 201, grant("lease-2"))), chosen);
    assert_eq!(lost(&folder), ["1-newer"]);
}

#[test]
fn the_same_count_goes_first_then_the_newest_and_old_files_are_deleted() {
    let folder = Folder::new();
    for (name, hours) in [("1-b", 3), ("2-c", 1), ("1-a", 2), ("1-gone", 0), ("1-old", 25)] {
        put_lost(&folder, &format!("{PREFIX}-{ALICE}-{name}"), hours * HOUR);
    }
    put_lost(&folder, "foreign", 25 * HOUR);
    let mut file = Rig::within(&folder).engine.file;
    assert!(file.leftovers().is_empty());
    fs::remove_file(folder.0.join(format!("{PREFIX}-{ALICE}-1-gone.lost"))).unwrap();
    let kind = kind_of("cad", "alice", 1);
    for id in ["", "../up", "with space", &"x".repeat(65)] {
        file.lost.add(&kind, id);
    }
    file.lost.add("../up-1", "lease-1");
    let claims: Vec<_> = (0..4).filter_map(|_| file.lost.claim(&kind)).collect();
    assert_eq!(claims.iter().map(|claim| claim.lease_id()).collect::<Vec<_>>(), ["a", "b", "c"]);
    assert_eq!(lost(&folder), ["1-a", "1-b", "2-c"]);
}
