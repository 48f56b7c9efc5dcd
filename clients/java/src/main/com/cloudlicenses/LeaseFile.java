package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A file with the lines {@code +ID} and {@code =KIND} for each lease that was taken, and {@code
 * -ID} for each that has ended. The system frees its lock however the process ends, so the next
 * program knows which leases were left. Errors are ignored: without the file, those leases expire.
 *
 * <p>Used on the loop only, which also matters because an interrupt would close the channel.
 */
final class LeaseFile {
  /** Not ".leases": those are locked with flock, which neither sees nor is seen by Java's fcntl. */
  static final String SUFFIX = ".java-leases";

  /**
   * Part of the names of this process's files. Closing any descriptor of a file drops the process's
   * lock on it, so other clients in this JVM, of whatever class loader, must not even open them.
   */
  private static final String PROCESS =
      "-"
          + ProcessHandle.current().pid()
          + "."
          + ProcessHandle.current().info().startInstant().orElse(Instant.EPOCH).toEpochMilli()
          + SUFFIX;

  /** The least size at which the file is written anew, with the live leases alone. */
  private static final int LONG = 64 << 10;

  private static final int MAX_READ = 64 << 20;

  /** After this long, files about another server, key or machine are cleared away. */
  private static final Duration MEMORY = Duration.ofDays(30);

  /** The file of a program that has ended, now locked by this one. */
  record Leftover(Path path, FileChannel channel, List<String> ids) {
    void release(boolean settled) {
      if (settled) {
        discard(path, channel);
      } else {
        Transport.closeQuietly(channel);
      }
    }
  }

  private final String prefix;
  private final Map<String, String> live = new LinkedHashMap<>(); // each ID with its kind
  private Path directory; // null: keep no file
  private Path path;
  private FileChannel channel; // null while there is no file
  private long rewriteAt;

  LeaseFile(Path directory, String prefix) {
    this.directory = directory;
    this.prefix = prefix;
  }

  void add(String id, String kind) {
    if (directory != null && live.putIfAbsent(id, kind) == null) {
      write(lines(Map.of(id, kind)));
    }
  }

  void remove(String id) {
    if (live.remove(id) == null || channel == null) {
      return;
    }
    if (live.isEmpty()) {
      discard(path, channel);
      channel = null;
    } else {
      write("-" + id + "\n");
    }
  }

  private static String lines(Map<String, String> leases) {
    return leases.entrySet().stream()
        .map(lease -> "+" + lease.getKey() + "\n=" + lease.getValue() + "\n")
        .collect(Collectors.joining());
  }

  private void write(String line) {
    try {
      if (channel == null) {
        create();
      }
      if (channel.position() >= rewriteAt) {
        line = lines(live);
        channel.truncate(0);
        rewriteAt = Math.max(LONG, 2L * line.length());
      }
      Channels.newOutputStream(channel).write(line.getBytes(UTF_8));
    } catch (IOException e) {
      rewriteAt = 0; // the next change writes it all again
    }
  }

  /** The file is locked by the time that others can see it under its name. */
  private void create() throws IOException {
    Files.createDirectories(directory, permissions(directory, "rwx------"));
    String name = UUID.randomUUID() + PROCESS;
    Path fresh = directory.resolve(".new-" + name);
    FileChannel created =
        FileChannel.open(fresh, Set.of(CREATE_NEW, WRITE), permissions(directory, "rw-------"));
    try {
      if (created.tryLock() == null) {
        throw new IOException("cannot lock " + fresh);
      }
      path = Files.move(fresh, directory.resolve(prefix + name), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      discard(fresh, created);
      throw e;
    }
    channel = created;
    rewriteAt = 0;
  }

  static FileAttribute<?>[] permissions(Path directory, String mode) {
    if (!directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      return new FileAttribute<?>[0];
    }
    return new FileAttribute<?>[] {
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
    };
  }

  /** Leaves what is still live to the next client, which may be one of this process. */
  void close() {
    if (channel != null) {
      Transport.closeQuietly(channel);
      try {
        Files.move(path, directory.resolve(prefix + UUID.randomUUID() + SUFFIX));
      } catch (IOException e) {
        // Another process has been quicker, or will find it under its old name.
      }
    }
    channel = null;
    directory = null;
  }

  List<Path> listing() {
    List<Path> found = new ArrayList<>();
    if (directory == null) {
      return found;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      files.forEach(found::add);
    } catch (IOException | DirectoryIteratorException e) {
      // Most likely there is no folder yet.
    }
    return found;
  }

  /** Tells whether it is such a file about the same server, key and machine. */
  boolean isOurs(Path file) {
    String name = file.getFileName().toString();
    return name.startsWith(prefix) && name.endsWith(SUFFIX);
  }

  /** Locks the files of ended programs, and makes those of their lost leases. */
  List<Leftover> claimLeftovers(List<Path> files, LostFiles lost) {
    List<Leftover> found = new ArrayList<>();
    for (Path file : files) {
      String name = file.toString();
      if (name.endsWith(SUFFIX) && !name.endsWith(PROCESS) && Files.isRegularFile(file)) {
        claim(file, lost, found);
      }
    }
    return found;
  }

  private void claim(Path file, LostFiles lost, List<Leftover> found) {
    FileChannel claimed = null;
    try {
      boolean ours = isOurs(file);
      if (!ours
          && Files.getLastModifiedTime(file).toInstant().isAfter(Instant.now().minus(MEMORY))) {
        return;
      }
      claimed = FileChannel.open(file, READ, WRITE);
      if (claimed.tryLock() == null) {
        claimed.close(); // its process lives
      } else if (ours) {
        byte[] text = Channels.newInputStream(claimed).readNBytes(MAX_READ);
        Map<String, String> leases = parse(new String(text, UTF_8));
        leases.forEach(lost::add);
        dropKinds(claimed, leases);
        found.add(new Leftover(file, claimed, List.copyOf(leases.keySet())));
      } else {
        discard(file, claimed);
      }
    } catch (IOException | OverlappingFileLockException e) {
      // If another client of this JVM is at it, this drops its lock. Returning twice does no harm.
      Transport.closeQuietly(claimed);
    }
  }

  /** If the file outlasts this sweep, the next must not offer continued leases again. */
  private static void dropKinds(FileChannel channel, Map<String, String> leases) {
    if (leases.values().stream().allMatch(String::isEmpty)) {
      return;
    }
    try {
      String ids = "+" + String.join("\n+", leases.keySet()) + "\n";
      Channels.newOutputStream(channel.truncate(0)).write(ids.getBytes(UTF_8));
    } catch (IOException e) {
      // This sweep returns them all the same.
    }
  }

  /**
   * Returns the leases that were live, oldest first: each ID with its kind, which may be empty. A
   * line that was cut short is ignored.
   */
  static Map<String, String> parse(String text) {
    Map<String, String> leases = new LinkedHashMap<>();
    String before = "";
    for (String line : text.substring(0, text.lastIndexOf('\n') + 1).split("\n")) {
      if (line.startsWith("+")) {
        leases.put(line.substring(1).strip(), "");
      } else if (line.startsWith("=") && before.startsWith("+")) {
        leases.put(before.substring(1).strip(), line.substring(1).strip());
      } else if (line.startsWith("-")) {
        leases.remove(line.substring(1).strip());
      }
      before = line;
    }
    return leases;
  }

  private static void discard(Path path, FileChannel channel) {
    try (channel) {
      Files.deleteIfExists(path);
    } catch (IOException e) {
      // The next program returns its leases once more, which does no harm.
    }
  }
}
