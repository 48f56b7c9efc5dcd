package com.cloudlicenses;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Keeps one lease alive, replaces it if it expires, and returns it, as docs/reference/lease-life.md
 * says. Used on the loop only.
 */
final class Keeper extends Hold {
  /** The cause of a failed heartbeat may not go away with time, such as a changed key. */
  private static final long LONGEST_PAUSE = 15 * Loop.SECOND;

  /** Heartbeats fall on this many moments of an interval, so that those of many leases gather. */
  private static final int MOMENTS = 64;

  /** How long the network may take to return after a sleep. */
  private static final long WAKING = 120 * Loop.SECOND;

  /** The checkout that replaces an expired lease. It keeps its key until it has an answer. */
  private final class Replacement {
    final String key = Call.replacingKey(grant.id(), again.ttl().toSeconds());
    final Loop.Moment asked = loop.now();
    final boolean regains; // or else it may buy overage
    boolean unknown;

    Replacement(boolean regains) {
      this.regains = regains;
    }

    String body() {
      return (regains ? again.set("regain", true) : again).body();
    }
  }

  /** Every ID that the lease or its job has had: the application may return it by any. */
  final List<String> ids = new ArrayList<>(1);

  /** That of the checkout as it was asked for. */
  final String kind;

  private final Leases leases;
  private final Loop loop;
  private final Dispatcher dispatcher;
  private final Settings settings;
  private final Root root; // null unless replies are verified
  private final CheckoutRequest again; // replaces the lease
  private Root.LeaseTime time;
  private Loop.Moment confirmed; // the server has extended the lease at some time after this
  private String tenant; // the issuer's host in the checkout's verified token
  private boolean refused; // by the server, since the lease was confirmed
  private boolean idle;
  private boolean untold; // no heartbeat has been begun since idle changed
  private LicenseException lastFailure;
  private Future<?> timer;
  private Call<?> call;
  private Replacement replacement;
  private CompletableFuture<Void> returning;

  Keeper(Leases leases, CheckoutRequest again, String kind) {
    this.kind = kind;
    this.leases = leases;
    this.again = again;
    loop = leases.loop;
    dispatcher = leases.dispatcher;
    settings = leases.settings;
    root = settings.root();
  }

  /** Returns what counts of a grant. With a root key, it is checked before it is kept. */
  Call.Answer<Grant> verify(CheckoutRequest request, Call.Answer<Grant> answer)
      throws TokenException {
    if (root == null) {
      return answer;
    }
    Token token = root.verifyGrant(request, answer);
    bindTenant(token);
    time = new Root.LeaseTime(token);
    Grant told = answer.value();
    return answer.with(told.extendedBy(Grant.Beat.provedBy(token, told.expiresAt(), told.end())));
  }

  /** All tokens of a lease must be of one tenant. Others number their leases alike. */
  private void bindTenant(Token token) throws TokenException {
    URI issuer = Settings.baseOrNull(token.claims().issuer());
    String host = issuer == null ? token.claims().issuer() : issuer.getHost();
    if (tenant != null && !tenant.equalsIgnoreCase(host)) {
      throw TokenException.invalid("it is of another tenant than the lease");
    }
    tenant = host;
  }

  /** Takes a grant over, whose TTL counts from {@code since}. */
  void keep(Call.Answer<Grant> answer, Loop.Moment since) {
    Grant previous = grant;
    grant = answer.value();
    if (grant.ended() != null) {
      lose(grant.ended());
      return;
    }
    ids.addAll(grant.ids());
    confirm(since);
    leases.hold(this, previous);
    // Nobody knows how old a replayed grant is, and a new lease is not idle.
    schedule(answer.replayed() || idle ? 0 : untilBeat());
  }

  @Override
  void setIdle(boolean idle) {
    if (this.idle == idle) {
      return;
    }
    this.idle = idle;
    untold = true;
    // A heartbeat that is under way ends first, or it could arrive after the next and undo it.
    if (replacement == null && call != null) {
      call.body = heartbeat().body;
    } else if (replacement == null) {
      schedule(0);
    }
  }

  private Call<Grant.Beat> heartbeat() {
    return Call.heartbeat(grant.id(), again.token, idle).provedTo(root).inBackground();
  }

  /** Only the server knows what has become of the lease, and an open request is probably dead. */
  void woke() {
    if (isActive()) {
      dropCall();
      schedule(0);
    }
  }

  /** A step that has thrown leaves neither a call nor a timer, so the lease would never lapse. */
  void resumeIfStuck() {
    if ((call == null || call.done) && (timer == null || timer.isDone())) {
      schedule(0);
    }
  }

  boolean isActive() {
    return returning == null && !lost.isDone();
  }

  private void confirm(Loop.Moment sentAt) {
    confirmed = sentAt;
    refused = false;
    refusal = null;
    lastFailure = null;
  }

  /** Sleep counts, but leaves time to reach the server. It never adds to the time awake. */
  private long timeLeft() {
    Loop.Moment now = loop.now();
    long grace = settings.graceNanos();
    long deadline = confirmed.nanos() + grant.ttlNanos() + (refused ? 0 : grace);
    long asleep = now.asleepNanos() - confirmed.asleepNanos();
    return Math.min(deadline + asleep, Math.max(deadline, now.wokeNanos() + WAKING)) - now.nanos();
  }

  /** A little less than the interval, so that leases that began together drift apart. */
  private long untilBeat() {
    long interval = grant.intervalNanos();
    long pause =
        interval - ThreadLocalRandom.current().nextLong(interval / 5 + 1) - loop.since(confirmed);
    return pause - Math.floorMod(loop.monotonicNanos() + pause, Math.max(1, interval / MOMENTS));
  }

  private void schedule(long nanos) {
    Loop.cancel(timer);
    if (isActive()) {
      timer = loop.after(nanos, this::step);
    }
  }

  private void step() {
    if (leases.noticeSleep()) {
      return; // woke has scheduled another step
    }
    long limit = Math.min(timeLeft(), settings.timeoutNanos());
    if (limit <= 0) {
      leases.lapsed(this);
      lose(new LapsedException(lastFailure));
    } else if (replacement != null) {
      replace(limit);
    } else {
      untold = false;
      call = dispatcher.start(heartbeat(), limit, this::beaten);
    }
  }

  private void beaten(Call.Answer<Grant.Beat> answer, LicenseException failure) {
    call = null;
    if (failure == null) {
      extend(answer);
    } else if (!isGone(failure)) {
      tryAgain(failure);
    } else if (failure instanceof Refused.LeaseReleased) {
      lose(failure);
    } else {
      lastFailure = failure;
      replacement = new Replacement(true);
      schedule(0);
    }
  }

  private void extend(Call.Answer<Grant.Beat> answer) {
    try {
      Grant.Beat beat = answer.value();
      if (root != null) {
        Root.Proof proof = root.verifyBeat(grant, time, answer);
        bindTenant(proof.token());
        time = proof.until() == null ? new Root.LeaseTime(proof.token()) : time;
        beat = Grant.Beat.provedBy(proof.token(), beat.expiresAt(), beat.end());
      }
      grant = grant.extendedBy(beat);
      confirm(answer.sentAt());
      schedule(untold ? 0 : untilBeat());
    } catch (TokenException e) {
      tryAgain(e);
    }
  }

  private void tryAgain(LicenseException failure) {
    boolean byServer = replacement == null && isRefusal(failure);
    if (refusal == null
        && (byServer || failure instanceof TokenException || HttpProxy.refusesLogin(failure))) {
      refusal = failure;
    }
    // A call in the lease's last moment has no time to fail for a reason worth telling.
    if (lastFailure == null || timeLeft() > 0) {
      lastFailure = failure;
    }
    refused |= byServer;
    Throwable reply = failure instanceof UnfinishedException ? failure.getCause() : failure;
    long left = timeLeft();
    long asked = reply instanceof RefusedException e ? Loop.nanos(e.retryAfter()) : 0;
    long after = Math.min(asked, left / 2);
    if (HttpProxy.refusesLogin(failure)) {
      after = grant.intervalNanos();
    } else if (failure instanceof Refused.LicenseNotActive) {
      after = grant.intervalNanos() / 4;
    }
    long pause = Loop.jitter(Math.min(grant.intervalNanos() / 4, LONGEST_PAUSE));
    // Half of the time that is left leaves room for more tries, ever closer together.
    long wait = Math.max(after, Math.min(pause, left / 2));
    schedule(left - wait < 100 * Loop.MILLISECOND ? left : wait);
  }

  private void replace(long limit) {
    Call<Grant> checkout =
        Call.checkout(replacement.body(), replacement.key).provedTo(root).inBackground();
    checkout.unknown = replacement.unknown;
    call =
        dispatcher.start(
            checkout,
            limit,
            (answer, failure) -> Loop.toward(returning, () -> replaced(answer, failure)));
  }

  private void replaced(Call.Answer<Grant> answer, LicenseException failure) {
    Replacement asked = replacement;
    asked.unknown = call.mayHaveArrived();
    call = null;
    boolean denied = isRefusal(failure) && ((RefusedException) failure).status() != 429;
    RefusedException ended = failure == null ? answer.value().ended() : null;
    if (failure == null && ended == null) {
      takeOver(answer, asked.asked);
    } else if (returning != null) {
      boolean noSeat = denied || ended != null || !asked.unknown;
      returned(noSeat ? null : failure);
    } else if (ended instanceof Refused.LeaseExpired) {
      replacement = new Replacement(true); // its grant was lost, and has expired as well
      tryAgain(ended);
    } else if (failure instanceof Refused.OverageDeclined && denied && asked.regains && mayBuy()) {
      replacement = new Replacement(false);
      schedule(0);
    } else if (denied || ended != null) {
      if (denied && !(failure instanceof Refused.LeaseReleased)) {
        leases.lostFiles.add(grant.id(), kind);
      }
      lose(denied ? failure : ended);
    } else {
      tryAgain(failure);
    }
  }

  private boolean mayBuy() {
    return settings.graceNanos() > 0 && again.allowsOverage();
  }

  private void takeOver(Call.Answer<Grant> answer, Loop.Moment asked) {
    Call.Answer<Grant> verified;
    try {
      verified = verify(again, answer);
    } catch (TokenException e) {
      leases.reject(answer.value());
      if (returning != null) {
        returned(null);
      } else {
        lose(e);
      }
      return;
    }
    replacement = null;
    keep(verified, answer.replayed() ? asked : answer.sentAt());
    if (returning != null) {
      sendReturn();
    }
  }

  private void dropCall() {
    if (call != null) {
      if (replacement != null) {
        replacement.unknown = call.mayHaveArrived();
      }
      dispatcher.cancel(call);
      call = null;
    }
  }

  private static boolean isRefusal(LicenseException failure) {
    return failure instanceof RefusedException e
        && e.status() / 100 == 4
        && !e.code().isEmpty()
        && !e.isRetryable();
  }

  static boolean isGone(LicenseException failure) {
    return failure instanceof Refused.LeaseExpired
        || failure instanceof Refused.LeaseReleased
        || failure instanceof Refused.LeaseNotFound;
  }

  private void lose(LicenseException cause) {
    Loop.cancel(timer);
    replacement = null;
    try {
      leases.forget(this);
    } finally {
      lost.complete(cause);
    }
  }

  /** Stops the heartbeats for good and returns the lease. After a failure, it tries anew. */
  @Override
  CompletableFuture<Void> giveBack() {
    if (returning != null && !returning.isCompletedExceptionally()) {
      return returning;
    }
    returning = new CompletableFuture<>();
    Loop.toward(returning, this::beginReturn);
    return returning;
  }

  private void beginReturn() {
    Loop.cancel(timer);
    if (replacement == null) {
      dropCall();
      sendReturn();
    } else if (call != null) {
      dispatcher.windDown(call); // replaced returns the new seat, if there is one
    } else if (replacement.unknown) {
      replace(settings.timeoutNanos());
    } else {
      returned(null);
    }
  }

  private void sendReturn() {
    boolean lapsed = lost.getNow(null) instanceof LapsedException;
    dispatcher.start(
        Call.giveBack(grant.id(), undelivered || lapsed || Exit.isCrash()).inBackground(),
        settings.timeoutNanos(),
        (answer, failure) -> Loop.toward(returning, () -> returned(failure)));
  }

  private void returned(LicenseException failure) {
    if (failure == null) {
      leases.forget(this);
      returning.complete(null);
      return;
    }
    if (isGone(failure)) {
      lose(failure);
    } else if (!leases.isClosed()) {
      // Until it has expired, closing the client or the next program can still return it.
      timer = loop.after(grant.ttlNanos(), () -> leases.forget(this));
    }
    returning.completeExceptionally(failure);
  }
}
