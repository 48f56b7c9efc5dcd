import com.cloudlicenses.Lease;
import com.cloudlicenses.LicenseClient;
import java.net.Authenticator;
import java.net.CookieHandler;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.security.Security;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.TimeZone;
import java.util.logging.Logger;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

public class Host {
  public static void main(String[] args) throws Exception {
    TimeZone.getDefault(); // the JDK sets a property when it first needs the zone
    List<Object> before = state();
    Object handler = Thread.currentThread().getUncaughtExceptionHandler();

    // With a CA file, the client leaves the JVM's default context for the host to set up later.
    // Without one, it has to ask for that context, which makes the JVM read its properties.
    try (LicenseClient client = builder().caFile(Path.of(System.getenv("CA_FILE"))).build()) {
      client.checkout("ann");
      unchanged(before, state());
    }
    unchanged(before, state());
    unchanged(handler, Thread.currentThread().getUncaughtExceptionHandler());
    System.setProperty("javax.net.ssl.trustStore", "trust.p12");
    System.setProperty("javax.net.ssl.trustStorePassword", "changeit");
    URI keys = URI.create(System.getenv("LICENSE_SERVER_URL") + "/.well-known/jwks.json");
    HttpRequest request = HttpRequest.newBuilder(keys).build();
    String reply = HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body();
    String rootKey = reply.replaceAll("(?s).*\"root_key\": ?\"([^\"]+)\".*", "$1");

    before = state();
    SSLContext context = SSLContext.getDefault();
    Lease lease = builder().vendorId("vector-de").rootKey(rootKey).build().checkout("bob");
    unchanged(before, state());
    unchanged(context, SSLContext.getDefault());
    System.out.println("Unchanged after " + lease.id()); // which is left to the shutdown hook
  }

  static LicenseClient.Builder builder() {
    return LicenseClient.builder().productId("davinci-configurator-se").version("8.2.0");
  }

  static List<Object> state() {
    return Arrays.asList(
        new HashMap<>(System.getProperties()),
        List.of(Security.getProviders()),
        Security.getProperty("networkaddress.cache.ttl"),
        Security.getProperty("jdk.tls.disabledAlgorithms"),
        ProxySelector.getDefault(),
        Authenticator.getDefault(),
        CookieHandler.getDefault(),
        HttpsURLConnection.getDefaultHostnameVerifier(),
        Locale.getDefault(),
        TimeZone.getDefault(),
        Logger.getLogger("").getLevel(),
        List.of(Logger.getLogger("").getHandlers()),
        Thread.getDefaultUncaughtExceptionHandler(),
        Thread.getAllStackTraces().keySet().stream().filter(one -> !one.isDaemon()).toList());
  }

  static void unchanged(Object before, Object now) {
    if (!before.equals(now)) {
      System.err.println("The client has changed\n" + before + " to\n" + now);
      System.exit(1);
    }
  }
}
