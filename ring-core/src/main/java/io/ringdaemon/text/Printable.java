package io.ringdaemon.text;

import java.util.Locale;

/**
 * Text from elsewhere, made safe for logs, terminals and pages: it can't end a line, steer a
 * terminal, or change the direction of writing.
 */
public final class Printable {
  private Printable() {}

  /** {@code text} with a question mark for each character that isn't printable. */
  public static String text(String text) {
    return text(text, Integer.MAX_VALUE, '?');
  }

  /**
   * The first {@code limit} characters of {@code text}, with "…" if there are more, and with {@code
   * replacement} for each that isn't printable.
   */
  public static String text(String text, int limit, int replacement) {
    if (text.length() <= limit && text.codePoints().allMatch(Printable::isPrintable)) {
      return text;
    }
    var safe = new StringBuilder();
    text.codePoints()
        .limit(limit)
        .map(c -> isPrintable(c) ? c : replacement)
        .forEach(safe::appendCodePoint);
    boolean cut = text.codePointCount(0, text.length()) > limit;
    return cut ? safe.append('…').toString() : safe.toString();
  }

  /** JSON or YAML with such characters escaped; line ends, which are its structure, stay. */
  public static String document(String text) {
    var safe = new StringBuilder(text.length());
    text.chars()
        .forEach(c -> {
          if (c == '\n' || isPrintable(c) || Character.isSurrogate((char) c)) {
            safe.append((char) c);
          } else {
            safe.append(String.format(Locale.ROOT, "\\u%04x", c));
          }
        });
    return safe.toString();
  }

  private static boolean isPrintable(int c) {
    return !Character.isISOControl(c)
        && switch (Character.getType(c)) {
          case Character.FORMAT,
              Character.LINE_SEPARATOR,
              Character.PARAGRAPH_SEPARATOR,
              Character.SURROGATE ->
              false;
          default -> true;
        };
  }
}
