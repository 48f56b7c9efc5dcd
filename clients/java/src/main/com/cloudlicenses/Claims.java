package com.cloudlicenses;

import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * What a verified token says about a lease.
 *
 * @param leaseId the ID of the lease
 * @param user who uses the seats
 * @param issuer the tenant's URL
 * @param issuedAt when the token was issued
 * @param expiresAt when the lease expires unless a heartbeat extends it
 * @param licenseId the ID of the license
 * @param productId the ID of the product
 * @param type whether the seats cost extra
 * @param count the number of seats
 * @param fingerprint that of the application that checked them out, or an empty string
 * @param borrowed whether the seats are borrowed for use without a network
 * @param vendorId the ID of the vendor; empty in the tokens of earlier servers
 * @param version the application's version as the checkout named it, or an empty string
 * @param attributes the vendor's own data in the license
 * @param with the further leases of a job, in the order in which they were asked for
 */
public record Claims(
    String leaseId,
    String user,
    String issuer,
    Instant issuedAt,
    Instant expiresAt,
    String licenseId,
    String productId,
    LeaseType type,
    int count,
    String fingerprint,
    boolean borrowed,
    String vendorId,
    String version,
    Map<String, String> attributes,
    List<JobClaims> with) {
  /**
   * Makes the claims of a token without attributes and further leases.
   *
   * @param leaseId the ID of the lease
   * @param user who uses the seats
   * @param issuer the tenant's URL
   * @param issuedAt when the token was issued
   * @param expiresAt when the lease expires
   * @param licenseId the ID of the license
   * @param productId the ID of the product
   * @param type whether the seats cost extra
   * @param count the number of seats
   * @param fingerprint that of the application
   * @param borrowed whether the seats are borrowed
   * @param vendorId the ID of the vendor
   * @param version the application's version
   */
  public Claims(
      String leaseId,
      String user,
      String issuer,
      Instant issuedAt,
      Instant expiresAt,
      String licenseId,
      String productId,
      LeaseType type,
      int count,
      String fingerprint,
      boolean borrowed,
      String vendorId,
      String version) {
    this(
        leaseId,
        user,
        issuer,
        issuedAt,
        expiresAt,
        licenseId,
        productId,
        type,
        count,
        fingerprint,
        borrowed,
        vendorId,
        version,
        Map.of(),
        List.of());
  }

  /**
   * Makes the claims of a token without vendor and version.
   *
   * @param leaseId the ID of the lease
   * @param user who uses the seats
   * @param issuer the tenant's URL
   * @param issuedAt when the token was issued
   * @param expiresAt when the lease expires
   * @param licenseId the ID of the license
   * @param productId the ID of the product
   * @param type whether the seats cost extra
   * @param count the number of seats
   * @param fingerprint that of the application
   * @param borrowed whether the seats are borrowed
   */
  public Claims(
      String leaseId,
      String user,
      String issuer,
      Instant issuedAt,
      Instant expiresAt,
      String licenseId,
      String productId,
      LeaseType type,
      int count,
      String fingerprint,
      boolean borrowed) {
    this(
        leaseId,
        user,
        issuer,
        issuedAt,
        expiresAt,
        licenseId,
        productId,
        type,
        count,
        fingerprint,
        borrowed,
        "",
        "");
  }

  /**
   * Makes the claims of seats that are not borrowed.
   *
   * @param leaseId the ID of the lease
   * @param user who uses the seats
   * @param issuer the tenant's URL
   * @param issuedAt when the token was issued
   * @param expiresAt when the lease expires
   * @param licenseId the ID of the license
   * @param productId the ID of the product
   * @param type whether the seats cost extra
   * @param count the number of seats
   * @param fingerprint that of the application
   */
  public Claims(
      String leaseId,
      String user,
      String issuer,
      Instant issuedAt,
      Instant expiresAt,
      String licenseId,
      String productId,
      LeaseType type,
      int count,
      String fingerprint) {
    this(
        leaseId,
        user,
        issuer,
        issuedAt,
        expiresAt,
        licenseId,
        productId,
        type,
        count,
        fingerprint,
        false);
  }
}
