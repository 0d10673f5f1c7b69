package io.ringdaemon.daemon.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A process of this host, as {@code /proc} showed it. Any thread. */
final class LivingProcess {
  static final Path PROC = Path.of("/proc");

  // The last search, and when it began. Guarded by the class.
  private static Optional<List<LivingProcess>> found = Optional.empty();
  private static long searchBegan = System.nanoTime();

  private final Path folder;
  private final String name;
  private final String group;
  private final String session;
  private volatile @Nullable String lockLimit; // read when it is first needed

  private LivingProcess(Path folder, String name, String group, String session) {
    this.folder = folder;
    this.name = name;
    this.group = group;
    this.session = session;
  }

  /**
   * All processes, from a search that began after this call; empty if there is no {@code /proc}.
   * Threads that call together share a search, because a hundred commands may stop at once.
   */
  static Optional<List<LivingProcess>> all() {
    long called = System.nanoTime();
    synchronized (LivingProcess.class) {
      if (searchBegan - called <= 0) {
        searchBegan = System.nanoTime();
        found = search();
      }
      return found;
    }
  }

  private static Optional<List<LivingProcess>> search() {
    List<LivingProcess> all = new ArrayList<>();
    try (DirectoryStream<Path> folders = Files.newDirectoryStream(PROC, "[0-9]*")) {
      folders.forEach(folder -> read(folder).ifPresent(all::add));
      return Optional.of(all);
    } catch (IOException | DirectoryIteratorException noProc) {
      return Optional.empty();
    }
  }

  /** Reads "pid (name) state parent group session …"; the name may hold anything. */
  static Optional<LivingProcess> read(Path folder) {
    try {
      String text = Files.readString(folder.resolve("stat"), StandardCharsets.ISO_8859_1);
      int nameEnd = text.lastIndexOf(')');
      String[] fields = text.substring(nameEnd + 2).split(" ", 5);
      String name = text.substring(text.indexOf('(') + 1, nameEnd);
      return fields[0].equals("Z")
          ? Optional.empty()
          : Optional.of(new LivingProcess(folder, name, fields[2], fields[3]));
    } catch (IOException | IndexOutOfBoundsException endedMeanwhile) {
      return Optional.empty();
    }
  }

  String pid() {
    return "" + folder.getFileName();
  }

  String name() {
    return name;
  }

  String group() {
    return group;
  }

  String session() {
    return session;
  }

  /** See {@link ProcessGroup}. No process has the empty tag. */
  boolean hasTag(String tag) {
    return !tag.isEmpty() && lockLimit().contains(" " + tag + " ");
  }

  private String lockLimit() {
    String line = lockLimit;
    if (line == null) {
      try {
        line =
            Files.readAllLines(folder.resolve("limits")).stream()
                .filter(it -> it.startsWith("Max file locks"))
                .findFirst()
                .orElse("");
      } catch (IOException endedMeanwhile) {
        line = "";
      }
      lockLimit = line;
    }
    return line;
  }
}
