package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.pool.PoolLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.csv.CsvMapper;
import tools.jackson.dataformat.csv.CsvSchema;

/**
 * Reads items from a table with a header, separated by commas, semicolons or tabs. One column has
 * their names. The others are their data, as a JSON object of texts.
 */
final class ItemCsv {
  private static final List<Character> SEPARATORS = List.of(',', ';', '\t');

  /** A title may stand above the header. */
  private static final int MAX_HEADER_LINE = 10;

  private static final Pattern HEADING = Pattern.compile("\\p{L}[\\p{L} _()/-]*");
  private static final Pattern USUAL_HEADING =
      Pattern.compile(
          "(?i)(.*[ _-])?(name|id|uuid|item|key|url|uri|host|hostname|address|ip|port|user|serial|description|location)");

  private record Row(int line, List<String> cells) {
    boolean isEmpty() {
      return cells.stream().allMatch(String::isEmpty);
    }
  }

  private ItemCsv() {}

  /**
   * Whether a text is a table, and not a list whose items contain commas, such as coordinates. It
   * is if one of its first lines looks like the header of those below it.
   *
   * @param byName whether the name of the file says so; then one column is enough
   */
  static boolean isTable(String text, boolean byName) {
    List<String> lines =
        text.lines()
            .map(ItemRows::trimmed)
            .filter(line -> !line.isEmpty() && !line.startsWith("#"))
            .limit(100)
            .toList();
    for (char separator : SEPARATORS) {
      List<List<String>> rows =
          lines.stream()
              .map(
                  line ->
                      Stream.of(line.split("" + separator, -1))
                          .map(cell -> cell.replace("\"", "").strip())
                          .toList())
              .toList();
      int first =
          IntStream.range(0, Math.min(rows.size(), MAX_HEADER_LINE))
              .filter(i -> filled(rows.get(i)) > 1)
              .findFirst()
              .orElse(0);
      if (!rows.isEmpty()
          && isHeader(rows.get(first), rows.subList(first + 1, rows.size()), byName)) {
        return true;
      }
    }
    return false;
  }

  private static long filled(List<String> cells) {
    return cells.stream().filter(cell -> !cell.isEmpty()).count();
  }

  private static boolean isHeader(List<String> cells, List<List<String>> below, boolean byName) {
    boolean usual = cells.stream().anyMatch(USUAL_HEADING.asMatchPredicate());
    if (filled(cells) < 2) {
      return byName && usual;
    }
    boolean words =
        cells.stream().allMatch(cell -> cell.isEmpty() || HEADING.matcher(cell).matches());
    boolean unlikeTheRest =
        !below.isEmpty()
            && below.stream()
                .noneMatch(
                    row -> filled(row) > 0 && row.stream().allMatch(HEADING.asMatchPredicate()));
    boolean sameShape = 2 * below.stream().filter(row -> row.size() > 1).count() > below.size();
    return (byName && (usual || words)) || (sameShape && (usual || (words && unlikeTheRest)));
  }

  static void read(String text, String column, ItemRows items) {
    List<Row> rows = rows(text, separator(text, column), items);
    Row header =
        rows.stream()
            .limit(MAX_HEADER_LINE)
            .filter(row -> position(row, column) >= 0)
            .findFirst()
            .orElseThrow(
                () -> {
                  Row widest =
                      rows.stream()
                          .limit(MAX_HEADER_LINE)
                          .max(Comparator.comparingLong(row -> filled(row.cells)))
                          .orElse(new Row(1, List.of()));
                  return items.noColumn(widest.line, column, widest.cells);
                });
    if (Set.copyOf(header.cells.stream().filter(cell -> !cell.isEmpty()).toList()).size()
        < filled(header.cells)) {
      throw items.refusal(header.line, "Two columns have the same heading.");
    }
    if (rows.indexOf(header) > 0) {
      items.note(
          "The header is on line %d. What stands above it is left out.".formatted(header.line));
    }
    for (Row row : rows.subList(rows.indexOf(header) + 1, rows.size())) {
      boolean comment =
          row.cells.size() == 1 && header.cells.size() > 1 && row.cells.get(0).startsWith("#");
      if (!comment && !row.cells.equals(header.cells)) { // files that were joined repeat the header
        add(row, header, position(header, column), items);
      }
    }
  }

  private static int position(Row header, String column) {
    return IntStream.range(0, header.cells.size())
        .filter(i -> header.cells.get(i).equalsIgnoreCase(column))
        .findFirst()
        .orElse(-1);
  }

  private static void add(Row row, Row header, int name, ItemRows items) {
    ObjectNode data = JsonTree.NODES.objectNode();
    for (int i = 0; i < Math.max(row.cells.size(), header.cells.size()); i++) {
      String heading = i < header.cells.size() ? header.cells.get(i) : "";
      if (heading.isEmpty()
          ? i < row.cells.size() && !row.cells.get(i).isEmpty()
          : i >= row.cells.size()) {
        throw items.refusal(
            row.line,
            heading.isEmpty()
                ? "Column %d has no heading on line %d. If a value contains the separator, put it in double quotes."
                    .formatted(i + 1, header.line)
                : "The column %s is missing in this row.".formatted(ItemRows.quoted(heading)));
      }
      if (!heading.isEmpty() && i != name) {
        data.put(heading, row.cells.get(i));
      }
    }
    items.add(row.line, row.cells.get(name), data.isEmpty() ? "" : data.toString());
  }

  /** The one that the header has most of. */
  private static char separator(String text, String column) {
    Pattern cell =
        Pattern.compile(
            "(?iu)(^|[,;\\t])[\\h\"]*" + Pattern.quote(column) + "[ \u00A0\"]*($|[,;\\t])");
    List<String> first =
        text.lines().filter(line -> !line.isBlank()).limit(MAX_HEADER_LINE).toList();
    String header =
        first.stream().filter(cell.asPredicate()).findFirst().orElse(String.join("", first));
    return SEPARATORS.stream()
        .max(Comparator.comparingLong(it -> header.chars().filter(c -> c == it).count()))
        .orElseThrow();
  }

  /** Without the empty ones. */
  private static List<Row> rows(String text, char separator, ItemRows items) {
    List<Row> rows = new ArrayList<>();
    Row row = new Row(1, List.of());
    try (JsonParser parser =
        new CsvMapper()
            .reader(CsvSchema.emptySchema().withColumnSeparator(separator))
            .createParser(text)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token == JsonToken.START_ARRAY) {
          row = new Row(parser.currentLocation().getLineNr(), new ArrayList<>());
        } else if (token != JsonToken.END_ARRAY) {
          row.cells.add(ItemRows.trimmed(parser.getString()));
        } else if (!row.isEmpty()) {
          rows.add(row);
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
