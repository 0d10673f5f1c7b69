package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Reloads;
import io.ringdaemon.daemon.config.ConfigCheck;
import io.ringdaemon.daemon.config.ConfigException;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.console.Signals;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * On SIGHUP reads the configuration anew, from the same file and options as at the start, and lets
 * the daemon take up what it can. One that is refused changes nothing; each problem is logged. A
 * signal during the start takes effect when the start has ended.
 */
final class ReloadOnSignal {
  private static final Logger LOG = System.getLogger(ReloadOnSignal.class.getName());

  private final Supplier<DaemonConfig> source;
  private DaemonConfig read; // at the start or the last reload
  private @Nullable Daemon daemon;
  private boolean pending; // a signal has arrived while no daemon ran

  ReloadOnSignal(Supplier<DaemonConfig> source, DaemonConfig atStart) {
    this.source = source;
    this.read = atStart;
  }

  void watch() {
    if (!Signals.handle(name -> reload(), "HUP")) {
      LOG.log(
          Level.WARNING,
          "SIGHUP is ignored, as under nohup, so the configuration can't be reloaded: start the"
              + " daemon with setsid or as a service instead");
    }
  }

  /**
   * Calls {@code action} with the daemon and the configuration that was last read, unless no daemon
   * runs. A reload waits until it has returned.
   */
  synchronized void withDaemon(BiConsumer<Daemon, DaemonConfig> action) {
    if (daemon != null) {
      action.accept(daemon, read);
    }
  }

  synchronized void started(Daemon running) {
    daemon = running;
    running.reloads().reloadBy(this::reload);
    if (pending) {
      reload();
    }
  }

  /** The daemon has stopped. A signal takes effect when another has started. */
  synchronized void awaitNext() {
    daemon = null;
    pending = false;
  }

  /** See {@link Reloads#reload}. */
  synchronized CompletionStage<String> reload() {
    if (daemon == null) {
      pending = true;
      return CompletableFuture.completedFuture("the daemon is starting again");
    }
    daemon.reloads().reportUnreadFile(Optional.empty());
    try {
      DaemonConfig next = source.get();
      read = next;
      ConfigCheck.refuseUnstartable(next);
      return daemon.reloads().reload(next);
    } catch (ConfigException refused) {
      return daemon.reloads().refuseReload(refused.problems());
    }
  }
}
