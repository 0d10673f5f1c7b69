package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.text.Printable;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps the cells of an export text in a spreadsheet and on a terminal. An apostrophe goes before
 * what would become a formula or lose digits, also after a semicolon, where some spreadsheets
 * split. Invisible characters are escaped as in JSON.
 *
 * <p>Other tables can have real apostrophes and backslashes there. So cells are unescaped only in a
 * table with the heading {@link #NAME}.
 */
final class EscapedCells {
  static final String NAME = "'name";

  /** The heading of a column that has each item's whole data. */
  static final String DATA = "'data";

  private static final Pattern ACTIVE =
      Pattern.compile("(?<=^|;)(?= *[=+\\-@'\"])|^(?=(0\\d+|\\d{12,})$)");
  private static final Pattern GUARD = Pattern.compile("(?<=^|;)'");
  private static final Pattern ESCAPE = Pattern.compile("\\\\u(\\p{XDigit}{4})");

  /** A backslash that would begin an escape, and spaces that readers drop or replace. */
  private static final Pattern AMBIGUOUS =
      Pattern.compile("\\\\(?=u)|[\\n\\u00A0]|^\\p{javaWhitespace}|\\p{javaWhitespace}\\z");

  private EscapedCells() {}

  static String escaped(String cell) {
    String visible =
        Printable.document(
            AMBIGUOUS
                .matcher(cell)
                .replaceAll(it -> "\\\\u" + HexFormat.of().toHexDigits(it.group().charAt(0))));
    return ACTIVE.matcher(visible).replaceAll("'");
  }

  /** A spreadsheet drops the quotes around a leading #, which would make its row a comment. */
  static String escapedName(String name) {
    return (name.startsWith("#") ? "'" : "") + escaped(name);
  }

  static String unescaped(String cell) {
    return ESCAPE
        .matcher(GUARD.matcher(cell).replaceAll(""))
        .replaceAll(it ->
            Matcher.quoteReplacement(String.valueOf((char) HexFormat.fromHexDigits(it.group(1)))));
  }
}
