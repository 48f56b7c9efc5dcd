//! One operation through all of its attempts.

use std::time::Duration;

use super::clock::Now;
use crate::wire::{Kind, Operation};
use crate::{Error, Unfinished};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Stage {
    Paused,
    Queued,
    Sent,
}

/// An operation, its progress, and the `purpose` that its owner gets back with the result.
pub(super) struct Call<P> {
    pub operation: Operation,
    pub purpose: P,
    /// An attempt may have had an effect.
    pub unknown: bool,
    pub deadline: Duration,
    pub attempts: u32,
    pub failures: u32,
    pub cause: Option<String>,
    pub proxy_status: Option<u16>,
    /// Until when the latest `Retry-After` asks for a pause. It may outlast the call.
    pub not_before: Duration,
    /// When the attempt began that a reply counts from: the latest, or else the first.
    pub sent: Now,
    pub counts_from_first: bool,
    pub alone: bool,
    /// `Calls::resume` ends the pause before its first attempt.
    pub held: bool,
    pub stage: Stage,
    /// The end of the pause, or else of the call.
    pub due: Duration,
}

impl<P> Call<P> {
    pub fn new(operation: Operation, purpose: P, deadline: Duration) -> Self {
        Self {
            alone: matches!(operation.kind, Kind::Keys | Kind::Leave),
            operation,
            purpose,
            unknown: false,
            deadline,
            attempts: 0,
            failures: 0,
            cause: None,
            proxy_status: None,
            not_before: Duration::ZERO,
            sent: Now::default(),
            counts_from_first: false,
            held: false,
            stage: Stage::Paused,
            due: Duration::ZERO,
        }
    }

    pub fn begin_attempt(&mut self, now: Now) {
        if self.attempts == 0 || !self.counts_from_first {
            self.sent = now;
        }
        self.attempts += 1;
    }

    /// Whether the server has or may yet carry the call out, even if it is not sent again.
    pub fn may_take_effect(&self) -> bool {
        self.operation.kind != Kind::Keys && (self.unknown || self.stage == Stage::Sent)
    }

    /// Cuts a wait short, whose outcome is all that is still wanted.
    pub fn hurry(&mut self, deadline: Duration) {
        if self.operation.kind == Kind::Wait {
            (self.deadline, self.operation.wait_seconds) = (deadline, 1);
        }
    }

    pub fn unfinished(&self) -> Error {
        Error::Unfinished(Box::new(Unfinished {
            unknown: self.may_take_effect(),
            idempotency_key: self.operation.idempotency_key.clone(),
            attempts: self.attempts,
            cause: self.cause.clone().unwrap_or_else(|| "no answer in time".into()),
            proxy_status: self.proxy_status,
            skipped: None,
        }))
    }
}
