package io.ringdaemon.daemon.console;

import io.ringdaemon.client.internal.DaemonConnection;
import io.ringdaemon.client.internal.DaemonOwner;
import io.ringdaemon.client.internal.DaemonTransport;
import io.ringdaemon.client.internal.DaemonTransport.ForeignServerException;
import io.ringdaemon.client.internal.DaemonTransport.UnansweredException;
import io.ringdaemon.client.internal.DaemonUrl;
import io.ringdaemon.text.Failures;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import java.util.Locale;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Says why a request to {@code url} got no answer from a daemon, and what to do next. */
record DaemonErrors(DaemonUrl url) {
  private static final String MAY_BE_MADE =
      " The change may have been made: check before you repeat it.";

  /** For what {@code call} has thrown. */
  CommandFailure explain(@Nullable Throwable failure, DaemonTransport.Call call) {
    if (failure instanceof ForeignServerException foreign) {
      return notFromDaemon(foreign.head());
    }
    if (failure instanceof SocketTimeoutException) {
      return silent(call.timeout(), call);
    }
    if (failure instanceof UnansweredException) {
      if (!call.once() || failure.getCause() instanceof SSLException) {
        return explain(failure.getCause(), call);
      }
      return failure("The connection to %s ended without an answer.".formatted(url) + MAY_BE_MADE);
    }
    if (failure instanceof DaemonOwner.StrangerException) {
      return unreachable(failure.getMessage() + ".");
    }
    if (failure instanceof UnknownHostException) {
      return unreachable("unknown host. Check --url.");
    }
    if (failure instanceof ConnectException) {
      return unreachable(reason(failure) + ". " + StartAdvice.of(url.isLocal(), Path.of("/")));
    }
    if (failure instanceof NoRouteToHostException) {
      return unreachable(
          reason(failure)
              + ". Check --url, and the network and firewalls on the way to that host.");
    }
    if (failure instanceof SSLException tls) {
      return new DaemonErrors(url.withTls()).unreachable(tlsTrouble(tls));
    }
    if (failure instanceof ProtocolException) {
      return foreign();
    }
    if (failure instanceof IOException) {
      return failure(
          "The connection to %s ended without a whole answer.%s If it keeps happening, check the daemon's log, and whether the port needs https://."
              .formatted(url, call.once() ? MAY_BE_MADE : " Try again."));
    }
    throw new IllegalStateException("asking " + url, failure);
  }

  private static String reason(Throwable failure) {
    return String.valueOf(failure.getMessage())
        .toLowerCase(Locale.ROOT)
        .replaceAll(" *\\(.*\\)", "");
  }

  /**
   * Why TLS failed, with the next step. The JDK has no type or code for a server without TLS, an
   * alert or a wrong name, so those are recognized by its words, which follow the alert's name.
   */
  static String tlsTrouble(SSLException failure) {
    String why = String.valueOf(failure.getMessage());
    if (why.contains("plaintext") || why.contains("Unsupported or unrecognized")) {
      return "the server doesn't use TLS. Use http://.";
    }
    if (why.contains("Received fatal alert")) {
      return "the server rejected the client certificate (" + why + "). See --cert-file.";
    }
    if (Failures.hasCause(failure, CertificateExpiredException.class)) {
      return "the server's certificate has expired, or this host's clock is wrong. Renew"
          + " server.tls_cert_path there.";
    }
    if (Failures.hasCause(failure, CertificateNotYetValidException.class)) {
      return "the server's certificate isn't valid yet. This host's clock is probably wrong.";
    }
    if (why.contains("No name matching") || why.contains("No subject alternative")) {
      return "the server's certificate is for another name or address. In the URL, use one that it"
          + " contains.";
    }
    return Failures.hasCause(failure, CertPathBuilderException.class)
            || Failures.hasCause(failure, CertPathValidatorException.class)
        ? "the server's certificate isn't trusted. Use --ca-file=FILE with the CA that signed it."
        : "the server's certificate isn't trusted (" + why + "). Use --ca-file=FILE.";
  }

  /** For a response that lacks the daemon's header. Its status tells a proxy from a wrong port. */
  private CommandFailure notFromDaemon(DaemonConnection.Head head) {
    int status = head.status();
    String location = head.header("Location");
    String advice;
    if (status == 401) {
      advice =
          "It wants a password, or refused this one. Use --user=NAME; a password in --url isn't sent.";
    } else if (status == 403 || status == 407) {
      advice = "It doesn't let this client through. Check its rules for access.";
    } else if (status / 100 == 3 && !location.isEmpty()) {
      advice =
          "It redirects to %s, and commands follow no redirects. If the daemon is there, change --url."
              .formatted(Printable.text(DaemonUrl.withoutSecrets(location)));
    } else if (status >= 502 && status <= 504) {
      advice = "It got no answer from the daemon. Check that the daemon runs, and the proxy's log.";
    } else if (status == 404 || status < 400) {
      return foreign();
    } else {
      advice = "Check its log, and the scheme and port of --url.";
    }
    return failure(
        "A proxy or another server at %s answered with status %d. %s"
            .formatted(url, status, advice));
  }

  CommandFailure silent(Duration limit, DaemonTransport.Call call) {
    return failure(
        String.format(
            Locale.ROOT,
            "No answer from %s within %.1f s. The daemon is stuck or overloaded, %s. See --url=URL.%s",
            url,
            limit.toMillis() / 1000.0,
            url.isLocal()
                ? "or another program uses this port"
                : "its host is down, or a firewall drops the packets",
            call.once() ? MAY_BE_MADE : ""));
  }

  CommandFailure foreign() {
    return failure(
        "The server at " + url + " isn't ring-daemon. Check the port, or use --url=URL.");
  }

  private CommandFailure unreachable(String reason) {
    return failure("Can't reach " + url + ": " + reason);
  }

  private static CommandFailure failure(String message) {
    return new CommandFailure(ExitCode.UNREACHABLE, message);
  }
}
