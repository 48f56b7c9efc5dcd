package com.cloudlicenses;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * What a checkout asks for. It is immutable: each method returns a changed copy. The server checks
 * the values, and refuses with {@link Refused.InvalidField}.
 *
 * <pre>{@code
 * CheckoutRequest.forUser("nightly-build").withCount(4).withOverage(false)
 * }</pre>
 */
public final class CheckoutRequest {
  /** A further product of a job. {@code version} is empty if it names none. */
  record Item(String productId, int count, String version) {
    Map<String, ?> members() {
      return version.isEmpty()
          ? Map.of("product_id", productId, "count", count)
          : Map.of("product_id", productId, "count", count, "version", version);
    }
  }

  final String idempotencyKey; // null: a new one for each checkout
  final boolean token;
  final boolean noBorrowed;
  final long waitNanos;
  final Consumer<? super QueuePlace> listener;
  final List<Item> with;
  private final Map<String, Object> members;

  private CheckoutRequest(
      Map<String, Object> members,
      List<Item> with,
      String idempotencyKey,
      boolean noBorrowed,
      long waitNanos,
      Consumer<? super QueuePlace> listener) {
    this.noBorrowed = noBorrowed;
    this.waitNanos = waitNanos;
    this.listener = listener;
    this.members = members;
    this.with = with;
    this.idempotencyKey = idempotencyKey;
    token = Boolean.TRUE.equals(members.get("token"));
  }

  /**
   * Asks for one seat of the client's product.
   *
   * @param user who uses it, in 1 to 256 characters
   * @return the request
   */
  public static CheckoutRequest forUser(String user) {
    return new CheckoutRequest(Map.of(), List.of(), null, false, 0, place -> {}).set("user", user);
  }

  /**
   * Names another product than the client's.
   *
   * @param productId the ID of the product
   * @return a changed copy
   */
  public CheckoutRequest withProductId(String productId) {
    return set("product_id", productId);
  }

  /**
   * Names another vendor than the client's. A client with a root key allows no other.
   *
   * @param vendorId the ID of the vendor
   * @return a changed copy
   */
  public CheckoutRequest withVendorId(String vendorId) {
    return set("vendor_id", vendorId);
  }

  /**
   * Asks for several seats, which are granted all or none.
   *
   * @param count the number of seats
   * @return a changed copy
   */
  public CheckoutRequest withCount(int count) {
    return set("count", count);
  }

  /**
   * States another version than the client's. The license must cover it.
   *
   * @param version such as {@code 8.2.1}
   * @return a changed copy
   */
  public CheckoutRequest withVersion(String version) {
    return set("version", version);
  }

  /**
   * Sets how long the lease lives without a heartbeat. The default is five minutes.
   *
   * @param ttl a minute to a day, rounded up to whole seconds
   * @return a changed copy
   */
  public CheckoutRequest withTtl(Duration ttl) {
    return set("ttl_seconds", ttl.getSeconds() + (ttl.getNano() > 0 ? 1 : 0));
  }

  /**
   * Accepts or declines seats that cost extra. The default is to accept them, unless the request
   * {@linkplain #withWait waits}.
   *
   * @param allowed false to decline them
   * @return a changed copy
   */
  public CheckoutRequest withOverage(boolean allowed) {
    return set("allow_overage", allowed);
  }

  /**
   * Waits in the license's queue if no seat is free, also through outages. When the time is over,
   * the checkout fails with {@link Refused.LicenseUnavailable}. An interrupt ends it sooner.
   *
   * @param limit the longest wait in all; zero for none
   * @return a changed copy
   * @throws ConfigException if the limit is negative
   */
  public CheckoutRequest withWait(Duration limit) {
    if (limit.isNegative()) {
      throw new ConfigException("the wait is negative");
    }
    return new CheckoutRequest(
        members, with, idempotencyKey, noBorrowed, Loop.nanos(limit), listener);
  }

  /**
   * Has the place in the queue told every few seconds while the checkout waits.
   *
   * @param listener runs in the thread that waits. If it throws, so does the checkout
   * @return a changed copy
   */
  public CheckoutRequest withQueueListener(Consumer<? super QueuePlace> listener) {
    return new CheckoutRequest(
        members,
        with,
        idempotencyKey,
        noBorrowed,
        waitNanos,
        Objects.requireNonNull(listener, "listener"));
  }

  /**
   * Names what may serve the checkout instead. {@link Lease#productId()} tells which did.
   *
   * @param ids up to 16 products or licenses, best first
   * @return a changed copy
   */
  public CheckoutRequest withFallbacks(List<String> ids) {
    return ids.isEmpty() ? without("fallbacks") : set("fallbacks", List.copyOf(ids));
  }

  /**
   * Adds one seat of a further product, as {@link #with(String, int, String)} does.
   *
   * @param productId the ID of the product
   * @return a changed copy
   */
  public CheckoutRequest with(String productId) {
    return with(productId, 1);
  }

  /**
   * Adds seats of a further product, as {@link #with(String, int, String)} does.
   *
   * @param productId the ID of the product
   * @param count the number of seats
   * @return a changed copy
   */
  public CheckoutRequest with(String productId, int count) {
    return with(productId, count, "");
  }

  /**
   * Adds seats of a further product, for up to 16. The checkout is then a job, which gets all of
   * its products or none, also when it waits. One {@link Lease} keeps and returns them all.
   *
   * @param productId the ID of the product
   * @param count the number of seats
   * @param version the version of that product, or an empty string
   * @return a changed copy
   * @throws ConfigException if the count is less than 1
   */
  public CheckoutRequest with(String productId, int count, String version) {
    Objects.requireNonNull(productId, "productId");
    Objects.requireNonNull(version, "version");
    if (count < 1) {
      throw new ConfigException("the count of " + Json.write(productId) + " is less than 1");
    }
    List<Item> items = new ArrayList<>(with);
    items.add(new Item(productId, count, version));
    return new CheckoutRequest(members, items, idempotencyKey, noBorrowed, waitNanos, listener)
        .set("with", items.stream().map(Item::members).toList());
  }

  /**
   * Names the project that the seats are for, which the tenant's seat rules may refer to.
   *
   * @param project its name
   * @return a changed copy
   */
  public CheckoutRequest withProject(String project) {
    return set("project", project);
  }

  /**
   * Asks for a signed token that proves the lease to a {@link TokenVerifier}.
   *
   * @return a changed copy
   */
  public CheckoutRequest withToken() {
    return set("token", true);
  }

  /**
   * Stores data with the lease, up to 4 KiB as JSON.
   *
   * @param metadata strings, numbers, booleans, null, and collections and maps of these
   * @return a changed copy
   * @throws IllegalArgumentException if JSON cannot express a value
   */
  public CheckoutRequest withMetadata(Map<String, ?> metadata) {
    return set("metadata", new Json.Raw(Json.write(Objects.requireNonNull(metadata, "metadata"))));
  }

  /**
   * Identifies the checkout, so that repeating it gives the same lease and is charged once. Without
   * a key, each checkout gets a new one.
   *
   * @param key printable ASCII, such as {@link UnfinishedException#idempotencyKey()}
   * @return a changed copy
   * @throws ConfigException if the key is blank or has other characters
   */
  public CheckoutRequest withIdempotencyKey(String key) {
    // A header loses the space around it, and a batch would keep it.
    return new CheckoutRequest(
        members,
        with,
        Settings.ascii("the idempotency key", key.strip()),
        noBorrowed,
        waitNanos,
        listener);
  }

  /**
   * Asks the server even if this machine has borrowed a seat.
   *
   * @return a changed copy
   */
  public CheckoutRequest withNoBorrowed() {
    return new CheckoutRequest(members, with, idempotencyKey, true, waitNanos, listener);
  }

  CheckoutRequest set(String name, Object value) {
    Map<String, Object> changed = new LinkedHashMap<>(members);
    changed.put(name, Objects.requireNonNull(value, name));
    return new CheckoutRequest(changed, with, idempotencyKey, noBorrowed, waitNanos, listener);
  }

  private CheckoutRequest without(String name) {
    Map<String, Object> changed = new LinkedHashMap<>(members);
    changed.remove(name);
    return new CheckoutRequest(changed, with, idempotencyKey, noBorrowed, waitNanos, listener);
  }

  /** Returns a request that names a product. */
  CheckoutRequest orProduct(String defaultProductId) {
    if (members.containsKey("product_id")) {
      return this;
    }
    if (defaultProductId == null) {
      throw new ConfigException("neither the client nor the request has a productId");
    }
    return withProductId(defaultProductId);
  }

  String productId() {
    return (String) members.get("product_id");
  }

  String vendorId() {
    return (String) members.getOrDefault("vendor_id", "");
  }

  String user() {
    return (String) members.get("user");
  }

  String version() {
    return (String) members.getOrDefault("version", "");
  }

  List<?> fallbacks() {
    return (List<?>) members.getOrDefault("fallbacks", List.of());
  }

  /** Returns the number of seats as the server takes it. */
  int count() {
    int count = (Integer) members.getOrDefault("count", 0);
    return count == 0 ? 1 : count;
  }

  /** Returns the TTL as the server takes it. */
  Duration ttl() {
    long seconds = (Long) members.getOrDefault("ttl_seconds", 0L);
    return Duration.ofSeconds(seconds == 0 ? 300 : seconds);
  }

  /** Returns the request for replacing a lease: the application has settled on that product. */
  CheckoutRequest narrowedTo(String productId) {
    CheckoutRequest request =
        members.containsKey("fallbacks") ? without("fallbacks").withProductId(productId) : this;
    // Without the wait, the server's default would be overage that the caller never accepted.
    return waitNanos > 0 && !members.containsKey("allow_overage")
        ? request.withOverage(false)
        : request;
  }

  /** Tells it of a request that does not wait. */
  boolean allowsOverage() {
    return !Boolean.FALSE.equals(members.get("allow_overage"));
  }

  /** Returns the caller's key, or a new one. */
  String key() {
    return idempotencyKey != null ? idempotencyKey : UUID.randomUUID().toString();
  }

  String body() {
    return Json.write(members);
  }
}
