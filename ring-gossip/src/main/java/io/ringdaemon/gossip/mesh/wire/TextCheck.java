package io.ringdaemon.gossip.mesh.wire;

/** Checks text that came from a peer before it is stored, logged or shown. Pure. */
public final class TextCheck {
  private static final int MAX_LENGTH = 255;

  private TextCheck() {}

  /** Whether the text has no control characters and no incomplete surrogate pairs. */
  public static boolean printable(String text) {
    int i = 0;
    while (i < text.length()) {
      int c = text.codePointAt(i);
      i += Character.charCount(c);
      if (Character.isISOControl(c)
          || (c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE)) {
        return false;
      }
    }
    return true;
  }

  /** Whether the text is present, short and printable. */
  public static boolean valid(String text) {
    return !text.isEmpty() && text.length() <= MAX_LENGTH && printable(text);
  }
}
