package com.cloudlicenses;

import java.lang.Thread.UncaughtExceptionHandler;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;

/**
 * Watches for the program's end while a client is open, and tells a crash from an ordinary exit.
 *
 * <p>The JVM tells a shutdown hook no reason. So the main thread gets a handler of uncaught
 * exceptions, which passes each on to the handler before it. The default handler stays the
 * program's.
 */
final class Exit {
  private record Witness(Thread main, UncaughtExceptionHandler next)
      implements UncaughtExceptionHandler {
    @Override
    public void uncaughtException(Thread thread, Throwable failure) {
      try {
        boolean canceled =
            failure instanceof InterruptedException || failure instanceof CancellationException;
        // Some libraries call the handler only to report, and the thread goes on.
        if (!canceled && !isShuttingDown() && isDying(main.getStackTrace())) {
          failedMain = main;
        }
      } finally {
        next.uncaughtException(thread, failure);
      }
    }

    void leave() {
      if (main.getUncaughtExceptionHandler() == this) {
        main.setUncaughtExceptionHandler(next == main.getThreadGroup() ? null : next);
      }
    }
  }

  /** The stacks of the threads that have called exit, as for a signal. Loaded in the shutdown. */
  private static final class Exiting {
    static final List<StackTraceElement[]> STACKS =
        Thread.getAllStackTraces().values().stream()
            .filter(stack -> isIn(stack, "java.lang.Shutdown", "exit"))
            .toList();
  }

  private static volatile Thread failedMain;

  // The class's lock guards these three.
  private static int openClients;
  private static Witness witness; // null without a main thread
  private boolean closed;

  private final Thread hook;

  /** {@code atExit} runs when the JVM shuts down, unless this is closed before. */
  Exit(Runnable atExit) {
    hook = new Thread(atExit, "cloudlicenses-shutdown");
    try {
      Runtime.getRuntime().addShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down already, so only the client's close() can return the seats.
    }
    synchronized (Exit.class) {
      openClients++;
      if (openClients == 1) {
        witness = watchMain();
      }
    }
  }

  private static Witness watchMain() {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().equals("main") && !thread.isDaemon()) {
        Witness fresh = new Witness(thread, thread.getUncaughtExceptionHandler());
        thread.setUncaughtExceptionHandler(fresh);
        return fresh;
      }
    }
    return null;
  }

  /** Leaves nothing behind that would keep a plug-in's classes loaded. */
  void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, and the hook finds nothing left to do.
    }
    synchronized (Exit.class) {
      openClients -= closed ? 0 : 1;
      closed = true;
      if (openClients == 0 && witness != null) {
        witness.leave();
        witness = null;
      }
    }
  }

  /** Tells whether an uncaught exception is ending the program now. */
  static boolean isCrash() {
    Thread main = failedMain;
    if (isShuttingDown()) {
      return Exiting.STACKS.isEmpty()
          ? main != null
          : Exiting.STACKS.stream().anyMatch(Exit::isDying);
    }
    return main != null && main.isAlive(); // the program's own handler is running
  }

  private static boolean isShuttingDown() {
    try {
      Runtime.getRuntime().removeShutdownHook(Thread.currentThread());
      return false;
    } catch (IllegalStateException e) {
      return true;
    }
  }

  private static boolean isDying(StackTraceElement[] stack) {
    return isIn(stack, "java.lang.Thread", "dispatchUncaughtException");
  }

  private static boolean isIn(StackTraceElement[] stack, String type, String method) {
    return Stream.of(stack)
        .anyMatch(at -> at.getClassName().equals(type) && at.getMethodName().equals(method));
  }
}
