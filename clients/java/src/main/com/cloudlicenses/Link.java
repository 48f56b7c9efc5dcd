package com.cloudlicenses;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * The connections of one route. HttpClient cannot be told to drop its connections, so a link is
 * replaced as a whole. The {@link Transport}'s lock guards the fields that change.
 */
final class Link {
  /** With more, an address that drops packets would use up a whole attempt. */
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /**
   * A node's name, and the proxy before it or null. Connections go to {@code peer}, the proxy or
   * else the node. That is resolved only if its name has several addresses.
   */
  record Route(InetSocketAddress node, HttpProxy proxy, InetSocketAddress peer) {
    static InetSocketAddress nameOf(URI node) {
      return InetSocketAddress.createUnresolved(node.getHost(), Router.port(node));
    }

    static Route to(URI node, HttpProxy proxy) {
      InetSocketAddress name = nameOf(node);
      return new Route(
          name,
          proxy,
          proxy == null ? name : InetSocketAddress.createUnresolved(proxy.host(), proxy.port()));
    }

    Route via(InetSocketAddress address) {
      return new Route(node, proxy, address);
    }
  }

  final Route route;
  final HttpClient http;
  final Relay relay; // null if HttpClient connects by itself
  long lastReply; // its number among all of the transport's; 0 before the first
  int requests; // under way
  boolean retired;

  /** {@code hostnameBytes} is the machine's name, with a character for each byte of its UTF-8. */
  Link(Route route, Settings settings, String hostnameBytes, Executor workers) throws IOException {
    this.route = route;
    boolean secure = settings.server().getScheme().equals("https");
    boolean asciiHostname = hostnameBytes.equals(settings.hostname());
    HttpClient.Builder options =
        HttpClient.newBuilder()
            .version(
                secure && !asciiHostname ? HttpClient.Version.HTTP_2 : HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER)
            .sslContext(settings.tls())
            .executor(workers);
    boolean elsewhere = !route.peer().equals(Route.nameOf(settings.server()));
    Duration attempt = Duration.ofNanos(settings.attemptTimeoutNanos());
    // With somewhere else to try, connecting has less time. HttpClient would count the handshake.
    boolean strict = settings.homes().size() > 1 || !route.peer().isUnresolved();
    if (route.proxy() != null || (secure ? elsewhere || strict : !asciiHostname)) {
      relay = new Relay(route, hostnameBytes, attempt, workers);
      options.proxy(ProxySelector.of(relay.address()));
    } else {
      relay = null;
      options.proxy(elsewhere ? ProxySelector.of(route.peer()) : HttpClient.Builder.NO_PROXY);
    }
    options.connectTimeout(strict && relay == null ? CONNECT_TIMEOUT : attempt);
    try {
      http = options.build();
    } catch (RuntimeException e) { // out of file descriptors, for one
      Transport.closeQuietly(relay);
      throw new IOException(e);
    }
  }

  /** Tells whether requests share a connection, which outlives one that is canceled. */
  boolean isMultiplexed() {
    return http.version() == HttpClient.Version.HTTP_2;
  }

  void closeIfDone(Loop loop) {
    if (!retired || requests > 0) {
      return;
    }
    Transport.closeQuietly(relay);
    // Before Java 21, an HttpClient lets go of its connections when it is collected.
    if (http instanceof AutoCloseable closeable) {
      loop.onWorker(() -> Transport.closeQuietly(closeable));
    }
  }
}
