//! One HTTP exchange.

use std::sync::Mutex;
use std::time::Duration;

use ureq::Agent;
use ureq::http::{self, HeaderMap, HeaderValue, Response};

use crate::config::ApiKey;
use crate::connect::{Dialer, LateResolver, Unconnected};
use crate::promise::lock;
use crate::proxy::Proxy;
use crate::route::Base;
use crate::wire::{Failure, Outcome, Request};

/// The largest reply, to 1,000 checkouts with tokens, has about 1 MiB.
const MOST_REPLY_BYTES: u64 = 16 << 20;
/// Outlasts the usual pause between heartbeats, 80 to 100 s. Below the 120 s of the oldest servers,
/// so that no connection is used just as one closes it.
const IDLE_TIMEOUT: Duration = Duration::from_secs(110);
/// How many requests may be on their way, each with a thread and a connection. Those of checkouts
/// that wait come on top.
pub(crate) const MOST_REQUESTS: usize = 64;

pub(crate) struct Http {
    /// Those of every request. `Host` is the tenant's, whichever node is asked.
    headers: HeaderMap,
    key: ApiKey,
    dialer: Dialer,
    agent: Mutex<Option<Agent>>,
}

impl Http {
    pub fn new(headers: HeaderMap, key: ApiKey, dialer: Dialer) -> Self {
        Self { headers, key, dialer, agent: Mutex::new(None) }
    }

    /// Drops the idle connections, which rarely survive a sleep of the machine.
    pub fn disconnect(&self) {
        *lock(&self.agent) = None;
    }

    pub fn send(&self, to: &Base, request: &Request, timeout: Duration) -> Outcome {
        let key = self.key.authorization();
        let outcome = match self.exchange(to, request, &key, timeout) {
            Ok(response) => request.read(&response),
            Err(error) => return failure(to, error).into(),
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

    fn agent(&self) -> Agent {
        let new = || {
            let config = Agent::config_builder()
                .http_status_as_error(false)
                .max_redirects(0) // the key must go to no other host
                .proxy(None) // which is the dialer's business
                .max_idle_age(IDLE_TIMEOUT)
                .max_idle_connections(MOST_REQUESTS)
                .max_idle_connections_per_host(MOST_REQUESTS)
                .input_buffer_size(64 << 10)
                .output_buffer_size(32 << 10);
            Agent::with_parts(config.build(), self.dialer.clone(), LateResolver)
        };
        lock(&self.agent).get_or_insert_with(new).clone()
    }

    fn exchange(
        &self,
        to: &Base,
        request: &Request,
        key: &HeaderValue,
        timeout: Duration,
    ) -> Result<Response<Vec<u8>>, ureq::Error> {
        let mut head =
            http::Request::builder().method(&request.method).uri(format!("{to}{}", request.path));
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
        let agent = self.agent();
        let timeout = Some(timeout);
        let response = if let Some(body) = &request.body {
            let post = head.header("content-type", "application/json");
            agent.run(agent.configure_request(post.body(body)?).timeout_global(timeout).build())
        } else {
            agent.run(agent.configure_request(head.body(())?).timeout_global(timeout).build())
        };
        let (head, mut body) = response?.into_parts();
        Ok(Response::from_parts(head, body.with_config().limit(MOST_REPLY_BYTES).read_to_vec()?))
    }
}

/// Makes a header's value of a prefix and a text. An error calls the text `what`.
pub(crate) fn header(what: &str, prefix: &str, text: &str) -> Result<HeaderValue, String> {
    let clean = text == text.trim() && !text.contains(char::is_control);
    let value =
        HeaderValue::from_bytes(format!("{prefix}{text}").as_bytes()).ok().filter(|_| clean);
    value.ok_or_else(|| format!("{what} has white space around it or control characters in it"))
}

fn failure(to: &Base, error: ureq::Error) -> Failure {
    if let Some(failure) = Unconnected::within(&error) {
        return failure.clone();
    }
    match error {
        ureq::Error::BodyExceedsLimit(most) => Failure::foreign(format!("it exceeds {most} bytes")),
        ureq::Error::Timeout(_) => Failure::Unanswered(format!("{to} did not answer in time")),
        error => Failure::Unanswered(format!("asking {to}: {error}")),
    }
}
