//! With a root key, a grant or heartbeat counts only if its token repeats the call's nonce.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use super::calls::{Answer, Call};
use super::{Engine, Purpose, SeatId};
use crate::checkout::Order;
use crate::lease::View;
use crate::promise::Promise;
use crate::root::Root;
use crate::route::Base;
use crate::verify::invalid;
use crate::wire::{Beat, Grant, Operation, Reply};
use crate::{Claims, Error, JobClaims, JobItem, Result};

/// How long the return of a grant that does not count may take.
const RETURN_TIMEOUT: Duration = Duration::from_secs(2);

/// The time in a verified token, and when that came. It tells the server's time without this
/// machine's wall clock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServerTime {
    told: SystemTime,
    came: Duration,
}

/// A grant that does not count, but may hold seats.
pub(super) struct Unfit {
    lease_id: String,
    why: Error,
}

/// Who is told why a checkout has failed, once its grant has been returned.
pub(super) type Rejected = (Promise<Result<Arc<View>>>, Error);

impl Engine {
    /// Returns what counts of a call's result. Every reply that begins or extends a lease passes here.
    pub(super) fn verify(
        &mut self,
        call: &Call<Purpose>,
        mut result: Result<Answer>,
    ) -> Result<Result<Answer>, Unfit> {
        let (Some(root), Ok(answer)) = (self.prover.root.clone(), &mut result) else {
            return Ok(result);
        };
        let (order, kept) = match &call.purpose {
            Purpose::Checkout { order, .. } => (order, None),
            Purpose::Wait(wait) => (&wait.order, None),
            Purpose::Keep(id) if self.seats.contains_key(id) => (&self.seats[id].order, Some(*id)),
            _ => return Ok(result),
        };
        match (&mut answer.reply, kept) {
            (Reply::Grant(grant), _) => match grant.ended() {
                // It has no token. A seat decides by itself whether to ask for another.
                Some(ended) if kept.is_none() => return Ok(Err(ended.into())),
                Some(_) => {}
                None => {
                    let token = self.verify_grant(&root, &call.operation, order, kept, grant);
                    let token =
                        token.map_err(|why| Unfit { lease_id: grant.lease_id.clone(), why })?;
                    grant.time = Some(ServerTime { told: token.issued_at, came: self.now.awake });
                    grant.issuer_host = issuer_host(&token);
                    grant.extend(Beat::proved(token, None, grant.expires_at, grant.terms));
                }
            },
            (Reply::Beat(beat), Some(id)) => {
                return Ok(self.verify_beat(&root, &call.operation, id, beat).and(result));
            }
            _ => {}
        }
        Ok(result)
    }

    fn verify_grant(
        &self,
        root: &Root,
        asked: &Operation,
        order: &Order,
        kept: Option<SeatId>,
        grant: &Grant,
    ) -> Result<Claims> {
        let token = root.answers(grant.token.as_deref(), asked, &grant.lease_id)?.claims;
        let Claims { product_id, license_id, count, .. } = &token;
        let is_fallback = order.fallbacks().any(|id| id == product_id || id == license_id);
        let longest = grant.ttl().as_secs_f64().max(grant.heartbeat_seconds);
        let job = token.with.iter().map(JobClaims::asked);
        let is_job = job.eq(order.with.iter().map(JobItem::asked));
        let checks = [
            ("idempotency key", asked.idempotency_key.as_ref() == Some(&token.idempotency_key)),
            ("product", *product_id == grant.product_id),
            ("product", product_id == order.product_id() || is_fallback),
            ("number of seats", *count == grant.count && *count == order.count()),
            ("version", token.version == order.text("version")),
            ("fingerprint", token.fingerprint == self.prover.fingerprint),
            ("TTL", longest <= order.ttl().as_secs_f64()),
            ("list of further products", is_job && grant.has_job(&token)),
            ("vendor", token.with.iter().all(|lease| lease.vendor_id == root.vendor_id)),
            // Another tenant wouldn't know that the replaced lease was returned.
            ("issuer", kept.is_none_or(|id| self.seats[&id].issuer_host == issuer_host(&token))),
        ];
        match checks.iter().find(|(_, holds)| !holds) {
            Some((what, _)) => {
                Err(invalid(format!("the grant has another {what} than was asked for")))
            }
            None => Ok(token),
        }
    }

    fn verify_beat(
        &mut self,
        root: &Root,
        asked: &Operation,
        id: SeatId,
        beat: &mut Beat,
    ) -> Result<()> {
        let Some(seat) = self.seats.get_mut(&id) else { return Ok(()) };
        let proof = root.answers(beat.token.as_deref(), asked, seat.lease_id())?;
        // Another tenant may have a lease with the same ID.
        if seat.issuer_host != issuer_host(&proof.claims) {
            return Err(invalid("it is of another tenant than the lease"));
        }
        if !seat.view.is_as_signed(&proof.claims) {
            return Err(invalid("it is of another product or number of seats than the lease"));
        }
        let now = self.now.awake;
        match (proof.certified_until, seat.time) {
            (None, _) => seat.time = Some(ServerTime { told: proof.claims.issued_at, came: now }),
            (Some(end), Some(ServerTime { told, came })) if told + (now - came) < end => {}
            _ => return Err(invalid("the certificate of the agent that has signed it has ended")),
        }
        *beat = Beat::proved(proof.claims, beat.token.take(), beat.expires_at, beat.terms);
        Ok(())
    }

    /// Returns a grant that does not count, and fails the checkout or loses the seat that got it.
    pub(super) fn reject(&mut self, purpose: Purpose, Unfit { lease_id, why }: Unfit) {
        let rejected = match purpose {
            Purpose::Checkout { seat, caller, .. } => {
                self.asking.remove(&seat);
                Some((caller, why))
            }
            Purpose::Wait(wait) => {
                self.asking.remove(&wait.seat);
                self.leave(wait.ticket_id);
                Some((wait.caller, why))
            }
            Purpose::Keep(seat) => {
                self.lose(seat, why);
                None
            }
            _ => unreachable!("the grants of other calls are not verified here"),
        };
        if self.holders.contains_key(&lease_id) {
            return tell_rejected(rejected); // another checkout has proved that lease
        }
        let (operation, deadline) =
            (Operation::give_back(&lease_id, true), self.now.awake + RETURN_TIMEOUT);
        self.calls.start(Call::new(operation, Purpose::Reject(rejected), deadline));
    }
}

fn issuer_host(token: &Claims) -> String {
    Base::parse(&token.issuer).as_ref().map_or(&*token.issuer, Base::host).to_ascii_lowercase()
}

pub(super) fn tell_rejected(rejected: Option<Rejected>) {
    if let Some((caller, why)) = rejected {
        caller.keep(Err(why));
    }
}
