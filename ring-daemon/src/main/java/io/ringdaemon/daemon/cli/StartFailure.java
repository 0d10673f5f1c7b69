package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.local.PortOwner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says in one line why the daemon did not start. What can't be bound, locked or read names itself
 * and the remedy.
 */
final class StartFailure {
  private static final Pattern TAKEN = Pattern.compile("cannot listen on \\S+:(\\d{1,5}) .*in use");

  private StartFailure() {}

  static String line(Throwable failure) {
    Throwable cause = failure.getCause();
    String text = failure.getMessage();
    if (cause != null && (text == null || text.equals(cause.toString()))) {
      return line(cause);
    }
    String line =
        "Can't start: " + (text == null ? failure.toString() : text).replaceAll("\\R\\s*", " ");
    Matcher taken = TAKEN.matcher(line);
    return taken.find()
        ? PortOwner.describe(Integer.parseInt(taken.group(1)))
            .map(owner -> line + ". " + owner)
            .orElse(line)
        : line;
  }
}
