package io.ringdaemon.store.consul;

import io.ringdaemon.store.StoreException;
import io.ringdaemon.store.StoreException.Reason;
import io.ringdaemon.text.Failures;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts failures of Consul to messages that say what to do. Only this class reads their words:
 * Consul has no codes beside the HTTP status, and the JDK none for a server without TLS.
 */
final class ConsulFailure {
  /** Why a transaction was rolled back, in the JSON of its answer. */
  private static final Pattern ROLLED_BACK =
      Pattern.compile("\"What\": ?\"((?:[^\"\\\\]|\\\\.){0,300})");

  private ConsulFailure() {}

  /** There was no answer. */
  static StoreException of(ConsulConfig config, Throwable failure, Duration limit) {
    if (Failures.hasCause(failure, TimeoutException.class)
        || Failures.hasCause(failure, HttpConnectTimeoutException.class)) {
      return unreachable("no answer within " + limit.toMillis() + " ms", failure);
    }
    if (Failures.hasCause(failure, UnresolvedAddressException.class)) {
      return unreachable("there is no host of this name: check consul.host", failure);
    }
    if (Failures.hasCause(failure, ConnectException.class)) { // Java leaves out the text
      return unreachable("Connection refused: is a Consul agent running there?", failure);
    }
    String message = StoreException.rootMessage(failure);
    return unreachable(
        message.contains("plaintext connection") || message.contains("SSL/TLS record")
            ? message + ": it speaks no TLS, leave out consul.tls_enabled"
            : message,
        failure);
  }

  private static StoreException unreachable(String text, Throwable failure) {
    return new StoreException(Reason.UNREACHABLE, text, failure);
  }

  /** Consul answered with an error. */
  static StoreException of(ConsulConfig config, int status, String body) {
    Matcher rolledBack = ROLLED_BACK.matcher(body);
    if (status == 409 && rolledBack.find()) {
      String why = rolledBack.group(1).replace("\\\"", "\"");
      return why.contains("Permission denied")
          ? of(config, 403, why)
          : new StoreException(Reason.CONFLICTS, StoreException.firstLine(why));
    }
    String message = StoreException.firstLine(body.isEmpty() ? "HTTP status " + status : body);
    if (message.contains("no space left on device")) {
      return new StoreException(
          Reason.FULL,
          "it is full and refuses writes (no space left on device): free space on the disks of"
              + " Consul's servers");
    }
    String fix = fix(config, status, message);
    return new StoreException(reason(status), fix.isEmpty() ? message : message + ": " + fix);
  }

  /** Consul answers a read of many keys without those that the token may not read. */
  static StoreException filtered(ConsulConfig config) {
    return of(config, 403, "Permission denied for some of the keys");
  }

  private static Reason reason(int status) {
    return switch (status) {
      case 401, 403 -> Reason.REFUSED;
      case 413 -> Reason.TOO_LARGE;
      default -> Reason.UNREACHABLE;
    };
  }

  private static String fix(ConsulConfig config, int status, String message) {
    if (status == 403 && message.contains("ACL not found")) {
      return "it does not know this token, check consul.acl_token or acl_token_file";
    }
    if (status == 403 && config.token().isEmpty()) {
      return "set consul.acl_token or acl_token_file";
    }
    if (status == 403) {
      return "the token needs key_prefix write on the ring's prefix and on ring-daemon/leader/,"
          + " and session_prefix write";
    }
    if (status == 413) {
      return "raise Consul's limits.kv_max_value_size and txn_max_req_len, or use fewer tokens or items";
    }
    if (status == 400 && message.contains("HTTPS server")) {
      return "set consul.tls_enabled";
    }
    return message.contains("No cluster leader") ? "check Consul's servers" : "";
  }

  /** The answer isn't Consul's. */
  static StoreException notConsul(String what) {
    return new StoreException(
        Reason.UNREACHABLE,
        "the response isn't from Consul ("
            + StoreException.firstLine(what)
            + "): check consul.host, and what stands in between");
  }
}
