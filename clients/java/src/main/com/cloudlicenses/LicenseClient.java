package com.cloudlicenses;

import java.nio.file.Path;
import java.security.PublicKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLContext;

/**
 * Checks seats out of one tenant's license server. Safe for concurrent use: make one for the whole
 * application. Its seats are returned when it is closed, or else when the JVM shuts down.
 *
 * <p>After an uncaught exception they are returned as crashed, so the restart is free. A {@code
 * try} block with the client or the lease as its resource closes them too early for that.
 *
 * <pre>{@code
 * LicenseClient client = LicenseClient.builder().productId("davinci-configurator-se").build();
 * Lease lease = client.checkout("alice@mercedes.com");
 * lease.onLost(cause -> saveAndStop());
 * work();
 * client.close();
 * }</pre>
 */
public final class LicenseClient implements AutoCloseable {
  /** The version of this library. */
  public static final String VERSION = "1.2.0";

  final Leases leases;
  private final Loop loop;
  private final TokenVerifier verifier;
  private final Borrower borrower;
  private final BorrowedLeases borrowedLeases;
  private final Exit exit;

  private LicenseClient(Settings settings, boolean returnAtExit) {
    leases = new Leases(settings, new Loop(settings.wallMillis()));
    loop = leases.loop;
    verifier = TokenVerifier.builder().client(this).build();
    borrower = new Borrower(leases, verifier);
    borrowedLeases = new BorrowedLeases(borrower, loop);
    exit = new Exit(returnAtExit ? this::returnAll : () -> {});
  }

  /** {@return a builder whose defaults come from the environment, or a file of settings} */
  public static Builder builder() {
    return new Builder();
  }

  /** {@return the name of this process's account, which is the command's default user} */
  public static String loginName() {
    return Login.name(System.getProperty("user.name", ""), Machine.environment());
  }

  /**
   * Checks out one seat of the client's product.
   *
   * @param user who uses it
   * @return the lease, whose heartbeats have started
   * @throws LicenseException see {@link #checkout(CheckoutRequest)}
   * @throws InterruptedException see {@link #checkout(CheckoutRequest)}
   */
  public Lease checkout(String user) throws LicenseException, InterruptedException {
    return checkout(CheckoutRequest.forUser(user));
  }

  /**
   * Checks out seats. It retries until the answer is definite or the timeout is over, or else the
   * request's {@linkplain CheckoutRequest#withWait wait}.
   *
   * <p>A seat that this machine has {@linkplain #borrow borrowed} for the same product and user is
   * taken first, without a network. If it doesn't fit, {@link Lease#borrowedSkipped()} or the
   * exception's message says why.
   *
   * @param request what is wanted
   * @return the lease, whose heartbeats have started
   * @throws LicenseException a {@link RefusedException}, such as {@link
   *     Refused.LicenseUnavailable}, or an {@link UnfinishedException} if there was no definite
   *     answer. With a root key, a {@link TokenException} if the grant is not the vendor's
   * @throws InterruptedException if the thread is interrupted. A seat that is granted all the same
   *     is returned, or left to expire if the request has an idempotency key to ask again with
   * @throws IllegalStateException if the client is closed
   */
  public Lease checkout(CheckoutRequest request) throws LicenseException, InterruptedException {
    CheckoutRequest complete = leases.settings.complete(request);
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    String skipped = null;
    try {
      Lease borrowed = borrowedLeases.checkout(complete);
      if (borrowed != null) {
        return borrowed;
      }
    } catch (NotBorrowedException e) {
      skipped = "the borrowed seat of " + complete.productId() + " is not used: " + e.why;
    }
    try {
      Lease lease = Await.checkout(leases, complete);
      lease.borrowedSkipped = skipped;
      return lease;
    } catch (LicenseException e) {
      e.borrowedSkipped = skipped;
      throw e;
    }
  }

  /**
   * Borrows seats for use without a network, and saves their proof for all of the user's programs
   * on this machine. If the product is borrowed already, those seats are extended instead. After an
   * unfinished call, borrow again or return the product.
   *
   * @param request what is wanted, without a wait, fallbacks or further products; its idempotency
   *     key is not used
   * @param duration a minute to 30 days
   * @return the seats, which stay borrowed when the program ends
   * @throws LicenseException as for a checkout, such as {@link Refused.BorrowNotAllowed}
   * @throws InterruptedException if the thread is interrupted; the borrowing goes on regardless
   */
  public BorrowedSeat borrow(CheckoutRequest request, Duration duration)
      throws LicenseException, InterruptedException {
    return borrower.borrow(leases.settings.complete(request), duration);
  }

  /**
   * Finds the borrowed seats of a product, without a network.
   *
   * @param productId the ID of the product
   * @return the seats
   * @throws NotBorrowedException if there are none that this application may use now
   */
  public BorrowedSeat borrowed(String productId) throws NotBorrowedException {
    return borrower.find(productId);
  }

  /**
   * Returns the borrowed seats of a product early, even those that {@link #borrowed} does not
   * accept. Their proof is deleted before the server is asked.
   *
   * @param productId the ID of the product
   * @throws LicenseException a {@link NotBorrowedException} if there are none; else call it again
   * @throws InterruptedException if the thread is interrupted; the return goes on regardless
   */
  public void returnBorrowed(String productId) throws LicenseException, InterruptedException {
    borrower.giveBack(productId, null);
  }

  /**
   * Returns a lease that was checked out with the same API key, by this client or another. If it is
   * this client's, its heartbeats stop. If a borrowed seat has served leases of this client under
   * that ID, only the oldest of them ends, and the seat stays borrowed.
   *
   * @param leaseId the ID of the lease
   * @throws LicenseException if the lease is unknown or has expired, or the server did not answer
   * @throws InterruptedException if the thread is interrupted; the return goes on regardless
   */
  public void returnLease(String leaseId) throws LicenseException, InterruptedException {
    Objects.requireNonNull(leaseId, "leaseId");
    if (borrowedLeases.giveBack(leaseId)) {
      return;
    }
    BorrowFile.voidLease(leases.settings, leaseId);
    Await.result(Await.start(loop, () -> leases.giveBack(leaseId)));
  }

  /** {@return a verifier of this tenant's tokens, by the root key, pinned or published keys} */
  public TokenVerifier verifier() {
    return verifier;
  }

  /** {@return the file that the fingerprint is made of, if there is one} */
  public Optional<Path> application() {
    return Optional.ofNullable(leases.settings.application());
  }

  /**
   * Returns all seats. It waits for about three seconds at most, also in a thread that is
   * interrupted. What could not be returned stays in the lease file, for the next client.
   */
  @Override
  public void close() {
    returnAll();
    exit.close();
  }

  private void returnAll() {
    borrowedLeases.close();
    Await.quietly(Await.start(loop, leases::close), Leases.CLOSE_LIMIT + Loop.SECOND);
  }

  static IllegalStateException closedException() {
    return new IllegalStateException("the license client is closed");
  }

  /** The options of a client. */
  public static final class Builder {
    Map<String, String> environment = Machine.environment();
    LongSupplier wallMillis = System::currentTimeMillis;
    final Map<String, PublicKey> pinnedKeys = new HashMap<>();
    String serverUrl;
    String apiKey;
    Path configFile;
    String rootKey;
    String vendorId;
    String productId;
    String version = "";
    Duration gracePeriod = Duration.ZERO;
    List<String> endpoints = List.of();
    Duration timeout = Duration.ofSeconds(30);
    Duration attemptTimeout = Duration.ofSeconds(7);
    Path caFile;
    Path clientCert;
    Path clientKey;
    SSLContext sslContext;
    String hostname;
    Path application;
    String fingerprint;
    String libVersion;
    String userAgent;
    Path leaseDirectory;
    boolean leaseFile = true;
    boolean returnAtExit = true;
    boolean separate;

    private Builder() {}

    /**
     * Sets the tenant's URL. The default is {@code LICENSE_SERVER_URL}, or else in the {@linkplain
     * #configFile file of settings}.
     *
     * @param url such as {@code https://mercedes.cloudlicenses.com}
     * @return this builder
     */
    public Builder serverUrl(String url) {
      serverUrl = Objects.requireNonNull(url, "url");
      return this;
    }

    /**
     * Sets the API key. The default is {@code LICENSE_API_KEY}, or else in the {@linkplain
     * #configFile file of settings}.
     *
     * @param key a key of the tenant
     * @return this builder
     */
    public Builder apiKey(String key) {
      apiKey = Objects.requireNonNull(key, "key");
      return this;
    }

    /**
     * Takes URL and key from the file that comes with a new key, instead of the environment. When
     * the server refuses the key, the file is read again.
     *
     * @param file by default, for what the variables leave open, that of {@code
     *     LICENSE_CONFIG_FILE}, or {@code cloudlicenses/license.json} in the user's or the
     *     machine's configuration folder
     * @return this builder
     */
    public Builder configFile(Path file) {
      configFile = Objects.requireNonNull(file, "file");
      return this;
    }

    /**
     * Accepts only grants, heartbeats, tokens and borrowed seats that are signed under this key,
     * for the {@linkplain #vendorId vendor}. Write it into the program: never read it from a file
     * or a variable.
     *
     * @param key the 43 characters that the vendors' portal shows
     * @return this builder
     */
    public Builder rootKey(String key) {
      rootKey = Objects.requireNonNull(key, "key");
      return this;
    }

    /**
     * Sets the vendor of checkouts that name none. With a root key, it is the only one.
     *
     * @param id the ID of the vendor
     * @return this builder
     */
    public Builder vendorId(String id) {
      vendorId = Objects.requireNonNull(id, "id");
      return this;
    }

    /**
     * Sets the product of checkouts that name none.
     *
     * @param id the ID of the product
     * @return this builder
     */
    public Builder productId(String id) {
      productId = Objects.requireNonNull(id, "id");
      return this;
    }

    /**
     * Sets the application's version for checkouts and borrowings that name none. It does not apply
     * to a job's further products.
     *
     * @param version such as {@code 8.2.1}
     * @return this builder
     */
    public Builder version(String version) {
      this.version = Objects.requireNonNull(version, "version");
      return this;
    }

    /**
     * Lets the application go on beyond the TTL while the server is away. It also lets the
     * replacement of an expired lease buy overage, if the checkout allowed that.
     *
     * @param period zero by default
     * @return this builder
     */
    public Builder gracePeriod(Duration period) {
      gracePeriod = Objects.requireNonNull(period, "period");
      return this;
    }

    /**
     * Names single nodes, which are tried in turn when the server's URL does not answer.
     *
     * @param urls their URLs, with the scheme of the server's
     * @return this builder
     */
    public Builder endpoints(List<String> urls) {
      endpoints = List.copyOf(urls);
      return this;
    }

    /**
     * Bounds a call with all its retries.
     *
     * @param limit 30 seconds by default
     * @return this builder
     */
    public Builder timeout(Duration limit) {
      timeout = Objects.requireNonNull(limit, "limit");
      return this;
    }

    /**
     * Bounds one attempt, up to the last byte of its reply.
     *
     * @param limit 7 seconds by default, which is above the server's own limit
     * @return this builder
     */
    public Builder attemptTimeout(Duration limit) {
      attemptTimeout = Objects.requireNonNull(limit, "limit");
      return this;
    }

    /**
     * Trusts these CAs instead of those of the JVM, the system and {@code SSL_CERT_FILE}.
     *
     * @param file certificates in PEM
     * @return this builder
     */
    public Builder caFile(Path file) {
      caFile = Objects.requireNonNull(file, "file");
      return this;
    }

    /**
     * Presents a certificate, for API keys that require one. The files may be renewed while the
     * client runs. The defaults are {@code LICENSE_CLIENT_CERT} and {@code LICENSE_CLIENT_KEY}.
     *
     * @param certificate PEM, followed by intermediate certificates if there are any
     * @param key unencrypted PEM: PKCS#8, PKCS#1 or SEC1
     * @return this builder
     */
    public Builder clientCertificate(Path certificate, Path key) {
      clientCert = Objects.requireNonNull(certificate, "certificate");
      clientKey = Objects.requireNonNull(key, "key");
      return this;
    }

    /**
     * Takes trust and keys from a context instead of PEM files, as for a key in a smart card.
     *
     * @param context an initialized context
     * @return this builder
     */
    public Builder sslContext(SSLContext context) {
      sslContext = Objects.requireNonNull(context, "context");
      return this;
    }

    /**
     * Sets the name that the server is told for this machine.
     *
     * @param name the system's by default; empty for none
     * @return this builder
     */
    public Builder hostname(String name) {
      hostname = Objects.requireNonNull(name, "name");
      return this;
    }

    /**
     * Names the file that identifies the application.
     *
     * @param file the main jar by default
     * @return this builder
     */
    public Builder application(Path file) {
      application = Objects.requireNonNull(file, "file");
      return this;
    }

    /**
     * Sends a ready fingerprint instead of computing one.
     *
     * @param value the value of {@code X-App-Fingerprint}
     * @return this builder
     */
    public Builder fingerprint(String value) {
      fingerprint = Objects.requireNonNull(value, "value");
      return this;
    }

    /**
     * Sets the library version that the server is told, for a vendor's library built on this one.
     *
     * @param version {@link LicenseClient#VERSION} by default
     * @return this builder
     */
    public Builder libVersion(String version) {
      libVersion = Objects.requireNonNull(version, "version");
      return this;
    }

    /**
     * Puts a name in front of this library's in {@code User-Agent}.
     *
     * @param product such as {@code davinci/8.2}
     * @return this builder
     */
    public Builder userAgent(String product) {
      userAgent = Objects.requireNonNull(product, "product");
      return this;
    }

    /**
     * Pins a key, for borrowed seats and the client's verifier. Call it for each one. Without any
     * and without a root key, a borrowed seat rests on the key in its own file.
     *
     * @param id the key's {@code kid} in {@code /.well-known/jwks.json}
     * @param publicKey its {@code x}: 32 bytes in base64url
     * @return this builder
     */
    public Builder pinnedKey(String id, String publicKey) {
      pinnedKeys.put(Objects.requireNonNull(id, "id"), KeySet.pin(id, publicKey));
      return this;
    }

    /**
     * Sets the folder of borrowed seats, and of the file that lets the next program return the
     * seats after a crash.
     *
     * @param directory by default {@code cloudlicenses/borrowed} in the user's state folder, and
     *     {@code cloudlicenses/leases} in the cache folder
     * @return this builder
     */
    public Builder leaseDirectory(Path directory) {
      leaseDirectory = Objects.requireNonNull(directory, "directory");
      return this;
    }

    /**
     * Turns the file for a crash on or off. Without it, the seats of a crashed program expire.
     *
     * @param keep true by default
     * @return this builder
     */
    public Builder leaseFile(boolean keep) {
      leaseFile = keep;
      return this;
    }

    /**
     * Turns the shutdown hook that returns the seats on or off. Hooks run at the same time, so turn
     * it off if one of yours needs the seats. Heartbeats then go on until you close the client.
     *
     * @param returns true by default
     * @return this builder
     */
    public Builder returnAtExit(boolean returns) {
      returnAtExit = returns;
      return this;
    }

    /**
     * Sends each call in a request of its own, instead of gathering concurrent ones.
     *
     * @param separate false by default
     * @return this builder
     */
    public Builder separateRequests(boolean separate) {
      this.separate = separate;
      return this;
    }

    /**
     * Makes the client. It sends nothing yet, so a wrong key shows at the first call.
     *
     * @return the client
     * @throws ConfigException if an option is missing or unusable
     */
    public LicenseClient build() {
      return new LicenseClient(Settings.of(this), returnAtExit);
    }
  }
}
