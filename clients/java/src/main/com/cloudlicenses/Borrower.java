package com.cloudlicenses;

import com.cloudlicenses.BorrowFile.Entry;
import java.security.PublicKey;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.ReentrantLock;

/** Borrows, proves, extends and returns a client's borrowed seats. Not used on the loop. */
final class Borrower {
  private static final Duration SHORTEST = Duration.ofMinutes(1);
  private static final Duration LONGEST = Duration.ofDays(30);

  /** How far the clock may be behind the latest time that was seen: clocks do get corrected. */
  private static final long SET_BACK_SECONDS = 3600;

  /** Keeps an application that asks often from writing each time. */
  private static final long NOTE_EVERY_SECONDS = 60;

  /** Seats that may be used, and for how long. */
  record Proof(Claims claims, Duration left) {}

  private final Leases leases;
  private final Settings settings;
  private final TokenVerifier verifier;
  private final ReentrantLock turn = new ReentrantLock(); // so that a product is borrowed once

  Borrower(Leases leases, TokenVerifier verifier) {
    this.leases = leases;
    this.verifier = verifier;
    settings = leases.settings;
  }

  BorrowedSeat borrow(CheckoutRequest request, Duration duration)
      throws LicenseException, InterruptedException {
    long seconds = seconds(duration);
    if (request.waitNanos > 0 || request.hasFallbacks()) {
      throw new ConfigException("borrowing takes neither a wait nor fallbacks");
    }
    return new BorrowedSeat(this, onWorker(() -> extendOrBorrow(request, seconds)));
  }

  void extend(String productId, String leaseId, Duration duration)
      throws LicenseException, InterruptedException {
    long seconds = seconds(duration);
    onWorker(() -> extendLease(productId, leaseId, seconds));
  }

  /** Without a lease ID, it returns whichever lease the product's file names. */
  void giveBack(String productId, String leaseId) throws LicenseException, InterruptedException {
    BorrowFile file = BorrowFile.of(settings, Objects.requireNonNull(productId, "productId"));
    onWorker(
        () -> {
          Entry entry = leaseId != null ? Entry.voided(leaseId) : file.read();
          if (entry == Entry.NONE) {
            throw NotBorrowedException.noneOf(productId);
          }
          settle(file, entry);
          return null;
        });
  }

  /** Checks a product's file, and notes the time in it. */
  Proof prove(String productId) throws NotBorrowedException {
    Objects.requireNonNull(productId, "productId");
    BorrowFile file =
        settings.borrowDirectory() == null ? null : BorrowFile.of(settings, productId);
    Entry entry = file == null ? Entry.NONE : file.read();
    Claims claims = claimsOf(productId, entry);
    long now = nowSeconds();
    if (now - entry.seenSeconds() >= NOTE_EVERY_SECONDS) {
      try {
        file.replace(
            entry::equals, new Entry(entry.leaseId(), entry.token(), entry.publicKey(), now));
      } catch (ConfigException e) {
        // A full disk must not take the seat away.
      }
    }
    return new Proof(claims, timeLeft(claims, entry.seenSeconds(), now));
  }

  /**
   * Work that an interrupt stopped could leave a seat borrowed for weeks, with no file to show it.
   */
  private <T> T onWorker(Callable<T> work) throws LicenseException, InterruptedException {
    return Await.result(
        leases.loop.workers.submit(
            () -> {
              turn.lock();
              try {
                return work.call();
              } finally {
                turn.unlock();
              }
            }));
  }

  private <T> T call(Call<T> call) throws LicenseException, InterruptedException {
    return Await.result(Await.start(leases.loop, () -> leases.call(call, settings.timeoutNanos())));
  }

  private Claims extendOrBorrow(CheckoutRequest request, long seconds)
      throws LicenseException, InterruptedException {
    String productId = request.productId();
    BorrowFile file = BorrowFile.of(settings, productId);
    Entry old = file.read();
    // Whatever the clock says: the server knows whether the lease is alive.
    boolean own = holds(() -> claimsOf(productId, old));
    try {
      if (own) {
        return extendLease(productId, old.leaseId(), seconds);
      }
      settle(file, old); // it proves nothing here, but may hold the very seat that is wanted
    } catch (RefusedException e) {
      if (!Keeper.isGone(e) || holds(() -> prove(productId))) {
        throw e;
      }
    }
    // Nobody can release a borrowed seat, so the file knows of it before the server does.
    Entry asking = Entry.asking(request.with("borrow_seconds", seconds).body());
    if (file.replace(is -> is == Entry.NONE || is.isOf(old.leaseId()), asking) == null) {
      throw busy();
    }
    return borrowAnew(productId, file, asking);
  }

  private interface Check {
    void run() throws NotBorrowedException;
  }

  private static boolean holds(Check check) {
    try {
      check.run();
      return true;
    } catch (NotBorrowedException e) {
      return false;
    }
  }

  private Claims borrowAnew(String productId, BorrowFile file, Entry asking)
      throws LicenseException, InterruptedException {
    Grant grant;
    try {
      grant = ask(asking);
    } catch (LicenseException e) {
      if (!(e instanceof UnfinishedException unfinished && unfinished.isOutcomeUnknown())) {
        file.replace(asking::equals, Entry.NONE);
      }
      throw e;
    }
    Entry bare = Entry.voided(grant.id());
    try {
      if (file.replace(asking::equals, bare) == null) {
        throw busy();
      }
      return save(productId, bare, grant.token());
    } catch (LicenseException | ConfigException e) {
      if (tryToReturn(grant.id()) && file.read().equals(bare)) {
        file.replace(bare::equals, Entry.NONE);
      }
      throw e;
    }
  }

  private Grant ask(Entry asking) throws LicenseException, InterruptedException {
    return Await.result(
        Await.start(leases.loop, () -> leases.borrow(asking.request(), asking.key())));
  }

  /** Returns an entry's seats. A checkout that was never answered is repeated, to learn of them. */
  private void settle(BorrowFile file, Entry entry) throws LicenseException, InterruptedException {
    String leaseId = entry.leaseId();
    if (!entry.request().isEmpty()) {
      try {
        leaseId = ask(entry).id();
      } catch (RefusedException e) {
        // A refusal of the key or the machine says nothing of the seat.
        boolean barred =
            e.status() == 401 || (e.status() == 403 && !(e instanceof Refused.SeatNotAllowed));
        if (barred || e.code().isEmpty() || e.isRetryable()) {
          throw e;
        }
      }
      if (file.replace(entry::equals, leaseId.isEmpty() ? Entry.NONE : Entry.voided(leaseId))
          == null) {
        throw busy();
      }
    }
    returnLease(file, leaseId);
  }

  private static NotBorrowedException busy() {
    return new NotBorrowedException("another program is busy with the seat");
  }

  /** A lease that the server does not know may be that of another API key. */
  private static boolean hasEnded(RefusedException e) {
    return Keeper.isGone(e) && !(e instanceof Refused.LeaseNotFound);
  }

  private boolean tryToReturn(String leaseId) throws InterruptedException {
    try {
      call(Call.giveBack(leaseId, false));
      return true;
    } catch (LicenseException e) {
      return false;
    }
  }

  private Claims extendLease(String productId, String leaseId, long seconds)
      throws LicenseException, InterruptedException {
    BorrowFile file = BorrowFile.of(settings, productId);
    Entry old = file.read();
    if (!old.isOf(leaseId) || old.token().isEmpty()) {
      throw NotBorrowedException.noneOf(productId);
    }
    try {
      return save(productId, old, call(Call.extend(leaseId, seconds)).token());
    } catch (RefusedException e) {
      if (hasEnded(e)) {
        file.replace(is -> is.isOf(leaseId), Entry.NONE);
      }
      throw e;
    }
  }

  /**
   * Verifies a new token for the lease of an entry, and saves it unless that was returned
   * meanwhile.
   */
  private Claims save(String productId, Entry old, String token)
      throws LicenseException, InterruptedException {
    PublicKey key = verifier.findKey(token);
    Entry entry = new Entry(old.leaseId(), token, KeySet.encode(key), nowSeconds());
    Claims claims = checkOwner(verifier.authenticate(token, key), productId, entry);
    timeLeft(claims, entry.seenSeconds(), entry.seenSeconds());
    Entry replaced =
        BorrowFile.of(settings, productId)
            .replace(
                is -> is.isOf(old.leaseId()) && is.token().isEmpty() == old.token().isEmpty(),
                entry);
    if (replaced == null) {
      throw NotBorrowedException.noneOf(productId);
    }
    return claims;
  }

  private void returnLease(BorrowFile file, String leaseId)
      throws LicenseException, InterruptedException {
    if (leaseId.isEmpty() || file.replace(is -> is.isOf(leaseId), Entry.voided(leaseId)) == null) {
      return;
    }
    try {
      call(Call.giveBack(leaseId, false));
    } catch (RefusedException e) {
      if (!hasEnded(e)) {
        throw e;
      }
    }
    file.replace(is -> is.isOf(leaseId), Entry.NONE);
  }

  /** Checks all of an entry but its times. */
  private Claims claimsOf(String productId, Entry entry) throws NotBorrowedException {
    if (entry.token().isEmpty()) {
      throw NotBorrowedException.noneOf(productId);
    }
    try {
      String keyId = TokenVerifier.keyId(entry.token());
      PublicKey key =
          settings.pinnedKeys().isEmpty()
              ? KeySet.decode(entry.publicKey())
              : settings.pinnedKeys().get(keyId);
      if (key == null) {
        throw TokenException.invalid("no key " + Json.write(keyId) + " is trusted");
      }
      return checkOwner(verifier.authenticate(entry.token(), key), productId, entry);
    } catch (TokenException e) {
      throw new NotBorrowedException(e.getMessage(), e);
    }
  }

  private Claims checkOwner(Claims claims, String productId, Entry entry)
      throws NotBorrowedException {
    if (!claims.borrowed()) {
      throw new NotBorrowedException("the token is not that of a borrowed seat");
    }
    if (!claims.productId().equals(productId) || !entry.isOf(claims.leaseId())) {
      throw new NotBorrowedException("the token is of another product or lease");
    }
    if (!claims.fingerprint().equals(settings.headers().get("X-App-Fingerprint"))) {
      throw new NotBorrowedException(
          "it was borrowed with another fingerprint: by another application, version or machine");
    }
    return claims;
  }

  /**
   * Counts from the latest time that is known to have come, so a clock that is set back gains
   * nothing.
   */
  private static Duration timeLeft(Claims claims, long seen, long now) throws NotBorrowedException {
    long latest = Math.max(Math.max(seen, now), claims.issuedAt().getEpochSecond());
    if (latest - SET_BACK_SECONDS > now) {
      throw new NotBorrowedException("the clock is behind, or has been set back");
    }
    if (latest >= claims.expiresAt().getEpochSecond()) {
      throw new NotBorrowedException("it expired at " + claims.expiresAt());
    }
    return Duration.ofSeconds(claims.expiresAt().getEpochSecond() - latest);
  }

  private long nowSeconds() {
    return settings.wallMillis().getAsLong() / 1000;
  }

  private static long seconds(Duration duration) {
    if (duration.compareTo(SHORTEST) < 0 || duration.compareTo(LONGEST) > 0) {
      throw new ConfigException("seats are borrowed for 60 s to 30 days, not " + duration);
    }
    return duration.getSeconds() + (duration.getNano() > 0 ? 1 : 0);
  }
}
