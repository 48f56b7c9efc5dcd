package com.cloudlicenses;

import java.io.IOException;
import java.net.http.HttpHeaders;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/**
 * Sends calls until they have a definite answer. A call that finds no request on its way goes at
 * once. Those that come meanwhile are the next request, a batch. Used on the loop only.
 */
final class Dispatcher {
  /**
   * Bounds threads and connections when many calls go by themselves. Checkouts that wait come on
   * top.
   */
  static final int MAX_REQUESTS = 64;

  private static final int MAX_BATCH = 1000;

  /** Servers take a megabyte, and a character has up to three bytes. */
  private static final int MAX_BATCH_CHARS = 256 << 10;

  /** A healthy node answers far sooner. Neither a hint nor the next batch waits longer for one. */
  private static final long OVERDUE = Loop.SECOND;

  /** How far beyond its end a wait may go for the answer to its last request. */
  private static final long OVERTIME = 3 * Loop.SECOND;

  private static final long FIRST_PAUSE = 50 * Loop.MILLISECOND;
  private static final long LONGEST_PAUSE = 2 * Loop.SECOND;

  /** How long after its last request should have ended a call is ended without it. */
  private static final long LAST_CALL = 100 * Loop.MILLISECOND;

  /** Verifying a batch's tokens can take seconds. Timers get their turn this often. */
  private static final long SLICE = 50 * Loop.MILLISECOND;

  /** A request on its way. */
  private static final class Trip {
    List<Call<?>> calls;
    Router.Target target;
    Exchange exchange;
    Loop.Moment sentAt;
    Future<?> worker;
    Future<?> timeout;
    Future<?> overdue;
    Boolean hasNewKey; // null until its key is refused
  }

  private final Loop loop;
  private final Access access;
  private final Router router;
  private final Transport transport;
  private final long attemptTimeout;
  private final Set<Call<?>> open = new HashSet<>();
  private final Set<Trip> trips = new HashSet<>();
  private final Queue<Call<?>> gathered = new ArrayDeque<>();
  private final Queue<Call<?>> singles = new ArrayDeque<>();
  private int busy; // trips other than those of checkouts that wait
  private Trip ahead; // what the gathered calls wait for
  private boolean separate;
  private boolean closed;
  private CompletableFuture<Void> idle;

  Dispatcher(Settings settings, Loop loop, Transport transport) {
    this.loop = loop;
    this.transport = transport;
    access = settings.access();
    router = new Router(settings.homes(), !settings.proxies().isUsed());
    attemptTimeout = settings.attemptTimeoutNanos();
    separate = settings.separate();
  }

  /** The listener is never called before this method returns. */
  <T> Call<T> start(Call<T> call, long limitNanos, Call.Listener<T> listener) {
    call.loop = loop;
    call.listener = listener;
    call.pause = FIRST_PAUSE;
    call.deadline = loop.monotonicNanos() + limitNanos;
    call.expiry = loop.after(limitNanos, () -> expire(call));
    open.add(call);
    if (closed) {
      loop.execute(() -> abort(call));
    } else {
      enqueue(call);
    }
    return call;
  }

  /** Drops a call without telling its listener. */
  void cancel(Call<?> call) {
    call.listener = (answer, failure) -> {};
    finish(call, null, null);
  }

  /** Lets a call go on only for as long as it takes to learn whether it had an effect. */
  void windDown(Call<?> call) {
    call.windingDown = true;
    if (call.waitSeconds > 0 && !call.done) {
      call.waitSeconds = 1;
      Loop.cancel(call.expiry);
      call.deadline = loop.monotonicNanos() + attemptTimeout;
      call.expiry = loop.after(attemptTimeout, () -> expire(call));
    }
    if (!call.mayHaveArrived()) {
      finish(call, null, call.unfinished(new IOException("canceled")));
    }
  }

  /** Completes when no call is open. */
  CompletableFuture<Void> whenIdle() {
    idle = open.isEmpty() ? CompletableFuture.completedFuture(null) : new CompletableFuture<>();
    return idle;
  }

  void close() {
    closed = true;
    List.copyOf(open).forEach(this::abort);
    List.copyOf(trips).forEach(trip -> land(trip, null, new IOException("the client is closed")));
  }

  private void abort(Call<?> call) {
    finish(call, null, call.unfinished(new IOException("the client is closed")));
  }

  private void expire(Call<?> call) {
    Runnable end =
        () -> finish(call, null, call.unfinished(new HttpTimeoutException("no answer in time")));
    if (call.travelers == 1) {
      // Its request ends now too, and knows better whether it was sent. But that step may throw.
      call.expiry = loop.after((call.waitSeconds > 0 ? OVERTIME : 0) + LAST_CALL, end);
    } else {
      end.run();
    }
  }

  private <T> void finish(Call<T> call, Call.Answer<T> answer, LicenseException failure) {
    if (call.done) {
      return;
    }
    call.done = true;
    Loop.cancel(call.expiry);
    Loop.runLoudly(() -> call.listener.ended(answer, failure)); // the others of its batch go on
    open.remove(call); // only now: the listener may have started another
    if (idle != null && open.isEmpty()) {
      idle.complete(null);
    }
  }

  private void enqueue(Call<?> call) {
    if (call.waitSeconds == 0) {
      (call.alone || separate ? singles : gathered).add(call);
      depart();
    } else if (!call.done && !closed) {
      launch(List.of(call));
    }
  }

  private void depart() {
    if (ahead == null && busy < MAX_REQUESTS) {
      List<Call<?>> calls = take(gathered, MAX_BATCH);
      if (!calls.isEmpty()) {
        Trip trip = launch(calls);
        trip.overdue = loop.after(OVERDUE, () -> release(trip));
        ahead = trip;
      }
    }
    while (busy < MAX_REQUESTS && !singles.isEmpty()) {
      take(singles, 1).forEach(call -> launch(List.of(call)));
    }
  }

  private List<Call<?>> take(Queue<Call<?>> queue, int most) {
    List<Call<?>> calls = new ArrayList<>();
    for (int chars = 0; calls.size() < most && chars < MAX_BATCH_CHARS && !queue.isEmpty(); ) {
      Call<?> call = queue.remove();
      if (!call.done && !closed) {
        calls.add(call);
        chars += call.body == null ? 0 : call.body.length();
      }
    }
    return calls;
  }

  private void release(Trip trip) {
    if (ahead == trip) {
      ahead = null;
    }
    depart();
  }

  private Trip launch(List<Call<?>> calls) {
    Call<?> first = calls.get(0);
    Trip trip = new Trip();
    trip.calls = calls;
    trip.sentAt = loop.now();
    calls.forEach(call -> call.beginAttempt(trip.sentAt));
    trip.target = router.pick(first.body != null);
    if (calls.size() == 1) {
      trip.exchange = first.exchange(trip.target.node());
    } else {
      String body =
          calls.stream()
              .map(Call::operation)
              .collect(Collectors.joining(",", "{\"operations\":[", "]}"));
      trip.exchange = new Exchange(trip.target.node(), "/api/v1/licenses/batch", body, null);
    }
    trip.exchange.apiKey = access.key();
    long wanted = 0;
    for (Call<?> call : calls) {
      call.travelers = calls.size();
      wanted = Math.max(wanted, call.timeLeft());
    }
    long limit = trip.target.hinted() ? Math.min(attemptTimeout, OVERDUE) : attemptTimeout;
    if (first.waitSeconds > 0) { // the server is slow on purpose
      limit = Math.max(limit, first.waitSeconds * Loop.SECOND + OVERDUE);
      wanted += OVERTIME;
    } else {
      busy++;
    }
    trip.timeout =
        loop.after(
            Math.min(limit, wanted),
            () ->
                land(
                    trip,
                    null,
                    new HttpTimeoutException(trip.exchange.route() + ": no answer in time")));
    trips.add(trip);
    try {
      trip.worker = loop.send(() -> travel(trip));
    } catch (OutOfMemoryError e) { // the process has all the threads that it may have
      loop.execute(() -> land(trip, null, new IOException("cannot start a thread", e)));
    }
    return trip;
  }

  /** Runs on a worker. */
  private void travel(Trip trip) {
    try {
      HttpResponse<byte[]> reply = transport.send(trip.exchange);
      loop.execute(() -> land(trip, reply, null));
    } catch (IOException | RuntimeException e) { // a bad Content-Length comes unchecked
      loop.execute(() -> land(trip, null, Transport.explain(trip.exchange, e)));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // by land: the trip is over
    }
  }

  private void land(Trip trip, HttpResponse<byte[]> reply, IOException failure) {
    if (!trips.remove(trip)) {
      return;
    }
    busy -= trip.calls.get(0).waitSeconds > 0 ? 0 : 1;
    boolean sent = trip.exchange.end();
    Loop.cancel(trip.timeout);
    Loop.cancel(trip.overdue);
    if (trip.worker != null) {
      trip.worker.cancel(reply == null);
    }
    try {
      if (reply == null) {
        transport.unanswered(trip.exchange, failure);
        throw failure;
      }
      accept(trip, reply);
    } catch (IOException | RefusedException e) {
      judge(trip, e, sent);
    } catch (RuntimeException e) {
      judge(trip, Transport.explain(trip.exchange, e), sent);
    } finally {
      release(trip);
    }
  }

  private void accept(Trip trip, HttpResponse<byte[]> reply)
      throws Json.Malformed, RefusedException {
    HttpHeaders headers = reply.headers();
    if (reply.statusCode() / 100 != 2) {
      RefusedException refusal =
          Refused.of(Problem.ofReply(reply.statusCode(), headers, reply.body()));
      if (!refusal.code().isEmpty()) {
        headers.firstValue("X-Leader").ifPresent(router::learn);
      }
      throw refusal;
    }
    Json json = trip.exchange.deletes ? new Json(Map.of()) : Json.parse(reply.body());
    if (trip.calls.size() == 1) {
      succeed(
          trip,
          trip.calls.get(0),
          json,
          headers.allValues("Idempotency-Replayed").contains("true"));
    } else {
      List<Json> results = json.objects("results");
      if (results.size() != trip.calls.size()) {
        throw new Json.Malformed("a batch needs one result for each operation");
      }
      settleFrom(0, trip, results, headers.firstValue("X-Request-Id").orElse(""));
    }
    headers.firstValue("X-Leader").ifPresent(router::learn);
  }

  private <T> void succeed(Trip trip, Call<T> call, Json json, boolean replayed)
      throws Json.Malformed {
    finish(call, call.decode(json, replayed, trip.sentAt), null);
  }

  private void settleFrom(int first, Trip trip, List<Json> results, String requestId) {
    long began = System.nanoTime();
    for (int i = first; i < results.size(); i++) {
      if (System.nanoTime() - began > SLICE) {
        int next = i;
        loop.execute(() -> settleFrom(next, trip, results, requestId));
        return;
      }
      settle(trip, trip.calls.get(i), results.get(i), requestId);
    }
  }

  /** Ends a call with its result in a batch, or lets it go on if that is not definite. */
  private void settle(Trip trip, Call<?> call, Json result, String requestId) {
    try {
      int status = result.integer("status");
      if (status / 100 == 2) {
        succeed(trip, call, result, result.flag("replayed"));
        return;
      }
      Duration after = Duration.ofSeconds(Math.max(0, result.integer("retry_after_seconds")));
      RefusedException refusal = Refused.of(Problem.of(status, result, requestId, after));
      note(call, refusal, refusal instanceof Refused.OutcomeUnknown);
      if (hasNewKey(trip, refusal)) {
        resume(call, 0);
      } else if (refusal.isRetryable()) {
        retry(call, refusal);
      } else {
        finish(call, null, refusal);
      }
    } catch (Json.Malformed e) {
      note(call, e, true);
      call.alone = true;
      retry(call, e);
    }
  }

  /** Decides how the calls of a request go on that has failed as a whole. */
  private void judge(Trip trip, Exception failure, boolean sent) {
    RefusedException refusal = failure instanceof RefusedException e ? e : null;
    boolean coded = refusal != null && !refusal.code().isEmpty();
    boolean misrouted =
        trip.target.hinted()
            && (!coded
                || refusal instanceof Refused.MisdirectedRequest
                || refusal instanceof Refused.TenantNotFound);
    if (!coded || misrouted) {
      router.failed(trip.target);
    } else if (refusal.isRetryable()) {
      router.unsettled(trip.target);
    }
    boolean pointless =
        refusal != null
            ? !refusal.isRetryable()
            : HttpProxy.refusesForGood(failure)
                || (!router.hasEndpoints() && Transport.isHopeless(failure));
    // A proxy that has not let a batch pass would count a login for each of its calls.
    boolean batch = trip.calls.size() > 1 && (sent || !HttpProxy.refusesForGood(failure));
    if (batch && refusal instanceof Refused.MissingScope) {
      separate = true; // some keys may return leases, but use no batches
      singles.addAll(gathered);
      gathered.clear();
    }
    for (Call<?> call : trip.calls) {
      note(call, failure, coded ? refusal instanceof Refused.OutcomeUnknown : sent);
      if (misrouted || (coded && hasNewKey(trip, refusal))) {
        resume(call, 0); // the next attempt has another address or key
      } else if (!pointless) {
        retry(call, failure);
      } else if (batch) {
        call.alone = true; // the refusal may be about the batch, or about another call in it
        retry(call, failure);
      } else {
        finish(
            call,
            null,
            refusal != null && (coded || !call.unknown) ? refusal : call.unfinished(failure));
      }
    }
  }

  private boolean hasNewKey(Trip trip, RefusedException refusal) {
    if (!Access.refusesKey(refusal)) {
      return false;
    }
    if (trip.hasNewKey == null) {
      trip.hasNewKey = access.replace(trip.exchange.apiKey);
    }
    return trip.hasNewKey;
  }

  private static void note(Call<?> call, Exception failure, boolean unknown) {
    call.travelers = 0;
    call.unknown |= unknown && call.body != null;
    // If the call's own time has cut this attempt short, the one before says more.
    if (call.lastFailure == null || call.timeLeft() > 0) {
      call.lastFailure = failure;
    }
  }

  private void retry(Call<?> call, Exception failure) {
    long left = call.timeLeft();
    long after = failure instanceof RefusedException e ? Loop.nanos(e.retryAfter()) : 0;
    if (after > 0 && after >= left) {
      finish(
          call,
          null,
          call.unknown ? call.unfinished(failure) : ((RefusedException) failure).copy());
      return;
    }
    call.alone |= !call.background;
    long wait = after + Math.min(Loop.jitter(call.pause), (left - after) / 2);
    call.pause = Math.min(2 * call.pause, LONGEST_PAUSE);
    resume(call, wait);
  }

  private void resume(Call<?> call, long wait) {
    if (call.timeLeft() <= 0 || (call.windingDown && !call.unknown)) {
      finish(call, null, call.unfinished(call.lastFailure));
    } else if (!call.done && call.timeLeft() - wait > FIRST_PAUSE) {
      // With less time, an attempt could do nothing but leave the outcome unknown.
      loop.after(wait, () -> enqueue(call));
    }
  }
}
