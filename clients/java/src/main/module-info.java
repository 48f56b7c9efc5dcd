/** The client of a cloudlicenses server. Start with {@link com.cloudlicenses.LicenseClient}. */
module com.cloudlicenses {
  requires java.net.http;

  exports com.cloudlicenses;
}
