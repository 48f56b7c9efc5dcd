package com.cloudlicenses;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/** Lets the application's threads wait for what happens on the loop. */
final class Await {
  private Await() {}

  static <T> CompletableFuture<T> start(Loop loop, Supplier<CompletableFuture<T>> task) {
    return CompletableFuture.supplyAsync(task, loop::execute).thenCompose(result -> result);
  }

  static <T> T result(CompletableFuture<T> future) throws LicenseException, InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof LicenseException failure) {
        failure.fillInStackTrace(); // the loop's stack tells the caller nothing
        throw failure;
      }
      throw new IllegalStateException(e.getCause().getMessage(), e.getCause());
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
