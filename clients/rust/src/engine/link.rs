//! The threads: one for the engine, and a short-lived one for each request on its way.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{self, ThreadId};
use std::{io, mem, process};

use super::calls::Trip;
use super::clock::{Clock, LOOK_EVERY};
use super::{Engine, Message, SeatId};
use crate::http::Http;
use crate::lease::Notice;
use crate::promise::{Pending, Promise, block_on, promise};
use crate::wire::Failure;
use crate::{Error, Result};

/// Keeps a flood of calls from holding up the timers.
const MOST_MESSAGES_A_TURN: usize = 4096;

/// The way to a running engine, shared by a client and its leases. The last of them closes it.
#[derive(Debug)]
pub(crate) struct Link {
    inbox: Sender<Message>,
    pub process: u32,
    thread: ThreadId,
    seats: AtomicU64,
}

impl Link {
    pub fn start(engine: Engine, http: Http) -> io::Result<Self> {
        let (inbox, messages) = mpsc::channel();
        let runner = Runner { engine, http: Arc::new(http), inbox: inbox.clone() };
        let thread = spawn("cloudlicenses", move || runner.run(&messages))?;
        Ok(Self { inbox, process: process::id(), thread, seats: AtomicU64::new(0) })
    }

    pub fn new_seat(&self) -> SeatId {
        self.seats.fetch_add(1, Ordering::Relaxed)
    }

    /// In the child of a fork, the engine's thread is gone and nobody would answer.
    pub fn is_inherited(&self) -> bool {
        self.process != process::id()
    }

    /// A closed engine drops the message, and with it any promise.
    pub fn tell(&self, message: Message) {
        if !self.is_inherited() {
            let _ = self.inbox.send(message);
        }
    }

    pub fn send<T>(&self, message: impl FnOnce(Promise<T>) -> Message) -> Pending<T> {
        let (promise, pending) = promise();
        self.tell(message(promise));
        pending
    }

    pub async fn ask<T>(&self, message: impl FnOnce(Promise<Result<T>>) -> Message) -> Result<T> {
        self.send(message).await.unwrap_or(Err(Error::Closed))
    }

    pub async fn close(&self) -> Result<()> {
        self.send(Message::close).await.unwrap_or(Ok(()))
    }

    /// Sends `Flush` or `Close` for a destructor, and waits for the answer.
    pub fn wind_up(&self, message: fn(Promise<Result<()>>) -> Message) {
        let done = self.send(message);
        // A waker that the engine drops may own a task, and that task a client.
        if thread::current().id() != self.thread {
            block_on(done);
        }
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.wind_up(Message::close);
    }
}

pub(crate) fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<ThreadId> {
    Ok(thread::Builder::new().name(name.into()).spawn(work)?.thread().id())
}

struct Runner {
    engine: Engine,
    http: Arc<Http>,
    inbox: Sender<Message>,
}

impl Runner {
    fn run(mut self, messages: &Receiver<Message>) {
        let mut clock = Clock::new();
        while !self.engine.is_closed() {
            let first = match self.engine.next_timer() {
                Some(due) => {
                    let wait = due.saturating_sub(clock.look().awake).min(LOOK_EVERY);
                    messages.recv_timeout(wait).ok()
                }
                None => messages.recv().ok(),
            };
            let now = clock.look();
            if now.asleep > self.engine.now.asleep {
                self.http.disconnect();
            }
            let waiting = first.into_iter().chain(messages.try_iter()).take(MOST_MESSAGES_A_TURN);
            for trip in self.engine.turn(now, waiting) {
                self.send(trip);
            }
            notify(mem::take(&mut self.engine.notices));
        }
    }

    fn send(&self, Trip { id, to, request, timeout }: Trip) {
        let (http, inbox) = (self.http.clone(), self.inbox.clone());
        let started = spawn("cloudlicenses-http", move || {
            let outcome = catch_unwind(AssertUnwindSafe(|| http.send(&to, &request, timeout)));
            let outcome = outcome.unwrap_or_else(|_| Failure::foreign("it caused a panic").into());
            let _ = inbox.send(Message::Landed(id, outcome));
        });
        if let Err(error) = started {
            let failure =
                Failure::NotSent { why: format!("starting a thread: {error}"), hopeless: false };
            let _ = self.inbox.send(Message::Landed(id, failure.into()));
        }
    }
}

/// Only a panic leaves seats behind. Nothing keeps them alive then, so their holders must know.
impl Drop for Runner {
    fn drop(&mut self) {
        let kept = self.engine.seats.values().map(|seat| &seat.view);
        let views = kept.chain(self.engine.shares.values().map(|share| &share.view));
        notify(views.flat_map(|view| view.lose(Error::Closed)).collect());
    }
}

/// Runs callbacks on a thread of their own, where they can block, panic or use the client.
fn notify(notices: Vec<Notice>) {
    if !notices.is_empty() {
        let _ = spawn("cloudlicenses-lost", move || {
            for notice in notices {
                let _ = catch_unwind(AssertUnwindSafe(notice));
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_child_of_a_fork_waits_for_no_engine() {
        let ((inbox, _unread), (tell, told)) = (mpsc::channel(), mpsc::channel());
        let (process, thread) = (process::id() + 1, thread::current().id());
        let link = Link { inbox, process, thread, seats: AtomicU64::new(0) };
        thread::spawn(move || {
            let answer = block_on(link.ask(Message::Flush));
            drop(link);
            tell.send(answer).unwrap();
        });
        assert!(matches!(told.recv_timeout(Duration::from_secs(10)), Ok(Err(Error::Closed))));
    }
}
