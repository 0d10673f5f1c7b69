package io.ringdaemon.feature.pools.commands;

import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Tells the header of a table from its rows, and from names that contain separators. */
final class Headings {
  private static final String USUAL_WORDS =
      "name|id|uuid|item|key|url|uri|host|hostname|address|ip|port|user|serial|description|location";

  private static final Predicate<String> WORDS = matching("\\p{L}[\\p{L} _()/-]*");

  private static final Predicate<String> CAPITALS = matching("(?-i)[A-Z _|()%-]+");

  /** A number, address or URL, which no heading is. */
  private static final Predicate<String> VALUE =
      Pattern.compile("[\\d.]+%?|\\w+://.*").asMatchPredicate();

  /** One of these is enough to make a table. */
  private static final Predicate<String> USUAL = matching("(.*[ _-])?(" + USUAL_WORDS + ")");

  /** These are also used in names, so they count only if the rows don't have them. */
  private static final Predicate<String> COMMON =
      matching(
          "((\\p{L}+[ _-]|(?-i:\\p{L}+(?=\\p{Lu})))?("
              + USUAL_WORDS
              + "|number)|username|password|token|login|ipv[46]|mac|email|device|camera|server|node|sensor"
              + "|meter|account|customer|tenant|topic|queue|partition|stream|site)(e?s)?");

  private Headings() {}

  private static Predicate<String> matching(String pattern) {
    Predicate<String> matches = Pattern.compile("(?iu)" + pattern).asMatchPredicate();
    return cell -> cell.length() < 100 && matches.test(cell);
  }

  static boolean isCommon(String cell) {
    return COMMON.test(cell);
  }

  static long filled(List<String> cells) {
    return cells.stream().filter(cell -> !cell.isEmpty()).count();
  }

  /** Whether a column has a common heading, and values that aren't such words. */
  static boolean isCertain(List<String> cells, List<List<String>> below) {
    for (int i = 0; i < cells.size(); i++) {
      int column = i;
      if (isCommon(cells.get(i))
          && below.stream().noneMatch(row -> column < row.size() && isCommon(row.get(column)))) {
        return true;
      }
    }
    return false;
  }

  /** Whether most rows have several cells. */
  static boolean hasColumns(List<List<String>> rows) {
    return 2 * rows.stream().filter(row -> row.size() > 1).count() > rows.size();
  }

  /** {@code byName}: whether the name of the file says that it is a table. */
  static boolean isLikely(List<String> cells, List<List<String>> below, boolean byName) {
    boolean usual = cells.stream().anyMatch(USUAL);
    if (filled(cells) < 2) {
      return byName && usual;
    }
    boolean words =
        cells.stream().allMatch(cell -> cell.isEmpty() || WORDS.test(cell) || isCommon(cell));
    boolean unlikeTheRest =
        !below.isEmpty()
            && below.stream().noneMatch(row -> filled(row) > 0 && row.stream().allMatch(WORDS));
    return (byName && (usual || words))
        || (hasColumns(below) && (usual || (words && unlikeTheRest)));
  }

  /** Whether the first line is a header of columns that are set apart by bars or by spaces. */
  static boolean beginsPrintedTable(List<String> lines) {
    List<List<String>> rows =
        lines.stream().limit(100).map(line -> List.of(line.split(" *\\| *| {2,}", -1))).toList();
    List<String> cells = rows.getFirst();
    List<List<String>> below = rows.subList(1, rows.size());
    boolean onlyCapitals =
        CAPITALS.test(lines.getFirst()) && lines.stream().skip(1).noneMatch(CAPITALS);
    return filled(cells) > 1
        && cells.stream().noneMatch(VALUE)
        && (onlyCapitals
            || isCommonHeader(cells, below)
            || isLikely(cells, below, false)
            || allHaveValues(below));
  }

  private static boolean allHaveValues(List<List<String>> rows) {
    return !rows.isEmpty() && rows.stream().allMatch(row -> row.stream().anyMatch(VALUE));
  }

  /**
   * Whether the words alone make a header, whatever form the other cells have. A query without
   * results has no rows below it.
   */
  static boolean isCommonHeader(List<String> cells, List<List<String>> below) {
    boolean named = filled(cells) > 1 && cells.stream().anyMatch("name"::equalsIgnoreCase);
    return (named || cells.stream().filter(COMMON).count() > 1)
        && (below.isEmpty() || hasColumns(below))
        && isCertain(cells, below);
  }
}
