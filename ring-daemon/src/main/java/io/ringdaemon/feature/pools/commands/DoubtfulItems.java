package io.ringdaemon.feature.pools.commands;

import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Warns of items that may not be meant as such. They stay on the list, because each of them can be
 * a real name. A warning names the line, and quotes no line that may contain a password.
 */
final class DoubtfulItems {
  static final String WHOLE_LINES =
      "This may not be a list of names, but each whole line is one item, which everybody can see. If this is right, use --format=lines.";

  private static final Predicate<String> TOTAL =
      matching(
          "(?iu)((grand |sub)?totals?|sum|summe|gesamt(summe|ergebnis)?|count)(\\b[ :(\\d].*|:)?|\\d+ (rows|items|records)\\b.*");
  private static final Predicate<String> NO_VALUE =
      matching("(?i)null|none|<none>|undefined|n/a|nan|-");
  private static final Predicate<String> CAPITALIZED =
      matching("\\p{Lu}[\\p{L}_-]+( \\p{Lu}[\\p{L}_-]+)*");
  private static final Predicate<String> HAS_LABEL = matching("(\\d+[.)]|[\\w-]+:) .*");
  private static final Predicate<String> HAS_SYNTAX =
      matching("\\{\".*|\".*\"|<\\w+[ >].*|\\[[\\w -]+]|\\\\\\w+\\{.*|.*\\w\\w:");
  private static final Pattern FAILED_FORMULA =
      Pattern.compile("\"#(N/A|REF!|VALUE!|NAME\\?|DIV/0!)\"");

  private DoubtfulItems() {}

  private static Predicate<String> matching(String pattern) {
    return Pattern.compile(pattern).asMatchPredicate();
  }

  static void ofTable(ItemRows rows) {
    warn(rows, TOTAL, "a total");
    warn(rows, NO_VALUE, "a missing value");
    warn(rows, name -> name.startsWith("#"), "a comment or a failed formula");
    warn(
        rows,
        name -> FAILED_FORMULA.matcher(rows.items().getOrDefault(name, "")).find(),
        "a row with a failed formula");
  }

  static void ofLines(String text, ItemRows rows) {
    List<String> names = List.copyOf(rows.items().keySet());
    // A heading has no comment.
    if (!names.isEmpty()
        && isHeading(names.getFirst(), names.subList(1, names.size()))
        && text.lines().map(ItemRows::trimmed).anyMatch(names.getFirst()::equals)) {
      warn(rows, names.getFirst()::equals, "the heading " + ItemRows.quoted(names.getFirst()));
    }
    warn(rows, TOTAL, "a total");
    warn(rows, NO_VALUE, "a missing value");
    warn(rows, HAS_SYNTAX, "a part of another format");
    if (holdsForMost(names, HAS_LABEL)
        || (names.size() == 1 && names.getFirst().split(" ").length > 2)) {
      rows.note(WHOLE_LINES);
    }
  }

  private static boolean holdsForMost(List<String> names, Predicate<String> test) {
    return 2 * names.stream().filter(test).count() > names.size();
  }

  /** A word that headings have, or the only name of its shape. */
  private static boolean isHeading(String first, List<String> rest) {
    return (Headings.isCommon(first) && !holdsForMost(rest, Headings::isCommon))
        || (CAPITALIZED.test(first)
            && !rest.isEmpty()
            && rest.stream().noneMatch(it -> Character.isUpperCase(it.charAt(0))));
  }

  private static void warn(ItemRows rows, Predicate<String> doubtful, String what) {
    rows.items().keySet().stream()
        .filter(doubtful)
        .findFirst()
        .flatMap(rows::lineOf)
        .ifPresent(line ->
            rows.note(
                "Line %d looks like %s, but is read as an item. If it is none, delete the line, and load the list again."
                    .formatted(line, what)));
  }
}
