package com.cloudlicenses;

import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Lets the application's threads wait for what happens on the loop. */
final class Await {
  private Await() {}

  static <T> CompletableFuture<T> start(Loop loop, Supplier<CompletableFuture<T>> task) {
    return CompletableFuture.supplyAsync(task, loop::execute).thenCompose(result -> result);
  }

  static <T> T result(Future<T> future) throws LicenseException, InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof LicenseException failure) {
        failure.fillInStackTrace(); // the loop's stack tells the caller nothing
        throw failure;
      }
      if (e.getCause() instanceof ConfigException failure) {
        failure.fillInStackTrace();
        throw failure;
      }
      throw new IllegalStateException(e.getCause().getMessage(), e.getCause());
    }
  }

  /** Checks out, and meanwhile tells the request's listener the places in the queue. */
  static Lease checkout(Leases leases, CheckoutRequest request)
      throws LicenseException, InterruptedException {
    CompletableFuture<Lease> result = new CompletableFuture<>();
    BlockingQueue<Optional<QueuePlace>> places = new LinkedBlockingQueue<>();
    result.whenComplete((lease, failure) -> places.add(Optional.empty()));
    leases.loop.execute(
        () -> leases.checkout(request, place -> places.add(Optional.of(place)), result));
    try {
      for (Optional<QueuePlace> place = places.take(); place.isPresent(); place = places.take()) {
        request.listener.accept(place.get());
      }
      return result(result);
    } catch (InterruptedException e) {
      if (result.cancel(false)) {
        leases.loop.execute(() -> leases.abandon(request, result));
      } else if (!result.isCompletedExceptionally()) {
        Thread.currentThread().interrupt(); // both at once: the lease must not be dropped
        return result.join();
      }
      throw e;
    } catch (RuntimeException | Error e) { // the listener's
      result.cancel(false);
      leases.loop.execute(() -> leases.abandon(request, result));
      result.thenAccept(Lease::abandon);
      throw e;
    }
  }

  /** Waits in spite of an interrupt, which it keeps: an interrupted thread cleans up, too. */
  static void quietly(CompletableFuture<?> future, long limitNanos) {
    long deadline = System.nanoTime() + limitNanos;
    boolean interrupted = false;
    while (!future.isDone() && deadline - System.nanoTime() > 0) {
      try {
        future.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        interrupted = true;
      } catch (ExecutionException | TimeoutException e) {
        break;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
