package io.ringdaemon.daemon.cli;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.ringdaemon.daemon.assembly.Daemon;
import io.ringdaemon.daemon.assembly.Startup;
import io.ringdaemon.daemon.config.ConfigCheck;
import io.ringdaemon.daemon.config.DaemonConfig;
import io.ringdaemon.daemon.harness.Cluster;
import io.ringdaemon.daemon.harness.DaemonProcess;
import io.ringdaemon.daemon.harness.Life;
import io.ringdaemon.daemon.local.JvmLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine;

/**
 * A whole daemon in the test's JVM, which starts for a fraction of the processor time of a process.
 *
 * <p>It can leave, restart and reload. A test needs a process to kill or freeze a daemon, and
 * wherever signals, the launcher or memory are its subject: here, limits follow the test's heap.
 */
public final class EmbeddedDaemon implements Life {
  private final Path log;
  private final ReloadOnSignal reload;
  private final CompletableFuture<Integer> exitCode;
  private volatile Daemon daemon;

  /** A cluster that starts such daemons. */
  public static Cluster cluster(Path folder) {
    return new Cluster(folder, EmbeddedDaemon::new);
  }

  /** With {@code count} daemons that join each other. */
  public static Cluster cluster(int count, Path folder, String... options) throws IOException {
    return cluster(folder).addJoined(count, DaemonProcess::freePort, options);
  }

  /** Returns when its ports are open. The command begins with the launcher and "run". */
  private EmbeddedDaemon(List<String> command, Path log) throws IOException {
    this.log = Files.writeString(log, "", CREATE, APPEND);
    ConfigOptions options =
        CommandLine.populateCommand(
            new ConfigOptions(), command.stream().skip(2).toArray(String[]::new));
    DaemonConfig config = options.resolve();
    ConfigCheck.refuseUnstartable(config);
    reload = new ReloadOnSignal(options::resolve, config);
    CompletableFuture.runAsync(() -> start(config), this::runWithLog).join();
    exitCode = CompletableFuture.supplyAsync(this::awaitEnd, this::runWithLog);
  }

  private void start(DaemonConfig config) {
    daemon = Startup.start(config, false);
    reload.started(daemon);
  }

  /** A daemon that gets voters starts again by itself. */
  private int awaitEnd() {
    for (var next = daemon.awaitStop(); next.isPresent(); next = daemon.awaitStop()) {
      reload.awaitNext();
      start(next.get());
    }
    return 0;
  }

  private void runWithLog(Runnable task) {
    new Thread(
            () -> {
              JvmLog.redirectTo(log);
              task.run();
            })
        .start();
  }

  @Override
  public long pid() {
    throw needsProcess("a process ID");
  }

  @Override
  public void signal(String name) {
    switch (name) {
      case "TERM" -> daemon.leave();
      case "USR1" -> daemon.restart();
      case "HUP" -> runWithLog(reload::reload);
      case "CONT" -> {} // it is never frozen
      default -> throw needsProcess("SIG" + name);
    }
  }

  private static IllegalStateException needsProcess(String what) {
    return new IllegalStateException("For " + what + ", start the daemon with Cluster.addProcess.");
  }

  @Override
  public void discard() {
    daemon.leave();
  }

  @Override
  public CompletableFuture<Integer> exitCode() {
    return exitCode;
  }
}
