package io.ringdaemon.daemon.cli;

import io.ringdaemon.daemon.console.Answer;
import io.ringdaemon.daemon.console.ClientCommand;
import io.ringdaemon.daemon.console.DaemonClient;
import io.ringdaemon.daemon.console.ExitCode;
import io.ringdaemon.daemon.console.Table;
import io.ringdaemon.text.PercentEncoding;
import io.ringdaemon.text.Printable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code accept-etcd ID}: tell the daemon which cluster of etcd is its store. */
@Command(
    name = "accept-etcd",
    description = {
      "Use another cluster of etcd as the store",
      "",
      "A daemon refuses an etcd with another cluster ID or older data, as after a restore. Run this on each host to accept it at once. Hosts that still use the old cluster would have a leader of their own."
    },
    footer = {
      "",
      "Examples:",
      "  ring-daemon accept-etcd cdf818194e3a8c32",
      "  ring-daemon accept-etcd cdf818194e3a8c32 --url=https://10.0.0.6:7980",
      "",
      "Exit codes: 0 success, 1 no endpoint has that ID, 2 wrong usage, 3 can't reach the daemon"
    })
final class AcceptEtcdCommand extends ClientCommand {
  @Parameters(
      paramLabel = "ID",
      description = "The cluster ID, as \"ring-daemon status\" shows it.")
  private String id = "";

  @Override
  protected int ask(DaemonClient daemon) {
    String path = "/api/v1/etcd/clusters/" + PercentEncoding.encode(id) + "/accept";
    Answer answer = daemon.change("POST", path, null);

    JsonNode body = answer.orFail().body();
    if (json()) {
      printJson(body);
    } else {
      out()
          .println(
              Printable.text(
                  "This daemon uses the cluster %s now."
                      .formatted(Table.field(body, "clusterId"))));
    }
    return ExitCode.OK;
  }
}
