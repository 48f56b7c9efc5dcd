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
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What a client says about the machine and the application that it runs in. */
final class Machine {
  // Hashed in place of the version of a vendor's library. It never changes, because customers have
  // allowed the fingerprints made with it.
  private static final String NO_VENDOR_VERSION = "0.1.0";

  private static final String SYSTEM = System.getProperty("os.name", "");
  static final boolean WINDOWS = SYSTEM.startsWith("Windows");
  static final boolean LINUX = SYSTEM.startsWith("Linux");
  static final boolean MAC = SYSTEM.startsWith("Mac");

  /** Some systems run a program to tell it, so it is asked for once. */
  private static final class Id {
    static final String VALUE = readId();
  }

  private Machine() {}

  static String hostname() {
    String name = LINUX ? read("/proc/sys/kernel/hostname") : null;
    try {
      return (name != null ? name : InetAddress.getLocalHost().getHostName())
          .replaceAll("\\p{Cc}", "");
    } catch (IOException e) {
      return ""; // the server decides by the other facts that it has
    }
  }

  /** On Windows the case of a name does not matter, but in the JDK's map it does. */
  static Map<String, String> environment() {
    if (!WINDOWS) {
      return System.getenv();
    }
    Map<String, String> environment = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    environment.putAll(System.getenv());
    return environment;
  }

  /** Returns the value of X-Machine-Id, which all client libraries make alike. */
  static String header() {
    String id = MAC ? id().toUpperCase(Locale.ROOT) : id();
    return "sha256:"
        + digest(
            "cloudlicenses machine\n" + (id.isEmpty() ? hostname().toLowerCase(Locale.ROOT) : id),
            32);
  }

  /** Returns an empty string if the machine has none. */
  static String id() {
    return Id.VALUE;
  }

  private static String readId() {
    if (WINDOWS) {
      return registry("HKLM\\SOFTWARE\\Microsoft\\Cryptography").getOrDefault("MachineGuid", "");
    }
    if (MAC) {
      Matcher found =
          Pattern.compile("\"IOPlatformUUID\" = \"([^\"]+)")
              .matcher(run("/usr/sbin/ioreg", "-rd1", "-c", "IOPlatformExpertDevice"));
      return found.find() ? found.group(1) : "";
    }
    for (String file : List.of("/etc/machine-id", "/var/lib/dbus/machine-id")) {
      String id = read(file);
      if (id != null) {
        return id;
      }
    }
    return "";
  }

  static String read(String file) {
    try (InputStream in = new FileInputStream(file)) {
      return new String(in.readAllBytes(), UTF_8).strip();
    } catch (IOException e) {
      return null;
    }
  }

  /** Returns the values of a key as reg.exe prints them. The JDK has no access of its own. */
  static Map<String, String> registry(String key) {
    String reg = environment().getOrDefault("SystemRoot", "C:\\Windows") + "\\System32\\reg.exe";
    Matcher line =
        Pattern.compile("(?m)^\\h+(\\S+)\\h+REG_\\w+(.*)$")
            .matcher(run(reg, "query", key, "/reg:64"));
    Map<String, String> values = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    while (line.find()) {
      values.put(line.group(1), line.group(2).strip());
    }
    return values;
  }

  static String run(String... command) {
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      process.onExit().orTimeout(5, TimeUnit.SECONDS).exceptionally(e -> process.destroyForcibly());
      try (InputStream in = process.getInputStream()) {
        return new String(in.readAllBytes(), UTF_8);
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
    String version = libVersion == null ? NO_VENDOR_VERSION : libVersion;
    MessageDigest all = sha256();
    for (byte[] part :
        List.of(
            content, path.getBytes(UTF_8), machineId.getBytes(UTF_8), version.getBytes(UTF_8))) {
      all.update((part.length + ":").getBytes(UTF_8));
      all.update(part);
    }
    return "sha256:" + HexFormat.of().formatHex(all.digest());
  }

  /** Returns the first bytes of a text's SHA-256, in hexadecimal digits. */
  static String digest(String text, int bytes) {
    return HexFormat.of().formatHex(sha256().digest(text.getBytes(UTF_8)), 0, bytes);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }
}
