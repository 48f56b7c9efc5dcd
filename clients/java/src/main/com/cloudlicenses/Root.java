package com.cloudlicenses;

import java.security.NoSuchAlgorithmException;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.time.Instant;
import java.util.Base64;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;

/**
 * Verifies replies by the key that a vendor has built into its program, as
 * docs/reference/lease-tokens.md says. It never reads this machine's wall clock. Safe for
 * concurrent use.
 */
final class Root {
  /** So many agents may sign in a row: a site's, and a machine's behind it. */
  private static final int MAX_AGENTS = 2;

  /** How long a machine's agent may answer alone: the lease may have been returned meanwhile. */
  private static final long ALONE_SECONDS = 3600;

  private static final SecureRandom RANDOM = new SecureRandom();

  /** A certified token. {@code until} is when its agent's first certificate ends, or else null. */
  record Proof(Token token, Instant until) {}

  /** The time of a verified token, and when that came by the monotonic clock. */
  record LeaseTime(Instant issuedAt, long nanos) {
    LeaseTime(Token token) {
      this(token.claims().issuedAt(), System.nanoTime());
    }

    Instant now() {
      return issuedAt.plusNanos(System.nanoTime() - nanos);
    }
  }

  private final PublicKey key;
  private final String vendorId;
  private final String fingerprint;
  private volatile String certified; // the signing key whose certificate held last

  Root(String rootKey, String vendorId, String fingerprint) {
    try {
      Signature.getInstance("Ed25519");
    } catch (NoSuchAlgorithmException e) {
      throw new ConfigException(
          "rootKey needs Ed25519, which this runtime lacks: add the module jdk.crypto.ec", e);
    }
    key = KeySet.decode(rootKey);
    if (key == null) {
      throw new ConfigException(
          "rootKey is not a root key: want the 43 characters that the vendors' portal shows");
    }
    if (vendorId == null || vendorId.isEmpty()) {
      throw new ConfigException(
          "rootKey needs vendorId, since a cluster signs for all its vendors");
    }
    this.vendorId = vendorId;
    this.fingerprint = fingerprint;
  }

  static String nonce() {
    byte[] bytes = new byte[16];
    RANDOM.nextBytes(bytes);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /** Checks that a grant is the answer to a request, and says what was asked for. */
  Token verifyGrant(CheckoutRequest request, Call.Answer<Grant> answer) throws TokenException {
    Grant grant = answer.value();
    Token token = verifyReply(grant.token(), answer.nonce(), grant.id()).token();
    Claims claims = token.claims();
    List<?> fallbacks = request.fallbacks();
    same("Idempotency-Key", token.idempotencyKey().equals(answer.idempotencyKey()));
    same(
        "product",
        claims.productId().equals(grant.productId())
            && (claims.productId().equals(request.productId())
                || fallbacks.contains(claims.productId())
                || fallbacks.contains(claims.licenseId())));
    same("number of seats", claims.count() == grant.count() && grant.count() == request.count());
    same("version", claims.version().equals(request.version()));
    same("fingerprint", claims.fingerprint().equals(fingerprint));
    same("TTL", Math.max(grant.ttlNanos(), grant.heartbeatNanos()) <= Loop.nanos(request.ttl()));
    same(
        "list of further products",
        isOfJob(claims, grant) && pairwise(claims.with(), request.with, this::isAsAsked));
    return token;
  }

  private boolean isAsAsked(JobClaims signed, CheckoutRequest.Item asked) {
    return signed.vendorId().equals(vendorId)
        && signed.productId().equals(asked.productId())
        && signed.count() == asked.count()
        && signed.version().equals(asked.version());
  }

  private static boolean isOfJob(Claims claims, Grant grant) {
    return pairwise(
        claims.with(),
        grant.with(),
        (signed, lease) -> signed.isOf(lease.id(), lease.productId(), lease.count()));
  }

  private static <A, B> boolean pairwise(List<A> first, List<B> second, BiPredicate<A, B> fit) {
    return first.size() == second.size()
        && IntStream.range(0, first.size()).allMatch(i -> fit.test(first.get(i), second.get(i)));
  }

  private static void same(String what, boolean holds) throws TokenException {
    if (!holds) {
      throw TokenException.invalid("the grant has another " + what + " than was asked for");
    }
  }

  /** Checks that a reply is the answer to a heartbeat. */
  Proof verifyBeat(Grant grant, LeaseTime time, Call.Answer<Grant.Beat> answer)
      throws TokenException {
    Proof proof = verifyReply(answer.value().token(), answer.nonce(), grant.id());
    Claims claims = proof.token().claims();
    // The leases of other tenants have the same IDs.
    if (!claims.productId().equals(grant.productId())
        || claims.count() != grant.count()
        || !isOfJob(claims, grant)) {
      throw TokenException.invalid("it is of another lease");
    }
    if (proof.until() != null && !time.now().isBefore(proof.until())) {
      throw TokenException.invalid("the certificate of the agent that has signed it has ended");
    }
    return proof;
  }

  Proof verifyReply(String text, String nonce, String leaseId) throws TokenException {
    if (text.isEmpty()) {
      throw TokenException.invalid(
          "the reply has none, so it is not from the vendor's license server");
    }
    Proof proof = certify(Token.parse(text));
    if (!proof.token().nonce().equals(nonce)) {
      throw TokenException.invalid("it answers another request");
    }
    if (!proof.token().claims().leaseId().equals(leaseId)) {
      throw TokenException.invalid("it is of another lease");
    }
    return proof;
  }

  Proof certify(Token token) throws TokenException {
    return certify(token, 0);
  }

  /** {@code agents} is how many have signed the tokens that this one certifies. */
  private Proof certify(Token token, int agents) throws TokenException {
    Token.Header header = token.header();
    PublicKey signer = KeySet.decode(header.publicKey());
    boolean byAgent = header.certificates() != null;
    if (signer == null || !header.type().equals("JWT") || !(byAgent || certifies(header))) {
      throw TokenException.invalid(
          "its key is not certified by the vendor's root key, so it is from another license"
              + " server");
    }
    token.verify(signer);
    if (!token.claims().vendorId().equals(vendorId)) {
      throw TokenException.invalid(
          "it is of the vendor "
              + Json.write(token.claims().vendorId())
              + ", not of "
              + Json.write(vendorId));
    }
    return new Proof(token, byAgent ? certifyAgent(token, agents + 1) : null);
  }

  private boolean certifies(Token.Header header) {
    String signer = header.publicKey();
    if (signer.equals(certified)) {
      return true;
    }
    for (String signature : header.roots()) {
      if (Token.holds(signature, "cloudlicenses signing key " + signer, key)) {
        certified = signer;
        return true;
      }
    }
    return false;
  }

  /**
   * A borrowed lease lets its agent grant seats. Any other lets it answer the heartbeats of that
   * lease. Returns when the first certificate ends.
   */
  private Instant certifyAgent(Token token, int agents) throws TokenException {
    Claims claims = token.claims();
    List<String> certificates = token.header().certificates();
    within(agents <= MAX_AGENTS && !claims.borrowed() && !certificates.isEmpty());
    Set<String> counted = new HashSet<>();
    Instant until = Instant.MAX;
    long seats = 0;
    boolean attributesAllowed = false;
    boolean jobAllowed = claims.with().isEmpty();
    for (String text : certificates) {
      Token certificate = certify(Token.parse(text), agents).token();
      Claims allowed = certificate.claims();
      boolean heartbeat =
          allowed.leaseId().equals(claims.leaseId()) && token.idempotencyKey().isEmpty();
      within(
          certificate.agentKey().equals(token.header().publicKey())
              && allowed.productId().equals(claims.productId())
              && !allowed.expiresAt().isBefore(claims.expiresAt())
              && counted.add(allowed.leaseId())
              && (allowed.borrowed() || heartbeat));
      seats += allowed.count();
      attributesAllowed |= allowed.attributes().equals(claims.attributes());
      jobAllowed |= !allowed.borrowed() && pairwise(claims.with(), allowed.with(), Root::repeats);
      Instant alone = allowed.borrowed() ? until : allowed.issuedAt().plusSeconds(ALONE_SECONDS);
      until = Collections.min(List.of(until, allowed.expiresAt(), alone));
    }
    within(seats >= claims.count() && attributesAllowed && jobAllowed);
    return until;
  }

  private static boolean repeats(JobClaims signed, JobClaims allowed) {
    return signed.isOf(allowed.leaseId(), allowed.productId(), allowed.count())
        && signed.attributes().equals(allowed.attributes());
  }

  private static void within(boolean holds) throws TokenException {
    if (!holds) {
      throw TokenException.invalid("an agent has signed it beyond its certificate");
    }
  }
}
