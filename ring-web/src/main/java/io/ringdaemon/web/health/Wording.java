package io.ringdaemon.web.health;

import io.ringdaemon.text.Printable;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** How figures and names are worded on pages. */
public final class Wording {
  /** How many names a sentence lists before it only counts the others. */
  static final int MAX_NAMES = 4;

  private static final int MAX_NAME = 160;
  private static final int MAX_SENTENCE = 600;
  private static final int MAX_LINE = 1_024;

  private Wording() {}

  /** An age in its largest unit: 19 s, 3 min, 2 h, 5 d. */
  public static String age(Duration age) {
    long seconds = Math.max(0, age.toSeconds());
    if (seconds < 120) {
      return seconds + " s";
    }
    if (seconds < 2 * 3600) {
      return seconds / 60 + " min";
    }
    return seconds < 48 * 3600 ? seconds / 3600 + " h" : seconds / 86400 + " d";
  }

  /** A share of one: 31.8%. */
  public static String percent(double share) {
    return share > 0 && share < 0.0005
        ? "< 0.1%"
        : String.format(Locale.ROOT, "%.1f%%", share * 100);
  }

  /** A share of one among thousands of others: 0.0512%. */
  public static String fine(double share) {
    return share >= 0.01 || share == 0
        ? percent(share)
        : String.format(Locale.ROOT, "%.3g%%", share * 100);
  }

  /** A share as a multiple of the average: 1.3× average. */
  public static String timesAverage(double times) {
    return String.format(Locale.ROOT, "%.1f× average", times);
  }

  public static String number(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  public static String count(long count, String one, String many) {
    return count == 1 ? "1 " + one : String.format(Locale.ROOT, "%,d %s", count, many);
  }

  /** The first few names; then how many more. */
  public static String names(List<String> names) {
    List<String> shown = names.stream().limit(MAX_NAMES).map(Wording::shown).toList();
    if (names.size() > MAX_NAMES) {
      return String.join(", ", shown) + " and " + (names.size() - MAX_NAMES) + " more";
    }
    return shown.size() < 2
        ? String.join("", shown)
        : String.join(", ", shown.subList(0, shown.size() - 1)) + " and " + shown.getLast();
  }

  /**
   * A name somebody else chose, fit to be looked at: control characters and those that turn the
   * direction of writing are made visible, what is too long is cut.
   */
  public static String shown(String name) {
    return shown(name, MAX_NAME);
  }

  /**
   * Whether {@code typed} confirms {@code name}. What {@link #shown} makes of a name is enough,
   * because people type or copy what they see, and browsers show several spaces as one.
   */
  public static boolean confirms(String typed, String name) {
    return typed.strip().equals(name.strip()) || spaced(typed).equals(spaced(shown(name)));
  }

  private static String spaced(String text) {
    return text.strip().replaceAll("\\s+", " ");
  }

  /** With a capital letter at the start. */
  public static String capital(String text) {
    return text.isEmpty()
        ? text
        : text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
  }

  /** With a full stop at the end. */
  public static String stop(String text) {
    return text.endsWith(".") ? text : text + ".";
  }

  /** A sentence, treated likewise. */
  public static String sentence(String text) {
    return shown(text, MAX_SENTENCE);
  }

  /** Text of many lines, treated likewise but for its ends of lines. */
  public static String lines(String text) {
    return text.lines()
        .map(line -> shown(line, MAX_LINE))
        .collect(java.util.stream.Collectors.joining("\n"));
  }

  private static String shown(String text, int limit) {
    return Printable.text(text, limit, 0xFFFD);
  }

  /** The flag that gives a discovered ring a setting, ready for a shell. */
  public static String setDiscovered(String ring, String setting) {
    return "--set=discovered_rings.%s.%s"
        .formatted(ring.contains(".") ? "'\"" + ring + "\"'" : ring, setting);
  }
}
