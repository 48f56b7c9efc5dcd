package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a program in a JVM of its own, without LANG. */
class ProgramTest {
  private final FakeServer server = new FakeServer();

  static final class Program {
    private static void report(Thread thread, Throwable failure) {
      System.out.println("handled " + failure.getMessage());
    }

    private static void fail() {
      throw new IllegalStateException("bug");
    }

    private static void failInAnotherThread() throws InterruptedException {
      Thread other = new Thread(Program::fail);
      other.start();
      other.join();
    }

    private static void after(Thread thread, Runnable work) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
      work.run();
    }

    public static void main(String[] args) throws Exception {
      String end = args[1];
      Thread main = Thread.currentThread();
      if (end.equals("earlier handler")) {
        main.setUncaughtExceptionHandler(Program::report);
      }
      LicenseClient.Builder options = FakeServer.options("http://127.0.0.1:" + args[0]);
      LicenseClient client = options.returnAtExit(!end.equals("own hook")).build();
      Lease lease = client.checkout(LicenseClient.loginName());
      switch (end) {
        case "none" -> {
          return;
        }
        case "later handler" -> Thread.setDefaultUncaughtExceptionHandler(Program::report);
        case "closing handler" ->
            Thread.setDefaultUncaughtExceptionHandler((t, e) -> lease.close());
        case "own hook" -> Runtime.getRuntime().addShutdownHook(new Thread(client::close));
        case "second client" -> {
          LicenseClient second = options.build();
          second.close();
          second.close();
        }
        case "going on" -> new Thread(() -> after(main, lease::close)).start();
        case "later exit" -> new Thread(() -> after(main, () -> System.exit(0))).start();
        case "canceled" -> throw new InterruptedException("stop");
        case "survived" -> {
          failInAnotherThread();
          main.getUncaughtExceptionHandler().uncaughtException(main, new Error("only reported"));
          return;
        }
        case "exiting handler" -> {
          Thread.setDefaultUncaughtExceptionHandler((t, e) -> System.exit(7));
          failInAnotherThread();
        }
        default -> {}
      }
      fail();
    }
  }

  private record Result(int status, String output) {}

  private Result run(String end, String... before) throws Exception {
    List<String> command = new ArrayList<>(List.of(before));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(Program.class.getName(), "" + server.port(), end));
    ProcessBuilder program = new ProcessBuilder(command).redirectErrorStream(true);
    program.environment().keySet().retainAll(List.of("PATH"));
    Process process = program.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @ParameterizedTest
  @CsvSource({
    "earlier handler, true, 1, handled bug",
    "later handler, true, 1, handled bug",
    "closing handler, true, 1, ''",
    "exiting handler, true, 7, ''",
    "own hook, true, 1, Exception in thread \"main\" java.lang.IllegalStateException: bug",
    "second client, true, 1, bug",
    "going on, false, 1, bug",
    "later exit, false, 0, bug",
    "canceled, false, 1, stop",
    "survived, false, 0, only reported"
  })
  void onlyAnExceptionThatEndsTheProgramIsACrash(
      String end, boolean crashed, int status, String output) throws Exception {
    Result result = run(end);
    assertEquals(status, result.status(), result.output());
    assertTrue(result.output().contains(output), result.output());
    assertEquals(crashed, server.all("return").get(0).body().containsKey("crashed"));
  }

  @EnabledOnOs(OS.LINUX)
  @ParameterizedTest
  @CsvSource({"prüfer:x:0:0::/:/bin/sh, other", "other:x:5:0::/:/bin/sh, prüfer"})
  void aLoginBeyondAsciiArrivesWhole(String account, String variable, @TempDir Path etc)
      throws Exception {
    Files.writeString(etc.resolve("passwd"), account + "\n");
    Files.writeString(etc.resolve("nsswitch.conf"), "passwd: files\n");
    String script =
        """
        set -e
        mount --bind %1$s/passwd /etc/passwd
        mount --bind %1$s/nsswitch.conf /etc/nsswitch.conf
        USER=%2$s exec "$@"
        """;
    Path start = Files.writeString(etc.resolve("start"), script.formatted(etc, variable));
    Result result = run("none", "unshare", "--mount", "--map-root-user", "sh", start.toString());
    assertEquals(new Result(0, ""), result);
    assertEquals("prüfer", server.all("checkout").get(0).body().get("user"));
  }
}
