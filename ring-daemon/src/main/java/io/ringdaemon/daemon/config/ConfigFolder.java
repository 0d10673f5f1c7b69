package io.ringdaemon.daemon.config;

import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A folder such as conf.d, whose files add to the main configuration file. */
public record ConfigFolder(Path path) {
  /** The main file of the package. */
  public static final Path PACKAGE_FILE = Path.of("/etc/ring-daemon/ring-daemon.yaml");

  private static final ConfigFolder OF_PACKAGE = beside(PACKAGE_FILE);
  private static final int MAX_FILES = 100;

  /** Where the folder of a main file would be. */
  public static ConfigFolder beside(Path file) {
    return new ConfigFolder(file.toAbsolutePath().normalize().resolveSibling("conf.d"));
  }

  /** The folder that the package's service reads, if {@code file} is the one that it reads. */
  public static Optional<ConfigFolder> ofPackage(Path file) {
    return Optional.of(OF_PACKAGE)
        .filter(any -> file.toAbsolutePath().normalize().equals(PACKAGE_FILE));
  }

  /** In the order in which they are read. Only the package's folder may be missing. */
  public List<Path> files() {
    return equals(OF_PACKAGE) && !Files.exists(path) ? List.of() : named(".yaml");
  }

  /** Hidden files are left out, because editors and Kubernetes make them. */
  private List<Path> named(String ending) {
    try (Stream<Path> all = Files.list(path)) {
      List<Path> files =
          all.filter(it ->
                  it.toFile().getName().endsWith(ending) && !it.toFile().getName().startsWith("."))
              .limit(MAX_FILES + 1)
              .sorted()
              .toList();
      if (files.size() > MAX_FILES) {
        throw new ConfigException(path + ": expected at most " + MAX_FILES + " files");
      }
      return files;
    } catch (NoSuchFileException | NotDirectoryException absent) {
      throw new ConfigException(path + ": no such folder");
    } catch (AccessDeniedException denied) {
      throw new ConfigException(path + ": may not be read: permission denied");
    } catch (IOException | UncheckedIOException unreadable) {
      throw new ConfigException(path + ": can't be read: " + unreadable.getMessage());
    }
  }

  /**
   * A warning of files that look like configuration, but aren't read with these sources. Blocks.
   */
  public static Optional<Finding> unread(ConfigSources sources) {
    return unread(sources.folder(), sources.file().flatMap(ConfigFolder::ofPackage));
  }

  static Optional<Finding> unread(Optional<ConfigFolder> read, Optional<ConfigFolder> expected) {
    try {
      return expected
          .filter(it -> read.filter(it::isSameAs).isEmpty())
          .flatMap(it ->
              warning(
                  it.files(),
                  "Add --config.dir=%s to the daemon's command, and restart it."
                      .formatted(it.path)))
          .or(() ->
              read.flatMap(
                  it -> warning(it.named(".yml"), "End their names with .yaml, and reload.")));
    } catch (ConfigException unreadable) {
      return Optional.empty(); // if the daemon needs that folder, a reload or a start says so
    }
  }

  private boolean isSameAs(ConfigFolder other) {
    return path.toAbsolutePath().normalize().equals(other.path.toAbsolutePath().normalize());
  }

  private static Optional<Finding> warning(List<Path> files, String action) {
    return files.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Finding(
                ProblemCode.CONFIG_NOT_APPLIED,
                Finding.Level.WARNING,
                "files not read",
                "The daemon doesn't read %s%s."
                    .formatted(
                        files.getFirst(),
                        files.size() > 1 ? " and " + (files.size() - 1) + " more" : ""),
                "The options in such files have no effect.",
                action));
  }
}
