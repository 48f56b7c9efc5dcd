//! Carries out the commands of the conformance suite (`../../conformance/README.md`).

#[allow(dead_code)]
#[path = "../../src/date.rs"]
mod date;

use std::collections::HashMap;
use std::process::ExitCode;
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

use cloudlicenses::{
    BorrowedSeat, Builder, Checkout, Client, Error, JobClaims, JobItem, JobLease, Lease, Result,
    TokenError, Verifier, login_name,
};
use serde_json::{Value, json};

/// The lines of the standard input.
pub fn commands() -> impl Iterator<Item = Value> {
    std::io::stdin().lines().map(|line| serde_json::from_str(&line.unwrap()).unwrap())
}

/// Ends the application as a command `end` says. `main` returns the result.
pub fn end(command: &Value) -> ExitCode {
    match command["by"].as_str().unwrap() {
        "status" => ExitCode::from(3),
        "error" => panic!("the application has failed"),
        other => unimplemented!("an end by {other}"),
    }
}

/// What the application holds. Dropping it is all that it does to return its seats.
#[derive(Default)]
pub struct Application {
    leases: Mutex<HashMap<String, Arc<Lease>>>,
    client: Mutex<Option<Client>>,
}

/// Which of the library's two interfaces is used.
#[derive(Clone, Copy)]
pub enum Interface {
    Blocking,
    Async,
}

impl Application {
    /// Answers a command. With `Interface::Blocking`, the future is ready when first polled.
    pub async fn obey(&self, command: Value, interface: Interface) {
        let id = &command["id"];
        match self.perform(&command, interface).await {
            Ok(ok) => println!("{}", json!({ "id": id, "ok": ok })),
            Err(error) => return println!("{}", json!({ "id": id, "error": describe(&error) })),
        }
        if command["op"] == "checkout" {
            let checkout = id.clone();
            let report = move |why| {
                println!("{}", json!({ "lost": checkout, "error": describe(&why) }));
            };
            match interface {
                Interface::Blocking => self.lease(id).on_lost(report),
                Interface::Async => {
                    let lost = self.lease(id).lost();
                    if let Some(why) = lost.await {
                        report(why);
                    }
                }
            }
        }
    }

    async fn perform(&self, command: &Value, interface: Interface) -> Result<Value> {
        let text = |name: &str| command[name].as_str().unwrap();
        match text("op") {
            "open" => {
                let client = settings(command).build()?;
                let ok = json!({ "application": client.application() });
                *self.client.lock().unwrap() = Some(client);
                Ok(ok)
            }
            "checkout" => self.checkout(command, interface).await,
            "idle" => {
                self.lease(&command["lease"]).set_idle(command["idle"] == true);
                Ok(json!({}))
            }
            "borrow" | "borrowed" | "extend" => {
                let seat = self.borrowed(command, interface).await?;
                Ok(json!({
                    "id": seat.id(), "product_id": seat.product_id(), "user": seat.user(),
                    "count": seat.count(), "remaining_seconds": seat.remaining().as_secs(),
                    "attributes": seat.attributes(),
                }))
            }
            "return_borrowed" => match (interface, command["product_id"].as_str()) {
                (Interface::Blocking, product) => self.client().give_back_borrowed(product),
                (Interface::Async, product) => {
                    self.client().give_back_borrowed_async(product).await
                }
            }
            .map(|()| json!({})),
            "state" => Ok(state(&self.lease(&command["lease"]))),
            #[cfg(unix)]
            "fork" => Ok(json!({ "lost": is_lost_in_child(&self.lease(&command["lease"])) })),
            "return" => match interface {
                Interface::Blocking => self.lease(&command["lease"]).give_back(),
                Interface::Async => self.lease(&command["lease"]).give_back_async().await,
            }
            .map(|()| json!({})),
            "return_id" => match interface {
                Interface::Blocking => self.client().give_back(text("lease_id")),
                Interface::Async => self.client().give_back_async(text("lease_id")).await,
            }
            .map(|()| json!({})),
            "verify" => self.verify(command, interface).await,
            other => panic!("unknown op {other}"),
        }
    }

    async fn checkout(&self, command: &Value, interface: Interface) -> Result<Value> {
        let (tell, told) = mpsc::channel();
        let request = request(command).on_waiting(move |place| tell.send(place.number).unwrap());
        let lease = match interface {
            Interface::Blocking => self.client().checkout(request),
            Interface::Async => self.client().checkout_async(request).await,
        }?;
        let mut places: Vec<_> = told.try_iter().collect();
        places.dedup();
        let mut ok = state(&lease);
        ok["places"] = places.into();
        self.leases.lock().unwrap().insert(command["id"].to_string(), Arc::new(lease));
        Ok(ok)
    }

    async fn borrowed(&self, command: &Value, interface: Interface) -> Result<BorrowedSeat> {
        let client = self.client();
        let duration = || Duration::from_secs(command["seconds"].as_u64().unwrap());
        if command["op"] == "borrow" {
            return match interface {
                Interface::Blocking => client.borrow(request(command), duration()),
                Interface::Async => client.borrow_async(request(command), duration()).await,
            };
        }
        let seat = client.borrowed(command["product_id"].as_str())?;
        if command["op"] == "extend" {
            match interface {
                Interface::Blocking => seat.extend(duration()),
                Interface::Async => seat.extend_async(duration()).await,
            }?;
        }
        Ok(seat)
    }

    async fn verify(&self, command: &Value, interface: Interface) -> Result<Value> {
        let text = |name: &str| command[name].as_str().unwrap_or_default();
        let verifier = match (command["root_key"].as_str(), command["keys"].as_object()) {
            (Some(root_key), _) => Verifier::rooted(root_key, text("vendor_id"))?,
            (None, Some(keys)) => {
                let keys = keys.iter().map(|(id, key)| (id.as_str(), key.as_str().unwrap()));
                Verifier::pinned(text("issuer"), keys)?
            }
            (None, None) => self.client().verifier(),
        };
        let verifier = command["issuer"].as_str().into_iter().fold(verifier, Verifier::issuer);
        let token = command["token"].as_str().unwrap();
        let claims = match interface {
            Interface::Blocking => verifier.verify(token),
            Interface::Async => verifier.verify_async(token).await,
        }?;
        Ok(json!({
            "lease_id": claims.lease_id, "user": claims.user, "issuer": claims.issuer,
            "license_id": claims.license_id, "product_id": claims.product_id,
            "type": claims.lease_type.to_string(), "count": claims.count,
            "fingerprint": claims.fingerprint, "attributes": claims.attributes,
            "with": claims.with.iter().map(job_claims).collect::<Value>(),
        }))
    }

    fn client(&self) -> Client {
        self.client.lock().unwrap().clone().expect("no client is open")
    }

    fn lease(&self, command_id: &Value) -> Arc<Lease> {
        self.leases.lock().unwrap()[&command_id.to_string()].clone()
    }
}

#[cfg(unix)]
fn is_lost_in_child(lease: &Lease) -> bool {
    use std::task::{Context, Waker};
    unsafe extern "C" {
        fn fork() -> i32;
        safe fn waitpid(child: i32, status: &mut i32, options: i32) -> i32;
    }
    let (before, mut status) = (lease.lost(), -1);
    // SAFETY: the child waits for no other thread, and exits below.
    let child = unsafe { fork() };
    if child == 0 {
        let (tell, told) = mpsc::channel();
        lease.on_lost(move |why| tell.send(why).unwrap());
        let context = &mut Context::from_waker(Waker::noop());
        let ready =
            [before, lease.lost()].map(|lost| std::pin::pin!(lost).poll(context).is_ready());
        let shown = !lease.is_held() && lease.loss().is_some() && told.try_recv().is_ok();
        std::process::exit(if shown && ready == [true; 2] { 0 } else { 1 });
    }
    waitpid(child, &mut status, 0) == child && status == 0
}

fn settings(command: &Value) -> Builder {
    command.as_object().unwrap().iter().fold(Client::builder(), |builder, (name, value)| {
        let text = || value.as_str().unwrap();
        let millis = || Duration::from_millis(value.as_u64().unwrap());
        match name.as_str() {
            "server_url" => builder.server_url(text()),
            "api_key" => builder.api_key(text()),
            "lease_dir" if !value.is_null() => builder.lease_dir(text()),
            "product_id" => builder.product_id(text()),
            "endpoints" => {
                builder.endpoints(value.as_array().unwrap().iter().flat_map(Value::as_str))
            }
            "vendor_id" => builder.vendor_id(text()),
            "version" => builder.version(text()),
            "root_key" => builder.root_key(text()),
            "hostname" => builder.hostname(text()),
            "lib_version" => builder.lib_version(text()),
            "separate" => builder.separate(value == true),
            "timeout_ms" => builder.timeout(millis()),
            "attempt_timeout_ms" => builder.attempt_timeout(millis()),
            "grace_ms" => builder.grace(millis()),
            "ca_file" => builder.ca_file(text()),
            "client_cert" => builder.client_cert(text(), command["client_key"].as_str().unwrap()),
            _ => builder,
        }
    })
}

fn request(command: &Value) -> Checkout {
    let request = Checkout::new(command["user"].as_str().map_or_else(login_name, String::from));
    command.as_object().unwrap().iter().fold(request, |request, (name, value)| {
        let text = || value.as_str().unwrap();
        match name.as_str() {
            "product_id" => request.product_id(text()),
            "vendor_id" => request.vendor_id(text()),
            "count" => request.count(value.as_u64().unwrap().try_into().unwrap()),
            "version" => request.version(text()),
            "ttl_seconds" => request.ttl(Duration::from_secs(value.as_u64().unwrap())),
            "allow_overage" => request.allow_overage(value == true),
            "no_borrowed" => request.no_borrowed(value == true),
            "token" => request.token(value == true),
            "metadata" => {
                let entries = value.as_object().unwrap().clone().into_iter();
                entries.fold(request, |request, (name, value)| request.metadata(name, value))
            }
            "idempotency_key" => request.idempotency_key(text()),
            "wait_ms" => request.wait(Duration::from_millis(value.as_u64().unwrap())),
            "fallbacks" => {
                request.fallbacks(value.as_array().unwrap().iter().flat_map(Value::as_str))
            }
            "project" => request.project(text()),
            "with" => value.as_array().unwrap().iter().map(job_item).fold(request, Checkout::with),
            _ => request,
        }
    })
}

fn job_item(item: &Value) -> JobItem {
    JobItem::new(item["product_id"].as_str().unwrap())
        .count(item["count"].as_u64().unwrap_or(1).try_into().unwrap())
        .version(item["version"].as_str().unwrap_or_default())
}

fn job_lease(lease: &JobLease) -> Value {
    json!({
        "id": lease.id, "license_id": lease.license_id, "product_id": lease.product_id,
        "count": lease.count, "overage_count": lease.overage_count, "attributes": lease.attributes,
    })
}

fn job_claims(claims: &JobClaims) -> Value {
    json!({
        "lease_id": claims.lease_id, "product_id": claims.product_id, "count": claims.count,
        "attributes": claims.attributes,
    })
}

fn state(lease: &Lease) -> Value {
    let refusal = lease.refusal().as_ref().map(describe).unwrap_or_default();
    json!({
        "id": lease.id(), "license_id": lease.license_id(), "product_id": lease.product_id(),
        "user": lease.user(), "type": lease.lease_type().to_string(), "count": lease.count(),
        "overage_count": lease.overage_count(), "replayed": lease.replayed(),
        "token": lease.token(), "lost": lease.loss().is_some(), "shared_count": lease.shared_count(),
        "borrowed": lease.borrowed(), "attributes": lease.attributes(), "units": lease.units(),
        "pool_product_id": lease.pool_product_id(),
        "borrowed_skipped": lease.borrowed_skipped().unwrap_or_default(),
        "refusal": refusal["code"].as_str().unwrap_or_default(),
        "license_ends_at": lease.license_ends_at().map(date::text).unwrap_or_default(),
        "grace_ends_at": lease.grace_ends_at().map(date::text).unwrap_or_default(),
        "with": lease.with().iter().map(job_lease).collect::<Value>(),
    })
}

fn describe(error: &Error) -> Value {
    let mut described = match error {
        Error::Refused(refusal) => json!({
            "kind": "refused", "type": refusal.code.map(|code| format!("{code:?}")),
            "code": refusal.code_name, "status": refusal.status, "detail": refusal.detail,
            "request_id": refusal.request_id, "retryable": refusal.retryable,
            "product_id": refusal.product_id,
        }),
        Error::Unfinished(call) => json!({
            "kind": "unfinished", "unknown": call.unknown, "idempotency_key": call.idempotency_key,
        }),
        Error::Lapsed(_) => json!({ "kind": "lapsed" }),
        Error::NotBorrowed(_) => json!({ "kind": "not_borrowed" }),
        Error::Config(_) => json!({ "kind": "config" }),
        Error::Token(TokenError::Expired) => json!({ "kind": "token_expired" }),
        Error::Token(TokenError::NotYet) => json!({ "kind": "token_not_yet" }),
        Error::Token(TokenError::Issuer(_)) => json!({ "kind": "token_issuer" }),
        Error::Token(_) => json!({ "kind": "token" }),
        _ => json!({ "kind": "other" }),
    };
    described["message"] = error.to_string().into();
    described
}
