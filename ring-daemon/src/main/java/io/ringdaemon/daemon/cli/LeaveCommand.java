package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.JsonTree;
import picocli.CommandLine.Command;

/** {@code leave}: the daemon leaves its rings and stops. */
@Command(
    name = "leave",
    description = "Leave all rings and stop the daemon",
    footer = {
      "",
      "Examples:",
      "  ring-daemon leave",
      "  ring-daemon leave --url=http://127.0.0.1:7981",
      "",
      "Exit codes: 0 success, 1 refused, 2 wrong usage, 3 can't reach the daemon"
    })
final class LeaveCommand extends ClientCommand {
  @Override
  protected int ask(DaemonClient daemon) {
    daemon.change("POST", "/api/v1/leave", null).orFail();
    if (json()) {
      printJson(JsonTree.NODES.objectNode().put("leaving", true));
    } else {
      out().println("Leaving. The daemon will stop.");
    }
    return ExitCode.OK;
  }
}
