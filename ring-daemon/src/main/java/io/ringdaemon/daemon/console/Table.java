package io.ringdaemon.daemon.console;

import io.ringdaemon.text.Printable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/**
 * Rows under a header, aligned, without frames. On a terminal the table has at most {@link #WIDEST}
 * columns: the widest cells are cut with "…". Columns without any content are left out.
 */
public final class Table {
  static final int WIDEST = 100;
  private static final String GAP = "  ";
  private static final int NARROWEST = 6;
  private static final String RED = "\033[31m";
  private static final String GREEN = "\033[32m";
  private static final String YELLOW = "\033[33m";
  private static final String BOLD = "\033[1m";
  private static final String PLAIN = "\033[0m";
  private static final Map<String, String> COLOURS =
      Map.ofEntries(
          Map.entry("healthy", GREEN),
          Map.entry("alive", GREEN),
          Map.entry("ACTIVE", GREEN),
          Map.entry("suspect", YELLOW),
          Map.entry("warning", YELLOW),
          Map.entry("PENDING", YELLOW),
          Map.entry("JOINING", YELLOW),
          Map.entry("LEAVING", YELLOW),
          Map.entry("overdue", YELLOW),
          Map.entry("lost", YELLOW),
          Map.entry("stopped", YELLOW),
          Map.entry("conflict", YELLOW),
          Map.entry("down", RED),
          Map.entry("failing", RED),
          Map.entry("critical", RED));

  private final List<String> header;
  private final List<List<String>> rows = new ArrayList<>();

  public Table(String... header) {
    this.header = List.of(header);
  }

  public Table row(String... cells) {
    rows.add(Arrays.stream(cells).map(Printable::text).toList());
    return this;
  }

  /** Without colours. */
  public String text() {
    return text(false);
  }

  /** For a terminal, with colours and cut to its width, or for programs. */
  public String text(boolean terminal) {
    int[] shown = IntStream.range(0, header.size()).filter(this::used).toArray();
    int[] widths = widths(shown, terminal ? WIDEST : Integer.MAX_VALUE);
    var text = new StringBuilder();
    line(text, header, shown, widths, false);
    rows.forEach(row -> line(text, row, shown, widths, terminal));
    return text.toString();
  }

  private boolean used(int column) {
    return rows.isEmpty() || rows.stream().anyMatch(row -> !row.get(column).isEmpty());
  }

  private int[] widths(int[] shown, int most) {
    int[] widths =
        Arrays.stream(shown)
            .map(c ->
                Math.max(
                    header.get(c).length(),
                    rows.stream().mapToInt(row -> row.get(c).length()).max().orElse(0)))
            .toArray();
    int excess = Arrays.stream(widths).sum() + GAP.length() * (widths.length - 1) - most;
    for (; excess > 0; excess--) {
      int widest =
          IntStream.range(0, widths.length)
              .reduce((a, b) -> widths[b] >= widths[a] ? b : a)
              .orElseThrow();
      widths[widest] = Math.max(NARROWEST, widths[widest] - 1);
    }
    return widths;
  }

  private void line(
      StringBuilder text, List<String> cells, int[] shown, int[] widths, boolean coloured) {
    var line = new StringBuilder();
    for (int i = 0; i < shown.length; i++) {
      String cell = cells.get(shown[i]);
      String cut = cell.length() <= widths[i] ? cell : cell.substring(0, widths[i] - 1) + "…";
      String colour = coloured ? colour(header.get(shown[i]), cell) : "";
      line.append(i == 0 ? "" : GAP)
          .append(colour)
          .append(cut)
          .append(colour.isEmpty() ? "" : PLAIN)
          .append(" ".repeat(widths[i] - cut.length()));
    }
    text.append(line.toString().stripTrailing()).append('\n');
  }

  /** Depends on the column, so that names of instances aren't coloured. */
  private static String colour(String column, String cell) {
    return switch (column) {
      case "STATUS", "STATE" -> COLOURS.getOrDefault(cell, "");
      case "READ-ONLY" -> cell.isEmpty() ? "" : YELLOW;
      case "ROLE" -> cell.isEmpty() ? "" : BOLD;
      case "LEADER" -> cell.equals("none") ? RED : "";
      default -> "";
    };
  }

  /** The text of a field, empty if it isn't there. */
  public static String field(JsonNode node, String name) {
    return node.path(name).asString("");
  }
}
