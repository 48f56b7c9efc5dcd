package com.cloudlicenses;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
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

  /** {@code sentAt} is when the successful attempt was sent. */
  record Answer<T>(T value, boolean replayed, Loop.Moment sentAt) {}

  final String path;
  final String body; // null for a read
  final String idempotencyKey; // null except for a checkout
  private final Decoder<T> decoder;

  /** No thread waits for it, so there may be thousands. Its retries are gathered, too. */
  boolean background;

  boolean alone;
  boolean unknown;
  boolean windingDown;
  boolean done;
  int attempts;
  int travelers; // calls in the request that carries it; 0 between attempts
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

  static Call<Grant.Beat> heartbeat(String leaseId, boolean token) {
    return new Call<>(
        "/api/v1/licenses/heartbeat", body(leaseId, "token", token), null, Grant.Beat::read);
  }

  static Call<Instant> giveBack(String leaseId, boolean crashed) {
    return new Call<>(
        "/api/v1/licenses/return", body(leaseId, "crashed", crashed), null, Grant::returnedAt);
  }

  static <T> Call<T> read(String path, Decoder<T> decoder) {
    return new Call<>(path, null, null, decoder);
  }

  private static String body(String leaseId, String flag, boolean set) {
    Map<String, Object> body = new LinkedHashMap<>(Map.of("lease_id", leaseId));
    if (set) {
      body.put(flag, true);
    }
    return Json.write(body);
  }

  Call<T> inBackground() {
    background = true;
    return this;
  }

  /** Returns the call as an operation of a batch: its own body with up to two more members. */
  String operation() {
    String key =
        idempotencyKey == null ? "" : "\"idempotency_key\":" + Json.write(idempotencyKey) + ",";
    return "{\"op\":\""
        + path.substring(path.lastIndexOf('/') + 1)
        + "\","
        + key
        + body.substring(1);
  }

  Answer<T> decode(Json reply, boolean replayed, Loop.Moment sentAt) throws Json.Malformed {
    return new Answer<>(decoder.read(reply), replayed, sentAt);
  }

  long timeLeft() {
    return deadline - System.nanoTime();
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
