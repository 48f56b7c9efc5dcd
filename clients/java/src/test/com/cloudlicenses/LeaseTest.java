package com.cloudlicenses;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeaseTest {
  private static final long HOUR = 3_600_000;

  private final FakeServer server = new FakeServer();

  @AfterEach
  void stop() {
    server.close();
  }

  private static LicenseException loss(Lease lease) throws Exception {
    CompletableFuture<LicenseException> cause = new CompletableFuture<>();
    lease.onLost(cause::complete);
    return cause.get(60, TimeUnit.SECONDS);
  }

  @Test
  void aLeaseSurvivesSleepIfTheServerStillHasIt() throws Exception {
    try (LicenseClient client = server.client().build()) {
      Lease lease = client.checkout(CheckoutRequest.forUser("alice").withToken());
      server.answers.put(
          "heartbeat",
          call ->
              Map.of(
                  "status",
                  200,
                  "lease_id",
                  "lease-1",
                  "expires_at",
                  "2100-01-01T00:00:00Z",
                  "token",
                  "next"));
      server.sleptMillis.addAndGet(HOUR);
      FakeServer.await(() -> lease.token().isPresent());
      assertFalse(lease.isLost());
    }
  }

  @Test
  void aLeaseThatExpiredInSleepIsReplacedUnderOneKey() throws Exception {
    try (LicenseClient client = server.client().build()) {
      Lease lease = client.checkout("alice");
      server.answers.put(
          "heartbeat",
          call ->
              call.body().containsValue("lease-1")
                  ? FakeServer.refusal(404, "lease_not_found")
                  : null);
      server.answers.put(
          "checkout",
          call ->
              server.all("checkout").size() < 4
                  ? FakeServer.refusal(503, "outcome_unknown")
                  : null);
      server.sleptMillis.addAndGet(HOUR);
      FakeServer.await(() -> lease.id().equals("lease-2"));
      assertEquals(2, server.all("checkout").stream().map(FakeServer.Seen::key).distinct().count());
      client.returnLease("lease-1");
      assertEquals(List.of("lease-2"), server.returned());
      assertFalse(lease.isLost());
    }
  }

  @Test
  void aReturnFindsOutWhetherTheReplacementWasGranted() throws Exception {
    try (LicenseClient client = server.client().gracePeriod(Duration.ofHours(9)).build()) {
      Lease lease = client.checkout("alice");
      server.answers.put("heartbeat", call -> FakeServer.refusal(410, "lease_expired"));
      server.answers.put("checkout", call -> FakeServer.refusal(503, "outcome_unknown"));
      server.sleptMillis.addAndGet(HOUR);
      FakeServer.await(() -> server.all("checkout").size() > 2);
      lease.close();
      server.answers.remove("checkout");
      lease.returnSeats();
      assertEquals(List.of("lease-2"), server.returned());
    }
  }

  @Test
  void theReplayOfAnEndedLeaseIsLostFromTheStart() throws Exception {
    server.answers.put(
        "checkout",
        call -> {
          Map<String, Object> grant = server.grant(call);
          grant.putAll(Map.of("ended_at", "2030-01-01T00:00:00Z", "reason", "returned"));
          return grant;
        });
    try (LicenseClient client = server.client().gracePeriod(Duration.ofHours(1)).build();
        Lease lease = client.checkout("alice")) {
      assertTrue(lease.isLost());
      assertInstanceOf(Refused.LeaseReleased.class, loss(lease));
    }
    assertEquals(1, server.seen.size());
  }

  @Test
  void theSeatOfAnInterruptedCheckoutIsReturned() throws Exception {
    CountDownLatch answer = server.hold("checkout");
    try (LicenseClient client = server.client().build()) {
      FutureTask<Lease> checkout = new FutureTask<>(() -> client.checkout("alice"));
      Thread caller = new Thread(checkout);
      caller.start();
      FakeServer.await(() -> !server.seen.isEmpty());
      caller.interrupt();
      assertInstanceOf(
          InterruptedException.class,
          assertThrows(ExecutionException.class, checkout::get).getCause());
      answer.countDown();
      FakeServer.await(() -> server.returned().contains("lease-1"));
    }
  }

  @Test
  void aKeyOfTheCallersKeepsItsSeatIfTheGrantOvertakesAnInterrupt() throws Exception {
    CountDownLatch answer = server.hold("checkout");
    try (LicenseClient client = server.client().build()) {
      CheckoutRequest request = CheckoutRequest.forUser("alice").withIdempotencyKey("k");
      CompletableFuture<Lease> result = new CompletableFuture<>();
      Leases leases = client.leases;
      leases.loop.execute(() -> leases.checkout(request.orProduct("cad"), place -> {}, result));
      FakeServer.await(() -> !server.seen.isEmpty());
      result.cancel(false);
      answer.countDown();
      Await.start(leases.loop, leases.dispatcher::whenIdle).get();
      assertEquals(List.of(), server.returned());
    }
  }

  @Test
  void aCallGoesOnIfNoThreadCanBeStartedForAMoment() throws Exception {
    try (LicenseClient client = server.client().build()) {
      ThreadPoolExecutor workers = (ThreadPoolExecutor) client.leases.loop.workers;
      ThreadFactory usual = workers.getThreadFactory();
      AtomicBoolean failed = new AtomicBoolean();
      workers.setThreadFactory(task -> {
        if (!failed.getAndSet(true)) {
          throw new OutOfMemoryError("unable to create native thread");
        }
        return usual.newThread(task);
      });
      FutureTask<Lease> checkout = new FutureTask<>(() -> client.checkout("alice"));
      new Thread(checkout).start();
      assertEquals("lease-1", checkout.get(35, TimeUnit.SECONDS).id());
      assertTrue(failed.get());
    }
  }

  @Test
  void closingReturnsASeatThatIsStillOnItsWay() throws Exception {
    CountDownLatch answer = server.hold("checkout");
    LicenseClient client = server.client().build();
    FutureTask<Lease> checkout = new FutureTask<>(() -> client.checkout("alice"));
    new Thread(checkout).start();
    FakeServer.await(() -> !server.seen.isEmpty());
    new Thread(client::close).start();
    assertInstanceOf(
        IllegalStateException.class,
        assertThrows(ExecutionException.class, checkout::get).getCause());
    answer.countDown();
    FakeServer.await(() -> server.returned().contains("lease-1"));
    assertThrows(IllegalStateException.class, () -> client.checkout("bob"));
  }

  @Test
  void anInterruptedThreadStillReturnsItsSeat() throws Exception {
    try (LicenseClient client = server.client().build()) {
      Lease lease = client.checkout("alice");
      Thread.currentThread().interrupt();
      lease.close();
      assertTrue(Thread.interrupted());
      assertEquals(List.of("lease-1"), server.returned());
    }
  }

  @Test
  void manyLeasesShareRequests() throws Exception {
    int count = 1200;
    try (LicenseClient client = server.client().build()) {
      List<CompletableFuture<Lease>> leases =
          Stream.generate(CompletableFuture<Lease>::new).limit(count).toList();
      CheckoutRequest request = CheckoutRequest.forUser("alice");
      client.leases.loop.execute(() ->
          leases.forEach(
              lease -> client.leases.checkout(request.orProduct("cad"), place -> {}, lease)));
      leases.forEach(CompletableFuture::join);
      server.sleptMillis.addAndGet(60_000);
      FakeServer.await(() -> server.all("heartbeat").size() >= count);
    }
    FakeServer.await(() -> server.returned().size() >= count);
    assertTrue(server.requests.get() < count / 10, server.requests + " requests");
  }

  @Test
  void aKeyWithoutBatchesStopsGathering() throws Exception {
    server.answers.put("batch", call -> FakeServer.refusal(403, "missing_scope"));
    try (LicenseClient client = server.client().build()) {
      for (int round = 0; round < 2; round++) {
        Await.start(
                client.leases.loop,
                () ->
                    CompletableFuture.allOf(
                        client.leases.giveBack("a"),
                        client.leases.giveBack("b"),
                        client.leases.giveBack("c")))
            .get();
      }
    }
    assertEquals(1, server.all("batch").size());
    assertEquals(6, server.returned().size());
  }
}
