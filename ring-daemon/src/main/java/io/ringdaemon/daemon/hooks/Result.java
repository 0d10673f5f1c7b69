package io.ringdaemon.daemon.hooks;

import io.ringdaemon.daemon.config.HookConfig;
import io.ringdaemon.text.Printable;
import java.time.Duration;

/**
 * The result of a hook.
 *
 * @param detail first line of its output, or why it failed; may be empty
 * @param retryAfter the pause that a webhook's receiver has asked for; zero if it hasn't
 */
record Result(Kind kind, String detail, Duration retryAfter) {
  private static final int MAX_DETAIL = 300;

  Result(Kind kind, String detail) {
    this(kind, detail, Duration.ZERO);
  }

  enum Kind {
    OK("ok"),
    FAILED("failed"),
    TIMEOUT("timeout"),
    CUT_SHORT("cut-short");

    final String word;

    Kind(String word) {
      this.word = word;
    }
  }

  /** Makes a {@link #detail} of any text. */
  static String firstLine(String text) {
    return Printable.text(text.lines().findFirst().orElse(""), MAX_DETAIL, '?');
  }

  /** For logs and warnings, such as "on_failure mail: failed: exit code 1". */
  String line(String option, HookConfig hook) {
    return "%s %s: %s".formatted(option, hook.label(), text());
  }

  String text() {
    return kind.word + (detail.isEmpty() ? "" : ": " + detail);
  }

  boolean ok() {
    return kind == Kind.OK;
  }
}
