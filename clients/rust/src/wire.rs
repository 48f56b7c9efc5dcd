//! The requests and replies of the API.

mod grant;

use std::collections::HashMap;
use std::time::{Duration, SystemTime};

use hyper::http::{Method, Response, StatusCode};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

pub(crate) use self::grant::{Beat, Grant, Terms, Time};
use crate::queue::Ticket;
use crate::verify::PublicKey;
use crate::{Code, FieldError, Refusal, date};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Checkout,
    /// A checkout that the server may hold back, and answer with a ticket.
    Wait,
    /// Gives a ticket up.
    Leave,
    Heartbeat,
    Return,
    Keys,
}

/// What a call asks of the server.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub kind: Kind,
    /// A JSON object with at least one member. Empty for `Keys`; the ticket's ID for `Leave`.
    pub body: String,
    pub idempotency_key: Option<String>,
    /// The one in the body, which the reply's token has to repeat.
    pub nonce: Option<String>,
    /// How long the server may hold a `Wait` back. It joins the body anew for each attempt.
    pub wait_seconds: u64,
    /// What the lease file says of a checkout's lease.
    pub lease_kind: String,
}

impl Operation {
    pub fn new(kind: Kind, body: String) -> Self {
        let lease_kind = String::new();
        Self { kind, body, idempotency_key: None, nonce: None, wait_seconds: 0, lease_kind }
    }

    pub fn with_nonce(mut self, nonce: Option<String>) -> Self {
        if let Some(nonce) = &nonce {
            self.body.insert_str(1, &format!(r#""nonce":"{nonce}","#));
        }
        Self { nonce, ..self }
    }

    pub fn heartbeat(lease_id: &str, token: bool, idle: bool) -> Self {
        Self::on_lease(Kind::Heartbeat, lease_id, &[("token", token), ("idle", idle)])
    }

    pub fn extend(lease_id: &str, borrow_seconds: u64) -> Self {
        let body = json!({ "lease_id": lease_id, "borrow_seconds": borrow_seconds });
        Self::new(Kind::Heartbeat, body.to_string())
    }

    pub fn give_back(lease_id: &str, crashed: bool) -> Self {
        Self::on_lease(Kind::Return, lease_id, &[("crashed", crashed)])
    }

    pub fn keys() -> Self {
        Self::new(Kind::Keys, String::new())
    }

    /// Leaves out the flags that are not set.
    fn on_lease(kind: Kind, lease_id: &str, flags: &[(&str, bool)]) -> Self {
        let mut body = json!({ "lease_id": lease_id });
        for (flag, _) in flags.iter().filter(|(_, set)| *set) {
            body[flag] = true.into();
        }
        Self::new(kind, body.to_string())
    }

    fn name(&self) -> &'static str {
        match self.kind {
            Kind::Checkout | Kind::Wait => "checkout",
            Kind::Leave => "leave",
            Kind::Heartbeat => "heartbeat",
            Kind::Return => "return",
            Kind::Keys => "keys",
        }
    }

    fn alone(&self) -> String {
        match self.wait_seconds {
            0 => self.body.clone(),
            seconds => format!(r#"{{"wait_seconds":{seconds},{}"#, &self.body[1..]),
        }
    }

    fn in_batch(&self) -> String {
        let key = self.idempotency_key.as_ref();
        let key =
            key.map_or_else(String::new, |key| format!(r#""idempotency_key":{},"#, json!(key)));
        format!(r#"{{"op":"{}",{key}{}"#, self.name(), &self.body[1..])
    }
}

/// One HTTP request.
pub(crate) struct Request {
    pub method: Method,
    pub path: String,
    pub body: Option<String>,
    pub idempotency_key: Option<String>,
    kinds: Vec<Kind>,
}

impl Request {
    pub fn of(operations: &[&Operation]) -> Self {
        let (method, path, body) = match operations {
            [one] if one.kind == Kind::Keys => (Method::GET, "/.well-known/jwks.json".into(), None),
            [one] if one.kind == Kind::Leave => {
                (Method::DELETE, format!("/api/v1/queue/{}", one.body), None)
            }
            [one] => (Method::POST, format!("/api/v1/licenses/{}", one.name()), Some(one.alone())),
            many => {
                let parts: Vec<_> = many.iter().map(|one| one.in_batch()).collect();
                let body = format!(r#"{{"operations":[{}]}}"#, parts.join(","));
                (Method::POST, "/api/v1/licenses/batch".into(), Some(body))
            }
        };
        let idempotency_key = match operations {
            [one] => one.idempotency_key.clone(),
            _ => None,
        };
        Self {
            method,
            path,
            body,
            idempotency_key,
            kinds: operations.iter().map(|one| one.kind).collect(),
        }
    }

    /// Makes sense of the response to this request.
    pub fn read(&self, response: &Response<Vec<u8>>) -> Outcome {
        let header = |name| response.headers().get(name).and_then(|value| value.to_str().ok());
        let body = serde_json::from_slice(response.body()).unwrap_or(Value::Null);
        let results = match self.kinds[..] {
            _ if !response.status().is_success() => {
                let status = response.status();
                let mut refusal =
                    problem(status, &body).unwrap_or_else(|| from_gateway(status, response.body()));
                refusal.retry_after = header("retry-after").and_then(retry_after);
                Err(Failure::Refused(Box::new(refusal)))
            }
            [kind] => {
                let replayed = header("idempotency-replayed") == Some("true");
                reply(kind, &body, replayed).map(|reply| vec![Ok(reply)])
            }
            _ => match body["results"].as_array() {
                Some(results) if results.len() == self.kinds.len() => {
                    let request_id = header("x-request-id").unwrap_or_default();
                    let pairs = self.kinds.iter().zip(results);
                    Ok(pairs.map(|(kind, result)| in_batch(*kind, result, request_id)).collect())
                }
                _ => Err(Failure::foreign("it lacks a result for each operation")),
            },
        };
        let from_server = match &results {
            Ok(_) => true,
            Err(failure) => failure.refusal().is_some_and(Refusal::is_from_server),
        };
        let leader = header("x-leader").filter(|_| from_server).map(str::to_owned);
        Outcome { leader, results, new_key: false }
    }
}

/// What came of a request.
pub(crate) struct Outcome {
    pub leader: Option<String>,
    /// One for each operation, unless the request failed as a whole.
    pub results: Result<Vec<Result<Reply, Failure>>, Failure>,
    /// The request's API key was refused, and the next one gets another.
    pub new_key: bool,
}

impl Outcome {
    pub fn refuses_key(&self) -> bool {
        match &self.results {
            Ok(results) => results.iter().any(|one| one.as_ref().is_err_and(Failure::refuses_key)),
            Err(failure) => failure.refuses_key(),
        }
    }
}

impl From<Failure> for Outcome {
    fn from(failure: Failure) -> Self {
        Self { leader: None, results: Err(failure), new_key: false }
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Failure {
    Refused(Box<Refusal>),
    /// The request did not leave this machine. It is hopeless if waiting will not change that.
    NotSent {
        why: String,
        hopeless: bool,
    },
    /// A proxy has answered in the server's place. Without a tunnel, it may have passed the request on.
    Proxy {
        why: String,
        status: u16,
        passed_on: bool,
    },
    /// The request may have arrived, but no license server's answer did.
    Unanswered(String),
}

impl Failure {
    pub fn foreign(why: impl std::fmt::Display) -> Self {
        Self::Unanswered(format!("the reply is not one of a license server: {why}"))
    }

    pub fn refusal(&self) -> Option<&Refusal> {
        match self {
            Self::Refused(refusal) => Some(refusal),
            _ => None,
        }
    }

    pub fn refuses_key(&self) -> bool {
        use Code::{KeyExpired, KeyRevoked, Unauthenticated};
        matches!(
            self.refusal().and_then(|no| no.code),
            Some(KeyExpired | KeyRevoked | Unauthenticated)
        )
    }

    pub fn proxy_status(&self) -> Option<u16> {
        match self {
            Self::Proxy { status, .. } => Some(*status),
            _ => None,
        }
    }

    pub fn may_have_had_effect(&self) -> bool {
        match self {
            Self::Refused(no) => !no.is_from_server() || no.code == Some(Code::OutcomeUnknown),
            Self::NotSent { .. } => false,
            Self::Proxy { passed_on, .. } => *passed_on,
            Self::Unanswered(_) => true,
        }
    }

    pub fn describe(&self) -> String {
        match self {
            Self::Refused(refusal) => refusal.to_string(),
            Self::NotSent { why, .. } | Self::Proxy { why, .. } | Self::Unanswered(why) => {
                why.clone()
            }
        }
    }
}

pub(crate) enum Reply {
    Grant(Box<Grant>),
    Ticket(Ticket),
    Beat(Beat),
    Receipt,
    Keys(HashMap<String, PublicKey>),
}

fn decode<T: DeserializeOwned>(body: &Value) -> Result<T, Failure> {
    T::deserialize(body).map_err(Failure::foreign)
}

fn reply(kind: Kind, body: &Value, replayed: bool) -> Result<Reply, Failure> {
    // The ID becomes a line of the lease file.
    let is_id = |id: &str| !id.is_empty() && !id.contains(char::is_control);
    match kind {
        Kind::Keys => {
            let keys = body["keys"].as_array().ok_or_else(|| Failure::foreign("it has no keys"))?;
            Ok(Reply::Keys(keys.iter().filter_map(signing_key).collect()))
        }
        Kind::Leave => Ok(Reply::Receipt),
        Kind::Wait if body["lease_id"].is_null() => {
            let ticket = Some(decode(body)?).filter(Ticket::fits_a_path);
            ticket.map(Reply::Ticket).ok_or_else(|| Failure::foreign("it names no ticket"))
        }
        _ if !body["lease_id"].as_str().is_some_and(is_id) => {
            Err(Failure::foreign("it names no lease"))
        }
        Kind::Checkout | Kind::Wait => {
            let grant = Grant { replayed, ..decode(body)? };
            if grant.ttl().is_zero() || grant.heartbeat_seconds <= 0.0 {
                return Err(Failure::foreign("its lease has no duration"));
            }
            Ok(Reply::Grant(Box::new(grant)))
        }
        Kind::Heartbeat => decode(body).map(Reply::Beat),
        Kind::Return => decode::<Time>(&body["returned_at"]).map(|_| Reply::Receipt),
    }
}

/// Reads a JWK (RFC 8037), unless it is of another type or for another use.
fn signing_key(key: &Value) -> Option<(String, PublicKey)> {
    let signs = key["use"].is_null() || key["use"] == "sig";
    if key["kty"] != "OKP" || key["crv"] != "Ed25519" || !signs {
        return None;
    }
    Some((key["kid"].as_str()?.to_owned(), crate::verify::public_key(key["x"].as_str()?)?))
}

fn in_batch(kind: Kind, result: &Value, request_id: &str) -> Result<Reply, Failure> {
    let status = StatusCode::from_u16(decode(&result["status"])?).map_err(Failure::foreign)?;
    if status.is_success() {
        return reply(kind, result, result["replayed"] == true);
    }
    let mut refusal = problem(status, result).ok_or_else(|| Failure::foreign("it has no code"))?;
    refusal.request_id = request_id.to_owned();
    refusal.retry_after = decode::<u32>(&result["retry_after_seconds"]).ok().map(seconds);
    // The caller knows nothing of a batch: "/operations/3/count" is its "/count".
    for field in &mut refusal.fields {
        if let Some(rest) = field.name.strip_prefix("/operations/") {
            field.name = rest.trim_start_matches(|c: char| c.is_ascii_digit()).to_owned();
        }
    }
    Err(Failure::Refused(Box::new(refusal)))
}

fn problem(status: StatusCode, body: &Value) -> Option<Refusal> {
    let text = |name: &str| body[name].as_str().unwrap_or_default().to_owned();
    let named = |name: &str| body[name].as_str().filter(|code| !code.is_empty());
    let code = named("subcode").or_else(|| named("code"))?;
    Some(Refusal {
        code: Code::from_name(code),
        code_name: code.to_owned(),
        status: status.as_u16(),
        title: text("title"),
        detail: text("detail"),
        product_id: text("product_id"),
        seats_url: text("seats_url"),
        layer: text("layer"),
        request_id: text("request_id"),
        // A 408 can come on a connection that was idle (RFC 9110, 15.5.9).
        retryable: body["retryable"] == true || status == StatusCode::REQUEST_TIMEOUT,
        retry_after: None,
        fields: decode::<Vec<FieldError>>(&body["errors"]).unwrap_or_default(),
        skipped: None,
    })
}

fn from_gateway(status: StatusCode, body: &[u8]) -> Refusal {
    let start =
        String::from_utf8_lossy(&body[..body.len().min(200)]).replace(char::is_control, " ");
    Refusal {
        status: status.as_u16(),
        title: status.canonical_reason().unwrap_or("Refused").to_owned(),
        detail: start.split_whitespace().collect::<Vec<_>>().join(" "),
        retryable: matches!(status.as_u16(), 408 | 502..=504),
        ..Refusal::default()
    }
}

fn seconds(count: u32) -> Duration {
    Duration::from_secs(count.into())
}

/// Parses seconds or a date (RFC 9110, 10.2.3).
fn retry_after(value: &str) -> Option<Duration> {
    let until_date = || date::http(value)?.duration_since(SystemTime::now()).ok();
    value.parse().ok().map(seconds).or_else(until_date)
}
