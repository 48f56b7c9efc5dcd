use std::time::Duration;

use ring::digest::{SHA256, digest};
use serde_json::{Map, Value};

use crate::wire::{Kind, Operation};
use crate::{Error, Result, machine, random};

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
    idempotency_key: Option<String>,
}

impl Checkout {
    /// Asks for one seat of the client's product for `user`, a name of 1 to 256 characters.
    pub fn new(user: impl Into<String>) -> Self {
        Self { members: Map::new(), idempotency_key: None }.with("user", user.into())
    }

    /// Asks for another product than the client's.
    pub fn product_id(self, id: impl Into<String>) -> Self {
        self.with("product_id", id.into())
    }

    /// Names the vendor, which is needed only if two use the same product ID.
    pub fn vendor_id(self, id: impl Into<String>) -> Self {
        self.with("vendor_id", id.into())
    }

    /// Asks for several seats, which are granted all or none.
    pub fn count(self, seats: u32) -> Self {
        self.with("count", seats)
    }

    /// Gives the application's version, which the license must then cover.
    pub fn version(self, version: impl Into<String>) -> Self {
        self.with("version", version.into())
    }

    /// Sets how long the lease lives without a heartbeat: 60 s to 24 h, by default 5 minutes.
    pub fn ttl(self, ttl: Duration) -> Self {
        self.with("ttl_seconds", ttl.as_secs().saturating_add((ttl.subsec_nanos() > 0).into()))
    }

    /// With `false`, declines seats that would be charged as overage.
    pub fn allow_overage(self, allow: bool) -> Self {
        self.with("allow_overage", allow)
    }

    /// With `true`, asks for a signed token that proves the lease to a [`Verifier`](crate::Verifier).
    pub fn token(self, wanted: bool) -> Self {
        self.with("token", wanted)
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

    fn with(mut self, name: &str, value: impl Into<Value>) -> Self {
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
        Ok(Order {
            token: self.members.get("token") == Some(&Value::Bool(true)),
            body: Value::Object(self.members).to_string(),
            idempotency_key: self.idempotency_key,
        })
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

/// A checkout that is ready to be sent.
pub(crate) struct Order {
    body: String,
    pub token: bool,
    /// The caller's choice, or what has followed from it.
    pub idempotency_key: Option<String>,
}

impl Order {
    pub fn operation(&self, key: String) -> Operation {
        Operation { kind: Kind::Checkout, body: self.body.clone(), idempotency_key: Some(key) }
    }

    /// Returns the key for replacing a lease that has ended. That of a chosen key follows from it,
    /// so checkouts that shared a lease share its replacement too.
    pub fn next_key(&mut self, ended_id: &str) -> String {
        let Some(key) = &mut self.idempotency_key else { return random::uuid() };
        *key = machine::hex(digest(&SHA256, format!("{key}\n{ended_id}").as_bytes()).as_ref());
        key.clone()
    }
}
