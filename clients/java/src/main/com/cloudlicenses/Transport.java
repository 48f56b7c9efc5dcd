package com.cloudlicenses;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLException;

/**
 * Sends requests to any node under the tenant's name.
 *
 * <p>HttpClient takes Host, SNI and the name to verify from the URL, and overriding Host needs a
 * property that affects the whole JVM. So the URL is always the tenant's, and another node is made
 * the proxy: directly without TLS, since servers must accept a target in absolute form (RFC 9112,
 * 3.2.2), and through a {@link Relay} with TLS.
 *
 * <p>Over HTTP/1.1, HttpClient turns every header byte beyond ASCII into a question mark. A machine
 * with such a name uses HTTP/2 with TLS, and the relay without.
 *
 * <p>A company's proxy is behind the relay, too. HttpClient would need a property of the whole JVM
 * to log in for a tunnel, repeats a password that was refused, and hides the status of a refusal.
 */
final class Transport {
  /** With more, an address that drops packets would use up a whole attempt. */
  static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  private static final int MAX_LINKS = 16;

  /** A node's address, and the proxy before it or null. */
  private record Route(InetSocketAddress address, HttpProxy proxy) {}

  /** What serves one route. The relay may be null. */
  private record Link(HttpClient http, Relay relay) {}

  private final Settings settings;
  private final Executor workers;
  private final boolean secure;
  private final boolean asciiHostname;
  private final String hostnameBytes;
  private final Map<Route, Link> links = new LinkedHashMap<>(16, 0.75f, true);
  private boolean closed;

  Transport(Settings settings, Executor workers) {
    this.settings = settings;
    this.workers = workers;
    secure = settings.server().getScheme().equals("https");
    hostnameBytes =
        new String(
            settings.hostname().getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    asciiHostname = hostnameBytes.equals(settings.hostname());
  }

  /** Loads HttpClient, which is slow enough on a cold JVM to eat into the first attempt. */
  void prepare() {
    try {
      link(route(settings.server()));
    } catch (IOException e) {
      // The first call tries again, and reports it.
    }
  }

  /**
   * Blocks until the whole reply is there or the thread is interrupted. That is the only time
   * limit, because HttpRequest.timeout does not cover the body. sendAsync is no alternative: it
   * completes on the common pool, where a busy application would hold up the heartbeats.
   */
  HttpResponse<byte[]> send(Exchange exchange) throws IOException, InterruptedException {
    Route route = route(exchange.node);
    exchange.proxy = route.proxy();
    try {
      return send(exchange, route);
    } catch (ConnectException e) {
      if (!Router.isLoopbackName(exchange.node.getHost())) {
        throw e;
      }
      return send(
          exchange,
          new Route(InetSocketAddress.createUnresolved("::1", Router.port(exchange.node)), null));
    }
  }

  private HttpResponse<byte[]> send(Exchange exchange, Route route)
      throws IOException, InterruptedException {
    Link link = link(route);
    Relay relay = link.relay();
    HttpResponse<byte[]> reply;
    try {
      reply = link.http().send(request(exchange, relay), info -> new Exchange.BoundedBody());
    } catch (IOException e) {
      IOException beyond = relay == null ? null : relay.failure();
      throw beyond != null && secure ? beyond : e;
    } catch (InterruptedException e) {
      if (link.http().version() == HttpClient.Version.HTTP_2) {
        retire(route, link); // or every further attempt would use the same silent connection
      }
      throw e;
    } finally {
      if (relay != null) {
        relay.forget(exchange);
      }
    }
    if (relay != null && reply.headers().allValues(Relay.TICKET_HEADER).contains(relay.ticket)) {
      IOException beyond = relay.failure();
      throw beyond != null ? beyond : new ConnectException();
    }
    if (route.proxy() != null && !secure) {
      blameProxy(exchange, reply);
    }
    return reply;
  }

  /** Without a tunnel, a proxy's refusal comes as a reply that no license server would give. */
  private static void blameProxy(Exchange exchange, HttpResponse<byte[]> reply) throws IOException {
    int status = reply.statusCode();
    if (status == 407) {
      exchange.unsent();
      throw exchange.proxy.refusal(status);
    }
    if (status >= 300 && Problem.ofReply(status, reply.headers(), reply.body()).code().isEmpty()) {
      throw exchange.proxy.refusal(status);
    }
  }

  private HttpRequest request(Exchange exchange, Relay relay) {
    HttpRequest.Builder request = HttpRequest.newBuilder(settings.server().resolve(exchange.path));
    request.header("Authorization", "Bearer " + exchange.apiKey);
    settings.headers().forEach(request::header);
    if (relay != null) {
      request.header(Relay.TICKET_HEADER, relay.ticket);
    }
    if (!hostnameBytes.isEmpty() && (secure || relay == null)) {
      request.header("X-Hostname", hostnameBytes);
    }
    if (exchange.idempotencyKey != null) {
      request.header("Idempotency-Key", exchange.idempotencyKey);
    }
    boolean relayDecides = relay != null && !secure;
    if (relayDecides) {
      request.header(Relay.EXCHANGE_HEADER, relay.expect(exchange));
    }
    exchange.addBody(request, relayDecides);
    return request.build();
  }

  private Route route(URI node) {
    return new Route(address(node), settings.proxies().pick(node));
  }

  private static InetSocketAddress address(URI node) {
    String host = Router.isLoopbackName(node.getHost()) ? "127.0.0.1" : node.getHost();
    return InetSocketAddress.createUnresolved(host, Router.port(node));
  }

  private synchronized Link link(Route route) throws IOException {
    if (closed) {
      throw new IOException("the client is closed");
    }
    Link link = links.get(route);
    if (link == null || (link.relay() != null && link.relay().isClosed())) {
      if (links.size() == MAX_LINKS) {
        Map.Entry<Route, Link> eldest = links.entrySet().iterator().next();
        retire(eldest.getKey(), eldest.getValue());
      }
      link = newLink(route);
      links.put(route, link);
    }
    return link;
  }

  private Link newLink(Route route) throws IOException {
    InetSocketAddress address = route.address();
    HttpClient.Builder http =
        HttpClient.newBuilder()
            .version(
                secure && !asciiHostname ? HttpClient.Version.HTTP_2 : HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NEVER)
            .sslContext(settings.tls())
            .executor(workers);
    URI server = settings.server();
    boolean elsewhere = Router.isLoopbackName(server.getHost()) || !address.equals(address(server));
    Relay relay = null;
    Duration attempt = Duration.ofNanos(settings.attemptTimeoutNanos());
    // With another node to try, connecting has less time. HttpClient would count the handshake too.
    boolean strict = settings.homes().size() > 1;
    if (route.proxy() != null || (secure ? elsewhere || strict : !asciiHostname)) {
      relay = new Relay(address, route.proxy(), hostnameBytes, attempt, workers);
      http.proxy(ProxySelector.of(relay.address()));
    } else {
      http.proxy(elsewhere ? ProxySelector.of(address) : HttpClient.Builder.NO_PROXY);
    }
    http.connectTimeout(strict && relay == null ? CONNECT_TIMEOUT : attempt);
    try {
      return new Link(http.build(), relay);
    } catch (RuntimeException e) { // out of file descriptors, for one
      closeQuietly(relay);
      throw new IOException(e);
    }
  }

  private synchronized void retire(Route route, Link link) {
    links.remove(route, link);
    closeQuietly(link.relay());
    // Before Java 21, an HttpClient lets go of its connections when it is collected.
    if (link.http() instanceof AutoCloseable http) {
      workers.execute(() -> closeQuietly(http));
    }
  }

  /** Makes later requests use new connections. */
  synchronized void reconnect() {
    Map.copyOf(links).forEach(this::retire);
  }

  synchronized void close() {
    closed = true;
    reconnect();
  }

  /** Tells whether waiting will not help: an unknown name, a bad certificate, or no TLS at all. */
  static boolean isHopeless(Throwable failure) {
    for (int depth = 0; failure != null && depth < 16; depth++, failure = failure.getCause()) {
      if (isUnknownHost(failure)
          || failure instanceof CertificateException
          || (failure instanceof SSLException
              && String.valueOf(failure.getMessage()).contains("plaintext"))) {
        return true;
      }
    }
    return false;
  }

  private static boolean isUnknownHost(Throwable failure) {
    return failure instanceof UnresolvedAddressException || failure instanceof UnknownHostException;
  }

  /** Names the node and the reason, both of which HttpClient tends to leave out. */
  static IOException explain(Exchange exchange, Exception failure) {
    if (failure instanceof HttpProxy.Failure named) {
      return named;
    }
    String reason = failure instanceof ConnectException ? "cannot connect" : failure.toString();
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < 16; depth++, cause = cause.getCause()) {
      if (isUnknownHost(cause)) {
        reason = "unknown host";
      }
    }
    return new IOException(exchange.route() + ": " + reason, failure);
  }

  static void closeQuietly(AutoCloseable resource) {
    try {
      if (resource != null) {
        resource.close();
      }
    } catch (Exception e) {
      // Nobody needs it any more.
    }
  }
}
