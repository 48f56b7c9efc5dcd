package com.cloudlicenses;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLContext;

/**
 * A builder's options, checked and with defaults. {@code homes} are the server's URL and the
 * endpoints. The root, the vendor, the product, the application and the directories may be null.
 */
record Settings(
    List<URI> homes,
    Access access,
    Proxies proxies,
    SSLContext tls,
    Map<String, String> headers,
    String hostname,
    Root root,
    String vendorId,
    String productId,
    String version,
    Path application,
    Path leaseDirectory,
    Path borrowDirectory,
    Path earlierBorrowDirectory,
    Map<String, PublicKey> pinnedKeys,
    String leasePrefix,
    boolean separate,
    long timeoutNanos,
    long attemptTimeoutNanos,
    long graceNanos,
    LongSupplier wallMillis) {

  static Settings of(LicenseClient.Builder options) {
    Map<String, String> environment = options.environment;
    Access access = new Access(options);
    URI server = access.server;
    Proxies proxies = Proxies.of(server, environment);
    List<URI> homes = homes(server, options.endpoints, proxies.jvm() != null);
    String hostname = options.hostname != null ? options.hostname : Machine.hostname();
    if (!hostname.equals(hostname.strip()) || hostname.chars().anyMatch(Character::isISOControl)) {
      throw new ConfigException("hostname has white space around it or control characters in it");
    }
    if (options.gracePeriod.isNegative()) {
      throw new ConfigException("gracePeriod is negative");
    }
    long timeout = positive("timeout", options.timeout);
    long attemptTimeout = positive("attemptTimeout", options.attemptTimeout);

    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("Accept", "application/json");
    headers.put(
        "User-Agent",
        (options.userAgent == null ? "" : ascii("userAgent", options.userAgent) + " ")
            + "cloudlicenses-java/"
            + LicenseClient.VERSION);
    String version = options.libVersion == null ? LicenseClient.VERSION : options.libVersion;
    headers.put("X-Lib-Version", ascii("libVersion", version));
    headers.put("X-Machine-Id", Machine.header());
    Path application = identify(options, headers);
    String fingerprint = headers.getOrDefault("X-App-Fingerprint", "");

    String prefix = Machine.digest(server + "\n" + access.owner() + "\n" + hostname, 8) + "-";
    Path chosen = options.leaseDirectory;
    Path directory = chosen != null ? chosen : Folders.leases(environment);
    return new Settings(
        homes,
        access,
        proxies,
        tls(options, server),
        headers,
        hostname,
        options.rootKey == null ? null : new Root(options.rootKey, options.vendorId, fingerprint),
        options.vendorId,
        options.productId,
        options.version,
        application,
        options.leaseFile ? directory : null,
        chosen != null ? chosen : Folders.borrowed(environment),
        directory == null ? null : directory.resolve("borrowed"),
        Map.copyOf(options.pinnedKeys),
        prefix,
        options.separate,
        timeout,
        attemptTimeout,
        Loop.nanos(options.gracePeriod),
        options.wallMillis);
  }

  URI server() {
    return homes.get(0);
  }

  @Override
  public String toString() {
    return server().toString();
  }

  /** Fills in the client's product, version and vendor. */
  CheckoutRequest complete(CheckoutRequest request) {
    CheckoutRequest named = request.orProduct(productId);
    if (!version.isEmpty() && named.version().isEmpty()) {
      named = named.withVersion(version);
    }
    if (vendorId != null && named.vendorId().isEmpty()) {
      return named.withVendorId(vendorId);
    }
    if (root != null && !named.vendorId().equals(vendorId)) {
      throw new ConfigException(
          "the request is for the vendor "
              + Json.write(named.vendorId())
              + ", and rootKey for "
              + Json.write(vendorId));
    }
    return named;
  }

  /** Never prints the value: it may be the key. */
  static String ascii(String name, String value) {
    if (value.isEmpty()
        || !value.equals(value.strip())
        || value.chars().anyMatch(c -> c < ' ' || c > '~')) {
      throw new ConfigException(name + " must be printable ASCII without white space around it");
    }
    return value;
  }

  private static long positive(String name, Duration value) {
    if (value.isNegative() || value.isZero()) {
      throw new ConfigException(name + " must be positive");
    }
    return Loop.nanos(value);
  }

  static URI base(String name, String text) {
    URI base = baseOrNull(text);
    if (base == null) {
      // A key may have been pasted into the wrong place.
      String shown =
          text.matches("(?s).*(clsk_|[@?#\\p{Cc}]).*") ? "not valid" : "\"" + text + "\"";
      throw new ConfigException(
          name
              + " is "
              + shown
              + ": want https://<tenant>.<domain>, perhaps with a port, and nothing after it");
    }
    return base;
  }

  /** Accepts a scheme, a host, a port and a trailing slash, and nothing else. */
  static URI baseOrNull(String text) {
    try {
      URI url = new URI(text);
      String scheme = String.valueOf(url.getScheme()).toLowerCase(Locale.ROOT);
      boolean valid =
          (scheme.equals("http") || scheme.equals("https"))
              && url.getHost() != null
              && url.getPort() != 0
              && url.getPort() <= 0xffff
              && url.getRawUserInfo() == null
              && url.getRawQuery() == null
              && url.getRawFragment() == null
              && (url.getRawPath().isEmpty() || url.getRawPath().equals("/"));
      return valid ? new URI(scheme + "://" + url.getRawAuthority()) : null;
    } catch (URISyntaxException e) {
      return null;
    }
  }

  private static List<URI> homes(URI server, List<String> endpoints, boolean proxied) {
    if (proxied && !endpoints.isEmpty()) {
      throw new ConfigException(
          "endpoints need a direct connection, and the JVM has a proxy for " + server);
    }
    List<URI> homes = new ArrayList<>(List.of(server));
    for (String text : endpoints) {
      URI endpoint = base("one of the endpoints", text);
      if (!endpoint.getScheme().equals(server.getScheme())) {
        throw new ConfigException(
            "endpoints must use "
                + server.getScheme()
                + " as serverUrl does, and "
                + endpoint
                + " does not");
      }
      homes.add(endpoint);
    }
    return List.copyOf(homes);
  }

  private static SSLContext tls(LicenseClient.Builder options, URI server) {
    if (options.sslContext != null) {
      if (options.caFile != null || options.clientCert != null) {
        throw new ConfigException("sslContext cannot be combined with caFile or clientCertificate");
      }
      return options.sslContext;
    }
    return Tls.context(
        server.getScheme().equals("https"),
        options.caFile,
        file(options.clientCert, options.environment, "LICENSE_CLIENT_CERT"),
        file(options.clientKey, options.environment, "LICENSE_CLIENT_KEY"),
        options.environment.getOrDefault("SSL_CERT_FILE", ""));
  }

  static Path file(Path given, Map<String, String> environment, String variable) {
    String name = given != null ? "" : variable(environment, variable);
    try {
      return name.isEmpty() ? given : Path.of(name);
    } catch (InvalidPathException e) {
      throw new ConfigException(variable + " is not the name of a file");
    }
  }

  /** Reads a variable. Docker's env files and cmd's {@code set} leave quotes in its value. */
  static String variable(Map<String, String> environment, String name) {
    String value = environment.getOrDefault(name, "");
    if (value.matches("\".*\"|'.*'")) {
      throw new ConfigException(name + " has quotes around it: remove them");
    }
    return value;
  }

  /** Adds the headers that identify the application, and returns its file. */
  private static Path identify(LicenseClient.Builder options, Map<String, String> headers) {
    if (options.fingerprint != null) {
      headers.put("X-App-Fingerprint", ascii("fingerprint", options.fingerprint));
    }
    Path file = options.application != null ? options.application : Machine.application();
    if (file == null) {
      return null;
    }
    try {
      Path real = file.toRealPath();
      byte[] content = Machine.hash(real);
      headers.put("X-App-Binary", "sha256:" + HexFormat.of().formatHex(content));
      headers.computeIfAbsent(
          "X-App-Fingerprint",
          name -> Machine.fingerprint(content, real.toString(), Machine.id(), options.libVersion));
      return real;
    } catch (IOException e) {
      if (options.application != null) {
        throw new ConfigException("the application " + file + " cannot be read: " + e, e);
      }
      return null;
    }
  }
}
