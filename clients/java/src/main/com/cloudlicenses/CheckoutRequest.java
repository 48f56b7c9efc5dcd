package com.cloudlicenses;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * What a checkout asks for. It is immutable: each method returns a changed copy. The server checks
 * the values, and refuses with {@link Refused.InvalidField}.
 *
 * <pre>{@code
 * CheckoutRequest.forUser("nightly-build").withCount(4).withOverage(false)
 * }</pre>
 */
public final class CheckoutRequest {
  final String idempotencyKey; // null: a new one for each checkout
  final boolean token;
  private final Map<String, Object> members;

  private CheckoutRequest(Map<String, Object> members, String idempotencyKey) {
    this.members = members;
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
    return new CheckoutRequest(Map.of(), null).with("user", user);
  }

  /**
   * Names another product than the client's.
   *
   * @param productId the ID of the product
   * @return a changed copy
   */
  public CheckoutRequest withProductId(String productId) {
    return with("product_id", productId);
  }

  /**
   * Names the vendor, which is needed only if two vendors use the same product ID.
   *
   * @param vendorId the ID of the vendor
   * @return a changed copy
   */
  public CheckoutRequest withVendorId(String vendorId) {
    return with("vendor_id", vendorId);
  }

  /**
   * Asks for several seats, which are granted all or none.
   *
   * @param count the number of seats
   * @return a changed copy
   */
  public CheckoutRequest withCount(int count) {
    return with("count", count);
  }

  /**
   * States the application's version, which the license must cover.
   *
   * @param version such as {@code 8.2.1}
   * @return a changed copy
   */
  public CheckoutRequest withVersion(String version) {
    return with("version", version);
  }

  /**
   * Sets how long the lease lives without a heartbeat. The default is five minutes.
   *
   * @param ttl a minute to a day, rounded up to whole seconds
   * @return a changed copy
   */
  public CheckoutRequest withTtl(Duration ttl) {
    return with("ttl_seconds", ttl.getSeconds() + (ttl.getNano() > 0 ? 1 : 0));
  }

  /**
   * Accepts or declines seats that cost extra. The default is to accept them.
   *
   * @param allowed false to decline them
   * @return a changed copy
   */
  public CheckoutRequest withOverage(boolean allowed) {
    return with("allow_overage", allowed);
  }

  /**
   * Asks for a signed token that proves the lease to a {@link TokenVerifier}.
   *
   * @return a changed copy
   */
  public CheckoutRequest withToken() {
    return with("token", true);
  }

  /**
   * Stores data with the lease, up to 4 KiB as JSON.
   *
   * @param metadata strings, numbers, booleans, null, and collections and maps of these
   * @return a changed copy
   * @throws IllegalArgumentException if JSON cannot express a value
   */
  public CheckoutRequest withMetadata(Map<String, ?> metadata) {
    return with("metadata", new Json.Raw(Json.write(Objects.requireNonNull(metadata, "metadata"))));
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
    return new CheckoutRequest(members, Settings.ascii("the idempotency key", key.strip()));
  }

  private CheckoutRequest with(String name, Object value) {
    Map<String, Object> changed = new LinkedHashMap<>(members);
    changed.put(name, Objects.requireNonNull(value, name));
    return new CheckoutRequest(changed, idempotencyKey);
  }

  String body(String defaultProductId) {
    if (members.containsKey("product_id")) {
      return Json.write(members);
    }
    if (defaultProductId == null) {
      throw new ConfigException("neither the client nor the request has a productId");
    }
    return withProductId(defaultProductId).body(null);
  }
}
