//! What the server says of a lease.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use hyper::http::StatusCode;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::engine::ServerTime;
use crate::{Claims, Code, JobClaims, JobLease, LeaseType, Refusal, date};

#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub(crate) struct Time(pub SystemTime);

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let time = date::rfc3339(&String::deserialize(from)?);
        time.map(Self).ok_or_else(|| D::Error::custom("not an RFC 3339 time"))
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&date::text(self.0))
    }
}

/// What a reply says of the license's end.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Terms {
    pub shortened: bool,
    pub license_ends_at: Option<Time>,
    pub grace_ends_at: Option<Time>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Grant {
    pub lease_id: String,
    pub license_id: String,
    pub product_id: String,
    pub user: String,
    #[serde(rename = "type")]
    pub lease_type: LeaseType,
    pub count: u32,
    pub overage_count: u32,
    #[serde(default)]
    pub shared_count: u32,
    #[serde(default)]
    pub units: u32,
    #[serde(default)]
    pub pool_product_id: String,
    #[serde(default)]
    pub attributes: BTreeMap<String, String>,
    #[serde(default)]
    pub with: Vec<JobLease>,
    pub issued_at: Time,
    pub expires_at: Time,
    pub heartbeat_seconds: f64,
    pub token: Option<String>,
    /// Of a replayed grant whose lease has ended since.
    pub(super) ended_at: Option<String>,
    pub(super) reason: Option<String>,
    #[serde(flatten)]
    pub terms: Terms,
    #[serde(skip)]
    pub replayed: bool,
    /// No server has sent it: it is of this machine's borrowed seat.
    #[serde(skip)]
    pub borrowed: bool,
    /// Set once it is verified.
    #[serde(skip)]
    pub time: Option<ServerTime>,
    /// Set once it is verified.
    #[serde(skip)]
    pub issuer_host: String,
}

impl Grant {
    /// Grants `count` of the seats that a token proves to be borrowed.
    pub fn borrowed(claims: Claims, token: String, terms: Terms, count: u32) -> Self {
        Self {
            lease_id: claims.lease_id,
            license_id: claims.license_id,
            product_id: claims.product_id,
            user: claims.user,
            lease_type: LeaseType::Commit,
            count,
            overage_count: 0,
            shared_count: 0,
            units: 0,
            pool_product_id: String::new(),
            attributes: claims.attributes,
            with: Vec::new(),
            issued_at: Time(claims.issued_at),
            expires_at: Time(claims.expires_at),
            heartbeat_seconds: 0.0,
            token: Some(token),
            ended_at: None,
            reason: None,
            terms,
            replayed: false,
            borrowed: true,
            time: None,
            issuer_host: String::new(),
        }
    }

    /// Whether a token has this product and number of seats, and the same further leases.
    pub fn is_as_signed(&self, token: &Claims) -> bool {
        self.product_id == token.product_id && self.count == token.count && self.has_job(token)
    }

    pub fn has_job(&self, token: &Claims) -> bool {
        self.with.iter().map(JobLease::seats).eq(token.with.iter().map(JobClaims::seats))
    }

    pub fn extend(&mut self, beat: Beat) {
        self.expires_at = beat.expires_at;
        self.terms = beat.terms;
        self.token = beat.token.or(self.token.take());
        self.attributes = beat.attributes;
        for lease in &mut self.with {
            let told = beat.with.iter().find(|told| told.id == lease.id);
            lease.attributes = told.map(|told| told.attributes.clone()).unwrap_or_default();
        }
    }

    pub fn ttl(&self) -> Duration {
        self.expires_at.0.duration_since(self.issued_at.0).unwrap_or_default()
    }

    /// Returns what a heartbeat would be told, if the lease is known to have ended.
    pub fn ended(&self) -> Option<Refusal> {
        let (at, reason) = (self.ended_at.as_ref()?, self.reason.as_deref().unwrap_or("ended"));
        let code = if reason == "expired" { Code::LeaseExpired } else { Code::LeaseReleased };
        let detail =
            format!("the lease was {reason} at {at}; check out with a new idempotency key");
        Some(Refusal::implied(code, StatusCode::GONE, detail))
    }
}

#[derive(Deserialize)]
pub(crate) struct Beat {
    pub expires_at: Time,
    pub token: Option<String>,
    #[serde(default)]
    attributes: BTreeMap<String, String>,
    /// Only their IDs and attributes are set.
    #[serde(default)]
    with: Vec<JobLease>,
    #[serde(flatten)]
    pub terms: Terms,
}

impl Beat {
    /// Makes one that has no attributes but those in the claims of its verified token.
    pub fn proved(claims: Claims, token: Option<String>, expires_at: Time, terms: Terms) -> Self {
        let lease = |JobClaims { lease_id, attributes, .. }| JobLease {
            id: lease_id,
            attributes,
            ..JobLease::default()
        };
        let with = claims.with.into_iter().map(lease).collect();
        Self { expires_at, token, attributes: claims.attributes, with, terms }
    }
}
