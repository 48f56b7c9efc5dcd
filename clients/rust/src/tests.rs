//! Settings, formats, and the public interface against a server on loopback.

mod borrowing;
mod panics;
mod settings;
pub(crate) mod tokens;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::path::PathBuf;
use std::sync::mpsc::{self, Receiver, Sender};
use std::task::{Context, Waker};
use std::time::Duration;
use std::{env, fs, thread};

use hyper::http::Response;
use serde_json::{Value, json};

use crate::lease_file::LeaseFile;
use crate::wire::{Failure, Operation, Request};
use crate::{Builder, Checkout, Client, Code, Error, Place, random};

const KEY: &str = "clsk_acme_secret";
const PATIENCE: Duration = Duration::from_secs(60);

pub(crate) fn grant(id: &str) -> Value {
    json!({
        "lease_id": id, "license_id": "lic-1", "product_id": "cad", "user": "alice",
        "type": "commit", "count": 1, "overage_count": 0, "heartbeat_seconds": 100,
        "issued_at": "2030-01-01T00:00:00Z", "expires_at": "2030-01-01T00:05:00Z",
    })
}

pub(crate) fn ticket(place: u32) -> Value {
    json!({ "ticket_id": "ticket-1", "place": place, "estimated_wait_seconds": 840 })
}

pub(crate) fn receipt() -> Value {
    json!({ "lease_id": "lease-1", "returned_at": "2030-01-01T00:01:00Z" })
}

fn builder(url: &str) -> Builder {
    Client::builder().server_url(url).api_key(KEY).product_id("cad").lease_file(false)
}

/// Tells the path of each request, marked if it returns a lease as crashed, and answers it with the
/// next reply that it is given.
struct Server {
    paths: Receiver<String>,
    replies: Sender<(u16, Value)>,
}

impl Server {
    fn start(requests: usize) -> (Self, Client) {
        let (server, settings) = Self::listen(requests);
        (server, settings.build().unwrap())
    }

    fn listen(requests: usize) -> (Self, Builder) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://acme.localhost:{}", listener.local_addr().unwrap().port());
        let ((seen, paths), (replies, script)) = (mpsc::channel(), mpsc::channel::<(u16, Value)>());
        thread::spawn(move || {
            for stream in listener.incoming().take(requests) {
                let mut stream = BufReader::new(stream.unwrap());
                let lines = (&mut stream).lines().map(Result::unwrap);
                let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
                let length = head.iter().find_map(|line| line.strip_prefix("content-length: "));
                let mut asked = vec![0; length.unwrap_or("0").parse().unwrap()];
                stream.read_exact(&mut asked).unwrap();
                let asked: Value = serde_json::from_slice(&asked).unwrap_or_default();
                let mark = if asked["crashed"] == true { " as crashed" } else { "" };
                seen.send(head[0].split(' ').nth(1).unwrap().to_owned() + mark).unwrap();
                let (status, body) = script.recv_timeout(PATIENCE).unwrap();
                let reply = format!("HTTP/1.1 {status} \r\nConnection: close\r\n\r\n{body}");
                stream.get_mut().write_all(reply.as_bytes()).unwrap();
            }
        });
        (Self { paths, replies }, builder(&url))
    }

    fn will_reply(&self, replies: impl IntoIterator<Item = (u16, Value)>) {
        replies.into_iter().for_each(|reply| self.replies.send(reply).unwrap());
    }

    fn seen(&self) -> Vec<String> {
        self.paths.try_iter().map(|path| path.replace("/api/v1/licenses/", "")).collect()
    }
}

#[test]
fn a_dropped_future_leaves_no_seat() {
    let (server, client) = Server::start(2);
    fn sendable<F: Future + Send>(future: F) -> F {
        future
    }
    let mut checkout = Box::pin(sendable(client.checkout_async("alice")));
    assert!(checkout.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
    server.paths.recv_timeout(PATIENCE).unwrap();
    drop(checkout);
    server.will_reply([(201, grant("lease-1")), (200, receipt())]);
    drop(client);
    assert_eq!(server.seen(), ["return as crashed"]);
}

#[test]
fn a_dropped_wait_leaves_the_queue() {
    let (server, client) = Server::start(2);
    let (tell, told) = mpsc::channel();
    let request =
        Checkout::new("alice").wait(PATIENCE).on_waiting(move |at| tell.send(at).unwrap());
    let mut checkout = Box::pin(client.checkout_async(request));
    assert!(checkout.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
    server.paths.recv_timeout(PATIENCE).unwrap();
    drop(checkout);
    server.will_reply([(202, ticket(3)), (204, Value::Null)]);
    drop(client);
    assert_eq!(server.seen(), ["/api/v1/queue/ticket-1"]);
    assert!(told.try_recv().is_err());
}

#[test]
fn a_callback_is_told_place_and_estimate_in_the_thread_that_waits() {
    let (server, client) = Server::start(3);
    server.will_reply([(202, ticket(3)), (201, grant("lease-1")), (200, receipt())]);
    let (tell, told) = mpsc::channel();
    let note =
        move |at: Place| tell.send((at.number, at.estimated_wait, thread::current().id())).unwrap();
    drop(client.checkout(Checkout::new("alice").wait(Duration::MAX).on_waiting(note)).unwrap());
    let told: Vec<_> = told.try_iter().collect();
    assert_eq!(told, [(3, Some(Duration::from_secs(840)), thread::current().id())]);
}

#[test]
fn a_lease_outlives_its_client() {
    let (server, client) = Server::start(2);
    server.will_reply([(201, grant("lease-1")), (200, receipt())]);
    let lease = client.checkout("alice").unwrap();
    drop(client);
    assert!(lease.is_held());
    assert_eq!(server.seen(), ["checkout"]);
    drop(lease);
    assert_eq!(server.seen(), ["return"]);
}

#[test]
fn closing_returns_the_leases_that_are_held() {
    let (server, client) = Server::start(2);
    server.will_reply([(201, grant("lease-1")), (200, receipt())]);
    let lease = client.checkout("alice").unwrap();
    client.close().unwrap();
    assert_eq!(server.seen(), ["checkout", "return"]);
    assert!(!lease.is_held() && lease.loss().is_none());
    lease.give_back().unwrap();
    assert!(matches!(client.checkout("bob"), Err(Error::Closed)));
    client.close().unwrap();
}

#[test]
fn a_callback_may_use_the_client_although_another_panics() {
    let (server, client) = Server::start(3);
    let mut eager = grant("lease-1");
    eager["heartbeat_seconds"] = 0.01.into();
    server.will_reply([(201, eager)]);
    let lease = client.checkout("alice").unwrap();
    let (tell, told) = mpsc::channel();
    lease.on_lost(|_| std::panic::resume_unwind(Box::new(())));
    lease.on_lost(move |why| {
        tell.send((why.code(), client.checkout("bob").unwrap_err().code())).unwrap()
    });
    let refusal = |code| json!({ "code": code });
    server.will_reply([(410, refusal("lease_released")), (409, refusal("license_unavailable"))]);
    let codes = told.recv_timeout(PATIENCE).unwrap();
    assert_eq!(codes, (Some(Code::LeaseReleased), Some(Code::LicenseUnavailable)));
}

#[test]
fn a_callback_that_owns_a_client_does_not_keep_it_from_waiting_for_the_return() {
    let (server, client) = Server::start(2);
    server.will_reply([(201, grant("lease-1"))]);
    let (lease, clone) = (client.checkout("alice").unwrap(), client.clone());
    lease.on_lost(move |_| drop(clone));
    drop(lease);
    assert_eq!(std::sync::Arc::strong_count(&client.0), 1);
    server.will_reply([(200, receipt())]);
    drop(client);
    assert_eq!(server.seen(), ["checkout", "return"]);
}

#[test]
fn what_a_callback_owns_may_use_the_client_when_it_is_dropped() {
    struct App(Client, Sender<()>);
    impl Drop for App {
        fn drop(&mut self) {
            self.0.close().unwrap();
            self.1.send(()).unwrap();
        }
    }
    let (server, client) = Server::start(2);
    server.will_reply([(201, grant("lease-1")), (200, receipt())]);
    let lease = client.checkout("alice").unwrap();
    let (tell, told) = mpsc::channel();
    let app = App(client, tell);
    lease.on_lost(move |_| drop(app));
    let returning = thread::spawn(move || lease.give_back());
    told.recv_timeout(PATIENCE / 6).unwrap();
    returning.join().unwrap().unwrap();
}

#[test]
fn wrong_settings_are_named_without_the_key() {
    let good = || builder("https://acme.localhost/");
    // It is read again later, when the program may be in another folder.
    let certificate = env::current_dir().unwrap().join("missing");
    let certificate = format!("the client certificate {}", certificate.display());
    for (settings, cause) in [
        (builder("").api_key(""), "set LICENSE_SERVER_URL, or give it to the builder; the API key"),
        (builder("acme.localhost"), r#"the server URL is "acme.localhost": want https://"#),
        (builder("http://acme.localhost:99999"), "want https://"),
        (builder("http://:80"), "want https://"),
        (builder(KEY), "the server URL is unusable"),
        (builder("http://a:secret@acme.localhost"), "and nothing else"),
        (
            builder("http://acme.localhost").api_key(format!("{KEY}\n")),
            "the API key has white space",
        ),
        (builder("http://acme.localhost").timeout(Duration::ZERO), "a timeout is zero"),
        (builder("http://acme.localhost").application("missing"), "the application's file missing"),
        (good().endpoints(["http://127.0.0.1:1"]), "has another scheme"),
        (good().ca_file("Cargo.toml"), "the CA file Cargo.toml has no certificate"),
        (good().client_cert("missing", "missing"), &certificate),
    ] {
        let shown = format!("{settings:?} {}", settings.clone().build().unwrap_err());
        assert!(shown.contains(cause) && !shown.contains("secret"), "{shown}");
    }
    let client =
        builder("http://[::1]:1").grace(Duration::MAX).fingerprint("mine").build().unwrap();
    assert_eq!(client.fingerprint(), "mine");
    assert!(!format!("{client:?}").contains("secret"));
}

#[test]
fn a_checkout_needs_a_product_and_rounds_its_ttl_up() {
    assert!(matches!(Checkout::new("alice").order(None), Err(Error::Config(_))));
    let request = Checkout::new("alice").ttl(Duration::from_millis(60_001)).idempotency_key(" k ");
    let order = request.order(Some("cad")).unwrap();
    assert_eq!(order.idempotency_key.as_deref(), Some("k"));
    let body = order.operation(String::new()).body;
    assert_eq!(body, r#"{"product_id":"cad","ttl_seconds":61,"user":"alice"}"#);
}

#[test]
fn a_refusal_in_a_batch_reads_like_one_of_a_lone_call() {
    let operation = Operation::heartbeat("lease-1", false, false);
    let refused = json!({
        "status": 422, "code": "invalid_field", "detail": "no", "retry_after_seconds": 2,
        "errors": [{ "pointer": "/operations/10/lease_id", "detail": "too long" }],
    });
    let body = json!({ "results": [refused, { "status": 200 }] }).to_string().into_bytes();
    let response = Response::builder().header("x-request-id", "req-7").body(body).unwrap();
    let results = Request::of(&[&operation; 2]).read(&response).results.unwrap();
    let [Err(Failure::Refused(refusal)), Err(Failure::Unanswered(_))] = &results[..] else {
        panic!("want a refusal, and no answer");
    };
    assert_eq!(
        refusal.to_string(),
        "no; /lease_id: too long (invalid_field, HTTP 422, request req-7)"
    );
    assert_eq!(refusal.retry_after, Some(Duration::from_secs(2)));
}

pub(crate) struct Folder(pub PathBuf);

impl Folder {
    pub fn new() -> Self {
        Self(env::temp_dir().join(random::uuid()))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[test]
fn a_lease_file_stays_short_and_is_taken_over_only_when_unlocked() {
    let folder = Folder::new();
    let open = |key| LeaseFile::new(Some(folder.0.clone()), "http://acme.localhost", key, "ws");
    let mut file = open(KEY);
    file.add("lease-9", "tag-1");
    for id in (0..5000).map(|n| format!("short-lived-{n}")) {
        file.add(&id, "tag-1");
        file.remove(&id);
    }
    file.add("lease-10", "tag-2");
    let entry = fs::read_dir(&folder.0).unwrap().next().unwrap().unwrap();
    assert!(entry.metadata().unwrap().len() <= 64 << 10);
    // printf 'http://acme.localhost\nclsk_acme_secret\nws' | sha256sum
    assert!(entry.file_name().to_str().unwrap().starts_with("b86d61806799e77f-"));
    assert!(open(KEY).leftovers().is_empty());

    drop(file);
    let mut torn = fs::OpenOptions::new().append(true).open(entry.path()).unwrap();
    torn.write_all(b"+lease-1").unwrap();
    drop(torn);
    assert!(open("another key").leftovers().is_empty());
    let (left, ids) = open(KEY).leftovers().pop().unwrap();
    assert_eq!(ids, ["lease-9", "lease-10"]);
    left.discard();
    let names = fs::read_dir(&folder.0).unwrap().map(|entry| entry.unwrap().file_name());
    let mut names: Vec<_> = names.collect();
    names.sort();
    assert_eq!(
        names,
        ["b86d61806799e77f-tag-1-lease-9.lost", "b86d61806799e77f-tag-2-lease-10.lost"]
    );
}

/// A live program may replace its file between another's opening and locking of it.
#[cfg(target_os = "linux")]
#[test]
fn a_lease_file_that_has_lost_its_name_is_not_taken_over() {
    use std::os::fd::AsRawFd;
    let folder = Folder::new();
    let open = || LeaseFile::new(Some(folder.0.clone()), "http://acme.localhost", KEY, "ws");
    open().add("lease-1", "tag-1");
    let path = fs::read_dir(&folder.0).unwrap().next().unwrap().unwrap().path();
    let replaced = fs::File::open(&path).unwrap();
    fs::remove_file(&path).unwrap();
    std::os::unix::fs::symlink(format!("/proc/self/fd/{}", replaced.as_raw_fd()), &path).unwrap();
    assert!(open().leftovers().is_empty());
}
