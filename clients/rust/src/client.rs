use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use crate::borrow_proof::Prover;
use crate::checkout::Order;
use crate::engine::{Link, Message};
use crate::lease::Claim;
use crate::promise::block_on;
use crate::queue;
use crate::verify::{PublicKey, unknown_key};
use crate::{Builder, Checkout, Error, Lease, Result, Verifier};

/// Talks to one tenant's license server with one API key. Make one for the process and clone it.
///
/// Each call that waits for the server has an `_async` twin, which works with any runtime: the
/// client's own threads do the work.
///
/// Dropping the last clone waits up to 3 s for the returns of leases that were dropped before.
/// Leases that are still held stay alive; [`close`](Self::close) returns those too.
#[derive(Clone, Debug)]
pub struct Client(pub(crate) Arc<Inner>);

#[derive(Debug)]
pub(crate) struct Inner {
    pub link: Arc<Link>,
    pub prover: Arc<Prover>,
    pub product_id: Option<String>,
    pub vendor_id: Option<String>,
    pub version: Option<String>,
    pub application: Option<PathBuf>,
    /// Held while a seat is borrowed, extended or returned, so that a product is borrowed once.
    pub borrowing: Mutex<()>,
}

impl Drop for Inner {
    fn drop(&mut self) {
        // The last owner of the link waits anyway, as it closes it.
        if Arc::strong_count(&self.link) > 1 {
            self.link.wind_up(Message::Flush);
        }
    }
}

impl Client {
    /// Makes a client for a product, from `LICENSE_SERVER_URL` and `LICENSE_API_KEY` or a
    /// [settings file](Builder::config_file). It has no [root key](Builder::root_key), and so
    /// believes whichever server these name.
    ///
    /// # Errors
    ///
    /// As for [`Builder::build`].
    pub fn from_env(product_id: impl Into<String>) -> Result<Self> {
        Self::builder().product_id(product_id).build()
    }

    /// Begins a client with other settings.
    pub fn builder() -> Builder {
        Builder::default()
    }

    /// Checks seats out and keeps them alive. It retries until the answer is definite or the
    /// client's timeout is over, or else the request's [`wait`](Checkout::wait).
    ///
    /// If this machine has [borrowed](Self::borrow) enough seats of the product for the same user,
    /// they serve the request: see [`Lease::borrowed`] and [`Lease::borrowed_skipped`].
    ///
    /// # Errors
    ///
    /// [`Error::Refused`], such as with
    /// [`Code::LicenseUnavailable`](crate::Code::LicenseUnavailable), or
    /// [`Error::Unfinished`] if no definite answer came. With a root key, [`Error::Token`] if the
    /// grant is not the vendor's answer to this request.
    pub fn checkout(&self, request: impl Into<Checkout>) -> Result<Lease> {
        block_on(self.checkout_async(request))
    }

    /// Is [`checkout`](Self::checkout) for async code. If the future is dropped after a request has
    /// left, the client finds out what came of it, and returns the seat or leaves the queue.
    pub async fn checkout_async(&self, request: impl Into<Checkout>) -> Result<Lease> {
        let mut request = request.into();
        let listener = request.listener.take();
        let order = self.order(request)?;
        let (link, skipped) = (&self.0.link, order.skipped.clone());
        let mut claim = Claim { link: link.clone(), seat: link.new_seat(), delivered: false };
        let view = if order.wait.is_zero() {
            link.ask(|caller| Message::Checkout(claim.seat, order, caller)).await
        } else {
            let (reporter, reports) = queue::reports();
            let answer = link.send(|caller| Message::Wait(claim.seat, order, reporter, caller));
            reports.pass_to(listener).await;
            answer.await.unwrap_or(Err(Error::Closed))
        };
        let skipped = skipped.get().cloned();
        let view = view.map_err(|error| error.after_skipping(skipped.clone()))?;
        claim.delivered = true;
        Ok(Lease { view, claim, skipped })
    }

    pub(crate) fn order(&self, request: Checkout) -> Result<Order> {
        let Inner { product_id, vendor_id, version, prover, .. } = &*self.0;
        let request = request.or_version(version.as_deref());
        request.order(product_id.as_deref())?.of_vendor(vendor_id.as_deref(), prover.root.is_some())
    }

    /// Returns a lease of this API key by its ID. If this client keeps it, the heartbeats stop.
    /// While it has leases of a borrowed seat, that seat's ID stands for the oldest of them.
    ///
    /// # Errors
    ///
    /// As for [`Lease::give_back`].
    pub fn give_back(&self, lease_id: &str) -> Result<()> {
        block_on(self.give_back_async(lease_id))
    }

    /// Is [`give_back`](Self::give_back) for async code. The return goes on if the future is dropped.
    pub async fn give_back_async(&self, lease_id: &str) -> Result<()> {
        self.0.link.ask(|caller| Message::give_back(lease_id.into(), None, caller)).await
    }

    /// Returns all seats of this client and its clones, within 3 s, and ends its threads. Later
    /// calls fail with [`Error::Closed`]. Call it before
    /// [`std::process::exit`], which runs no destructors. While the thread panics, the seats are
    /// returned as crashed.
    ///
    /// # Errors
    ///
    /// Why a seat could not be returned. If the server was away, the next client on this machine
    /// returns it.
    pub fn close(&self) -> Result<()> {
        block_on(self.close_async())
    }

    /// Is [`close`](Self::close) for async code. After it, no destructor waits.
    pub async fn close_async(&self) -> Result<()> {
        self.0.link.close().await
    }

    /// Returns a verifier for the tokens of this tenant. It trusts the root key, or else the
    /// pinned keys. With neither, it uses the keys that the server publishes.
    pub fn verifier(&self) -> Verifier {
        Verifier::of(self.clone())
    }

    pub(crate) async fn key(&self, id: &str) -> Result<PublicKey> {
        if self.0.prover.pinned.is_empty() {
            return self.0.link.ask(|caller| Message::Key(id.into(), caller)).await;
        }
        self.0.prover.pinned.get(id).copied().ok_or_else(|| unknown_key(id))
    }

    /// Returns the fingerprint that is sent with each request.
    pub fn fingerprint(&self) -> &str {
        &self.0.prover.fingerprint
    }

    /// Returns the file that stands for the application, or `None` if the executable is unreadable.
    pub fn application(&self) -> Option<&Path> {
        self.0.application.as_deref()
    }
}
