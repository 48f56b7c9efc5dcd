package com.cloudlicenses;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;

/** One HTTP request, which knows whether it may have left this machine. */
final class Exchange {
  /** The largest reply, to 1,000 checkouts with tokens, has about 1 MiB. */
  static final int MAX_REPLY = 16 << 20;

  final URI node;
  final String path;
  final String idempotencyKey;
  boolean deletes;
  String apiKey;
  volatile HttpProxy proxy; // null unless it goes through one
  Link link; // null until it has one. The transport's lock guards this and the next
  long repliesBefore; // how many the transport had got by then
  private final String body;
  private boolean sent;
  private boolean over;

  /** Without a body, it is a GET or a DELETE. The key may be null, too. */
  Exchange(URI node, String path, String body, String idempotencyKey) {
    this.node = node;
    this.path = path;
    this.body = body;
    this.idempotencyKey = idempotencyKey;
  }

  /** Names where it goes, for messages. */
  String route() {
    return proxy == null ? node.toString() : node + " through " + proxy;
  }

  /** Tells whether the body may have been sent. If not, it never will be. */
  synchronized boolean end() {
    over = true;
    return sent;
  }

  /** The request got no further than the proxy. */
  synchronized void unsent() {
    sent = false;
  }

  /** Counts the request as sent, unless it has ended. */
  synchronized boolean maySend() {
    sent |= !over;
    return !over;
  }

  /** With {@code relayDecides}, the body is not sent until the relay passes it on. */
  void addBody(HttpRequest.Builder request, boolean relayDecides) {
    if (deletes) {
      request.DELETE();
    }
    if (body == null) {
      return;
    }
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    // HttpClient subscribes once it is connected and the handshake is done.
    Flow.Publisher<ByteBuffer> watched =
        subscriber -> {
          if (relayDecides || maySend()) {
            HttpRequest.BodyPublishers.ofByteArray(bytes).subscribe(subscriber);
          } else {
            HttpRequest.BodyPublishers.noBody().subscribe(subscriber);
          }
        };
    request.header("Content-Type", "application/json");
    request.POST(HttpRequest.BodyPublishers.fromPublisher(watched, bytes.length));
  }

  /** Collects a reply of up to {@link #MAX_REPLY} bytes. */
  static final class BoundedBody implements HttpResponse.BodySubscriber<byte[]> {
    private final CompletableFuture<byte[]> result = new CompletableFuture<>();
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private Flow.Subscription subscription;

    @Override
    public CompletionStage<byte[]> getBody() {
      return result;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      this.subscription = subscription;
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
      for (ByteBuffer buffer : buffers) {
        if (buffer.remaining() > MAX_REPLY - bytes.size()) {
          onError(new IOException("the reply is longer than " + MAX_REPLY + " bytes"));
          subscription.cancel();
          return;
        }
        byte[] chunk = new byte[buffer.remaining()];
        buffer.get(chunk);
        bytes.writeBytes(chunk);
      }
    }

    @Override
    public void onError(Throwable failure) {
      result.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      result.complete(bytes.toByteArray());
    }
  }
}
