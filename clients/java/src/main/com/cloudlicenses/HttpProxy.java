package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A company's proxy. {@code source} is the setting that names it, and {@code login} the value of
 * Proxy-Authorization, or null.
 */
record HttpProxy(String host, int port, String login, String source) {
  private static final Pattern URL =
      Pattern.compile(
          "(?i)(?:http://)?+(?:(.*)@)?" + "([\\w.-]+|\\[[0-9a-f:.]+\\])(?::(\\d{1,5}))?/?");
  private static final Pattern OTHER_SCHEME = Pattern.compile("(?i)(?!http://)[a-z0-9]+://");
  private static final Pattern ESCAPE = Pattern.compile("%(\\p{XDigit}{2})");

  /** The proxy has refused a request, or with a status of 0 has not answered. */
  static final class Failure extends IOException {
    private static final long serialVersionUID = 1L;

    private final int status;

    private Failure(String message, int status, Throwable cause) {
      super(message, cause);
      this.status = status;
    }
  }

  /**
   * Returns null for a scheme other than http: such a proxy is meant for other programs. Never
   * prints the value: it may have a password.
   */
  static HttpProxy parse(String source, String value) {
    if (OTHER_SCHEME.matcher(value.strip()).lookingAt()) {
      return null;
    }
    Matcher url = URL.matcher(value.strip());
    int port = !url.matches() ? 0 : url.group(3) == null ? 80 : Integer.parseInt(url.group(3));
    if (port < 1 || port > 0xffff) {
      throw new ConfigException(
          source
              + " names no HTTP proxy: want http://[USER:PASSWORD@]HOST:PORT, or put the license"
              + " server's name into NO_PROXY");
    }
    return new HttpProxy(
        url.group(2), port, url.group(1) == null ? null : basic(url.group(1)), source);
  }

  /** URLDecoder would turn a plus into a space. */
  private static String basic(String userInfo) {
    String login = userInfo.contains(":") ? userInfo : userInfo + ":";
    String bytes =
        ESCAPE
            .matcher(new String(login.getBytes(UTF_8), ISO_8859_1))
            .replaceAll(escape ->
                Matcher.quoteReplacement(
                    Character.toString(Integer.parseInt(escape.group(1), 16))));
    return "Basic " + Base64.getEncoder().encodeToString(bytes.getBytes(ISO_8859_1));
  }

  /** Returns the header with the login and its line's end, or nothing. */
  String loginLine() {
    return login == null ? "" : "Proxy-Authorization: " + login + "\r\n";
  }

  Failure unreachable(IOException cause) {
    return new Failure(this + " of " + source + " cannot be reached: " + cause, 0, cause);
  }

  Failure refusal(int status) {
    String what;
    if (status != 407) {
      what = " did not connect to the license server (HTTP " + status + ")";
    } else if (login != null) {
      what = " refused the login (HTTP 407): check the user name and password in " + source;
    } else {
      what =
          " wants a login (HTTP 407), and there is none in "
              + source
              + ": name the proxy as http://USER:PASSWORD@HOST:PORT in HTTPS_PROXY, or in"
              + " HTTP_PROXY for a server without TLS";
    }
    return new Failure(this + what, status, null);
  }

  /** Tells whether an attempt or a call failed at a proxy that would refuse it again. */
  static boolean refusesForGood(Exception failure) {
    int status = status(failure);
    return status >= 300 && status < 500 && status != 408 && status != 429;
  }

  /** Repeating a wrong password can lock the user's account. */
  static boolean refusesLogin(Exception failure) {
    return status(failure) == 407;
  }

  private static int status(Exception failure) {
    Throwable attempt = failure instanceof UnfinishedException ? failure.getCause() : failure;
    return attempt instanceof Failure refusal ? refusal.status : 0;
  }

  /** The record's own would print the login. */
  @Override
  public String toString() {
    return "the proxy " + host + ":" + port;
  }
}
