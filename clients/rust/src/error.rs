use std::fmt;
use std::time::Duration;

use hyper::http::StatusCode;
use serde::Deserialize;

use crate::Code;

/// The result of this crate's calls.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Why a call failed, or a lease was lost.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Error {
    /// A setting is missing or unusable. The text never contains the API key.
    Config(String),
    /// The server, or a gateway in front of it, said no.
    Refused(Box<Refusal>),
    /// No definite answer came in time.
    Unfinished(Box<Unfinished>),
    /// No heartbeat came through within the lease's TTL and the grace period. Holds the last
    /// failure.
    Lapsed(Option<Box<Error>>),
    /// A token did not pass verification.
    Token(TokenError),
    /// This machine has no borrowed seat that it may use. Holds the reason, for people.
    NotBorrowed(String),
    /// The client has been closed.
    Closed,
}

impl Error {
    /// Returns the code of a refusal, if this is one and this version knows its code.
    pub fn code(&self) -> Option<Code> {
        self.refusal()?.code
    }

    pub(crate) fn refusal(&self) -> Option<&Refusal> {
        match self {
            Self::Refused(refusal) => Some(refusal),
            _ => None,
        }
    }

    /// Whether the server says that a lease no longer exists.
    pub(crate) fn is_gone(&self) -> bool {
        use Code::{LeaseExpired, LeaseNotFound, LeaseReleased};
        matches!(self.code(), Some(LeaseExpired | LeaseNotFound | LeaseReleased))
    }

    /// Returns the status with which a proxy has refused the last attempt.
    pub(crate) fn proxy_status(&self) -> Option<u16> {
        match self {
            Self::Unfinished(call) => call.proxy_status,
            _ => None,
        }
    }

    /// Whether the server has decided against the request, rather than failed.
    pub(crate) fn is_refusal(&self) -> bool {
        self.is_definite() && self.refusal().is_some_and(|no| (400..500).contains(&no.status))
    }

    /// Ends the message of a checkout's error with why a borrowed seat was not used.
    pub(crate) fn after_skipping(mut self, skipped: Option<String>) -> Self {
        match (&mut self, skipped) {
            (Self::Refused(refusal), text) => refusal.skipped = text,
            (Self::Unfinished(call), text) => call.skipped = text,
            (Self::Token(TokenError::Invalid(why)), Some(text)) => *why += &format!("; {text}"),
            _ => {}
        }
        self
    }

    /// Whether a license server has decided, and would decide the same again.
    pub(crate) fn is_definite(&self) -> bool {
        self.refusal().is_some_and(|refusal| refusal.is_from_server() && !refusal.retryable)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Config(what) => write!(f, "license client configuration: {what}"),
            Self::Refused(refusal) => write!(f, "license server: {refusal}"),
            Self::Unfinished(call) => write!(f, "license server: {call}"),
            Self::Lapsed(last) => {
                f.write_str("no heartbeat came through before the lease expired")?;
                last.iter().try_for_each(|last| write!(f, ": {last}"))
            }
            Self::Token(error) => error.fmt(f),
            Self::NotBorrowed(why) => write!(f, "no borrowed seat: {why}"),
            Self::Closed => f.write_str("the license client is closed"),
        }
    }
}

impl std::error::Error for Error {}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(Box::new(refusal))
    }
}

impl From<TokenError> for Error {
    fn from(error: TokenError) -> Self {
        Self::Token(error)
    }
}

/// A refusal: an RFC 9457 problem, or the error page of a gateway.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Refusal {
    /// `None` if a gateway answered, or the code is newer than this crate.
    pub code: Option<Code>,
    /// The code as it was sent. Empty if a gateway answered.
    pub code_name: String,
    /// The HTTP status.
    pub status: u16,
    /// The fixed text of the code.
    pub title: String,
    /// What happened in this case, for people.
    pub detail: String,
    /// The product that a job is refused for. Empty in other refusals.
    pub product_id: String,
    /// If no seat is free, the page that shows who has one. Otherwise empty.
    pub seats_url: String,
    /// The layer of access control that refused. Otherwise empty.
    pub layer: String,
    /// Finds the request in the server's logs.
    pub request_id: String,
    /// Whether the same request may succeed later.
    pub retryable: bool,
    /// How long the server asks to be left alone.
    pub retry_after: Option<Duration>,
    /// The invalid parts of the request.
    pub fields: Vec<FieldError>,
    pub(crate) skipped: Option<String>,
}

impl Refusal {
    /// Makes one that follows from the server's answers, although none of them was a refusal.
    pub(crate) fn implied(code: Code, status: StatusCode, detail: String) -> Self {
        let (code_name, status) = (code.to_string(), status.as_u16());
        Self { code: Some(code), code_name, status, detail, ..Self::default() }
    }

    pub(crate) fn is_from_server(&self) -> bool {
        !self.code_name.is_empty()
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.detail.is_empty() { &self.title } else { &self.detail })?;
        for field in &self.fields {
            write!(f, "; {}: {}", field.name, field.detail)?;
        }
        f.write_str(" (")?;
        if self.is_from_server() {
            write!(f, "{}, ", self.code_name)?;
        }
        write!(f, "HTTP {}", self.status)?;
        if !self.request_id.is_empty() {
            write!(f, ", request {}", self.request_id)?;
        }
        f.write_str(")")?;
        self.skipped.iter().try_for_each(|text| write!(f, "; {text}"))
    }
}

/// One invalid part of a request.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct FieldError {
    /// A JSON pointer into the body, such as `/count`, or the name of a header.
    #[serde(alias = "pointer", alias = "parameter", alias = "header")]
    pub name: String,
    /// What is wrong with it, for people.
    pub detail: String,
}

/// A call that ended without a definite answer.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Unfinished {
    /// Whether the server may have carried the call out. A seat that was granted unnoticed comes
    /// free after its TTL.
    pub unknown: bool,
    /// The key of a checkout. Repeating the checkout with it takes one seat and is charged once,
    /// whatever became of the first.
    pub idempotency_key: Option<String>,
    /// How often the call was tried.
    pub attempts: u32,
    /// How the last attempt failed, for people.
    pub cause: String,
    /// The HTTP status, if a proxy has refused that attempt.
    pub proxy_status: Option<u16>,
    pub(crate) skipped: Option<String>,
}

impl fmt::Display for Unfinished {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let outcome = if self.unknown { "outcome unknown" } else { "not done" };
        let plural = if self.attempts == 1 { "" } else { "s" };
        write!(f, "{outcome} after {} attempt{plural}: {}", self.attempts, self.cause)?;
        self.skipped.iter().try_for_each(|text| write!(f, "; {text}"))
    }
}

/// Why a token is not accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TokenError {
    /// It is malformed, was tampered with, or is signed by a key that is not trusted.
    Invalid(String),
    /// It has expired by this machine's clock.
    Expired,
    /// It was issued in the future by this machine's clock.
    NotYet,
    /// It was issued for another tenant, the one with this URL.
    Issuer(String),
}

impl fmt::Display for TokenError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Invalid(why) => write!(f, "not a valid lease token: {why}"),
            Self::Expired => f.write_str("lease token has expired"),
            Self::NotYet => {
                f.write_str("lease token is from the future: this machine's clock is behind")
            }
            Self::Issuer(issuer) => write!(f, "lease token is of another issuer: {issuer:?}"),
        }
    }
}

impl std::error::Error for TokenError {}
