package io.ringdaemon.text;

import java.util.regex.Pattern;

/** Hides the passwords of URLs in a text that is shown or logged. */
public final class Passwords {
  /**
   * Up to the last @ of the word, because people write an @ or / in a password without encoding it.
   */
  private static final Pattern USER_INFO = Pattern.compile("(://[^\\s:/@]*:)(?!\\d+/)\\S*@");

  private static final Pattern PARAMETER =
      Pattern.compile(
          "(?i)([?&;](?:password|passwd|pass|pwd|token|secret|key|api_?key|access_token)=)[^\\s&;]+");

  private Passwords() {}

  /** {@code rtsp://admin:secret@camera} becomes {@code rtsp://admin:***@camera}. */
  public static String masked(String text) {
    if (text.indexOf('@') < 0 && text.indexOf('=') < 0) { // a search masks each name of a long list
      return text;
    }
    return PARAMETER.matcher(USER_INFO.matcher(text).replaceAll("$1***@")).replaceAll("$1***");
  }
}
