//! Tries calls until they have a definite answer, and sends those that wait as one request.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::time::Duration;

pub(super) use super::call::Call;
use super::call::Stage;
use super::clock::{Now, on_grid};
use crate::checkout::whole_seconds;
use crate::http::MOST_REQUESTS;
use crate::route::{Base, Router, Target};
use crate::wire::{Failure, Kind, Outcome, Reply, Request};
use crate::{Code, Error, Result, proxy, random};

/// A healthy leader answers within milliseconds. After this long, the server's URL takes over from
/// a hinted address, and a request no longer holds up the next.
const PATIENCE: Duration = Duration::from_secs(1);
/// The pause between attempts doubles. A new leader is usually elected within a second.
const FIRST_PAUSE: Duration = Duration::from_millis(50);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);
const PAUSE_GRID: Duration = Duration::from_millis(20);
/// An attempt with less time would only turn a known outcome into an unknown one. An attempt that
/// runs out with its call has as long to report whether it was sent at all.
const MARGIN: Duration = Duration::from_millis(200);
/// How far beyond its end a checkout may go for the answer to its last request.
const OVERTIME: Duration = Duration::from_secs(3);
const MOST_OPERATIONS: usize = 1000;
/// Servers take a megabyte.
const MOST_BYTES: usize = 512 << 10;

pub(super) type CallId = u64;

pub(super) struct Answer {
    pub reply: Reply,
    /// The server has acted no earlier than this.
    pub sent: Now,
}

/// A request to send. Its outcome goes to `Calls::land`.
pub(super) struct Trip {
    pub id: u64,
    pub to: Base,
    pub request: Request,
    pub timeout: Duration,
}

struct Flight {
    calls: Vec<CallId>,
    target: Target,
    waits: bool,
}

/// What a failed attempt means for its call.
#[derive(Clone, Copy, PartialEq)]
enum Verdict {
    Final,
    Later,
    AtOnce,
    /// The batch was refused, which says nothing about its parts.
    Alone,
}

pub(super) struct Calls<P> {
    router: Router,
    attempt_timeout: Duration,
    gather: bool,
    last_id: u64,
    open: BTreeMap<CallId, Call<P>>,
    timers: BTreeSet<(Duration, CallId)>,
    /// The queues may have IDs of calls that have ended.
    together: VecDeque<CallId>,
    alone: VecDeque<CallId>,
    waiting: VecDeque<CallId>,
    flights: HashMap<u64, Flight>,
    /// How many flights are not those of waits, which must hold nothing up.
    busy: usize,
    /// The trip that `together` waits for, and until when.
    gate: Option<(u64, Duration)>,
    ended: VecDeque<(Call<P>, Result<Answer>)>,
}

impl<P> Calls<P> {
    pub fn new(router: Router, attempt_timeout: Duration, gather: bool) -> Self {
        Self {
            router,
            attempt_timeout,
            gather,
            last_id: 0,
            open: BTreeMap::new(),
            timers: BTreeSet::new(),
            together: VecDeque::new(),
            alone: VecDeque::new(),
            waiting: VecDeque::new(),
            flights: HashMap::new(),
            busy: 0,
            gate: None,
            ended: VecDeque::new(),
        }
    }

    pub fn start(&mut self, call: Call<P>) -> CallId {
        self.last_id += 1;
        self.open.insert(self.last_id, call);
        self.enqueue(self.last_id);
        self.last_id
    }

    /// Starts a call that waits until `time`, or until `resume` if it is held.
    pub fn start_at(&mut self, call: Call<P>, time: Duration) -> CallId {
        self.last_id += 1;
        self.open.insert(self.last_id, call);
        self.set(self.last_id, Stage::Paused, time);
        self.last_id
    }

    pub fn resume(&mut self) {
        let held = |(id, call): (&CallId, &Call<P>)| {
            (call.held && call.stage == Stage::Paused && call.attempts == 0).then_some(*id)
        };
        for id in self.open.iter().filter_map(held).collect::<Vec<_>>() {
            self.enqueue(id);
        }
    }

    pub fn get_mut(&mut self, id: CallId) -> Option<&mut Call<P>> {
        self.open.get_mut(&id)
    }

    pub fn iter(&self) -> impl Iterator<Item = &Call<P>> {
        self.open.values()
    }

    /// Forgets a call. What comes of an attempt that is on its way is ignored.
    pub fn cancel(&mut self, id: CallId) -> Option<Call<P>> {
        let call = self.open.remove(&id)?;
        self.timers.remove(&(call.due, id));
        Some(call)
    }

    pub fn next_ended(&mut self) -> Option<(Call<P>, Result<Answer>)> {
        self.ended.pop_front()
    }

    pub fn next_timer(&self) -> Option<Duration> {
        let gate = self.gate.map(|(_, until)| until);
        self.timers.first().map(|(due, _)| *due).into_iter().chain(gate).min()
    }

    /// Ends pauses, and the calls whose time is up.
    pub fn tick(&mut self, now: Now) {
        self.gate.take_if(|(_, until)| *until <= now.awake);
        while let Some(&(due, id)) = self.timers.first().filter(|(due, _)| *due <= now.awake) {
            let call = &self.open[&id];
            if call.stage == Stage::Paused && due.max(now.awake) < call.deadline {
                self.enqueue(id);
            } else {
                self.end(id, Err(call.unfinished()));
            }
        }
    }

    pub fn give_up_all(&mut self) {
        while let Some((&id, call)) = self.open.first_key_value() {
            self.end(id, Err(call.unfinished()));
        }
    }

    /// Returns the next request that may leave. What is wanted while one is on its way makes up
    /// the next; nothing waits for company.
    pub fn depart(&mut self, now: Now) -> Option<Trip> {
        if let Some(id) = board(&mut self.waiting, &self.open, 1).pop() {
            return self.depart_waiting(id, now);
        }
        if self.busy >= MOST_REQUESTS {
            return None;
        }
        if !self.gather {
            self.alone.append(&mut self.together);
        }
        let mut ids = board(&mut self.alone, &self.open, 1);
        let gathered = ids.is_empty() && self.gate.is_none();
        if gathered {
            ids = board(&mut self.together, &self.open, MOST_OPERATIONS);
        }
        let calls: Vec<_> = ids.iter().map(|id| &self.open[id]).collect();
        let left = calls.iter().map(|call| call.deadline).max()?.saturating_sub(now.awake);
        let request = Request::of(&calls.iter().map(|call| &call.operation).collect::<Vec<_>>());
        let target = self.router.pick(calls[0].operation.kind != Kind::Keys);
        let timeout = self.attempt_timeout.min(left);
        let timeout = if target.hinted { timeout.min(PATIENCE) } else { timeout };
        for &id in &ids {
            let Some(call) = self.open.get_mut(&id) else { continue };
            call.begin_attempt(now);
            let margin = match (call.operation.kind, ids.len()) {
                // Its deadline may be the lapse of its lease, which must not be put off.
                (Kind::Heartbeat, _) => Duration::ZERO,
                // Its request ends at the deadline too, and knows whether it was sent.
                (Kind::Checkout, 1) => OVERTIME,
                _ => MARGIN,
            };
            let due = call.deadline + margin;
            self.set(id, Stage::Sent, due);
        }
        self.last_id += 1;
        let trip = Trip { id: self.last_id, to: target.base.clone(), request, timeout };
        self.flights.insert(trip.id, Flight { calls: ids, target, waits: false });
        self.busy += 1;
        if gathered {
            self.gate = Some((trip.id, now.awake + PATIENCE));
        }
        Some(trip)
    }

    /// Sends a checkout that waits. The server is slow on purpose, so the attempt gets that time too.
    fn depart_waiting(&mut self, id: CallId, now: Now) -> Option<Trip> {
        let call = self.open.get_mut(&id)?;
        let left = call.deadline.saturating_sub(now.awake);
        call.begin_attempt(now);
        call.operation.wait_seconds = call.operation.wait_seconds.min(whole_seconds(left)).max(1);
        let least = Duration::from_secs(call.operation.wait_seconds) + PATIENCE;
        let (request, target) = (Request::of(&[&call.operation]), self.router.pick(true));
        let timeout = if target.hinted { least } else { self.attempt_timeout.max(least) };
        let timeout = timeout.min(left + OVERTIME);
        self.set(id, Stage::Sent, now.awake + timeout.max(left) + MARGIN);
        self.last_id += 1;
        let trip = Trip { id: self.last_id, to: target.base.clone(), request, timeout };
        let flight = Flight { calls: vec![id], target, waits: true };
        self.flights.insert(trip.id, flight);
        Some(trip)
    }

    /// Settles the calls of a request, each by its own result.
    pub fn land(&mut self, trip: u64, outcome: Outcome, now: Now) {
        let Some(Flight { calls, target, waits }) = self.flights.remove(&trip) else {
            return;
        };
        self.busy -= usize::from(!waits);
        self.gate.take_if(|(holder, _)| *holder == trip);
        if let Some(hint) = &outcome.leader {
            self.router.learn(hint, now.awake);
        }
        let has_new_key = |failure: &Failure| outcome.new_key && failure.refuses_key();
        match outcome.results {
            Ok(results) => {
                for (id, result) in calls.into_iter().zip(results) {
                    let Some(sent) = self.open.get(&id).map(|call| call.sent) else { continue };
                    match result {
                        Ok(reply) => self.end(id, Ok(Answer { reply, sent })),
                        Err(failure) if has_new_key(&failure) => {
                            self.fail(id, &failure, Verdict::AtOnce, now)
                        }
                        Err(failure) => self.fail(id, &failure, by_refusal(&failure), now),
                    }
                }
            }
            Err(failure) => {
                let mut verdict = if has_new_key(&failure) {
                    Verdict::AtOnce
                } else {
                    self.judge(&target, &failure, now)
                };
                if let (Some(refusal), Verdict::Final, 2..) =
                    (failure.refusal(), verdict, calls.len())
                {
                    // Some keys may return leases, but use no batches.
                    self.gather &= refusal.code != Some(Code::MissingScope);
                    verdict = Verdict::Alone;
                }
                for id in calls {
                    self.fail(id, &failure, verdict, now);
                }
            }
        }
    }

    /// Decides how to go on after a request that failed as a whole, and tells the router.
    fn judge(&mut self, target: &Target, failure: &Failure, now: Now) -> Verdict {
        if let Some(refusal) = failure.refusal().filter(|refusal| refusal.is_from_server()) {
            let stranger =
                matches!(refusal.code, Some(Code::MisdirectedRequest | Code::TenantNotFound));
            if !(target.hinted && stranger) {
                if refusal.retryable {
                    self.router.unsettled(target);
                }
                return by_refusal(failure);
            }
        }
        self.router.failed(target, now.awake);
        match failure {
            _ if target.hinted => Verdict::AtOnce, // the server's own URL was not at fault
            Failure::NotSent { hopeless: true, .. } if self.router.homes() == 1 => Verdict::Final,
            Failure::Proxy { status, .. } if proxy::is_final(*status) => Verdict::Final,
            _ => by_refusal(failure),
        }
    }

    fn fail(&mut self, id: CallId, failure: &Failure, verdict: Verdict, now: Now) {
        let Some(call) = self.open.get_mut(&id) else { return };
        call.stage = Stage::Paused;
        call.unknown |= failure.may_have_had_effect();
        let left = call.deadline.saturating_sub(now.awake);
        // An attempt that the deadline cut short says less than the one before.
        if !left.is_zero() || call.cause.is_none() {
            (call.cause, call.proxy_status) = (Some(failure.describe()), failure.proxy_status());
        }
        let asked = failure.refusal().and_then(|refusal| refusal.retry_after).unwrap_or_default();
        call.alone |= verdict == Verdict::Alone;
        if verdict == Verdict::AtOnce || (verdict == Verdict::Alone && asked.is_zero()) {
            return self.set(id, Stage::Paused, now.awake);
        }
        call.failures += 1;
        call.not_before = now.awake + asked;
        if verdict == Verdict::Final || (!asked.is_zero() && asked >= left) {
            let error = match failure.refusal().cloned().map(Error::from) {
                Some(refusal) if refusal.is_definite() || !call.may_take_effect() => refusal,
                _ => call.unfinished(),
            };
            return self.end(id, Err(error));
        }
        let spare = left.saturating_sub(asked);
        let due = if spare < MARGIN {
            call.deadline
        } else {
            let pause = LONGEST_PAUSE.min(FIRST_PAUSE * (1 << (call.failures - 1).min(8)));
            on_grid(now.awake + asked + random::jitter(pause).min(spare / 2), PAUSE_GRID)
        };
        self.set(id, Stage::Paused, due);
    }

    fn enqueue(&mut self, id: CallId) {
        let call = &self.open[&id];
        match call.operation.kind {
            Kind::Wait => self.waiting.push_back(id),
            _ if call.alone => self.alone.push_back(id),
            _ => self.together.push_back(id),
        }
        self.set(id, Stage::Queued, call.deadline);
    }

    fn set(&mut self, id: CallId, stage: Stage, due: Duration) {
        let Some(call) = self.open.get_mut(&id) else { return };
        self.timers.remove(&(call.due, id));
        (call.stage, call.due) = (stage, due);
        self.timers.insert((due, id));
    }

    fn end(&mut self, id: CallId, result: Result<Answer>) {
        if let Some(call) = self.cancel(id) {
            self.ended.push_back((call, result));
        }
    }
}

fn by_refusal(failure: &Failure) -> Verdict {
    match failure.refusal() {
        Some(refusal) if !refusal.retryable => Verdict::Final,
        _ => Verdict::Later,
    }
}

/// Takes from a queue what fits into one request.
fn board<P>(
    queue: &mut VecDeque<CallId>,
    open: &BTreeMap<CallId, Call<P>>,
    most: usize,
) -> Vec<CallId> {
    let (mut ids, mut bytes) = (Vec::new(), 0);
    while ids.len() < most && bytes < MOST_BYTES {
        let Some(id) = queue.pop_front() else { break };
        if let Some(call) = open.get(&id) {
            bytes += call.operation.body.len();
            ids.push(id);
        }
    }
    ids
}
