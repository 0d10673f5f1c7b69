package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.text.Printable;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * Reads a list of items as people save it: as lines, a table or JSON, in UTF-8 or, with a byte
 * order mark, UTF-16.
 *
 * @param format empty: find it out
 * @param column of a table or of JSON, with the names; by default "name"
 */
record ItemFile(Optional<Format> format, Optional<String> column) {
  private static final int MAX_BYTES = 12 << 20;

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
    // Files that were joined have a byte order mark in the middle, too.
    String text = decode(name, bytes).replace("\uFEFF", "");
    ItemRows rows = new ItemRows(name);
    switch (format.orElseGet(() -> formatOf(name.toLowerCase(Locale.ROOT), text))) {
      case LINES -> ItemLines.read(text, true, rows);
      case LITERAL -> ItemLines.read(text, false, rows);
      case CSV -> ItemCsv.read(text, column.orElse("name"), rows);
      case JSON -> ItemJsonFile.read(text, column.orElse("name"), rows);
    }
    if (format.isEmpty() && column.isEmpty()) {
      checkForRows(name, rows);
    }
    return rows;
  }

  private Format formatOf(String name, String text) {
    boolean objects =
        text.stripLeading().startsWith("{")
            && (column.isPresent() || name.matches(".*\\.(nd)?jsonl?"));
    if (objects || ItemJsonFile.isJson(text)) {
      return Format.JSON;
    }
    return column.isPresent() || ItemCsv.isTable(text, isNamedAsTable(name))
        ? Format.CSV
        : Format.LINES;
  }

  private static boolean isNamedAsTable(String name) {
    return name.matches("(?i).*\\.[ct]sv");
  }

  /**
   * A table without a header is read as lines. That is right for coordinates, but not for its empty
   * rows.
   */
  private static void checkForRows(String name, ItemRows rows) {
    for (String item : rows.items().keySet()) {
      if (item.matches("[,;\"\\[\\]{} ]+")) {
        throw rows.refusal(
            rows.lineOf(item).orElseThrow(),
            "%s looks like a part of a table or of JSON. Give a table a header line, and name a column in --column. If each line is one item, use --format=lines."
                .formatted(ItemRows.quoted(item)));
      }
    }
    boolean plain = rows.items().values().stream().allMatch(String::isEmpty);
    if (plain
        && isNamedAsTable(name)
        && rows.items().keySet().stream().anyMatch(item -> item.matches(".*[,;].*"))) {
      rows.note(
          "No header was found, so each whole line is one item. To read a table, use --column.");
    }
  }

  private static String decode(String name, byte[] bytes) {
    boolean utf16 =
        bytes.length >= 2 && Set.of("fffe", "feff").contains(HexFormat.of().formatHex(bytes, 0, 2));
    try {
      return (utf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
          .newDecoder()
          .decode(ByteBuffer.wrap(bytes))
          .toString();
    } catch (CharacterCodingException e) {
      throw usage(
          name + " isn't text in UTF-8. Save it in that encoding, and a spreadsheet as CSV.");
    }
  }

  private static CommandFailure usage(String message) {
    return new CommandFailure(ExitCode.USAGE, Printable.text(message));
  }
}
