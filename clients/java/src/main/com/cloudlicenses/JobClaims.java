package com.cloudlicenses;

import java.util.Map;

/**
 * What a verified token says about a further lease of a job.
 *
 * @param leaseId the ID of the lease
 * @param licenseId the ID of the license
 * @param vendorId the ID of the vendor
 * @param productId the ID of the product
 * @param version the product's version as the checkout named it, or an empty string
 * @param count the number of seats
 * @param attributes the vendor's own data in the license
 */
public record JobClaims(
    String leaseId,
    String licenseId,
    String vendorId,
    String productId,
    String version,
    int count,
    Map<String, String> attributes) {

  static JobClaims read(Json json) throws Json.Malformed {
    return new JobClaims(
        json.text("jti"),
        json.text("lic"),
        json.text("vnd"),
        json.text("prd"),
        json.text("ver"),
        json.integer("cnt"),
        json.textsByName("atr"));
  }

  boolean isOf(String leaseId, String productId, int count) {
    return this.leaseId.equals(leaseId) && this.productId.equals(productId) && this.count == count;
  }
}
