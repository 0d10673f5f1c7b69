package io.ringdaemon.client.internal;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** TLS with certificates and keys from PEM files. Errors name the file. */
public final class Certificates {
  private static final char[] NO_PASSWORD = {};
  private static final Pattern KEY =
      Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]*)-----END PRIVATE KEY-----");

  private Certificates() {}

  /** Trusts the certificates in a file, and those that they have signed. */
  public static TrustManager trusting(Path pem) throws IOException {
    try {
      return trusting(certificates(pem));
    } catch (GeneralSecurityException e) {
      throw new IOException("can't use the certificates in " + pem + ": " + e.getMessage(), e);
    }
  }

  public static TrustManager trusting(List<? extends Certificate> authorities)
      throws GeneralSecurityException, IOException {
    KeyStore store = emptyStore();
    for (Certificate one : authorities) {
      store.setCertificateEntry("ca-" + store.size(), one);
    }
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    return trust.getTrustManagers()[0];
  }

  /** Accepts any certificate. Only for a daemon that would otherwise be asked without TLS. */
  static TrustManager trustingAll() {
    return new X509TrustManager() {
      @Override
      public void checkServerTrusted(X509Certificate[] chain, String type) {}

      @Override
      public void checkClientTrusted(X509Certificate[] chain, String type) {}

      @Override
      public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
      }
    };
  }

  /** Shows a client certificate. */
  public static KeyManager showing(Path certificate, Path key) throws IOException {
    try {
      return showing(certificates(certificate), privateKey(key));
    } catch (GeneralSecurityException e) {
      throw new IOException(
          "can't use " + certificate + " with the key in " + key + ": " + e.getMessage(), e);
    }
  }

  public static KeyManager showing(List<? extends Certificate> chain, PrivateKey key)
      throws GeneralSecurityException, IOException {
    KeyStore store = emptyStore();
    store.setKeyEntry("own", key, NO_PASSWORD, chain.toArray(new Certificate[0]));
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, NO_PASSWORD);
    return keys.getKeyManagers()[0];
  }

  /** Without {@code trust}, the certificates that the JVM trusts count. */
  static SSLSocketFactory sockets(Optional<TrustManager> trust, Optional<KeyManager> own) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(
          own.map(one -> new KeyManager[] {one}).orElse(null),
          trust.map(one -> new TrustManager[] {one}).orElse(null),
          null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException("every JDK has TLS", impossible);
    }
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  private static List<Certificate> certificates(Path pem) throws IOException {
    try {
      var bytes = new ByteArrayInputStream(SmallFiles.read(pem));
      List<Certificate> all =
          List.copyOf(CertificateFactory.getInstance("X.509").generateCertificates(bytes));
      if (all.isEmpty()) {
        throw new IOException(pem + " has no certificate");
      }
      return all;
    } catch (CertificateException e) {
      throw new IOException("can't read the certificates in " + pem + ": " + e.getMessage(), e);
    }
  }

  private static PrivateKey privateKey(Path pem) throws IOException {
    Matcher block = KEY.matcher(new String(SmallFiles.read(pem), StandardCharsets.ISO_8859_1));
    if (!block.find()) {
      throw new IOException(
          pem
              + " has no private key in PKCS #8 without a passphrase;"
              + " openssl pkcs8 -topk8 -nocrypt -in OLD -out NEW converts one");
    }
    for (String algorithm : List.of("RSA", "EC", "Ed25519")) {
      try {
        byte[] bytes = Base64.getMimeDecoder().decode(block.group(1));
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(bytes));
      } catch (GeneralSecurityException | IllegalArgumentException other) {
        // the next algorithm may fit
      }
    }
    throw new IOException(pem + " has no valid private key of RSA, EC or Ed25519");
  }
}
