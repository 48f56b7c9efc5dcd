package com.cloudlicenses;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Seats that this machine may use without a network. They need no heartbeats, and stay borrowed
 * when the client is closed or the program ends. Safe for concurrent use.
 */
public final class BorrowedSeat {
  private final Borrower borrower;
  private final Claims claims;

  BorrowedSeat(Borrower borrower, Claims claims) {
    this.borrower = borrower;
    this.claims = claims;
  }

  /** {@return the ID of the lease} */
  public String id() {
    return claims.leaseId();
  }

  /** {@return the ID of the product} */
  public String productId() {
    return claims.productId();
  }

  /** {@return who borrowed the seats} */
  public String user() {
    return claims.user();
  }

  /** {@return the number of seats} */
  public int count() {
    return claims.count();
  }

  /** {@return the vendor's own data in the license, as of the latest extension} */
  public Map<String, String> attributes() {
    return proof().map(proof -> proof.token().claims()).orElse(claims).attributes();
  }

  /**
   * Tells how much longer the seats may be used. It checks the file as {@link
   * LicenseClient#borrowed} does.
   *
   * @return zero once that fails, such as after a return by another process
   */
  public Duration remaining() {
    return proof().map(Borrower.Proof::left).orElse(Duration.ZERO);
  }

  private Optional<Borrower.Proof> proof() {
    try {
      return Optional.of(borrower.prove(productId()))
          .filter(proof -> proof.token().claims().leaseId().equals(id()));
    } catch (NotBorrowedException e) {
      return Optional.empty();
    }
  }

  /**
   * Borrows the seats for longer. After a failure they stay borrowed as before, unless the server
   * says that the lease has ended.
   *
   * @param duration a minute to 30 days, counted from now
   * @throws LicenseException as for {@link LicenseClient#borrow}, or a {@link NotBorrowedException}
   *     after a return
   * @throws InterruptedException if the thread is interrupted; the extension goes on regardless
   */
  public void extend(Duration duration) throws LicenseException, InterruptedException {
    borrower.extend(productId(), id(), duration);
  }

  /**
   * Returns the seats early. Their proof is deleted before the server is asked. Once it has
   * succeeded, further calls do nothing.
   *
   * @throws LicenseException if the server refused or did not answer; call it again
   * @throws InterruptedException if the thread is interrupted; the return goes on regardless
   */
  public void returnSeats() throws LicenseException, InterruptedException {
    borrower.giveBack(productId(), id());
  }

  @Override
  public String toString() {
    return id() + " (" + productId() + ", " + user() + ", borrowed)";
  }
}
