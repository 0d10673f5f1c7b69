package io.ringdaemon.feature.pools.commands;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A table without its comments: the rows that begin with an unquoted {@code #}. A line within a
 * quoted value is no comment. A comment whose quotes aren't valid CSV ends with its line.
 *
 * @param text has blank lines in place of the comments, so that the other lines keep their numbers
 * @param lines the line on which each comment begins
 */
record CsvComments(String text, List<Integer> lines) {
  private static final Pattern START = Pattern.compile("[ \u00A0]*+#");
  private static final Pattern LINE = Pattern.compile("[^\\r\\n]*+(?:\\r\\n?|\\n|\\z)");

  static boolean isComment(String line) {
    return START.matcher(line).lookingAt();
  }

  /** {@code headerLine} is kept even if it begins with {@code #}; 0 keeps none. */
  static CsvComments of(String table, char separator, int headerLine) {
    Matcher row = rowPattern(separator).matcher(table);
    Matcher line = LINE.matcher(table);
    StringBuilder text = new StringBuilder();
    List<Integer> lines = new ArrayList<>();
    int number = 1;
    for (int at = 0; at < table.length(); ) {
      boolean isValid = row.region(at, table.length()).lookingAt();
      if (!isValid && !line.find(at)) {
        break;
      }
      String found = (isValid ? row : line).group();
      int length = (int) found.lines().count();
      if (number != headerLine && isComment(found)) {
        lines.add(number);
        text.repeat(" \n", length);
      } else {
        text.append(found);
      }
      number += length;
      at += found.length();
    }
    return new CsvComments(text.toString(), lines);
  }

  /** A valid row with its line end. A quote has a meaning only at the start of a value. */
  private static Pattern rowPattern(char separator) {
    String between = "\\x{%x}".formatted((int) separator);
    String spaces = "[ \\t&&[^%s]]*+".formatted(between);
    String quoted = "\"(?:[^\"]++|\"\")*+\"" + spaces;
    String value = "%s(?:%s|(?!\")[^%s\\r\\n]*+)".formatted(spaces, quoted, between);
    return Pattern.compile("%1$s(?:%2$s%1$s)*+(?:\\r\\n?|\\n|\\z)".formatted(value, between));
  }
}
