package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsExchange;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TransportTest {
  @TempDir static Path pki;

  private static void openssl(String arguments) throws Exception {
    Process process =
        new ProcessBuilder(("openssl " + arguments).split(" "))
            .directory(pki.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), output);
  }

  @BeforeAll
  static void makeCertificates() throws Exception {
    openssl("ecparam -genkey -name prime256v1 -out sec1.key");
    openssl("genrsa -traditional -out pkcs1.key 2048");
    openssl("genpkey -algorithm ed25519 -out pkcs8.key");
    openssl("genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256 -out server.key");
    for (String name : List.of("sec1", "pkcs1", "pkcs8", "server")) {
      openssl(
          "req -x509 -days 1 -subj /CN="
              + name
              + " -addext subjectAltName=DNS:acme.localhost,IP:127.0.0.1 -key "
              + name
              + ".key -out "
              + name
              + ".crt");
    }
    openssl("pkcs12 -export -in server.crt -inkey server.key -passout pass:test -out server.p12");
  }

  /** Its clients may present the certificate with this name. */
  private static FakeServer secureServer(String trusted) throws Exception {
    char[] password = "test".toCharArray();
    KeyStore store = KeyStore.getInstance(pki.resolve("server.p12").toFile(), password);
    store.setCertificateEntry("client", Tls.certificates(pki.resolve(trusted + ".crt"))[0]);
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, password);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return new FakeServer(context);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sec1", "pkcs1", "pkcs8"})
  void presentsKeysOfEveryFormat(String name) throws Exception {
    try (FakeServer server = secureServer(name);
        LicenseClient client =
            server
                .client()
                .caFile(pki.resolve("server.crt"))
                .clientCertificate(pki.resolve(name + ".crt"), pki.resolve(name + ".key"))
                .build()) {
      AtomicReference<String> peer = new AtomicReference<>();
      server.answers.put(
          "checkout",
          call -> {
            try {
              peer.set(
                  ((HttpsExchange) call.request()).getSSLSession().getPeerPrincipal().getName());
            } catch (IOException e) {
              peer.set(e.toString());
            }
            return null;
          });
      client.checkout("alice");
      assertEquals("CN=" + name, peer.get());
      assertFalse(
          server.seen.get(0).request().getRequestHeaders().containsKey(Relay.TICKET_HEADER));
    }
  }

  @Test
  void rejectsTheKeyOfAnotherCertificate() {
    assertThrows(
        ConfigException.class,
        () -> Tls.context(true, null, pki.resolve("sec1.crt"), pki.resolve("server.key"), ""));
  }

  @Test
  void aCertificateForTheNodesAddressIsNotOneForTheTenant() throws Exception {
    try (FakeServer server = secureServer("sec1");
        LicenseClient client =
            server
                .client()
                .serverUrl("https://other.localhost:" + server.port())
                .caFile(pki.resolve("server.crt"))
                .timeout(Duration.ofMinutes(5))
                .build()) {
      assertFalse(
          assertThrows(UnfinishedException.class, () -> client.checkout("alice"))
              .isOutcomeUnknown());
      assertEquals(List.of(), server.seen);
    }
  }

  private static LicenseClient trusting(Path certFile, String host, FakeServer server) {
    LicenseClient.Builder options = FakeServer.options("https://" + host + ":" + server.port());
    options.environment = Map.of("SSL_CERT_FILE", certFile.toString());
    return options.build();
  }

  @Test
  void aCaOfTheEnvironmentVouchesOnlyForTheNamesInTheCertificate() throws Exception {
    Path wide =
        Files.writeString(
            pki.resolve("wide.crt"),
            Files.readString(pki.resolve("server.crt")),
            StandardCharsets.UTF_16);
    try (FakeServer server = secureServer("sec1");
        LicenseClient right = trusting(wide, "acme.localhost", server);
        LicenseClient wrong = trusting(wide, "other.localhost", server)) {
      String message =
          assertThrows(UnfinishedException.class, () -> wrong.checkout("alice")).getMessage();
      assertTrue(message.contains("matching other.localhost"), message);
      assertEquals("lease-1", right.checkout("alice").id());
    }
  }

  @Test
  void anUnknownCaIsNamedAndSoIsAFileThatIsMissing() throws Exception {
    try (FakeServer server = secureServer("sec1");
        LicenseClient client = trusting(pki.resolve("missing.crt"), "acme.localhost", server)) {
      String message =
          assertThrows(UnfinishedException.class, () -> client.checkout("alice")).getMessage();
      assertTrue(message.matches(".*1 attempt.*CN=server.*SSL_CERT_FILE.*missing.crt"), message);
    }
  }

  @Test
  void theDefaultContextOfTheProgramWins() throws Exception {
    SSLContext before = SSLContext.getDefault();
    SSLContext own = Tls.context(true, pki.resolve("server.crt"), null, null, "");
    try {
      SSLContext.setDefault(own);
      assertSame(own, Tls.context(true, null, null, null, pki.resolve("sec1.crt").toString()));
    } finally {
      SSLContext.setDefault(before);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void whatEndsAtTheRelayWasNotSent(String scheme) throws Exception {
    try (Socket closed = new Socket()) {
      closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      try (LicenseClient client =
          FakeServer.options(scheme + "://acme.localhost:" + closed.getLocalPort())
              .hostname("MÜLLER-PC")
              .build()) {
        Exchange exchange = new Exchange(client.leases.settings.server(), "/", "{}", null);
        Transport transport = new Transport(client.leases.settings, client.leases.loop);
        assertThrows(IOException.class, () -> transport.send(exchange));
        assertFalse(exchange.end());
        transport.close();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anIdleConnectionIsKeptOnlyWhileRepliesArrive(boolean arrive) throws Exception {
    try (FakeServer server = new FakeServer()) {
      List<Integer> ports = new CopyOnWriteArrayList<>();
      server.answers.put(
          "ping",
          call -> {
            ports.add(call.request().getRemoteAddress().getPort());
            return Map.of("status", 200);
          });
      Settings settings = Settings.of(server.client());
      Transport transport = new Transport(settings, new Loop(System::currentTimeMillis));
      Supplier<Exchange> ping = () -> new Exchange(settings.server(), "/ping", "{}", null);
      transport.send(ping.get());
      CountDownLatch answer = server.hold("return");
      Exchange slow = new Exchange(settings.server(), "/return", "{\"lease_id\":\"a\"}", null);
      FutureTask<HttpResponse<byte[]>> late = new FutureTask<>(() -> transport.send(slow));
      new Thread(late).start();
      FakeServer.await(() -> !server.returned().isEmpty());
      if (arrive) {
        transport.send(ping.get());
      }
      transport.unanswered(slow, new HttpTimeoutException("no answer in time"));
      answer.countDown();
      assertEquals(200, late.get().statusCode(), "a request that is under way may finish");
      List<Integer> known = List.copyOf(ports);
      transport.send(ping.get());
      assertEquals(arrive, known.contains(ports.get(known.size())));
      transport.close();
    }
  }

  @Test
  void theRelayServesNobodyWithoutItsTicket() throws Exception {
    try (FakeServer server = new FakeServer();
        Relay relay =
            new Relay(
                Link.Route.to(URI.create("https://127.0.0.1:" + server.port()), null),
                "",
                Duration.ofSeconds(7),
                task -> new Thread(task).start());
        Socket socket = new Socket(relay.address().getAddress(), relay.address().getPort())) {
      socket.getOutputStream().write("CONNECT acme.localhost:443 HTTP/1.1\r\n\r\n".getBytes(UTF_8));
      assertEquals(-1, socket.getInputStream().read());
    }
  }

  @Test
  void usesTheProxyOfTheJvm() throws Exception {
    ProxySelector before = ProxySelector.getDefault();
    try (FakeServer proxy = new FakeServer()) {
      ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress("127.0.0.1", proxy.port())));
      LicenseClient.Builder options = FakeServer.options("http://acme.invalid");
      try (LicenseClient client = options.build()) {
        assertEquals("lease-1", client.checkout("alice").id());
      }
      assertThrows(ConfigException.class, options.endpoints(List.of("http://127.0.0.1:1"))::build);
    } finally {
      ProxySelector.setDefault(before);
    }
  }
}
