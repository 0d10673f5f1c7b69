package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.pool.internal.ItemColumns;
import io.ringdaemon.proto.PoolSettings;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads the columns of weights and zones as spreadsheets save them. The leader takes only exact
 * headings and plain numbers, so the others are rewritten here. What it takes already is never
 * changed.
 */
final class SheetColumns {
  private static final Pattern PERCENT = Pattern.compile("(\\d[\\d.,]{0,30})\\h?%");
  private static final Pattern PLAIN = Pattern.compile("\\d+(\\.\\d+)?");

  /** With a decimal comma, or with thousands that are set apart, or both. */
  private static final Pattern EUROPEAN =
      Pattern.compile("(\\d{1,16}|[1-9]\\d{0,2}([.\\h]\\d{3}){1,5})(,\\d{1,30})?");

  private static final Pattern AMBIGUOUS = Pattern.compile("[1-9]\\d{0,2}[.,]\\d{3}");

  private final Map<String, String> items;
  private final Map<String, ObjectNode> fields =
      new LinkedHashMap<>(); // of the items that have any
  private final Consumer<String> notes;

  /** {@code items}: from names to data. */
  SheetColumns(Map<String, String> items, Consumer<String> notes) {
    this.items = items;
    this.notes = notes;
    items.forEach((item, data) -> object(data).ifPresent(it -> fields.put(item, it)));
  }

  private static Optional<ObjectNode> object(String data) {
    try {
      return data.stripLeading().startsWith("{")
              && JsonTree.read(data.getBytes(StandardCharsets.UTF_8)) instanceof ObjectNode object
          ? Optional.of(object)
          : Optional.empty();
    } catch (JacksonException malformed) {
      return Optional.empty(); // the leader names the item
    }
  }

  /**
   * The only heading that differs from {@code column} in its case, unless some item has that
   * column.
   */
  String heading(String column) {
    List<String> similar =
        fields.values().stream()
            .flatMap(it -> it.propertyNames().stream())
            .filter(column::equalsIgnoreCase)
            .distinct()
            .toList();
    String heading = similar.size() == 1 ? similar.getFirst() : column;
    if (!heading.equals(column)) {
      notes.accept(
          "No item has the column %s, so %s is used."
              .formatted(ItemRows.quoted(column), ItemRows.quoted(heading)));
    }
    if (!similar.isEmpty()
        && fields.values().stream().allMatch(it -> it.path(heading).asString("").isBlank())) {
      notes.accept(
          "Warning: The column %s is empty in all these items."
              .formatted(ItemRows.quoted(heading)));
    }
    return heading;
  }

  /**
   * The items of a table, with plain numbers as their weights. Between semicolons, one value that
   * is a number only in the European way shows that the whole column is written so.
   */
  Map<String, String> withPlainWeights(String column, boolean hasSemicolons) {
    Map<String, String> cells = texts(column);
    boolean isEuropean =
        hasSemicolons
            && cells.values().stream()
                .map(SheetColumns::withoutPercent)
                .anyMatch(it -> EUROPEAN.matcher(it).matches() && !PLAIN.matcher(it).matches());
    warnOfDoubt(cells.values(), column, isEuropean, hasSemicolons);

    Map<String, String> rewritten = new LinkedHashMap<>(items);
    cells.forEach((item, cell) -> {
      String number = plain(cell, isEuropean);
      if (!number.equals(cell)) {
        rewritten.put(
            item, Objects.requireNonNull(fields.get(item)).put(column, number).toString());
      }
    });
    return rewritten;
  }

  /** For items that aren't from a table, and stay as they are. */
  void checkWeights(String column) {
    warnOfDoubt(texts(column).values(), column, false, false);
  }

  /** By item. Numbers of JSON aren't among them, because they have only one meaning. */
  private Map<String, String> texts(String column) {
    Map<String, String> cells = new LinkedHashMap<>();
    fields.forEach(
        (item, data) -> cells.put(item, data.path(column).stringValueOpt().orElse("").strip()));
    cells.values().removeIf(String::isEmpty);
    return cells;
  }

  private static String withoutPercent(String cell) {
    Matcher percent = PERCENT.matcher(cell);
    return percent.matches() ? percent.group(1) : cell;
  }

  /** The cell itself if it needs no change, or is no number. */
  private static String plain(String cell, boolean isEuropean) {
    String number = withoutPercent(cell);
    if (isEuropean && EUROPEAN.matcher(number).matches()) {
      number = number.replaceAll("[.\\h]", "").replace(',', '.');
    }
    if (!PLAIN.matcher(number).matches()) {
      return cell;
    }
    return cell.endsWith("%") ? new BigDecimal(number).movePointLeft(2).toPlainString() : number;
  }

  private void warnOfDoubt(
      Collection<String> cells, String column, boolean isEuropean, boolean hasSemicolons) {
    Predicate<String> ambiguous = AMBIGUOUS.asMatchPredicate();
    boolean hasClearPoint =
        !hasSemicolons && cells.stream().anyMatch(it -> it.contains(".") && !ambiguous.test(it));
    boolean allPercent = cells.stream().allMatch(it -> it.endsWith("%"));
    cells.stream()
        .filter(it -> it.endsWith("%") ? !allPercent : ambiguous.test(it) && !hasClearPoint)
        .filter(it -> PLAIN.matcher(plain(it, isEuropean)).matches())
        .findFirst()
        .ifPresent(cell ->
            notes.accept(
                "Warning: The weight %s in the column %s is read as %s. If that is wrong, save the column as plain numbers, without separators of thousands."
                    .formatted(
                        ItemRows.quoted(cell),
                        ItemRows.quoted(column),
                        shown(new BigDecimal(plain(cell, isEuropean))))));
  }

  /** A line with the lightest and the heaviest item; empty unless two have a weight. */
  static Optional<String> extremes(Map<String, String> list, PoolSettings settings) {
    Map<String, Double> weights = new LinkedHashMap<>();
    if (!settings.getWeightColumn().isEmpty()) {
      list.forEach((item, data) ->
          ItemColumns.row(data, settings).weight().ifPresent(it -> weights.put(item, it)));
    }
    return weights.size() < 2
        ? Optional.empty()
        : Optional.of(
            "Weights: the lightest is %s, the heaviest %s."
                .formatted(
                    shown(Collections.min(weights.entrySet(), Map.Entry.comparingByValue())),
                    shown(Collections.max(weights.entrySet(), Map.Entry.comparingByValue()))));
  }

  private static String shown(Map.Entry<String, Double> item) {
    return ItemRows.quoted(item.getKey()) + " with " + shown(BigDecimal.valueOf(item.getValue()));
  }

  private static String shown(BigDecimal weight) {
    return weight.stripTrailingZeros().toPlainString();
  }
}
