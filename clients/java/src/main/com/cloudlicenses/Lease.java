package com.cloudlicenses;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Seats that are checked out. Heartbeats keep them until the lease is closed or lost. Safe for
 * concurrent use.
 *
 * <p>A lease that has expired, as while the machine slept, is checked out again. This object then
 * describes the new one.
 */
public final class Lease implements AutoCloseable {
  private final Loop loop;
  private final Hold hold;
  private final boolean replayed;
  volatile String borrowedSkipped; // set before the checkout returns, or null

  Lease(Loop loop, Hold hold, boolean replayed) {
    this.loop = loop;
    this.hold = hold;
    this.replayed = replayed;
  }

  /** {@return the ID of the lease} */
  public String id() {
    return hold.grant.id();
  }

  /** {@return the ID of the license that the seats belong to} */
  public String licenseId() {
    return hold.grant.licenseId();
  }

  /** {@return the ID of the product, which may be one of the fallbacks} */
  public String productId() {
    return hold.grant.productId();
  }

  /** {@return who uses the seats} */
  public String user() {
    return hold.grant.user();
  }

  /** {@return whether the seats cost extra} */
  public LeaseType type() {
    return hold.grant.type();
  }

  /** {@return the number of seats, overage included} */
  public int count() {
    return hold.grant.count();
  }

  /** {@return the number of seats that are overage; with a weight, of units} */
  public int overageCount() {
    return hold.grant.overageCount();
  }

  /** {@return how many of the seats another lease held when this one was granted} */
  public int sharedCount() {
    return hold.grant.sharedCount();
  }

  /** {@return how many seats of a pool the lease takes by a weight, or else 0} */
  public int units() {
    return hold.grant.units();
  }

  /** {@return the product whose pool the lease draws on by a weight, or else an empty string} */
  public String poolProductId() {
    return hold.grant.poolProductId();
  }

  /**
   * Tells the vendor's own data in the license, such as an edition. With a root key, it is that of
   * the verified token.
   *
   * @return the attributes as of the latest heartbeat; empty if there are none
   */
  public Map<String, String> attributes() {
    return hold.grant.attributes();
  }

  /** {@return the leases of a job's further products, in the order in which they were asked for} */
  public List<JobLease> with() {
    return hold.grant.with();
  }

  /**
   * Says whether nobody uses the application. An idle lease is released when somebody waits for its
   * seats, and is then lost. A change is sent at once, in the background.
   *
   * @param idle false when the user is back
   */
  public void setIdle(boolean idle) {
    loop.execute(() -> hold.setIdle(idle));
  }

  /** {@return when the lease was granted, by the server's clock} */
  public Instant issuedAt() {
    return hold.grant.issuedAt();
  }

  /** {@return when the lease expires without another heartbeat, by the server's clock} */
  public Instant expiresAt() {
    return hold.grant.expiresAt();
  }

  /**
   * {@return the latest signed token, if the checkout asked for one, is verified or is borrowed}
   */
  public Optional<String> token() {
    return Optional.of(hold.grant.token()).filter(token -> !token.isEmpty());
  }

  /**
   * Tells whether an earlier request with the same idempotency key made this grant. If that lease
   * has ended since, this one is lost from the start.
   *
   * @return true if the grant was repeated
   */
  public boolean isReplayed() {
    return replayed;
  }

  /**
   * Tells whether the machine's {@linkplain LicenseClient#borrow borrowed seat} serves this lease.
   * It then needs no network, and returning it leaves the seat borrowed.
   *
   * @return true if the seats are borrowed
   */
  public boolean isBorrowed() {
    return hold instanceof BorrowedLeases.Use;
  }

  /** {@return why the checkout did not use the product's borrowed seat, if there is one} */
  public Optional<String> borrowedSkipped() {
    return Optional.ofNullable(borrowedSkipped);
  }

  /** {@return when the license ends, if that is within 14 days or has passed} */
  public Optional<Instant> licenseEndsAt() {
    return hold.grant.end().license();
  }

  /** {@return when the server stops extending leases after the license's end} */
  public Optional<Instant> graceEndsAt() {
    return hold.grant.end().grace();
  }

  /**
   * Tells the first refusal since the last successful heartbeat, also after the loss.
   *
   * @return a {@link RefusedException}, which ends the grace period; a {@link TokenException} if a
   *     reply failed verification; an {@link UnfinishedException} if a proxy refused the login
   */
  public Optional<LicenseException> refusal() {
    return Optional.ofNullable(hold.refusal);
  }

  /** {@return whether the lease has ended without being returned} */
  public boolean isLost() {
    return hold.lost.isDone();
  }

  /**
   * Tells why the lease was lost.
   *
   * @return a {@link RefusedException} or a {@link LapsedException}; a {@link TokenException} if
   *     its replacement was not accepted; a {@link NotBorrowedException} if its borrowed seat has
   *     ended
   */
  public Optional<LicenseException> lossCause() {
    return Optional.ofNullable(hold.lost.getNow(null));
  }

  /**
   * Calls a listener once when the lease is lost, or right away if it is lost already. The listener
   * runs on a daemon thread of its own, and may block or use the client.
   *
   * @param listener gets the {@linkplain #lossCause() cause}
   */
  public void onLost(Consumer<? super LicenseException> listener) {
    Objects.requireNonNull(listener, "listener");
    hold.lost.thenAccept(cause -> loop.onWorker(() -> listener.accept(cause)));
  }

  /**
   * Stops the heartbeats and returns the seats. Unlike {@link #close()}, it waits for the client's
   * whole timeout and reports a failure. Once it has succeeded, further calls do nothing.
   *
   * @throws LicenseException if the lease had ended already, or the server did not answer
   * @throws InterruptedException if the thread is interrupted; the return goes on regardless
   */
  public void returnSeats() throws LicenseException, InterruptedException {
    Await.result(Await.start(loop, hold::giveBack));
  }

  /**
   * Stops the heartbeats and returns the seats. It waits for up to three seconds, also in a thread
   * that is interrupted, and throws nothing. If the server is away, the return goes on in the
   * background.
   *
   * <p>It cannot tell that an exception is leaving a {@code try} block, so that is no crash.
   */
  @Override
  public void close() {
    LicenseException cause = hold.lost.getNow(null);
    if (cause == null) {
      Await.quietly(Await.start(loop, hold::giveBack), Leases.CLOSE_LIMIT);
    } else if (cause instanceof LapsedException) {
      loop.execute(hold::giveBack); // its heartbeats may have arrived, with only the answers lost
    }
  }

  /** Closes a lease that the program will never get. */
  void abandon() {
    hold.undelivered = true;
    close();
  }

  @Override
  public String toString() {
    Grant grant = hold.grant;
    return grant.id() + " (" + grant.productId() + ", " + grant.user() + ", " + grant.type() + ")";
  }
}
