package io.ringdaemon.gossip.mesh.security;

import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Optional;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Describes TLS failures and how to fix them. The JDK has no type or code for a closed connection,
 * nor for an alert from the peer, so those are recognized by its words.
 */
public final class TlsFailures {
  private static final int MAX_CHAIN = 10;
  private static final int MAX_LENGTH = 100;

  private TlsFailures() {}

  /** Describes a failure; empty if TLS didn't fail. */
  public static Optional<ConnectionFailure> of(Throwable cause) {
    @Nullable Throwable at = cause;
    SSLException found = null;
    Throwable deepest = cause;
    String message = "";
    for (int i = 0; i < MAX_CHAIN && at != null; i++, at = at.getCause()) {
      if (at instanceof ClosedChannelException || at instanceof SslHandshakeTimeoutException) {
        return Optional.empty();
      }
      if (at instanceof SSLException tls) {
        found = tls;
      }
      deepest = at;
      message = at.getMessage() == null ? message : at.getMessage();
    }
    if (found == null || message.contains("closed")) {
      return Optional.empty(); // a port scan, for example
    }
    return Optional.of(new ConnectionFailure("tls", words(deepest, message)));
  }

  /** Whether TLS failed, including connections that ended early. */
  public static boolean concerns(Throwable cause) {
    return cause instanceof SSLException || cause.getCause() instanceof SSLException;
  }

  private static String words(Throwable cause, String message) {
    String why = message.length() > MAX_LENGTH ? message.substring(0, MAX_LENGTH) : message;
    String date = why.substring(why.indexOf(' ') + 1); // "NotAfter: Mon Dec 07 00:00:00 UTC 2026"
    if (cause instanceof CertificateExpiredException) {
      return "its certificate expired on "
          + date
          + ": renew memberlist.tls_cert_path there, or correct this host's clock";
    }
    if (cause instanceof CertificateNotYetValidException) {
      return "its certificate is valid only from "
          + date
          + ": this host's clock is probably wrong, correct it";
    }
    return message.contains("fatal alert")
        ? "refuses our certificate or our TLS ("
            + why
            + "): memberlist.tls_cert_path here must be signed by a CA of tls_ca_path there and allow"
            + " both serverAuth and clientAuth, and both clocks must be right"
        : "TLS failed ("
            + why
            + "): its certificate must be signed by a CA of memberlist.tls_ca_path here and name the"
            + " address dialed, or tls_server_name";
  }
}
