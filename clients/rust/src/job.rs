//! Several products in one checkout (`docs/developers/check-out-several-products.md`).

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};

/// A further product to check out, for [`Checkout::with`](crate::Checkout::with). For one seat, the
/// product's ID stands in for it.
#[derive(Clone, Debug)]
#[must_use]
pub struct JobItem {
    product_id: String,
    pub(crate) count: u32,
    version: String,
}

impl JobItem {
    /// Asks for one seat of a product.
    pub fn new(product_id: impl Into<String>) -> Self {
        Self { product_id: product_id.into(), count: 1, version: String::new() }
    }

    /// Asks for another number of seats, at least 1.
    pub fn count(self, seats: u32) -> Self {
        Self { count: seats, ..self }
    }

    /// Gives the product's version, which its license must then cover.
    pub fn version(self, version: impl Into<String>) -> Self {
        Self { version: version.into(), ..self }
    }

    pub(crate) fn members(&self) -> Value {
        let mut members = json!({ "product_id": self.product_id, "count": self.count });
        if !self.version.is_empty() {
            members["version"] = self.version.as_str().into();
        }
        members
    }

    /// Returns what a token has to repeat.
    pub(crate) fn asked(&self) -> (&str, u32, &str) {
        (&self.product_id, self.count, &self.version)
    }
}

impl From<&str> for JobItem {
    fn from(product_id: &str) -> Self {
        Self::new(product_id)
    }
}

impl From<String> for JobItem {
    fn from(product_id: String) -> Self {
        Self::new(product_id)
    }
}

/// The lease of a further product. It is kept, returned and lost with its [`Lease`](crate::Lease).
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct JobLease {
    /// The ID by which the server knows the lease.
    #[serde(rename = "lease_id")]
    pub id: String,
    /// The license that the seats are of.
    pub license_id: String,
    /// The product.
    pub product_id: String,
    /// The number of seats, with those of overage.
    pub count: u32,
    /// How many of the seats, or with a weight of the units, are overage.
    pub overage_count: u32,
    /// The vendor's own data in that license.
    pub attributes: BTreeMap<String, String>,
}

impl JobLease {
    pub(crate) fn seats(&self) -> (&str, &str, u32) {
        (&self.id, &self.product_id, self.count)
    }
}

/// What a token says of a further lease.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct JobClaims {
    /// The lease's ID.
    #[serde(rename = "jti")]
    pub lease_id: String,
    /// The license that the seats are of.
    #[serde(rename = "lic")]
    pub license_id: String,
    /// The product's vendor.
    #[serde(rename = "vnd")]
    pub vendor_id: String,
    /// The product.
    #[serde(rename = "prd")]
    pub product_id: String,
    /// The version that the checkout named for it. Empty if it named none.
    #[serde(rename = "ver")]
    pub version: String,
    /// The number of seats.
    #[serde(rename = "cnt")]
    pub count: u32,
    /// The vendor's own data in the license.
    #[serde(rename = "atr")]
    pub attributes: BTreeMap<String, String>,
}

impl JobClaims {
    pub(crate) fn seats(&self) -> (&str, &str, u32) {
        (&self.lease_id, &self.product_id, self.count)
    }

    pub(crate) fn asked(&self) -> (&str, u32, &str) {
        (&self.product_id, self.count, &self.version)
    }
}
