package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code leave}: the daemon leaves its rings and stops. */
@Command(
    name = "leave",
    description = "Leave all rings and stop the daemon",
    footer = {
      "",
      "Examples:",
      "  ring-daemon leave",
      "  ring-daemon leave --for-good",
      "  ring-daemon leave --url=http://127.0.0.1:7981",
      "",
      "Exit codes: 0 success, 1 refused, 2 wrong usage, 3 can't reach the daemon"
    })
final class LeaveCommand extends ClientCommand {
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
    if (json()) {
      printJson(JsonTree.NODES.objectNode().put("leaving", true));
    } else {
      out()
          .println(
              forGood
                  ? "Leaving for good. The daemon will stop, and won't start again."
                  : "Leaving. The daemon will stop. It joins again at its next start, such as after a reboot.");
    }
    return ExitCode.OK;
  }
}
