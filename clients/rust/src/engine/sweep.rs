//! The returns that checkouts wait for: of what crashed programs left, and of the lost leases that
//! they continue. A lease that the server still holds would block its own restart.

use std::collections::HashSet;
use std::mem;
use std::time::Duration;

use super::calls::Call;
use super::{Engine, Purpose};
use crate::Error;
use crate::checkout::Order;
use crate::lease_file::Locked;
use crate::wire::Operation;

/// How long a checkout waits for them.
const SWEEP_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) struct Sweep {
    begun: bool,
    /// Those of dead processes, each with its leases.
    files: Vec<(Locked, Vec<String>)>,
    /// Their leases, but for those whose return has got no answer.
    returned: HashSet<String>,
    open_calls: usize,
    until: Duration,
}

impl Engine {
    /// Returns until when checkouts have to wait.
    pub(super) fn sweeping_until(&mut self) -> Option<Duration> {
        self.begin_sweep();
        (self.sweep.open_calls > 0).then_some(self.sweep.until)
    }

    /// Gives a checkout a lost lease to continue, if there is one for it.
    pub(super) fn claim_for(&mut self, order: &mut Order) {
        self.begin_sweep();
        if let Some(key) = &order.idempotency_key {
            order.continues = self.file.lost.claim_named(&order.kind, key);
            return;
        }
        order.continues = self.file.lost.claim(&order.kind);
        let lease_id = order.continues.as_ref().map(|lost| lost.lease_id());
        if let Some(lease_id) = lease_id.filter(|id| !self.sweep.returned.contains(*id)) {
            self.sweep_up(lease_id);
        }
    }

    fn begin_sweep(&mut self) {
        if mem::replace(&mut self.sweep.begun, true) {
            return;
        }
        for (file, lease_ids) in self.file.leftovers() {
            lease_ids.iter().for_each(|lease_id| self.sweep_up(lease_id));
            self.sweep.returned.extend(lease_ids.iter().cloned());
            if lease_ids.is_empty() {
                file.discard();
            } else {
                self.sweep.files.push((file, lease_ids));
            }
        }
    }

    fn sweep_up(&mut self, lease_id: &str) {
        self.sweep.until = self.now.awake + SWEEP_TIMEOUT.min(self.settings.timeout);
        self.sweep.open_calls += 1;
        let purpose = Purpose::Leftover(lease_id.to_owned());
        self.calls.start(Call::new(
            Operation::give_back(lease_id, true),
            purpose,
            self.sweep.until,
        ));
    }

    pub(super) fn swept(&mut self, lease_id: &str, error: Option<Error>) {
        let sweep = &mut self.sweep;
        // After a definite refusal the lease has ended, or the server will let it expire.
        if error.is_some_and(|error| !error.is_definite()) {
            sweep.returned.remove(lease_id);
        }
        sweep.open_calls -= 1;
        if sweep.open_calls > 0 {
            return;
        }
        for (file, lease_ids) in mem::take(&mut sweep.files) {
            if lease_ids.iter().all(|lease_id| sweep.returned.contains(lease_id)) {
                file.discard();
            }
        }
        self.calls.resume();
    }
}
