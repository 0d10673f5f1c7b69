package io.ringdaemon.feature.pools.commands;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.pool.internal.Lists;
import io.ringdaemon.proto.PoolEdit;
import io.ringdaemon.text.Printable;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Writes a list, from names to data, so that {@link ItemFile} reads the same list again. */
final class ItemExport {
  private ItemExport() {}

  /** In UTF-8, whatever the locale is. Only its owner can read the file. */
  static void write(String export, String file) {
    byte[] bytes = export.getBytes(StandardCharsets.UTF_8);
    try {
      if (file.equals("-")) {
        new FileOutputStream(FileDescriptor.out).write(bytes);
        return;
      }
      Path path = Path.of(file);
      var ownerOnly = PosixFilePermissions.fromString("rw-------");
      if (Files.notExists(path)) {
        Files.createFile(path, PosixFilePermissions.asFileAttribute(ownerOnly));
      } else if (Files.isRegularFile(path)) {
        Files.setPosixFilePermissions(path, ownerOnly);
      }
      Files.write(path, bytes);
    } catch (IOException | InvalidPathException e) {
      throw new CommandFailure(
          ExitCode.NO,
          Printable.text(
              "Can't write the list: %s. --export takes a file, or - for standard output."
                  .formatted(DataDir.text(e))));
    }
  }

  /** The items as the API takes them, one on each line. */
  static String json(Map<String, String> list) {
    return Printable.document(
        list.entrySet().stream()
            .map(item -> "\n  " + json(item.getKey(), item.getValue()))
            .collect(Collectors.joining(",", "[", "\n]\n")));
  }

  private static JsonNode json(String name, String data) {
    return data.isEmpty() && ItemRows.trimmed(name).equals(name)
        ? JsonTree.NODES.stringNode(name)
        : JsonTree.NODES.objectNode().put("name", name).put("data", data);
  }

  /**
   * The plainest table that is read as this list. Data that isn't the same fields of text in each
   * item has one column.
   */
  static String csv(Map<String, String> list) {
    List<String> fields =
        list.values().stream().limit(1).flatMap(it -> parsed(it).propertyNames().stream()).toList();
    List<String> headings = fields.stream().map(EscapedCells::escaped).toList();
    List<List<String>> rows = new ArrayList<>();
    list.forEach((name, data) -> {
      JsonNode values = parsed(data);
      rows.add(row(name, fields.stream().map(it -> values.path(it).stringValue(""))));
    });
    return Stream.of("name", EscapedCells.NAME)
        .map(name -> table(name, headings, rows))
        .filter(table -> isReadAs(table, list))
        .findFirst()
        .orElseGet(() ->
            table(
                EscapedCells.NAME,
                List.of(EscapedCells.DATA),
                list.entrySet().stream()
                    .map(item -> row(item.getKey(), Stream.of(item.getValue())))
                    .toList()));
  }

  private static JsonNode parsed(String data) {
    try {
      return JsonTree.read(data.getBytes(StandardCharsets.UTF_8));
    } catch (JacksonException notJson) {
      return JsonTree.NODES.missingNode();
    }
  }

  private static List<String> row(String name, Stream<String> values) {
    return Stream.concat(
            Stream.of(EscapedCells.escapedName(name)), values.map(EscapedCells::escaped))
        .toList();
  }

  /** Without a byte order mark, Excel would read it as Windows-1252. */
  private static String table(String name, List<String> headings, List<List<String>> rows) {
    List<String> header = Stream.concat(Stream.of(name), headings.stream()).toList();
    String text =
        Stream.concat(Stream.of(header), rows.stream())
            .map(row ->
                row.stream()
                    .map(cell -> '"' + cell.replace("\"", "\"\"") + '"')
                    .collect(Collectors.joining(",", "", "\r\n")))
            .collect(Collectors.joining());
    return text.chars().allMatch(c -> c < 128) ? text : '\uFEFF' + text;
  }

  private static boolean isReadAs(String table, Map<String, String> list) {
    try {
      ItemRows read =
          new ItemFile(Optional.empty(), Optional.empty(), list::keySet)
              .parse("", table.getBytes(StandardCharsets.UTF_8));
      var stored = Lists.of(list);
      return Lists.edited(stored, PoolEdit.Verb.SET, Lists.of(read.items())).equals(stored);
    } catch (CommandFailure refused) {
      return false;
    }
  }
}
