package io.ringdaemon.daemon.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * What {@code java.io.File} tells about a file, but for any file system, so also for that of a
 * simulation. All methods block.
 */
public final class FileFacts {
  private FileFacts() {}

  /** 0 if the file is missing. */
  public static long size(Path file) {
    try {
      return Files.size(file);
    } catch (IOException missing) {
      return 0;
    }
  }

  /** In Unix milliseconds; 0 if the file is missing. */
  public static long modified(Path file) {
    try {
      return Files.getLastModifiedTime(file).toMillis();
    } catch (IOException missing) {
      return 0;
    }
  }

  public static String name(Path file) {
    return String.valueOf(file.getFileName());
  }

  static Path withEnding(Path file, String ending) {
    return file.resolveSibling(name(file) + ending);
  }

  /** All entries of a folder, sorted; none if it can't be read. */
  static List<Path> entries(Path folder) {
    try (Stream<Path> all = Files.list(folder)) {
      return all.sorted().toList();
    } catch (IOException | UncheckedIOException unreadable) {
      return List.of();
    }
  }

  /** The regular files among the entries of a folder. */
  public static List<Path> files(Path folder) {
    return entries(folder).stream().filter(Files::isRegularFile).toList();
  }
}
