//! Replacing a lease that has expired.

use super::*;

fn expired(grace: Duration) -> (Rig, Arc<View>) {
    let (mut rig, view) = Rig::holding(grace);
    rig.answer("heartbeat", 410, json!({ "code": "lease_expired" }));
    (rig, view)
}

fn declined() -> Value {
    json!({ "code": "overage_declined" })
}

fn was_declined(view: &View) -> bool {
    matches!(view.peek().1, Status::Lost(why) if why.code() == Some(Code::OverageDeclined))
}

#[test]
fn overage_is_bought_once_under_a_key_of_its_own() {
    let (mut rig, view) = expired(HOUR);
    let free = rig.answer("checkout", 409, declined());
    let paid = rig.cut("checkout");
    rig.sleep(HOUR / 60);
    let repeated = rig.answer("checkout", 409, declined());
    assert_eq!(body(&free)["regain"], true);
    assert_eq!(body(&paid), json!({ "product_id": "cad", "user": "alice" }));
    assert_eq!(body(&repeated), body(&paid));
    assert_ne!(paid.request.idempotency_key, free.request.idempotency_key);
    assert_eq!(paid.request.idempotency_key, repeated.request.idempotency_key);
    assert!(was_declined(&view));
    rig.assert_idle();
}

#[test]
fn a_seat_that_was_waited_for_is_not_replaced_by_overage() {
    let mut rig = Rig::new(HOUR);
    let mut lease = rig.check_out(0, Checkout::new("alice").wait(HOUR));
    rig.answer("checkout", 201, grant("lease-1"));
    rig.answer("heartbeat", 404, json!({ "code": "lease_not_found" }));
    rig.answer("checkout", 409, declined());
    assert!(was_declined(&ready(&mut lease).unwrap()));
    rig.assert_idle();
}

#[test]
fn a_lease_that_is_dropped_while_it_is_regained_buys_nothing() {
    let (mut rig, _) = expired(HOUR);
    rig.answer("checkout", 500, json!("oops"));
    rig.tell([Message::Dropped(0)]);
    assert_eq!(body(&rig.answer("checkout", 409, declined()))["regain"], true);
    rig.assert_idle();
}

#[test]
fn a_rate_limit_or_an_error_is_waited_out_under_one_key() {
    for (status, problem) in [
        (429, json!({ "code": "rate_limited", "retryable": true })),
        (429, json!({ "code": "rate_limited" })),
        (429, json!("slow down")),
        (500, json!({ "code": "internal" })),
        (503, json!("away")),
    ] {
        for seconds in [20, 90] {
            let (mut rig, view) = expired(Duration::ZERO);
            let (first, start) = (rig.next("checkout"), rig.now.awake);
            let head = Response::builder().status(status).header("retry-after", seconds);
            rig.land_with(&first, head, problem.clone());
            assert!(view.refusal().is_none(), "{problem}");
            let second = rig.answer("checkout", 201, grant("lease-2"));
            assert!(rig.now.awake >= start + Duration::from_secs(seconds), "{problem}");
            assert_eq!(first.request.idempotency_key, second.request.idempotency_key);
            assert!(is_held(&view, "lease-2"), "{problem}");
        }
    }
}

#[test]
fn a_pause_that_outlasts_the_lease_does_not_put_its_lapse_off() {
    let (mut rig, view) = expired(Duration::ZERO);
    let trip = rig.next("checkout");
    rig.land_with(&trip, Response::builder().status(429).header("retry-after", 3600), json!(""));
    rig.outage(HOUR);
    assert_eq!(rig.now.awake, TTL);
    assert!(has_lapsed(&view));
}

#[test]
fn the_parts_of_a_refused_batch_wait_as_it_was_asked_to() {
    let mut rig = Rig::new(Duration::ZERO);
    for seat in [0, 1] {
        drop(rig.check_out(seat, "alice"));
        rig.answer("checkout", 201, grant(&format!("lease-{seat}")));
    }
    rig.sleep(HOUR);
    let expired = json!({ "status": 410, "code": "lease_expired" });
    rig.answer("batch", 200, json!({ "results": [expired, expired] }));
    let (trip, start) = (rig.next("batch"), rig.now.awake);
    rig.land_with(&trip, Response::builder().status(429).header("retry-after", 20), json!(""));
    rig.next("checkout");
    assert!(rig.now.awake >= start + Duration::from_secs(20));
}
