package io.ringdaemon.gossip.mesh.wire;

/** Checks text that came from a peer before it is stored, logged or shown. Pure. */
public final class TextCheck {
  private static final int MAX_LENGTH = 255;

  private TextCheck() {}

  /** Whether the text has no control characters and no incomplete surrogate pairs. */
  public static boolean printable(String text) {
    for (int i = 0; i < text.length(); i = text.offsetByCodePoints(i, 1)) {
      int c = text.codePointAt(i);
      if (Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE) {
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
