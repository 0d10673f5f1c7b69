package io.ringdaemon.pool.internal;

import com.google.protobuf.ByteString;
import io.ringdaemon.proto.PoolSettings;
import io.ringdaemon.text.Passwords;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;

/** The weights and zones of a list, read from its items' data. Immutable. */
public final class ItemColumns {
  private static final double MAX_WEIGHT = 1e15;

  /** Of the mean. Otherwise one worker would get all items that weigh nothing. */
  private static final double MIN_WEIGHT = 0.01;

  /** A smaller mean counts as 0, because the planner's sums would lose their precision. */
  private static final double MIN_MEAN = 1e-100;

  private static final Pattern DECIMAL =
      Pattern.compile("\\+?(\\d++\\.?\\d*+|\\.\\d++)([eE][+-]?\\d{1,4})?");

  /** Other values aren't repeated in a message, because a wrong column may hold secrets. */
  private static final Pattern HARMLESS = Pattern.compile("[-+\\d.,_' ]{1,24}");

  /**
   * What one item's data says. A value that is invalid counts as missing.
   *
   * @param fault what is invalid, as the end of a sentence about the item
   */
  public record Row(OptionalDouble weight, String zone, Optional<String> fault) {}

  private final String weightColumn;
  private final String zoneColumn;
  private final double[] weights;
  private final String[] zones;
  private final Optional<String> refusal;

  /** {@code list}: from names to data, in its order. */
  public ItemColumns(Map<String, ByteString> list, PoolSettings settings) {
    this.weightColumn = settings.getWeightColumn();
    this.zoneColumn = settings.getZoneColumn();
    int size = Settings.columns(settings).isEmpty() ? 0 : list.size();
    this.weights = new double[size];
    this.zones = new String[size];
    this.refusal = size == 0 ? Optional.empty() : read(list, settings);
    double given = DoubleStream.of(weights).filter(it -> it >= 0).average().orElse(0);
    double mean = given < MIN_MEAN ? 1 : given;
    Arrays.setAll(weights, i -> weights[i] < 0 ? mean : Math.max(weights[i], MIN_WEIGHT * mean));
  }

  /** Fills the arrays, with -1 for a missing weight. Returns the first fault. */
  private Optional<String> read(Map<String, ByteString> list, PoolSettings settings) {
    List<String> missing = new ArrayList<>(Settings.columns(settings));
    Map<String, String> sharedZones = new HashMap<>();
    Optional<String> fault = Optional.empty();
    int position = 0;
    for (Map.Entry<String, ByteString> item : list.entrySet()) {
      String data = item.getValue().toStringUtf8();
      Optional<Map<String, Object>> fields = JsonData.fields(data);
      fields.ifPresent(it -> missing.removeIf(it::containsKey));
      Row row = row(data, fields, settings);
      weights[position] = row.weight.orElse(-1);
      zones[position++] = sharedZones.computeIfAbsent(row.zone, zone -> zone);
      if (fault.isEmpty()) {
        fault =
            row.fault.map(
                it -> "The item \"%s\" %s".formatted(Passwords.masked(item.getKey()), it));
      }
    }
    return fault.or(() -> missing.stream().findFirst().map(this::missingColumn));
  }

  private String missingColumn(String column) {
    return "No item has the column \"%s\". Check its spelling, or turn it off with an empty --%s-column=."
        .formatted(column, column.equals(weightColumn) ? "weight" : "zone");
  }

  public static Row row(String data, PoolSettings settings) {
    return row(data, JsonData.fields(data), settings);
  }

  private static Row row(String data, Optional<Map<String, Object>> fields, PoolSettings settings) {
    if (fields.isEmpty()) {
      return new Row(
          OptionalDouble.empty(),
          "",
          Optional.of("has data that isn't a valid JSON object, or repeats a field. Correct it.")
              .filter(any -> data.stripLeading().startsWith("{")));
    }
    Optional<String> weightText = JsonData.scalar(fields.get(), settings.getWeightColumn());
    OptionalDouble weight = weight(weightText.orElse(""));
    Optional<String> zone =
        JsonData.scalar(fields.get(), settings.getZoneColumn()).filter(Settings::isName);
    Optional<String> fault = Optional.empty();
    if (weight.isEmpty() && !weightText.equals(Optional.of(""))) {
      fault =
          Optional.of(
              "has an invalid weight%s in the column \"%s\". Use a number from 0 to 1e15 without commas or units, such as 1500 or 1.5. A table may also have percent, or decimal commas between semicolons, if --items loads it together with --weight-column."
                  .formatted(
                      weightText
                          .filter(HARMLESS.asMatchPredicate())
                          .map(" \"%s\""::formatted)
                          .orElse(""),
                      settings.getWeightColumn()));
    } else if (zone.isEmpty()) {
      fault =
          Optional.of(
              "has an invalid zone in the column \"%s\". Use one name of up to %d bytes."
                  .formatted(settings.getZoneColumn(), Settings.MAX_NAME_BYTES));
    }
    return new Row(weight, zone.orElse(""), fault);
  }

  private static OptionalDouble weight(String text) {
    double value = DECIMAL.matcher(text).matches() ? Double.parseDouble(text) : Double.NaN;
    return value <= MAX_WEIGHT ? OptionalDouble.of(value) : OptionalDouble.empty();
  }

  /** Whether the data of an item has changed in more than these columns. */
  public static boolean differsBesides(
      Collection<String> columns, ByteString one, ByteString other) {
    if (one.equals(other)) {
      return false;
    }
    Optional<Map<String, Object>> rest =
        columns.isEmpty() ? Optional.empty() : without(columns, one);
    return rest.isEmpty() || !rest.equals(without(columns, other));
  }

  private static Optional<Map<String, Object>> without(
      Collection<String> columns, ByteString data) {
    Optional<Map<String, Object>> fields =
        JsonData.fields(data.isEmpty() ? "{}" : data.toStringUtf8());
    fields.ifPresent(it -> columns.forEach(it::remove));
    return fields;
  }

  /** Whether it was read from the columns that these settings name. */
  public boolean isFor(PoolSettings settings) {
    return weightColumn.equals(settings.getWeightColumn())
        && zoneColumn.equals(settings.getZoneColumn());
  }

  /** Above 0. A missing weight counts as the mean. */
  public double weightAt(int position) {
    return weights.length == 0 ? 1 : weights[position];
  }

  /** Empty if the item has none. */
  public String zoneAt(int position) {
    return zones.length == 0 ? "" : zones[position];
  }

  /** Why a pool can't have this list with these settings; empty if it can. */
  public Optional<String> refusal() {
    return refusal.map(it -> it + " Nothing has changed.");
  }
}
