package io.ringdaemon.daemon.setup;

import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.DaemonOptions;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.daemon.local.PortOwner;
import io.ringdaemon.daemon.setup.SetupFiles.Entry;
import io.ringdaemon.text.Printable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import tools.jackson.databind.JsonNode;

/**
 * Applies a setup to this host: tries it, writes its files and restarts the service. If a step
 * fails, files, data and service are put back as they were.
 */
final class HostChange {
  private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration PAUSE = Duration.ofMillis(500);

  private interface Steps {
    void run() throws IOException;
  }

  private final Installation installation;
  private final SetupFiles files;
  private final NodeSetup node;
  private boolean serviceChanged;

  HostChange(Installation installation, SetupFiles files, NodeSetup node) {
    this.installation = installation;
    this.files = files;
    this.node = node;
  }

  /** For a host that isn't in this cluster yet. {@code joining}: the cluster has other hosts. */
  void enter(List<Entry> changes, boolean joining) throws IOException {
    allOrNothing(
        () -> {
          if (portTrouble().isPresent()) {
            control("stop"); // it may be the one that has the port
          }
          Optional<String> trouble = portTrouble();
          if (trouble.isPresent()) {
            throw new CommandFailure(ExitCode.NO, trouble.get());
          }
          if (joining) {
            TrialJoin.run(node);
          }
          control("stop");
          files.setDataAside();
          files.write(node.cluster(), changes);
          control("start");
          if (installation.isService()) {
            awaitDaemon(joining);
          }
        });
  }

  /** For a host of this cluster. */
  void update(List<Entry> changes) throws IOException {
    if (changes.isEmpty()) {
      installation.control("start");
      return;
    }
    allOrNothing(
        () -> {
          files.write(node.cluster(), changes);
          control("restart");
        });
  }

  private void allOrNothing(Steps steps) throws IOException {
    boolean wasRunning = installation.isRunning();
    try {
      steps.run();
    } catch (IOException | RuntimeException failed) {
      try {
        if (serviceChanged) {
          installation.control("stop");
        }
        files.rollBack();
        if (serviceChanged && wasRunning) {
          installation.control("start");
        }
      } catch (IOException | CommandFailure again) {
        throw new CommandFailure(
            ExitCode.NO,
            failed.getMessage() + "\nPutting this host back failed, too: " + again.getMessage());
      }
      throw failed;
    }
    files.commit();
  }

  private void control(String verb) {
    serviceChanged = true;
    installation.control(verb);
  }

  private Optional<String> portTrouble() {
    int port = node.address().port();
    try (var socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(node.address().ip(), port));
      return Optional.empty();
    } catch (IOException taken) {
      return Optional.of(
          "Can't listen on %s: %s. Free that port, or choose another as HOST:PORT."
              .formatted(node.address(), PortOwner.describe(port).orElse(taken.getMessage())));
    }
  }

  private void awaitDaemon(boolean joining) {
    DaemonClient daemon = DaemonOptions.local(node.httpPort(), node.cluster().secrets().worker());
    long end = System.nanoTime() + JOIN_TIMEOUT.toNanos();
    while (true) {
      String obstacle;
      try {
        if (hasJoined(daemon, joining)) {
          return;
        }
        JsonNode problems = daemon.get("/api/v1/health").orFail().body().at("/node/problems");
        obstacle = Table.field(problems.path(0), "what");
      } catch (CommandFailure unanswered) {
        obstacle = String.valueOf(unanswered.getMessage());
      }
      if (System.nanoTime() - end > 0) {
        throw new CommandFailure(
            ExitCode.NO,
            Printable.text(
                "The daemon hasn't joined within a minute. See \"journalctl -u ring-daemon\". "
                    + obstacle));
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private static boolean hasJoined(DaemonClient daemon, boolean joining) {
    return daemon.raw("/ready").status() == 200
        && (!joining || daemon.get("/api/v1/members").orFail().body().path("members").size() > 1);
  }
}
