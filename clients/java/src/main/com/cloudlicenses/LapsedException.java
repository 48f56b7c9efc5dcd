package com.cloudlicenses;

/** No heartbeat came through within the TTL and the grace period. The cause is the last failure. */
public final class LapsedException extends LicenseException {
  private static final long serialVersionUID = 1L;

  LapsedException(LicenseException cause) {
    super(
        "no heartbeat came through before the lease expired"
            + (cause == null ? "" : ": " + cause.getMessage()),
        cause);
  }
}
