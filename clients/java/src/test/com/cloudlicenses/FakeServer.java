package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/** A license server on loopback that grants everything, unless a test gives it other answers. */
final class FakeServer implements AutoCloseable {
  /** An operation that has arrived, by itself or in a batch. */
  record Seen(String op, Map<?, ?> body, String key, HttpExchange request) {}

  final List<Seen> seen = new CopyOnWriteArrayList<>();
  final AtomicInteger requests = new AtomicInteger();

  /** By operation, or "batch" for a batch as a whole. Null stands for the usual answer. */
  final Map<String, Function<Seen, Map<String, ?>>> answers = new ConcurrentHashMap<>();

  /** How far the wall clock of this server's clients is ahead. */
  final AtomicLong sleptMillis = new AtomicLong();

  volatile int ttlSeconds = 300;

  private final Map<String, Integer> leases = new HashMap<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer http;

  FakeServer() {
    this(null);
  }

  FakeServer(SSLContext tls) {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try {
      http = tls == null ? HttpServer.create(address, 0) : HttpsServer.create(address, 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (http instanceof HttpsServer https) {
      https.setHttpsConfigurator(
          new HttpsConfigurator(tls) {
            @Override
            public void configure(HttpsParameters connection) {
              SSLParameters parameters = tls.getDefaultSSLParameters();
              parameters.setWantClientAuth(true);
              connection.setSSLParameters(parameters);
            }
          });
    }
    http.setExecutor(threads);
    http.createContext("/", this::serve);
    http.start();
  }

  int port() {
    return http.getAddress().getPort();
  }

  LicenseClient.Builder client() {
    LicenseClient.Builder options =
        options((http instanceof HttpsServer ? "https" : "http") + "://acme.localhost:" + port());
    options.wallMillis = () -> System.currentTimeMillis() + sleptMillis.get();
    return options;
  }

  static LicenseClient.Builder options(String url) {
    LicenseClient.Builder options =
        LicenseClient.builder().serverUrl(url).apiKey("clsk_acme_secret").productId("cad");
    options.environment = Map.of();
    // Quicker to hash than the test runner's jar.
    return options.leaseFile(false).application(Path.of("pom.xml"));
  }

  static Map<String, ?> refusal(int status, String code) {
    return Map.of("status", status, "code", code, "retryable", status == 503);
  }

  /** Keeps an operation unanswered until the latch opens. */
  CountDownLatch hold(String op) {
    CountDownLatch latch = new CountDownLatch(1);
    answers.put(
        op,
        call -> {
          try {
            latch.await(60, TimeUnit.SECONDS);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
          return null;
        });
    return latch;
  }

  List<Seen> all(String op) {
    return seen.stream().filter(call -> call.op().equals(op)).toList();
  }

  List<String> returned() {
    return all("return").stream().map(call -> (String) call.body().get("lease_id")).toList();
  }

  static void await(BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + 60 * Loop.SECOND;
    while (!condition.getAsBoolean()) {
      assertTrue(deadline - System.nanoTime() > 0, "the condition never came true");
      Thread.sleep(10);
    }
  }

  private void serve(HttpExchange request) throws IOException {
    try (request) {
      requests.incrementAndGet();
      String op = request.getRequestURI().getPath().replaceFirst(".*/", "");
      byte[] bytes = request.getRequestBody().readAllBytes();
      Json body = bytes.length == 0 ? new Json(Map.of()) : Json.parse(bytes);
      Map<String, ?> answer =
          answer(
              new Seen(
                  op,
                  body.members(),
                  request.getRequestHeaders().getFirst("Idempotency-Key"),
                  request));
      if (answer == null) {
        List<Object> results = new ArrayList<>();
        for (Json one : body.objects("operations")) {
          results.add(
              answer(
                  new Seen(one.text("op"), one.members(), one.text("idempotency_key"), request)));
        }
        answer = Map.of("status", 200, "results", results);
      }
      byte[] reply = Json.write(answer).getBytes(UTF_8);
      request.sendResponseHeaders((Integer) answer.get("status"), reply.length);
      request.getResponseBody().write(reply);
    }
  }

  private Map<String, ?> answer(Seen call) {
    seen.add(call);
    Map<String, ?> special = answers.getOrDefault(call.op(), any -> null).apply(call);
    if (special != null || call.op().equals("batch")) {
      return special;
    }
    String now = Instant.now().toString();
    return call.op().equals("checkout")
        ? grant(call)
        : Map.of(
            "status",
            200,
            "lease_id",
            call.body().get("lease_id"),
            "expires_at",
            now,
            "returned_at",
            now);
  }

  synchronized Map<String, Object> grant(Seen call) {
    Instant now = Instant.now();
    leases.putIfAbsent(call.key(), leases.size() + 1);
    return new HashMap<>(
        Map.of(
            "status",
            201,
            "lease_id",
            "lease-" + leases.get(call.key()),
            "type",
            "commit",
            "issued_at",
            now.toString(),
            "expires_at",
            now.plusSeconds(ttlSeconds).toString(),
            "heartbeat_seconds",
            ttlSeconds / 3.0));
  }

  @Override
  public void close() {
    threads.shutdownNow();
    http.stop(0);
  }
}
