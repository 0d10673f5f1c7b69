package io.ringdaemon.feature.targets;

import io.ringdaemon.daemon.config.Redaction;
import io.ringdaemon.daemon.config.TargetsConfig;
import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Reads the files and URLs of one list. A source that can't be read keeps its last good targets.
 *
 * <p><b>Threading:</b> {@link #refresh} blocks, in one thread at a time. <b>Bounds:</b> all lists
 * share one limit of memory. While a source is read, its old targets are kept in addition.
 */
final class Sources {
  private static final long URL_INTERVAL = Duration.ofSeconds(30).toNanos();
  private static final long RETRY = Duration.ofSeconds(10).toNanos();
  private static final int TIMEOUT_MILLIS = 10_000;
  private static final int MAX_PROBLEM = 300;

  /** {@code read}: whether any source was ever read. */
  record Content(List<Target> targets, List<String> problems, boolean read) {}

  private static final class Source {
    private String version = "";
    private @Nullable List<Target> targets;
    private long bytes;
    private String problem = "";
  }

  private final TargetsConfig config;
  private final AtomicLong freeMemory;
  private final Map<String, Source> sources = new TreeMap<>();
  private final Map<String, List<Path>> matches = new HashMap<>(); // by pattern
  private boolean changed;
  private volatile Content content = new Content(List.of(), List.of(), false);

  Sources(TargetsConfig config, AtomicLong freeMemory) {
    this.config = config;
    this.freeMemory = freeMemory;
  }

  /** Any thread. Its list of targets is the same object until they change. */
  Content content() {
    return content;
  }

  void refresh(long nanoTime) {
    List<String> problems = new ArrayList<>();
    config.files().forEach(pattern -> match(pattern, problems));
    Set<String> files = new TreeSet<>();
    matches.values().forEach(paths -> paths.forEach(path -> files.add(path.toString())));
    for (String name : List.copyOf(sources.keySet())) {
      if (!files.contains(name) && !config.urls().contains(name)) {
        freeMemory.addAndGet(Objects.requireNonNull(sources.remove(name)).bytes);
        changed = true;
      }
    }
    files.forEach(
        file ->
            read(
                file,
                file,
                version(Path.of(file)),
                nanoTime,
                () -> Files.newInputStream(Path.of(file))));
    config
        .urls()
        .forEach(url -> read(url, "", "" + nanoTime / URL_INTERVAL, nanoTime, () -> open(url)));
    sources.values().stream()
        .map(source -> source.problem)
        .filter(it -> !it.isEmpty())
        .forEach(problems::add);
    boolean read =
        content.read || sources.values().stream().anyMatch(source -> source.targets != null);
    if (sources.isEmpty() && problems.isEmpty()) {
      problems.add("no file matches " + String.join(", ", config.files()));
    }
    content =
        new Content(
            changed
                ? sources.values().stream()
                    .flatMap(
                        source -> source.targets == null ? Stream.empty() : source.targets.stream())
                    .toList()
                : content.targets,
            problems,
            read);
    changed = false;
  }

  private void match(String pattern, List<String> problems) {
    Path path = Path.of(pattern).toAbsolutePath();
    // Go's patterns have no braces, and negate with ^.
    String glob = String.valueOf(path.getFileName()).replace("{", "\\{").replace("[^", "[!");
    try (DirectoryStream<Path> found =
        Files.newDirectoryStream(Objects.requireNonNull(path.getParent()), glob)) {
      matches.put(
          pattern,
          StreamSupport.stream(found.spliterator(), false).filter(Files::isRegularFile).toList());
    } catch (IOException | RuntimeException failure) {
      problems.add(describe(pattern, failure));
    }
  }

  /**
   * The time of the last status change also covers new permissions, and copies that keep the
   * modification time.
   */
  private static String version(Path file) {
    try {
      return Files.readAttributes(file, "unix:ctime,ino,size").toString();
    } catch (IOException gone) {
      return "unknown";
    }
  }

  /** A source with a problem is tried again after a while, even if it looks the same. */
  private void read(
      String name, String file, String version, long nanoTime, Callable<InputStream> open) {
    Source source = sources.computeIfAbsent(name, any -> new Source());
    String attempt = version + " " + nanoTime / RETRY;
    if (source.version.equals(source.problem.isEmpty() ? version : attempt)) {
      return;
    }
    AtomicLong taken = new AtomicLong();
    long began = System.nanoTime();
    try (InputStream in = open.call()) {
      List<Target> targets =
          TargetFormat.read(
              in,
              file,
              config,
              bytes -> {
                if (taken.addAndGet(bytes) - source.bytes > freeMemory.get()) {
                  throw new IllegalStateException(
                      "targets may take a quarter of the Java heap; raise -Xmx in JAVA_OPTS");
                }
                if (System.nanoTime() - began > 2 * URL_INTERVAL) {
                  throw new IllegalStateException("not read within a minute");
                }
              });
      freeMemory.addAndGet(source.bytes - taken.get());
      source.bytes = taken.get();
      if (!targets.equals(source.targets)) {
        source.targets = targets;
        changed = true;
      }
      source.problem = "";
      source.version = version;
    } catch (Exception failure) {
      source.problem = describe(name, failure);
      source.version = attempt;
    }
  }

  private static InputStream open(String url) throws IOException {
    var connection = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    connection.setRequestProperty("Accept", "application/json");
    int status = connection.getResponseCode();
    if (status != 200) {
      connection.disconnect();
      throw new IOException("status " + status);
    }
    return connection.getInputStream();
  }

  private static String describe(String name, Exception failure) {
    String why;
    if (failure instanceof JacksonException wrong && wrong.getLocation() != null) {
      why =
          "line "
              + wrong.getLocation().getLineNr()
              + ": "
              + wrong.getOriginalMessage().replaceAll("\\s+", " ");
    } else if (failure instanceof AccessDeniedException) {
      why = "the daemon's user may not read it";
    } else {
      why =
          failure instanceof NoSuchFileException
              ? "no such file or folder"
              : HttpCall.describe(failure, Duration.ofMillis(TIMEOUT_MILLIS));
    }
    return Printable.text(Redaction.urls(name) + ": " + Redaction.urls(why), MAX_PROBLEM, '?');
  }
}
