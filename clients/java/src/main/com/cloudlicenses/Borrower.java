package com.cloudlicenses;

import com.cloudlicenses.BorrowFile.Entry;
import java.io.IOException;
import java.security.PublicKey;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;

/** Borrows, proves, extends and returns a client's borrowed seats. Not used on the loop. */
final class Borrower {
  private static final Duration SHORTEST = Duration.ofMinutes(1);
  private static final Duration LONGEST = Duration.ofDays(30);

  /** How far the clock may be behind the latest time that was seen: clocks do get corrected. */
  private static final long SET_BACK_SECONDS = 3600;

  /** Keeps an application that asks often from writing each time. */
  private static final long NOTE_EVERY_SECONDS = 60;

  /** Seats that may be used, and for how long. */
  record Proof(Token token, Duration left, LicenseEnd end) {}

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
    if (request.waitNanos > 0 || !request.fallbacks().isEmpty()) {
      throw new ConfigException("borrowing takes neither a wait nor fallbacks");
    }
    if (!request.with.isEmpty()) {
      throw new ConfigException("borrowing takes no further products: borrow each by itself");
    }
    return seatFor(onWorker(() -> extendOrBorrow(request, seconds)), request.version());
  }

  BorrowedSeat find(String productId) throws NotBorrowedException {
    return seatFor(prove(productId).token(), settings.version());
  }

  private BorrowedSeat seatFor(Token token, String version) throws NotBorrowedException {
    token.checkVersion(version);
    return new BorrowedSeat(this, token.claims());
  }

  void extend(String productId, String leaseId, Duration duration)
      throws LicenseException, InterruptedException {
    long seconds = seconds(duration);
    BorrowFile file = BorrowFile.of(settings, productId);
    onWorker(() -> extendLease(file, leaseId, seconds));
  }

  /** Without a lease ID, it returns whichever lease the product's file names. */
  void giveBack(String productId, String leaseId) throws LicenseException, InterruptedException {
    BorrowFile file = BorrowFile.of(settings, Objects.requireNonNull(productId, "productId"));
    onWorker(() -> {
      Entry entry = file.read();
      if (leaseId == null && entry == Entry.NONE) {
        throw NotBorrowedException.noneOf(productId);
      }
      if (leaseId == null || entry.isOf(leaseId)) {
        settle(file, entry);
      }
      return null;
    });
  }

  BorrowFile fileOf(String productId) {
    return BorrowFile.of(settings, productId);
  }

  /**
   * Checks a product's file, and notes the time. An unreadable one gives an IOException as the
   * cause.
   */
  Proof prove(String productId) throws NotBorrowedException {
    BorrowFile file = BorrowFile.of(settings, Objects.requireNonNull(productId, "productId"));
    Entry entry;
    try {
      entry = file.tryRead();
    } catch (IOException e) {
      throw new NotBorrowedException("its file cannot be read: " + e, e);
    }
    if (entry == Entry.NONE && file.exists()) {
      throw new NotBorrowedException("its file is damaged");
    }
    if (entry == Entry.NONE) {
      throw NotBorrowedException.noneOf(productId);
    }
    if (entry.token().isEmpty()) {
      throw new NotBorrowedException("its borrowing or its return is not finished");
    }
    Token token;
    try {
      token = Token.parse(entry.token());
      if (settings.root() != null) {
        settings.root().certify(token);
      } else {
        token.verify(savedKey(entry, token.header().keyId()));
      }
      checkOwner(token, productId, entry.leaseId());
    } catch (TokenException e) {
      throw new NotBorrowedException(e.getMessage(), e);
    }
    long now = nowSeconds();
    long seen = file.seenSeconds();
    if (now - seen >= NOTE_EVERY_SECONDS) {
      file.noteTime(now);
    }
    return new Proof(token, timeLeft(token.claims(), seen, now), entry.end());
  }

  /**
   * Work that an interrupt stopped could leave a seat borrowed for weeks, with no file to show it.
   */
  private <T> T onWorker(Callable<T> work) throws LicenseException, InterruptedException {
    return Await.result(
        leases.loop.workers.submit(() -> {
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

  private Token extendOrBorrow(CheckoutRequest request, long seconds)
      throws LicenseException, InterruptedException {
    BorrowFile file = BorrowFile.of(settings, request.productId());
    Entry old = file.read();
    Token token = Token.peek(old.token());
    // Whatever the clock says: the server knows whether the lease is alive.
    boolean own = token != null && isBoundHere(token);
    try {
      if (own) {
        return extendLease(file, old.leaseId(), seconds);
      }
      if (old != Entry.NONE) {
        settle(file, old); // it proves nothing here, but may hold the very seat that is wanted
      }
    } catch (RefusedException e) {
      if (own ? !hasEnded(old, e) : !Keeper.isGone(e)) {
        throw e;
      }
    }
    return borrowAnew(file, request.set("borrow_seconds", seconds));
  }

  private Token borrowAnew(BorrowFile file, CheckoutRequest request)
      throws LicenseException, InterruptedException {
    String nonce = settings.root() == null ? null : Root.nonce();
    // Nobody can release a borrowed seat, so the file knows of it before the server does.
    Entry asking = Entry.asking((nonce == null ? request : request.set("nonce", nonce)).body());
    file.write(asking);
    Grant grant;
    try {
      grant = ask(asking);
    } catch (LicenseException e) {
      if (!(e instanceof UnfinishedException unfinished && unfinished.isOutcomeUnknown())) {
        file.replace(asking::equals, Entry.NONE);
      }
      throw e;
    }
    try {
      return save(file, any -> true, grant.id(), grant.token(), grant.end(), nonce);
    } catch (LicenseException | ConfigException e) {
      if (tryToReturn(grant.id())) {
        file.replace(asking::equals, Entry.NONE);
      }
      throw e;
    }
  }

  private Grant ask(Entry asking) throws LicenseException, InterruptedException {
    return Await.result(
        Await.start(leases.loop, () -> leases.borrow(asking.request(), asking.idempotencyKey())));
  }

  /** Returns an entry's seats. A checkout that was never answered is repeated, to learn of them. */
  private void settle(BorrowFile file, Entry entry) throws LicenseException, InterruptedException {
    Entry returning = Entry.returning(entry.leaseId(), entry.expiresAt());
    if (entry.leaseId().isEmpty()) {
      try {
        Grant grant = ask(entry);
        returning = Entry.returning(grant.id(), grant.expiresAt());
      } catch (RefusedException e) {
        // A refusal of the key or the machine says nothing of the seat.
        boolean barred =
            e.status() == 401 || (e.status() == 403 && !(e instanceof Refused.SeatNotAllowed));
        if (barred || e.code().isEmpty() || e.isRetryable()) {
          throw e;
        }
        file.replace(entry::equals, Entry.NONE);
        return;
      }
    }
    String leaseId = returning.leaseId();
    // First, since the server may take the seat back without this process hearing of it.
    file.replace(is -> is.equals(entry) || is.isOf(leaseId), returning);
    try {
      call(Call.giveBack(leaseId, false));
    } catch (RefusedException e) {
      if (!hasEnded(returning, e)) {
        throw e;
      }
    }
    file.replace(is -> is.isOf(leaseId), Entry.NONE);
  }

  /** A lease that the server does not know before its time may be that of another API key. */
  private boolean hasEnded(Entry entry, RefusedException e) {
    boolean over = entry.expiresAt() != null && entry.expiresAt().getEpochSecond() <= nowSeconds();
    return Keeper.isGone(e) && (over || !(e instanceof Refused.LeaseNotFound));
  }

  private boolean tryToReturn(String leaseId) throws InterruptedException {
    try {
      call(Call.giveBack(leaseId, false));
      return true;
    } catch (LicenseException e) {
      return false;
    }
  }

  private Token extendLease(BorrowFile file, String leaseId, long seconds)
      throws LicenseException, InterruptedException {
    Predicate<Entry> borrowed = is -> is.isOf(leaseId) && !is.token().isEmpty();
    Entry old = file.read();
    if (!borrowed.test(old)) {
      throw NotBorrowedException.noneOf(file.productId());
    }
    Call<Grant.Beat> call = Call.extend(leaseId, seconds).provedTo(settings.root());
    try {
      Grant.Beat beat = call(call);
      return save(file, borrowed, leaseId, beat.token(), beat.end(), call.nonce);
    } catch (RefusedException e) {
      if (hasEnded(old, e)) {
        file.replace(is -> is.isOf(leaseId), Entry.NONE);
      }
      throw e;
    }
  }

  /**
   * Verifies the token of a reply, and saves it if the entry still fits. The time is noted anew, so
   * a clock that was once ahead does no lasting harm.
   */
  private Token save(
      BorrowFile file,
      Predicate<Entry> fits,
      String leaseId,
      String text,
      LicenseEnd end,
      String nonce)
      throws LicenseException, InterruptedException {
    Token token;
    String publicKey;
    if (settings.root() != null) {
      token = settings.root().verifyReply(text, nonce, leaseId).token();
      publicKey = token.header().publicKey();
    } else {
      token = Token.parse(text);
      PublicKey key = verifier.findKey(token);
      token.verify(key);
      publicKey = KeySet.encode(key);
    }
    checkOwner(token, file.productId(), leaseId);
    long now = nowSeconds();
    timeLeft(token.claims(), now, now);
    file.noteTime(now);
    if (!file.replace(fits, Entry.borrowed(token, publicKey, end))) {
      throw NotBorrowedException.noneOf(file.productId());
    }
    return token;
  }

  private PublicKey savedKey(Entry entry, String id) throws TokenException {
    PublicKey key =
        settings.pinnedKeys().isEmpty()
            ? KeySet.decode(entry.keys().getOrDefault(id, ""))
            : settings.pinnedKeys().get(id);
    if (key == null) {
      throw TokenException.invalid("no key " + Json.write(id) + " is trusted");
    }
    return key;
  }

  private void checkOwner(Token token, String productId, String leaseId) throws TokenException {
    Claims claims = token.claims();
    verifier.checkIssuer(claims);
    if (!claims.borrowed()) {
      throw TokenException.invalid("it is not that of a borrowed seat");
    }
    if (!claims.productId().equals(productId) || !claims.leaseId().equals(leaseId)) {
      throw TokenException.invalid("it is of another product or lease");
    }
    if (!isBoundHere(token)) {
      throw TokenException.invalid(
          token.machine().isEmpty()
              ? "it was borrowed with another fingerprint: by another application, version or"
                  + " machine"
              : "it was borrowed for another machine");
    }
  }

  /** A seat is this machine's or, if an earlier release has borrowed it, this installation's. */
  private boolean isBoundHere(Token token) {
    return token.machine().isEmpty()
        ? token.claims().fingerprint().equals(settings.headers().get("X-App-Fingerprint"))
        : token.machine().equals(settings.headers().get("X-Machine-Id"));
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
