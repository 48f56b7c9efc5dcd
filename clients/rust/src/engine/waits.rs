//! Checkouts that wait in the server's queue.

use std::mem;
use std::sync::Arc;
use std::time::Duration;

use hyper::http::StatusCode;

use super::calls::{Answer, Call};
use super::{CLOSE_TIMEOUT, Engine, Purpose, SeatId};
use crate::builder::CENTURY;
use crate::checkout::Order;
use crate::lease::View;
use crate::promise::Promise;
use crate::queue::Reporter;
use crate::wire::{Kind, Operation, Reply};
use crate::{Code, Error, Refusal, Result, proxy};

/// A request is held back no longer, so that the place stays fresh and a dead node is noticed.
const MOST_WAIT_SECONDS: u64 = 5;
/// The least time from one request to the next. A server that is full answers at once.
const PACE: Duration = Duration::from_secs(1);

pub(super) struct Wait {
    pub seat: SeatId,
    pub order: Order,
    key: String,
    /// It has not asked yet, and waits for the sweep.
    held: bool,
    until: Duration,
    pub ticket_id: Option<String>,
    /// The latest, also of a ticket that has expired.
    place: Option<u32>,
    reporter: Reporter,
    pub caller: Promise<Result<Arc<View>>>,
}

impl Engine {
    pub(super) fn join(
        &mut self,
        seat: SeatId,
        mut order: Order,
        reporter: Reporter,
        caller: Promise<Result<Arc<View>>>,
    ) {
        self.claim_for(&mut order);
        let key = order.first_key();
        let until = self.now.awake + order.wait.min(CENTURY);
        let (ticket_id, place) = (None, None);
        let wait = Wait { seat, order, key, held: true, until, ticket_id, place, reporter, caller };
        let start = self.sweeping_until().unwrap_or(self.now.awake);
        self.ask_at(Box::new(wait), start, false);
    }

    fn ask_at(&mut self, mut wait: Box<Wait>, start: Duration, unknown: bool) {
        let within_attempt = self.settings.attempt_timeout.as_secs().saturating_sub(1);
        // Without a ticket it is brief: only then is there a place to tell, and one to give up.
        let most = if wait.ticket_id.is_some() { MOST_WAIT_SECONDS } else { 1 };
        let seconds = within_attempt.clamp(1, most);
        let operation = wait.order.waiting(wait.key.clone(), wait.ticket_id.as_deref(), seconds);
        // However short the wait, the server is asked once.
        let deadline = if wait.place.is_none() { wait.until.max(start + PACE) } else { wait.until };
        let (seat, chosen_key) = (wait.seat, wait.order.idempotency_key.clone());
        let held = mem::take(&mut wait.held);
        let call = Call { unknown, held, ..Call::new(operation, Purpose::Wait(wait), deadline) };
        self.asking.insert(seat, (self.calls.start_at(call, start.min(deadline)), chosen_key));
    }

    /// Acts on the end of a wait's call.
    pub(super) fn waited(&mut self, mut wait: Box<Wait>, result: Result<Answer>, unknown: bool) {
        self.asking.remove(&wait.seat);
        let now = self.now.awake;
        let goes_on = now < wait.until;
        let error = match result {
            Ok(Answer { reply: Reply::Ticket(ticket), sent }) => {
                let place = ticket.place();
                wait.reporter.tell(place);
                (wait.ticket_id, wait.place) = (Some(ticket.ticket_id), Some(place.number));
                if goes_on {
                    let pause = (sent.total() + PACE).saturating_sub(self.now.total());
                    return self.ask_at(wait, now + pause, false);
                }
                unavailable(wait.place)
            }
            Ok(answer) => {
                let view = self.seat(wait.seat, wait.order, answer);
                return wait.caller.keep(Ok(view));
            }
            Err(error) if error.code() == Some(Code::TicketExpired) => {
                let pause = if wait.ticket_id.take().is_some() { Duration::ZERO } else { PACE };
                if goes_on {
                    return self.ask_at(wait, now + pause, false);
                }
                unavailable(wait.place)
            }
            Err(error) if wait.order.falls_back(&error) => {
                self.leave(wait.ticket_id.take());
                wait.key = wait.order.first_key();
                return self.ask_at(wait, now, false);
            }
            Err(error) if error.is_definite() || wait.place.is_none() => error,
            Err(error) if error.proxy_status().is_some_and(proxy::is_final) => error,
            // The server has answered before, so even a name that does not resolve is an outage.
            Err(error) if goes_on => {
                let asked = error.refusal().and_then(|refusal| refusal.retry_after);
                return self.ask_at(wait, now + PACE.max(asked.unwrap_or_default()), unknown);
            }
            Err(error) if unknown => error,
            Err(_) => unavailable(wait.place),
        };
        wait.order.continues = None; // before the caller can start another program
        self.leave(wait.ticket_id);
        wait.caller.keep(Err(error));
    }

    /// Gives a ticket up. If that fails, it expires within a minute.
    pub(super) fn leave(&mut self, ticket_id: Option<String>) {
        let Some(id) = ticket_id else { return };
        let (operation, deadline) =
            (Operation::new(Kind::Leave, id), self.now.awake + CLOSE_TIMEOUT);
        self.calls.start(Call::new(operation, Purpose::Leave, deadline));
    }
}

fn unavailable(place: Option<u32>) -> Error {
    let place = place.map(|place| format!(", at place {place} in the queue")).unwrap_or_default();
    let detail = format!("no seat came free before the wait was over{place}");
    Refusal::implied(Code::LicenseUnavailable, StatusCode::CONFLICT, detail).into()
}
