package io.ringdaemon.web;

import java.util.List;

/**
 * Something an operator should know: what is wrong, its effect, and what to do.
 *
 * @param tag short form for titles and menus, such as "1 down"; empty if it isn't a problem
 * @param forget ids of instances that can be forgotten, if that helps
 * @param command a command that helps; may be empty
 */
public record Finding(
    Level level,
    String tag,
    String what,
    String effect,
    String action,
    List<String> forget,
    String command) {
  /** How bad. */
  public enum Level {
    WELL("✓", "Healthy"),
    NOTICE("●", "Notice"),
    WARNING("▲", "Warning"),
    ALARM("✖", "Critical");

    private final String sign;
    private final String word;

    Level(String sign, String word) {
      this.sign = sign;
      this.word = word;
    }

    /** A shape, so that colour is not the only sign. */
    public String sign() {
      return sign;
    }

    public String word() {
      return word;
    }

    /** Class of the style sheet. */
    public String style() {
      return name().toLowerCase(java.util.Locale.ROOT);
    }
  }

  public Finding(Level level, String tag, String what, String effect, String action) {
    this(level, tag, what, effect, action, List.of(), "");
  }
}
