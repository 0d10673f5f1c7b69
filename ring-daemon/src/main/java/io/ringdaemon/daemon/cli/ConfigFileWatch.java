package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.PublicWebhooks;
import io.ringdaemon.daemon.local.TaskFailures;
import io.ringdaemon.web.Finding;
import io.ringdaemon.web.ProblemCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Looks at the configuration file every few seconds, so that {@code status} can report edits that
 * weren't reloaded, and {@link PublicWebhooks}. It never reloads.
 */
final class ConfigFileWatch {
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final Path file;
  private final Supplier<DaemonConfig> source;
  private long compared; // the file's modification time at the last comparison

  ConfigFileWatch(Path file, Supplier<DaemonConfig> source) {
    this.file = file;
    this.source = source;
    this.compared = file.toFile().lastModified();
  }

  void start(ReloadOnSignal reload) {
    Runnable task =
        TaskFailures.OFF_THE_LOOP.guarded(
            "the check of the configuration", () -> reload.withDaemon(this::check));
    Thread thread =
        new Thread(
            () -> {
              while (true) {
                LockSupport.parkNanos(INTERVAL.toNanos());
                task.run();
              }
            },
            "config-file");
    thread.setDaemon(true);
    thread.start();
  }

  /** {@code read}: the configuration as it was at the start or the last reload. */
  void check(Daemon daemon, DaemonConfig read) {
    daemon.reloads().reportPublicFile(PublicWebhooks.notice(file, read));
    long modified = file.toFile().lastModified();
    if (modified != compared) {
      compared = modified;
      daemon.reloads().reportUnreadFile(edits(read));
    }
  }

  private Optional<Finding> edits(DaemonConfig read) {
    try {
      return source.get().equals(read)
          ? Optional.empty()
          : notice("The daemon doesn't use the changes yet.");
    } catch (ConfigException refused) {
      return notice("The daemon can't start with it: " + refused.problems().get(0));
    }
  }

  private Optional<Finding> notice(String effect) {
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
