package io.ringdaemon.daemon.local;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.TrustManagerFactorySpi;
import org.jspecify.annotations.Nullable;

/**
 * Makes the Java of our packages trust the certificate authorities of the host, as a distribution's
 * Java does. That Java has no list of its own, and names this provider in its {@code
 * java.security}. It applies only where neither the caller nor {@code javax.net.ssl.trustStore}
 * names other authorities.
 */
public final class HostAuthorities extends Provider {
  private static final String NAME = "HostAuthorities";

  /** Where Debian, Red Hat, SUSE and others keep their list, in PEM. The first one counts. */
  private static final List<String> BUNDLES =
      List.of(
          "etc/ssl/certs/ca-certificates.crt",
          "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "etc/ssl/ca-bundle.pem",
          "etc/ssl/cert.pem");

  /** The list of Debian's Java, to which operators add authorities with keytool. */
  private static final String JAVA_STORE = "etc/ssl/certs/java/cacerts";

  /** Marks Debian's copies of the bundle there. They go stale once Debian's Java is removed. */
  private static final String COPY_PREFIX = "debian:";

  public HostAuthorities() {
    super(NAME, "1", "Trusts the certificate authorities of the host");
    put("TrustManagerFactory." + NAME, Factory.class.getName());
  }

  /** Java's usual factory, with another default. */
  public static final class Factory extends TrustManagerFactorySpi {
    private final TrustManagerFactory usual;

    public Factory() throws NoSuchAlgorithmException {
      usual = TrustManagerFactory.getInstance("PKIX");
    }

    @Override
    protected void engineInit(@Nullable KeyStore chosen) throws KeyStoreException {
      boolean isChosen = chosen != null || System.getProperty("javax.net.ssl.trustStore") != null;
      try {
        usual.init(isChosen ? chosen : read(Path.of("/")));
      } catch (IOException | GeneralSecurityException failure) {
        throw new KeyStoreException("can't read the certificate authorities: " + failure, failure);
      }
    }

    @Override
    protected void engineInit(ManagerFactoryParameters parameters)
        throws InvalidAlgorithmParameterException {
      usual.init(parameters);
    }

    @Override
    protected TrustManager[] engineGetTrustManagers() {
      return usual.getTrustManagers();
    }
  }

  /** The authorities of the host whose files are below {@code root}. */
  static KeyStore read(Path root) throws IOException, GeneralSecurityException {
    List<Certificate> authorities = addedWithKeytool(root.resolve(JAVA_STORE));
    for (String bundle : BUNDLES) {
      if (Files.isReadable(root.resolve(bundle))) {
        authorities.addAll(inBundle(root.resolve(bundle)));
        break;
      }
    }
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    for (Certificate authority : authorities) {
      store.setCertificateEntry("ca-" + store.size(), authority);
    }
    return store;
  }

  private static List<Certificate> inBundle(Path bundle) throws IOException, CertificateException {
    CertificateFactory parser = CertificateFactory.getInstance("X.509");
    List<Certificate> found = new ArrayList<>();
    for (String block : Files.readString(bundle, ISO_8859_1).split("(?=-----BEGIN )", -1)) {
      try {
        found.add(parser.generateCertificate(new ByteArrayInputStream(block.getBytes(ISO_8859_1))));
      } catch (CertificateException unusable) {
        // A comment, or a certificate that only OpenSSL accepts. The others still count.
      }
    }
    return found;
  }

  private static List<Certificate> addedWithKeytool(Path file)
      throws IOException, GeneralSecurityException {
    List<Certificate> added = new ArrayList<>();
    if (Files.isReadable(file) && Files.size(file) > 0) {
      KeyStore store = KeyStore.getInstance(file.toFile(), (char[]) null);
      for (String alias : Collections.list(store.aliases())) {
        if (store.isCertificateEntry(alias) && !alias.startsWith(COPY_PREFIX)) {
          added.add(store.getCertificate(alias));
        }
      }
    }
    return added;
  }
}
