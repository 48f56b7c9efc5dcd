//! Machines that sleep, and processes that are stopped.

use super::*;

const SECOND: Duration = Duration::from_secs(1);
/// The monotonic clock misses the first, and counts the second.
const NIGHTS: [fn(&mut Rig); 2] = [
    |rig| rig.sleep(8 * HOUR),
    |rig| {
        rig.now.awake += 8 * HOUR;
        rig.tell([]);
    },
];

#[test]
fn after_a_night_the_network_has_two_minutes_to_return() {
    for night in NIGHTS {
        let (mut rig, view) = Rig::holding(Duration::ZERO);
        for (seconds, id) in [(12, "lease-2"), (100, "lease-3")] {
            night(&mut rig);
            rig.outage(seconds * SECOND);
            rig.answer("heartbeat", 410, json!({ "code": "lease_expired" }));
            rig.answer("checkout", 201, grant(id));
            assert!(is_held(&view, id));
        }
        night(&mut rig);
        assert_eq!(rig.outage(HOUR), 120 * SECOND);
        assert!(has_lapsed(&view));
    }
}

#[test]
fn repeated_sleeps_give_no_more_time_awake() {
    for night in NIGHTS {
        let (mut rig, view) = Rig::holding(TTL);
        let mut awake = Duration::ZERO;
        for _ in 0..20 {
            night(&mut rig);
            awake += rig.outage(99 * SECOND);
        }
        assert!(has_lapsed(&view));
        assert_eq!(awake, 2 * TTL - 6 * SECOND); // a second of each night counts as awake
    }
}

#[test]
fn sleep_counts_against_the_grace_period() {
    let (mut rig, _) = Rig::holding(HOUR);
    rig.sleep(HOUR);
    assert_eq!(rig.outage(HOUR), TTL);
}

#[test]
fn a_heartbeat_from_before_the_night_neither_delays_nor_confirms() {
    for night in NIGHTS {
        let (mut rig, _) = Rig::holding(HOUR);
        let old = rig.next("heartbeat");
        night(&mut rig);
        (0..10).for_each(|_| rig.step());
        assert_eq!(rig.trips.len(), 1);
        rig.land(&old, 200, beat());
        assert_eq!(rig.outage(HOUR), 119 * SECOND);
    }
}

#[test]
fn a_grant_from_before_the_night_has_two_minutes_too() {
    let mut rig = Rig::new(Duration::ZERO);
    let _lease = rig.check_out(0, "alice");
    rig.sleep(8 * HOUR);
    rig.answer("checkout", 201, grant("lease-1"));
    assert_eq!(rig.outage(HOUR), 120 * SECOND);
}
