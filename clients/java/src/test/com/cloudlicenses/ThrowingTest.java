package com.cloudlicenses;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls end and leases lapse if a step on the scheduler throws. The wall clock does it here. */
class ThrowingTest {
  private final Error planted = new StackOverflowError("planted");
  private final AtomicReference<String> failingIn = new AtomicReference<>();
  private final FakeServer server = new FakeServer();
  private Thread.UncaughtExceptionHandler usual;
  private LicenseClient client;

  @BeforeEach
  void start() {
    usual = Thread.getDefaultUncaughtExceptionHandler();
    Thread.setDefaultUncaughtExceptionHandler((thread, e) -> assertSame(planted, e));
    LicenseClient.Builder options = server.client();
    options.wallMillis =
        () -> {
          String method = failingIn.get();
          if (Arrays.stream(new Throwable().getStackTrace())
              .anyMatch(at -> at.getMethodName().equals(method))) {
            failingIn.set(null);
            throw planted;
          }
          return System.currentTimeMillis();
        };
    client = options.build();
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
    Thread.setDefaultUncaughtExceptionHandler(usual);
  }

  @ParameterizedTest
  @CsvSource({"launch, 0", "hold, 0", "untilBeat, 0", "answered, 60", "askAgain, 60", "keep, 60"})
  void aCheckoutEndsAndLeavesNoSeat(String method, int waitSeconds) throws Exception {
    server.answers.put(
        "checkout",
        call ->
            call.body().containsKey("wait_seconds") && !call.body().containsKey("ticket_id")
                ? Map.of("status", 202, "ticket_id", "ticket-1", "place", 1)
                : null);
    failingIn.set(method);
    CheckoutRequest request =
        CheckoutRequest.forUser("alice").withWait(Duration.ofSeconds(waitSeconds));
    assertSame(
        planted,
        assertThrows(IllegalStateException.class, () -> client.checkout(request)).getCause());
    if (method.matches("hold|untilBeat|keep")) {
      FakeServer.await(() -> server.returned().contains("lease-1"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"step", "launch", "tryAgain", "watch"})
  void aLeaseLapses(String method) throws Exception {
    server.ttlSeconds = 3;
    server.answers.put("heartbeat", call -> FakeServer.refusal(403, "ip_not_allowed"));
    Lease lease = client.checkout("alice");
    failingIn.set(method);
    FakeServer.await(lease::isLost);
    assertInstanceOf(LapsedException.class, lease.lossCause().orElseThrow());
    assertNull(failingIn.get());
  }

  @Test
  void aLossIsToldIfNoThreadCanBeStartedForAMoment() throws Exception {
    Loop loop = new Loop(System::currentTimeMillis);
    ThreadPoolExecutor workers = (ThreadPoolExecutor) loop.workers;
    ThreadFactory factory = workers.getThreadFactory();
    AtomicBoolean failed = new AtomicBoolean();
    workers.setThreadFactory(task -> {
      if (!failed.getAndSet(true)) {
        throw new OutOfMemoryError("unable to create native thread");
      }
      return factory.newThread(task);
    });
    Keeper keeper = new Keeper(client.leases, CheckoutRequest.forUser("alice"), "");
    CompletableFuture<LicenseException> told = new CompletableFuture<>();
    new Lease(loop, keeper, false).onLost(told::complete);
    keeper.lost.complete(new LapsedException(null));
    assertInstanceOf(LapsedException.class, told.get());
    assertTrue(failed.get());
  }
}
