package com.cloudlicenses;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WaitTest {
  private static final CheckoutRequest PATIENT =
      CheckoutRequest.forUser("bob").withWait(Duration.ofHours(1));
  private static final Map<String, ?> TICKET =
      Map.of("status", 202, "ticket_id", "ticket-1", "place", 3, "estimated_wait_seconds", 840);

  private final FakeServer server = new FakeServer();

  @BeforeEach
  void queue() {
    server.answers.put("checkout", call -> TICKET);
    server.answers.put("ticket-1", call -> Map.of("status", 200));
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private void awaitLeaving() throws InterruptedException {
    FakeServer.await(() -> !server.all("ticket-1").isEmpty());
    assertEquals("DELETE", server.all("ticket-1").get(0).request().getRequestMethod());
  }

  @Test
  void anInterruptLeavesTheQueueAndReturnsASeatThatOvertookIt() throws Exception {
    CountDownLatch grant = server.hold("checkout");
    var held = server.answers.get("checkout");
    server.answers.put(
        "checkout", call -> call.body().containsKey("ticket_id") ? held.apply(call) : TICKET);
    try (LicenseClient client = server.client().build()) {
      FutureTask<Lease> checkout = new FutureTask<>(() -> client.checkout(PATIENT));
      Thread thread = new Thread(checkout);
      thread.start();
      FakeServer.await(
          () -> server.seen.stream().anyMatch(call -> call.body().containsKey("ticket_id")));
      thread.interrupt();
      assertInstanceOf(
          InterruptedException.class,
          assertThrows(ExecutionException.class, checkout::get).getCause());
      awaitLeaving();
      grant.countDown();
      FakeServer.await(() -> server.returned().equals(List.of("lease-1")));
    }
  }

  @Test
  void aListenerIsToldPlaceAndEstimateAndMayEndTheWait() throws Exception {
    Thread waiting = Thread.currentThread();
    CheckoutRequest request =
        PATIENT.withQueueListener(place -> {
          assertEquals(new QueuePlace(3, Optional.of(Duration.ofMinutes(14))), place);
          assertEquals(waiting, Thread.currentThread());
          throw new UnsupportedOperationException();
        });
    try (LicenseClient client = server.client().build()) {
      assertThrows(UnsupportedOperationException.class, () -> client.checkout(request));
      awaitLeaving();
    }
  }

  @Test
  void closingTheClientLeavesTheQueue() {
    LicenseClient client = server.client().build();
    assertThrows(
        IllegalStateException.class,
        () -> client.checkout(PATIENT.withQueueListener(place -> client.close())));
    assertFalse(server.all("ticket-1").isEmpty());
  }

  @Test
  void anyNumberOfWaitsLeaveRoomForOtherCalls() throws Exception {
    CountDownLatch answers = server.hold("checkout");
    try (LicenseClient client = server.client().attemptTimeout(Duration.ofMinutes(5)).build()) {
      Leases leases = client.leases;
      for (int i = 0; i <= Dispatcher.MAX_REQUESTS; i++) {
        leases.loop.execute(() ->
            leases.checkout(PATIENT.orProduct("cad"), place -> {}, new CompletableFuture<>()));
      }
      client.returnLease("lease-99");
      FakeServer.await(() -> server.all("checkout").size() > Dispatcher.MAX_REQUESTS);
      assertEquals(List.of(), server.all("batch"));
      answers.countDown();
    }
  }

  @Test
  void aChangeOfIdlenessFollowsTheHeartbeatThatIsUnderWay() throws Exception {
    server.answers.remove("checkout");
    CountDownLatch answer = server.hold("heartbeat");
    try (LicenseClient client = server.client().build()) {
      Lease lease = client.checkout("alice");
      lease.setIdle(true);
      FakeServer.await(() -> server.all("heartbeat").size() == 1);
      lease.setIdle(false);
      answer.countDown();
      FakeServer.await(() -> server.all("heartbeat").size() == 2);
      assertTrue(server.all("heartbeat").get(0).body().containsKey("idle"));
      assertEquals(Map.of("lease_id", "lease-1"), server.all("heartbeat").get(1).body());
    }
  }
}
