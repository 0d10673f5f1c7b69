package io.ringdaemon.feature.pools;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.disk.DataDir;
import io.ringdaemon.pool.PoolLimits;
import io.ringdaemon.text.Printable;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;

/**
 * Reads a list of items as people save it: one on each line, in UTF-8 or, with a byte order mark,
 * UTF-16. Spaces at the ends, empty lines, duplicates and comments are left out. A comment begins
 * with a # at the start of a line or after a space.
 */
final class ItemFile {
  private static final int MAX_BYTES = 1 << 20;

  private ItemFile() {}

  /** {@code file} is "-" for standard input. */
  static List<String> read(String file) {
    if (file.equals("-")) {
      return read("standard input", () -> System.in);
    }
    return read(file, () -> Files.newInputStream(Path.of(file)));
  }

  private static List<String> read(String name, Callable<InputStream> open) {
    byte[] bytes;
    try (InputStream in = open.call()) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (Exception e) {
      throw usage(
          "Can't read the list: %s. --items takes a file, or - for standard input. For names, use --add."
              .formatted(DataDir.text(e)));
    }
    if (bytes.length > MAX_BYTES) {
      throw usage(name + " has more than 1 MiB. A pool has room for about 1,000 names.");
    }
    return parse(name, bytes);
  }

  static List<String> parse(String name, byte[] bytes) {
    List<String> lines = decode(name, bytes).lines().toList();
    Set<String> items = new LinkedHashSet<>();
    for (int i = 0; i < lines.size(); i++) {
      // Files that were joined have a byte order mark in the middle, too.
      String item =
          lines
              .get(i)
              .replace("\uFEFF", "")
              .replaceFirst("(^|\\h)#.*", "")
              .replace('\u00A0', ' ')
              .strip();
      if (!item.isEmpty() && !PoolLimits.isItem(item)) {
        throw usage("%s, line %d: %s".formatted(name, i + 1, PoolBodies.invalidItem(item)));
      }
      items.add(item);
    }
    items.remove("");
    return List.copyOf(items);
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
      throw usage(name + " isn't text in UTF-8. Save it in that encoding.");
    }
  }

  private static CommandFailure usage(String message) {
    return new CommandFailure(ExitCode.USAGE, Printable.text(message));
  }
}
