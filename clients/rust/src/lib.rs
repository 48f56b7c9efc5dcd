//! Checks seats out of a cloudlicenses server, keeps them alive, and returns them.
//!
//! ```no_run
//! use cloudlicenses::Client;
//!
//! # fn main() -> cloudlicenses::Result<()> {
//! let client = Client::from_env("davinci-configurator-se")?;
//! let lease = client.checkout("alice@mercedes.com")?;
//! while lease.is_held() {
//!     // Do some licensed work.
//! }
//! # Ok(())
//! # }
//! ```
//!
//! Heartbeats go on in the background, and dropping the [`Lease`] returns the seat. Every call that
//! waits has an `_async` twin, which works with any runtime.

mod addresses;
mod borrow;
mod borrow_file;
mod borrow_proof;
mod builder;
mod checkout;
mod client;
mod code;
mod config;
mod connect;
mod date;
mod engine;
mod error;
mod exchange;
mod http;
mod job;
mod lease;
mod lease_file;
mod lost;
mod machine;
mod pool;
mod promise;
mod proxy;
mod queue;
mod random;
mod root;
mod route;
mod socket;
#[cfg(test)]
mod tests;
mod trust;
mod tunnel;
mod verify;
mod versions;
mod wire;

pub use borrow::BorrowedSeat;
pub use builder::Builder;
pub use checkout::Checkout;
pub use client::Client;
pub use code::Code;
pub use error::{Error, FieldError, Refusal, Result, TokenError, Unfinished};
pub use job::{JobClaims, JobItem, JobLease};
pub use lease::{Lease, LeaseType};
pub use machine::login_name;
pub use queue::Place;
pub use verify::{Claims, Verifier};

/// The version of this crate.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
