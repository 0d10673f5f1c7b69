package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.pool.PoolLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.csv.CsvMapper;
import tools.jackson.dataformat.csv.CsvReadFeature;
import tools.jackson.dataformat.csv.CsvSchema;

/**
 * Reads items from a table with a header, separated by commas, semicolons, tabs or bars. One column
 * has their names. The others are their data, as a JSON object of texts. {@link CsvComments} are
 * left out, but one of them can be the header if no other row is.
 */
final class ItemCsv {
  private static final List<Character> SEPARATORS = List.of(',', ';', '\t');

  /** Names contain it more often than tables do, so it is the last choice. */
  private static final char BAR = '|';

  /** Excel's first line that names the separator. */
  private static final Pattern DECLARED =
      Pattern.compile("(?i)\"?sep=([^\"\\r\\n])\"?[,; ]*(?=\\R)");

  private static final Pattern TWO_VALUES = Pattern.compile("[^,;\\t|][,;\\t|]++[^,;\\t|]");

  /** What can stand around a heading: the mark of a comment, or an export's apostrophe. */
  private static final Pattern MARKS = Pattern.compile("^#++\\h*+\"?+([^\"]++)\"?$|^'(name)$");

  /** A title may stand above the header. */
  private static final int MAX_HEADER_LINE = 10;

  /** A spreadsheet has no more. */
  private static final int MAX_COLUMNS = 16_384;

  private record Row(int line, List<String> cells) {
    boolean isEmpty() {
      return cells.stream().allMatch(String::isBlank);
    }

    Row stripped() {
      return new Row(line, cells.stream().map(ItemRows::trimmed).toList());
    }
  }

  private record Line(int number, String text) {}

  private interface HeaderRule {
    boolean isHeader(List<String> cells, List<List<String>> below);
  }

  private ItemCsv() {}

  /**
   * Whether a text names its separator, or has the heading of the names as only CSV has it.
   *
   * @param column of the names, if the user has named one
   */
  static boolean isCertain(String text, Optional<String> column) {
    String name = column.orElse("name");
    List<String> first = firstLines(text);
    Predicate<String> alone =
        Pattern.compile("(?iu)'name|\"'?" + Pattern.quote(name) + "\"").asMatchPredicate();
    // Tables for people have spaces beside their bars.
    Predicate<String> amongOthers =
        heading(name, ",;\\t|").and(Pattern.compile("[,;\\t]|\\S\\|\\S").asPredicate());
    return DECLARED.matcher(text).lookingAt()
        || first.stream().limit(1).anyMatch(alone)
        || (first.stream().anyMatch(amongOthers) && (column.isPresent() || isTable(text, false)))
        || commentedHeader(text, name)
            .map(Line::text)
            .filter(amongOthers)
            .filter(header -> String.join("", first).indexOf(separatorOf(header)) >= 0)
            .isPresent();
  }

  /** The last comment with the heading {@code column} above the first row that has columns. */
  private static Optional<Line> commentedHeader(String text, String column) {
    Predicate<String> hasHeading = heading(column, ",;\\t|");
    Optional<Line> header = Optional.empty();
    int titles = 0;
    Iterator<String> lines = text.lines().iterator();
    for (int number = 1; lines.hasNext() && titles < MAX_HEADER_LINE; number++) {
      String line = lines.next();
      if (CsvComments.isComment(line)) {
        header = hasHeading.test(line) ? Optional.of(new Line(number, line)) : header;
      } else if (!line.isBlank()) {
        if (header.isPresent() || TWO_VALUES.matcher(line).find()) {
          break;
        }
        titles++;
      }
    }
    return header;
  }

  /**
   * Whether the first line is the heading "name", and not an item. Unless the rows show that, it is
   * so for a pool that has done without such an item.
   */
  static boolean isOneColumn(String text, Supplier<Set<String>> listed) {
    List<String> first = firstLines(text).stream().map(ItemRows::trimmed).toList();
    return !first.isEmpty()
        && first.getFirst().equalsIgnoreCase("name")
        && first.stream().skip(1).noneMatch(Headings::isCommon)
        && (first.size() == 1 || text.contains("\n\"") || !listed.get().isEmpty());
  }

  private static List<String> firstLines(String text) {
    return text.lines()
        .filter(line -> !line.isBlank() && !CsvComments.isComment(line))
        .limit(MAX_HEADER_LINE)
        .toList();
  }

  /** Finds the line that has the heading {@code column} between these separators. */
  private static Predicate<String> heading(String column, String separators) {
    return Pattern.compile(
            "(?iu)(^|^ *+#++|[%1$s])[ \u00A0\"']*+%2$s[ \u00A0\"]*($|[%1$s])"
                .formatted(separators, Pattern.quote(column)))
        .asPredicate();
  }

  /**
   * Whether a text is a table, and not a list whose items contain commas, such as coordinates. It
   * is if one of its first lines looks like the header of those below it.
   *
   * @param byName whether the name of the file says so; then one column is enough
   */
  static boolean isTable(String text, boolean byName) {
    return isUsualTable(text, byName)
        || hasHeader(
            text,
            Stream.concat(SEPARATORS.stream(), Stream.of(BAR)),
            (cells, below) ->
                cells.getFirst().equals(EscapedCells.NAME)
                    || Headings.isCommonHeader(cells, below));
  }

  /** The same without the weaker signs, which names can have, too: bars, and common words. */
  static boolean isUsualTable(String text, boolean byName) {
    return hasHeader(
        text, SEPARATORS.stream(), (cells, below) -> Headings.isLikely(cells, below, byName));
  }

  private static boolean hasHeader(String text, Stream<Character> separators, HeaderRule rule) {
    List<String> lines =
        text.lines()
            .map(ItemRows::trimmed)
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .limit(100)
            .toList();
    return !lines.isEmpty() && separators.anyMatch(separator -> hasHeader(lines, separator, rule));
  }

  private static boolean hasHeader(List<String> lines, char separator, HeaderRule rule) {
    List<List<String>> rows =
        lines.stream()
            .map(line ->
                Stream.of(line.split("\\" + separator, MAX_COLUMNS))
                    .map(cell -> cell.replace("\"", "").strip())
                    .toList())
            .toList();
    int first =
        IntStream.range(0, Math.min(rows.size(), MAX_HEADER_LINE))
            .filter(i -> Headings.filled(rows.get(i)) > 1)
            .findFirst()
            .orElse(0);
    return rule.isHeader(rows.get(first), rows.subList(first + 1, rows.size()));
  }

  static void read(String text, String column, ItemRows items) {
    Matcher declared = DECLARED.matcher(text);
    boolean isDeclared = declared.lookingAt();
    String table = isDeclared ? text.substring(declared.end()) : text;
    char separator = isDeclared ? declared.group(1).charAt(0) : separator(text, column);
    CsvComments comments = CsvComments.of(table, separator, 0);
    List<Row> rows = rows(comments.text(), separator, items);
    if (header(rows, column).isEmpty() && !beginsWithHeader(rows)) {
      int line = commentedHeader(table, column).map(Line::number).orElse(0);
      comments = CsvComments.of(table, separator, line);
      rows = rows(comments.text(), separator, items);
    }
    addRows(rows, column, items);
    noteComments(comments.lines(), items);
  }

  private static Optional<Row> header(List<Row> rows, String column) {
    return rows.stream()
        .limit(MAX_HEADER_LINE)
        .map(Row::stripped)
        .filter(row -> position(row, column) >= 0)
        .findFirst();
  }

  /** Whether the first row is a header with other columns, so that no comment above it is one. */
  private static boolean beginsWithHeader(List<Row> rows) {
    return !rows.isEmpty()
        && Headings.isCommonHeader(
            rows.getFirst().cells, rows.stream().skip(1).map(Row::cells).toList());
  }

  private static void noteComments(List<Integer> lines, ItemRows items) {
    if (!lines.isEmpty()) {
      String count =
          lines.size() == 1
              ? "1 row begins with # and is left out, on line %d.".formatted(lines.getFirst())
              : "%d rows begin with # and are left out, the first on line %d."
                  .formatted(lines.size(), lines.getFirst());
      items.note(count + " To keep such a row, put its first value in double quotes.");
    }
  }

  private static void addRows(List<Row> rows, String column, ItemRows items) {
    Row header = header(rows, column).orElseThrow(() -> noColumn(rows, column, items));
    if (Set.copyOf(header.cells.stream().filter(cell -> !cell.isEmpty()).toList()).size()
        < Headings.filled(header.cells)) {
      throw items.refusal(header.line, "Two columns have the same heading. Rename one.");
    }
    if (rows.getFirst().line < header.line) {
      items.note(
          "The header is on line %d. What stands above it is left out.".formatted(header.line));
    }
    for (Row row : rows) {
      // Files that were joined repeat the header.
      if (row.line > header.line && !row.stripped().cells.equals(header.cells)) {
        add(row, header, position(header, column), items);
      }
    }
  }

  private static CommandFailure noColumn(List<Row> rows, String column, ItemRows items) {
    Row widest =
        rows.stream()
            .limit(MAX_HEADER_LINE)
            .max(Comparator.comparingLong(row -> Headings.filled(row.cells)))
            .orElse(new Row(1, List.of()));
    List<List<String>> below =
        rows.stream().filter(row -> row.line > widest.line).map(Row::cells).toList();
    boolean isHeader = !below.isEmpty() && Headings.isCertain(widest.cells, below);
    return items.noColumn(widest.line, column, isHeader ? widest.cells : List.of());
  }

  private static int position(Row header, String column) {
    return IntStream.range(0, header.cells.size())
        .filter(i -> isHeading(header.cells.get(i), column))
        .findFirst()
        .orElse(-1);
  }

  private static boolean isHeading(String cell, String column) {
    return cell.equalsIgnoreCase(column)
        || MARKS.matcher(cell).replaceFirst("$1$2").equalsIgnoreCase(column);
  }

  private static void add(Row row, Row header, int name, ItemRows items) {
    boolean escaped = header.cells.get(name).equals(EscapedCells.NAME);
    UnaryOperator<String> text = escaped ? EscapedCells::unescaped : cell -> cell;
    ObjectNode data = JsonTree.NODES.objectNode();
    for (int i = 0; i < Math.max(row.cells.size(), header.cells.size()); i++) {
      String heading = i < header.cells.size() ? header.cells.get(i) : "";
      if (heading.isEmpty()
          ? i < row.cells.size() && !row.cells.get(i).isBlank()
          : i >= row.cells.size()) {
        throw items.refusal(
            row.line,
            heading.isEmpty()
                ? "Column %d has no heading on line %d. If a value contains the separator, put it in double quotes."
                    .formatted(i + 1, header.line)
                : "The column %s is missing in this row. Complete the row, or delete it."
                    .formatted(ItemRows.quoted(heading)));
      }
      if (!heading.isEmpty() && i != name) {
        data.put(text.apply(heading), text.apply(row.cells.get(i)));
      }
    }
    int whole = escaped && data.size() == 1 ? header.cells.indexOf(EscapedCells.DATA) : -1;
    items.add(
        row.line,
        text.apply(ItemRows.trimmed(row.cells.get(name))),
        whole >= 0 ? text.apply(row.cells.get(whole)) : data.isEmpty() ? "" : data.toString());
  }

  /** The one that the header has most of. */
  private static char separator(String text, String column) {
    List<String> first = firstLines(text);
    return separatorOf(
        first.stream()
            .filter(heading(column, ",;\\t|"))
            .findFirst()
            .or(() -> commentedHeader(text, column).map(Line::text))
            .orElse(String.join("", first)));
  }

  private static char separatorOf(String header) {
    return SEPARATORS.stream()
        .filter(it -> header.indexOf(it) >= 0)
        .max(Comparator.comparingLong(it -> header.chars().filter(c -> c == it).count()))
        .orElse(header.indexOf(BAR) >= 0 ? BAR : ',');
  }

  /** The parser has trimmed what isn't quoted. Spaces within quotes may be part of a password. */
  private static String cell(String parsed) {
    return parsed.trim().equals(parsed) ? ItemRows.trimmed(parsed) : parsed;
  }

  /** Without the empty ones. */
  private static List<Row> rows(String text, char separator, ItemRows items) {
    items.setSeparator(separator);
    List<Row> rows = new ArrayList<>();
    Row row = new Row(1, List.of());
    try (JsonParser parser =
        new CsvMapper()
            .reader(CsvSchema.emptySchema().withColumnSeparator(separator))
            .with(CsvReadFeature.TRIM_SPACES)
            .createParser(text)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token == JsonToken.START_ARRAY) {
          row = new Row(parser.currentLocation().getLineNr(), new ArrayList<>());
        } else if (token != JsonToken.END_ARRAY) {
          row.cells.add(cell(parser.getString()));
        } else if (!row.isEmpty()) {
          rows.add(row);
        }
        if (row.cells.size() > MAX_COLUMNS) {
          throw items.refusal(row.line, "This row has too many columns. Check its line ends.");
        }
        if (rows.size() > 2 * PoolLimits.MAX_ITEMS) {
          break; // too many anyway, and the first row beyond the limit says so
        }
      }
    } catch (JacksonException malformed) {
      throw items.refusal(
          row.line,
          "A double quote isn't closed, or text follows it. Write a quote inside a value twice.");
    }
    return rows;
  }
}
