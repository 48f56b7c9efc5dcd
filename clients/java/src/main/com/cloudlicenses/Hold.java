package com.cloudlicenses;

import java.util.concurrent.CompletableFuture;

/** What is behind a {@link Lease}. Any thread may read its fields; its methods run on the loop. */
abstract class Hold {
  final CompletableFuture<LicenseException> lost = new CompletableFuture<>();
  volatile Grant grant;
  volatile LicenseException refusal; // the first since the last successful heartbeat, or null

  /** It never reached the program. Returned as crashed, its use goes on with the next checkout. */
  volatile boolean undelivered;

  abstract void setIdle(boolean idle);

  abstract CompletableFuture<Void> giveBack();
}
