package com.cloudlicenses;

/** An option or environment variable is missing or unusable. The message never has the API key. */
public final class ConfigException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  ConfigException(String problem) {
    this(problem, null);
  }

  ConfigException(String problem, Throwable cause) {
    super("license client configuration: " + problem, cause);
  }
}
