use std::sync::{Arc, OnceLock};
use std::time::Duration;

use ring::digest::{SHA256, digest};
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::lost::{Continuation, kind_of};
use crate::queue::Listener;
use crate::wire::{Kind, Operation};
use crate::{Error, JobItem, Place, Result, machine, random};

/// The server's.
const DEFAULT_TTL_SECONDS: u64 = 300;

/// What to check out. Where the defaults will do, a user's name stands in for it.
///
/// ```
/// # use cloudlicenses::Checkout;
/// let request = Checkout::new("alice@mercedes.com").count(2).allow_overage(false);
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct Checkout {
    members: Map<String, Value>,
    with: Vec<JobItem>,
    idempotency_key: Option<String>,
    wait: Duration,
    no_borrowed: bool,
    pub(crate) listener: Option<Listener>,
}

impl Checkout {
    /// Asks for one seat of the client's product for `user`, a name of 1 to 256 characters.
    pub fn new(user: impl Into<String>) -> Self {
        let (members, with, wait) = (Map::new(), Vec::new(), Duration::ZERO);
        Self { members, with, idempotency_key: None, wait, no_borrowed: false, listener: None }
            .set("user", user.into())
    }

    /// Asks for another product than the client's.
    pub fn product_id(self, id: impl Into<String>) -> Self {
        self.set("product_id", id.into())
    }

    /// Names another vendor than the client's, which a client with a root key refuses.
    pub fn vendor_id(self, id: impl Into<String>) -> Self {
        self.set("vendor_id", id.into())
    }

    /// Asks for several seats, which are granted all or none.
    pub fn count(self, seats: u32) -> Self {
        self.set("count", seats)
    }

    /// Gives another version than the client's. The license must cover it.
    pub fn version(self, version: impl Into<String>) -> Self {
        self.set("version", version.into())
    }

    /// Sets how long the lease lives without a heartbeat: 60 s to 24 h, by default 5 minutes.
    pub fn ttl(self, ttl: Duration) -> Self {
        self.set("ttl_seconds", whole_seconds(ttl))
    }

    /// With `false`, declines seats that would be charged as overage. That is the default only for
    /// a checkout that [waits](Self::wait).
    pub fn allow_overage(self, allow: bool) -> Self {
        self.set("allow_overage", allow)
    }

    /// Waits in the license's queue for up to this long if no seat is free, also through outages.
    /// Then the checkout is refused with [`LicenseUnavailable`](crate::Code::LicenseUnavailable).
    pub fn wait(self, limit: Duration) -> Self {
        Self { wait: limit, ..self }
    }

    /// Has `callback` told the place in the queue every few seconds. It runs in the thread or task
    /// that waits.
    pub fn on_waiting(self, callback: impl FnMut(Place) + Send + 'static) -> Self {
        Self { listener: Some(Listener::new(callback)), ..self }
    }

    /// Names up to 16 products or licenses that may serve the checkout instead, best first.
    /// [`Lease::product_id`](crate::Lease::product_id) tells which did.
    pub fn fallbacks(mut self, ids: impl IntoIterator<Item = impl Into<String>>) -> Self {
        let ids: Vec<String> = ids.into_iter().map(Into::into).collect();
        self.members.remove("fallbacks");
        if ids.is_empty() { self } else { self.set("fallbacks", ids) }
    }

    /// Adds a further product, for up to 16. The checkout is then a job, which gets all of its
    /// products or none, also when it waits. One [`Lease`](crate::Lease) keeps and returns them all.
    ///
    /// ```
    /// # use cloudlicenses::{Checkout, JobItem};
    /// let job = Checkout::new("anna").with("mesher").with(JobItem::new("hpc").count(8));
    /// ```
    pub fn with(mut self, item: impl Into<JobItem>) -> Self {
        self.with.push(item.into());
        self
    }

    /// Names the project that the seats are for, which the tenant's seat rules may refer to.
    pub fn project(self, name: impl Into<String>) -> Self {
        self.set("project", name.into())
    }

    /// With `true`, asks for a signed token that proves the lease to a [`Verifier`](crate::Verifier).
    pub fn token(self, wanted: bool) -> Self {
        self.set("token", wanted)
    }

    /// Adds an entry to what is stored with the lease, up to 4 KiB of JSON in all.
    pub fn metadata(mut self, name: impl Into<String>, value: impl Into<Value>) -> Self {
        self.members.entry("metadata").or_insert(Value::Null)[name.into()] = value.into();
        self
    }

    /// Repeats the checkout that had this key, such as an [`Unfinished`](crate::Unfinished) one. By
    /// default, each checkout gets a new key.
    pub fn idempotency_key(mut self, key: impl Into<String>) -> Self {
        // A header loses the space around it; a batch would keep it, and so make another key.
        self.idempotency_key = Some(key.into().trim().to_owned()).filter(|key| !key.is_empty());
        self
    }

    /// With `true`, asks the server even if this machine has borrowed a seat.
    pub fn no_borrowed(self, no_borrowed: bool) -> Self {
        Self { no_borrowed, ..self }
    }

    pub(crate) fn or_version(self, default: Option<&str>) -> Self {
        match default {
            Some(own) if self.members.get("version").is_none_or(|is| is == "") => self.version(own),
            _ => self,
        }
    }

    pub(crate) fn set(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.members.insert(name.into(), value.into());
        self
    }

    pub(crate) fn order(mut self, default_product: Option<&str>) -> Result<Order> {
        if !self.members.contains_key("product_id") {
            let missing =
                || Error::Config("neither the client nor the checkout has a product ID".into());
            self = self.product_id(default_product.ok_or_else(missing)?);
        }
        if self.idempotency_key.as_ref().is_some_and(|key| key.contains(char::is_control)) {
            return Err(Error::Config("the idempotency key has control characters in it".into()));
        }
        if self.with.iter().any(|item| item.count == 0) {
            return Err(Error::Config("a further product has a count of 0".into()));
        }
        if !self.with.is_empty() {
            self.members.insert("with".into(), self.with.iter().map(JobItem::members).collect());
        }
        let order = Order {
            with: self.with,
            token: self.members.get("token") == Some(&Value::Bool(true)),
            members: Value::Object(self.members),
            wait: self.wait,
            no_borrowed: self.no_borrowed,
            skipped: Arc::default(),
            idempotency_key: self.idempotency_key,
            verified: false,
            kind: String::new(),
            continues: None,
        };
        Ok(Order { kind: kind_of(order.product_id(), order.text("user"), order.count()), ..order })
    }
}

impl From<&str> for Checkout {
    fn from(user: &str) -> Self {
        Self::new(user)
    }
}

impl From<&String> for Checkout {
    fn from(user: &String) -> Self {
        Self::new(user)
    }
}

impl From<String> for Checkout {
    fn from(user: String) -> Self {
        Self::new(user)
    }
}

/// Rounds up.
pub(crate) fn whole_seconds(time: Duration) -> u64 {
    time.as_secs().saturating_add((time.subsec_nanos() > 0).into())
}

/// A checkout that is ready to be sent.
pub(crate) struct Order {
    members: Value,
    /// The further products of a job.
    pub with: Vec<JobItem>,
    /// Zero if it does not wait.
    pub wait: Duration,
    pub token: bool,
    pub no_borrowed: bool,
    /// Where the engine tells the caller why a borrowed seat was not used.
    pub skipped: Arc<OnceLock<String>>,
    /// The caller's choice, or what has followed from it.
    pub idempotency_key: Option<String>,
    /// Its grants and heartbeats count only with a token that repeats their nonce.
    verified: bool,
    /// As it was asked for, whichever product is granted.
    pub kind: String,
    /// The lost lease that it has claimed, until it is granted.
    pub continues: Option<Continuation>,
}

impl Order {
    /// Adds the client's vendor, which is the only one if the client is `verified`.
    pub fn of_vendor(mut self, vendor_id: Option<&str>, verified: bool) -> Result<Self> {
        match (self.members["vendor_id"].as_str(), vendor_id) {
            (None, Some(own)) => self.members["vendor_id"] = own.into(),
            (Some(named), Some(own)) if verified && named != own => {
                let why =
                    format!("the checkout is for the vendor {named:?}, and root_key for {own:?}");
                return Err(Error::Config(why));
            }
            _ => {}
        }
        Ok(Self { verified, ..self })
    }

    /// Returns a new one, if replies are verified.
    pub fn nonce(&self) -> Option<String> {
        self.verified.then(random::nonce)
    }

    /// Returns the caller's idempotency key, or else a new one.
    pub fn first_key(&self) -> String {
        let continuing = || self.continues.as_ref()?.key();
        self.idempotency_key.clone().or_else(continuing).unwrap_or_else(random::uuid)
    }

    /// Returns whether it is asked for once more after `error`, under another first key.
    pub fn falls_back(&mut self, error: &Error) -> bool {
        self.idempotency_key.is_none()
            && self.continues.as_mut().is_some_and(|lost| lost.falls_back(error))
    }

    pub fn operation(&self, key: String) -> Operation {
        self.asking(Kind::Checkout, &self.members, key)
    }

    fn asking(&self, kind: Kind, members: &Value, key: String) -> Operation {
        let operation = Operation::new(kind, members.to_string()).with_nonce(self.nonce());
        Operation { idempotency_key: Some(key), lease_kind: self.kind.clone(), ..operation }
    }

    /// Returns the checkout that takes only committed seats, and overage that is paid for.
    pub fn regaining(&self, key: String) -> Operation {
        let mut operation = self.operation(key);
        operation.body.insert_str(1, r#""regain":true,"#);
        operation
    }

    /// Returns the checkout that joins the queue, or keeps a ticket's place.
    pub fn waiting(&self, key: String, ticket_id: Option<&str>, wait_seconds: u64) -> Operation {
        let mut members = self.members.clone();
        if let Some(id) = ticket_id {
            members["ticket_id"] = id.into();
        }
        Operation { wait_seconds, ..self.asking(Kind::Wait, &members, key) }
    }

    /// Returns a member, which is empty if it is not set.
    pub fn text(&self, name: &str) -> &str {
        self.members[name].as_str().unwrap_or_default()
    }

    pub fn product_id(&self) -> &str {
        self.text("product_id")
    }

    pub fn count(&self) -> u32 {
        u32::deserialize(&self.members["count"]).unwrap_or(1).max(1)
    }

    pub fn ttl(&self) -> Duration {
        let asked = self.members["ttl_seconds"].as_u64().filter(|seconds| *seconds > 0);
        Duration::from_secs(asked.unwrap_or(DEFAULT_TTL_SECONDS))
    }

    /// Holds for an order that has been [narrowed](Self::narrow_to).
    pub fn allows_overage(&self) -> bool {
        self.members["allow_overage"] != false
    }

    pub fn fallbacks(&self) -> impl Iterator<Item = &str> {
        self.members["fallbacks"].as_array().into_iter().flatten().flat_map(Value::as_str)
    }

    /// Makes it the order for replacing a lease: the application has settled on that product.
    pub fn narrow_to(&mut self, product_id: &str) {
        let Some(members) = self.members.as_object_mut() else { return };
        if members.remove("fallbacks").is_some() {
            members.insert("product_id".into(), product_id.into());
        }
        // Without the wait, the server's default would be overage that the caller never accepted.
        if !self.wait.is_zero() {
            members.entry("allow_overage").or_insert(false.into());
        }
    }

    /// Returns the key for replacing a lease that has ended. That of a chosen key follows from it,
    /// so checkouts that shared a lease share its replacement too.
    pub fn next_key(&mut self, ended_id: &str) -> String {
        if let Some(key) = &mut self.idempotency_key {
            *key = machine::hex(digest(&SHA256, format!("{key}\n{ended_id}").as_bytes()).as_ref());
        }
        let unique = self.idempotency_key.clone().unwrap_or_else(random::uuid);
        format!("replaces:{ended_id}:{}:{unique}", self.ttl().as_secs())
    }
}
