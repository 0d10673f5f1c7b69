package io.ringdaemon.pool.internal;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What of a failure's reason everybody may see. A worker's text can quote an item's data or any
 * other secret of its program, in forms that no pattern finds. So it is for operators only.
 */
public final class FailureReasons {
  /** A failure that the leader has found, and no worker has reported. */
  public enum Cause {
    CRASHES("its workers crash, one after the other"),
    SUSPECTED("paused to find out which item crashes its workers"),
    LEADERS_CRASH("its leaders crash, one after the other");

    private final String text;

    Cause(String text) {
      this.text = text;
    }

    /** Pools are stored and sent with this text instead of a code, so it can't change. */
    public String text() {
      return text;
    }

    /** Decodes the reason of a failure; empty if it is a worker's. */
    public static Optional<Cause> parse(String reason) {
      return Stream.of(values()).filter(it -> it.text.equals(reason)).findAny();
    }
  }

  private static final Pattern EXIT_CODE = Pattern.compile("exit code \\d{1,3}(?=:|$)");

  private FailureReasons() {}

  /** The leader's own words, or the exit code of a command. */
  public static String forReaders(String reason) {
    if (Cause.parse(reason).isPresent()) {
      return reason;
    }
    Matcher exitCode = EXIT_CODE.matcher(reason);
    return exitCode.lookingAt() ? exitCode.group() : "an error that only operators can see";
  }
}
