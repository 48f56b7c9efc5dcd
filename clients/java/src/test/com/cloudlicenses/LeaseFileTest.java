package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaseFileTest {
  @TempDir Path directory;

  /** Another process: prints how many files it could claim. */
  public static void main(String[] args) {
    System.out.print(leftovers(Path.of(args[0])).size());
  }

  private static List<LeaseFile.Leftover> leftovers(Path directory) {
    LeaseFile file = new LeaseFile(directory, "p-");
    return file.claimLeftovers(file.listing(), new LostFiles(null, "p-"));
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }

  @Test
  void aSecondClientInTheJvmDoesNotDropTheLock() throws Exception {
    LeaseFile first = new LeaseFile(directory, "p-");
    first.add("lease-1", "a-1");
    assertEquals(List.of(), leftovers(directory));
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                directory.toString())
            .start();
    assertEquals("0", new String(other.getInputStream().readAllBytes(), UTF_8));
    first.remove("lease-1");
    assertEquals(List.of(), files());
  }

  @Test
  void whatAClosedClientLeavesIsFoundInTheSameJvm() throws Exception {
    LeaseFile file = new LeaseFile(directory, "p-");
    file.add("first", "a-1");
    for (int i = 0; i < 10_000; i++) {
      file.add("lease-" + i, "b-1");
      file.remove("lease-" + i);
    }
    file.add("last", "c-2");
    file.close();
    assertTrue(Files.size(files().get(0)) < 70_000);
    assertEquals(
        Map.of("first", "a-1", "last", "c-2"), LeaseFile.parse(Files.readString(files().get(0))));
    LeaseFile.Leftover left = leftovers(directory).get(0);
    assertEquals(List.of("first", "last"), left.ids());
    left.release(true);
    assertEquals(List.of(), files());
  }

  @Test
  void filesOfOthersAreLeftAloneUntilTheyAreOld() throws Exception {
    Path ofGo = Files.writeString(directory.resolve("p-1.leases"), "+a\n");
    Path recent = Files.writeString(directory.resolve("q-1" + LeaseFile.SUFFIX), "+a\n");
    Path old = Files.writeString(directory.resolve("q-2" + LeaseFile.SUFFIX), "+a\n");
    Files.setLastModifiedTime(old, FileTime.from(Instant.now().minus(Duration.ofDays(31))));
    assertEquals(List.of(), leftovers(directory));
    assertEquals(Set.of(ofGo, recent), Set.copyOf(files()));
  }

  @Test
  void aLineThatWasCutShortNamesNoLease() {
    assertEquals(Map.of("lease-2", ""), LeaseFile.parse("+lease-1\n+lease-2\n-lease-1\n+lease-3"));
  }

  @Test
  void aFolderThatCannotBeMadeCostsNoSeat() throws Exception {
    Path blocked = Files.writeString(directory.resolve("file"), "");
    try (FakeServer server = new FakeServer();
        LicenseClient client = server.client().leaseFile(true).leaseDirectory(blocked).build()) {
      client.checkout("alice").returnSeats();
      assertEquals(List.of("lease-1"), server.returned());
    }
  }
}
