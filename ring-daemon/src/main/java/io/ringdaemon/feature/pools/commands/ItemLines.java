package io.ringdaemon.feature.pools.commands;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads one item from each line. Spaces at the ends, empty lines and repeated lines are left out.
 */
final class ItemLines {
  private static final Pattern COMMENT = Pattern.compile("(^|\\h)#");

  private ItemLines() {}

  /** {@code comments}: whether a # at the start of a line or after a space begins one. */
  static void read(String text, boolean comments, ItemRows rows) {
    List<String> lines = text.lines().map(ItemRows::trimmed).toList();
    boolean noted = false;
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i);
      Matcher comment = COMMENT.matcher(line);
      boolean cut = comments && comment.find();
      String item = cut ? ItemRows.trimmed(line.substring(0, comment.start())) : line;
      if (cut && !noted && line.substring(comment.end()).matches("[^\\s#].*")) {
        rows.note(
            "On line %d, what follows # is left out as a comment. To keep it, use --format=literal."
                .formatted(i + 1));
        noted = true;
      }
      int earlier = rows.lineOf(item).orElse(0);
      if (earlier > 0 && !lines.get(earlier - 1).equals(line)) {
        throw rows.refusal(
            i + 1,
            "Without its comment, which begins at #, this is the same item as on line %d: %s. To take whole lines, use --format=literal."
                .formatted(earlier, ItemRows.quoted(item)));
      }
      if (item.contains("\t")) {
        throw rows.refusal(
            i + 1,
            "An item can't contain a tab. If this is a table, give it a header line, and name a column in --column.");
      }
      if (earlier == 0 && !item.isEmpty()) {
        rows.add(i + 1, item, "");
      }
    }
  }
}
