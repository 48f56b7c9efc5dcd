package com.cloudlicenses;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyException;
import java.security.KeyFactory;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * Presents a certificate from PEM files, whichever CAs the server names: the server says best what
 * is wrong with it. The files are read for each full handshake, so they can be renewed at any time.
 */
final class PemKeyManager extends X509ExtendedKeyManager {
  private static final String ALIAS = "client";

  private record Identity(X509Certificate[] chain, PrivateKey key) {}

  private final Path certFile;
  private final Path keyFile;
  private volatile Identity identity;

  PemKeyManager(Path certFile, Path keyFile) {
    this.certFile = certFile;
    this.keyFile = keyFile;
    try {
      identity = load();
    } catch (IOException | GeneralSecurityException e) {
      throw new ConfigException(
          "the client certificate " + certFile + " or its key is unusable: " + e, e);
    }
  }

  private Identity load() throws IOException, GeneralSecurityException {
    X509Certificate[] chain = Tls.certificates(certFile);
    PublicKey certified = chain[0].getPublicKey();
    PrivateKey key =
        KeyFactory.getInstance(certified.getAlgorithm())
            .generatePrivate(new PKCS8EncodedKeySpec(pkcs8(certified)));
    Signature signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "RSA" -> "SHA256withRSA";
              case "EC" -> "SHA256withECDSA";
              default -> key.getAlgorithm();
            });
    signature.initSign(key);
    signature.update((byte) 0); // Java 17 cannot verify an empty message with Ed25519
    byte[] proof = signature.sign();
    signature.initVerify(certified);
    signature.update((byte) 0);
    if (!signature.verify(proof)) {
      throw new KeyException("the key is not that of the certificate");
    }
    return new Identity(chain, key);
  }

  /** The JDK reads PKCS#8 only. That is PKCS#1 or SEC1 with the name of the algorithm in front. */
  private byte[] pkcs8(PublicKey certified) throws IOException, KeyException {
    for (Tls.Block block : Tls.blocks(keyFile)) {
      if (block.label().equals("PRIVATE KEY")) {
        return block.der();
      }
      if (block.label().equals("RSA PRIVATE KEY") || block.label().equals("EC PRIVATE KEY")) {
        return der(0x30, der(0x02, new byte[] {0}), algorithm(certified), der(0x04, block.der()));
      }
    }
    throw new KeyException("no unencrypted PEM key in " + keyFile);
  }

  /** Returns the first element of SubjectPublicKeyInfo, which has fewer than 128 bytes. */
  private static byte[] algorithm(PublicKey key) {
    byte[] info = key.getEncoded();
    int start = 2 + (info[1] < 0 ? info[1] & 0x7f : 0);
    return Arrays.copyOfRange(info, start, start + 2 + (info[start + 1] & 0x7f));
  }

  private static byte[] der(int tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    int lengthBytes = (BigInteger.valueOf(length).bitLength() + 7) / 8;
    if (length >= 0x80) {
      out.write(0x80 | lengthBytes);
    }
    for (int i = lengthBytes - 1; i >= 0; i--) {
      out.write(length >> 8 * i);
    }
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  @Override
  public String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
    try {
      identity = load();
    } catch (IOException | GeneralSecurityException e) {
      // A renewal is half done. The previous pair is still the best there is.
    }
    return Arrays.asList(keyTypes).contains(identity.key().getAlgorithm()) ? ALIAS : null;
  }

  @Override
  public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
    return chooseEngineClientAlias(keyTypes, issuers, null);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return identity.chain().clone();
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return identity.key();
  }

  @Override
  public String[] getClientAliases(String keyType, Principal[] issuers) {
    return new String[] {ALIAS};
  }

  @Override
  public String[] getServerAliases(String keyType, Principal[] issuers) {
    return null;
  }

  @Override
  public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
    return null;
  }
}
