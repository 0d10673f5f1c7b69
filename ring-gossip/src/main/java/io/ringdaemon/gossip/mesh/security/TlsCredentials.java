package io.ringdaemon.gossip.mesh.security;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLException;

/**
 * Certificates and keys, ready for use in both directions. Immutable; a connection keeps those that
 * it started with.
 *
 * @param serverName as in {@link Tls}
 * @param verifies whether a peer's certificate must name its host
 * @param notAfter when this node's certificate ends
 */
public record TlsCredentials(
    SslContext server,
    SslContext client,
    String serverName,
    boolean verifies,
    Instant notAfter,
    String subject)
    implements Credentials {
  /** A gauge: when a certificate ends, in Unix seconds; NaN without one. */
  public static final String EXPIRY_METRIC = "ring_daemon_certificate_expiry_timestamp_seconds";

  public static final String EXPIRY_HELP = "When this node's TLS certificate ends; NaN without one";

  private static final Duration EXPIRY_WARNING = Duration.ofDays(7);
  private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

  static { // read by the JDK when it makes its first TLS connection
    System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
  }

  static TlsCredentials load(Tls tls) {
    List<X509Certificate> chain = PemFile.certificates(tls.certificate());
    PrivateKey key = PemFile.privateKey(tls.key());
    requirePair(tls.certificate(), chain, tls.key(), key);
    List<X509Certificate> authorities = new ArrayList<>();
    for (Path file : tls.authorities()) {
      authorities.addAll(PemFile.certificates(file));
    }
    X509Certificate[] own = chain.toArray(X509Certificate[]::new);
    X509Certificate[] trusted = authorities.toArray(X509Certificate[]::new);
    try {
      return new TlsCredentials(
          server(tls, key, own, trusted),
          client(tls, key, own, trusted),
          tls.serverName(),
          !tls.insecureSkipVerify(),
          chain.getFirst().getNotAfter().toInstant(),
          chain.getFirst().getSubjectX500Principal().getName());
    } catch (SSLException | IllegalArgumentException e) {
      throw new SecretFileException(tls.certificate(), "can't be used: " + e.getMessage());
    }
  }

  /** Fails with a {@link SecretFileException} unless the key belongs to the certificate. Blocks. */
  public static void requirePair(Path certificate, Path key) {
    requirePair(certificate, PemFile.certificates(certificate), key, PemFile.privateKey(key));
  }

  private static void requirePair(
      Path certificate, List<X509Certificate> chain, Path keyFile, PrivateKey key) {
    if (!fit(key, chain.getFirst().getPublicKey())) {
      throw new SecretFileException(
          keyFile, "not the key of the first certificate in " + certificate);
    }
  }

  /** Whether this node's certificate ends within a week, or has ended. */
  public boolean expiresSoon(Instant now) {
    return notAfter.isBefore(now.plus(EXPIRY_WARNING));
  }

  private static SslContext server(
      Tls tls, PrivateKey key, X509Certificate[] own, X509Certificate[] trusted)
      throws SSLException {
    SslContextBuilder builder =
        SslContextBuilder.forServer(key, own)
            .sslProvider(SslProvider.JDK)
            .protocols(PROTOCOLS)
            .clientAuth(ClientAuth.valueOf(auth(tls.clientAuth())));
    return (trusted.length == 0 ? builder : builder.trustManager(trusted)).build();
  }

  private static SslContext client(
      Tls tls, PrivateKey key, X509Certificate[] own, X509Certificate[] trusted)
      throws SSLException {
    SslContextBuilder builder =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .protocols(PROTOCOLS)
            .keyManager(key, own);
    if (tls.insecureSkipVerify()) {
      builder
          .trustManager(InsecureTrustManagerFactory.INSTANCE)
          .endpointIdentificationAlgorithm("");
    } else {
      builder.endpointIdentificationAlgorithm("HTTPS");
      if (trusted.length > 0) {
        builder.trustManager(trusted);
      }
    }
    return builder.build();
  }

  private static String auth(Tls.ClientAuth asked) {
    return switch (asked) {
      case REQUIRE -> "REQUIRE";
      case WANT -> "OPTIONAL";
      case NONE -> "NONE";
    };
  }

  /** Whether the private key belongs to the public key. */
  private static boolean fit(PrivateKey key, PublicKey certified) {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> "Ed25519";
        };
    try {
      byte[] text = "ring-daemon".getBytes(Hmac.ASCII);
      Signature signing = Signature.getInstance(algorithm);
      signing.initSign(key);
      signing.update(text);
      Signature verifying = Signature.getInstance(algorithm);
      verifying.initVerify(certified);
      verifying.update(text);
      return verifying.verify(signing.sign());
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  @Override
  public String description() {
    return "certificate of " + subject + ", valid until " + notAfter;
  }
}
