//! Sends requests, and keeps their connections for the next.

use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use hyper::http::{self, HeaderMap, HeaderValue, Response};

use crate::config::ApiKey;
use crate::connect::Dialer;
use crate::exchange::{MOST_REPLY_BYTES, exchange};
use crate::pool::Pool;
use crate::promise::lock;
use crate::proxy::Proxy;
use crate::route::Base;
use crate::wire::{Failure, Outcome, Request};

/// How many requests may be on their way, each with a thread and a connection. Those of checkouts
/// that wait come on top.
pub(crate) const MOST_REQUESTS: usize = 64;

pub(crate) struct Http {
    /// Those of every request. `Host` is the tenant's, whichever node is asked.
    headers: HeaderMap,
    key: ApiKey,
    dialer: Dialer,
    /// A sleep of the machine replaces it, so connections that were in use then go, too.
    pool: Mutex<Arc<Pool>>,
}

impl Http {
    pub fn new(headers: HeaderMap, key: ApiKey, dialer: Dialer) -> Self {
        Self { headers, key, dialer, pool: Mutex::default() }
    }

    /// Drops the idle connections, which rarely survive a sleep of the machine.
    pub fn disconnect(&self) {
        *lock(&self.pool) = Arc::default();
    }

    pub fn send(&self, to: &Base, request: &Request, timeout: Duration) -> Outcome {
        let key = self.key.authorization();
        let outcome = match self.exchange(to, request, &key, timeout) {
            Ok(response) => request.read(&response),
            Err(failure) => return failure.into(),
        };
        let foreign = outcome
            .results
            .as_ref()
            .err()
            .and_then(Failure::refusal)
            .filter(|no| !no.is_from_server());
        if let (Some(proxy), Some(no)) = (self.forwarder(to), foreign) {
            let (why, status) = (proxy.refusal(no.status), no.status);
            return Failure::Proxy { why, status, passed_on: !(400..500).contains(&status) }.into();
        }
        Outcome { new_key: outcome.refuses_key() && self.key.replace(&key), ..outcome }
    }

    /// Returns the proxy that sees the requests themselves, since they need no tunnel.
    fn forwarder(&self, to: &Base) -> Option<&Proxy> {
        self.dialer.proxy.as_ref().filter(|_| !to.tls)
    }

    fn exchange(
        &self,
        to: &Base,
        request: &Request,
        key: &HeaderValue,
        timeout: Duration,
    ) -> Result<Response<Vec<u8>>, Failure> {
        let (deadline, pool) = (Instant::now() + timeout, lock(&self.pool).clone());
        let request = self.compose(to, request, key).map_err(|error| Failure::NotSent {
            why: format!("asking {to}: {error}"),
            hopeless: true,
        })?;
        let mut stream = pool.take(to).map_or_else(|| self.dialer.connect(to, deadline), Ok)?;
        stream.socket().deadline = deadline;
        let sent = Instant::now();
        match exchange(&mut *stream, request) {
            Ok((response, open)) => {
                pool.answered(to, open.then_some(stream));
                Ok(response)
            }
            Err(error) => {
                pool.unanswered(sent);
                self.dialer.addresses.put_last(stream.socket().address);
                Err(failure(to, &error))
            }
        }
    }

    fn compose(
        &self,
        to: &Base,
        request: &Request,
        key: &HeaderValue,
    ) -> http::Result<http::Request<String>> {
        // A proxy gets the whole URL (RFC 9112, 3.2.2).
        let origin = self.forwarder(to).map(|_| self.dialer.home.to_string()).unwrap_or_default();
        let mut head = http::Request::builder().method(&request.method).uri(origin + &request.path);
        for (name, value) in &self.headers {
            head = head.header(name, value);
        }
        head = head.header("authorization", key);
        if let Some(login) = self.forwarder(to).and_then(|proxy| proxy.login.as_ref()) {
            head = head.header("proxy-authorization", login);
        }
        if let Some(key) = &request.idempotency_key {
            head = head.header("idempotency-key", key.as_bytes());
        }
        if request.body.is_some() {
            head = head.header("content-type", "application/json");
        }
        head.body(request.body.clone().unwrap_or_default())
    }
}

/// Makes a header's value of a prefix and a text. An error calls the text `what`.
pub(crate) fn header(what: &str, prefix: &str, text: &str) -> Result<HeaderValue, String> {
    let clean = text == text.trim() && !text.contains(char::is_control);
    let value =
        HeaderValue::from_bytes(format!("{prefix}{text}").as_bytes()).ok().filter(|_| clean);
    value.ok_or_else(|| format!("{what} has white space around it or control characters in it"))
}

fn failure(to: &Base, error: &io::Error) -> Failure {
    match error.kind() {
        ErrorKind::FileTooLarge => Failure::foreign(format!("it exceeds {MOST_REPLY_BYTES} bytes")),
        ErrorKind::TimedOut => Failure::Unanswered(format!("{to} did not answer in time")),
        _ => Failure::Unanswered(format!("asking {to}: {error}")),
    }
}
