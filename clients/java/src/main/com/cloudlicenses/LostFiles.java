package com.cloudlicenses;

import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An empty file for each lost lease, by which a later checkout continues the use that was paid.
 * Errors are ignored: that checkout is an ordinary one then. Used on the loop only.
 */
final class LostFiles {
  private static final String SUFFIX = ".lost";
  private static final Pattern KIND = Pattern.compile("[0-9a-f]{16}-\\d+");
  private static final Pattern ID = Pattern.compile("[\\w-]{1,64}");

  /** The server continues no lease that has ended longer ago. */
  private static final Duration MEMORY = Duration.ofHours(24);

  private record Lost(String id, String kind, Path path, Instant since) {}

  /** The lock on a lost lease's file: one checkout alone may continue it. */
  final class Claim {
    private final Lost lost;

    /**
     * Closing any descriptor of a file drops the process's lock on it, so other clients in this JVM
     * must not even open it. Only a system property tells those of every class loader.
     */
    private final String property;

    private FileChannel channel;
    private boolean held;

    private Claim(Lost lost) {
      this.lost = lost;
      property = "com.cloudlicenses.claimed." + lost.path.getFileName();
    }

    String leaseId() {
      return lost.id;
    }

    private boolean take() {
      held = System.getProperties().putIfAbsent(property, "") == null;
      if (!held) {
        return false;
      }
      try {
        channel = FileChannel.open(lost.path, WRITE);
        if (channel.tryLock() != null && Files.exists(lost.path)) {
          return true;
        }
      } catch (IOException | OverlappingFileLockException e) {
        // It is gone, or of no use now.
      }
      release();
      if (Files.notExists(lost.path)) {
        peers(lost).remove(lost.id);
      }
      return false;
    }

    /** Leaves the file to the next checkout. Further calls do nothing. */
    void release() {
      if (held) {
        held = false;
        Transport.closeQuietly(channel);
        System.getProperties().remove(property);
      }
    }

    /** Deletes the file, also if the grant has come after the release. */
    void continued() {
      peers(lost).remove(lost.id);
      try {
        Files.deleteIfExists(lost.path);
      } catch (IOException e) {
        // Whoever claims it next gets an ordinary checkout.
      }
      release();
    }
  }

  private final Path directory; // null: keep no files
  private final String prefix;
  private final Pattern names;
  private final Map<String, Map<String, Lost>> known = new HashMap<>(); // by tag and ID

  LostFiles(Path directory, String prefix) {
    this.directory = directory;
    // Other clients would not see Java's locks, so they must take these for another prefix's files.
    this.prefix = prefix + "java-";
    names = Pattern.compile(this.prefix + "(" + KIND + ")-(" + ID + ")" + Pattern.quote(SUFFIX));
  }

  /** Returns a checkout's TAG-COUNT. It continues only leases with its tag. */
  static String kind(CheckoutRequest request) {
    return Machine.digest(request.productId() + "\n" + request.user(), 8) + "-" + request.count();
  }

  private static String tag(String kind) {
    return kind.substring(0, kind.indexOf('-'));
  }

  void add(String id, String kind) {
    if (directory == null || !ID.matcher(id).matches() || !KIND.matcher(kind).matches()) {
      return;
    }
    Path path = directory.resolve(prefix + kind + "-" + id + SUFFIX);
    try {
      Files.createFile(path, LeaseFile.permissions(directory, "rw-------"));
    } catch (FileAlreadyExistsException e) {
      // It serves as well.
    } catch (IOException e) {
      return;
    }
    know(new Lost(id, kind, path, Instant.now()));
  }

  /** Notes the files of this prefix in a listing of the folder, and deletes all old ones. */
  void learn(List<Path> files) {
    for (Path file : files) {
      if (file.toString().endsWith(SUFFIX)) {
        try {
          learn(file, Files.getLastModifiedTime(file).toInstant());
        } catch (IOException e) {
          // Another process has been quicker.
        }
      }
    }
  }

  private void learn(Path file, Instant since) throws IOException {
    Matcher name = names.matcher(file.getFileName().toString());
    if (since.isBefore(Instant.now().minus(MEMORY))) {
      Files.delete(file);
    } else if (name.matches()) {
      know(new Lost(name.group(2), name.group(1), file, since));
    }
  }

  private void know(Lost lost) {
    peers(lost).put(lost.id, lost);
  }

  private Map<String, Lost> peers(Lost lost) {
    return known.computeIfAbsent(tag(lost.kind), tag -> new HashMap<>());
  }

  /** Locks the file of the lease that a key names. Returns null if there is none. */
  Claim claimNamed(String kind, String key) {
    String id = key.startsWith("replaces:") ? key.split(":", 3)[1] : "";
    Lost lost = known.getOrDefault(tag(kind), Map.of()).get(id);
    Claim claim = lost == null ? null : new Claim(lost);
    return claim != null && claim.take() ? claim : null;
  }

  /** Locks the file that fits a checkout best. Returns null if there is none. */
  Claim claim(String kind) {
    List<Lost> best = new ArrayList<>(known.getOrDefault(tag(kind), Map.of()).values());
    best.sort(
        Comparator.comparing((Lost lost) -> lost.kind.equals(kind))
            .thenComparing(lost -> lost.since)
            .reversed());
    for (Lost lost : best) {
      Claim claim = new Claim(lost);
      if (claim.take()) {
        return claim;
      }
    }
    return null;
  }
}
