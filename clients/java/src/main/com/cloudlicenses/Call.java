package com.cloudlicenses;

import java.net.URI;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;

/** One call of the API, through all of its attempts. The {@link Dispatcher} keeps its state. */
final class Call<T> {
  /** Reads a reply, and fails if it lacks what the API promises. */
  interface Decoder<T> {
    T read(Json reply) throws Json.Malformed;
  }

  /** Gets either an answer or a failure, once, on the loop. */
  interface Listener<T> {
    void ended(Answer<T> answer, LicenseException failure);
  }

  /** The server has answered at some time after {@code sentAt}. The rest is the call's. */
  record Answer<T>(
      T value, boolean replayed, Loop.Moment sentAt, String nonce, String idempotencyKey) {
    <U> Answer<U> with(U other) {
      return new Answer<>(other, replayed, sentAt, nonce, idempotencyKey);
    }
  }

  final String path;
  String body; // null for a read or a deletion
  final String idempotencyKey; // null except for a checkout
  private final Decoder<T> decoder;
  String nonce; // null unless the answer is verified

  /** No thread waits for it, so there may be thousands. Its retries are gathered, too. */
  boolean background;

  /** How long the server may hold a checkout back. It joins the body anew for each attempt. */
  long waitSeconds;

  boolean deletes;
  boolean alone;
  boolean unknown;
  boolean windingDown;
  boolean done;
  int attempts;
  int travelers; // calls in the request that carries it; 0 between attempts
  Loop loop;
  Loop.Moment firstSentAt;
  long deadline;
  long pause;
  Exception lastFailure;
  Future<?> expiry;
  Listener<T> listener;

  private Call(String path, String body, String idempotencyKey, Decoder<T> decoder) {
    this.path = path;
    this.body = body;
    this.idempotencyKey = idempotencyKey;
    this.decoder = decoder;
    alone = body == null;
  }

  static Call<Grant> checkout(String body, String idempotencyKey) {
    return new Call<>("/api/v1/licenses/checkout", body, idempotencyKey, Grant::read);
  }

  /** With a TTL of 0, it stands for a new start of the program that had the lease. */
  static String replacingKey(String leaseId, long ttlSeconds) {
    return "replaces:" + leaseId + ":" + ttlSeconds + ":" + UUID.randomUUID();
  }

  static Call<Waiter.Turn> waiting(String body, String idempotencyKey, long waitSeconds) {
    Call<Waiter.Turn> call =
        new Call<>("/api/v1/licenses/checkout", body, idempotencyKey, Waiter.Turn::read);
    call.waitSeconds = waitSeconds;
    return call;
  }

  static Call<Void> leave(String ticketId) {
    Call<Void> call = new Call<>("/api/v1/queue/" + ticketId, null, null, reply -> null);
    call.deletes = true;
    return call;
  }

  static Call<Grant.Beat> heartbeat(String leaseId, boolean token, boolean idle) {
    return heartbeat(body(leaseId, Map.of("token", token, "idle", idle)));
  }

  static Call<Grant.Beat> extend(String leaseId, long borrowSeconds) {
    return heartbeat(body(leaseId, Map.of("borrow_seconds", borrowSeconds)));
  }

  private static Call<Grant.Beat> heartbeat(String body) {
    return new Call<>("/api/v1/licenses/heartbeat", body, null, Grant.Beat::read);
  }

  static Call<Instant> giveBack(String leaseId, boolean crashed) {
    return new Call<>(
        "/api/v1/licenses/return",
        body(leaseId, Map.of("crashed", crashed)),
        null,
        Grant::returnedAt);
  }

  static <T> Call<T> read(String path, Decoder<T> decoder) {
    return new Call<>(path, null, null, decoder);
  }

  /** Leaves out the flags that are not set. */
  private static String body(String leaseId, Map<String, ?> members) {
    Map<String, Object> body = new LinkedHashMap<>(Map.of("lease_id", leaseId));
    body.putAll(members);
    body.values().removeIf(Boolean.FALSE::equals);
    return Json.write(body);
  }

  Call<T> inBackground() {
    background = true;
    return this;
  }

  /** Asks for a token that answers this very call, unless the root is null. */
  Call<T> provedTo(Root root) {
    nonce = root == null ? null : Root.nonce();
    return this;
  }

  void beginAttempt(Loop.Moment now) {
    if (attempts++ == 0) {
      firstSentAt = now;
    }
  }

  private String bodyWithNonce() {
    return nonce == null ? body : "{\"nonce\":\"" + nonce + "\"," + body.substring(1);
  }

  /** Returns the next attempt as a request of its own. */
  Exchange exchange(URI node) {
    String sent = bodyWithNonce();
    if (waitSeconds > 0) {
      waitSeconds = Math.max(1, Math.min(waitSeconds, -Math.floorDiv(-timeLeft(), Loop.SECOND)));
      sent = "{\"wait_seconds\":" + waitSeconds + "," + sent.substring(1);
    }
    Exchange exchange = new Exchange(node, path, sent, idempotencyKey);
    exchange.deletes = deletes;
    return exchange;
  }

  /** Returns the call as an operation of a batch: its own body with a few more members. */
  String operation() {
    String key =
        idempotencyKey == null ? "" : "\"idempotency_key\":" + Json.write(idempotencyKey) + ",";
    return "{\"op\":\""
        + path.substring(path.lastIndexOf('/') + 1)
        + "\","
        + key
        + bodyWithNonce().substring(1);
  }

  Answer<T> decode(Json reply, boolean replayed, Loop.Moment sentAt) throws Json.Malformed {
    // Attempts share the nonce, so a token that extends a lease may be the answer to the first.
    Loop.Moment since = background && nonce != null ? firstSentAt : sentAt;
    return new Answer<>(decoder.read(reply), replayed, since, nonce, idempotencyKey);
  }

  long timeLeft() {
    return deadline - loop.monotonicNanos();
  }

  /** Tells whether the server may have carried it out, or is about to. */
  boolean mayHaveArrived() {
    return unknown || (travelers > 0 && body != null);
  }

  UnfinishedException unfinished(Exception otherwise) {
    return new UnfinishedException(
        attempts, mayHaveArrived(), idempotencyKey, lastFailure != null ? lastFailure : otherwise);
  }
}
