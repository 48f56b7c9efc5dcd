package com.cloudlicenses;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each test has a lease that has expired during a night's sleep. */
class RegainTest {
  private static final Map<String, ?> DECLINED = FakeServer.refusal(409, "overage_declined");

  private final FakeServer server = new FakeServer();
  private final VirtualLoop loop = new VirtualLoop(new AtomicLong());
  private Leases leases;
  private Lease lease;

  private void expire(Duration grace, Function<FakeServer.Seen, Map<String, ?>> checkout) {
    leases = new Leases(Settings.of(server.client().gracePeriod(grace)), loop);
    CompletableFuture<Lease> result = new CompletableFuture<>();
    leases.checkout(CheckoutRequest.forUser("alice").orProduct("cad"), place -> {}, result);
    loop.run(0);
    lease = result.getNow(null);
    server.seen.clear();
    server.answers.put("checkout", checkout);
    server.answers.put(
        "heartbeat",
        call ->
            call.body().containsValue("lease-1") ? FakeServer.refusal(410, "lease_expired") : null);
    loop.sleep(8 * 3600, true);
  }

  private long keys() {
    return server.all("checkout").stream().map(FakeServer.Seen::key).distinct().count();
  }

  private List<Boolean> regains() {
    return server.all("checkout").stream().map(call -> call.body().containsKey("regain")).toList();
  }

  @AfterEach
  void stop() {
    leases.close();
    loop.run(4);
    server.close();
  }

  @Test
  void withoutAGracePeriodTheNetworkHasTwoMinutes() {
    expire(Duration.ZERO, call -> null);
    loop.online = false;
    loop.run(105);
    loop.online = true;
    loop.run(30);
    assertEquals("lease-2", lease.id());
    assertFalse(lease.isLost());
    assertEquals(List.of(true), regains());
  }

  @ParameterizedTest
  @CsvSource({"429, ''", "429, rate_limited", "500, ''", "500, internal", "503, no_leader"})
  void aBusyServerIsAskedUntilTheLapseAndGetsItsPause(int status, String code) {
    expire(
        Duration.ZERO,
        call -> {
          call.request().getResponseHeaders().add("Retry-After", "50");
          return FakeServer.refusal(status, code);
        });
    loop.run(45);
    assertEquals(List.of(true), regains());
    loop.run(70);
    assertTrue(regains().size() > 3, "a pause takes at most half the time that is left");
    assertFalse(lease.isLost());
    assertEquals(Optional.empty(), lease.refusal());
    loop.run(10);
    assertInstanceOf(LapsedException.class, lease.lossCause().orElseThrow());
    assertFalse(regains().contains(false));
    assertEquals(1, keys());
  }

  @Test
  void aPaidCheckoutIsRepeatedAsItWasAndItsRefusalIsFinal() {
    expire(
        Duration.ofHours(1),
        call -> regains().size() == 2 ? FakeServer.refusal(500, "internal") : DECLINED);
    loop.run(30);
    assertEquals(List.of(true, false, false), regains());
    assertEquals(2, keys());
    assertInstanceOf(Refused.OverageDeclined.class, lease.lossCause().orElseThrow());
  }

  @Test
  void aLeaseThatIsReturnedMeanwhileBuysNothing() {
    CompletableFuture<CompletableFuture<Void>> returned = new CompletableFuture<>();
    expire(
        Duration.ofHours(1),
        call -> {
          loop.execute(() -> returned.complete(leases.giveBack("lease-1")));
          return DECLINED;
        });
    loop.run(30);
    assertEquals(List.of(true), regains());
    assertTrue(returned.getNow(null).isDone());
    assertFalse(lease.isLost());
  }
}
