package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.gossip.text.UnicodeText;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Reads a list of items as people save it: as lines, a table or JSON. Unless the format is given,
 * it refuses {@link OtherFormats}, and warns of {@link DoubtfulItems}.
 *
 * @param format empty: find it out
 * @param column of a table or of JSON, with the names; by default "name"
 * @param listed the pool's present items. They are asked for only if a text can be read in two
 *     ways.
 */
record ItemFile(Optional<Format> format, Optional<String> column, Supplier<Set<String>> listed) {
  private static final int MAX_BYTES = 12 << 20;

  /** An object with a single number has neither data nor a secret, so it can be a name. */
  private static final Predicate<String> NUMBERED =
      Pattern.compile("\\{\"(?!(?i:name)\")\\w+\": ?\\d+}").asMatchPredicate();

  private static final Predicate<String> HAS_SEPARATOR = Pattern.compile("[,;|]").asPredicate();

  enum Format {
    LINES,
    /** Lines without comments. */
    LITERAL,
    CSV,
    JSON
  }

  /** {@code file} is "-" for standard input. */
  ItemRows read(String file) {
    if (file.equals("-")) {
      return read("standard input", () -> System.in);
    }
    return read(file, () -> Files.newInputStream(Path.of(file)));
  }

  private ItemRows read(String name, Callable<InputStream> open) {
    byte[] bytes;
    try (InputStream in = open.call()) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (Exception e) {
      throw usage(
          "Can't read the list: %s. --items takes a file, or - for standard input. For names, use --add."
              .formatted(DataDir.text(e)));
    }
    if (bytes.length > MAX_BYTES) {
      throw usage(
          name
              + " has more than 12 MiB. A pool has room for 10,000 items, with 4 MiB of names and data.");
    }
    return parse(name, bytes);
  }

  ItemRows parse(String name, byte[] bytes) {
    ItemRows rows = new ItemRows(name);
    String text = text(bytes, rows);
    String names = column.orElse("name");
    switch (format.orElseGet(() -> formatOf(name, text, rows))) {
      case LINES -> {
        ItemLines.read(text, true, rows);
        if (format.isEmpty()) {
          refuseFragments(rows);
          refuseColumns(rows);
          DoubtfulItems.ofLines(text, rows);
        }
      }
      case LITERAL -> ItemLines.read(text, false, rows);
      case CSV -> {
        ItemCsv.read(text, names, rows);
        DoubtfulItems.ofTable(rows);
      }
      case JSON -> {
        if (format.isEmpty() && !name.matches("(?i).*\\.(ndjson|jsonl)")) {
          ItemJsonFile.refuseResponse(text, names, listed, rows);
        }
        ItemJsonFile.read(text, names, rows);
      }
    }
    return rows;
  }

  private static String text(byte[] bytes, ItemRows rows) {
    try {
      // Files that were joined have a byte order mark in the middle, too.
      return UnicodeText.of(bytes).replace("\uFEFF", "");
    } catch (IOException notText) {
      String good = new String(bytes, StandardCharsets.UTF_8).split("[\\x00\\uFFFD]", 2)[0];
      throw rows.refusal(
          (int) (good + ".").lines().count(),
          "This isn't text in UTF-8. Save it as UTF-8, and a spreadsheet as \"CSV UTF-8\". Or convert it with \"iconv -f ITS_ENCODING -t UTF-8\".");
    }
  }

  private Format formatOf(String name, String text, ItemRows rows) {
    boolean objects = column.isPresent() || name.matches("(?i).*\\.(nd)?jsonl?");
    if (!objects && text.lines().limit(2).count() > 1 && text.lines().allMatch(NUMBERED)) {
      return Format.LINES;
    }
    if (ItemJsonFile.isJson(text, objects)) {
      return !objects && ItemJsonFile.areNames(OtherFormats.names(text), listed)
          ? doubtfulLines(rows)
          : Format.JSON;
    }
    boolean namedAsTable = name.matches("(?i).*\\.[ct]sv");
    boolean certain = ItemCsv.isCertain(text, column);
    boolean doubtful = !certain && OtherFormats.check(text, listed, rows);
    if (column.isPresent() || ItemCsv.isUsualTable(text, namedAsTable)) {
      return Format.CSV;
    }
    if (certain || ItemCsv.isTable(text, namedAsTable)) {
      return beginsWithItem(text) ? doubtfulLines(rows) : Format.CSV;
    }
    if (ItemCsv.isOneColumn(text, listed) && !beginsWithItem(text)) {
      rows.note("The first line is taken as a heading. If it is an item, use --format=lines.");
      return Format.CSV;
    }
    return doubtful ? doubtfulLines(rows) : Format.LINES;
  }

  private boolean beginsWithItem(String text) {
    return OtherFormats.names(text).stream().limit(1).anyMatch(listed.get()::contains);
  }

  private static Format doubtfulLines(ItemRows rows) {
    rows.note(DoubtfulItems.WHOLE_LINES);
    return Format.LINES;
  }

  /**
   * Each row of a table without a header would become a name, which everybody can read, with any
   * password in it. A few names with semicolons or bars make no table.
   */
  private static void refuseColumns(ItemRows rows) {
    Set<String> names = rows.items().keySet();
    List<String> withColumns = names.stream().filter(HAS_SEPARATOR).toList();
    Optional<String> first =
        withColumns.stream()
            .filter(name -> name.contains(",") || 2 * withColumns.size() >= names.size())
            .findFirst();
    if (first.isPresent()) {
      throw rows.refusal(
          rows.lineOf(first.get()).orElseThrow(),
          "This looks like a table without a header. Give it a header line with the column \"name\", or name another column in --column. If each whole line is one item, which everybody can see, use --format=lines.");
    }
  }

  /** Refuses the empty rows of a table, and the brackets of JSON. */
  private static void refuseFragments(ItemRows rows) {
    for (String item : rows.items().keySet()) {
      if (item.matches("[,;\"\\[\\]{} ]+")) {
        throw rows.refusal(
            rows.lineOf(item).orElseThrow(),
            "%s looks like a part of a table or of JSON. Give a table a header line, and name a column in --column. If each line is one item, use --format=lines."
                .formatted(ItemRows.quoted(item)));
      }
    }
  }

  /** The value of {@code --data}, which is "-" for standard input. */
  static String data(String given) {
    String data = given;
    if (given.equals("-")) {
      try {
        byte[] bytes = System.in.readNBytes(MAX_BYTES);
        data = UnicodeText.of(bytes).replaceFirst("\\R\\z", "");
      } catch (IOException e) {
        throw usage("Can't read the data: " + e.getMessage() + ".");
      }
    }
    if (data.isEmpty()) {
      throw usage("--data is empty. Give a JSON object, or leave the option out.");
    }
    return data;
  }

  private static CommandFailure usage(String message) {
    return new CommandFailure(ExitCode.USAGE, Printable.text(message));
  }
}
