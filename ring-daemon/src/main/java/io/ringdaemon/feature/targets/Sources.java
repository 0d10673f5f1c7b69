package io.ringdaemon.feature.targets;

import io.ringdaemon.daemon.config.TargetsConfig;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Finds the files and URLs of one list, and joins their targets.
 *
 * <p><b>Threading:</b> {@link #refresh} reads the files, in one thread at a time. URLs are read in
 * the executor, and a later refresh takes their results.
 */
final class Sources {
  /**
   * @param targets the same object until they change
   * @param read whether any source was ever read
   * @param reached whether all sources have given content, good or not
   */
  record Content(
      List<Target> targets,
      List<List<Target>> parts,
      List<String> problems,
      boolean read,
      boolean reached) {}

  private static final Content NONE = new Content(List.of(), List.of(), List.of(), false, false);

  private final TargetsConfig config;
  private final AtomicLong freeMemory;
  private final Executor urls;
  private final Map<String, Source> sources = new TreeMap<>();
  private final Map<String, List<Path>> matches = new HashMap<>(); // by pattern
  private volatile Content legacy = NONE;
  private volatile Content utf8 = NONE;

  Sources(TargetsConfig config, AtomicLong freeMemory, Executor urls) {
    this.config = config;
    this.freeMemory = freeMemory;
    this.urls = urls;
  }

  /** For a server that accepts any label name, or one that doesn't. Any thread. */
  Content content(boolean utf8Names) {
    return utf8Names ? utf8 : legacy;
  }

  void refresh(long nanoTime) {
    List<String> problems = new ArrayList<>();
    config.files().forEach(pattern -> match(pattern, problems));
    Set<String> files = new TreeSet<>();
    matches.values().forEach(paths -> paths.forEach(path -> files.add(path.toString())));
    for (String name : List.copyOf(sources.keySet())) {
      if (!files.contains(name) && !config.urls().contains(name)) {
        Objects.requireNonNull(sources.remove(name)).remove();
      }
    }
    config.urls().forEach(url -> source(url).refresh(nanoTime, urls));
    files.forEach(file -> source(file).refresh(nanoTime, Runnable::run));
    if (sources.isEmpty() && problems.isEmpty()) {
      problems.add("no file matches " + String.join(", ", config.files()));
    }
    List<Source.Result> results = sources.values().stream().map(Source::result).toList();
    utf8 = join(utf8, results, Source.Result::utf8, problems);
    legacy = join(legacy, results, Source.Result::legacy, problems);
  }

  private Source source(String name) {
    return sources.computeIfAbsent(name, any -> new Source(name, config, freeMemory));
  }

  private Content join(
      Content before,
      List<Source.Result> results,
      Function<Source.Result, Source.State> view,
      List<String> ofPatterns) {
    List<List<Target>> parts = new ArrayList<>();
    List<String> problems = new ArrayList<>(ofPatterns);
    for (Source.State state : results.stream().map(view).toList()) {
      if (state.targets() != null) {
        parts.add(state.targets());
      }
      if (!state.problem().isEmpty()) {
        problems.add(state.problem());
      }
    }
    Content same = parts.equals(utf8.parts) ? utf8 : before;
    return new Content(
        parts.equals(same.parts) ? same.targets : parts.stream().flatMap(List::stream).toList(),
        parts,
        problems,
        before.read || !parts.isEmpty(),
        ofPatterns.isEmpty() && results.stream().allMatch(Source.Result::reached));
  }

  /** A pattern whose folder can't be read keeps its files. */
  private void match(String pattern, List<String> problems) {
    try {
      matches.put(
          pattern,
          expand(Path.of(pattern).toAbsolutePath()).stream().filter(Files::isRegularFile).toList());
    } catch (IOException | RuntimeException failure) {
      problems.add(Source.describe(pattern, failure));
    }
  }

  private static List<Path> expand(Path pattern) throws IOException {
    Path parent = Objects.requireNonNull(pattern.getParent());
    boolean literal = Files.isDirectory(parent) || !parent.toString().matches("(?s).*[?\\[\\\\].*");
    String name = String.valueOf(pattern.getFileName());
    // Go's patterns have no braces, and negate with ^.
    String glob = name.replace("{", "\\{").replace("[^", "[!");
    List<Path> found = new ArrayList<>();
    for (Path folder : literal ? List.of(parent) : expand(parent)) {
      if (literal || Files.isDirectory(folder)) {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(folder, glob)) {
          entries.forEach(found::add);
        }
      }
    }
    return found;
  }
}
