package io.ringdaemon.web.http;

import io.ringdaemon.text.Passwords;
import io.ringdaemon.text.Printable;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Logs each request that can change something, whether it succeeded or not, as one line to the
 * logger {@code io.ringdaemon.audit}: the client's identity, credential and address, the request
 * and its result. Text from clients is shortened, and its control characters and quotes are
 * replaced, so that clients can't forge log lines.
 *
 * <p>Of each address, up to ten failed requests a minute are logged, then only the number of
 * further ones.
 */
final class AuditLog {
  private static final int MAX_FAILURES_LOGGED = 10;
  private static final int MAX_ADDRESSES = 1000;
  static final String NAME = "io.ringdaemon.audit";
  private static final System.Logger log = System.getLogger(NAME);
  private static final int MAX_LENGTH = 300;

  private final Executor afterOneMinute;

  /** Requests that failed within the last minute, by address. */
  private final Map<String, Integer> failed = new ConcurrentHashMap<>();

  /** {@code afterOneMinute} runs each task one minute after it was submitted. */
  AuditLog(Executor afterOneMinute) {
    this.afterOneMinute = afterOneMinute;
  }

  void write(Request request, int status, String result) {
    if (status >= 400 && !countAndCheckFailure(request.caller().address())) {
      return;
    }
    Identity identity = request.caller().identity();
    boolean identified = !identity.equals(Identity.UNKNOWN);
    log.log(
        System.Logger.Level.INFO,
        "who=\"{0}\" role={1} by={2} from={3} what=\"{4} {5}\" with=\"{6}\" status={7}"
            + " result=\"{8}\"",
        sanitize(identity.name()),
        identified ? identity.role().name().toLowerCase(Locale.ROOT) : "none",
        identity.credential(),
        request.caller().address(),
        sanitize(request.method()),
        sanitize(
            request.path() + (request.query().equals(Params.NONE) ? "" : " " + request.query())),
        sanitize(withoutSecrets(request, status)),
        Integer.toString(status),
        sanitize(result));
  }

  private boolean countAndCheckFailure(String address) {
    boolean counted = failed.size() < MAX_ADDRESSES || failed.containsKey(address);
    String key = counted ? address : "others";
    int count = failed.merge(key, 1, Integer::sum);
    if (count == 1) {
      afterOneMinute.execute(() -> logOmitted(key));
    }
    return count <= MAX_FAILURES_LOGGED;
  }

  private void logOmitted(String address) {
    Integer count = failed.remove(address);
    if (count != null && count > MAX_FAILURES_LOGGED) {
      log.log(
          System.Logger.Level.INFO,
          "from={0} result=\"{1} more failed requests within a minute\"",
          address,
          Integer.toString(count - MAX_FAILURES_LOGGED));
    }
  }

  /**
   * {@code body}, cut to the length that the log needs, so that a long body isn't kept in memory.
   */
  static Body.Bytes shortened(Body.Bytes body) {
    return body.length() <= 4 * MAX_LENGTH
        ? body
        : new Body.Bytes(Arrays.copyOf(body.array(), 4 * MAX_LENGTH));
  }

  /**
   * The items of a pool can have passwords in their names, and anything in their data. A list that
   * was refused can have them anywhere.
   */
  private static String withoutSecrets(Request request, int status) {
    String body = request.body().text().strip();
    if (status >= 400 && request.path().contains("/pools") && !body.isEmpty()) {
      return "…";
    }
    return Passwords.masked(body.replaceFirst("(?s)(\"data\"\\s*:).*", "$1 …"));
  }

  static String sanitize(String text) {
    return Printable.text(text.replace('"', '\''), MAX_LENGTH, '?');
  }
}
