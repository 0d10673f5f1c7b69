package io.ringdaemon.client.internal;

import io.ringdaemon.internal.Pem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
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
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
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

  /** The JDK goes first, because it also reads DER and PKCS #7. */
  private static List<? extends Certificate> certificates(Path file) throws IOException {
    byte[] bytes = SmallFiles.read(file);
    try {
      List<Certificate> all =
          List.copyOf(
              CertificateFactory.getInstance("X.509")
                  .generateCertificates(new ByteArrayInputStream(bytes)));
      if (!all.isEmpty()) {
        return all;
      }
    } catch (CertificateException unreadable) {
      // Pem reads a file that also has a key, or names the line that is wrong.
    }
    try {
      return pem(file, bytes).certificates();
    } catch (Pem.InvalidException invalid) {
      throw new IOException(invalid.getMessage(), invalid);
    }
  }

  private static PrivateKey privateKey(Path file) throws IOException {
    try {
      return pem(file, SmallFiles.read(file)).privateKey();
    } catch (Pem.InvalidException invalid) {
      throw new IOException(invalid.getMessage(), invalid);
    }
  }

  private static Pem pem(Path file, byte[] bytes) {
    return new Pem(file.toString(), SmallFiles.text(bytes).replace("\uFEFF", ""));
  }
}
