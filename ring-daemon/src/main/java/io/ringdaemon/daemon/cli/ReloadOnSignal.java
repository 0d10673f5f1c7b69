package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.config.ConfigCheck;
import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.config.PublicWebhooks;
import io.ringdaemon.daemon.console.Signals;
import io.ringdaemon.web.Finding;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * On SIGHUP reads the configuration anew, from the same file and options as at the start, and lets
 * the daemon take up what it can. One that is refused changes nothing; each problem is logged. A
 * signal during the start takes effect when the start has ended. Also reports a file that was
 * edited but not reloaded, or that shows a secret URL to every user.
 */
final class ReloadOnSignal {
  private static final Logger LOG = System.getLogger(ReloadOnSignal.class.getName());

  private static final Duration FILE_CHECK = Duration.ofSeconds(5);

  private final Supplier<DaemonConfig> source;
  private @Nullable DaemonConfig read; // at the start or the last reload
  private @Nullable Daemon daemon;
  private boolean pending;

  ReloadOnSignal(Supplier<DaemonConfig> source) {
    this.source = source;
  }

  void watch() {
    if (!Signals.handle(name -> reload(), "HUP")) {
      LOG.log(
          Level.WARNING,
          "SIGHUP is ignored, as under nohup, so the configuration can't be reloaded: start the"
              + " daemon with setsid or as a service instead");
    }
  }

  /** {@code atStart}: the configuration that was read from the file. */
  synchronized void watchFile(Path file, DaemonConfig atStart) {
    read = atStart;
    long modified = file.toFile().lastModified();
    Thread thread = new Thread(() -> follow(file, modified), "config-file");
    thread.setDaemon(true);
    thread.start();
  }

  private void follow(Path file, long atStart) {
    long seen = atStart;
    while (true) {
      LockSupport.parkNanos(FILE_CHECK.toNanos());
      checkPermissions(file);
      long modified = file.toFile().lastModified();
      if (modified != seen && compare(file)) {
        seen = modified;
      }
    }
  }

  private synchronized void checkPermissions(Path file) {
    if (daemon == null || read == null) {
      return;
    }
    daemon.reportPublicFile(
        PublicWebhooks.areIn(file, read)
            ? Optional.of(
                new Finding(
                    Finding.Level.NOTICE,
                    "",
                    "Every user of this host can read the URL of a webhook in " + file + ".",
                    "It may contain a secret.",
                    "Give the file to the daemon's group, and chmod o-r it."))
            : Optional.empty());
  }

  /** Returns false if no daemon runs that could show the result. */
  private synchronized boolean compare(Path file) {
    if (daemon == null) {
      return false;
    }
    String effect;
    try {
      effect = source.get().equals(read) ? "" : "The daemon doesn't use the changes yet.";
    } catch (ConfigException refused) {
      effect = "The daemon can't start with it: " + refused.problems().get(0);
    }
    daemon.reportUnreadFile(
        effect.isEmpty()
            ? Optional.empty()
            : Optional.of(
                new Finding(
                    Finding.Level.NOTICE,
                    "",
                    file + " was changed, but not reloaded.",
                    effect,
                    "Reload it: systemctl reload ring-daemon")));
    return true;
  }

  synchronized void started(Daemon running) {
    daemon = running;
    running.reloadBy(this::reload);
    if (pending) {
      reload();
    }
  }

  /** The daemon has stopped. A signal takes effect when another has started. */
  synchronized void awaitNext() {
    daemon = null;
    pending = false;
  }

  synchronized void reload() {
    if (daemon == null) {
      pending = true;
      return;
    }
    daemon.reportUnreadFile(Optional.empty());
    try {
      DaemonConfig next = source.get();
      read = next;
      ConfigCheck.refuseUnstartable(next);
      daemon.reload(next);
    } catch (ConfigException refused) {
      daemon.refuseReload(refused.problems());
    }
  }
}
