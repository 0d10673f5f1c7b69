package io.ringdaemon.daemon.disk;

import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The files in the data directory that wait for an operator. Each is a warning until it is removed,
 * also after a restart.
 *
 * <p><b>Guarantees:</b> a file isn't replaced before everything is on disk that is to be kept of
 * it. <b>Threading:</b> any thread; only synchronized methods block. <b>Bounds:</b> {@link
 * #MAX_COPIES} of each file and kind, after which the last is replaced.
 */
public final class KeptFiles {
  private static final System.Logger LOG = System.getLogger("io.ringdaemon");
  static final int MAX_COPIES = 10;
  private static final int MAX_DETAIL = 2_000;
  private static final String PENDING = ".pending";
  private static final Pattern NAME = Pattern.compile(".+\\.(damaged|replaced|undone)(\\.\\d+)?");

  /** Why a file is kept. In lower case, it is the ending of its name. */
  public enum Kind {
    DAMAGED,
    /** The daemon lacks the right to read it, and can do without it. It keeps its name. */
    UNREADABLE,
    /** A table that other nodes have begun anew. */
    REPLACED,
    /** Edits that a merge has undone, as text. */
    UNDONE,
    /** Stands beside an overaged table, which is accepted by removing it. */
    HOLD;

    Path of(Path original) {
      return FileFacts.withEnding(original, "." + name().toLowerCase(Locale.ROOT));
    }
  }

  /** {@code detail}: the damage, or the names of what was edited; may be empty. */
  public record Kept(Kind kind, Path file, String detail) {}

  private interface Action {
    void run() throws IOException;
  }

  /** Must be done before {@code original} is written again. */
  private record Step(Path original, Action action) {}

  private volatile Consumer<Path> onUnused = file -> {};
  private final Path directory;
  private final KnownTables tables;
  private final Map<Path, Kept> kept = new ConcurrentSkipListMap<>();
  private final Queue<Step> steps = new ConcurrentLinkedQueue<>();

  /** By table: the text for its file of pending edits, until it is written. */
  private final Map<Path, String> pendingEdits = new ConcurrentHashMap<>();

  private volatile Optional<String> failure = Optional.empty();

  KeptFiles(Path directory, KnownTables tables) {
    this.tables = tables;
    this.directory = directory;
  }

  /** Reports what earlier processes have kept, and the edits that they didn't make again. */
  synchronized void findEarlierOnes() {
    for (Path file : FileFacts.entries(directory)) {
      String name = FileFacts.name(file);
      Matcher ending = NAME.matcher(name);
      if (ending.matches()) {
        Kind kind = Kind.valueOf(ending.group(1).toUpperCase(Locale.ROOT));
        report(kind, file, kind == Kind.UNDONE ? firstLine(file) : "");
      } else if (name.endsWith(PENDING)) {
        Path table = directory.resolve(name.substring(0, name.length() - PENDING.length()));
        add(table, () -> rename(file, Kind.UNDONE, table, firstLine(file)));
      }
    }
    check();
  }

  private static String firstLine(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(MAX_DETAIL), StandardCharsets.UTF_8)
          .lines()
          .findFirst()
          .orElse("");
    } catch (IOException unreadable) {
      return DataDir.text(unreadable);
    }
  }

  /** Sorted by name. */
  public List<Kept> all() {
    return List.copyOf(kept.values());
  }

  /** Why something that must be kept isn't on disk yet. */
  public Optional<String> failure() {
    return failure;
  }

  /** Whether there is nothing to check. */
  public boolean isIdle() {
    return kept.isEmpty() && steps.isEmpty() && pendingEdits.isEmpty() && failure.isEmpty();
  }

  boolean has(Kind kind, Path original) {
    return kept.containsKey(kind.of(original));
  }

  /** Warns of a file for as long as it exists, or until {@link #withdraw}. */
  void report(Kind kind, Path file, String detail) {
    if (kept.put(file, new Kept(kind, file, detail)) == null) {
      LOG.log(Level.WARNING, "{0} needs attention, see \"ring-daemon status\". {1}", file, detail);
    }
  }

  void withdraw(Path file) {
    kept.remove(file);
  }

  /**
   * A file that this user may not read isn't damaged, and is only reported. If a file can't be
   * renamed now, it is reported under its own name meanwhile.
   */
  synchronized void setAsideDamaged(Path file, String why) {
    if (DataDir.isDenied(file)) {
      report(Kind.UNREADABLE, file, "");
    } else if (kept.putIfAbsent(file, new Kept(Kind.DAMAGED, file, why)) == null) {
      add(
          file,
          () -> {
            rename(file, Kind.DAMAGED, file, why);
            withdraw(file);
          });
      check();
    }
  }

  /** A table that was deleted counts as damaged, and an empty file stands for it. */
  synchronized void noteDeleted(Path table) {
    String why = "it stands for " + FileFacts.name(table) + ", which was deleted";
    add(
        table,
        () -> {
          if (tables.has(table)) {
            Path target = freeName(Kind.DAMAGED, table);
            DataDir.replace(target, List.of());
            tables.remove(table);
            report(Kind.DAMAGED, target, why);
          }
        });
    check();
  }

  private void rename(Path file, Kind kind, Path original, String detail) throws IOException {
    if (Files.exists(file)) {
      Path target = freeName(kind, original);
      tables.remove(file);
      AtomicFile.rename(file, target);
      report(kind, target, detail);
    }
  }

  /** Renames a file whose content others have superseded. That is logged, but is no warning. */
  public void setAsideUnused(Path file, String why) {
    add(
        file,
        () -> {
          if (Files.exists(file)) {
            tables.remove(file);
            AtomicFile.rename(file, FileFacts.withEnding(file, ".unused"));
            LOG.log(
                Level.WARNING,
                "{0} isn''t restored: {1}. The file now ends in .unused.",
                file,
                why);
            onUnused.accept(file);
          }
        });
  }

  /** Sets who hears of each file that {@link #setAsideUnused} renames from now on. */
  public void listenToUnused(Consumer<Path> listener) {
    onUnused = listener;
  }

  void keep(Kind kind, Path original, Supplier<List<byte[]>> content) {
    add(
        original,
        () -> {
          Path target = freeName(kind, original);
          DataDir.replace(target, content.get());
          report(kind, target, kind == Kind.UNDONE ? firstLine(target) : "");
        });
  }

  /** Creates the file that keeps a table on hold, and then calls {@code created}. */
  void beginHold(Path table, Runnable created) {
    add(
        table,
        () -> {
          DataDir.replace(Kind.HOLD.of(table), List.of());
          report(Kind.HOLD, Kind.HOLD.of(table), "");
          created.run();
        });
  }

  void endHold(Path table) {
    add(table, () -> Files.deleteIfExists(Kind.HOLD.of(table)));
  }

  /** An empty text deletes the file. */
  void notePendingEdits(Path table, String text) {
    pendingEdits.put(table, text);
  }

  /** The queue is only that long while the disk fails, which is a warning by itself. */
  private void add(Path original, Action action) {
    if (steps.stream().filter(it -> it.original.equals(original)).count() < MAX_COPIES) {
      steps.add(new Step(original, action));
    }
  }

  private static Path freeName(Kind kind, Path original) {
    Path name = kind.of(original);
    for (int copy = 2; copy <= MAX_COPIES && Files.exists(name); copy++) {
      name = FileFacts.withEnding(kind.of(original), "." + copy);
    }
    return name;
  }

  /** Writes all that is to be kept of this file. */
  synchronized void finish(Path original) throws IOException {
    String edits = pendingEdits.get(original); // first, because a step may keep what it has dropped
    for (Step step : List.copyOf(steps)) {
      if (step.original.equals(original)) {
        step.action.run();
        steps.remove(step);
      }
    }
    if (edits != null) {
      Path file = FileFacts.withEnding(original, PENDING);
      if (edits.isEmpty()) {
        Files.deleteIfExists(file);
      } else {
        DataDir.replace(file, List.of(edits.getBytes(StandardCharsets.UTF_8)));
      }
      pendingEdits.remove(original, edits);
    }
  }

  synchronized void check() {
    Optional<String> failed = Optional.empty();
    for (Path original :
        Stream.concat(steps.stream().map(Step::original), pendingEdits.keySet().stream())
            .distinct()
            .toList()) {
      try {
        finish(original);
      } catch (IOException unwritable) {
        failed = Optional.of(original + ": " + DataDir.text(unwritable));
      }
    }
    failure = failed;
    kept.keySet().removeIf(Files::notExists);
    kept.values().removeIf(it -> it.kind == Kind.UNREADABLE && !DataDir.isDenied(it.file));
  }
}
