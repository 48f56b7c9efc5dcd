package com.cloudlicenses;

import java.net.URI;
import java.security.PublicKey;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Checks lease tokens without asking the server about the lease. Take {@link
 * LicenseClient#verifier()}, or pin a root key, or the issuer and the keys, to need no network at
 * all. Safe for concurrent use.
 */
public final class TokenVerifier {
  private final String issuer;
  private final URI server;
  private final long leewayNanos;
  private final Clock clock;
  private final KeySet keys;
  private final List<Root> roots = new ArrayList<>(); // its own and its client's

  private TokenVerifier(Builder options) {
    issuer = options.issuer;
    server = options.source == null ? null : options.source.settings.server();
    leewayNanos = Loop.nanos(options.leeway);
    clock = options.clock;
    boolean own = options.source == null || !options.keys.isEmpty();
    keys =
        new KeySet(
            own ? options.keys : options.source.settings.pinnedKeys(), options.source, clock);
    if (options.rootKey != null) {
      roots.add(new Root(options.rootKey, options.vendorId, ""));
    }
    if (options.source != null && options.source.settings.root() != null) {
      roots.add(options.source.settings.root());
    }
  }

  /** {@return a builder, which needs a client, a root key, or an issuer and keys} */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Checks a token's signature, issuer and times. Whether its product, user and fingerprint are the
   * expected ones is for the caller to check.
   *
   * @param token what {@link Lease#token()} returned
   * @return what the token says
   * @throws LicenseException a {@link TokenException}, or the failure to fetch the keys
   * @throws InterruptedException if the thread is interrupted while the keys are fetched
   */
  public Claims verify(String token) throws LicenseException, InterruptedException {
    Token parsed = Token.parse(token);
    for (Root root : roots) {
      root.certify(parsed);
    }
    if (roots.isEmpty()) {
      parsed.verify(findKey(parsed));
    }
    checkIssuer(parsed.claims());
    return checkTimes(parsed.claims());
  }

  /** Returns the trusted key that a token names. */
  PublicKey findKey(Token token) throws LicenseException, InterruptedException {
    return keys.find(token.header().keyId());
  }

  void checkIssuer(Claims claims) throws TokenException {
    if (!trusts(claims.issuer())) {
      throw new TokenException(
          TokenException.Reason.WRONG_ISSUER,
          "the lease token is of another issuer: " + claims.issuer());
    }
  }

  private Claims checkTimes(Claims claims) throws TokenException {
    Instant now = clock.instant();
    if (!now.isBefore(claims.expiresAt().plusNanos(leewayNanos))) {
      throw new TokenException(
          TokenException.Reason.EXPIRED, "the lease token expired at " + claims.expiresAt());
    }
    if (now.plusNanos(leewayNanos).isBefore(claims.issuedAt())) {
      throw new TokenException(
          TokenException.Reason.NOT_YET_VALID,
          "the lease token is from the future: this machine's clock is "
              + Duration.between(now, claims.issuedAt()).toSeconds()
              + " s behind");
    }
    return claims;
  }

  private boolean trusts(String claimed) {
    if (issuer != null) {
      return issuer.equals(claimed);
    }
    if (server == null) {
      return true; // the root key vouches for all tenants
    }
    URI url = Settings.baseOrNull(claimed); // its port differs between nodes
    return url != null
        && url.getScheme().equals(server.getScheme())
        && url.getHost().equalsIgnoreCase(server.getHost());
  }

  /** The options of a verifier. */
  public static final class Builder {
    private final Map<String, PublicKey> keys = new HashMap<>();
    private Leases source;
    private String issuer;
    private String rootKey;
    private String vendorId;
    private Duration leeway = Duration.ofSeconds(30);
    private Clock clock = Clock.systemUTC();

    private Builder() {}

    /**
     * Trusts the keys and the name of a client's server, where none are pinned. The client's root
     * key always applies.
     *
     * @param client the client that fetches the keys
     * @return this builder
     */
    public Builder client(LicenseClient client) {
      source = client.leases;
      return this;
    }

    /**
     * Accepts only tokens that are signed under this key, for the {@linkplain #vendorId vendor}. No
     * keys are fetched then, and the issuer is optional.
     *
     * @param key the 43 characters that the vendors' portal shows
     * @return this builder
     */
    public Builder rootKey(String key) {
      rootKey = Objects.requireNonNull(key, "key");
      return this;
    }

    /**
     * Names the vendor for the root key.
     *
     * @param id the ID of the vendor
     * @return this builder
     */
    public Builder vendorId(String id) {
      vendorId = Objects.requireNonNull(id, "id");
      return this;
    }

    /**
     * Pins the issuer.
     *
     * @param url the tenant's URL, exactly as its tokens have it
     * @return this builder
     */
    public Builder issuer(String url) {
      issuer = Objects.requireNonNull(url, "url");
      return this;
    }

    /**
     * Pins a key. Call it for each one; no keys are fetched then.
     *
     * @param id the key's {@code kid} in {@code /.well-known/jwks.json}
     * @param publicKey its {@code x}: 32 bytes in base64url
     * @return this builder
     * @throws ConfigException if that is no Ed25519 key
     */
    public Builder key(String id, String publicKey) {
      keys.put(Objects.requireNonNull(id, "id"), KeySet.pin(id, publicKey));
      return this;
    }

    /**
     * Sets how far this machine's clock may be from the server's.
     *
     * @param leeway 30 seconds by default
     * @return this builder
     */
    public Builder leeway(Duration leeway) {
      this.leeway = Objects.requireNonNull(leeway, "leeway");
      return this;
    }

    /**
     * Sets the clock that tokens are checked against.
     *
     * @param clock the system's by default
     * @return this builder
     */
    public Builder clock(Clock clock) {
      this.clock = Objects.requireNonNull(clock, "clock");
      return this;
    }

    /**
     * Makes the verifier.
     *
     * @return the verifier
     * @throws ConfigException if it has nothing to trust, or only one of root key and vendor
     */
    public TokenVerifier build() {
      if (rootKey == null && vendorId != null) {
        throw new ConfigException("a verifier's vendorId needs rootKey");
      }
      if (source == null && rootKey == null && (issuer == null || keys.isEmpty())) {
        throw new ConfigException("a verifier needs a client, a root key, or an issuer and a key");
      }
      return new TokenVerifier(this);
    }
  }
}
