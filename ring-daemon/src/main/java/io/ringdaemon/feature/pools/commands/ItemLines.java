package io.ringdaemon.feature.pools.commands;

import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads one item from each line. Spaces at the ends, empty lines and repeated lines are left out.
 */
final class ItemLines {
  private static final Pattern COMMENT = Pattern.compile("(^|\\h)#");
  private static final Pattern NO_SPACE = Pattern.compile("\\h*#[^\\s#]");

  private ItemLines() {}

  static String withoutComment(String line) {
    Matcher comment = COMMENT.matcher(line);
    return comment.find() ? ItemRows.trimmed(line.substring(0, comment.start())) : line;
  }

  /** {@code comments}: whether a # at the start of a line or after a space begins one. */
  static void read(String text, boolean comments, ItemRows rows) {
    Map<String, String> wholeLines = new HashMap<>(); // by item
    boolean noted = false;
    Iterator<String> lines = text.lines().iterator();
    for (int number = 1; lines.hasNext(); number++) {
      String line = ItemRows.trimmed(lines.next());
      String item = comments ? withoutComment(line) : line;
      if (!noted && NO_SPACE.matcher(line).region(item.length(), line.length()).lookingAt()) {
        rows.note(
            "On line %d, what follows # is left out as a comment. To keep it, use --format=literal."
                .formatted(number));
        noted = true;
      }
      int earlier = rows.lineOf(item).orElse(0);
      if (earlier > 0 && !line.equals(wholeLines.get(item))) {
        throw rows.refusal(
            number,
            "Without its comment, which begins at #, this is the same item as on line %d. To take whole lines, use --format=literal."
                .formatted(earlier));
      }
      if (item.contains("\t")) {
        throw rows.refusal(
            number,
            "An item can't contain a tab. If this is a table, give it a header line, and name a column in --column.");
      }
      if (earlier == 0 && !item.isEmpty()) {
        rows.add(number, item, "");
        wholeLines.put(item, line);
      }
    }
  }
}
