package com.cloudlicenses;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** Makes an SSLContext of PEM files. */
final class Tls {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([A-Za-z0-9+/=\\s]+)-----END");

  private Tls() {}

  /** Each of the files may be null. */
  static SSLContext context(boolean secure, Path caFile, Path certFile, Path keyFile) {
    if ((certFile == null) != (keyFile == null)) {
      throw new ConfigException(
          "a client certificate needs both LICENSE_CLIENT_CERT and LICENSE_CLIENT_KEY");
    }
    try {
      if (secure && caFile == null && certFile == null) {
        return SSLContext.getDefault();
      }
      // HttpClient wants a context even without TLS. One that trusts nobody loads fastest.
      TrustManager[] trust = caFile != null ? trust(caFile) : secure ? null : new TrustManager[0];
      KeyManager[] keys =
          certFile == null ? null : new KeyManager[] {new PemKeyManager(certFile, keyFile)};
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys, trust, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new ConfigException("TLS is not available: " + e, e);
    }
  }

  private static TrustManager[] trust(Path caFile) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate certificate : certificates(caFile)) {
        store.setCertificateEntry("ca-" + store.size(), certificate);
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return factory.getTrustManagers();
    } catch (IOException | GeneralSecurityException e) {
      throw new ConfigException("the CA file " + caFile + " is unusable: " + e, e);
    }
  }

  static X509Certificate[] certificates(Path file) throws IOException, CertificateException {
    CertificateFactory factory = CertificateFactory.getInstance("X.509");
    List<X509Certificate> found = new ArrayList<>();
    for (Block block : blocks(file)) {
      if (block.label().equals("CERTIFICATE")) {
        found.add(
            (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(block.der())));
      }
    }
    if (found.isEmpty()) {
      throw new CertificateException("no PEM certificate in " + file);
    }
    return found.toArray(X509Certificate[]::new);
  }

  record Block(String label, byte[] der) {}

  static List<Block> blocks(Path file) throws IOException {
    List<Block> blocks = new ArrayList<>();
    Matcher block = BLOCK.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
    while (block.find()) {
      try {
        blocks.add(new Block(block.group(1), Base64.getMimeDecoder().decode(block.group(2))));
      } catch (IllegalArgumentException e) {
        throw new IOException("invalid base64 in " + file, e);
      }
    }
    return blocks;
  }
}
