package com.cloudlicenses;

import java.util.Optional;

/** A call ended without a definite answer. The cause is the failure of its last attempt. */
public final class UnfinishedException extends LicenseException {
  private static final long serialVersionUID = 1L;

  /** Whether the server may have carried the call out. */
  private final boolean unknown;

  /** The key of a checkout, or null. */
  private final String idempotencyKey;

  UnfinishedException(int attempts, boolean unknown, String idempotencyKey, Exception cause) {
    super(
        "license server: "
            + (unknown ? "outcome unknown" : "not done")
            + " after "
            + attempts
            + (attempts == 1 ? " attempt: " : " attempts: ")
            + cause.getMessage(),
        cause);
    this.unknown = unknown;
    this.idempotencyKey = idempotencyKey;
  }

  /**
   * Tells whether the server may have carried the call out. To find out, repeat a checkout with its
   * {@link #idempotencyKey()}. A seat that was granted unnoticed expires after its TTL.
   *
   * @return false if the call is certain to have had no effect
   */
  public boolean isOutcomeUnknown() {
    return unknown;
  }

  /** {@return the key to repeat a checkout with, or nothing for other calls} */
  public Optional<String> idempotencyKey() {
    return Optional.ofNullable(idempotencyKey);
  }
}
