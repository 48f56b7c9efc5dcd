package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;

/**
 * Has the driver check a seat out of a stand-in server and return it, so that the JVM can archive
 * the classes that this loads. Every scenario starts a JVM, which would spend most of its time
 * loading them.
 */
final class Rehearsal {
  private static final byte[] LEASE =
      """
      {"lease_id": "lease-1", "license_id": "lic-1", "product_id": "cad", "user": "alice",
       "type": "commit", "count": 1, "heartbeat_seconds": 60, "returned_at": "2030-01-01T00:01:00Z",
       "issued_at": "2030-01-01T00:00:00Z", "expires_at": "2030-01-01T00:05:00Z"}
      """
          .getBytes(UTF_8);

  private static final String COMMANDS =
      """
      {"id": 1, "op": "open", "server_url": "http://acme.localhost:%d", "api_key": "key", \
      "timeout_ms": 20000, "product_id": "cad", "lease_dir": "build/conformance/leases"}
      {"id": 2, "op": "checkout", "user": "alice"}
      {"id": 3, "op": "return", "lease": 2}
      """;

  public static void main(String[] args) throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, LEASE.length);
          exchange.getResponseBody().write(LEASE);
          exchange.close();
        });
    server.start();
    try {
      Driver driver = new Driver();
      for (String line : COMMANDS.formatted(server.getAddress().getPort()).split("\n")) {
        driver.answer(Json.parse(line.getBytes(UTF_8)));
      }
    } finally {
      server.stop(0);
    }
  }
}
