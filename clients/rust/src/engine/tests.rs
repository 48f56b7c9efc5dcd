//! The engine with a clock and a server that the tests play.

mod jobs;
mod lost;
mod regain;
mod sleep;
mod verified;
mod waiting;

use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use hyper::http::{Response, response};
use serde_json::{Value, json};

use super::*;
use crate::borrow_file::BorrowFiles;
use crate::lease::Status;
use crate::promise::{Pending, promise};
use crate::root::Root;
use crate::route::Base;
use crate::tests::{grant, receipt};
use crate::wire::Failure;
use crate::{Checkout, Code};

const HOUR: Duration = Duration::from_secs(3600);
/// That of `grant`.
const TTL: Duration = Duration::from_secs(300);

struct Rig {
    engine: Engine,
    now: Now,
    trips: Vec<Trip>,
}

impl Rig {
    fn new(grace: Duration) -> Self {
        Self::with_root(grace, None)
    }

    fn with_root(grace: Duration, root: Option<Arc<Root>>) -> Self {
        let (timeout, attempt_timeout) = (Duration::from_secs(30), Duration::from_secs(7));
        let settings = Settings { timeout, attempt_timeout, grace, gather: true };
        let home = Base::parse("http://a.localhost").unwrap();
        let router = Router::new(vec![home.clone()], true);
        let (pinned, files) = (HashMap::new(), BorrowFiles::default());
        let prover = Prover {
            home,
            root,
            pinned,
            fingerprint: "mine".into(),
            machine: String::new(),
            files,
        };
        let engine =
            Engine::new(settings, Arc::new(prover), router, LeaseFile::new(None, "", "", ""));
        Self { engine, now: Now::default(), trips: Vec::new() }
    }

    /// Makes a rig whose seat 0 has lease-1.
    fn holding(grace: Duration) -> (Self, Arc<View>) {
        let mut rig = Self::new(grace);
        let mut lease = rig.check_out(0, "alice");
        rig.answer("checkout", 201, grant("lease-1"));
        (rig, ready(&mut lease).unwrap())
    }

    fn tell(&mut self, messages: impl IntoIterator<Item = Message>) {
        self.trips.extend(self.engine.turn(self.now, messages));
        // A turn may set a timer that is due at once.
        self.trips.extend(self.engine.turn(self.now, []));
    }

    fn ask<T>(&mut self, message: impl FnOnce(Promise<T>) -> Message) -> Pending<T> {
        let (promise, pending) = promise();
        self.tell([message(promise)]);
        pending
    }

    fn check_out(
        &mut self,
        seat: SeatId,
        request: impl Into<Checkout>,
    ) -> Pending<Result<Arc<View>>> {
        let vendor_id = self.engine.prover.root.as_ref().map(|root| &*root.vendor_id);
        let order = request.into().order(Some("cad")).unwrap();
        let order = order.of_vendor(vendor_id, vendor_id.is_some()).unwrap();
        self.ask(|caller| Message::Checkout(seat, order, caller))
    }

    fn step(&mut self) {
        self.now.awake += Duration::from_millis(100);
        self.tell([]);
    }

    fn sleep(&mut self, time: Duration) {
        self.now.asleep += time;
        self.tell([]);
    }

    /// Lets time pass until there is a request, which must be to `name`.
    fn next(&mut self, name: &str) -> Trip {
        for _ in 0..TTL.as_millis() / 100 {
            if !self.trips.is_empty() {
                let trip = self.trips.remove(0);
                assert_eq!(trip.request.path.rsplit('/').next(), Some(name));
                return trip;
            }
            self.step();
        }
        panic!("no request to {name}");
    }

    fn land(&mut self, trip: &Trip, status: u16, body: Value) {
        self.land_with(trip, Response::builder().status(status), body);
    }

    fn land_with(&mut self, trip: &Trip, head: response::Builder, body: Value) {
        let response = head.body(body.to_string().into_bytes());
        self.tell([Message::Landed(trip.id, trip.request.read(&response.unwrap()))]);
    }

    fn answer(&mut self, name: &str, status: u16, body: Value) -> Trip {
        let trip = self.next(name);
        self.land(&trip, status, body);
        trip
    }

    fn cut(&mut self, name: &str) -> Trip {
        let trip = self.next(name);
        self.tell([Message::Landed(trip.id, Failure::Unanswered("cut".into()).into())]);
        trip
    }

    /// Fails every request for a time, or until no lease is left. Returns how long that took.
    fn outage(&mut self, most: Duration) -> Duration {
        let start = self.now.awake;
        while self.now.awake < start + most && !self.engine.seats.is_empty() {
            for trip in std::mem::take(&mut self.trips) {
                let failure = Failure::NotSent { why: "no such host".into(), hopeless: true };
                self.tell([Message::Landed(trip.id, failure.into())]);
            }
            self.step();
        }
        self.now.awake - start
    }

    fn assert_idle(&self) {
        assert!(self.trips.is_empty() && self.engine.next_timer().is_none());
        assert!(self.engine.holders.is_empty() && self.engine.file.ids().is_empty());
    }
}

fn ready<T>(pending: &mut Pending<T>) -> T {
    match Pin::new(pending).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(Some(value)) => value,
        _ => panic!("no answer yet"),
    }
}

fn body(trip: &Trip) -> Value {
    serde_json::from_str(trip.request.body.as_ref().unwrap()).unwrap()
}

fn beat() -> Value {
    json!({ "status": 200, "lease_id": "lease-1", "expires_at": "2030-01-01T00:10:00Z" })
}

fn is_held(view: &View, id: &str) -> bool {
    matches!(view.peek(), (has, Status::Held) if has == id)
}

fn has_lapsed(view: &View) -> bool {
    matches!(view.peek().1, Status::Lost(Error::Lapsed(Some(_))))
}

#[test]
fn a_request_that_reports_late_still_says_that_nothing_was_sent() {
    let mut rig = Rig::new(Duration::ZERO);
    let mut answer = rig.check_out(0, "alice");
    let trip = rig.next("checkout");
    rig.now.awake += Duration::from_secs(31);
    rig.step();
    let failure = Failure::NotSent { why: "refused".into(), hopeless: false };
    rig.tell([Message::Landed(trip.id, failure.into())]);
    assert!(matches!(ready(&mut answer), Err(Error::Unfinished(call)) if !call.unknown));
}

#[test]
fn a_short_sleep_is_followed_by_a_heartbeat_that_may_fail() {
    let (mut rig, view) = Rig::holding(Duration::ZERO);
    rig.sleep(TTL / 10);
    assert_eq!(rig.trips.len(), 1);
    rig.cut("heartbeat");
    rig.answer("heartbeat", 200, beat());
    assert!(is_held(&view, "lease-1"));
}

#[test]
fn a_lapse_is_explained_by_the_refusal_and_not_by_the_last_try() {
    let (mut rig, view) = Rig::holding(Duration::ZERO);
    rig.answer("heartbeat", 401, json!({ "code": "key_expired" }));
    while is_held(&view, "lease-1") && rig.now.awake < 2 * TTL {
        rig.step();
    }
    let Status::Lost(Error::Lapsed(Some(why))) = view.peek().1 else { panic!("want a lapse") };
    assert_eq!(why.code(), Some(Code::KeyExpired));
}

#[test]
fn a_key_that_is_refused_inside_a_batch_is_replaced_for_that_call() {
    let mut rig = Rig::new(Duration::ZERO);
    let mut calls =
        [(0, "alice"), (1, "bob"), (2, "carol")].map(|(seat, user)| rig.check_out(seat, user));
    rig.answer("checkout", 201, grant("lease-1"));
    let trip = rig.next("batch");
    let results = json!({ "results": [{ "status": 401, "code": "key_revoked" }, { "status": 409, "code": "license_unavailable" }] });
    let outcome = trip.request.read(&Response::new(results.to_string().into_bytes()));
    let outcome = Outcome { new_key: outcome.refuses_key(), ..outcome };
    rig.tell([Message::Landed(trip.id, outcome)]);
    assert_eq!(body(&rig.answer("checkout", 201, grant("lease-2")))["user"], "bob");
    assert!(is_held(&ready(&mut calls[1]).unwrap(), "lease-2"));
    assert!(
        ready(&mut calls[2]).is_err_and(|error| error.code() == Some(Code::LicenseUnavailable))
    );
}

#[test]
fn a_lease_that_expired_in_sleep_is_replaced_under_one_key() {
    let (mut rig, view) = Rig::holding(HOUR);
    rig.sleep(HOUR / 2);
    rig.answer("heartbeat", 410, json!({ "code": "lease_expired" }));
    // Neither a gateway's refusal nor another sleep is a definite answer.
    let first = rig.answer("checkout", 403, json!("blocked"));
    let interrupted = rig.next("checkout");
    rig.sleep(HOUR);
    let last = rig.answer("checkout", 201, grant("lease-2"));
    assert_eq!(first.request.idempotency_key, interrupted.request.idempotency_key);
    assert_eq!(first.request.idempotency_key, last.request.idempotency_key);
    assert!(is_held(&view, "lease-2"));
    assert_eq!(rig.engine.file.ids(), ["lease-2"]);

    // The application may remember only the first ID.
    let mut returned = rig.ask(|caller| Message::give_back("lease-1".into(), None, caller));
    assert_eq!(body(&rig.answer("return", 200, receipt()))["lease_id"], "lease-2");
    ready(&mut returned).unwrap();
    rig.assert_idle();
}

#[test]
fn an_unsigned_reply_does_not_choose_the_lease_that_is_replaced() {
    let (mut rig, view) = Rig::holding(HOUR);
    rig.answer("heartbeat", 410, json!({ "code": "lease_expired" }));
    let mut ended = grant("lease-99");
    (ended["ended_at"], ended["reason"]) = ("2030-01-01T00:05:00Z".into(), "expired".into());
    let first = rig.answer("checkout", 201, ended).request.idempotency_key.unwrap();
    let next = rig.next("checkout").request.idempotency_key.unwrap();
    assert!(next != first && next.starts_with("replaces:lease-1:300:"), "{next}");
    assert!(view.refusal().is_none());
}

#[test]
fn a_refusal_does_not_shorten_the_waking_time() {
    let (mut rig, _) = Rig::holding(HOUR);
    rig.sleep(8 * HOUR);
    rig.answer("heartbeat", 403, json!({ "code": "ip_not_allowed" }));
    assert!((119..=121).contains(&rig.outage(HOUR).as_secs()));
}

#[test]
fn only_a_refusal_by_the_server_ends_the_grace_period() {
    for (status, code, grace) in [(401, "key_revoked", Duration::ZERO), (500, "internal", TTL)] {
        let (mut rig, view) = Rig::holding(TTL);
        rig.answer("heartbeat", status, json!({ "code": code }));
        rig.outage(HOUR);
        assert_eq!((rig.now.awake, view.refusal().is_some()), (TTL + grace, grace.is_zero()));
    }
}

#[test]
fn a_replacement_of_unknown_outcome_is_settled_when_the_lease_is_dropped() {
    let (mut rig, _) = Rig::holding(HOUR);
    rig.answer("heartbeat", 404, json!({ "code": "lease_not_found" }));
    let first = rig.answer("checkout", 500, json!("oops"));
    rig.tell([Message::Dropped(0)]);
    let second = rig.answer("checkout", 201, grant("lease-2"));
    assert_eq!(first.request.idempotency_key, second.request.idempotency_key);
    assert_eq!(body(&rig.answer("return", 200, receipt()))["lease_id"], "lease-2");
    rig.assert_idle();
}

#[test]
fn a_cancelled_checkout_is_returned_if_it_was_sent_and_else_forgotten() {
    let mut rig = Rig::new(Duration::ZERO);
    drop((rig.check_out(0, "sent"), rig.check_out(1, "waiting")));
    rig.tell([Message::Dropped(0), Message::Dropped(1)]);
    rig.cut("checkout");
    assert_eq!(body(&rig.answer("checkout", 201, grant("lease-1")))["user"], "sent");
    assert_eq!(body(&rig.answer("return", 200, receipt()))["lease_id"], "lease-1");
    rig.assert_idle();
}

#[test]
fn a_lease_stays_while_any_checkout_with_its_key_wants_it() {
    let mut rig = Rig::new(Duration::ZERO);
    let request = Checkout::new("alice").idempotency_key("door-42");
    drop(rig.check_out(0, request.clone()));
    rig.tell([Message::Dropped(0)]);
    for seat in [1, 2] {
        drop(rig.check_out(seat, request.clone()));
        rig.answer("checkout", 201, grant("lease-1"));
    }
    rig.answer("checkout", 201, grant("lease-1"));
    rig.tell([Message::Dropped(1)]);
    rig.answer("heartbeat", 200, beat());
    rig.tell([Message::Dropped(2)]);
    rig.answer("return", 200, receipt());
    rig.assert_idle();
}

#[test]
fn checkouts_with_one_key_are_replaced_under_one_key() {
    let mut rig = Rig::new(HOUR);
    for seat in [0, 1] {
        drop(rig.check_out(seat, Checkout::new("alice").idempotency_key("door-42")));
        rig.answer("checkout", 201, grant("lease-1"));
    }
    rig.sleep(HOUR / 2);
    let expired = json!({ "status": 410, "code": "lease_expired" });
    rig.answer("batch", 200, json!({ "results": [expired, expired] }));
    let again = &body(&rig.next("batch"))["operations"];
    assert_eq!(again[0]["idempotency_key"], again[1]["idempotency_key"]);
    assert_ne!(again[0]["idempotency_key"], "door-42");
}

#[test]
fn a_replayed_grant_that_has_ended_is_lost_from_the_start() {
    let mut rig = Rig::new(Duration::ZERO);
    let (mut lease, mut ended) = (rig.check_out(0, "alice"), grant("lease-1"));
    (ended["ended_at"], ended["reason"]) = ("2030-01-01T00:05:00Z".into(), "expired".into());
    rig.answer("checkout", 201, ended);
    let (_, status) = ready(&mut lease).unwrap().peek();
    assert!(matches!(status, Status::Lost(why) if why.code() == Some(Code::LeaseExpired)));
    rig.assert_idle();
}

#[test]
fn the_heartbeats_of_ten_thousand_leases_take_few_requests() {
    let mut rig = Rig::new(Duration::ZERO);
    for seat in 0..10_000 {
        let grant = serde_json::from_value(grant(&format!("lease-{seat}"))).unwrap();
        let answer = calls::Answer { reply: crate::wire::Reply::Grant(grant), sent: rig.now };
        let order = Checkout::new("alice").order(Some("cad")).unwrap();
        rig.engine.seat(seat, order, answer);
    }
    let mut beats = 0;
    for _ in 0..20 {
        let trip = rig.next("batch");
        let count = body(&trip)["operations"].as_array().unwrap().len();
        rig.land(&trip, 200, json!({ "results": vec![beat(); count] }));
        beats += count;
        if beats == 10_000 {
            return assert!(rig.now.awake <= TTL / 3);
        }
    }
    panic!("20 requests had {beats} heartbeats");
}

#[test]
fn a_key_that_may_not_use_batches_sends_its_calls_alone() {
    let mut rig = Rig::new(Duration::ZERO);
    let give_back =
        |rig: &mut Rig| rig.ask(|caller| Message::give_back("lease-1".into(), None, caller));
    let mut calls = [(); 3].map(|()| give_back(&mut rig));
    rig.answer("return", 200, receipt());
    rig.answer("batch", 403, json!({ "code": "missing_scope" }));
    rig.answer("return", 200, receipt());
    rig.answer("return", 200, receipt());
    calls.iter_mut().for_each(|call| ready(call).unwrap());
    drop([(); 3].map(|()| give_back(&mut rig)));
    assert_eq!(rig.trips.len(), 3);
}

#[test]
fn closing_gives_up_in_time_and_says_so() {
    let (mut rig, _) = Rig::holding(Duration::ZERO);
    let mut closed = rig.ask(Message::close);
    assert!(matches!(ready(&mut rig.check_out(1, "bob")), Err(Error::Closed)));
    rig.next("return");
    (0..CLOSE_TIMEOUT.as_millis() / 100).for_each(|_| rig.step());
    assert!(matches!(ready(&mut closed), Err(Error::Unfinished(_))));
    assert!(rig.engine.is_closed());
    assert_eq!(rig.engine.file.ids(), ["lease-1"]);
}

#[test]
fn keys_are_fetched_hourly_and_outlive_a_failed_fetch() {
    let mut rig = Rig::new(Duration::ZERO);
    let find = |rig: &mut Rig| rig.ask(|caller| Message::Key("k1".into(), caller));
    let keys = json!([{ "kty": "OKP", "crv": "Ed25519", "kid": "k1", "x": "A".repeat(43) }]);
    let mut both = [find(&mut rig), find(&mut rig)];
    rig.answer("jwks.json", 200, json!({ "keys": keys }));
    both.iter_mut().for_each(|key| assert_eq!(ready(key).unwrap(), [0; 32]));

    rig.sleep(2 * HOUR);
    let mut old = find(&mut rig);
    rig.answer("jwks.json", 500, json!("oops"));
    ready(&mut old).unwrap();

    rig.sleep(HOUR / 60);
    let mut withdrawn = find(&mut rig);
    rig.answer("jwks.json", 200, json!({ "keys": [] }));
    assert!(matches!(ready(&mut withdrawn), Err(Error::Token(_))));
    rig.assert_idle();
}
