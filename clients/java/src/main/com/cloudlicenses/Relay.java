package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A proxy on loopback that leads to one node and serves this client alone.
 *
 * <p>A proxy is the only way to make HttpClient connect to another address than that of its URL.
 * The relay answers CONNECT and then copies bytes, so TLS runs from HttpClient to the node, and the
 * JDK checks the certificate against the tenant's name as it always does.
 *
 * <p>If there is a company's proxy, the relay goes through that, and adds the login.
 *
 * <p>Otherwise it is needed without TLS only for a host name beyond ASCII, which HttpClient would
 * garble.
 */
final class Relay implements Closeable {
  /**
   * HttpClient sends headers with this prefix to its proxy. Over HTTP/2 the node sees it as well,
   * which does no harm: the ticket leads to that node alone.
   */
  static final String TICKET_HEADER = "Proxy-Ticket";

  /** Names a request without TLS, which HttpClient hands over before the relay is connected. */
  static final String EXCHANGE_HEADER = "Proxy-Exchange";

  private static final int MAX_HEAD = 16 << 10;
  private static final int HEAD_TIMEOUT_MILLIS = 10_000;
  private static final Pattern LENGTH = Pattern.compile("(?i)\r\nContent-Length: (\\d{1,9})\r\n");
  private static final Pattern EXCHANGE = Pattern.compile("\r\n" + EXCHANGE_HEADER + ": (\\S+)");
  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.\\d (\\d{3})");

  /** Keeps other processes of this machine out. */
  final String ticket = UUID.randomUUID().toString();

  private final String ticketLine = "\r\n" + TICKET_HEADER + ": " + ticket + "\r\n";
  private final InetSocketAddress node;
  private final InetSocketAddress peer;
  private final HttpProxy proxy; // null for a direct connection
  private final String plainLines; // take the ticket's place in a request without TLS
  private final int tunnelTimeoutMillis;
  private final Executor workers;
  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final Map<String, Exchange> expected = new ConcurrentHashMap<>();
  private volatile IOException failure;

  Relay(Link.Route route, String hostnameBytes, Duration tunnelTimeout, Executor workers)
      throws IOException {
    node = route.node();
    peer = route.peer();
    proxy = route.proxy();
    plainLines =
        "\r\n"
            + (hostnameBytes.isEmpty() ? "" : "X-Hostname: " + hostnameBytes + "\r\n")
            + (proxy == null ? "" : proxy.loginLine());
    tunnelTimeoutMillis = (int) Math.min(tunnelTimeout.toMillis() + 1, Integer.MAX_VALUE);
    this.workers = workers;
    listener = new ServerSocket(0, Dispatcher.MAX_REQUESTS, InetAddress.getLoopbackAddress());
    workers.execute(this::accept);
  }

  InetSocketAddress address() {
    return new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());
  }

  /** Returns why the latest connection to the node failed, or null if it did not. */
  IOException failure() {
    return failure;
  }

  /** Returns the value of {@link #EXCHANGE_HEADER} for a request. */
  String expect(Exchange exchange) {
    String name = UUID.randomUUID().toString();
    expected.put(name, exchange);
    return name;
  }

  void forget(Exchange exchange) {
    expected.values().remove(exchange);
  }

  boolean isClosed() {
    return listener.isClosed();
  }

  private void accept() {
    try {
      while (!isClosed()) {
        Socket client = listener.accept();
        workers.execute(() -> serve(client));
      }
    } catch (IOException e) {
      // The transport makes a new relay if it needs one.
    } finally {
      close(); // also if no thread could be started: nobody would accept any more
    }
  }

  private void serve(Socket client) {
    Socket server = new Socket(Proxy.NO_PROXY);
    sockets.add(client);
    sockets.add(server);
    try {
      client.setTcpNoDelay(true);
      client.setSoTimeout(HEAD_TIMEOUT_MILLIS);
      InputStream in = new BufferedInputStream(client.getInputStream());
      String head = readHead(in);
      if (isClosed() || !head.contains(ticketLine)) {
        return;
      }
      client.setSoTimeout(0);
      boolean tunnel = head.startsWith("CONNECT ");
      if (!connect(server, tunnel)) {
        readBody(head, in); // closing with unread input would discard the reply
        send(
            client,
            "HTTP/1.1 502 Bad Gateway"
                + ticketLine
                + "Connection: close\r\nContent-Length: 0\r\n\r\n");
      } else if (tunnel) {
        send(client, "HTTP/1.1 200 OK\r\n\r\n");
        workers.execute(() -> copyReplies(server, client));
        in.transferTo(server.getOutputStream());
      } else {
        workers.execute(() -> copyReplies(server, client));
        for (; !isClosed(); head = readHead(in)) {
          String body = readBody(head, in);
          Matcher name = EXCHANGE.matcher(head);
          Exchange exchange = name.find() ? expected.get(name.group(1)) : null;
          if (exchange == null || !exchange.maySend()) {
            return; // its caller was told that it was not sent
          }
          send(server, name.replaceFirst("").replace(ticketLine, plainLines) + body);
        }
      }
    } catch (IOException e) {
      // One side has hung up. Closing tells the other.
    } finally {
      drop(client);
      drop(server);
    }
  }

  private boolean connect(Socket server, boolean tunnel) {
    try {
      dial(server);
      int status = proxy != null && tunnel ? askForTunnel(server) : 200;
      failure = status / 100 == 2 ? null : proxy.refusal(status);
      return status / 100 == 2;
    } catch (IOException e) {
      failure = proxy == null ? e : proxy.unreachable(e);
      return false;
    }
  }

  /** Like HttpClient, it reports an address without a route as one that refuses. */
  private void dial(Socket server) throws IOException {
    InetSocketAddress address =
        peer.isUnresolved() ? new InetSocketAddress(peer.getHostString(), peer.getPort()) : peer;
    try {
      server.setTcpNoDelay(true);
      server.connect(address, (int) Link.CONNECT_TIMEOUT.toMillis());
    } catch (SocketException e) {
      throw new ConnectException(e.getMessage());
    }
  }

  /** Returns the status of the proxy's answer. */
  private int askForTunnel(Socket server) throws IOException {
    String target = node.getHostString() + ":" + node.getPort();
    String agent = "User-Agent: cloudlicenses-java/" + LicenseClient.VERSION + "\r\n";
    send(
        server,
        "CONNECT "
            + target
            + " HTTP/1.1\r\nHost: "
            + target
            + "\r\n"
            + agent
            + proxy.loginLine()
            + "\r\n");
    server.setSoTimeout(tunnelTimeoutMillis);
    Matcher status = STATUS.matcher(readHead(server.getInputStream()));
    server.setSoTimeout(0);
    if (!status.lookingAt()) {
      throw new IOException("its answer is not HTTP");
    }
    return Integer.parseInt(status.group(1));
  }

  private void copyReplies(Socket server, Socket client) {
    try {
      server.getInputStream().transferTo(client.getOutputStream());
    } catch (IOException e) {
      // As in serve.
    } finally {
      drop(client);
      drop(server);
    }
  }

  private static String readHead(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int c = in.read();
      if (c < 0 || head.length() == MAX_HEAD) {
        throw new EOFException();
      }
      head.append((char) c);
    }
    return head.toString();
  }

  private static String readBody(String head, InputStream in) throws IOException {
    Matcher length = LENGTH.matcher(head);
    return new String(
        in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0), ISO_8859_1);
  }

  private static void send(Socket to, String bytes) throws IOException {
    OutputStream out = to.getOutputStream();
    out.write(bytes.getBytes(ISO_8859_1));
  }

  private void drop(Socket socket) {
    sockets.remove(socket);
    Transport.closeQuietly(socket);
  }

  @Override
  public void close() {
    Transport.closeQuietly(listener);
    sockets.forEach(this::drop);
  }
}
