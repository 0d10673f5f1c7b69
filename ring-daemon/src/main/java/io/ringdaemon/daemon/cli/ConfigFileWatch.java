package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.ConfigFolder;
import io.ringdaemon.daemon.config.ConfigSources;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.PublicWebhooks;
import io.ringdaemon.daemon.local.Background;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Looks at the configuration files every few seconds, so that {@code status} can report edits that
 * weren't reloaded, and {@link PublicWebhooks}. It never reloads.
 */
final class ConfigFileWatch {
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final ConfigSources sources;
  private final Supplier<DaemonConfig> source;
  private Map<Path, Long> compared; // the files' modification times at the last comparison

  ConfigFileWatch(ConfigSources sources, Supplier<DaemonConfig> source) {
    this.sources = sources;
    this.source = source;
    this.compared = modificationTimes();
  }

  private Map<Path, Long> modificationTimes() {
    Map<Path, Long> times = new LinkedHashMap<>();
    try {
      sources.files().forEach(file -> times.put(file, file.toFile().lastModified()));
    } catch (ConfigException unreadableFolder) {
      sources.folder().ifPresent(folder -> times.put(folder.path(), 0L)); // edits() reports it
    }
    return times;
  }

  void start(ReloadOnSignal reload) {
    Runnable task =
        TaskFailures.OFF_THE_LOOP.guarded(
            "the check of the configuration", () -> reload.withDaemon(this::check));
    Background.thread(
            "config-file",
            () -> {
              while (true) {
                LockSupport.parkNanos(INTERVAL.toNanos());
                task.run();
              }
            })
        .start();
  }

  /** {@code read}: the configuration as it was at the start or the last reload. */
  void check(Daemon daemon, DaemonConfig read) {
    Map<Path, Long> modified = modificationTimes();
    daemon
        .reloads()
        .reportFiles(
            Stream.concat(
                    ConfigFolder.unread(sources).stream(),
                    modified.keySet().stream()
                        .flatMap(file -> PublicWebhooks.notice(file, read).stream()))
                .toList());
    Optional<Path> changed =
        Stream.concat(modified.keySet().stream(), compared.keySet().stream())
            .filter(file -> !Objects.equals(modified.get(file), compared.get(file)))
            .findFirst();
    compared = modified;
    changed.ifPresent(file -> daemon.reloads().reportUnreadFile(edits(file, read)));
  }

  private Optional<Finding> edits(Path file, DaemonConfig read) {
    try {
      return source.get().equals(read)
          ? Optional.empty()
          : notice(file, "The daemon doesn't use the changes yet.");
    } catch (ConfigException refused) {
      return notice(file, "The daemon can't start with it: " + refused.problems().getFirst());
    }
  }

  private static Optional<Finding> notice(Path file, String effect) {
    return Optional.of(
        new Finding(
            ProblemCode.CONFIG_NOT_APPLIED,
            Finding.Level.NOTICE,
            "",
            file + " was changed, but not reloaded.",
            effect,
            "Reload it: systemctl reload ring-daemon"));
  }
}
