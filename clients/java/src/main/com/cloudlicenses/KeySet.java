package com.cloudlicenses;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/** The keys that a verifier trusts: pinned ones, or those that the server publishes. */
final class KeySet {
  /** While the server can be reached, a withdrawn key is trusted no longer than this. */
  private static final Duration FRESH = Duration.ofHours(1);

  /** Limits the requests that tokens with made-up key IDs can cause. */
  private static final Duration PAUSE = Duration.ofSeconds(30);

  /** Bounds a fetch while an older key can be used instead. */
  private static final long REFRESH_LIMIT = 2 * Loop.SECOND;

  private final Leases source; // null if the keys are pinned
  private final Clock clock;
  private final ReentrantLock fetching = new ReentrantLock();
  private volatile Map<String, PublicKey> keys;
  private volatile Instant fetched = Instant.EPOCH;
  private Instant tried; // null until there are keys

  KeySet(Map<String, PublicKey> pinned, Leases source, Clock clock) {
    keys = Map.copyOf(pinned);
    this.source = pinned.isEmpty() ? source : null;
    this.clock = clock;
  }

  PublicKey find(String id) throws LicenseException, InterruptedException {
    if (source != null && isStale(id)) {
      fetching.lockInterruptibly(); // concurrent callers share one fetch
      try {
        if (isStale(id) && (tried == null || isOlder(tried, PAUSE))) {
          fetch(keys.containsKey(id));
        }
      } finally {
        fetching.unlock();
      }
    }
    PublicKey key = keys.get(id);
    if (key == null) {
      throw TokenException.invalid("no key " + Json.write(id) + " is trusted");
    }
    return key;
  }

  private boolean isStale(String id) {
    return !keys.containsKey(id) || isOlder(fetched, FRESH);
  }

  /** A clock that was set back must not keep old keys alive. */
  private boolean isOlder(Instant then, Duration age) {
    return Duration.between(then, clock.instant()).abs().compareTo(age) > 0;
  }

  private void fetch(boolean dispensable) throws LicenseException, InterruptedException {
    long limit =
        Math.min(source.settings.timeoutNanos(), dispensable ? REFRESH_LIMIT : Long.MAX_VALUE);
    try {
      keys =
          Await.result(
              Await.start(
                  source.loop,
                  () -> source.call(Call.read("/.well-known/jwks.json", KeySet::read), limit)));
      fetched = clock.instant();
      tried = fetched;
    } catch (LicenseException e) {
      tried = tried == null ? null : clock.instant();
      if (!dispensable) {
        throw e;
      }
    }
  }

  /** Reads RFC 7517 and RFC 8037, and skips keys of other kinds. */
  private static Map<String, PublicKey> read(Json set) throws Json.Malformed {
    if (!set.has("keys")) {
      throw new Json.Malformed("keys are missing");
    }
    Map<String, PublicKey> keys = new HashMap<>();
    for (Json key : set.objects("keys")) {
      boolean usable =
          key.text("kty").equals("OKP")
              && key.text("crv").equals("Ed25519")
              && (key.text("use").isEmpty() || key.text("use").equals("sig"));
      PublicKey decoded = usable ? decode(key.text("x")) : null;
      if (decoded != null) {
        keys.put(key.text("kid"), decoded);
      }
    }
    return keys;
  }

  static PublicKey pin(String id, String x) {
    PublicKey key = decode(x);
    if (key == null) {
      throw new ConfigException("the key " + id + " is not an Ed25519 key in base64url");
    }
    return key;
  }

  /** The reverse of {@link #decode}. */
  static String encode(PublicKey key) {
    byte[] info = key.getEncoded();
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(Arrays.copyOfRange(info, info.length - 32, info.length));
  }

  /** Returns null unless the text is an Ed25519 key in base64url. */
  static PublicKey decode(String x) {
    try {
      byte[] raw = Base64.getUrlDecoder().decode(x);
      // The JDK takes the 32 bytes only inside a SubjectPublicKeyInfo (RFC 8410).
      byte[] info =
          HexFormat.of().parseHex("302a300506032b6570032100" + HexFormat.of().formatHex(raw));
      return raw.length == 32
          ? KeyFactory.getInstance("Ed25519").generatePublic(new X509EncodedKeySpec(info))
          : null;
    } catch (IllegalArgumentException | GeneralSecurityException e) {
      return null;
    }
  }
}
