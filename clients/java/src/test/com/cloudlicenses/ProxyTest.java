package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProxyTest {
  private static final URI SERVER = URI.create("https://acme.licenses.test");

  /** Answers every request with 407, and notes its first line. */
  private static ServerSocket refusingProxy(List<String> seen) throws IOException {
    ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Runnable serve =
        () -> {
          while (!listener.isClosed()) {
            try (Socket socket = listener.accept()) {
              BufferedReader in =
                  new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
              seen.add(in.lines().takeWhile(line -> !line.isEmpty()).toList().get(0));
              socket
                  .getOutputStream()
                  .write("HTTP/1.1 407 No\r\nProxy-Authenticate: Basic\r\n\r\n".getBytes(UTF_8));
            } catch (IOException e) {
              // The test is over.
            }
          }
        };
    new Thread(serve).start();
    return listener;
  }

  @Test
  void thePropertiesOfTheJvmWinAndTheirProxysRefusalEndsTheCall() throws Exception {
    List<String> seen = new CopyOnWriteArrayList<>();
    LicenseClient.Builder options = FakeServer.options(SERVER.toString());
    options.environment = Map.of("HTTPS_PROXY", "127.0.0.1:1");
    try (ServerSocket proxy = refusingProxy(seen)) {
      System.setProperty("https.proxyHost", "127.0.0.1");
      System.setProperty("https.proxyPort", "" + proxy.getLocalPort());
      try (LicenseClient client = options.build()) {
        String message =
            assertThrows(UnfinishedException.class, () -> client.checkout("alice")).getMessage();
        assertTrue(message.contains(proxy.getLocalPort() + " wants a login (HTTP 407)"), message);
      }
      assertEquals(List.of("CONNECT acme.licenses.test:443 HTTP/1.1"), seen);
      System.setProperty("http.nonProxyHosts", "*.test");
      assertNull(Proxies.of(SERVER, options.environment).pick(SERVER));
    } finally {
      List.of("https.proxyHost", "https.proxyPort", "http.nonProxyHosts")
          .forEach(System::clearProperty);
    }
  }

  @Test
  void aBatchSendsARefusedPasswordOnce() throws Exception {
    List<String> seen = new CopyOnWriteArrayList<>();
    LicenseClient.Builder options = FakeServer.options(SERVER.toString());
    try (ServerSocket proxy = refusingProxy(seen)) {
      options.environment = Map.of("HTTPS_PROXY", "user:secret@127.0.0.1:" + proxy.getLocalPort());
      try (LicenseClient client = options.build()) {
        Leases leases = client.leases;
        CompletableFuture<Void> all =
            Await.start(
                leases.loop,
                () ->
                    CompletableFuture.allOf(
                        Stream.of("a", "b", "c", "d")
                            .map(leases::giveBack)
                            .toArray(CompletableFuture<?>[]::new)));
        Throwable failure = assertThrows(ExecutionException.class, all::get).getCause();
        assertInstanceOf(UnfinishedException.class, failure);
        assertFalse(failure.getMessage().contains("secret"), failure.getMessage());
      }
      assertEquals(2, seen.size(), "the first call goes alone, and the others together");
    }
  }

  @Test
  void nothingIsSentWhileTheProxyTakesNoConnection() throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket proxy = new ServerSocket(0, 1, loopback);
        Socket first = new Socket(loopback, proxy.getLocalPort());
        Socket second = new Socket(loopback, proxy.getLocalPort())) {
      assertTrue(first.isConnected() && second.isConnected(), "they fill the backlog");
      LicenseClient.Builder options = FakeServer.options("http://acme.licenses.test");
      options.environment = Map.of("http_proxy", "127.0.0.1:" + proxy.getLocalPort());
      try (LicenseClient client = options.timeout(Duration.ofSeconds(1)).build()) {
        assertFalse(
            assertThrows(UnfinishedException.class, () -> client.checkout("alice"))
                .isOutcomeUnknown());
      }
    }
  }

  @Test
  void aRefusalEndsAWaitThatHasAPlace() throws Exception {
    try (FakeServer proxy = new FakeServer()) {
      proxy.answers.put(
          "checkout",
          call ->
              call.body().containsKey("ticket_id")
                  ? Map.of("status", 407)
                  : Map.of("status", 202, "ticket_id", "ticket-1", "place", 1));
      LicenseClient.Builder options = FakeServer.options("http://acme.licenses.test");
      options.environment = Map.of("http_proxy", "user:secret@127.0.0.1:" + proxy.port());
      try (LicenseClient client = options.build()) {
        CheckoutRequest request = CheckoutRequest.forUser("alice").withWait(Duration.ofHours(1));
        assertFalse(
            assertThrows(UnfinishedException.class, () -> client.checkout(request))
                .isOutcomeUnknown());
      }
      assertEquals(
          1, proxy.seen.stream().filter(call -> call.body().containsKey("ticket_id")).count());
      assertEquals(List.of(), proxy.all("ticket-1"), "leaving the queue needs the password, too");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "proxy, proxy:80,",
    "HTTP://my_proxy.corp:3128/, my_proxy.corp:3128,",
    "[::1]:8080, [::1]:8080,",
    "user@proxy:1, proxy:1, user:",
    "http://CORP%5Czo%C3%AB:a+b@c%24%@proxy:1, proxy:1, CORP\\zoë:a+b@c$%"
  })
  void readsTheVariable(String value, String address, String login) {
    HttpProxy proxy = Proxies.of(SERVER, Map.of("https_proxy", value)).pick(SERVER);
    assertEquals("the proxy " + address, proxy.toString());
    assertEquals(
        login == null ? null : "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)),
        proxy.login());
  }

  @ParameterizedTest
  @ValueSource(strings = {"socks5://u:secret@proxy:1", "socks5h://proxy", " HTTPS://proxy:1"})
  void goesDirectPastAProxyOfAnotherScheme(String value) {
    assertFalse(Proxies.of(SERVER, Map.of("HTTPS_PROXY", value)).isUsed());
  }

  @Test
  void eitherVariableOverrulesWindows() {
    assertTrue(Proxies.namesProxy(Map.of("HTTP_PROXY", "proxy")));
    assertFalse(Proxies.namesProxy(Map.of("HTTPS_PROXY", " ", "NO_PROXY", "other")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"u:secret@proxy:70000", "http://u:secret"})
  void rejectsTheVariableWithoutShowingIt(String value) {
    String message =
        assertThrows(ConfigException.class, () -> Proxies.of(SERVER, Map.of("HTTPS_PROXY", value)))
            .getMessage();
    assertTrue(message.contains("HTTPS_PROXY") && !message.contains("secret"), message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          acme.licenses.test | *                       | false
          acme.licenses.test | other, LICENSES.test    | false
          acme.licenses.test | .licenses.test          | false
          acme.licenses.test | *.licenses.test:443     | false
          acme.licenses.test | licenses.test:80        | true
          acme.licenses.test | censes.test,,10.0.0.0/8 | true
          192.0.2.7          | 192.0.2.7               | false
          192.0.2.7          | 192.0.2.0/29            | false
          192.0.2.8          | 192.0.2.0/29,2.8,::/0   | true
          [2001:db8::1]      | 2001:db8::/32           | false
          """)
  void readsNoProxy(String host, String list, boolean proxied) {
    Map<String, String> environment = Map.of("HTTPS_PROXY", "proxy", "no_proxy", list);
    assertEquals(proxied, Proxies.of(URI.create("https://" + host), environment).isUsed());
  }

  @ParameterizedTest
  @CsvSource({
    "acme.licenses.test, 0x0, a:1, '',",
    "acme.licenses.test, 0x1, a:1, <local>;*.corp.test, a",
    "acme.licenses.test, 0x1, http=a:1;https=b:2, '', b",
    "acme.licenses.test, 0x1, http=a:1;socks=b:2, '',",
    "acme.licenses.test, 0x1, a:1, 10.*; *.LICENSES.*,",
    "acme.licenses.test, 0x1, a:1, .licenses.test,",
    "licenses.test, 0x1, a:1, .licenses.test, a",
    "acme, 0x1, a:1, <local>,"
  })
  void readsTheSettingOfWindows(
      String host, String enabled, String servers, String bypass, String want) {
    HttpProxy proxy =
        Proxies.ofWindows(
            URI.create("https://" + host),
            Map.of("ProxyEnable", enabled, "ProxyServer", servers, "ProxyOverride", bypass));
    assertEquals(want, proxy == null ? null : proxy.host());
  }
}
