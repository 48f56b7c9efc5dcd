//! Which returns are those of a crash.

use std::panic::{catch_unwind, resume_unwind};

use super::*;
use crate::Lease;

/// Does its work when it is dropped.
struct Guard(Client, Lease, fn(&Client, &Lease));

impl Drop for Guard {
    fn drop(&mut self) {
        self.2(&self.0, &self.1);
    }
}

fn holding() -> (Server, Client, Lease) {
    let (server, client) = Server::start(2);
    server.will_reply([(201, grant("lease-1")), (200, receipt())]);
    let lease = client.checkout("alice").unwrap();
    (server, client, lease)
}

fn panic_with(owned: impl Send + 'static) {
    let thread = thread::spawn(move || {
        let _owned = owned;
        resume_unwind(Box::new(()))
    });
    assert!(thread.join().is_err());
}

#[test]
fn what_a_destructor_returns_during_a_panic_has_crashed() {
    let ways: [fn(&Client, &Lease); 4] = [
        |_, _| {},
        |_, lease| lease.give_back().unwrap(),
        |client, lease| client.give_back(&lease.id()).unwrap(),
        |client, _| client.close().unwrap(),
    ];
    for way in ways {
        let (server, client, lease) = holding();
        panic_with(Guard(client, lease, way));
        assert_eq!(server.seen(), ["checkout", "return as crashed"]);
    }
}

#[test]
fn a_panic_that_does_not_reach_the_lease_is_no_crash() {
    let (server, client, lease) = holding();
    panic_with(client);
    assert!(catch_unwind(|| resume_unwind(Box::new(()))).is_err());
    assert!(lease.is_held());
    drop(lease);
    assert_eq!(server.seen(), ["checkout", "return"]);
}
