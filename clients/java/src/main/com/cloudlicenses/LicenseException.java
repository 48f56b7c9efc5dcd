package com.cloudlicenses;

/** The base of the checked exceptions of this library. */
public abstract class LicenseException extends Exception {
  private static final long serialVersionUID = 1L;

  LicenseException(String message, Throwable cause) {
    super(message, cause);
  }
}
