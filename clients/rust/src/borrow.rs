//! Seats that are borrowed for use without a network.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use crate::borrow_file::{BorrowFile, Record};
use crate::checkout::{Order, whole_seconds};
use crate::engine::{Message, spawn};
use crate::promise::{block_on, lock, promise};
use crate::verify::{Signed, is_issuer, public_key, unknown_key};
use crate::wire::{Kind, Operation, Reply};
use crate::{Checkout, Claims, Client, Code, Error, Result, TokenError, Unfinished, random};

const BORROW_SECONDS: std::ops::RangeInclusive<u64> = 60..=30 * 24 * 3600;
/// How far the clock may be behind the latest time that was seen: clocks do get corrected.
const SET_BACK_SECONDS: u64 = 3600;
/// Keeps an application that asks often from writing each time.
const NOTE_EVERY_SECONDS: u64 = 60;

/// Seats that this machine may use without a network. They need no heartbeats, and stay borrowed
/// when this value is dropped or the program ends.
#[derive(Clone, Debug)]
pub struct BorrowedSeat {
    client: Client,
    claims: Claims,
}

impl BorrowedSeat {
    /// Returns the ID by which the server knows the lease.
    pub fn id(&self) -> &str {
        &self.claims.lease_id
    }

    /// Returns the product.
    pub fn product_id(&self) -> &str {
        &self.claims.product_id
    }

    /// Returns who borrowed the seats.
    pub fn user(&self) -> &str {
        &self.claims.user
    }

    /// Returns the number of seats.
    pub fn count(&self) -> u32 {
        self.claims.count
    }

    /// Returns how much longer the seats may be used. It checks the file as [`Client::borrowed`]
    /// does, and is zero once that fails, such as after a return by another process.
    pub fn remaining(&self) -> Duration {
        match self.client.prove(self.product_id(), SystemTime::now()) {
            Ok((claims, left)) if claims.lease_id == self.id() => left,
            _ => Duration::ZERO,
        }
    }

    /// Borrows the seats for `duration` from now.
    ///
    /// # Errors
    ///
    /// As for [`Client::borrow`], or [`Error::NotBorrowed`] after a return. The seats stay borrowed
    /// as before, unless the server says that the lease has ended.
    pub fn extend(&self, duration: Duration) -> Result<()> {
        let seconds = borrow_seconds(duration)?;
        let _turn = lock(&self.client.0.borrowing);
        self.client.extend_lease(self.product_id(), self.id(), seconds).map(drop)
    }

    /// Is [`extend`](Self::extend) for async code. It goes on if the future is dropped.
    pub async fn extend_async(&self, duration: Duration) -> Result<()> {
        let seat = self.clone();
        in_thread(move || seat.extend(duration)).await
    }

    /// Returns the seats early. Once that has succeeded, further calls do nothing.
    ///
    /// # Errors
    ///
    /// As for [`Client::give_back_borrowed`].
    pub fn give_back(&self) -> Result<()> {
        let _turn = lock(&self.client.0.borrowing);
        self.client.return_lease(&self.client.0.borrowed.of(self.product_id())?, self.id())
    }

    /// Is [`give_back`](Self::give_back) for async code. It goes on if the future is dropped.
    pub async fn give_back_async(&self) -> Result<()> {
        let seat = self.clone();
        in_thread(move || seat.give_back()).await
    }
}

impl Client {
    /// Borrows seats for a minute to 30 days, and saves their proof in the lease folder. If the
    /// product is borrowed already, those seats are extended instead. The request's idempotency key
    /// is not used: after an unfinished call, borrow again or give the product back.
    ///
    /// # Errors
    ///
    /// As for [`checkout`](Self::checkout), such as with
    /// [`Code::BorrowNotAllowed`](crate::Code::BorrowNotAllowed). [`Error::Config`] if the request
    /// waits or has fallbacks, the duration is out of range, or the folder can't be written.
    pub fn borrow(&self, request: impl Into<Checkout>, duration: Duration) -> Result<BorrowedSeat> {
        let seconds = borrow_seconds(duration)?;
        let request = request.into().with("borrow_seconds", seconds);
        let order = request.order(self.0.product_id.as_deref())?;
        if !order.wait.is_zero() || order.has_fallbacks() {
            return Err(Error::Config("borrowing takes neither a wait nor fallbacks".into()));
        }
        let _turn = lock(&self.0.borrowing);
        let product_id = order.product_id();
        let file = self.0.borrowed.of(product_id)?;
        let old = file.read();
        match &old {
            // Whatever the clock says: the server knows whether the lease is alive.
            Some(old) if self.claims_of(product_id, old).is_ok() => {
                let over = || self.prove(product_id, SystemTime::now()).is_err();
                match self.extend_lease(product_id, &old.lease_id, seconds) {
                    Err(error) if error.is_gone() && over() => {}
                    extended => return extended,
                }
            }
            // It proves nothing here, but may hold the very seat that is wanted.
            Some(old) => match self.settle(&file, old) {
                Err(error) if !error.is_gone() => return Err(error),
                _ => {}
            },
            None => {}
        }
        self.borrow_anew(&order, &file, &old.unwrap_or_default().lease_id)
    }

    /// Is [`borrow`](Self::borrow) for async code. It goes on if the future is dropped.
    pub async fn borrow_async(
        &self,
        request: impl Into<Checkout>,
        duration: Duration,
    ) -> Result<BorrowedSeat> {
        let (client, request) = (self.clone(), request.into());
        in_thread(move || client.borrow(request, duration)).await
    }

    /// Returns the borrowed seats of a product, or with `None` of the client's. It needs no network.
    ///
    /// # Errors
    ///
    /// [`Error::NotBorrowed`] if there are none, they have expired, their file was changed or is of
    /// another application or machine, or the clock was set back by more than an hour.
    pub fn borrowed<'a>(&self, product_id: impl Into<Option<&'a str>>) -> Result<BorrowedSeat> {
        let (claims, _) = self.prove(&self.product(product_id.into())?, SystemTime::now())?;
        Ok(BorrowedSeat { client: self.clone(), claims })
    }

    /// Returns the borrowed seats of a product early, even those that [`borrowed`](Self::borrowed)
    /// does not accept. Their proof is deleted before the server is asked.
    ///
    /// # Errors
    ///
    /// [`Error::NotBorrowed`] if there are none. After any other error, call it again.
    pub fn give_back_borrowed<'a>(&self, product_id: impl Into<Option<&'a str>>) -> Result<()> {
        let product_id = self.product(product_id.into())?;
        let _turn = lock(&self.0.borrowing);
        let file = self.0.borrowed.of(&product_id)?;
        self.settle(&file, &file.read().ok_or_else(|| none_of(&product_id))?)
    }

    /// Is [`give_back_borrowed`](Self::give_back_borrowed) for async code. It goes on if the future
    /// is dropped.
    pub async fn give_back_borrowed_async<'a>(
        &self,
        product_id: impl Into<Option<&'a str>>,
    ) -> Result<()> {
        let (client, product_id) = (self.clone(), self.product(product_id.into())?);
        in_thread(move || client.give_back_borrowed(&*product_id)).await
    }

    fn product(&self, named: Option<&str>) -> Result<String> {
        let missing = || Error::Config("neither the client nor the call has a product ID".into());
        named.or(self.0.product_id.as_deref()).map(str::to_owned).ok_or_else(missing)
    }

    fn call(&self, operation: Operation) -> Result<Reply> {
        block_on(self.0.link.ask(|caller| Message::Borrowing(operation, caller)))
    }

    /// Nobody can release a borrowed seat, so the file knows of it before the server does.
    fn borrow_anew(&self, order: &Order, file: &BorrowFile, old_id: &str) -> Result<BorrowedSeat> {
        let key = random::uuid();
        let asking =
            Record { request: order.operation(key.clone()).body, key, ..Record::default() };
        if !file.put(|is| !old_id.is_empty() && is.lease_id == old_id, &asking)? {
            return Err(busy());
        }
        let (id, token) = self.ask(&asking).inspect_err(|error| {
            if !matches!(error, Error::Unfinished(call) if call.unknown) {
                let _ = file.replace(|is| *is == asking, None);
            }
        })?;
        let bare = Record::void(&id);
        let noted = file.replace(|is| *is == asking, Some(&bare));
        if !matches!(noted, Ok(true)) {
            let _ = self.call(Operation::give_back(&id, false));
            return noted.and(Err(busy()));
        }
        self.save(order.product_id(), &bare, token).inspect_err(|_| {
            let _ = self.return_lease(file, &id);
        })
    }

    /// Sends a record's checkout, and returns the lease's ID and token.
    fn ask(&self, asking: &Record) -> Result<(String, Option<String>)> {
        let checkout = Operation::new(Kind::Checkout, asking.request.clone());
        match self.call(Operation { idempotency_key: Some(asking.key.clone()), ..checkout })? {
            Reply::Grant(grant) => Ok((grant.lease_id, grant.token)),
            _ => unreachable!("checkouts get grants"),
        }
    }

    /// Returns what a record is about. A checkout that was never answered is repeated, to learn its seat.
    fn settle(&self, file: &BorrowFile, record: &Record) -> Result<()> {
        if !record.lease_id.is_empty() {
            return self.return_lease(file, &record.lease_id);
        }
        match self.ask(record) {
            Ok((id, _)) if file.replace(|is| is == record, Some(&Record::void(&id)))? => {
                self.return_lease(file, &id)
            }
            Ok(_) => Err(busy()),
            Err(error) if denies_seat(&error) => file.replace(|is| is == record, None).map(drop),
            Err(error) => Err(error),
        }
    }

    fn extend_lease(&self, product_id: &str, id: &str, seconds: u64) -> Result<BorrowedSeat> {
        let file = self.0.borrowed.of(product_id)?;
        let old = file.read().filter(|old| old.lease_id == id && !old.token.is_empty());
        let old = old.ok_or_else(|| none_of(product_id))?;
        match self.call(Operation::extend(id, seconds)) {
            Ok(Reply::Beat(beat)) => self.save(product_id, &old, beat.token),
            Ok(_) => unreachable!("heartbeats get beats"),
            Err(error) if has_ended(&error) => {
                file.replace(|old| old.lease_id == id, None).and(Err(error))
            }
            Err(error) => Err(error),
        }
    }

    /// Verifies a new token for the lease of `old`, and saves it unless that was returned meanwhile.
    fn save(&self, product_id: &str, old: &Record, token: Option<String>) -> Result<BorrowedSeat> {
        let (token, now) = (token.unwrap_or_default(), SystemTime::now());
        let key = block_on(self.key(&Signed::parse(&token)?.key_id))?;
        let public_key = URL_SAFE_NO_PAD.encode(key);
        let new = Record {
            lease_id: old.lease_id.clone(),
            token,
            public_key,
            seen: unix(now),
            ..Record::default()
        };
        let claims = self.claims_of(product_id, &new)?;
        time_left(&claims, new.seen, now)?;
        let fits = |is: &Record| {
            is.lease_id == old.lease_id && is.token.is_empty() == old.token.is_empty()
        };
        if !self.0.borrowed.of(product_id)?.replace(fits, Some(&new))? {
            return Err(none_of(product_id));
        }
        Ok(BorrowedSeat { client: self.clone(), claims })
    }

    fn return_lease(&self, file: &BorrowFile, id: &str) -> Result<()> {
        let fits = |old: &Record| old.lease_id == id;
        if !file.replace(fits, Some(&Record::void(id)))? {
            return Ok(());
        }
        match self.call(Operation::give_back(id, false)) {
            Err(error) if !has_ended(&error) => Err(error),
            _ => file.replace(fits, None).map(drop),
        }
    }

    /// Checks a product's file, notes the time in it, and returns how long its seats may be used.
    pub(crate) fn prove(&self, product_id: &str, now: SystemTime) -> Result<(Claims, Duration)> {
        let file = self.0.borrowed.of(product_id).map_err(|_| none_of(product_id))?;
        let record = file.read().filter(|record| !record.token.is_empty());
        let record = record.ok_or_else(|| none_of(product_id))?;
        let claims = self.claims_of(product_id, &record).map_err(|error| match error {
            Error::Token(why) => Error::NotBorrowed(why.to_string()),
            other => other,
        })?;
        if unix(now).saturating_sub(record.seen) >= NOTE_EVERY_SECONDS {
            // A full disk must not take the seat away.
            let _ = file
                .replace(|is| *is == record, Some(&Record { seen: unix(now), ..record.clone() }));
        }
        time_left(&claims, record.seen, now).map(|left| (claims, left))
    }

    /// Checks all of a record but its times.
    fn claims_of(&self, product_id: &str, record: &Record) -> Result<Claims> {
        let signed = Signed::parse(&record.token)?;
        let key = if self.0.pinned.is_empty() {
            public_key(&record.public_key)
        } else {
            self.0.pinned.get(&signed.key_id).copied()
        };
        let claims = signed.claims(key.ok_or_else(|| unknown_key(&signed.key_id))?)?;
        let why = if !is_issuer(&self.0.home, &claims.issuer) {
            return Err(TokenError::Issuer(claims.issuer).into());
        } else if !claims.borrowed {
            "the token is not that of a borrowed seat"
        } else if claims.product_id != product_id || claims.lease_id != record.lease_id {
            "the token is of another product or lease"
        } else if claims.fingerprint.is_empty() || claims.fingerprint != self.0.fingerprint {
            "it was borrowed with another fingerprint: by another application, version or machine"
        } else {
            return Ok(claims);
        };
        Err(Error::NotBorrowed(why.into()))
    }
}

/// A lease that the server does not know may be that of another API key.
fn has_ended(error: &Error) -> bool {
    error.is_gone() && error.code() != Some(Code::LeaseNotFound)
}

/// A refusal of the key or the machine says nothing of the seat.
fn denies_seat(error: &Error) -> bool {
    let barred = error.refusal().is_some_and(|refusal| matches!(refusal.status, 401 | 403));
    error.is_definite() && (!barred || error.code() == Some(Code::SeatNotAllowed))
}

fn busy() -> Error {
    let cause = "another program is busy with the borrowed seat".into();
    Error::Unfinished(Box::new(Unfinished { cause, ..Unfinished::default() }))
}

/// Counts from the latest time that is known to have come, so a clock that is set back gains nothing.
fn time_left(claims: &Claims, seen: u64, now: SystemTime) -> Result<Duration> {
    let latest = seen.max(unix(claims.issued_at)).max(unix(now));
    if latest - unix(now) > SET_BACK_SECONDS {
        return Err(Error::NotBorrowed("the clock is behind, or has been set back".into()));
    }
    match unix(claims.expires_at).saturating_sub(latest) {
        0 => Err(Error::NotBorrowed("it has expired".into())),
        seconds => Ok(Duration::from_secs(seconds)),
    }
}

fn unix(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

fn none_of(product_id: &str) -> Error {
    Error::NotBorrowed(format!("none of {product_id:?} is on this machine"))
}

fn borrow_seconds(duration: Duration) -> Result<u64> {
    let wrong =
        || Error::Config(format!("seats are borrowed for 60 s to 30 days, not {duration:?}"));
    Some(whole_seconds(duration))
        .filter(|seconds| BORROW_SECONDS.contains(seconds))
        .ok_or_else(wrong)
}

/// Work that stopped with its future could leave a seat borrowed for weeks, with no file to show it.
async fn in_thread<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> Result<T> {
    let (promise, pending) = promise();
    let started = spawn("cloudlicenses-borrow", move || promise.keep(work()));
    started.map_err(|error| Error::Config(format!("starting a thread: {error}")))?;
    pending.await.unwrap_or(Err(Error::Closed))
}
