package com.cloudlicenses;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/** A checkout that waits in the server's queue, request after request. Used on the loop only. */
final class Waiter {
  /** A request is held back no longer, so that the place stays fresh and a dead node is noticed. */
  private static final long MAX_WAIT_SECONDS = 5;

  /** The least time from one request to the next. A server that is full answers at once. */
  private static final long PACE = Loop.SECOND;

  /** The answer to one request: a grant, or else a ticket and its place. */
  record Turn(Grant grant, String ticketId, QueuePlace place) {
    static Turn read(Json json) throws Json.Malformed {
      if (json.has("lease_id")) {
        return new Turn(Grant.read(json), null, null);
      }
      // The ID becomes part of a URL.
      if (!json.text("ticket_id").matches("[\\w-]+")) {
        throw new Json.Malformed("ticket_id is missing or invalid");
      }
      Optional<Duration> estimate =
          json.has("estimated_wait_seconds")
              ? Optional.of(Duration.ofSeconds((long) json.number("estimated_wait_seconds")))
              : Optional.empty();
      return new Turn(
          null, json.text("ticket_id"), new QueuePlace(json.integer("place"), estimate));
    }
  }

  private final Leases leases;
  private final Loop loop;
  private final CheckoutRequest request;
  private final Consumer<QueuePlace> places;
  private final CompletableFuture<?> result;
  private final String key;
  private final long until;
  private Call.Listener<Grant> listener;
  private String ticketId;
  private QueuePlace place; // the latest, also of a ticket that has expired
  private LicenseException
      doubt; // the last failure, if a seat may have been granted in spite of it
  private Call<Turn> call;
  private Future<?> pause;
  private boolean canceled;

  Waiter(
      Leases leases,
      CheckoutRequest request,
      String key,
      Consumer<QueuePlace> places,
      CompletableFuture<?> result) {
    this.result = result;
    this.leases = leases;
    this.request = request;
    this.places = places;
    loop = leases.loop;
    this.key = key;
    until = loop.monotonicNanos() + request.waitNanos;
  }

  void start(Call.Listener<Grant> listener) {
    this.listener = listener;
    ask(Math.max(timeLeft(), PACE)); // however short the wait, the server is asked once
  }

  /** Leaves the queue. The listener still gets a seat that was granted meanwhile. */
  void cancel() {
    canceled = true;
    Loop.cancel(pause);
    leave();
    if (call != null) {
      leases.dispatcher.windDown(call);
    }
  }

  private long timeLeft() {
    return until - loop.monotonicNanos();
  }

  private void ask(long limitNanos) {
    long withinAttempt = leases.settings.attemptTimeoutNanos() / Loop.SECOND - 1;
    // Without a ticket it is brief: only then is there a place to tell, and one to give up.
    long seconds = ticketId == null ? 1 : Math.max(1, Math.min(withinAttempt, MAX_WAIT_SECONDS));
    String body = (ticketId == null ? request : request.set("ticket_id", ticketId)).body();
    call = Call.waiting(body, key, seconds).provedTo(leases.settings.root());
    call.unknown = doubt != null;
    leases.dispatcher.start(
        call,
        limitNanos,
        (answer, failure) -> Loop.toward(result, () -> answered(answer, failure)));
  }

  private void answered(Call.Answer<Turn> answer, LicenseException failure) {
    doubt = call.mayHaveArrived() ? failure : null;
    call = null;
    if (failure == null && answer.value().grant() != null) {
      listener.ended(answer.with(answer.value().grant()), null);
    } else if (failure == null) {
      ticketId = answer.value().ticketId();
      place = answer.value().place();
      places.accept(place);
      goOn(PACE - loop.since(answer.sentAt()));
    } else if (failure instanceof Refused.TicketExpired) {
      long wait = ticketId == null ? PACE : 0;
      ticketId = null;
      doubt = null;
      goOn(wait);
    } else if (HttpProxy.refusesLogin(failure)) {
      listener.ended(null, failure); // leaving the queue would send the password once more
    } else if (place == null
        || HttpProxy.refusesForGood(failure)
        || (failure instanceof RefusedException e && !e.code().isEmpty() && !e.isRetryable())) {
      fail(failure);
    } else {
      // The server has answered before, so even a name that does not resolve is an outage.
      goOn(Math.max(PACE, failure instanceof RefusedException e ? Loop.nanos(e.retryAfter()) : 0));
    }
  }

  private void goOn(long waitNanos) {
    if (canceled) {
      leave();
    } else {
      pause =
          loop.after(Math.min(waitNanos, timeLeft()), () -> Loop.toward(result, this::askAgain));
    }
  }

  private void askAgain() {
    if (timeLeft() > 0) {
      ask(timeLeft());
    } else if (doubt != null) {
      fail(doubt);
    } else {
      String detail =
          "no seat came free before the wait was over"
              + (place == null ? "" : ", at place " + place.number() + " in the queue");
      fail(Refused.of(Problem.implied(409, "license_unavailable", detail)));
    }
  }

  private void fail(LicenseException failure) {
    leave();
    listener.ended(null, failure);
  }

  /** If this fails, the ticket expires within a minute. */
  private void leave() {
    if (ticketId != null) {
      leases.call(Call.leave(ticketId), Leases.CLOSE_LIMIT);
      ticketId = null;
    }
  }
}
