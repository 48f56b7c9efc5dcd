package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LostFilesTest {
  private static final CheckoutRequest ALICE = CheckoutRequest.forUser("alice").orProduct("cad");
  private static final String ONE = LostFiles.kind(ALICE);

  @TempDir Path directory;

  /** Another process: prints whether it could claim a file, and ends with the claim. */
  public static void main(String[] args) {
    System.out.print(otherClient(Path.of(args[0])).claim(ONE) != null);
  }

  private static List<Path> files(Path directory) {
    return new LeaseFile(directory, "p-").listing();
  }

  private static LostFiles otherClient(Path directory) {
    LostFiles files = new LostFiles(directory, "p-");
    files.learn(files(directory));
    return files;
  }

  private String otherProcess() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classes = System.getProperty("java.class.path");
    Process other =
        new ProcessBuilder(java, "-cp", classes, getClass().getName(), directory.toString())
            .start();
    other.waitFor();
    return new String(other.getInputStream().readAllBytes(), UTF_8);
  }

  private Path file(String name, int hoursOld) throws IOException {
    FileTime time = FileTime.from(Instant.now().minus(Duration.ofHours(hoursOld)));
    return Files.setLastModifiedTime(Files.createFile(directory.resolve(name + ".lost")), time);
  }

  @Test
  void theKindIsThatOfTheOtherLibraries() {
    CheckoutRequest request = CheckoutRequest.forUser("Zoë").withProductId("cad").withCount(2);
    assertEquals("9e3f5d04fc61ab4c-2", LostFiles.kind(request));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLapsedLeaseIsReturnedAsCrashedAndContinued(boolean byId) {
    try (FakeServer server = new FakeServer()) {
      VirtualLoop loop = new VirtualLoop(new AtomicLong());
      Leases leases =
          new Leases(Settings.of(server.client().leaseFile(true).leaseDirectory(directory)), loop);
      CompletableFuture<Lease> result = new CompletableFuture<>();
      leases.checkout(ALICE, place -> {}, result);
      loop.run(0);
      Lease lease = result.getNow(null);
      loop.online = false;
      loop.run(330);
      assertInstanceOf(LapsedException.class, lease.lossCause().orElseThrow());
      loop.online = true;
      if (byId) {
        leases.giveBack(lease.id());
      } else {
        lease.close();
      }
      loop.run(1);
      assertEquals(true, server.all("return").get(0).body().get("crashed"));
      leases.checkout(ALICE, place -> {}, new CompletableFuture<>());
      loop.run(1);
      assertEquals("replaces:lease-1:0:", server.all("checkout").get(1).key().substring(0, 19));
      leases.close();
      loop.run(4);
      assertEquals(List.of(), files(directory));
    }
  }

  @Test
  void aRetryUnderTheKeyOfAFailureUsesUpTheFile() {
    try (FakeServer server = new FakeServer()) {
      VirtualLoop loop = new VirtualLoop(new AtomicLong());
      Leases leases =
          new Leases(Settings.of(server.client().leaseFile(true).leaseDirectory(directory)), loop);
      List.of("a", "b").forEach(id -> leases.lostFiles.add(id, ONE));
      List<String> keys = List.of("job-1", "replaces:a:0:first");
      for (String key : keys) {
        leases.checkout(ALICE.withIdempotencyKey(key), place -> {}, new CompletableFuture<>());
        loop.run(1);
      }
      leases.close();
      loop.run(4);
      assertEquals(keys, server.all("checkout").stream().map(seen -> seen.key()).toList());
      assertEquals(
          List.of(true),
          files(directory).stream().map(file -> file.toString().endsWith("-b.lost")).toList());
    }
  }

  @Test
  void theCountComesFirstAndThenTheNewest() throws Exception {
    file("p-java-" + LostFiles.kind(ALICE.withCount(2)) + "-two", 0);
    file("p-java-" + ONE + "-new", 1);
    file("p-java-" + ONE + "-old", 2);
    LostFiles files = otherClient(directory);
    List<LostFiles.Claim> claims = List.of(files.claim(ONE), files.claim(ONE), files.claim(ONE));
    assertNull(files.claim(ONE));
    claims.forEach(LostFiles.Claim::continued);
    assertEquals(
        List.of("new", "old", "two"), claims.stream().map(LostFiles.Claim::leaseId).toList());
    assertEquals(List.of(), files(directory));
  }

  @Test
  void aSecondClientInTheJvmNeitherGetsNorDropsAClaim() throws Exception {
    LostFiles first = otherClient(directory);
    first.add("lease-1", ONE);
    LostFiles.Claim claim = first.claim(ONE);
    LostFiles second = otherClient(directory);
    second.add("lease-1", ONE);
    assertNull(second.claim(ONE));
    assertEquals("false", otherProcess());
    claim.release();
    assertEquals("true", otherProcess());
    second.claim(ONE).continued();
    assertNull(first.claim(ONE));
  }

  @Test
  void oddNamesMakeNoFileAndOfOtherLibrariesOnlyOldOnesAreDeleted() throws Exception {
    List.of("a.b", "a".repeat(65), "").forEach(id -> otherClient(directory).add(id, ONE));
    otherClient(directory).add("a", "x-1");
    Set<Path> kept =
        Set.of(
            file("p-" + ONE + "-a", 0),
            file("p-nodejs-" + ONE + "-a", 0),
            file("q-java-" + ONE + "-a", 23));
    file("q-old", 25);
    assertNull(otherClient(directory).claim(ONE));
    assertEquals(kept, Set.copyOf(files(directory)));
  }
}
