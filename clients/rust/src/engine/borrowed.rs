//! Checkouts that a borrowed seat serves. They send nothing: their heartbeat is a look at its file.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use super::{Engine, SeatId};
use crate::borrow_proof::{none_of, unreadable};
use crate::checkout::Order;
use crate::lease::View;
use crate::wire::{Beat, Grant, Time};

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// How long a lease outlasts a file that can't be read, as while a virus scanner has locked it.
const MAX_UNSEEN: Duration = Duration::from_secs(60);

/// The seats that one lease has of a borrowed one.
pub(super) struct Share {
    pub view: Arc<View>,
    pub lease_id: String,
    product_id: String,
    count: u32,
    seen_at: Duration,
}

impl Engine {
    /// Returns a lease of this machine's borrowed seat, if that serves the checkout. This client's
    /// leases have no more of its seats than it has.
    pub(super) fn share(&mut self, seat: SeatId, order: &Order) -> Option<Arc<View>> {
        if order.idempotency_key.is_some() || !order.with.is_empty() {
            return None;
        }
        let proved = self.prover.prove(order.product_id(), SystemTime::now()).ok()?;
        let (claims, count, vendor_id) = (&proved.claims, order.count(), order.text("vendor_id"));
        let others = self.shares.values().filter(|share| share.lease_id == claims.lease_id);
        let in_use: u32 = others.map(|share| share.count).sum();
        let same_vendor =
            vendor_id.is_empty() || claims.vendor_id.is_empty() || vendor_id == claims.vendor_id;
        let free = 1..=claims.count.saturating_sub(in_use);
        if claims.user != order.text("user") || !same_vendor || !free.contains(&count) {
            return None;
        }
        if self.shares.is_empty() {
            self.next_look = self.now.awake + LOOK_EVERY;
        }
        let grant = Grant::borrowed(proved.claims, proved.token, count);
        let view = Arc::new(View::new(&grant));
        let Grant { lease_id, product_id, .. } = grant;
        self.served.insert(lease_id.clone());
        let seen_at = self.now.awake;
        self.shares
            .insert(seat, Share { view: view.clone(), lease_id, product_id, count, seen_at });
        Some(view)
    }

    /// Ends a lease of a borrowed seat, which stays borrowed.
    pub(super) fn unshare(&mut self, seat: SeatId) {
        let Some(Share { view, .. }) = self.shares.remove(&seat) else { return };
        view.give_up();
        self.notices.extend(view.confirm_return());
    }

    pub(super) fn look_due(&mut self) {
        if self.now.awake < self.next_look {
            return;
        }
        self.next_look = self.now.awake + LOOK_EVERY;
        let mut files = HashMap::new();
        self.shares.retain(|_, Share { view, lease_id, product_id, seen_at, .. }| {
            let look = || self.prover.try_prove(product_id, SystemTime::now());
            let why = match files.entry(product_id.clone()).or_insert_with(look) {
                Ok(Ok(proved)) if proved.claims.lease_id == *lease_id => {
                    *seen_at = self.now.awake;
                    let (expires_at, token) =
                        (Time(proved.claims.expires_at), proved.token.clone());
                    view.extend(Beat::proved(proved.claims.clone(), Some(token), expires_at));
                    return true;
                }
                Ok(Ok(_)) => none_of(product_id),
                Ok(Err(why)) => why.clone(),
                Err(_) if self.now.awake < *seen_at + MAX_UNSEEN => return true,
                Err(error) => unreadable(error),
            };
            self.notices.extend(view.lose(why));
            false
        });
    }
}
