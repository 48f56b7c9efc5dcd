package com.cloudlicenses;

import java.util.Map;

/**
 * The lease of a further product of a job. It is kept, returned and lost with its {@link Lease}.
 *
 * @param id the ID of the lease
 * @param licenseId the ID of the license that the seats belong to
 * @param productId the ID of the product
 * @param count the number of seats, overage included
 * @param overageCount the number of seats that are overage; with a weight, of units
 * @param attributes the vendor's own data in that license
 */
public record JobLease(
    String id,
    String licenseId,
    String productId,
    int count,
    int overageCount,
    Map<String, String> attributes) {

  static JobLease read(Json json) throws Json.Malformed {
    return new JobLease(
        json.text("lease_id"),
        json.text("license_id"),
        json.text("product_id"),
        json.integer("count"),
        json.integer("overage_count"),
        json.textsByName("attributes"));
  }

  JobLease withAttributes(Map<String, String> latest) {
    return new JobLease(id, licenseId, productId, count, overageCount, latest);
  }
}
