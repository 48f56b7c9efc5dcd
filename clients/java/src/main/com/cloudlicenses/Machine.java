package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What a client says about the machine and the application that it runs in. */
final class Machine {
  private static final String SYSTEM = System.getProperty("os.name", "");

  private Machine() {}

  static String hostname() {
    String name = SYSTEM.startsWith("Linux") ? read("/proc/sys/kernel/hostname") : null;
    try {
      return (name != null ? name : InetAddress.getLocalHost().getHostName())
          .replaceAll("\\p{Cc}", "");
    } catch (IOException e) {
      return ""; // the server decides by the other facts that it has
    }
  }

  /** Returns null if the user has no cache folder. */
  static Path leaseDirectory(Map<String, String> environment) {
    String home = environment.getOrDefault("HOME", System.getProperty("user.home", ""));
    Path cache;
    if (SYSTEM.startsWith("Windows")) {
      cache = Path.of(environment.getOrDefault("LOCALAPPDATA", ""));
    } else if (SYSTEM.startsWith("Mac")) {
      cache = Path.of(home, "Library", "Caches");
    } else {
      String chosen = environment.getOrDefault("XDG_CACHE_HOME", "");
      cache = chosen.isEmpty() ? Path.of(home, ".cache") : Path.of(chosen);
    }
    return cache.isAbsolute() ? cache.resolve("cloudlicenses").resolve("leases") : null;
  }

  static String id() {
    if (SYSTEM.startsWith("Windows")) {
      String reg =
          System.getenv().getOrDefault("SystemRoot", "C:\\Windows") + "\\System32\\reg.exe";
      return find(
          "REG_SZ\\s+(\\S+)",
          reg,
          "query",
          "HKLM\\SOFTWARE\\Microsoft\\Cryptography",
          "/v",
          "MachineGuid",
          "/reg:64");
    }
    if (SYSTEM.startsWith("Mac")) {
      return find(
          "\"IOPlatformUUID\" = \"([^\"]+)",
          "/usr/sbin/ioreg",
          "-rd1",
          "-c",
          "IOPlatformExpertDevice");
    }
    for (String file : List.of("/etc/machine-id", "/var/lib/dbus/machine-id")) {
      String id = read(file);
      if (id != null) {
        return id;
      }
    }
    return "";
  }

  private static String read(String file) {
    try (InputStream in = new FileInputStream(file)) {
      return new String(in.readAllBytes(), UTF_8).strip();
    } catch (IOException e) {
      return null;
    }
  }

  private static String find(String pattern, String... command) {
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      process.onExit().orTimeout(5, TimeUnit.SECONDS).exceptionally(e -> process.destroyForcibly());
      try (InputStream in = process.getInputStream()) {
        Matcher found = Pattern.compile(pattern).matcher(new String(in.readAllBytes(), UTF_8));
        return found.find() ? found.group(1) : "";
      }
    } catch (IOException e) {
      return "";
    }
  }

  /**
   * Returns the main jar, class file or source file. Where there is none, as in a JVM that is
   * embedded or was linked with its application, it is the executable; failing that, null.
   */
  static Path application() {
    String command = System.getProperty("sun.java.command", "");
    String classPath = System.getProperty("java.class.path", "");
    String[] candidates = {
      System.getProperty("jdk.launcher.sourcefile"),
      // With -jar, the class path is that jar, whose name may have spaces.
      (command + " ").startsWith(classPath + " ") ? classPath : null,
      fileOfClass(command.split(" ", 2)[0].replaceFirst("^.*/", "")),
      ProcessHandle.current().info().command().orElse(null)
    };
    for (String candidate : candidates) {
      if (candidate != null && new File(candidate).isFile()) {
        return Path.of(candidate);
      }
    }
    return null;
  }

  private static String fileOfClass(String name) {
    try {
      URL url = ClassLoader.getSystemResource(name.replace('.', '/') + ".class");
      if (url != null && url.openConnection() instanceof JarURLConnection jar) {
        url = jar.getJarFileURL();
      }
      return url != null && url.getProtocol().equals("file")
          ? Path.of(url.toURI()).toString()
          : null;
    } catch (IOException | URISyntaxException | IllegalArgumentException e) {
      return null;
    }
  }

  static byte[] hash(Path file) throws IOException {
    try (DigestInputStream in = new DigestInputStream(Files.newInputStream(file), sha256())) {
      in.transferTo(OutputStream.nullOutputStream());
      return in.getMessageDigest().digest();
    }
  }

  /** Each part is prefixed with its length, so that no two ways to split the same bytes collide. */
  static String fingerprint(byte[] content, String path, String machineId, String libVersion) {
    MessageDigest all = sha256();
    for (byte[] part :
        List.of(
            content, path.getBytes(UTF_8), machineId.getBytes(UTF_8), libVersion.getBytes(UTF_8))) {
      all.update((part.length + ":").getBytes(UTF_8));
      all.update(part);
    }
    return "sha256:" + HexFormat.of().formatHex(all.digest());
  }

  static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }
}
