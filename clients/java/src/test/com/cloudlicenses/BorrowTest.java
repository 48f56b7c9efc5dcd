package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.Signature;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test begins with lease-1 borrowed for a day, by a clock that stands still. */
class BorrowTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final CheckoutRequest ALICE = CheckoutRequest.forUser("alice");
  private static final long START_SECONDS = 1_900_000_000;

  private final FakeServer server = new FakeServer();
  private volatile long minutes;
  @TempDir Path folder;
  private KeyPair genuine;
  private KeyPair forged;
  private LicenseClient client;
  private BorrowedSeat seat;
  private BorrowFile file;

  @BeforeEach
  void borrow() throws Exception {
    genuine = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    forged = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    Map<String, ?> key =
        Map.of(
            "kty", "OKP", "crv", "Ed25519", "kid", "k1", "x", KeySet.encode(genuine.getPublic()));
    server.answers.put("jwks.json", call -> Map.of("status", 200, "keys", List.of(key)));
    server.answers.put(
        "checkout",
        call -> {
          Map<String, Object> grant = server.grant(call);
          String fingerprint = call.request().getRequestHeaders().getFirst("X-App-Fingerprint");
          grant.put("product_id", "cad");
          grant.put("license_ends_at", "2030-03-20T00:00:00Z");
          grant.put(
              "token", token(genuine, Map.of("jti", grant.get("lease_id"), "fpr", fingerprint)));
          return grant;
        });
    client = options().build();
    seat = client.borrow(ALICE, DAY);
    file = BorrowFile.of(client.leases.settings, "cad");
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  private LicenseClient.Builder options() {
    LicenseClient.Builder options = server.client().leaseDirectory(folder).fingerprint("mine");
    options.wallMillis = () -> (START_SECONDS + 60 * minutes) * 1000;
    return options;
  }

  private static String token(KeyPair signer, Map<String, ?> changes) {
    Map<String, Object> claims =
        new HashMap<>(Map.of("jti", "lease-1", "iss", "http://acme.localhost", "prd", "cad"));
    claims.putAll(Map.of("iat", START_SECONDS, "exp", START_SECONDS + DAY.toSeconds()));
    claims.putAll(Map.of("fpr", "mine", "brw", true, "sub", "alice", "cnt", 1));
    claims.putAll(changes);
    Base64.Encoder base64 = Base64.getUrlEncoder().withoutPadding();
    String text =
        base64.encodeToString("{\"alg\":\"EdDSA\",\"kid\":\"k1\"}".getBytes(UTF_8))
            + "."
            + base64.encodeToString(Json.write(claims).getBytes(UTF_8));
    try {
      Signature signature = Signature.getInstance("Ed25519");
      signature.initSign(signer.getPrivate());
      signature.update(text.getBytes(UTF_8));
      return text + "." + base64.encodeToString(signature.sign());
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  private void plant(String token, KeyPair saved) {
    file.write(
        new BorrowFile.Entry(
            "lease-1",
            null,
            token,
            Map.of("k1", KeySet.encode(saved.getPublic())),
            "",
            "",
            LicenseEnd.NONE));
  }

  private static void assertRejected(LicenseClient client, String cause) {
    String message =
        assertThrows(NotBorrowedException.class, () -> client.borrowed("cad")).getMessage();
    assertTrue(message.contains(cause), message);
  }

  @Test
  void aClockThatIsSetBackGainsNothing() {
    minutes = 12 * 60;
    assertEquals(Duration.ofHours(12), seat.remaining());
    minutes -= 60;
    assertEquals(Duration.ofHours(12), seat.remaining());
    minutes -= 1;
    assertEquals(Duration.ZERO, seat.remaining());
    try (LicenseClient next = options().build()) {
      assertRejected(next, "set back");
    }
    minutes = 24 * 60;
    assertRejected(client, "expired");
    minutes -= 10;
    assertRejected(client, "expired");
  }

  @Test
  void aFileThatWasTamperedWithProvesNothing() throws Exception {
    assertEquals(
        "rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file.path())));
    plant(token(forged, Map.of()), genuine);
    assertRejected(client, "signature");
    Map.of(
            "not that of a borrowed seat", Map.of("brw", false),
            "another product", Map.of("prd", "cam"),
            "or lease", Map.of("jti", "lease-2"),
            "another issuer", Map.of("iss", "http://other.localhost"),
            "clock is behind", Map.of("iat", START_SECONDS + 7200))
        .forEach((cause, changes) -> {
          plant(token(genuine, changes), genuine);
          assertRejected(client, cause);
        });
    Files.writeString(file.path(), "{\"lease_id\":");
    assertTrue(client.checkout(ALICE).borrowedSkipped().orElseThrow().endsWith("is damaged"));
  }

  @Test
  void aLeaseOutlastsAnUnreadableFileButNotAMissingOne() throws Exception {
    Lease lease = client.checkout(ALICE);
    CompletableFuture<LicenseException> lost = new CompletableFuture<>();
    lease.onLost(lost::complete);
    // A link to a folder cannot be read, even by root.
    Path link = Files.createSymbolicLink(folder.resolve("link"), folder);
    Files.move(link, file.path(), StandardCopyOption.ATOMIC_MOVE);
    assertRejected(client, "cannot be read");
    assertThrows(TimeoutException.class, () -> lost.get(2, TimeUnit.SECONDS));
    Files.delete(file.path());
    assertTrue(lost.get().getMessage().contains("none of"));
  }

  @Test
  void theEndOfTheLicenseIsSavedWithTheSeat() throws Exception {
    Lease lease = client.checkout(ALICE);
    assertTrue(lease.isBorrowed());
    assertEquals("2030-03-20T00:00:00Z", lease.licenseEndsAt().orElseThrow().toString());
  }

  @Test
  void anAccountWithoutANameHasALoginName() throws Exception {
    assertEquals("anna", Login.name("CORP\\anna", Map.of("USER", "ben")));
    assertEquals("ben", Login.name("?", Map.of("USER", "ben", "LOGNAME", "cem")));
    assertEquals("cem", Login.name("?", Map.of("USER", "", "LOGNAME", "cem")));
    assertEquals(Files.getAttribute(folder, "unix:uid").toString(), Login.name("?", Map.of()));
  }

  @Test
  void pinnedKeysWinOverTheSavedOne() throws Exception {
    try (LicenseClient pinned =
        options().pinnedKey("k1", KeySet.encode(genuine.getPublic())).build()) {
      assertEquals("lease-1", pinned.borrowed("cad").id());
      plant(token(forged, Map.of()), forged);
      assertRejected(pinned, "signature");
    }
  }

  @Test
  void aSeatOfAnotherFingerprintIsReturnedWhenTheNextIsBorrowed() throws Exception {
    try (LicenseClient updated = options().fingerprint("new").build()) {
      assertRejected(updated, "another fingerprint");
      assertEquals("lease-2", updated.borrow(ALICE, DAY).id());
      seat.returnSeats(); // the handle of the first seat has no say about the second
      assertEquals("lease-2", updated.borrowed("cad").id());
    }
    assertEquals(List.of("lease-1"), server.returned());
  }

  /** Puts the file of the first release in place of today's. */
  private Path plantEarlier(String text) throws Exception {
    file.write(BorrowFile.Entry.NONE);
    byte[] owner = ("java\nacme.localhost\n" + Machine.id() + "\ncad").getBytes(UTF_8);
    String name =
        HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(owner), 0, 16);
    return Files.writeString(
        Files.createDirectory(folder.resolve("borrowed")).resolve(name + ".json"), text);
  }

  @Test
  void theFileOfTheFirstReleaseIsReadUntilTheNextChange() throws Exception {
    String token = token(genuine, Map.of());
    Path earlier =
        plantEarlier(
            """
            {"seen":1900001800,"key":"","token":"%s","request":"","public_key":"%s","lease_id":"lease-1"}
            """
                .formatted(token, KeySet.encode(genuine.getPublic())));
    assertEquals(DAY.minusMinutes(30), client.borrowed("cad").remaining());
    server.answers.put(
        "heartbeat",
        call ->
            Map.of(
                "status",
                200,
                "lease_id",
                "lease-1",
                "expires_at",
                "2030-03-18T17:46:40Z",
                "token",
                token));
    seat.extend(DAY);
    assertFalse(Files.exists(earlier));
    assertEquals(DAY, client.borrowed("cad").remaining());
  }

  @Test
  void aRequestThatTheFirstReleaseLeftOpenIsSettled() throws Exception {
    Path earlier =
        plantEarlier(
            """
            {"seen":0,"key":"%s","token":"","request":"{\\"user\\":\\"alice\\"}","public_key":"","lease_id":""}
            """
                .formatted(server.all("checkout").get(0).key()));
    client.returnBorrowed("cad");
    assertEquals(List.of("lease-1"), server.returned());
    assertFalse(Files.exists(earlier));
  }

  @Test
  void aLeaseOfTheSeatIsLostWhenThatExpires() throws Exception {
    Lease lease = client.checkout(ALICE);
    minutes = 24 * 60;
    FakeServer.await(lease::isLost);
    assertInstanceOf(NotBorrowedException.class, lease.lossCause().orElseThrow());
    assertEquals(2, server.requests.get());
  }

  @Test
  void returningALeaseOfTheSeatByItsIdLeavesTheSeatBorrowed() throws Exception {
    client.returnLease(client.checkout(ALICE).id());
    assertTrue(client.checkout(ALICE).isBorrowed());
    client.close();
    assertThrows(IllegalStateException.class, () -> client.checkout(ALICE));
    assertEquals(2, server.requests.get());
  }

  @Test
  void aSeatThatHasEndedIsBorrowedAnew() throws Exception {
    server.answers.put("heartbeat", call -> FakeServer.refusal(410, "lease_expired"));
    assertEquals("lease-2", client.borrow(ALICE, DAY).id());
    assertEquals(Duration.ZERO, seat.remaining());
  }

  @Test
  void theProofIsGoneBeforeAReturnByIdArrives() throws Exception {
    CompletableFuture<String> token = new CompletableFuture<>();
    server.answers.put(
        "return",
        call -> {
          token.complete(file.read().token());
          return null;
        });
    client.returnLease(seat.id());
    assertEquals("", token.getNow(null));
    assertThrows(NotBorrowedException.class, () -> seat.extend(DAY));
  }

  @Test
  void aSeatThatCannotBeSavedIsNotAskedFor() throws Exception {
    Path noFolder = Files.createFile(folder.resolve("file"));
    try (LicenseClient homeless = options().leaseDirectory(noFolder).build()) {
      assertThrows(ConfigException.class, () -> homeless.borrow(ALICE, DAY));
    }
    assertEquals(2, server.requests.get());
  }

  @Test
  void whatCannotBeBorrowedIsNotAskedFor() {
    assertThrows(ConfigException.class, () -> client.borrow(ALICE.withWait(DAY), DAY));
    assertThrows(
        ConfigException.class, () -> client.borrow(ALICE.withFallbacks(List.of("cam")), DAY));
    assertThrows(ConfigException.class, () -> client.borrow(ALICE, Duration.ofSeconds(59)));
    assertThrows(ConfigException.class, () -> seat.extend(Duration.ofDays(31)));
    assertEquals(2, server.requests.get());
  }
}
