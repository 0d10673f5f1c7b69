package io.ringdaemon.feature.targets;

import io.ringdaemon.daemon.config.Redaction;
import io.ringdaemon.daemon.config.TargetsConfig;
import io.ringdaemon.daemon.process.HttpCall;
import io.ringdaemon.gossip.text.UnicodeText;
import io.ringdaemon.text.Printable;
import io.ringdaemon.web.http.HeapBudget;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One file or URL. If it can't be read, it keeps its last good targets.
 *
 * <p><b>Threading:</b> one thread calls the methods, and at most one read runs in the executor.
 * <b>Bounds:</b> all sources share one limit of memory. While a source is read, its old targets are
 * kept in addition.
 */
final class Source {
  private static final long URL_INTERVAL = Duration.ofSeconds(30).toNanos();
  private static final long RETRY = Duration.ofSeconds(10).toNanos();

  /** What Prometheus gives a URL by default. */
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final int MAX_PROBLEM = 300;

  /**
   * @param targets the last good ones; null if there never were any
   * @param problem empty if there is none
   */
  record State(@Nullable List<Target> targets, long bytes, String problem) {
    State with(String problem) {
      return new State(targets, bytes, problem);
    }
  }

  /**
   * The source for each kind of server. Both have the same targets, unless a label name has
   * characters that Prometheus 2 refuses.
   *
   * @param reached whether the last attempt got content, good or not
   */
  record Result(State legacy, State utf8, boolean reached) {
    @SuppressWarnings("ReferenceEquality") // one list takes memory once
    long bytes() {
      return utf8.bytes + (legacy.targets == utf8.targets ? 0 : legacy.bytes);
    }
  }

  private final String name;
  private final boolean isUrl;
  private final TargetsConfig config;
  private final AtomicLong freeMemory;
  private volatile Result result =
      new Result(new State(null, 0, ""), new State(null, 0, ""), false);
  private volatile boolean reading;
  private String version = ""; // of the last attempt
  private long period; // of RETRY, in which that began
  private long taken; // from freeMemory

  Source(String name, TargetsConfig config, AtomicLong freeMemory) {
    this.name = name;
    this.isUrl = config.urls().contains(name);
    this.config = config;
    this.freeMemory = freeMemory;
  }

  Result result() {
    return result;
  }

  /** Reads it if it may have changed. After a problem it is tried again, even if it hasn't. */
  void refresh(long nanoTime, Executor executor) {
    String now = isUrl ? "" + nanoTime / URL_INTERVAL : fileVersion();
    boolean retry = !result.utf8.problem.isEmpty() && nanoTime / RETRY != period;
    if (!reading && (retry || !now.equals(version))) {
      version = now;
      period = nanoTime / RETRY;
      reading = true;
      executor.execute(this::read);
    }
  }

  /** Gives its memory back. No read may be running. */
  void remove() {
    settle(0);
  }

  /**
   * The time of the last status change also covers new permissions, and copies that keep the
   * modification time.
   */
  private String fileVersion() {
    try {
      return Files.readAttributes(Path.of(name), "unix:ctime,ino,size").toString();
    } catch (IOException gone) {
      return "unknown";
    }
  }

  private void read() {
    Result before = result;
    long began = System.nanoTime();
    Groups groups =
        new Groups(
            isUrl ? "" : name,
            config,
            bytes -> {
              reserve(bytes);
              if (System.nanoTime() - began > TIMEOUT.toNanos()) {
                throw new IllegalStateException("not read within a minute");
              }
            });
    try {
      String problem =
          parse(groups) ? "" : describe(name, "all after the first YAML document is ignored");
      List<Target> old = before.utf8.targets;
      State now =
          new State(groups.targets().equals(old) ? old : groups.targets(), groups.bytes(), problem);
      String refusal = groups.notLegacy();
      Result after =
          new Result(
              refusal.isEmpty() ? now : before.legacy.with(describe(name, refusal)), now, true);
      reserve(after.bytes());
      result = after;
    } catch (IOException | RuntimeException failure) {
      String problem = describe(name, failure);
      boolean reached =
          failure instanceof IllegalArgumentException
              || failure instanceof UnicodeText.NotTextException;
      result = new Result(before.legacy.with(problem), before.utf8.with(problem), reached);
    } finally {
      settle(result.bytes());
      reading = false;
    }
  }

  private void reserve(long bytes) {
    if (bytes > taken) {
      HeapBudget.require(bytes - taken);
    }
    if (bytes > taken && settle(bytes) < 0) {
      throw new IllegalStateException(
          "targets may take a quarter of the Java heap; raise -Xmx in JAVA_OPTS");
    }
  }

  /** Returns what is left for all sources. */
  private long settle(long bytes) {
    long free = freeMemory.addAndGet(taken - bytes);
    taken = bytes;
    return free;
  }

  /** Returns whether all of the content is used. */
  private boolean parse(Groups groups) throws IOException {
    if (isUrl) {
      Download.read(name, TIMEOUT, content -> TargetFormat.readJson(content, groups));
      return true;
    }
    try (InputStream in = open()) {
      if (!name.matches("(?is).*\\.ya?ml")) {
        TargetFormat.readJson(in, groups);
        return true;
      }
      try (Reader again = new UnicodeText(open())) {
        return YamlGroups.read(new UnicodeText(in), again, groups);
      }
    }
  }

  private InputStream open() throws IOException {
    return Files.newInputStream(Path.of(name));
  }

  static String describe(String name, Exception failure) {
    if (failure instanceof AccessDeniedException) {
      return describe(name, "the daemon's user may not read it");
    }
    if (failure instanceof NoSuchFileException) {
      return describe(name, "no such file or folder");
    }
    return describe(name, HttpCall.describe(failure, TIMEOUT));
  }

  private static String describe(String name, String why) {
    return Printable.text(Redaction.urls(name) + ": " + Redaction.urls(why), MAX_PROBLEM, '?');
  }
}
