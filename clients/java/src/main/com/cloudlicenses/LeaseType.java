package com.cloudlicenses;

/** How the seats of a lease were granted. */
public enum LeaseType {
  /** All are committed seats, which are paid for anyway. */
  COMMIT,
  /** At least one costs the customer extra. */
  OVERAGE;

  static LeaseType of(String name) {
    return name.equals("overage") ? OVERAGE : COMMIT;
  }
}
