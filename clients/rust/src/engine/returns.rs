//! Every way in which a seat goes back.

use std::collections::HashSet;
use std::mem;
use std::sync::Arc;

use super::calls::Answer;
use super::{Engine, Purpose, SeatId};
use crate::lease::View;
use crate::promise::Promise;
use crate::wire::{Operation, Reply};
use crate::{Error, Result};

/// How a seat is returned, and who is told how that went.
#[derive(Default)]
pub(super) struct Ending {
    view: Option<Arc<View>>,
    caller: Option<Promise<Result<()>>>,
    /// The program has panicked, or never got the seat. Its use goes on with the next checkout.
    crashed: bool,
}

impl Engine {
    pub(super) fn dropped(&mut self, seat: SeatId, crashed: bool) {
        if let Some((id, _)) = self.asking.remove(&seat) {
            let purpose = match self.calls.get_mut(id) {
                Some(call) if call.may_take_effect() => {
                    call.hurry(self.now.awake + self.settings.timeout);
                    let ending = Ending { crashed: true, ..Ending::default() };
                    Some(mem::replace(&mut call.purpose, Purpose::Undo(ending)))
                }
                _ => self.calls.cancel(id).map(|call| call.purpose),
            };
            if let Some(Purpose::Wait(wait)) = purpose {
                self.leave(wait.ticket_id);
            }
        }
        self.unshare(seat);
        self.let_go(seat, Ending { crashed, ..Ending::default() });
    }

    pub(super) fn return_by_id(
        &mut self,
        lease_id: String,
        view: Option<Arc<View>>,
        crashed: bool,
        caller: Promise<Result<()>>,
    ) {
        if let Some((&seat, _)) = self.shares.iter().find(|(_, share)| share.lease_id == lease_id) {
            self.unshare(seat);
        }
        // The server would give the borrowed seat to others.
        if self.served.contains(&lease_id) {
            return caller.keep(Ok(()));
        }
        let ending = |caller| Ending { view, caller: Some(caller), crashed };
        let mut seats = self.holders.get(&lease_id).cloned().unwrap_or_default();
        let Some(last) = seats.pop() else {
            return match self.prover.files.void_lease(&lease_id) {
                Ok(()) => self.give_back(lease_id, ending(caller)),
                Err(error) => caller.keep(Err(error)),
            };
        };
        for seat in seats {
            self.let_go(seat, Ending::default());
        }
        self.let_go(last, ending(caller));
    }

    pub(super) fn return_all(&mut self, crashed: bool) {
        let seats: Vec<_> = self
            .asking
            .keys()
            .chain(self.seats.keys())
            .chain(self.shares.keys())
            .copied()
            .collect();
        for seat in seats {
            self.dropped(seat, crashed);
        }
        // The others in the file are those whose return has failed before.
        let under_way = self.calls.iter().filter_map(|call| match &call.purpose {
            Purpose::Return(lease_id, _) => Some(lease_id.clone()),
            _ => None,
        });
        let under_way: HashSet<_> = under_way.collect();
        for lease_id in self.file.ids() {
            if !under_way.contains(&lease_id) {
                self.give_back(lease_id, Ending { crashed, ..Ending::default() });
            }
        }
    }

    /// Stops a seat's heartbeats and returns its lease, unless another seat has it too.
    fn let_go(&mut self, id: SeatId, ending: Ending) {
        let Some(seat) = self.unseat(id) else { return };
        seat.view.give_up();
        let lease_id = seat.lease_id().to_owned();
        if seat.again.is_some() {
            self.file.remove(&lease_id);
        }
        let ending = Ending { view: Some(seat.view), ..ending };
        let call = seat.call.and_then(|call| self.calls.get_mut(call).map(|open| (call, open)));
        match (seat.again, call) {
            (Some(_), Some((_, call))) if call.may_take_effect() => {
                call.purpose = Purpose::Undo(ending);
                return;
            }
            (Some(again), None) if again.unknown => {
                let mut call = self.call(again.operation(&seat.order), Purpose::Undo(ending));
                call.unknown = true;
                self.calls.start(call);
            }
            (Some(_), _) => self.conclude(ending, Ok(())),
            (None, _) if self.holders.contains_key(&lease_id) => self.conclude(ending, Ok(())),
            (None, _) => self.give_back(lease_id, ending),
        }
        if let Some(call) = seat.call {
            self.calls.cancel(call);
        }
    }

    fn give_back(&mut self, lease_id: String, ending: Ending) {
        let operation =
            Operation::give_back(&lease_id, ending.crashed || self.lapsed.contains(&lease_id));
        self.calls.start(self.call(operation, Purpose::Return(lease_id, ending)));
    }

    /// Returns what a checkout was granted that nobody wants any more.
    pub(super) fn undo(&mut self, checkout: &Operation, result: Result<Answer>, ending: Ending) {
        match result {
            Ok(Answer { reply: Reply::Grant(grant), .. }) if grant.ended().is_none() => {
                // The caller may have asked again with the same key, and so for the same lease.
                let wanted = self.holders.contains_key(&grant.lease_id)
                    || self.asking.values().any(|(_, key)| *key == checkout.idempotency_key);
                if !wanted {
                    ending.view.iter().for_each(|view| view.replace(&grant));
                    self.file.add(&grant.lease_id, &checkout.lease_kind);
                    self.give_back(grant.lease_id, ending);
                }
            }
            Ok(Answer { reply: Reply::Ticket(ticket), .. }) => self.leave(Some(ticket.ticket_id)),
            Err(error) if !error.is_definite() => self.conclude(ending, Err(error)),
            _ => self.conclude(ending, Ok(())),
        }
    }

    pub(super) fn returned(&mut self, lease_id: &str, result: Result<()>, ending: Ending) {
        if result.as_ref().err().is_none_or(Error::is_definite) {
            self.file.remove(lease_id);
        }
        self.conclude(ending, result);
    }

    fn conclude(&mut self, Ending { view, caller, .. }: Ending, result: Result<()>) {
        match (&result, view, &mut self.closing) {
            (Ok(()), Some(view), _) => self.notices.extend(view.confirm_return()),
            (Err(error), Some(view), _) if error.is_gone() && caller.is_some() => {
                self.notices.extend(view.lose(error.clone()));
            }
            (Err(error), _, Some((_, closed))) if !error.is_gone() => *closed = Err(error.clone()),
            _ => {}
        }
        if let Some(caller) = caller {
            caller.keep(result);
        }
    }
}
