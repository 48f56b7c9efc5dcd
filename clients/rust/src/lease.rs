use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::SystemTime;
use std::{fmt, future, mem, process};

use serde::Deserialize;

use crate::engine::{Link, Message, SeatId};
use crate::promise::{Promise, block_on, lock, promise};
use crate::wire::{Beat, Grant};
use crate::{Claims, Error, JobLease, Result};

/// How a lease's seats were granted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum LeaseType {
    /// All are among those that the customer pays for anyway.
    Commit,
    /// At least one costs extra.
    Overage,
    /// A type that is newer than this crate.
    #[serde(other)]
    Other,
}

impl fmt::Display for LeaseType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Commit => "commit",
            Self::Overage => "overage",
            Self::Other => "other",
        })
    }
}

/// Seats that are checked out. The client keeps them alive until this value is dropped.
///
/// Dropping it starts the return and does not wait, unless the [`Client`](crate::Client) and all its
/// other leases are gone: then it closes the client. If a panic drops it, the seats are returned as
/// crashed, so that a restart continues their use.
///
/// A lease that has expired, as while the machine slept, is regained. Its ID, type and token are
/// then those of the new one.
#[must_use = "dropping a lease returns its seat"]
pub struct Lease {
    pub(crate) view: Arc<View>,
    pub(crate) claim: Claim,
    pub(crate) skipped: Option<String>,
}

impl Lease {
    /// Returns the ID by which the server knows the lease.
    pub fn id(&self) -> String {
        self.grant(|grant| grant.lease_id.clone())
    }

    /// Returns the license that the seats are of.
    pub fn license_id(&self) -> String {
        self.grant(|grant| grant.license_id.clone())
    }

    /// Returns the product, which may be one of the fallbacks.
    pub fn product_id(&self) -> String {
        self.grant(|grant| grant.product_id.clone())
    }

    /// Returns who uses the seats.
    pub fn user(&self) -> String {
        self.grant(|grant| grant.user.clone())
    }

    /// Returns whether the seats cost extra.
    pub fn lease_type(&self) -> LeaseType {
        self.grant(|grant| grant.lease_type)
    }

    /// Returns the number of seats, with those of overage.
    pub fn count(&self) -> u32 {
        self.grant(|grant| grant.count)
    }

    /// Returns how many of the seats, or with a weight of the units, are overage.
    pub fn overage_count(&self) -> u32 {
        self.grant(|grant| grant.overage_count)
    }

    /// Returns how many of the seats another lease held when this one was granted. They cost nothing.
    pub fn shared_count(&self) -> u32 {
        self.grant(|grant| grant.shared_count)
    }

    /// Returns how many seats of a pool the lease takes by a weight, or else 0.
    pub fn units(&self) -> u32 {
        self.grant(|grant| grant.units)
    }

    /// Returns the product whose pool the lease draws on by a weight. It is empty without one.
    pub fn pool_product_id(&self) -> String {
        self.grant(|grant| grant.pool_product_id.clone())
    }

    /// Returns the vendor's own data in the license, such as an edition, as of the latest heartbeat.
    /// With a root key, it is that of the verified token.
    pub fn attributes(&self) -> BTreeMap<String, String> {
        self.grant(|grant| grant.attributes.clone())
    }

    /// Returns the leases of a job's further products, in the order in which they were asked for.
    pub fn with(&self) -> Vec<JobLease> {
        self.grant(|grant| grant.with.clone())
    }

    /// Says whether nobody uses the application. An idle lease is released when somebody waits for
    /// its seats, and is then lost. A change is sent at once, in the background.
    pub fn set_idle(&self, idle: bool) {
        self.claim.link.tell(Message::Idle(self.claim.seat, idle));
    }

    /// Returns when the lease was granted, by the server's clock.
    pub fn issued_at(&self) -> SystemTime {
        self.grant(|grant| grant.issued_at.0)
    }

    /// Returns when the lease expires without another heartbeat, by the server's clock.
    pub fn expires_at(&self) -> SystemTime {
        self.grant(|grant| grant.expires_at.0)
    }

    /// Returns when the license ends, if that is within 14 days or has passed. Warn the user.
    pub fn license_ends_at(&self) -> Option<SystemTime> {
        self.grant(|grant| Some(grant.terms.license_ends_at?.0))
    }

    /// Returns from when the server refuses the heartbeats of a license that ends.
    pub fn grace_ends_at(&self) -> Option<SystemTime> {
        self.grant(|grant| Some(grant.terms.grace_ends_at?.0))
    }

    /// Returns the first refusal since the last successful heartbeat, also after a loss. Unless one
    /// succeeds, the lease lapses after its TTL. The grace period still applies if this is a failed
    /// verification or a proxy's refusal of the login.
    pub fn refusal(&self) -> Option<Error> {
        self.view.refusal()
    }

    /// Returns the latest token, if the checkout asked for one or is verified. Each heartbeat
    /// renews it.
    pub fn token(&self) -> Option<String> {
        self.grant(|grant| grant.token.clone())
    }

    /// Returns whether an earlier request with the same idempotency key was granted this lease. If
    /// it has ended since, it is lost from the start.
    pub fn replayed(&self) -> bool {
        self.grant(|grant| grant.replayed)
    }

    /// Returns whether the seats are of a [`BorrowedSeat`](crate::BorrowedSeat). Such a lease needs
    /// no network, and is lost with [`Error::NotBorrowed`] when that seat ends or is returned.
    /// Returning or dropping the lease leaves the seat borrowed.
    pub fn borrowed(&self) -> bool {
        self.grant(|grant| grant.borrowed)
    }

    /// Returns why the checkout did not use the product's borrowed seat, if there was one.
    pub fn borrowed_skipped(&self) -> Option<String> {
        self.skipped.clone()
    }

    /// Returns whether the application may use the seats: they are neither lost nor given back.
    pub fn is_held(&self) -> bool {
        !self.claim.link.is_inherited() && matches!(lock(&self.view.0).status, Status::Held)
    }

    /// Returns why the lease was lost, if it was: [`Error::Lapsed`], or the server's refusal. In the
    /// child of a fork, it is [`Error::Closed`].
    pub fn loss(&self) -> Option<Error> {
        if self.claim.link.is_inherited() {
            return Some(Error::Closed);
        }
        match &lock(&self.view.0).status {
            Status::Lost(why) => Some(why.clone()),
            _ => None,
        }
    }

    /// Has `callback` called once if the lease is lost: on another thread, where it may use the
    /// client, or at once if it is lost already. A callback that owns the lease keeps it from being
    /// dropped.
    pub fn on_lost(&self, callback: impl FnOnce(Error) + Send + 'static) {
        if self.claim.link.is_inherited() {
            return callback(Error::Closed);
        }
        let mut state = lock(&self.view.0);
        match state.status.clone() {
            Status::Lost(why) => {
                drop(state);
                callback(why);
            }
            Status::Returned => drop(state),
            Status::Held | Status::GivenUp => state.callbacks.push(Box::new(callback)),
        }
    }

    /// Completes with the reason when the lease is lost, or with `None` when it is given back. The
    /// future does not borrow the lease.
    pub fn lost(&self) -> impl Future<Output = Option<Error>> + Send + use<> {
        let (promise, mut pending) = promise();
        if !self.claim.link.is_inherited() {
            let mut state = lock(&self.view.0);
            match &state.status {
                Status::Lost(why) => promise.keep(why.clone()),
                Status::Held => {
                    state.waiting.retain(Promise::is_awaited);
                    state.waiting.push(promise);
                }
                Status::GivenUp | Status::Returned => {}
            }
        }
        let owner = self.claim.link.process;
        future::poll_fn(move |context| {
            if owner != process::id() {
                return Poll::Ready(Some(Error::Closed));
            }
            Pin::new(&mut pending).poll(context)
        })
    }

    /// Stops the heartbeats, returns the seats, and waits for the server to confirm it. Once that
    /// has succeeded, further calls do nothing.
    ///
    /// # Errors
    ///
    /// A refusal if the lease had ended before. After [`Error::Unfinished`], closing the client
    /// tries once more.
    pub fn give_back(&self) -> Result<()> {
        block_on(self.give_back_async())
    }

    /// Is [`give_back`](Self::give_back) for async code. The return goes on if the future is dropped.
    pub async fn give_back_async(&self) -> Result<()> {
        if matches!(lock(&self.view.0).status, Status::Returned) {
            return Ok(());
        }
        if self.borrowed() {
            return self.claim.link.ask(|caller| Message::Unshare(self.claim.seat, caller)).await;
        }
        let (id, view) = (self.id(), self.view.clone());
        self.claim.link.ask(|caller| Message::give_back(id, Some(view), caller)).await
    }

    fn grant<T>(&self, read: impl FnOnce(&Grant) -> T) -> T {
        read(&lock(&self.view.0).grant)
    }
}

/// A callback may own a clone of the client, which would keep the application's own from being the
/// last one, and so from waiting for the return.
impl Drop for Lease {
    fn drop(&mut self) {
        if self.claim.link.is_inherited() {
            return; // a thread of the parent may have had the lock
        }
        let callbacks = mem::take(&mut lock(&self.view.0).callbacks);
        drop(callbacks);
    }
}

impl fmt::Debug for Lease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = lock(&self.view.0);
        f.debug_struct("Lease")
            .field("id", &state.grant.lease_id)
            .field("user", &state.grant.user)
            .field("status", &state.status)
            .finish_non_exhaustive()
    }
}

/// The caller's interest in a seat. It exists before the checkout is sent, so that a dropped
/// future gives up the seat just as a dropped lease does.
pub(crate) struct Claim {
    pub link: Arc<Link>,
    pub seat: SeatId,
    /// The caller has got its lease.
    pub delivered: bool,
}

impl Drop for Claim {
    fn drop(&mut self) {
        let message = if self.delivered { Message::dropped } else { Message::Abandoned };
        self.link.tell(message(self.seat));
    }
}

/// A callback with its argument.
pub(crate) type Notice = Box<dyn FnOnce() + Send>;

#[derive(Clone, Debug)]
pub(crate) enum Status {
    Held,
    /// The heartbeats have stopped, and the server has not confirmed a return.
    GivenUp,
    Returned,
    Lost(Error),
}

struct State {
    grant: Grant,
    status: Status,
    refusal: Option<Error>,
    callbacks: Vec<Box<dyn FnOnce(Error) + Send>>,
    waiting: Vec<Promise<Error>>,
}

/// What the engine shows the application of a lease. Neither wakers nor callbacks run or are
/// dropped under its lock.
pub(crate) struct View(Mutex<State>);

impl View {
    pub fn new(grant: &Grant) -> Self {
        let (grant, callbacks, waiting) = (grant.clone(), Vec::new(), Vec::new());
        Self(Mutex::new(State { grant, status: Status::Held, refusal: None, callbacks, waiting }))
    }

    pub fn is_as_signed(&self, token: &Claims) -> bool {
        lock(&self.0).grant.is_as_signed(token)
    }

    pub fn replace(&self, grant: &Grant) {
        lock(&self.0).grant = grant.clone();
    }

    pub fn extend(&self, beat: Beat) {
        lock(&self.0).grant.extend(beat);
    }

    pub fn refusal(&self) -> Option<Error> {
        lock(&self.0).refusal.clone()
    }

    pub fn set_refusal(&self, refusal: Option<Error>) {
        lock(&self.0).refusal = refusal;
    }

    pub fn give_up(&self) {
        let mut state = lock(&self.0);
        state.status = Status::GivenUp;
        let waiting = mem::take(&mut state.waiting);
        drop(state);
        drop(waiting);
    }

    /// Returns the dropping of the callbacks, which runs the application's code as calling them does.
    pub fn confirm_return(&self) -> Option<Notice> {
        let mut state = lock(&self.0);
        if !matches!(state.status, Status::Lost(_)) {
            state.status = Status::Returned;
        }
        let callbacks = mem::take(&mut state.callbacks);
        (!callbacks.is_empty()).then(|| Box::new(move || drop(callbacks)) as Notice)
    }

    /// Records the first loss, and returns the callbacks to run.
    pub fn lose(&self, why: Error) -> Vec<Notice> {
        let mut state = lock(&self.0);
        if matches!(state.status, Status::Returned | Status::Lost(_)) {
            return Vec::new();
        }
        state.status = Status::Lost(why.clone());
        let (callbacks, waiting) = (mem::take(&mut state.callbacks), mem::take(&mut state.waiting));
        drop(state);
        waiting.into_iter().for_each(|promise| promise.keep(why.clone()));
        let bind = |callback: Box<dyn FnOnce(Error) + Send>| -> Notice {
            let why = why.clone();
            Box::new(move || callback(why))
        };
        callbacks.into_iter().map(bind).collect()
    }

    #[cfg(test)]
    pub fn grant(&self) -> Grant {
        lock(&self.0).grant.clone()
    }

    #[cfg(test)]
    pub fn peek(&self) -> (String, Status) {
        let state = lock(&self.0);
        (state.grant.lease_id.clone(), state.status.clone())
    }
}
