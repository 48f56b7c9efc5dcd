//! All that a client does, as a state machine that is told the time and hands out requests. `Link`
//! runs it on the client's thread.

mod borrowed;
mod call;
mod calls;
mod clock;
mod keys;
mod link;
mod returns;
mod seats;
mod sweep;
#[cfg(test)]
mod tests;
mod verified;
mod waits;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use std::thread::panicking;
use std::time::Duration;

use self::borrowed::Share;
use self::calls::{Call, CallId, Calls, Trip};
use self::clock::Now;
use self::keys::KeySet;
pub(crate) use self::link::{Link, spawn};
use self::returns::Ending;
use self::seats::Seat;
use self::sweep::Sweep;
pub(crate) use self::verified::ServerTime;
use self::verified::{Rejected, tell_rejected};
use self::waits::Wait;
use crate::borrow_proof::Prover;
use crate::checkout::Order;
use crate::lease::{Notice, View};
use crate::lease_file::LeaseFile;
use crate::promise::Promise;
use crate::queue::Reporter;
use crate::route::Router;
use crate::verify::PublicKey;
use crate::wire::{Kind, Operation, Outcome, Reply};
use crate::{Error, Result};

/// How long closing or dropping a client waits for returns.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(3);

/// Stands for one checkout and the `Lease` that comes of it, whichever IDs the server gives that.
pub(crate) type SeatId = u64;

pub(crate) enum Message {
    Checkout(SeatId, Order, Promise<Result<Arc<View>>>),
    Wait(SeatId, Order, Reporter, Promise<Result<Arc<View>>>),
    Idle(SeatId, bool),
    /// A call about a borrowed seat, which the engine neither keeps alive nor returns.
    Borrowing(Operation, Promise<Result<Reply>>),
    /// The lease was dropped.
    Dropped(SeatId),
    /// The lease was dropped by a panic, or the future of its checkout was dropped or has failed.
    Abandoned(SeatId),
    Return {
        lease_id: String,
        view: Option<Arc<View>>,
        crashed: bool,
        caller: Promise<Result<()>>,
    },
    /// Returns a lease of a borrowed seat.
    Unshare(SeatId, Promise<Result<()>>),
    Key(String, Promise<Result<PublicKey>>),
    /// Asks to be told when the returns that are under way have ended.
    Flush(Promise<Result<()>>),
    Close {
        crashed: bool,
        caller: Promise<Result<()>>,
    },
    Landed(u64, Outcome),
}

/// What a thread returns while it panics, from a destructor, is returned as crashed.
impl Message {
    pub fn dropped(seat: SeatId) -> Self {
        if panicking() { Self::Abandoned(seat) } else { Self::Dropped(seat) }
    }

    pub fn give_back(
        lease_id: String,
        view: Option<Arc<View>>,
        caller: Promise<Result<()>>,
    ) -> Self {
        Self::Return { lease_id, view, crashed: panicking(), caller }
    }

    pub fn close(caller: Promise<Result<()>>) -> Self {
        Self::Close { crashed: panicking(), caller }
    }
}

/// Why a call is made.
enum Purpose {
    Checkout {
        seat: SeatId,
        order: Order,
        caller: Promise<Result<Arc<View>>>,
    },
    /// One of the requests by which a checkout waits.
    Wait(Box<Wait>),
    Leave,
    Borrowing(Promise<Result<Reply>>),
    /// A heartbeat, or the checkout that replaces an expired lease.
    Keep(SeatId),
    /// A checkout that is no longer wanted, but may be granted.
    Undo(Ending),
    Return(String, Ending),
    /// The return of a grant that does not count.
    Reject(Option<Rejected>),
    /// The return of a lease that a dead process left, or that a checkout is about to continue.
    Leftover(String),
    Keys,
}

pub(crate) struct Settings {
    pub timeout: Duration,
    pub attempt_timeout: Duration,
    pub grace: Duration,
    pub gather: bool,
}

pub(crate) struct Engine {
    settings: Settings,
    prover: Arc<Prover>,
    now: Now,
    /// When the last sleep ended, in total time.
    woke: Duration,
    calls: Calls<Purpose>,
    /// The checkouts that callers wait for, each with its idempotency key if the caller chose it.
    asking: BTreeMap<SeatId, (CallId, Option<String>)>,
    seats: BTreeMap<SeatId, Seat>,
    /// The seats that have or had a lease ID: several if a checkout was repeated with its key.
    holders: HashMap<String, Vec<SeatId>>,
    beats: BTreeSet<(Duration, SeatId)>,
    /// The leases of borrowed seats, and when their files are looked at again.
    shares: BTreeMap<SeatId, Share>,
    next_look: Duration,
    /// The IDs of all borrowed seats that have served a lease.
    served: HashSet<String>,
    /// The IDs of all leases that have lapsed. Their use goes on, so they are returned as crashed.
    lapsed: HashSet<String>,
    file: LeaseFile,
    sweep: Sweep,
    keys: KeySet,
    /// Callbacks that are due.
    notices: Vec<Notice>,
    /// Who waits for the returns, and until when.
    flushes: Vec<(Duration, Promise<Result<()>>)>,
    /// Once the client is closing: until when, and a return that has failed since.
    closing: Option<(Duration, Result<()>)>,
}

impl Engine {
    pub fn new(settings: Settings, prover: Arc<Prover>, router: Router, file: LeaseFile) -> Self {
        Self {
            calls: Calls::new(router, settings.attempt_timeout, settings.gather),
            settings,
            prover,
            now: Now::default(),
            woke: Duration::ZERO,
            asking: BTreeMap::new(),
            seats: BTreeMap::new(),
            holders: HashMap::new(),
            beats: BTreeSet::new(),
            shares: BTreeMap::new(),
            next_look: Duration::ZERO,
            served: HashSet::new(),
            lapsed: HashSet::new(),
            file,
            sweep: Sweep::default(),
            keys: KeySet::default(),
            notices: Vec::new(),
            flushes: Vec::new(),
            closing: None,
        }
    }

    /// Moves on to `now`, handles the messages, and returns the requests to send.
    fn turn(&mut self, now: Now, messages: impl IntoIterator<Item = Message>) -> Vec<Trip> {
        let now = now.after(self.now);
        let before = std::mem::replace(&mut self.now, now);
        if now.stopped > before.stopped {
            self.wake();
        }
        for message in messages {
            self.handle(message);
            self.settle();
        }
        self.beat_due();
        self.look_due();
        self.calls.tick(now);
        self.settle();
        self.flush();
        std::iter::from_fn(|| self.calls.depart(now)).collect()
    }

    /// When the next turn is due without a message.
    fn next_timer(&self) -> Option<Duration> {
        let beat = self.beats.first().map(|(due, _)| *due);
        let flushes = self.flushes.iter().map(|(until, _)| *until);
        let look = (!self.shares.is_empty()).then_some(self.next_look);
        flushes.chain(beat).chain(look).chain(self.calls.next_timer()).min()
    }

    fn is_closed(&self) -> bool {
        self.closing.is_some() && self.flushes.is_empty()
    }

    fn handle(&mut self, message: Message) {
        match message {
            Message::Checkout(.., caller) | Message::Wait(.., caller) if self.closing.is_some() => {
                caller.keep(Err(Error::Closed))
            }
            Message::Checkout(seat, order, caller) => match self.share(seat, &order) {
                Some(view) => caller.keep(Ok(view)),
                None => self.check_out(seat, order, caller),
            },
            Message::Wait(seat, order, reporter, caller) => match self.share(seat, &order) {
                Some(view) => caller.keep(Ok(view)),
                None => self.join(seat, order, reporter, caller),
            },
            Message::Idle(seat, idle) => self.set_idle(seat, idle),
            Message::Borrowing(operation, caller) if operation.kind != Kind::Checkout => {
                self.calls.start(self.call(operation, Purpose::Borrowing(caller)));
            }
            Message::Borrowing(_, caller) if self.closing.is_some() => {
                caller.keep(Err(Error::Closed))
            }
            Message::Borrowing(operation, caller) => {
                self.start_checkout(operation, Purpose::Borrowing(caller));
            }
            Message::Dropped(seat) => self.dropped(seat, false),
            Message::Abandoned(seat) => self.dropped(seat, true),
            Message::Return { lease_id, view, crashed, caller } => {
                self.return_by_id(lease_id, view, crashed, caller)
            }
            Message::Unshare(seat, caller) => {
                self.unshare(seat);
                caller.keep(Ok(()));
            }
            Message::Key(id, caller) => self.find_key(id, caller),
            Message::Flush(caller) => self.flushes.push((self.now.awake + CLOSE_TIMEOUT, caller)),
            Message::Close { crashed, caller } => {
                if self.closing.is_none() {
                    self.return_all(crashed);
                }
                let (until, _) =
                    self.closing.get_or_insert((self.now.awake + CLOSE_TIMEOUT, Ok(())));
                self.flushes.push((*until, caller));
            }
            Message::Landed(trip, outcome) => self.calls.land(trip, outcome, self.now),
        }
    }

    fn call(&self, operation: Operation, purpose: Purpose) -> Call<Purpose> {
        Call::new(operation, purpose, self.now.awake + self.settings.timeout)
    }

    /// Acts on the calls that have ended.
    fn settle(&mut self) {
        while let Some((call, result)) = self.calls.next_ended() {
            let unknown = call.may_take_effect();
            let result = match self.verify(&call, result) {
                Ok(result) => result,
                Err(unfit) => {
                    self.reject(call.purpose, unfit);
                    continue;
                }
            };
            match call.purpose {
                Purpose::Checkout { seat, order, caller } => {
                    self.checked_out(seat, order, caller, result, call.deadline)
                }
                Purpose::Wait(wait) => self.waited(wait, result, unknown),
                Purpose::Leave => {}
                Purpose::Borrowing(caller) => caller.keep(result.map(|answer| answer.reply)),
                Purpose::Keep(seat) => self.kept(seat, &call, result),
                Purpose::Undo(ending) => self.undo(&call.operation, result, ending),
                Purpose::Return(lease_id, ending) => {
                    self.returned(&lease_id, result.map(drop), ending)
                }
                Purpose::Reject(rejected) => tell_rejected(rejected),
                Purpose::Leftover(lease_id) => self.swept(&lease_id, result.err()),
                Purpose::Keys => self.fetched_keys(result),
            }
        }
    }

    /// Answers those who wait for the returns, if there are none left or their time is up.
    fn flush(&mut self) {
        if self.flushes.is_empty() {
            return;
        }
        let returns = |call: &Call<_>| {
            matches!(
                call.purpose,
                Purpose::Return(..)
                    | Purpose::Undo(_)
                    | Purpose::Reject(_)
                    | Purpose::Leave
                    | Purpose::Borrowing(_)
            )
        };
        let (busy, now) = (self.calls.iter().any(returns), self.now.awake);
        if self.closing.as_ref().is_some_and(|(until, _)| !busy || *until <= now) {
            self.calls.give_up_all();
            self.settle();
            self.file.unlock();
            if let Some((_, result)) = &self.closing {
                self.flushes.drain(..).for_each(|(_, caller)| caller.keep(result.clone()));
            }
        }
        // A promise that is dropped wakes its caller too.
        self.flushes.retain(|(until, _)| busy && now < *until);
    }
}
