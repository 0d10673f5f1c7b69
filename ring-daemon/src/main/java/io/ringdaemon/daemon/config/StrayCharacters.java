package io.ringdaemon.daemon.config;

import java.util.regex.Pattern;

/** No-break spaces, spaces without width, and byte order marks, which come along with a copy. */
final class StrayCharacters {
  private static final Pattern AT_THE_ENDS =
      Pattern.compile("^[\\u00A0\\u200B\\u2060\\uFEFF]+|[\\u00A0\\u200B\\u2060\\uFEFF]+$");

  private StrayCharacters() {}

  /** {@code text} without those at its ends. */
  static String strip(String text) {
    return AT_THE_ENDS.matcher(text).replaceAll("");
  }
}
