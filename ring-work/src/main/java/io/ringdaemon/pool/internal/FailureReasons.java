package io.ringdaemon.pool.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What of a failure's reason everybody may see. A worker's text can quote an item's data or any
 * other secret of its program, in forms that no pattern finds. So it is for operators only.
 */
public final class FailureReasons {
  public static final String CRASHES = "its workers crash, one after the other";
  public static final String SUSPECTED = "paused to find out which item crashes its workers";

  public static final String LEADERS_CRASH = "its leaders crash, one after the other";
  private static final Pattern EXIT_CODE = Pattern.compile("exit code \\d{1,3}(?=:|$)");

  private FailureReasons() {}

  /** The leader's own words, or the exit code of a command. */
  public static String forReaders(String reason) {
    if (reason.equals(CRASHES) || reason.equals(SUSPECTED) || reason.equals(LEADERS_CRASH)) {
      return reason;
    }
    Matcher exitCode = EXIT_CODE.matcher(reason);
    return exitCode.lookingAt() ? exitCode.group() : "an error that only operators can see";
  }
}
