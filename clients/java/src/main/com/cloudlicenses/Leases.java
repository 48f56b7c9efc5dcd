package com.cloudlicenses;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/** The leases of one client, and the checkouts that may become some. Used on the loop only. */
final class Leases {
  /** How long closing waits for a server that is away. */
  static final long CLOSE_LIMIT = 3 * Loop.SECOND;

  /** How long checkouts wait for the return of what a crashed program left. */
  private static final long RECOVERY_LIMIT = 2 * Loop.SECOND;

  /** How long the return of a grant that does not count may take. */
  private static final long REJECT_LIMIT = 2 * Loop.SECOND;

  /** After a longer sleep the network may be another one, where old connections only hang. */
  private static final long LONG_ASLEEP = 30 * Loop.SECOND;

  private record Checkout(
      CheckoutRequest request, Consumer<QueuePlace> places, CompletableFuture<Lease> result) {}

  final Settings settings;
  final Loop loop;
  final Dispatcher dispatcher;
  final LostFiles lostFiles;
  private final Transport transport;
  private final LeaseFile file;
  private final Set<Keeper> keepers = new LinkedHashSet<>();
  private final Map<String, Keeper> byId = new HashMap<>();
  private final Map<CompletableFuture<Lease>, Call<Grant>> checkouts = new HashMap<>();
  private final Map<CompletableFuture<Lease>, Waiter> waiters = new HashMap<>();
  private final Set<String> swept = new HashSet<>(); // leftovers that the server has answered for
  private final Set<String> lapsed = new HashSet<>(); // while the server may still have them
  private CompletableFuture<Void> recovered;
  private CompletableFuture<Void> closing;
  private Loop.Moment lastLook;
  private Future<?> watch;

  Leases(Settings settings, Loop loop) {
    this.settings = settings;
    this.loop = loop;
    transport = new Transport(settings, loop);
    transport.prepare();
    dispatcher = new Dispatcher(settings, loop, transport);
    file = new LeaseFile(settings.leaseDirectory(), settings.leasePrefix());
    lostFiles = new LostFiles(settings.leaseDirectory(), settings.leasePrefix());
  }

  boolean isClosed() {
    return closing != null;
  }

  /** Begins a checkout once what crashed programs left has been returned, unless it is given up. */
  private void whenRecovered(CompletableFuture<?> result, Runnable checkout) {
    Loop.toward(result, () -> recoverAndRun(result, checkout));
  }

  private void recoverAndRun(CompletableFuture<?> result, Runnable checkout) {
    if (recovered == null && !isClosed()) {
      recover();
    }
    if (isClosed()) {
      result.completeExceptionally(LicenseClient.closedException());
    } else if (!recovered.isDone()) {
      recovered.thenRun(() -> loop.execute(() -> whenRecovered(result, checkout)));
    } else if (!result.isDone()) {
      checkout.run();
    }
  }

  /** The caller gives up by canceling the result. {@code places} is told on the loop. */
  void checkout(
      CheckoutRequest request, Consumer<QueuePlace> places, CompletableFuture<Lease> result) {
    whenRecovered(
        result,
        () -> {
          Checkout checkout = new Checkout(request, places, result);
          String kind = LostFiles.kind(request);
          // The caller's key names a lost lease if it is from the failure of such a checkout.
          String key = request.idempotencyKey;
          LostFiles.Claim claim =
              key == null ? lostFiles.claim(kind) : lostFiles.claimNamed(kind, key);
          if (claim == null) {
            ask(
                checkout,
                request.key(),
                (answer, failure) -> ended(request, result, answer, failure));
          } else {
            continueLost(checkout, claim);
          }
        });
  }

  private void ask(Checkout checkout, String key, Call.Listener<Grant> listener) {
    CheckoutRequest request = checkout.request();
    if (request.waitNanos > 0) {
      Waiter waiter = new Waiter(this, request, key, checkout.places(), checkout.result());
      waiters.put(checkout.result(), waiter);
      waiter.start(listener);
    } else {
      Call<Grant> call = Call.checkout(request.body(), key).provedTo(settings.root());
      checkouts.put(checkout.result(), dispatcher.start(call, settings.timeoutNanos(), listener));
    }
  }

  /**
   * Checks out as the new start of a lost lease. If the server still has that, it is in the way.
   */
  private void continueLost(Checkout checkout, LostFiles.Claim claim) {
    CompletableFuture<Lease> result = checkout.result();
    result.whenComplete((lease, failure) -> loop.execute(claim::release));
    Call.Listener<Grant> last =
        (answer, failure) -> {
          if (failure == null) {
            claim.continued();
          }
          claim.release();
          ended(checkout.request(), result, answer, failure);
        };
    Call.Listener<Grant> first =
        (answer, failure) -> {
          // A server or agent of 1.1.0 refuses such a key.
          boolean old =
              failure instanceof Refused.LeaseReleased || failure instanceof Refused.InvalidField;
          if (old && !result.isDone()) {
            Loop.toward(result, () -> ask(checkout, checkout.request().key(), last));
          } else {
            last.ended(answer, failure);
          }
        };
    String id = claim.leaseId();
    Runnable next = () -> ask(checkout, Call.replacingKey(id, 0), first);
    if (checkout.request().idempotencyKey != null) {
      ask(checkout, checkout.request().key(), last);
    } else if (swept.contains(id)) {
      next.run();
    } else {
      call(Call.giveBack(id, true), RECOVERY_LIMIT)
          .whenComplete((at, failure) -> whenRecovered(result, next));
    }
  }

  private void ended(
      CheckoutRequest request,
      CompletableFuture<Lease> result,
      Call.Answer<Grant> answer,
      LicenseException failure) {
    checkouts.remove(result);
    waiters.remove(result);
    if (failure != null) {
      result.completeExceptionally(failure);
    } else if (request.idempotencyKey == null || !result.isCancelled()) { // see abandon
      Loop.toward(result, () -> granted(request, result, answer));
    }
  }

  private void granted(
      CheckoutRequest request, CompletableFuture<Lease> result, Call.Answer<Grant> answer) {
    Grant grant = answer.value();
    if (settings.root() != null && grant.ended() != null) {
      result.completeExceptionally(grant.ended()); // it has no token
      return;
    }
    Keeper keeper =
        new Keeper(this, request.narrowedTo(grant.productId()), LostFiles.kind(request));
    try {
      deliver(keeper, keeper.verify(request, answer), result);
    } catch (TokenException e) {
      reject(grant).thenRun(() -> result.completeExceptionally(e));
    }
  }

  /** Returns a grant that does not count, as it may hold seats all the same. Never fails. */
  CompletableFuture<?> reject(Grant grant) {
    return call(Call.giveBack(grant.id(), true), REJECT_LIMIT).exceptionally(failure -> null);
  }

  /** Checks out seats that are neither kept alive nor returned. */
  CompletableFuture<Grant> borrow(String body, String key) {
    CompletableFuture<Void> ready = new CompletableFuture<>();
    whenRecovered(ready, () -> ready.complete(null));
    return ready.thenCompose(now -> call(Call.checkout(body, key), settings.timeoutNanos()));
  }

  private void deliver(Keeper fresh, Call.Answer<Grant> answer, CompletableFuture<Lease> result) {
    // A key that is used twice gives the same lease, which must have one keeper.
    Keeper known = answer.value().ended() == null ? byId.get(answer.value().id()) : null;
    if (known != null && known.isActive()) {
      result.complete(new Lease(loop, known, answer.replayed()));
      return;
    }
    if (known != null) {
      forget(known); // it is being returned; the first heartbeat will tell whether that has worked
    }
    boolean taken = false;
    try {
      fresh.keep(answer, answer.sentAt());
      taken = result.complete(new Lease(loop, fresh, answer.replayed()));
    } finally {
      if (!taken) {
        fresh.undelivered = true;
        fresh.giveBack();
      }
    }
  }

  /**
   * Ends a canceled checkout. A seat that it gets is returned, unless the caller chose the key and
   * may be about to ask for that very seat again.
   */
  void abandon(CheckoutRequest request, CompletableFuture<Lease> result) {
    Waiter waiter = waiters.remove(result);
    if (waiter != null) {
      waiter.cancel();
    }
    Call<Grant> call = checkouts.remove(result);
    if (call != null && request.idempotencyKey != null) {
      dispatcher.cancel(call);
    } else if (call != null) {
      dispatcher.windDown(call);
    }
  }

  CompletableFuture<Void> giveBack(String leaseId) {
    Keeper keeper = byId.get(leaseId);
    if (keeper != null) {
      return keeper.giveBack();
    }
    return call(Call.giveBack(leaseId, lapsed.contains(leaseId)), settings.timeoutNanos())
        .thenApply(at -> null);
  }

  <T> CompletableFuture<T> call(Call<T> call, long limitNanos) {
    CompletableFuture<T> result = new CompletableFuture<>();
    dispatcher.start(
        call,
        limitNanos,
        (answer, failure) -> {
          if (failure == null) {
            result.complete(answer.value());
          } else {
            result.completeExceptionally(failure);
          }
        });
    return result;
  }

  /** Notes a keeper's new grant, which replaces {@code previous} unless that is null. */
  void hold(Keeper keeper, Grant previous) {
    if (keepers.isEmpty() && !isClosed()) {
      lastLook = loop.now();
      watch = loop.every(Loop.SECOND, this::watch);
    }
    keepers.add(keeper);
    keeper.grant.ids().forEach(id -> byId.put(id, keeper));
    file.add(keeper.grant.id(), keeper.kind);
    if (previous != null && !previous.id().equals(keeper.grant.id())) {
      file.remove(previous.id());
    }
  }

  /** Notes a lapse, before the keeper is forgotten and the program is told. */
  void lapsed(Keeper keeper) {
    String id = keeper.grant.id();
    lostFiles.add(id, keeper.kind);
    lapsed.add(id);
    loop.after(keeper.grant.ttlNanos(), () -> lapsed.remove(id));
  }

  void forget(Keeper keeper) {
    if (keepers.remove(keeper)) {
      keeper.ids.forEach(id -> byId.remove(id, keeper));
      file.remove(keeper.grant.id());
    }
    if (keepers.isEmpty()) {
      Loop.cancel(watch);
    }
  }

  private void watch() {
    keepers.forEach(Keeper::resumeIfStuck);
    noticeSleep();
  }

  /** Tells whether there has been a sleep since the last look. If so, it wakes all keepers. */
  boolean noticeSleep() {
    Loop.Moment now = loop.now();
    long slept = now.asleepNanos() - lastLook.asleepNanos();
    lastLook = now;
    if (slept > LONG_ASLEEP) {
      transport.reconnect();
    }
    if (slept > 0) {
      List.copyOf(keepers).forEach(Keeper::woke);
    }
    return slept > 0;
  }

  /**
   * Returns the leases of programs that have ended without doing so, and learns of the lost ones.
   */
  private void recover() {
    CompletableFuture<Void> over = new CompletableFuture<>();
    List<Path> listing = file.listing();
    // Another process may sweep one of our files meanwhile.
    boolean met = listing.stream().anyMatch(file::isOurs);
    recovered =
        over.thenRun(() -> Loop.runLoudly(() -> lostFiles.learn(met ? file.listing() : listing)));
    Future<?> limit = loop.after(RECOVERY_LIMIT, () -> over.complete(null));
    CompletableFuture<?>[] files =
        file.claimLeftovers(listing, lostFiles).stream()
            .map(this::recover)
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(files)
        .thenRun(() -> {
          Loop.cancel(limit);
          over.complete(null);
        });
  }

  private CompletableFuture<?> recover(LeaseFile.Leftover leftover) {
    CompletableFuture<?>[] returns =
        leftover.ids().stream()
            .map(id ->
                call(Call.giveBack(id, true).inBackground(), settings.timeoutNanos())
                    // A refusal is final: the lease has ended, or the server will let it
                    // expire.
                    .handle((at, failure) ->
                        (failure == null
                                || (failure instanceof RefusedException e && !e.isRetryable()))
                            && swept.add(id)))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(returns)
        .thenRun(() -> leftover.release(swept.containsAll(leftover.ids())));
  }

  /** Returns all seats, as far as that is possible within {@link #CLOSE_LIMIT}. */
  CompletableFuture<Void> close() {
    if (closing != null) {
      return closing;
    }
    closing = new CompletableFuture<>();
    Loop.cancel(watch);
    Map.copyOf(checkouts)
        .forEach((result, call) -> {
          result.completeExceptionally(LicenseClient.closedException());
          dispatcher.windDown(call);
        });
    Map.copyOf(waiters)
        .forEach((result, waiter) -> {
          result.completeExceptionally(LicenseClient.closedException());
          waiter.cancel();
        });
    List.copyOf(keepers).forEach(Keeper::giveBack);
    CompletableFuture<Void> idle = dispatcher.whenIdle();
    Future<?> limit = loop.after(CLOSE_LIMIT, () -> idle.complete(null));
    idle.thenRun(() ->
        loop.execute(() -> {
          Loop.cancel(limit);
          dispatcher.close();
          transport.close();
          file.close();
          closing.complete(null);
        }));
    return closing;
  }
}
