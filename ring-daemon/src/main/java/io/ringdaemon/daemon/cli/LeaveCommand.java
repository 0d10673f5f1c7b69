package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.CommandFailure;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leave}: the daemon leaves its rings and stops. */
@Command(
    name = "leave",
    description = {
      "Leave all rings and stop the daemon",
      "",
      "Returns when the daemon has stopped."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon leave",
      "  ring-daemon leave --for-good",
      "  ring-daemon leave --url=http://127.0.0.1:7981",
      "",
      "Exit codes: 0 success, 1 refused or still running, 2 wrong usage, 3 can't reach the daemon"
    })
final class LeaveCommand extends ClientCommand {
  /** A daemon stops within 10 s, unless its host is overloaded. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(60);

  private static final Duration POLL = Duration.ofMillis(100);

  @Option(
      names = "--for-good",
      description = "Don't start again, also not after a reboot. Refused on a voter.")
  private boolean forGood;

  @Override
  protected int ask(DaemonClient daemon) {
    if (forGood) {
      daemon.change("POST", "/api/v1/retire", null).orFail();
    }
    daemon.change("POST", "/api/v1/leave", null).orFail();
    awaitStop(daemon);
    if (json()) {
      printJson(JsonTree.NODES.objectNode().put("leaving", true));
    } else {
      out()
          .println(
              forGood
                  ? "The daemon has left for good, and won't start again."
                  : "The daemon has left and stopped. It joins again at its next start, such as after a reboot.");
    }
    return ExitCode.OK;
  }

  private void awaitStop(DaemonClient daemon) {
    long began = ticker().nanoTime();
    while (runs(daemon)) {
      if (ticker().since(began).compareTo(MAX_WAIT) >= 0) {
        throw new CommandFailure(
            ExitCode.NO,
            "The daemon was told to leave, but still runs after %d s. See its log."
                .formatted(MAX_WAIT.toSeconds()));
      }
      ticker().pause(POLL);
    }
  }

  private static boolean runs(DaemonClient daemon) {
    try {
      int status = daemon.raw("/live").status();
      return status == 200 || status == 503; // 503 while its loop stands still
    } catch (CommandFailure gone) {
      return false; // also if a proxy answers in its place
    }
  }
}
