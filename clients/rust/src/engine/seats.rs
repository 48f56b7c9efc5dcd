//! Checkouts, and keeping their leases alive (`docs/reference/lease-life.md`).

use std::sync::Arc;
use std::time::Duration;

use super::calls::{Answer, Call, CallId};
use super::clock::{Now, on_grid};
use super::{Engine, Purpose, SeatId, ServerTime, Settings};
use crate::checkout::Order;
use crate::lease::View;
use crate::promise::Promise;
use crate::wire::{Grant, Operation, Reply};
use crate::{Code, Error, Result, random};

/// Bounds the pause after a failed heartbeat, whose cause may last, such as a key's restrictions.
const LONGEST_PAUSE: Duration = Duration::from_secs(15);
const SHORTEST_PAUSE: Duration = Duration::from_millis(10);
/// How long the network gets to return after a sleep.
const WAKING: Duration = Duration::from_secs(120);
/// Heartbeats leave at this many moments of an interval: together, but not too many at once.
const MOMENTS: u32 = 64;

/// A lease that is kept alive. It has either a call under way or an entry in `Engine::beats`.
pub(super) struct Seat {
    pub order: Order,
    pub view: Arc<View>,
    /// The lease's ID, after those that it had before and those of its job's further leases.
    ids: Vec<String>,
    ttl: Duration,
    interval: Duration,
    /// When the last successful request was sent. The server counts the TTL from no earlier.
    confirmed: Now,
    /// The server has refused a heartbeat since then.
    refused: bool,
    pub call: Option<CallId>,
    due: Duration,
    failure: Option<Error>,
    /// What the server has last signed. `None` if replies are not verified.
    pub time: Option<ServerTime>,
    /// That of the checkout's verified token.
    pub issuer_host: String,
    idle: bool,
    /// No heartbeat has been begun since `idle` changed.
    untold: bool,
    /// Set while an expired lease is being replaced.
    pub again: Option<Again>,
}

/// The checkout that replaces an expired lease. Its key stays until there is a definite answer.
pub(super) struct Again {
    key: String,
    cost: Cost,
    pub unknown: bool,
    asked: Now,
}

#[derive(Clone, Copy, PartialEq)]
enum Cost {
    /// It regains the seats, which adds no use.
    Free,
    /// It may buy overage.
    Paid,
}

impl Again {
    pub fn operation(&self, order: &Order) -> Operation {
        match self.cost {
            Cost::Free => order.regaining(self.key.clone()),
            Cost::Paid => order.operation(self.key.clone()),
        }
    }
}

impl Seat {
    pub fn lease_id(&self) -> &str {
        self.ids.last().map_or("", String::as_str)
    }

    /// Returns when the lease lapses, in total time.
    fn lapses(&self, settings: &Settings, now: Now, woke: Duration) -> Duration {
        let grace = if self.refused { Duration::ZERO } else { settings.grace };
        let deadline = self.confirmed.total() + self.ttl + grace;
        (woke + WAKING).clamp(deadline, deadline + (now.stopped - self.confirmed.stopped))
    }

    /// Only the seat's own ID is named: one from an unsigned reply could hide a return.
    fn begin_replacement(&mut self, cost: Cost, asked: Now) {
        let ended_id = self.lease_id().to_owned();
        let key = self.order.next_key(&ended_id);
        self.again = Some(Again { key, cost, unknown: false, asked });
    }

    fn heartbeat(&self, nonce: Option<String>) -> Operation {
        Operation::heartbeat(self.lease_id(), self.order.token, self.idle).with_nonce(nonce)
    }
}

impl Engine {
    pub(super) fn check_out(
        &mut self,
        seat: SeatId,
        mut order: Order,
        caller: Promise<Result<Arc<View>>>,
    ) {
        self.claim_for(&mut order);
        let (chosen_key, operation) =
            (order.idempotency_key.clone(), order.operation(order.first_key()));
        let purpose = Purpose::Checkout { seat, order, caller };
        let call = self.start_checkout(operation, purpose);
        self.asking.insert(seat, (call, chosen_key));
    }

    /// Starts a checkout as soon as what crashed programs left has been returned.
    pub(super) fn start_checkout(&mut self, operation: Operation, purpose: Purpose) -> CallId {
        match self.sweeping_until() {
            Some(end) => {
                let call = Call::new(operation, purpose, end + self.settings.timeout);
                self.calls.start_at(Call { held: true, ..call }, end)
            }
            None => self.calls.start(self.call(operation, purpose)),
        }
    }

    /// Acts on the end of a checkout that does not wait.
    pub(super) fn checked_out(
        &mut self,
        seat: SeatId,
        mut order: Order,
        caller: Promise<Result<Arc<View>>>,
        result: Result<Answer>,
        deadline: Duration,
    ) {
        if result.as_ref().is_err_and(|error| order.falls_back(error)) {
            let operation = order.operation(order.first_key());
            let call = Call::new(operation, Purpose::Checkout { seat, order, caller }, deadline);
            self.asking.insert(seat, (self.calls.start(call), None));
        } else {
            self.asking.remove(&seat);
            caller.keep(result.map(|answer| self.seat(seat, order, answer)));
        }
    }

    /// Begins to keep what a caller's checkout was granted.
    pub(super) fn seat(&mut self, id: SeatId, mut order: Order, answer: Answer) -> Arc<View> {
        let Reply::Grant(grant) = answer.reply else { unreachable!("checkouts get grants") };
        if let Some(lost) = order.continues.take() {
            self.file.lost.remove(lost);
        }
        let view = Arc::new(View::new(&grant));
        if let Some(ended) = grant.ended() {
            self.notices.extend(view.lose(ended.into()));
            return view;
        }
        order.narrow_to(&grant.product_id);
        let seat = Seat {
            order,
            view: view.clone(),
            ids: Vec::new(),
            ttl: Duration::ZERO,
            interval: Duration::ZERO,
            confirmed: answer.sent,
            refused: false,
            call: None,
            due: Duration::ZERO,
            failure: None,
            time: None,
            issuer_host: grant.issuer_host.clone(),
            idle: false,
            untold: false,
            again: None,
        };
        self.seats.insert(id, seat);
        self.adopt(id, &grant, answer.sent);
        view
    }

    /// Makes a grant the seat's lease. It was issued after `since`, as far as is known.
    fn adopt(&mut self, id: SeatId, grant: &Grant, since: Now) {
        let Some(seat) = self.seats.get_mut(&id) else { return };
        self.file.add(&grant.lease_id, &seat.order.kind);
        // The expired lease has stayed until now, so that a restart could continue it.
        if seat.lease_id() != grant.lease_id {
            self.file.remove(seat.lease_id());
        }
        for lease_id in grant.with.iter().map(|lease| &lease.id).chain([&grant.lease_id]) {
            self.holders.entry(lease_id.clone()).or_default().push(id);
            seat.ids.push(lease_id.clone());
        }
        seat.view.replace(grant);
        (seat.again, seat.time) = (None, grant.time);
        seat.untold = seat.idle; // a new lease is not idle
        seat.ttl = grant.ttl();
        let asked = Duration::try_from_secs_f64(grant.heartbeat_seconds).unwrap_or(Duration::MAX);
        seat.interval = asked.min(seat.ttl / 2).max(SHORTEST_PAUSE);
        self.extended(id, since);
        if grant.replayed {
            self.schedule(id, self.now.awake); // its age is unknown
        }
    }

    fn extended(&mut self, id: SeatId, since: Now) {
        let Some(seat) = self.seats.get_mut(&id) else { return };
        (seat.confirmed, seat.refused, seat.failure) = (since, false, None);
        seat.view.set_refusal(None);
        let due = since.total() + seat.interval - random::up_to(seat.interval / 5);
        let due = on_grid(due.saturating_sub(self.now.asleep), seat.interval / MOMENTS);
        let due = if seat.untold { self.now.awake } else { due };
        self.schedule(id, due);
    }

    pub(super) fn set_idle(&mut self, id: SeatId, idle: bool) {
        let Some(seat) = self.seats.get_mut(&id).filter(|seat| seat.idle != idle) else { return };
        (seat.idle, seat.untold) = (idle, true);
        // A heartbeat that is under way ends first, or it could arrive after the next and undo it.
        match (&seat.again, seat.call.and_then(|call| self.calls.get_mut(call))) {
            (Some(_), _) => {}
            (None, Some(call)) => call.operation = seat.heartbeat(call.operation.nonce.take()),
            (None, None) => self.schedule(id, self.now.awake),
        }
    }

    fn schedule(&mut self, id: SeatId, due: Duration) {
        let Some(seat) = self.seats.get_mut(&id) else { return };
        self.beats.remove(&(seat.due, id));
        seat.due = due;
        self.beats.insert((due, id));
    }

    /// After a sleep, only the server knows which leases are alive.
    pub(super) fn wake(&mut self) {
        self.woke = self.now.total();
        for id in self.seats.keys().copied().collect::<Vec<_>>() {
            let Some(seat) = self.seats.get_mut(&id) else { continue };
            let call = seat.call.take().and_then(|call| self.calls.cancel(call));
            if let (Some(again), Some(call)) = (&mut seat.again, call) {
                again.unknown = call.may_take_effect();
            }
            self.schedule(id, self.now.awake);
        }
    }

    pub(super) fn beat_due(&mut self) {
        while let Some(&(_, id)) = self.beats.first().filter(|(due, _)| *due <= self.now.awake) {
            self.beats.pop_first();
            self.beat(id);
        }
    }

    fn beat(&mut self, id: SeatId) {
        let Some(seat) = self.seats.get_mut(&id) else { return };
        let left =
            seat.lapses(&self.settings, self.now, self.woke).saturating_sub(self.now.total());
        if left.is_zero() {
            let last = seat.failure.take().map(Box::new);
            return self.lose(id, Error::Lapsed(last));
        }
        let operation = match &seat.again {
            Some(again) => again.operation(&seat.order),
            None => seat.heartbeat(seat.order.nonce()),
        };
        seat.untold = false;
        let limit = self.settings.timeout.min(left);
        let mut call = Call::new(operation, Purpose::Keep(id), self.now.awake + limit);
        // Attempts share their nonce, so a verified reply may have been held back since the first.
        call.counts_from_first = call.operation.nonce.is_some();
        call.unknown = seat.again.as_ref().is_some_and(|again| again.unknown);
        seat.call = Some(self.calls.start(call));
    }

    /// Acts on the end of a seat's call.
    pub(super) fn kept(&mut self, id: SeatId, call: &Call<Purpose>, result: Result<Answer>) {
        let Some(seat) = self.seats.get_mut(&id) else { return };
        seat.call = None;
        let may_buy = !self.settings.grace.is_zero() && seat.order.allows_overage();
        match (result, &mut seat.again) {
            (Ok(Answer { reply: Reply::Beat(beat), sent }), _) => {
                seat.view.extend(beat);
                self.extended(id, sent);
            }
            (Ok(Answer { reply: Reply::Grant(grant), sent }), Some(again)) => match grant.ended() {
                None => {
                    let since = if grant.replayed { again.asked } else { sent };
                    self.adopt(id, &grant, since);
                }
                // It was granted unnoticed, so long ago that it has expired as well.
                Some(ended) if ended.code == Some(Code::LeaseExpired) => {
                    seat.begin_replacement(Cost::Free, self.now);
                    self.retry(id, ended.into(), call.not_before);
                }
                Some(ended) => self.lose(id, ended.into()),
            },
            (Ok(_), _) => unreachable!("a seat sends heartbeats and checkouts"),
            (Err(error), Some(Again { cost: Cost::Free, .. }))
                if may_buy && error.code() == Some(Code::OverageDeclined) =>
            {
                seat.begin_replacement(Cost::Paid, self.now);
                self.schedule(id, self.now.awake);
            }
            (Err(error), Some(_)) if ends_replacement(&error) => self.lose(id, error),
            (Err(error), Some(again)) => {
                again.unknown = call.may_take_effect();
                self.retry(id, error, call.not_before);
            }
            (Err(error), None) if !error.is_gone() => self.retry(id, error, call.not_before),
            (Err(error), None) if error.code() == Some(Code::LeaseReleased) => self.lose(id, error),
            (Err(error), None) => {
                seat.begin_replacement(Cost::Free, self.now);
                seat.failure = Some(error);
                self.schedule(id, self.now.awake);
            }
        }
    }

    fn retry(&mut self, id: SeatId, error: Error, not_before: Duration) {
        let Some(seat) = self.seats.get_mut(&id) else { return };
        let login_refused = error.proxy_status() == Some(407);
        seat.refused |= seat.again.is_none() && error.is_refusal();
        if seat.refused || login_refused || matches!(error, Error::Token(_)) {
            seat.view.set_refusal(seat.view.refusal().or(Some(error.clone())));
        }
        let left =
            seat.lapses(&self.settings, self.now, self.woke).saturating_sub(self.now.total());
        let pause = match error.code() {
            // Each refused login may count against the user's account.
            _ if login_refused => seat.interval,
            Some(Code::LicenseNotActive) => seat.interval / 4,
            // Half of what is left leaves room for more tries, ever closer together.
            _ => random::jitter(LONGEST_PAUSE.min(seat.interval / 2)).min(left / 2),
        };
        // The last try may have no time to learn what an earlier one has.
        if tells_cause(&error) || !seat.failure.as_ref().is_some_and(tells_cause) {
            seat.failure = Some(error);
        }
        // A long Retry-After must leave time for more tries, too.
        let asked = (not_before.saturating_sub(self.now.awake) + pause).min(left / 2);
        let due = self.now.awake + pause.max(asked).max(SHORTEST_PAUSE);
        self.schedule(id, due.min(self.now.awake + left));
    }

    pub(super) fn lose(&mut self, id: SeatId, why: Error) {
        let Some(seat) = self.unseat(id) else { return };
        let has_lapsed = matches!(why, Error::Lapsed(_));
        if has_lapsed {
            self.lapsed.insert(seat.lease_id().to_owned());
        }
        if !self.holders.contains_key(seat.lease_id()) {
            if has_lapsed || (why.is_refusal() && why.code() != Some(Code::LeaseReleased)) {
                self.file.lost.add(&seat.order.kind, seat.lease_id());
            }
            self.file.remove(seat.lease_id());
        }
        self.notices.extend(seat.view.lose(why));
    }

    /// Stops keeping a seat. Its call, if it has one, is left to the caller.
    pub(super) fn unseat(&mut self, id: SeatId) -> Option<Seat> {
        let seat = self.seats.remove(&id)?;
        self.beats.remove(&(seat.due, id));
        for lease_id in &seat.ids {
            let Some(holders) = self.holders.get_mut(lease_id) else { continue };
            holders.retain(|holder| *holder != id);
            if holders.is_empty() {
                self.holders.remove(lease_id);
            }
        }
        Some(seat)
    }
}

/// A rate limit passes, even if the reply doesn't say so.
fn ends_replacement(error: &Error) -> bool {
    error.is_refusal() && error.refusal().is_some_and(|refusal| refusal.status != 429)
}

/// Whether a failure says what keeps a lease from being extended, beyond that no answer came.
fn tells_cause(error: &Error) -> bool {
    matches!(error, Error::Token(_))
        || error.proxy_status().is_some()
        || (error.is_definite() && !error.is_gone())
}
