package com.cloudlicenses;

import com.cloudlicenses.Link.Route;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;

/**
 * Sends requests to any node under the tenant's name.
 *
 * <p>HttpClient takes Host, SNI and the name to verify from the URL, and overriding Host needs a
 * property that affects the whole JVM. So the URL is always the tenant's, and another node, or one
 * of several addresses, is made the proxy: directly without TLS, since servers must accept a target
 * in absolute form (RFC 9112, 3.2.2), and through a {@link Relay} with TLS.
 *
 * <p>Over HTTP/1.1, HttpClient turns every header byte beyond ASCII into a question mark. A machine
 * with such a name uses HTTP/2 with TLS, and the relay without.
 *
 * <p>A company's proxy is behind the relay, too. HttpClient would need a property of the whole JVM
 * to log in for a tunnel, repeats a password that was refused, and hides the status of a refusal.
 */
final class Transport {
  private static final int MAX_LINKS = 16;

  /** For this long, an attempt goes on to the next address when one refuses the connection. */
  private static final long FRESH = Loop.SECOND;

  private final Settings settings;
  private final Loop loop;
  private final boolean secure;
  private final String hostnameBytes;
  private final Map<Route, Link> links = new LinkedHashMap<>(16, 0.75f, true);
  private final Addresses addresses = new Addresses();
  private long replies;
  private boolean closed;

  Transport(Settings settings, Loop loop) {
    this.settings = settings;
    this.loop = loop;
    secure = settings.server().getScheme().equals("https");
    hostnameBytes =
        new String(
            settings.hostname().getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  /**
   * Loads HttpClient, which is slow enough on a cold JVM to eat into the first attempt. It asks no
   * resolver, since the machine may be offline.
   */
  void prepare() {
    Route route = Route.to(settings.server(), settings.proxies().pick(settings.server()));
    boolean loopback = Router.isLoopbackName(route.peer().getHostString());
    try {
      link(loopback ? route.via(addresses.of(route.peer()).get(0)) : route);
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
    exchange.proxy = settings.proxies().pick(exchange.node);
    Route route = Route.to(exchange.node, exchange.proxy);
    Iterator<InetSocketAddress> peers = addresses.of(route.peer()).iterator();
    long began = System.nanoTime();
    while (true) {
      Link link = enter(route.via(peers.next()), exchange);
      try {
        return send(exchange, link);
      } catch (IOException e) {
        Throwable cause = e instanceof HttpProxy.Failure ? e.getCause() : e;
        boolean mayGoOn = peers.hasNext() && System.nanoTime() - began < FRESH;
        if (!(cause instanceof ConnectException && mayGoOn)) {
          throw e;
        }
        addresses.failed(link.route.peer());
      } finally {
        leave(link);
      }
    }
  }

  private HttpResponse<byte[]> send(Exchange exchange, Link link)
      throws IOException, InterruptedException {
    Relay relay = link.relay;
    HttpResponse<byte[]> reply;
    try {
      reply = link.http.send(request(exchange, relay), info -> new Exchange.BoundedBody());
    } catch (IOException e) {
      IOException beyond = relay == null ? null : relay.failure();
      throw beyond != null && secure ? beyond : e;
    } finally {
      if (relay != null) {
        relay.forget(exchange);
      }
    }
    if (relay != null && reply.headers().allValues(Relay.TICKET_HEADER).contains(relay.ticket)) {
      IOException beyond = relay.failure();
      throw beyond != null ? beyond : new ConnectException();
    }
    answered(link);
    if (exchange.proxy != null && !secure) {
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

  private synchronized Link link(Route route) throws IOException {
    if (closed) {
      throw new IOException("the client is closed");
    }
    Link link = links.get(route);
    if (link != null && (link.relay == null || !link.relay.isClosed())) {
      return link;
    }
    if (link != null) {
      retire(link);
    } else if (links.size() == MAX_LINKS) {
      retire(links.values().iterator().next());
    }
    link = new Link(route, settings, hostnameBytes, loop.workers);
    links.put(route, link);
    return link;
  }

  private synchronized Link enter(Route route, Exchange exchange) throws IOException {
    Link link = link(route);
    link.requests++;
    exchange.link = link;
    exchange.repliesBefore = replies;
    return link;
  }

  private synchronized void leave(Link link) {
    link.requests--;
    link.closeIfDone(loop);
  }

  private synchronized void answered(Link link) {
    replies++;
    link.lastReply = replies;
  }

  /**
   * Keeps the next attempt off the connections and the address that have left an exchange without
   * an answer. Over HTTP/1.1, HttpClient closes the exchange's own connection.
   */
  synchronized void unanswered(Exchange exchange, IOException failure) {
    Link link = exchange.link;
    if (link == null || link.retired) {
      return;
    }
    boolean silent = link.lastReply <= exchange.repliesBefore;
    if (silent) {
      addresses.failed(link.route.peer());
    }
    if (link.lastReply == 0) { // it has no idle connections, and says nothing about those of others
      if (link.isMultiplexed() && failure instanceof HttpTimeoutException) {
        retire(link);
      }
    } else if (replies == exchange.repliesBefore) {
      reconnect(); // a NAT drops all idle connections together
    } else if (silent || link.isMultiplexed()) {
      retire(link);
    }
  }

  /** Requests that are under way may finish. */
  private void retire(Link link) {
    links.remove(link.route);
    link.retired = true;
    link.closeIfDone(loop);
  }

  /** Makes later requests use new connections. */
  synchronized void reconnect() {
    List.copyOf(links.values()).forEach(this::retire);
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
