//! Waiting in the queue, and idle seats.

use super::*;
use crate::http::MOST_REQUESTS;
use crate::queue;
use crate::tests::ticket;

const SECOND: Duration = Duration::from_secs(1);

impl Rig {
    fn wait(&mut self, seat: SeatId, limit: Duration) -> Pending<Result<Arc<View>>> {
        let order = Checkout::new("bob").wait(limit).order(Some("cad")).unwrap();
        self.ask(|caller| Message::Wait(seat, order, queue::reports().0, caller))
    }

    /// Answers with a ticket as late as the request allows, and returns how late that is.
    fn hold(&mut self, place: u32) -> u64 {
        let trip = self.next("checkout");
        let seconds = body(&trip)["wait_seconds"].as_u64().unwrap();
        assert!(trip.timeout > Duration::from_secs(seconds));
        (0..seconds * 10).for_each(|_| self.step());
        self.land(&trip, 202, ticket(place));
        seconds
    }
}

#[test]
fn a_wait_asks_for_no_more_than_is_left_and_ends_with_its_place() {
    let mut rig = Rig::new(Duration::ZERO);
    let mut answer = rig.wait(0, 8 * SECOND);
    assert_eq!([4, 3, 2].map(|place| rig.hold(place)), [1, 5, 2]);
    let Err(error) = ready(&mut answer) else { panic!("want a refusal") };
    assert_eq!(error.code(), Some(Code::LicenseUnavailable));
    assert!(error.to_string().contains("place 2"), "{error}");
    assert_eq!(rig.answer("ticket-1", 204, Value::Null).request.method, "DELETE");
    rig.assert_idle();
}

#[test]
fn a_cancelled_wait_leaves_the_queue_and_returns_a_seat_that_overtook_it() {
    let mut rig = Rig::new(Duration::ZERO);
    drop(rig.wait(0, HOUR));
    rig.hold(1);
    let held = rig.next("checkout");
    rig.tell([Message::Dropped(0)]);
    rig.answer("ticket-1", 204, Value::Null);
    rig.land(&held, 201, grant("lease-1"));
    rig.answer("return", 200, receipt());
    rig.assert_idle();
}

#[test]
fn a_wait_with_a_place_outlasts_a_busy_proxy_but_not_its_refusal() {
    let mut rig = Rig::new(Duration::ZERO);
    let mut answer = rig.wait(0, HOUR);
    rig.hold(1);
    for status in [503, 429, 403] {
        let (trip, why) = (rig.next("checkout"), "refused".into());
        rig.tell([Message::Landed(
            trip.id,
            Failure::Proxy { why, status, passed_on: false }.into(),
        )]);
    }
    assert!(ready(&mut answer).is_err_and(|error| error.proxy_status() == Some(403)));
}

#[test]
fn closing_ends_a_wait_in_its_pause() {
    let mut rig = Rig::new(Duration::ZERO);
    drop(rig.wait(0, HOUR));
    rig.answer("checkout", 202, ticket(1));
    assert!(rig.trips.is_empty());
    let mut closed = rig.ask(Message::close);
    rig.answer("ticket-1", 204, Value::Null);
    ready(&mut closed).unwrap();
    rig.assert_idle();
}

#[test]
fn a_wait_that_ends_in_an_outage_does_not_hide_that_a_seat_may_be_granted() {
    let mut rig = Rig::new(Duration::ZERO);
    let mut answer = rig.wait(0, 100 * SECOND);
    rig.hold(1);
    while rig.now.awake < 100 * SECOND {
        if rig.trips.is_empty() { rig.step() } else { drop(rig.cut("checkout")) }
    }
    assert!(matches!(ready(&mut answer), Err(Error::Unfinished(call)) if call.unknown));
    rig.next("ticket-1");
}

#[test]
fn any_number_of_waits_leave_room_for_other_calls() {
    let mut rig = Rig::new(Duration::ZERO);
    (1..=2 * MOST_REQUESTS).for_each(|seat| drop(rig.wait(seat as SeatId, HOUR)));
    drop(rig.check_out(0, "alice"));
    assert_eq!(rig.trips.len(), 2 * MOST_REQUESTS + 1);
}

#[test]
fn a_change_of_idleness_follows_the_heartbeat_that_is_under_way() {
    let (mut rig, _) = Rig::holding(Duration::ZERO);
    rig.tell([Message::Idle(0, true)]);
    let first = rig.next("heartbeat");
    assert_eq!(body(&first)["idle"], true);
    rig.tell([Message::Idle(0, false)]);
    assert!(rig.trips.is_empty());
    rig.land(&first, 200, beat());
    assert_eq!(body(&rig.answer("heartbeat", 200, beat())), json!({ "lease_id": "lease-1" }));
    rig.tell([Message::Idle(0, false)]);
    assert!(rig.trips.is_empty() && rig.now.awake.is_zero());
}
