//! What a checkout learns while it waits, and how that gets to the application.

use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde::Deserialize;

use crate::promise::{Pending, Promise, lock, promise};

/// Where a checkout stands in the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Place {
    /// 1 for the next to be served.
    pub number: u32,
    /// `None` until the server has seen how long leases last.
    pub estimated_wait: Option<Duration>,
}

/// The answer to a checkout that goes on waiting.
#[derive(Deserialize)]
pub(crate) struct Ticket {
    pub ticket_id: String,
    place: u32,
    estimated_wait_seconds: Option<u64>,
}

impl Ticket {
    pub fn place(&self) -> Place {
        let estimated_wait = self.estimated_wait_seconds.map(Duration::from_secs);
        Place { number: self.place, estimated_wait }
    }

    /// The ID becomes part of a URL.
    pub fn fits_a_path(&self) -> bool {
        let fits = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        !self.ticket_id.is_empty() && self.ticket_id.chars().all(fits)
    }
}

/// The application's callback, which the clones of a `Checkout` share.
#[derive(Clone)]
pub(crate) struct Listener(Arc<Mutex<dyn FnMut(Place) + Send>>);

impl Listener {
    pub fn new(callback: impl FnMut(Place) + Send + 'static) -> Self {
        Self(Arc::new(Mutex::new(callback)))
    }
}

impl fmt::Debug for Listener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Listener")
    }
}

/// The engine's end of a series of places. Dropping it ends the series.
pub(crate) struct Reporter(Promise<(Place, Reports)>);

/// The caller's end. Each place comes with the promise of the next.
pub(crate) struct Reports(Pending<(Place, Reports)>);

pub(crate) fn reports() -> (Reporter, Reports) {
    let (promise, pending) = promise();
    (Reporter(promise), Reports(pending))
}

impl Reporter {
    pub fn tell(&mut self, place: Place) {
        let (reporter, later) = reports();
        std::mem::replace(self, reporter).0.keep((place, later));
    }
}

impl Reports {
    /// Completes when the wait has ended.
    pub async fn pass_to(mut self, listener: Option<Listener>) {
        while let Some((place, later)) = self.0.await {
            listener.iter().for_each(|listener| lock(&listener.0)(place));
            self = later;
        }
    }
}
