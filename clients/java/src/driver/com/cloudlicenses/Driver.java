package com.cloudlicenses;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The driver of the conformance suite. It is in the library's package only to borrow its JSON. */
final class Driver {
  private final Map<Integer, Lease> leases = new ConcurrentHashMap<>();
  private final Map<Integer, Thread> checkouts = new ConcurrentHashMap<>();
  private volatile LicenseClient client;
  private volatile String productId;

  public static void main(String[] args) throws IOException {
    Driver driver = new Driver();
    // System.in asks how many bytes are ready, which Wine cannot tell of a pipe.
    BufferedReader in =
        new BufferedReader(new InputStreamReader(new FileInputStream(FileDescriptor.in), UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      Json command = Json.parse(line.getBytes(UTF_8));
      if (command.text("op").equals("end")) {
        end(command.text("by"));
        continue;
      }
      Thread thread = new Thread(() -> driver.answer(command));
      thread.setDaemon(true);
      thread.start();
    }
  }

  private static void end(String by) throws IOException {
    switch (by) {
      case "status" -> System.exit(3);
      case "interrupt" ->
          new ProcessBuilder("/bin/sh", "-c", "kill -INT " + ProcessHandle.current().pid()).start();
      default -> throw new IllegalStateException("the application has a bug");
    }
  }

  private static void shutDown(LicenseClient client) {
    try {
      Thread.sleep(2000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    client.close();
  }

  void answer(Json command) {
    Object id = command.members().get("id");
    try {
      print(Map.of("id", id, "ok", run(command)));
    } catch (LicenseException | InterruptedException | IOException | RuntimeException e) {
      print(Map.of("id", id, "error", describe(e)));
    }
  }

  private static synchronized void print(Map<String, ?> line) {
    System.out.writeBytes((Json.write(line) + "\n").getBytes(UTF_8));
    System.out.flush();
  }

  private Map<String, ?> run(Json command)
      throws LicenseException, InterruptedException, IOException {
    switch (command.text("op")) {
      case "open":
        productId = command.text("product_id");
        client = open(command);
        return Map.of("application", client.application().orElseThrow().toString());
      case "checkout":
        int id = command.integer("id");
        checkouts.put(id, Thread.currentThread());
        List<Integer> places = new ArrayList<>();
        Lease lease =
            client.checkout(
                request(command).withQueueListener(place -> note(places, place.number())));
        leases.put(id, lease);
        lease.onLost(cause -> print(Map.of("lost", id, "error", describe(cause))));
        Map<String, Object> ok = describe(lease);
        ok.put("places", places);
        return ok;
      case "cancel":
        checkouts.get(command.integer("lease")).interrupt();
        return Map.of();
      case "idle":
        leases.get(command.integer("lease")).setIdle(command.flag("idle"));
        return Map.of();
      case "borrow":
        return describe(client.borrow(request(command), seconds(command)));
      case "borrowed":
        return describe(client.borrowed(product(command)));
      case "extend":
        BorrowedSeat seat = client.borrowed(product(command));
        seat.extend(seconds(command));
        return describe(seat);
      case "return_borrowed":
        client.returnBorrowed(product(command));
        return Map.of();
      case "state":
        return describe(leases.get(command.integer("lease")));
      case "return":
        leases.get(command.integer("lease")).returnSeats();
        return Map.of();
      case "return_id":
        client.returnLease(command.text("lease_id"));
        return Map.of();
      case "verify":
        return describe(verifier(command).verify(command.text("token")));
      default:
        throw new IOException("unknown op " + command.text("op"));
    }
  }

  private static void note(List<Integer> places, int place) {
    if (places.isEmpty() || places.get(places.size() - 1) != place) {
      places.add(place);
    }
  }

  private String product(Json command) throws IOException {
    return command.has("product_id") ? command.text("product_id") : productId;
  }

  private static Duration seconds(Json command) throws IOException {
    return Duration.ofSeconds(command.integer("seconds"));
  }

  private static LicenseClient open(Json command) throws IOException {
    LicenseClient.Builder options =
        LicenseClient.builder()
            .productId(command.text("product_id"))
            .separateRequests(command.flag("separate"));
    if (!command.flag("from_env")) {
      options.serverUrl(command.text("server_url")).apiKey(command.text("api_key"));
    }
    ifGiven(command, "lease_dir", folder -> options.leaseDirectory(Path.of(folder)));
    ifGiven(command, "root_key", options::rootKey);
    ifGiven(command, "vendor_id", options::vendorId);
    ifGiven(command, "version", options::version);
    ifGiven(command, "hostname", options::hostname);
    ifGiven(command, "lib_version", options::libVersion);
    ifGiven(command, "ca_file", file -> options.caFile(Path.of(file)));
    ifGiven(command, "timeout_ms", millis -> options.timeout(millis(millis)));
    ifGiven(command, "attempt_timeout_ms", millis -> options.attemptTimeout(millis(millis)));
    ifGiven(command, "grace_ms", millis -> options.gracePeriod(millis(millis)));
    if (command.has("client_cert")) {
      options.clientCertificate(
          Path.of(command.text("client_cert")), Path.of(command.text("client_key")));
    }
    boolean returnAtExit = !command.has("return_at_exit") || command.flag("return_at_exit");
    LicenseClient client =
        options.endpoints(command.texts("endpoints")).returnAtExit(returnAtExit).build();
    if (!returnAtExit) {
      Runtime.getRuntime().addShutdownHook(new Thread(() -> shutDown(client)));
    }
    return client;
  }

  private static void ifGiven(Json command, String name, Consumer<String> option) {
    if (command.has(name)) {
      option.accept(command.members().get(name).toString());
    }
  }

  private static Duration millis(String number) {
    return Duration.ofMillis(Long.parseLong(number));
  }

  private static CheckoutRequest request(Json command) throws IOException {
    CheckoutRequest request =
        CheckoutRequest.forUser(
            command.has("user") ? command.text("user") : LicenseClient.loginName());
    for (Object member : command.members().keySet()) {
      String name = (String) member;
      request =
          switch (name) {
            case "product_id" -> request.withProductId(command.text(name));
            case "vendor_id" -> request.withVendorId(command.text(name));
            case "count" -> request.withCount(command.integer(name));
            case "version" -> request.withVersion(command.text(name));
            case "ttl_seconds" -> request.withTtl(Duration.ofSeconds(command.integer(name)));
            case "allow_overage" -> request.withOverage(command.flag(name));
            case "token" -> command.flag(name) ? request.withToken() : request;
            case "no_borrowed" -> command.flag(name) ? request.withNoBorrowed() : request;
            case "metadata" -> request.withMetadata(object(command, name));
            case "idempotency_key" -> request.withIdempotencyKey(command.text(name));
            case "wait_ms" -> request.withWait(Duration.ofMillis(command.integer(name)));
            case "fallbacks" -> request.withFallbacks(command.texts(name));
            case "project" -> request.withProject(command.text(name));
            default -> request;
          };
    }
    for (Json item : command.objects("with")) {
      int count = item.has("count") ? item.integer("count") : 1;
      request = request.with(item.text("product_id"), count, item.text("version"));
    }
    return request;
  }

  private static Map<String, Object> object(Json command, String name) {
    Map<String, Object> members = new HashMap<>();
    if (command.members().get(name) instanceof Map<?, ?> map) {
      map.forEach((key, value) -> members.put((String) key, value));
    }
    return members;
  }

  private TokenVerifier verifier(Json command) {
    if (!command.has("issuer") && !command.has("keys") && !command.has("root_key")) {
      return client.verifier();
    }
    TokenVerifier.Builder options = TokenVerifier.builder();
    if (client != null) {
      options.client(client);
    }
    ifGiven(command, "issuer", options::issuer);
    ifGiven(command, "root_key", options::rootKey);
    ifGiven(command, "vendor_id", options::vendorId);
    object(command, "keys").forEach((id, key) -> options.key(id, (String) key));
    return options.build();
  }

  private static Map<String, ?> describe(BorrowedSeat seat) {
    return Map.of(
        "id",
        seat.id(),
        "product_id",
        seat.productId(),
        "user",
        seat.user(),
        "count",
        seat.count(),
        "attributes",
        seat.attributes(),
        "remaining_seconds",
        seat.remaining().toSeconds());
  }

  private static Map<String, Object> describe(Lease lease) {
    Map<String, Object> out =
        new HashMap<>(
            Map.of(
                "id",
                lease.id(),
                "license_id",
                lease.licenseId(),
                "product_id",
                lease.productId(),
                "user",
                lease.user(),
                "type",
                name(lease.type()),
                "count",
                lease.count(),
                "overage_count",
                lease.overageCount(),
                "shared_count",
                lease.sharedCount(),
                "replayed",
                lease.isReplayed(),
                "lost",
                lease.isLost()));
    out.put("borrowed", lease.isBorrowed());
    out.put("borrowed_skipped", lease.borrowedSkipped().orElse(""));
    out.put("refusal", lease.refusal().orElse(null) instanceof RefusedException e ? e.code() : "");
    out.put("license_ends_at", lease.licenseEndsAt().map(Instant::toString).orElse(""));
    out.put("grace_ends_at", lease.graceEndsAt().map(Instant::toString).orElse(""));
    out.put("units", lease.units());
    out.put("pool_product_id", lease.poolProductId());
    out.put("attributes", lease.attributes());
    out.put("with", lease.with().stream().map(Driver::describe).toList());
    lease.token().ifPresent(token -> out.put("token", token));
    return out;
  }

  private static Map<String, ?> describe(JobLease lease) {
    return Map.of(
        "id",
        lease.id(),
        "license_id",
        lease.licenseId(),
        "product_id",
        lease.productId(),
        "count",
        lease.count(),
        "overage_count",
        lease.overageCount(),
        "attributes",
        lease.attributes());
  }

  private static Map<String, ?> describe(JobClaims claims) {
    return Map.of(
        "lease_id",
        claims.leaseId(),
        "product_id",
        claims.productId(),
        "count",
        claims.count(),
        "attributes",
        claims.attributes());
  }

  private static Map<String, ?> describe(Claims claims) {
    return Map.of(
        "lease_id",
        claims.leaseId(),
        "user",
        claims.user(),
        "issuer",
        claims.issuer(),
        "license_id",
        claims.licenseId(),
        "product_id",
        claims.productId(),
        "type",
        name(claims.type()),
        "count",
        claims.count(),
        "fingerprint",
        claims.fingerprint(),
        "attributes",
        claims.attributes(),
        "with",
        claims.with().stream().map(Driver::describe).toList());
  }

  private static String name(LeaseType type) {
    return type.name().toLowerCase(Locale.ROOT);
  }

  private static Map<String, ?> describe(Exception error) {
    Map<String, Object> out = new HashMap<>(Map.of("message", String.valueOf(error.getMessage())));
    if (error instanceof RefusedException e) {
      out.putAll(
          Map.of(
              "kind",
              "refused",
              "type",
              e.getClass().getSimpleName(),
              "code",
              e.code(),
              "status",
              e.status(),
              "detail",
              e.detail(),
              "product_id",
              e.productId(),
              "request_id",
              e.requestId(),
              "retryable",
              e.isRetryable()));
    } else if (error instanceof UnfinishedException e) {
      out.putAll(
          Map.of(
              "kind",
              "unfinished",
              "unknown",
              e.isOutcomeUnknown(),
              "idempotency_key",
              e.idempotencyKey().orElse("")));
    } else if (error instanceof TokenException e) {
      out.put(
          "kind",
          switch (e.reason()) {
            case INVALID -> "token";
            case EXPIRED -> "token_expired";
            case NOT_YET_VALID -> "token_not_yet";
            case WRONG_ISSUER -> "token_issuer";
          });
    } else if (error instanceof NotBorrowedException) {
      out.put("kind", "not_borrowed");
    } else if (error instanceof LapsedException) {
      out.put("kind", "lapsed");
    } else {
      out.put("kind", error instanceof ConfigException ? "config" : error.getClass().getName());
    }
    return out;
  }
}
