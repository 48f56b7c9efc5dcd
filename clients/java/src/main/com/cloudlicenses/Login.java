package com.cloudlicenses;

import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the name under which the command checks out for this process's user.
 *
 * <p>The command takes a name's bytes for UTF-8. The JVM decodes them by the locale, which without
 * LANG knows only ASCII. So any other name is read again from the system's files.
 */
final class Login {
  private Login() {}

  /** The JVM calls an account without a name "?". */
  static String name(String account, Map<String, String> environment) {
    String[] names = {
      account.equals("?") ? "" : reread(account, Login::accountName),
      variable(environment, "USER"),
      variable(environment, "LOGNAME")
    };
    for (String name : names) {
      if (isWhole(name)) {
        return name.substring(name.lastIndexOf('\\') + 1);
      }
    }
    String id = userId();
    return id.isEmpty() ? Machine.run("/usr/bin/id", "-u").strip() : id;
  }

  private static String accountName() {
    return find("/etc/passwd", "(?m)^([^:#+\\n][^:\\n]*):[^:\\n]*:" + userId() + ":");
  }

  private static String userId() {
    return find("/proc/self/status", "(?m)^Uid:\\s+(\\d+)");
  }

  private static String variable(Map<String, String> environment, String name) {
    return reread(
        environment.getOrDefault(name, ""),
        () -> find("/proc/self/environ", "(?:^|\\x00)" + name + "=([^\\x00]*)"));
  }

  private static String reread(String decoded, Supplier<String> source) {
    if (!Machine.LINUX || decoded.chars().allMatch(c -> c < 0x80 && c != '?')) {
      return decoded;
    }
    String name = source.get();
    return isWhole(name) ? name : decoded;
  }

  /** A byte that could not be decoded has become one of these two. */
  private static boolean isWhole(String name) {
    return !name.isEmpty() && name.chars().noneMatch(c -> c == '?' || c == 0xfffd);
  }

  private static String find(String file, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(String.valueOf(Machine.read(file)));
    return found.find() ? found.group(1) : "";
  }
}
