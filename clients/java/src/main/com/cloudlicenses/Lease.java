package com.cloudlicenses;

import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Seats that are checked out. Heartbeats keep them until the lease is closed or lost. Safe for
 * concurrent use.
 *
 * <p>With a {@linkplain LicenseClient.Builder#gracePeriod grace period}, an expired lease is
 * checked out again. This object then describes the new one.
 */
public final class Lease implements AutoCloseable {
  private final Loop loop;
  private final Keeper keeper;
  private final boolean replayed;

  Lease(Loop loop, Keeper keeper, boolean replayed) {
    this.loop = loop;
    this.keeper = keeper;
    this.replayed = replayed;
  }

  /** {@return the ID of the lease} */
  public String id() {
    return keeper.grant.id();
  }

  /** {@return the ID of the license that the seats belong to} */
  public String licenseId() {
    return keeper.grant.licenseId();
  }

  /** {@return the ID of the product, which may be one of the fallbacks} */
  public String productId() {
    return keeper.grant.productId();
  }

  /** {@return who uses the seats} */
  public String user() {
    return keeper.grant.user();
  }

  /** {@return whether the seats cost extra} */
  public LeaseType type() {
    return keeper.grant.type();
  }

  /** {@return the number of seats, overage included} */
  public int count() {
    return keeper.grant.count();
  }

  /** {@return the number of seats that are overage} */
  public int overageCount() {
    return keeper.grant.overageCount();
  }

  /** {@return how many of the seats another lease held when this one was granted} */
  public int sharedCount() {
    return keeper.grant.sharedCount();
  }

  /**
   * Says whether nobody uses the application. An idle lease is released when somebody waits for its
   * seats, and is then lost. A change is sent at once, in the background.
   *
   * @param idle false when the user is back
   */
  public void setIdle(boolean idle) {
    loop.execute(() -> keeper.setIdle(idle));
  }

  /** {@return when the lease was granted, by the server's clock} */
  public Instant issuedAt() {
    return keeper.grant.issuedAt();
  }

  /** {@return when the lease expires without another heartbeat, by the server's clock} */
  public Instant expiresAt() {
    return keeper.grant.expiresAt();
  }

  /** {@return the latest signed token, if the checkout asked for one} */
  public Optional<String> token() {
    return Optional.of(keeper.grant.token()).filter(token -> !token.isEmpty());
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

  /** {@return whether the lease has ended without being returned} */
  public boolean isLost() {
    return keeper.lost.isDone();
  }

  /** {@return why the lease was lost: a {@link RefusedException} or a {@link LapsedException}} */
  public Optional<LicenseException> lossCause() {
    return Optional.ofNullable(keeper.lost.getNow(null));
  }

  /**
   * Calls a listener once when the lease is lost, or right away if it is lost already. The listener
   * runs on a daemon thread of its own, and may block or use the client.
   *
   * @param listener gets the {@linkplain #lossCause() cause}
   */
  public void onLost(Consumer<? super LicenseException> listener) {
    Objects.requireNonNull(listener, "listener");
    keeper.lost.thenAccept(cause -> loop.workers.execute(() -> listener.accept(cause)));
  }

  /**
   * Stops the heartbeats and returns the seats. Unlike {@link #close()}, it waits for the client's
   * whole timeout and reports a failure. Once it has succeeded, further calls do nothing.
   *
   * @throws LicenseException if the lease had ended already, or the server did not answer
   * @throws InterruptedException if the thread is interrupted; the return goes on regardless
   */
  public void returnSeats() throws LicenseException, InterruptedException {
    Await.result(Await.start(loop, keeper::giveBack));
  }

  /**
   * Stops the heartbeats and returns the seats. It waits for up to three seconds, also in a thread
   * that is interrupted, and throws nothing. If the server is away, the return goes on in the
   * background.
   */
  @Override
  public void close() {
    LicenseException cause = keeper.lost.getNow(null);
    if (cause == null) {
      Await.quietly(Await.start(loop, keeper::giveBack), Leases.CLOSE_LIMIT);
    } else if (cause instanceof LapsedException) {
      loop.execute(keeper::giveBack); // its heartbeats may have arrived, with only the answers lost
    }
  }

  @Override
  public String toString() {
    Grant grant = keeper.grant;
    return grant.id() + " (" + grant.productId() + ", " + grant.user() + ", " + grant.type() + ")";
  }
}
