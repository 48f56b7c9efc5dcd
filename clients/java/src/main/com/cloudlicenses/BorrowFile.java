package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The file of a product's borrowed seats, which may not exist: {@code borrowed/<hash of host,
 * machine and product>.json} in the lease directory. Neither the API key nor the fingerprint is
 * part of the name, so a seat is still found when they have changed. Machines may share a home
 * folder, and clients in other languages lock in other ways.
 */
record BorrowFile(Path path) {
  /** A literal, so that it is one object for all class loaders: file locks are the process's. */
  private static final Object THREADS = "com.cloudlicenses.BorrowFile";

  /** Some systems run a program to tell it, so it is asked for once, and only if needed. */
  private static final class ThisMachine {
    static final String ID = Machine.id();
  }

  /**
   * What the file holds. {@code seenSeconds} is the latest time that was seen. Without a token, it
   * proves nothing, and only names a lease that is yet to be returned, or the body and idempotency
   * key of a checkout that is yet to be answered.
   */
  record Entry(
      String leaseId,
      String token,
      String publicKey,
      long seenSeconds,
      String request,
      String key) {
    static final Entry NONE = voided("");

    Entry(String leaseId, String token, String publicKey, long seenSeconds) {
      this(leaseId, token, publicKey, seenSeconds, "", "");
    }

    static Entry asking(String request) {
      return new Entry("", "", "", 0, request, UUID.randomUUID().toString());
    }

    static Entry voided(String leaseId) {
      return new Entry(leaseId, "", "", 0);
    }

    boolean isOf(String id) {
      return !leaseId.isEmpty() && leaseId.equals(id);
    }
  }

  static BorrowFile of(Settings settings, String productId) {
    if (settings.borrowDirectory() == null) {
      throw new ConfigException("there is no folder for borrowed seats: set leaseDirectory");
    }
    String host = settings.server().getHost().toLowerCase(Locale.ROOT);
    String owner = String.join("\n", "java", host, ThisMachine.ID, productId);
    String name = HexFormat.of().formatHex(Machine.sha256().digest(owner.getBytes(UTF_8)), 0, 16);
    return new BorrowFile(settings.borrowDirectory().resolve(name + ".json"));
  }

  /** Takes the proof from a lease that is about to be returned by its ID, if it is borrowed. */
  static void voidLease(Settings settings, String leaseId) {
    if (settings.borrowDirectory() == null) {
      return;
    }
    try (DirectoryStream<Path> paths =
        Files.newDirectoryStream(settings.borrowDirectory(), "*.json")) {
      for (Path path : paths) {
        BorrowFile file = new BorrowFile(path);
        if (file.read().isOf(leaseId)) {
          file.replace(old -> old.isOf(leaseId), Entry.voided(leaseId));
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      // Most likely nothing was ever borrowed.
    }
  }

  /** Returns {@link Entry#NONE} if the file is missing or unreadable. */
  Entry read() {
    try {
      Json json = Json.parse(Files.readAllBytes(path));
      long seen = (long) Math.max(0, json.number("seen"));
      return json.text("lease_id").isEmpty() && json.text("request").isEmpty()
          ? Entry.NONE
          : new Entry(
              json.text("lease_id"),
              json.text("token"),
              json.text("public_key"),
              seen,
              json.text("request"),
              json.text("key"));
    } catch (IOException e) {
      return Entry.NONE;
    }
  }

  /**
   * Replaces the entry if it fits, so that no token comes back that another thread or process has
   * just given up. {@link Entry#NONE} deletes the file.
   *
   * @return the old entry, or null if it did not fit
   */
  Entry replace(Predicate<Entry> fits, Entry entry) {
    Path directory = path.getParent();
    synchronized (THREADS) {
      try {
        Files.createDirectories(directory, LeaseFile.permissions(directory, "rwx------"));
        try (FileChannel lock = open(directory.resolve(".lock"), CREATE)) {
          lock.lock();
          Entry old = read();
          if (!fits.test(old)) {
            return null;
          }
          write(entry);
          return old;
        }
      } catch (IOException e) {
        throw new ConfigException(path + " cannot be written: " + e, e);
      }
    }
  }

  private void write(Entry entry) throws IOException {
    if (entry == Entry.NONE) {
      Files.deleteIfExists(path);
      return;
    }
    String text =
        Json.write(
            Map.of(
                "lease_id",
                entry.leaseId(),
                "token",
                entry.token(),
                "public_key",
                entry.publicKey(),
                "seen",
                entry.seenSeconds(),
                "request",
                entry.request(),
                "key",
                entry.key()));
    Path fresh = path.resolveSibling(".new-" + UUID.randomUUID());
    try {
      try (FileChannel channel = open(fresh, CREATE_NEW)) {
        Channels.newOutputStream(channel).write(text.getBytes(UTF_8));
        channel.force(true);
      }
      Files.move(fresh, path, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(fresh);
    }
    try (FileChannel directory = FileChannel.open(path.getParent(), READ)) {
      directory.force(true);
    } catch (IOException e) {
      // Not every system can; the new name is then as durable as it makes it.
    }
  }

  private static FileChannel open(Path file, OpenOption how) throws IOException {
    return FileChannel.open(file, Set.of(how, WRITE), LeaseFile.permissions(file, "rw-------"));
  }
}
