package com.cloudlicenses;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;

/**
 * The tenant's URL and the API key: from the options, the environment or a file. A key from a file
 * changes only once the server has refused it, since another key than a rotated one cannot extend
 * its leases.
 */
final class Access {
  private static final String WANT =
      "want {\"license_server\": {\"url\": \"https://TENANT.DOMAIN\", \"api_key\": \"KEY\"}}";
  private static final Set<String> REFUSALS =
      Set.of("key_expired", "key_revoked", "unauthenticated");

  /** The file that comes with a new key. Its other members are for other programs. */
  private record Content(String url, String key) {
    static Content read(Path file) {
      try {
        Json server = Json.parse(TextFile.read(file)).object("license_server");
        Content content = new Content(server.text("url").strip(), server.text("api_key").strip());
        if (content.url().isEmpty() || content.key().isEmpty()) {
          throw new ConfigException(file + " lacks the url or the api_key: " + WANT);
        }
        Settings.ascii("the api_key in " + file, content.key());
        return content;
      } catch (Json.Malformed e) {
        throw new ConfigException(file + " is not a file of settings: " + WANT);
      } catch (IOException e) {
        throw new ConfigException(file + " cannot be read: " + e, e);
      }
    }
  }

  final URI server;
  private final Path file; // null unless the key is from there
  private final String urlInFile; // a key for another server is not sent to this one
  private volatile String key;

  Access(LicenseClient.Builder options) {
    Map<String, String> environment = options.configFile == null ? options.environment : Map.of();
    String wantUrl = "the tenant's URL, such as https://mercedes.cloudlicenses.com";
    String wantKey = "a key of the tenant";
    String url = given(options.serverUrl, "serverUrl", environment, "LICENSE_SERVER_URL", wantUrl);
    String apiKey = given(options.apiKey, "apiKey", environment, "LICENSE_API_KEY", wantKey);
    Content content = null;
    Path path = null;
    if (url == null || apiKey == null) {
      path = options.configFile != null ? options.configFile : find(environment);
      if (path == null) {
        throw new ConfigException(
            (url == null ? "LICENSE_SERVER_URL" : "LICENSE_API_KEY")
                + " is not set: want "
                + (url == null ? wantUrl : wantKey)
                + "; or set LICENSE_CONFIG_FILE to a file that has URL and key");
      }
      content = Content.read(path);
    }
    server =
        url != null
            ? Settings.base("serverUrl", url)
            : Settings.base("the url in " + path, content.url());
    key = apiKey != null ? Settings.ascii("apiKey", apiKey) : content.key();
    file = apiKey != null ? null : path.toAbsolutePath().normalize();
    urlInFile = apiKey != null ? null : content.url();
  }

  /** Returns null if neither the option nor the variable is set. */
  private static String given(
      String value, String option, Map<String, String> environment, String variable, String want) {
    if (value != null && value.isEmpty()) {
      throw new ConfigException(option + " is empty: want " + want);
    }
    String text = value != null ? value : Settings.variable(environment, variable);
    return text.isEmpty() ? null : text;
  }

  /** Returns the file that the variable names, else the user's, else the machine's, else null. */
  private static Path find(Map<String, String> environment) {
    Path named = Settings.file(null, environment, "LICENSE_CONFIG_FILE");
    if (named != null) {
      return named;
    }
    Path users = Folders.userConfigFile(environment);
    if (users != null && Files.exists(users)) {
      return users;
    }
    // One that this user may not look for is worth an error that says so.
    Path machines = Folders.machineConfigFile(environment);
    return machines == null || Files.notExists(machines) ? null : machines;
  }

  String key() {
    return key;
  }

  /** Returns what the notes of leases are filed under. That of a file outlasts a rotation. */
  String owner() {
    return file != null ? file.toString() : key;
  }

  static boolean refusesKey(RefusedException refusal) {
    return refusal.status() == 401 && REFUSALS.contains(refusal.code());
  }

  /** Tells whether there is another key by now than one that was refused. */
  boolean replace(String refused) {
    if (file != null && key.equals(refused)) {
      try {
        Content content = Content.read(file);
        if (content.url().equals(urlInFile)) {
          key = content.key();
        }
      } catch (ConfigException e) {
        // It may be half written. The next refusal has it read again.
      }
    }
    return !key.equals(refused);
  }
}
