package com.cloudlicenses;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Keeps one lease alive, replaces it if it expires within the grace period, and returns it. Other
 * threads than the loop's may read {@link #grant} and {@link #lost}, and nothing else.
 */
final class Keeper {
  /** The cause of a failed heartbeat may not go away with time, such as a changed key. */
  private static final long LONGEST_PAUSE = 15 * Loop.SECOND;

  /** Heartbeats fall on this many moments of an interval, so that those of many leases gather. */
  private static final int MOMENTS = 64;

  /** A process that stalls again and again must still lose its lease in the end. */
  private static final int MAX_REPRIEVES = 4;

  /** The checkout that replaces an expired lease. It keeps its key until it has an answer. */
  private static final class Replacement {
    final String key = UUID.randomUUID().toString();
    final Loop.Moment asked;
    boolean unknown;

    Replacement(Loop.Moment asked) {
      this.asked = asked;
    }
  }

  final CompletableFuture<LicenseException> lost = new CompletableFuture<>();

  /** Every ID that the lease has had: the application may return it by an earlier one. */
  final List<String> ids = new ArrayList<>(1);

  volatile Grant grant;

  private final Leases leases;
  private final Loop loop;
  private final Dispatcher dispatcher;
  private final Settings settings;
  private final String checkoutBody;
  private final boolean withToken;
  private Loop.Moment confirmed; // the server has extended the lease at some time after this
  private long reprieveEnd = System.nanoTime();
  private int reprieves;
  private boolean idle;
  private boolean untold; // no heartbeat has been begun since idle changed
  private LicenseException lastFailure;
  private Future<?> timer;
  private Call<?> call;
  private Replacement replacement;
  private CompletableFuture<Void> returning;

  Keeper(Leases leases, String checkoutBody, boolean withToken) {
    this.leases = leases;
    this.checkoutBody = checkoutBody;
    this.withToken = withToken;
    loop = leases.loop;
    dispatcher = leases.dispatcher;
    settings = leases.settings;
  }

  /** Takes a grant over. {@code asked} is when the first attempt of its checkout was made. */
  void keep(Call.Answer<Grant> answer, Loop.Moment asked) {
    Grant previous = grant;
    grant = answer.value();
    if (grant.ended() != null) {
      lose(grant.ended());
      return;
    }
    ids.add(grant.id());
    leases.hold(this, previous);
    confirm(answer.replayed() ? asked : answer.sentAt());
    reprieve();
    // Nobody knows how old a replayed grant is, and a new lease is not idle.
    schedule(answer.replayed() || idle ? 0 : untilBeat());
  }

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
    return Call.heartbeat(grant.id(), withToken, idle).inBackground();
  }

  /** Only the server knows what has become of the lease, and an open request is probably dead. */
  void woke() {
    if (isActive()) {
      dropCall();
      reprieve();
      schedule(0);
    }
  }

  boolean isActive() {
    return returning == null && !lost.isDone();
  }

  private void confirm(Loop.Moment sentAt) {
    confirmed = sentAt;
    reprieves = 0;
    reprieveEnd = System.nanoTime();
    lastFailure = null;
  }

  /** Makes time for one more call, if the lease has run out before it could be made. */
  private void reprieve() {
    if (timeLeft() < Loop.SECOND && reprieves < MAX_REPRIEVES) {
      reprieves++;
      reprieveEnd = System.nanoTime() + Math.min(settings.attemptTimeoutNanos(), grant.ttlNanos());
    }
  }

  private long timeLeft() {
    return Math.max(
        grant.ttlNanos() + settings.graceNanos() - loop.since(confirmed),
        reprieveEnd - System.nanoTime());
  }

  /** A little less than the interval, so that leases that began together drift apart. */
  private long untilBeat() {
    long interval = grant.intervalNanos();
    long pause =
        interval - ThreadLocalRandom.current().nextLong(interval / 5 + 1) - loop.since(confirmed);
    return pause - Math.floorMod(leases.age() + pause, Math.max(1, interval / MOMENTS));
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
      grant = grant.extendedBy(answer.value());
      confirm(answer.sentAt());
      schedule(untold ? 0 : untilBeat());
    } else if (!isGone(failure)) {
      tryAgain(failure);
    } else if (settings.graceNanos() == 0 || failure instanceof Refused.LeaseReleased) {
      lose(failure);
    } else {
      lastFailure = failure;
      replacement = new Replacement(loop.now());
      reprieve();
      schedule(0);
    }
  }

  private void tryAgain(LicenseException failure) {
    // A call in the lease's last moment has no time to fail for a reason worth telling.
    if (lastFailure == null || timeLeft() > 0) {
      lastFailure = failure;
    }
    long after = failure instanceof RefusedException e ? Loop.nanos(e.retryAfter()) : 0;
    long pause = Loop.jitter(Math.min(grant.intervalNanos() / 2, LONGEST_PAUSE));
    long left = timeLeft();
    // Half of the time that is left leaves room for more tries, ever closer together.
    long wait = Math.max(after, Math.min(pause, left / 2));
    schedule(left - wait < 100 * Loop.MILLISECOND ? left : wait);
  }

  private void replace(long limit) {
    Call<Grant> checkout = Call.checkout(checkoutBody, replacement.key).inBackground();
    checkout.unknown = replacement.unknown;
    call = dispatcher.start(checkout, limit, this::replaced);
  }

  private void replaced(Call.Answer<Grant> answer, LicenseException failure) {
    Replacement asked = replacement;
    asked.unknown = call.mayHaveArrived();
    call = null;
    boolean refused = failure instanceof RefusedException e && !e.isRetryable();
    RefusedException ended = failure == null ? answer.value().ended() : null;
    if (failure == null && ended == null) {
      replacement = null;
      keep(answer, asked.asked);
      if (returning != null) {
        sendReturn();
      }
    } else if (returning != null) {
      boolean noSeat = refused || ended != null || !asked.unknown;
      returned(noSeat ? null : failure);
    } else if (ended instanceof Refused.LeaseExpired) {
      replacement = new Replacement(loop.now()); // its grant was lost, and has expired as well
      tryAgain(ended);
    } else if (refused || ended != null) {
      lose(refused ? failure : ended);
    } else {
      tryAgain(failure);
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

  static boolean isGone(LicenseException failure) {
    return failure instanceof Refused.LeaseExpired
        || failure instanceof Refused.LeaseReleased
        || failure instanceof Refused.LeaseNotFound;
  }

  private void lose(LicenseException cause) {
    Loop.cancel(timer);
    replacement = null;
    leases.forget(this);
    lost.complete(cause);
  }

  /** Stops the heartbeats for good and returns the lease. After a failure, it tries anew. */
  CompletableFuture<Void> giveBack() {
    if (returning != null && !returning.isCompletedExceptionally()) {
      return returning;
    }
    returning = new CompletableFuture<>();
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
    return returning;
  }

  private void sendReturn() {
    dispatcher.start(
        Call.giveBack(grant.id(), false).inBackground(),
        settings.timeoutNanos(),
        (answer, failure) -> returned(failure));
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
